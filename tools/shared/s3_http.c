#include "tools/shared/s3_http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "base/system/typed_file.h"

enum { LINE_BYTES = 8192, HEAD_LINES_MAX = 1200, BODY_BYTES_MAX = 64 << 20 };
enum { POLLED_BUFFER_BYTES = 256 << 10 }; /* a load generator should spend little on large bodies */

static bool trust_file(SSL_CTX *tls, const char *path, struct text *why)
{
    struct buf *pem = typed_file_read_pem(path, TYPED_FILE_ANY, why);
    if (pem == NULL)
        return false;
    BIO *bio = BIO_new_mem_buf(pem->data, -1);
    STACK_OF(X509_INFO) *items = bio == NULL ? NULL : PEM_X509_INFO_read_bio(bio, NULL, NULL, "");
    bool has_one = false;
    for (int i = 0; i < sk_X509_INFO_num(items); i++) {
        X509 *x509 = sk_X509_INFO_value(items, i)->x509;
        if (x509 != NULL && X509_STORE_add_cert(SSL_CTX_get_cert_store(tls), x509) == 1)
            has_one = true;
    }
    if (!has_one)
        text_append(why, "cannot read PEM certificates from %s", path);
    sk_X509_INFO_pop_free(items, X509_INFO_free);
    BIO_free(bio);
    buf_unref(pem);
    return has_one;
}

bool http_server_tls(struct http_server *server, const char *ca, struct text *why)
{
    server->tls = SSL_CTX_new(TLS_client_method());
    if (server->tls == NULL) {
        text_append(why, "OpenSSL has no TLS");
        return false;
    }
    SSL_CTX_set_verify(server->tls, SSL_VERIFY_PEER, NULL);
    (void)SSL_CTX_set_min_proto_version(server->tls, TLS1_2_VERSION);
    if (ca[0] != '\0')
        return trust_file(server->tls, ca, why);
    if (SSL_CTX_set_default_verify_paths(server->tls) == 1)
        return true;
    text_append(why, "cannot read PEM certificates from this machine");
    return false;
}

void http_server_release(struct http_server *server)
{
    SSL_CTX_free(server->tls);
    server->tls = NULL;
}

static void init(struct http *http, const struct http_server *server, size_t buffer_bytes)
{
    *http = (struct http){.server = server,
                          .fd = -1,
                          .buffer = mem_alloc(buffer_bytes),
                          .buffer_bytes = buffer_bytes};
}

void http_init(struct http *http, const struct http_server *server)
{
    init(http, server, HTTP_BUFFER_BYTES);
}

static void hang_up(struct http *http)
{
    SSL_free(http->ssl);
    if (http->fd >= 0)
        (void)close(http->fd);
    http->ssl = NULL;
    http->fd = -1;
    http->at = http->end = 0;
    http->head_lines = 0;
}

/* After a step that did not succeed. One that only has to wait can be taken again. */
static void hang_up_if_broken(struct http *http)
{
    if (!http->is_waiting)
        hang_up(http);
}

void http_release(struct http *http)
{
    hang_up(http);
    mem_free(http->buffer);
}

void http_answer_init(struct http_answer *answer)
{
    *answer = (struct http_answer){0};
    text_init(&answer->fields);
    text_init(&answer->body);
}

void http_answer_release(struct http_answer *answer)
{
    text_release(&answer->fields);
    text_release(&answer->body);
}

/* ---- the connection ---- */

/* False: it is too late, the socket is broken, or the caller does the waiting. */
static bool wait_for(struct http *http, short events)
{
    if (http->is_polled) {
        http->is_waiting = true;
        return false;
    }
    if (http->server->is_patient)
        http->until_us = clock_monotonic_us() + http->server->timeout_ms * 1000ull;
    for (;;) {
        uint64_t now_us = clock_monotonic_us();
        if (now_us >= http->until_us)
            return false;
        struct pollfd one = {.fd = http->fd, .events = events};
        int ready = poll(&one, 1, (int)((http->until_us - now_us) / 1000 + 1));
        if (ready > 0)
            return true;
        if (ready < 0 && errno != EINTR)
            return false;
    }
}

/* After an SSL call that did not succeed: true if it is worth another one. */
static bool wait_for_tls(struct http *http, int result)
{
    switch (SSL_get_error(http->ssl, result)) {
    case SSL_ERROR_WANT_READ:
        return wait_for(http, POLLIN);
    case SSL_ERROR_WANT_WRITE:
        return wait_for(http, POLLOUT);
    default:
        return false;
    }
}

static bool shake_hands(struct http *http)
{
    const struct http_server *server = http->server;
    uint8_t address[sizeof(struct in6_addr)];
    bool is_address = inet_pton(AF_INET, server->name, address) == 1 ||
                      inet_pton(AF_INET6, server->name, address) == 1;
    http->ssl = SSL_new(server->tls);
    if (http->ssl == NULL || SSL_set_fd(http->ssl, http->fd) != 1)
        return false;
    bool is_named =
        is_address ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(http->ssl), server->name) == 1
                   : SSL_set1_host(http->ssl, server->name) == 1 &&
                         SSL_set_tlsext_host_name(http->ssl, server->name) == 1;
    if (!is_named)
        return false;
    key_update_attach(http->ssl, &http->keys);
    for (;;) {
        int result = SSL_connect(http->ssl);
        if (result == 1)
            return true;
        if (!wait_for_tls(http, result))
            return false;
    }
}

static bool open_tunnel(struct http *http);

static bool dial_one(struct http *http, const struct addrinfo *address)
{
    int one = 1;
    int error = 0;
    socklen_t length = sizeof error;
    http->fd = socket(address->ai_family, address->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK,
                      address->ai_protocol);
    if (http->fd < 0)
        return false;
    (void)setsockopt(http->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    bool is_open = connect(http->fd, address->ai_addr, address->ai_addrlen) == 0 ||
                   (errno == EINPROGRESS && wait_for(http, POLLOUT) &&
                    getsockopt(http->fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 && error == 0);
    if (is_open && (http->server->tls == NULL || (open_tunnel(http) && shake_hands(http))))
        return true;
    hang_up(http);
    return false;
}

static bool dial(struct http *http)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const struct http_server *server = http->server;
    bool is_direct = server->proxy.variable == NULL;
    http->proxy_status = 0;
    if (getaddrinfo(is_direct ? server->host : server->proxy.host,
                    is_direct ? server->port : server->proxy.port, &hints, &found) != 0)
        return false;
    bool is_open = false;
    for (const struct addrinfo *at = found; at != NULL && !is_open; at = at->ai_next)
        is_open = dial_one(http, at);
    freeaddrinfo(found);
    return is_open;
}

/* A server that said good-bye while nobody asked it anything. */
static bool is_closed(const struct http *http)
{
    struct pollfd one = {.fd = http->fd, .events = POLLIN};
    return poll(&one, 1, 0) != 0;
}

/* Returns the number of bytes that were sent, which may be 0. Negative: no more can be sent. */
static ssize_t send_once(struct http *http)
{
    const struct slice *unsent = http->unsent;
    if (http->ssl != NULL) {
        size_t written = 0;
        struct slice bytes = unsent[0].length > 0 ? unsent[0] : unsent[1];
        int result = key_update_write(http->ssl, &http->keys, bytes.data, bytes.length, &written);
        return result == 1 || wait_for_tls(http, result) ? (ssize_t)written : -1;
    }
    struct iovec pieces[2] = {{(void *)(uintptr_t)unsent[0].data, unsent[0].length},
                              {(void *)(uintptr_t)unsent[1].data, unsent[1].length}};
    ssize_t sent =
        sendmsg(http->fd, &(struct msghdr){.msg_iov = pieces, .msg_iovlen = 2}, MSG_NOSIGNAL);
    return sent < 0 && errno == EAGAIN && wait_for(http, POLLOUT) ? 0 : sent;
}

static bool has_unsent(const struct http *http)
{
    return http->unsent[0].length + http->unsent[1].length > 0;
}

static bool send_rest(struct http *http)
{
    while (has_unsent(http)) {
        ssize_t sent = send_once(http);
        if (sent < 0)
            return false;
        size_t left = (size_t)sent;
        for (struct slice *piece = http->unsent; left > 0; piece++) {
            size_t here = left < piece->length ? left : piece->length;
            *piece = slice_of(piece->data + here, piece->length - here);
            left -= here;
        }
    }
    return true;
}

void http_begin(struct http *http, struct slice head, struct slice body)
{
    http->unsent[0] = head;
    http->unsent[1] = body;
}

enum http_outcome http_send(struct http *http, struct slice head, struct slice body)
{
    http->until_us = clock_monotonic_us() + http->server->timeout_ms * 1000ull;
    http->has_body = body.length > 0;
    bool needs_keys = http->ssl != NULL && key_update_needs_reconnect(http->ssl, &http->keys);
    if (http->fd >= 0 && (needs_keys || http->body.is_open || is_closed(http)))
        hang_up(http);
    if (http->fd < 0 && !dial(http))
        return HTTP_NOT_SENT;
    http_begin(http, head, body);
    return send_rest(http) ? HTTP_ANSWERED : HTTP_LOST;
}

/* ---- the answer ---- */

/* Reads more bytes behind those that are not used yet. False: none have come. */
static bool fill(struct http *http)
{
    http->end -= http->at;
    if (http->end > 0)
        memmove(http->buffer, http->buffer + http->at, http->end);
    http->at = 0;
    uint8_t *space = http->buffer + http->end;
    size_t size = http->buffer_bytes - http->end;
    if (http->is_drained)
        return wait_for(http, POLLIN);
    for (;;) {
        ssize_t got = 0;
        if (http->ssl != NULL) {
            size_t read_bytes = 0;
            int result = SSL_read_ex(http->ssl, space, size, &read_bytes);
            if (result != 1 && !wait_for_tls(http, result))
                return false;
            got = result == 1 ? (ssize_t)read_bytes : -1;
        } else {
            got = recv(http->fd, space, size, 0);
            if (got == 0 || (got < 0 && (errno != EAGAIN || !wait_for(http, POLLIN))))
                return false;
            http->is_drained = http->is_polled && (size_t)got < size;
        }
        if (got > 0) {
            http->end += (size_t)got;
            return true;
        }
    }
}

/* The next line without its end, valid until more is read. NULL: there is none, or it is too long.
 * A line that has arrived in part stays in the buffer. */
static const char *read_line(struct http *http)
{
    for (;;) {
        char *line = (char *)http->buffer + http->at;
        size_t here = http->end - http->at;
        char *end = memchr(line, '\n', here < LINE_BYTES ? here : LINE_BYTES);
        if (end != NULL) {
            http->at += (size_t)(end - line) + 1;
            *(end > line && end[-1] == '\r' ? end - 1 : end) = '\0';
            return line;
        }
        if (here >= LINE_BYTES || !fill(http))
            return NULL;
    }
}

/* Reads up to the bytes of the next chunk, or to the end of the body. */
static bool begin_chunk(struct http *http)
{
    struct http_body *body = &http->body;
    for (const char *line = read_line(http); line != NULL; line = read_line(http)) {
        if (body->is_in_trailers) {
            if (line[0] == '\0')
                return true;
        } else if (body->is_in_chunk) {
            if (line[0] != '\0')
                return false;
            body->is_in_chunk = false;
        } else {
            char *end = NULL;
            body->left = strtoull(line, &end, 16);
            body->is_in_chunk = body->left > 0;
            body->is_in_trailers = body->left == 0;
            if (end == line || body->is_in_chunk)
                return end != line;
        }
    }
    return false;
}

static const char *value_of(const char *line, const char *name)
{
    size_t length = strlen(name);
    if (strncasecmp(line, name, length) != 0 || line[length] != ':')
        return NULL;
    return line + length + 1 + strspn(line + length + 1, " \t");
}

const char *http_answer_field(const struct http_answer *answer, const char *name)
{
    const struct text *fields = &answer->fields;
    const char *value = NULL;
    for (size_t at = 0; at < fields->length && value == NULL; at += strlen(fields->data + at) + 1)
        value = value_of(fields->data + at, name);
    return value;
}

/* As value_of. The test of one byte settles most lines of a head. */
static inline const char *value_in(const char *line, size_t length, const char *name)
{
    return length > strlen(name) && line[strlen(name)] == ':' ? value_of(line, name) : NULL;
}

static void take_field(const char *line, struct http_body *head, struct http_answer *answer)
{
    size_t length = strlen(line);
    const char *value = value_in(line, length, "content-length");
    if (value != NULL) {
        head->left = strtoull(value, NULL, 10);
        head->has_length = true;
    }
    if ((value = value_in(line, length, "transfer-encoding")) != NULL)
        head->is_chunked = strcasecmp(value, "chunked") == 0;
    if ((value = value_in(line, length, "connection")) != NULL)
        head->is_last = strcasecmp(value, "close") == 0;
    if ((value = value_in(line, length, "x-amz-version-id")) != NULL)
        (void)text_format(answer->version, sizeof answer->version, "%s", value);
    if ((value = value_in(line, length, "etag")) != NULL && strlen(value) < sizeof answer->etag)
        memcpy(answer->etag, value, strlen(value) + 1);
    text_append_bytes(&answer->fields, slice_of(line, length + 1));
}

static bool take_status(const char *line, struct http_body *head, struct http_answer *answer)
{
    static const char version[] = "HTTP/1.";
    if (strncmp(line, version, sizeof version - 1) != 0 || strlen(line) < 12)
        return false;
    answer->status = (unsigned)strtoul(line + 9, NULL, 10);
    head->is_last = line[7] == '0';
    return true;
}

/* Goes on where the last call had to wait. */
static bool read_head(struct http *http, struct http_body *head, struct http_answer *answer)
{
    if (http->head_lines == 0) {
        *head = (struct http_body){0};
        text_clear(&answer->fields);
        answer->etag[0] = '\0';
        answer->version[0] = '\0';
    }
    for (; http->head_lines <= HEAD_LINES_MAX; http->head_lines++) {
        const char *line = read_line(http);
        if (line == NULL || (http->head_lines == 0 && !take_status(line, head, answer)))
            return false;
        if (line[0] == '\0') {
            http->head_lines = 0;
            return answer->status >= 100;
        }
        if (http->head_lines > 0)
            take_field(line, head, answer);
    }
    return false;
}

/* RFC 9110, 9.3.6. True also without a proxy. */
static bool open_tunnel(struct http *http)
{
    const struct http_server *server = http->server;
    if (server->proxy.variable == NULL)
        return true;
    char target[HTTP_HOST_SIZE + 16];
    struct text request = {0};
    struct http_body body;
    struct http_answer answer;
    http_answer_init(&answer);
    text_format(target, sizeof target, strchr(server->host, ':') == NULL ? "%s:%s" : "[%s]:%s",
                server->host, server->port);
    text_append(&request, "CONNECT %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: catena\r\n%s\r\n", target,
                target, server->proxy.header);
    http_begin(http, slice_of(request.data, request.length), slice_of(NULL, 0));
    bool is_answered = send_rest(http) && read_head(http, &body, &answer);
    http->proxy_status = is_answered ? answer.status : 0;
    /* Bytes that the proxy sent must never be read as the server's. */
    http->at = http->end = 0;
    http_answer_release(&answer);
    text_release(&request);
    return http->proxy_status / 100 == 2;
}

static void end_body(struct http *http)
{
    http->body.is_open = false;
    if (http->body.is_last)
        hang_up(http);
}

static bool read_piece(struct http *http, struct slice *ret_bytes)
{
    struct http_body *body = &http->body;
    if (body->is_chunked && body->left == 0 && !begin_chunk(http))
        return false;
    if (body->left == 0)
        return true;
    if (http->at == http->end && !fill(http))
        return !http->is_waiting && !body->is_chunked && !body->has_length &&
               clock_monotonic_us() < http->until_us;
    size_t here = http->end - http->at;
    *ret_bytes = slice_of(http->buffer + http->at, here < body->left ? here : (size_t)body->left);
    http->at += ret_bytes->length;
    body->left -= ret_bytes->length;
    return true;
}

bool http_read(struct http *http, struct slice *ret_bytes)
{
    *ret_bytes = slice_of(NULL, 0);
    if (!http->body.is_open)
        return true;
    if (http->fd < 0 || !read_piece(http, ret_bytes)) {
        hang_up_if_broken(http);
        return false;
    }
    if (ret_bytes->length == 0 || (!http->body.is_chunked && http->body.left == 0))
        end_body(http);
    return true;
}

enum http_outcome http_receive_head(struct http *http, bool has_body, struct http_answer *answer)
{
    struct http_body *body = &http->body;
    if (http->head_lines == 0) {
        text_clear(&answer->body);
        answer->body_bytes = 0;
        answer->status = 0;
    }
    bool is_read = http->fd >= 0;
    do {
        is_read = is_read && read_head(http, body, answer);
    } while (is_read && answer->status < 200); /* 100: go on */
    if (!is_read) {
        hang_up_if_broken(http);
        return HTTP_LOST;
    }
    /* A server that refuses a request may not have read its body, and may close the connection
     * silently. The next request would then be lost. */
    body->is_last = body->is_last || (http->has_body && answer->status >= 400);
    body->is_open = true;
    if (!has_body || answer->status == 204 || answer->status == 304) {
        end_body(http);
    } else if (body->is_chunked) {
        body->left = 0;
    } else if (!body->has_length) {
        body->left = UINT64_MAX;
        body->is_last = true;
    }
    return HTTP_ANSWERED;
}

enum http_outcome http_receive_body(struct http *http, struct http_answer *answer)
{
    struct slice bytes;
    while (http_read(http, &bytes) && answer->body.length + bytes.length <= BODY_BYTES_MAX) {
        if (bytes.length == 0)
            return HTTP_ANSWERED;
        text_append_bytes(&answer->body, bytes);
    }
    hang_up(http);
    return HTTP_LOST;
}

enum http_outcome http_receive(struct http *http, bool has_body, struct http_answer *answer)
{
    enum http_outcome outcome = http_receive_head(http, has_body, answer);
    return outcome == HTTP_ANSWERED ? http_receive_body(http, answer) : outcome;
}

/* ---- without waiting ---- */

bool http_open_polled(struct http *http, const struct http_server *server)
{
    init(http, server, POLLED_BUFFER_BYTES);
    http->until_us = clock_monotonic_us() + server->timeout_ms * 1000ull;
    http->is_polled = dial(http);
    http->until_us = UINT64_MAX;
    return http->is_polled;
}

enum http_progress http_send_some(struct http *http)
{
    http->is_waiting = false;
    if (http->fd >= 0 && send_rest(http))
        return HTTP_DONE;
    hang_up_if_broken(http);
    return http->is_waiting ? HTTP_WAITS : HTTP_BROKEN;
}

enum http_progress http_receive_some(struct http *http, struct http_answer *answer, bool keeps_body)
{
    http->is_waiting = http->is_drained = false;
    bool is_read = http->body.is_open || http_receive_head(http, true, answer) == HTTP_ANSWERED;
    while (is_read && http->body.is_open) {
        struct slice bytes;
        is_read = http_read(http, &bytes);
        answer->body_bytes += bytes.length;
        if (keeps_body)
            text_append_bytes(&answer->body, bytes);
    }
    if (!is_read)
        return http->is_waiting ? HTTP_WAITS : HTTP_BROKEN;
    bool has_surplus = http->at < http->end;
    if (has_surplus || has_unsent(http)) /* the next request would be out of step */
        hang_up(http);
    return has_surplus ? HTTP_BROKEN : HTTP_DONE;
}
