#include "tools/shared/s3_client.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/shared/digest.h"
#include "tools/shared/endpoint.h"
#include "tools/shared/escape.h"
#include "tools/shared/s3_xml.h"
#include "tools/shared/signature.h"

enum {
    BACKOFF_FIRST_MS = 50,
    BACKOFF_MAX_MS = 10000,
    CANCEL_POLL_MS = 100,
    MESSAGE_BYTES_MAX = 400
};

bool s3_target_init(struct s3_target *target, const char *url, const char *bucket,
                    bool is_virtual_host, const char *ca, struct text *why)
{
    struct endpoint endpoint;
    const char *wrong = endpoint_parse(url, &endpoint);
    if (wrong != NULL) {
        text_append(why, "the server \"%s\": %s", url, wrong);
        return false;
    }
    bool is_tls = strcmp(endpoint.scheme, "https") == 0;
    endpoint_split(endpoint.host, is_tls ? "443" : "80", target->server.host, target->server.port);
    (void)text_format(target->bucket, sizeof target->bucket, "%s", bucket);
    if (is_virtual_host && bucket[0] != '\0') {
        (void)text_format(target->host, sizeof target->host, "%s.%s", bucket, endpoint.host);
        (void)text_format(target->server.name, sizeof target->server.name, "%s.%s", bucket,
                          target->server.host);
    } else {
        (void)text_format(target->host, sizeof target->host, "%s", endpoint.host);
        (void)text_format(target->path, sizeof target->path, "/%s", bucket);
        (void)text_format(target->server.name, sizeof target->server.name, "%s",
                          target->server.host);
    }
    return !is_tls || http_server_tls(&target->server, ca, why);
}

void s3_target_release(struct s3_target *target)
{
    http_server_release(&target->server);
    credentials_release(&target->credentials);
}

bool s3_region_is_valid(struct slice region)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    for (size_t i = 0; i < region.length; i++) {
        if (memchr(allowed, region.data[i], sizeof allowed - 1) == NULL)
            return false;
    }
    return region.length > 0 && region.length <= REGION_BYTES_MAX;
}

void s3_init(struct s3 *s3, const struct s3_target *target, atomic_uint_fast64_t *requests)
{
    *s3 = (struct s3){.target = target, .requests = requests};
    http_init(&s3->http, &target->server);
    http_answer_init(&s3->answer);
}

void s3_release(struct s3 *s3)
{
    if (s3->renewed != NULL)
        credentials_release(s3->renewed);
    mem_free(s3->renewed);
    http_release(&s3->http);
    http_answer_release(&s3->answer);
}

/* ---- the request ---- */

static void append_path(const struct s3 *s3, const struct s3_request *request, struct text *path)
{
    text_append(path, "%s", s3->target->path);
    if (request->key != NULL) {
        text_append(path, "/%s", s3->target->prefix);
        gw_uri_encode(path, slice_of_text(request->key), true);
    } else if (path->length == 0) {
        text_append(path, "/");
    }
}

static const struct credentials *credentials_of(const struct s3 *s3)
{
    return s3->renewed != NULL ? s3->renewed : &s3->target->credentials;
}

static const char *region_of(const struct s3 *s3)
{
    return s3->region[0] != '\0' ? s3->region : s3->target->region;
}

/* The headers that are signed, and the signature. */
static void append_signed(const struct s3 *s3, const struct s3_request *request, const char *path,
                          struct text *head)
{
    const struct credentials *credentials = credentials_of(s3);
    size_t count = request->header_count;
    struct s3_header *headers = mem_alloc((count + 1) * sizeof *headers);
    for (size_t i = 0; i < count; i++)
        headers[i] = request->headers[i];
    if (credentials->session_token[0] != '\0')
        headers[count++] = (struct s3_header){"x-amz-security-token", credentials->session_token};
    uint8_t digest[32];
    char hash[SIGV4_HEX_SIZE];
    gw_sha256(request->body, digest);
    gw_hex_encode(digest, sizeof digest, hash);
    const struct sigv4_request to_sign = {
        .method = request->method,
        .host = s3->target->host,
        .path = path,
        .query = request->query == NULL ? "" : request->query,
        .body_hash = hash,
        .headers = headers,
        .header_count = count,
    };
    struct sigv4_signer signer;
    sigv4_signer_init(&signer, credentials->access_key, credentials->secret, region_of(s3));
    sigv4_append_headers(&signer, &to_sign, time(NULL), head);
    sigv4_signer_release(&signer);
    mem_free(headers);
}

static bool is_read(const struct s3_request *request)
{
    return strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0;
}

enum http_outcome s3_send(struct s3 *s3, const struct s3_request *request)
{
    struct text path;
    struct text head;
    text_init(&path);
    text_init(&head);
    if (s3->requests != NULL)
        (void)atomic_fetch_add(s3->requests, 1);
    append_path(s3, request, &path);
    bool is_forwarded = http_server_is_forwarded(&s3->target->server);
    text_append(&head, "%s ", request->method);
    if (is_forwarded)
        text_append(&head, "http://%s", s3->target->host);
    text_append(&head, "%s%s%s HTTP/1.1\r\nUser-Agent: catena\r\n", text_cstr(&path),
                request->query == NULL ? "" : "?", request->query == NULL ? "" : request->query);
    /* A proxy may cache public objects. In a write, this header would become the object's. */
    if (is_forwarded)
        text_append(&head, "%s%s", s3->target->server.proxy.header,
                    is_read(request) ? "Cache-Control: no-cache\r\n" : "");
    append_signed(s3, request, text_cstr(&path), &head);
    if (request->condition != NULL)
        text_append(&head, "%s: %s\r\n", request->condition, request->etag);
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "DELETE") != 0)
        text_append(&head, "Content-Length: %zu\r\n", request->body.length);
    text_append(&head, "\r\n");
    enum http_outcome outcome =
        http_send(&s3->http, slice_of(head.data, head.length), request->body);
    text_release(&head);
    text_release(&path);
    return outcome;
}

enum http_outcome s3_receive(struct s3 *s3, const struct s3_request *request)
{
    return http_receive(&s3->http, strcmp(request->method, "HEAD") != 0, &s3->answer);
}

enum http_outcome s3_do(struct s3 *s3, const struct s3_request *request)
{
    enum http_outcome sent = s3_send(s3, request);
    if (sent == HTTP_NOT_SENT) {
        s3->answer.status = 0;
        return sent;
    }
    return s3_receive(s3, request);
}

/* ---- retries ---- */

struct slice s3_body(const struct s3 *s3)
{
    return slice_of(text_cstr(&s3->answer.body), s3->answer.body.length);
}

bool s3_error_is(const struct s3 *s3, const char *code)
{
    struct slice error;
    return s3_xml_child(s3_body(s3), "Error", &error) && s3_xml_child_is(error, "Code", code);
}

static enum http_outcome attempt(struct s3 *s3, const struct s3_request *request)
{
    struct http_answer *answer = &s3->answer;
    answer->status = 0;
    text_clear(&answer->body);
    if (s3_send(s3, request) == HTTP_NOT_SENT)
        return HTTP_NOT_SENT;
    enum http_outcome outcome =
        http_receive_head(&s3->http, strcmp(request->method, "HEAD") != 0, answer);
    if (outcome != HTTP_ANSWERED || (request->is_streamed && answer->status / 100 == 2))
        return outcome;
    outcome = http_receive_body(&s3->http, answer);
    if (answer->status / 100 == 2 && s3_xml_root_is(s3_body(s3), "Error"))
        answer->status = 500;
    return outcome;
}

static bool adopt_region(struct s3 *s3)
{
    struct slice error;
    struct slice region;
    if (!s3_error_is(s3, "AuthorizationHeaderMalformed") ||
        !s3_xml_child(s3_body(s3), "Error", &error) || !s3_xml_child(error, "Region", &region) ||
        !s3_region_is_valid(region) || slice_equal(region, slice_of_text(region_of(s3))))
        return false;
    (void)text_format(s3->region, sizeof s3->region, "%.*s", (int)region.length,
                      (const char *)region.data);
    return true;
}

/* Servers differ in the code for an expired token, and the answer to a HEAD has none. */
static bool renew_credentials(struct s3 *s3)
{
    const struct credentials *old = credentials_of(s3);
    struct credentials fresh;
    struct text error = {0};
    if (old->session_token[0] == '\0')
        return false;
    bool is_new = credentials_load(old->source, &fresh, &error) == CREDENTIALS_FOUND &&
                  strcmp(fresh.session_token, old->session_token) != 0;
    if (is_new) {
        if (s3->renewed == NULL)
            s3->renewed = mem_alloc(sizeof *s3->renewed);
        *s3->renewed = fresh;
    }
    credentials_release(&fresh);
    text_release(&error);
    return is_new;
}

static bool is_throttled(const struct s3 *s3)
{
    static const char *const codes[] = {"SlowDown", "SlowDownRead", "Throttling",
                                        "RequestLimitExceeded", "TooManyRequests"};
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (s3_error_is(s3, codes[i]))
            return true;
    }
    return s3->answer.status == 429;
}

static bool may_repeat(const struct s3 *s3, const struct s3_request *request,
                       enum http_outcome outcome)
{
    unsigned status = s3->answer.status;
    if (outcome == HTTP_NOT_SENT && (s3->http.proxy_status == 403 || s3->http.proxy_status == 407))
        return false;
    if (outcome == HTTP_ANSWERED && status < 400)
        return false;
    if (outcome == HTTP_ANSWERED && is_throttled(s3))
        return true;
    bool is_transient = outcome == HTTP_LOST || status == 408 || (status >= 500 && status != 501);
    return !s3->target->fails_fast &&
           (outcome == HTTP_NOT_SENT || (is_read(request) && is_transient));
}

/* False: the wait was cancelled. */
static bool back_off(const struct s3 *s3, uint64_t backoff_ms, uint64_t deadline_us)
{
    uint64_t now_us = clock_monotonic_us();
    /* The low digits of the clock are random enough to keep clients apart. */
    uint64_t wait_ms = backoff_ms / 2 + now_us % (backoff_ms / 2);
    const char *asked =
        s3->answer.status == 0 ? NULL : http_answer_field(&s3->answer, "retry-after");
    uint64_t asked_ms = asked == NULL ? 0 : (uint32_t)strtoul(asked, NULL, 10) * UINT64_C(1000);
    uint64_t until_us = now_us + 1000 * (asked_ms > wait_ms ? asked_ms : wait_ms);
    for (; now_us < until_us && now_us < deadline_us; now_us = clock_monotonic_us()) {
        uint64_t left_ms = (until_us - now_us) / 1000 + 1;
        if (s3->target->is_cancelled != NULL && s3->target->is_cancelled())
            return false;
        (void)poll(NULL, 0, left_ms < CANCEL_POLL_MS ? (int)left_ms : CANCEL_POLL_MS);
    }
    return true;
}

enum http_outcome s3_call(struct s3 *s3, const struct s3_request *request)
{
    uint64_t deadline_us = 0;
    uint64_t backoff_ms = BACKOFF_FIRST_MS;
    unsigned corrections = 0; /* one each for the region and the credentials */
    for (;;) {
        enum http_outcome outcome = attempt(s3, request);
        bool is_refused =
            outcome == HTTP_ANSWERED && (s3->answer.status == 400 || s3->answer.status == 403);
        if (is_refused && corrections++ < 2 && (adopt_region(s3) || renew_credentials(s3)))
            continue;
        if (!may_repeat(s3, request, outcome))
            return outcome;
        if (deadline_us == 0)
            deadline_us = clock_monotonic_us() + s3->target->retry_ms * UINT64_C(1000);
        if (clock_monotonic_us() >= deadline_us || !back_off(s3, backoff_ms, deadline_us))
            return outcome;
        backoff_ms = backoff_ms * 2 < BACKOFF_MAX_MS ? backoff_ms * 2 : BACKOFF_MAX_MS;
    }
}

/* ---- the answer ---- */

bool s3_xml_next(const char **at, const char *tag, struct text *out)
{
    char mark[40];
    text_clear(out);
    const char *begin = strstr(*at, text_format(mark, sizeof mark, "<%s>", tag));
    if (begin == NULL)
        return false;
    begin += strlen(mark);
    const char *end = strstr(begin, text_format(mark, sizeof mark, "</%s>", tag));
    if (end == NULL)
        return false;
    s3_xml_decode(slice_of(begin, (size_t)(end - begin)), out);
    *at = end + strlen(mark);
    return true;
}

static void describe_proxy(const struct s3 *s3, unsigned status, struct text *out)
{
    const struct http_proxy *proxy = &s3->target->server.proxy;
    if (proxy->variable == NULL)
        return;
    text_append(out, " (through the proxy %s port %s", proxy->host, proxy->port);
    if (status == 407)
        text_append(out, ", which needs a valid USER:PASSWORD@ in %s)", proxy->variable);
    else if (status >= 300)
        text_append(out, ", which answered %u; see %s and no_proxy)", status, proxy->variable);
    else
        text_append(out, "; see %s and no_proxy)", proxy->variable);
}

void s3_describe(const struct s3 *s3, enum http_outcome outcome, struct text *out)
{
    struct text code;
    const char *body = text_cstr(&s3->answer.body);
    if (outcome == HTTP_NOT_SENT) {
        const struct http_server *server = &s3->target->server;
        bool may_be_tls = server->tls != NULL &&
                          (server->proxy.variable == NULL || s3->http.proxy_status / 100 == 2);
        text_append(out, "no connection to %s port %s%s", server->host, server->port,
                    may_be_tls ? ", or its certificate is not trusted" : "");
        describe_proxy(s3, s3->http.proxy_status, out);
        return;
    }
    if (outcome == HTTP_LOST) {
        text_append(out, "no answer, or not an HTTP answer");
        describe_proxy(s3, 0, out);
        return;
    }
    text_init(&code);
    text_append(out, "status %u", s3->answer.status);
    if (s3_xml_next(&body, "Code", &code)) {
        text_append(out, " ");
        text_append_escaped(out, slice_of(code.data, code.length));
    } else if (http_server_is_forwarded(&s3->target->server)) {
        describe_proxy(s3, s3->answer.status, out);
    }
    text_release(&code);
}

void s3_explain(const struct s3 *s3, enum http_outcome outcome, struct text *out)
{
    struct text message = {0};
    const char *body = text_cstr(&s3->answer.body);
    s3_describe(s3, outcome, out);
    if (outcome == HTTP_ANSWERED && s3_xml_next(&body, "Message", &message)) {
        text_append(out, ": ");
        text_append_escaped(out, slice_of(message.data, message.length < MESSAGE_BYTES_MAX
                                                            ? message.length
                                                            : MESSAGE_BYTES_MAX));
    }
    text_release(&message);
}
