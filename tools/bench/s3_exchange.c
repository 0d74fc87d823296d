#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/bench/s3.h"
#include "tools/shared/digest.h"
#include "tools/shared/escape.h"

enum { RECEIVE_BYTES = 256 * 1024 };

static const char region[] = "us-east-1";

void s3_target_release(struct s3_target *target)
{
    sigv4_signer_release(&target->signer);
}

bool s3_target_init(struct s3_target *target, const char *address, const char *bucket,
                    struct text *error)
{
    const char *colon = strrchr(address, ':');
    const char *access_key = getenv("AWS_ACCESS_KEY_ID");
    const char *secret = getenv("AWS_SECRET_ACCESS_KEY");
    *target = (struct s3_target){.address = address, .bucket = bucket};
    if (colon == NULL || (size_t)(colon - address) >= sizeof target->host ||
        strlen(colon + 1) >= sizeof target->port) {
        text_append(error, "--s3 %s: HOST:PORT is wanted", address);
    } else if (access_key == NULL || secret == NULL) {
        text_append(error, "--s3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    } else if (strlen(secret) > SIGV4_SECRET_MAX) {
        text_append(error, "AWS_SECRET_ACCESS_KEY is longer than %d bytes", SIGV4_SECRET_MAX);
    } else {
        (void)snprintf(target->host, sizeof target->host, "%.*s", (int)(colon - address), address);
        (void)snprintf(target->port, sizeof target->port, "%s", colon + 1);
        sigv4_signer_init(&target->signer, access_key, secret, region);
    }
    return error->length == 0;
}

void s3_hash(const void *body, uint64_t length, char text[SIGV4_HEX_SIZE])
{
    uint8_t digest[32];
    gw_sha256(slice_of(body, length), digest);
    gw_hex_encode(digest, sizeof digest, text);
}

int s3_connect(const struct s3_target *target)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    int fd = -1;
    int one = 1;
    if (getaddrinfo(target->host, target->port, &hints, &found) != 0)
        return -1;
    for (struct addrinfo *at = found; at != NULL && fd < 0; at = at->ai_next) {
        fd = socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC, at->ai_protocol);
        if (fd >= 0 && connect(fd, at->ai_addr, at->ai_addrlen) != 0) {
            (void)close(fd);
            fd = -1;
        }
    }
    freeaddrinfo(found);
    if (fd >= 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
        (void)fcntl(fd, F_SETFL, O_NONBLOCK);
    }
    return fd;
}

void s3_exchange_init(struct s3_exchange *exchange, int fd)
{
    *exchange = (struct s3_exchange){.fd = fd};
    text_init(&exchange->request);
}

void s3_exchange_release(struct s3_exchange *exchange)
{
    if (exchange->fd >= 0)
        (void)close(exchange->fd);
    text_release(&exchange->request);
}

/* ---- the request ---- */

void s3_exchange_begin(struct s3_exchange *exchange, struct s3_target *target, const char *method,
                       const char *key, const char *query, const uint8_t *body,
                       uint64_t body_length, const char *body_hash)
{
    char path[1200];
    (void)snprintf(path, sizeof path, "/%s%s%s", target->bucket, key == NULL ? "" : "/",
                   key == NULL ? "" : key);
    const struct sigv4_request to_sign = {
        .method = method,
        .host = target->address,
        .path = path,
        .query = query,
        .body_hash = body_hash,
    };
    exchange->request.length = 0;
    text_append(&exchange->request, "%s %s%s%s HTTP/1.1\r\n", method, path,
                *query == '\0' ? "" : "?", query);
    sigv4_append_headers(&target->signer, &to_sign, time(NULL), &exchange->request);
    if (body != NULL)
        text_append(&exchange->request, "Content-Length: %llu\r\n",
                    (unsigned long long)body_length);
    text_append(&exchange->request, "\r\n");
    exchange->body = body;
    exchange->body_length = body == NULL ? 0 : body_length;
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
        struct iovec pieces[2];
        int count = 0;
        uint64_t done = exchange->sent > head ? exchange->sent - head : 0;
        if (exchange->sent < head)
            pieces[count++] = (struct iovec){exchange->request.data + exchange->sent,
                                             (size_t)(head - exchange->sent)};
        if (done < exchange->body_length)
            pieces[count++] = (struct iovec){(void *)(uintptr_t)(exchange->body + done),
                                             (size_t)(exchange->body_length - done)};
        struct msghdr message = {.msg_iov = pieces, .msg_iovlen = (size_t)count};
        ssize_t sent = sendmsg(exchange->fd, &message, MSG_NOSIGNAL);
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
        ssize_t got = recv(exchange->fd, bytes, sizeof bytes, 0);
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
        if ((size_t)got < sizeof bytes)
            return S3_GOES_ON; /* that was all for now */
    }
}
