#include "tools/shared/s3_client.h"

#include <string.h>
#include <time.h>

#include "tools/shared/digest.h"
#include "tools/shared/endpoint.h"
#include "tools/shared/escape.h"
#include "tools/shared/signature.h"

/* "[::1]:8333" -> "::1", "8333". */
static void split_host(const char *text, const char *usual_port, struct http_server *server)
{
    const char *end = text[0] == '[' ? strchr(text, ']') : NULL;
    const char *colon = strchr(end == NULL ? text : end, ':');
    size_t length = colon == NULL ? strlen(text) : (size_t)(colon - text);
    if (end != NULL) {
        text++;
        length = (size_t)(end - text);
    }
    (void)text_format(server->host, sizeof server->host, "%.*s", (int)length, text);
    (void)text_format(server->port, sizeof server->port, "%s",
                      colon == NULL ? usual_port : colon + 1);
}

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
    split_host(endpoint.host, is_tls ? "443" : "80", &target->server);
    (void)text_format(target->bucket, sizeof target->bucket, "%s", bucket);
    if (is_virtual_host) {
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

void s3_init(struct s3 *s3, const struct s3_target *target, atomic_uint_fast64_t *requests)
{
    s3->target = target;
    s3->requests = requests;
    http_init(&s3->http, &target->server);
    http_answer_init(&s3->answer);
}

void s3_release(struct s3 *s3)
{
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

/* The headers that are signed, and the signature. */
static void append_signed(const struct s3_target *target, const struct s3_request *request,
                          const char *path, struct text *head)
{
    uint8_t digest[32];
    char hash[SIGV4_HEX_SIZE];
    gw_sha256(request->body, digest);
    gw_hex_encode(digest, sizeof digest, hash);
    const struct sigv4_request to_sign = {
        .method = request->method,
        .host = target->host,
        .path = path,
        .query = request->query == NULL ? "" : request->query,
        .body_hash = hash,
        .headers = request->headers,
        .header_count = request->header_count,
    };
    struct sigv4_signer signer;
    sigv4_signer_init(&signer, target->credentials.access_key, target->credentials.secret,
                      target->region);
    sigv4_append_headers(&signer, &to_sign, time(NULL), head);
    sigv4_signer_release(&signer);
}

enum http_outcome s3_send(struct s3 *s3, const struct s3_request *request)
{
    const struct s3_target *target = s3->target;
    struct text path;
    struct text head;
    text_init(&path);
    text_init(&head);
    if (s3->requests != NULL)
        (void)atomic_fetch_add(s3->requests, 1);
    append_path(s3, request, &path);
    text_append(&head, "%s %s%s%s HTTP/1.1\r\nUser-Agent: catena\r\n", request->method,
                text_cstr(&path), request->query == NULL ? "" : "?",
                request->query == NULL ? "" : request->query);
    append_signed(target, request, text_cstr(&path), &head);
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

/* ---- the answer ---- */

static void append_plain(struct text *out, const char *from, const char *end)
{
    static const char *const entities[][2] = {
        {"&amp;", "&"},  {"&lt;", "<"},  {"&gt;", ">"},    {"&quot;", "\""}, {"&apos;", "'"},
        {"&#34;", "\""}, {"&#39;", "'"}, {"&#x22;", "\""}, {"&#43;", "+"},
    };
    while (from < end) {
        size_t length = 1;
        const char *plain = NULL;
        for (size_t i = 0; plain == NULL && i < sizeof entities / sizeof *entities; i++) {
            length = strlen(entities[i][0]);
            if (strncmp(from, entities[i][0], length) == 0)
                plain = entities[i][1];
        }
        text_append_bytes(out, plain == NULL ? slice_of(from, 1) : slice_of_text(plain));
        from += plain == NULL ? 1 : length;
    }
}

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
    append_plain(out, begin, end);
    *at = end + strlen(mark);
    return true;
}

void s3_describe(const struct s3 *s3, enum http_outcome outcome, struct text *out)
{
    struct text code;
    const char *body = text_cstr(&s3->answer.body);
    if (outcome == HTTP_NOT_SENT) {
        text_append(out, "no connection to %s port %s%s", s3->target->server.host,
                    s3->target->server.port,
                    s3->target->server.tls == NULL ? "" : ", or its certificate is not trusted");
        return;
    }
    if (outcome == HTTP_LOST) {
        text_append(out, "no answer, or not an HTTP answer");
        return;
    }
    text_init(&code);
    text_append(out, "status %u", s3->answer.status);
    if (s3_xml_next(&body, "Code", &code)) {
        text_append(out, " ");
        text_append_escaped(out, slice_of(code.data, code.length));
    }
    text_release(&code);
}
