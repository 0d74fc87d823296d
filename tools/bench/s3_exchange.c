#include <errno.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "base/text.h"
#include "tools/bench/s3.h"
#include "tools/shared/digest.h"
#include "tools/shared/escape.h"

enum { RECEIVE_BYTES = 256 * 1024 };

static const char region[] = "us-east-1";

void s3_server_release(struct s3_server *server)
{
    sigv4_signer_release(&server->signer);
    s3_target_release(&server->target);
}

bool s3_server_init(struct s3_server *server, const struct bench_settings *settings,
                    struct text *error)
{
    const char *access_key = getenv("AWS_ACCESS_KEY_ID");
    const char *secret = getenv("AWS_SECRET_ACCESS_KEY");
    struct s3_target *target = &server->target;
    char url[HTTP_HOST_SIZE + 16];
    text_format(url, sizeof url, "%s%s", strstr(settings->s3, "://") == NULL ? "http://" : "",
                settings->s3);
    *server = (struct s3_server){.target = {.region = region, .server.timeout_ms = S3_TIMEOUT_MS}};
    if (strchr(settings->s3, ':') == NULL) {
        text_append(error, "--s3 %s: HOST:PORT is wanted", settings->s3);
    } else if (access_key == NULL || secret == NULL) {
        text_append(error, "--s3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    } else if (strlen(secret) > SIGV4_SECRET_MAX) {
        text_append(error, "AWS_SECRET_ACCESS_KEY is longer than %d bytes", SIGV4_SECRET_MAX);
    } else if (s3_target_init(target, url, settings->bucket, false, settings->s3_ca, error)) {
        struct credentials *credentials = &target->credentials;
        text_format(credentials->access_key, sizeof credentials->access_key, "%s", access_key);
        text_format(credentials->secret, sizeof credentials->secret, "%s", secret);
        sigv4_signer_init(&server->signer, access_key, secret, region);
    }
    return error->length == 0;
}

bool s3_ensure_bucket(const struct s3_server *server, struct text *error)
{
    struct s3 s3;
    s3_init(&s3, &server->target, NULL);
    enum http_outcome outcome = s3_do(&s3, &(struct s3_request){.method = "HEAD"});
    if (outcome == HTTP_ANSWERED && s3.answer.status == 404)
        outcome = s3_do(&s3, &(struct s3_request){.method = "PUT"});
    bool exists = outcome == HTTP_ANSWERED && s3.answer.status == 200;
    if (!exists) {
        text_append(error, "cannot use the bucket %s at %s: ", server->target.bucket,
                    server->target.host);
        s3_describe(&s3, outcome, error);
    }
    if (outcome == HTTP_NOT_SENT && server->target.server.tls != NULL)
        text_append(error, "; if its certificate is not trusted, use --s3-ca");
    s3_release(&s3);
    return exists;
}

void s3_hash(const void *body, uint64_t length, char text[SIGV4_HEX_SIZE])
{
    uint8_t digest[32];
    gw_sha256(slice_of(body, length), digest);
    gw_hex_encode(digest, sizeof digest, text);
}

bool s3_exchange_open(struct s3_exchange *exchange, const struct s3_server *server)
{
    *exchange = (struct s3_exchange){0};
    text_init(&exchange->request);
    http_init(&exchange->http, &server->target.server);
    return http_connect(&exchange->http);
}

void s3_exchange_release(struct s3_exchange *exchange)
{
    http_release(&exchange->http);
    text_release(&exchange->request);
}

/* ---- the connection: these return as sendmsg and recv do ---- */

static ssize_t tls_outcome(const struct http *http, int result, size_t bytes)
{
    if (result == 1)
        return (ssize_t)bytes;
    int error = SSL_get_error(http->ssl, result);
    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EIO;
    return -1;
}

static ssize_t send_some(struct http *http, struct iovec *pieces, size_t count)
{
    if (http->ssl == NULL)
        return sendmsg(http->fd, &(struct msghdr){.msg_iov = pieces, .msg_iovlen = count},
                       MSG_NOSIGNAL);
    size_t sent = 0;
    int result = key_update_write(http->ssl, &http->keys, pieces->iov_base, pieces->iov_len, &sent);
    return tls_outcome(http, result, sent);
}

static ssize_t receive_some(struct http *http, char *bytes, size_t size)
{
    if (http->ssl == NULL)
        return recv(http->fd, bytes, size, 0);
    size_t got = 0;
    int result = SSL_read_ex(http->ssl, bytes, size, &got);
    return tls_outcome(http, result, got);
}

/* ---- the request ---- */

void s3_exchange_begin(struct s3_exchange *exchange, struct s3_server *server,
                       const struct request *request, const char *body_hash)
{
    static const char *const methods[] = {
        [BENCH_PUT] = "PUT", [BENCH_GET] = "GET", [BENCH_RANGE] = "GET", [BENCH_DELETE] = "DELETE"};
    bool is_put = request->operation == BENCH_PUT;
    char path[S3_NAME_SIZE + VALUES_NAME_SIZE + 8];
    const struct sigv4_request to_sign = {
        .method = methods[request->operation],
        .host = server->target.host,
        .path = text_format(path, sizeof path, "%s/s3-%s", server->target.path, request->name),
        .query = "",
        .body_hash = body_hash,
    };
    exchange->request.length = 0;
    text_append(&exchange->request, "%s %s HTTP/1.1\r\n", to_sign.method, path);
    sigv4_append_headers(&server->signer, &to_sign, time(NULL), &exchange->request);
    if (is_put)
        text_append(&exchange->request, "Content-Length: %llu\r\n",
                    (unsigned long long)request->length);
    if (request->operation == BENCH_RANGE)
        text_append(&exchange->request, "Range: bytes=%llu-%llu\r\n",
                    (unsigned long long)request->offset,
                    (unsigned long long)(request->offset + request->length - 1));
    text_append(&exchange->request, "\r\n");
    exchange->body = request->value;
    exchange->body_length = is_put ? request->length : 0;
    exchange->sent = 0;
    exchange->head_length = 0;
    exchange->has_head = false;
    exchange->received = 0;
}

enum s3_progress s3_exchange_send(struct s3_exchange *exchange, bool *ret_wants_write)
{
    uint64_t head = exchange->request.length;
    uint64_t total = head + exchange->body_length;
    while (exchange->sent < total) {
        struct iovec pieces[2] = {0};
        int count = 0;
        uint64_t done = exchange->sent > head ? exchange->sent - head : 0;
        if (exchange->sent < head)
            pieces[count++] = (struct iovec){exchange->request.data + exchange->sent,
                                             (size_t)(head - exchange->sent)};
        if (done < exchange->body_length)
            pieces[count++] = (struct iovec){(void *)(uintptr_t)(exchange->body + done),
                                             (size_t)(exchange->body_length - done)};
        ssize_t sent = send_some(&exchange->http, pieces, (size_t)count);
        if (sent < 0 && errno == EAGAIN)
            break;
        if (sent < 0)
            return S3_BROKEN;
        exchange->sent += (uint64_t)sent;
    }
    *ret_wants_write = exchange->sent < total;
    return S3_GOES_ON;
}

/* ---- the answer ---- */

/* The head is complete: status and length. False: not an answer that we understand. */
static bool read_head(struct s3_exchange *exchange, const char *end)
{
    exchange->expected = 0;
    static const char version[] = "HTTP/1.1 ";
    if (strncmp(exchange->head, version, sizeof version - 1) != 0)
        return false;
    exchange->status = (unsigned)strtoul(exchange->head + sizeof version - 1, NULL, 10);
    for (char *line = exchange->head; line < end; line = strchr(line, '\n') + 1)
        if (strncasecmp(line, "content-length:", 15) == 0)
            exchange->expected = strtoull(line + 15, NULL, 10);
    exchange->has_head = true;
    return true;
}

/* Returns how many of the bytes belong to the head, or -1. */
static ssize_t take_head(struct s3_exchange *exchange, const char *bytes, size_t length)
{
    size_t before = exchange->head_length;
    size_t taken = sizeof exchange->head - 1 - before;
    if (taken > length)
        taken = length;
    memcpy(exchange->head + before, bytes, taken);
    exchange->head_length += taken;
    exchange->head[exchange->head_length] = '\0';
    const char *end = strstr(exchange->head, "\r\n\r\n");
    if (end == NULL)
        return exchange->head_length == sizeof exchange->head - 1 ? -1 : (ssize_t)taken;
    if (!read_head(exchange, end))
        return -1;
    return end + 4 - exchange->head - (ssize_t)before;
}

enum s3_progress s3_exchange_receive(struct s3_exchange *exchange, struct text *keep)
{
    static char bytes[RECEIVE_BYTES]; /* the bench has one thread for this */
    for (;;) {                        /* until nothing is there */
        ssize_t got = receive_some(&exchange->http, bytes, sizeof bytes);
        if (got < 0 && errno == EAGAIN)
            return S3_GOES_ON;
        if (got <= 0)
            return S3_BROKEN;
        ssize_t head = exchange->has_head ? 0 : take_head(exchange, bytes, (size_t)got);
        if (head < 0)
            return S3_BROKEN;
        if (keep != NULL)
            text_append_bytes(keep, slice_of(bytes + head, (size_t)(got - head)));
        exchange->received += (uint64_t)(got - head);
        if (exchange->has_head && exchange->received >= exchange->expected)
            return exchange->received == exchange->expected ? S3_COMPLETE : S3_BROKEN;
        if ((size_t)got < sizeof bytes && exchange->http.ssl == NULL)
            return S3_GOES_ON; /* that was all for now */
    }
}
