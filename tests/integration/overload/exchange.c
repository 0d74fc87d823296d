#include "tests/integration/overload/exchange.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/buf.h"
#include "base/prng.h"
#include "tools/shared/digest.h"
#include "tools/shared/escape.h"

/* Numbers that differ by less than VALUE_OFFSETS, a prime, have different values. */
enum { VALUE_OFFSETS = 1048573, RECEIVE_BYTES = 256 * 1024 };

void objects_init(struct objects *objects, const char *access_key, const char *secret)
{
    size_t words = (objects->size_bytes + VALUE_OFFSETS) / sizeof(uint64_t) + 1;
    struct prng prng;
    prng_init(&prng, 1);
    objects->pool = mem_alloc(words * sizeof(uint64_t));
    for (size_t i = 0; i < words; i++) {
        uint64_t word = prng_next(&prng);
        memcpy(objects->pool + i * sizeof word, &word, sizeof word);
    }
    sigv4_signer_init(&objects->signer, access_key, secret, "us-east-1");
}

void objects_release(struct objects *objects)
{
    sigv4_signer_release(&objects->signer);
    mem_free(objects->pool);
}

static struct slice value_of(const struct objects *objects, uint64_t number)
{
    return slice_of(objects->pool + number * 4099 % VALUE_OFFSETS, objects->size_bytes);
}

static void append_transaction(struct text *body, const struct objects *objects, uint64_t first)
{
    text_append(body, "{\"Operations\":[");
    for (uint64_t number = first; number < first + TRANSACTION_PUTS; number++)
        text_append(body,
                    "%s{\"Action\":\"Put\",\"Bucket\":\"%s\",\"Key\":\"%s/%llu\",\"Size\":%zu}",
                    number == first ? "" : ",", objects->bucket, objects->prefix,
                    (unsigned long long)number, objects->size_bytes);
    text_append(body, "]}\n");
    for (uint64_t number = first; number < first + TRANSACTION_PUTS; number++)
        text_append_bytes(body, value_of(objects, number));
}

void exchange_begin(struct exchange *exchange, struct objects *objects, const char *host,
                    enum operation operation, uint64_t number)
{
    char path[256];
    char query[256] = "";
    char hash[SIGV4_HEX_SIZE] = "UNSIGNED-PAYLOAD";
    uint8_t digest[32];
    struct text body;
    struct sigv4_request request = {
        .method = "GET", .host = host, .path = path, .query = query, .body_hash = hash};
    text_init(&body);
    text_format(path, sizeof path, "/%s/%s/%llu", objects->bucket, objects->prefix,
                (unsigned long long)number);
    exchange->upload = exchange->expected = slice_of(NULL, 0);
    switch (operation) {
    case OPERATION_PUT:
        request.method = "PUT";
        exchange->upload = value_of(objects, number);
        break;
    case OPERATION_GET:
        exchange->expected = value_of(objects, number);
        break;
    case OPERATION_LIST:
        text_format(path, sizeof path, "/%s", objects->bucket);
        text_format(query, sizeof query, "list-type=2&prefix=%s%%2F", objects->prefix);
        break;
    case OPERATION_TRANSACTION:
        request.method = "POST";
        text_format(path, sizeof path, "/");
        text_format(query, sizeof query, "catena-transaction=");
        append_transaction(&body, objects, number);
        gw_sha256(slice_of(body.data, body.length), digest);
        gw_hex_encode(digest, sizeof digest, hash);
        break;
    }
    text_clear(&exchange->request);
    text_append(&exchange->request, "%s %s%s%s HTTP/1.1\r\n", request.method, path,
                query[0] == '\0' ? "" : "?", query);
    sigv4_append_headers(&objects->signer, &request, time(NULL), &exchange->request);
    text_append(&exchange->request, "Content-Length: %zu\r\n\r\n",
                body.length + exchange->upload.length);
    text_append_bytes(&exchange->request, slice_of(text_cstr(&body), body.length));
    text_release(&body);
    text_clear(&exchange->error);
    exchange->sent_bytes = exchange->head_bytes = exchange->received_bytes = 0;
    exchange->status = 0;
    exchange->is_wrong = exchange->is_reusable = false;
    exchange->outcome[0] = '\0';
}

static bool is_sent(const struct exchange *exchange)
{
    return exchange->sent_bytes == exchange->request.length + exchange->upload.length;
}

void exchange_send(struct exchange *exchange)
{
    while (!is_sent(exchange)) {
        size_t at = exchange->sent_bytes;
        size_t head = exchange->request.length;
        int flags = MSG_NOSIGNAL | (at < head && exchange->upload.length > 0 ? MSG_MORE : 0);
        ssize_t sent = at < head ? send(exchange->fd, exchange->request.data + at, head - at, flags)
                                 : send(exchange->fd, exchange->upload.data + (at - head),
                                        exchange->upload.length - (at - head), flags);
        if (sent < 0)
            return; /* a broken connection may still hold a response, so receiving decides */
        exchange->sent_bytes += (size_t)sent;
    }
}

static void conclude(struct exchange *exchange, const char *outcome)
{
    text_format(exchange->outcome, sizeof exchange->outcome, "%s", outcome);
}

/* Returns how many of the bytes belong to the head. */
static size_t take_head(struct exchange *exchange, const char *bytes, size_t length)
{
    static const char length_name[] = "\r\ncontent-length:";
    size_t before = exchange->head_bytes;
    size_t room = sizeof exchange->head - 1 - before;
    size_t taken = length < room ? length : room;
    memcpy(exchange->head + before, bytes, taken);
    exchange->head_bytes += taken;
    exchange->head[exchange->head_bytes] = '\0';
    char *end = strstr(exchange->head, "\r\n\r\n");
    if (end == NULL) {
        if (taken == room)
            conclude(exchange, "MalformedResponse");
        return length;
    }
    *end = '\0';
    const char *field = strcasestr(exchange->head, length_name);
    if (field == NULL) {
        conclude(exchange, "MalformedResponse");
        return length;
    }
    exchange->body_bytes = strtoull(field + strlen(length_name), NULL, 10);
    exchange->status = (unsigned)strtoul(exchange->head + strlen("HTTP/1.1 "), NULL, 10);
    exchange->is_wrong =
        exchange->expected.length > 0 && exchange->expected.length != exchange->body_bytes;
    return (size_t)(end + 4 - exchange->head) - before;
}

static void take_body(struct exchange *exchange, const char *bytes, size_t length)
{
    size_t at = exchange->received_bytes;
    if (exchange->status != 200)
        text_append_bytes(&exchange->error, slice_of(bytes, length));
    else if (exchange->expected.length > 0 && !exchange->is_wrong)
        exchange->is_wrong = at + length > exchange->expected.length ||
                             memcmp(exchange->expected.data + at, bytes, length) != 0;
    exchange->received_bytes += length;
}

static void conclude_response(struct exchange *exchange)
{
    exchange->is_reusable =
        is_sent(exchange) && strcasestr(exchange->head, "\r\nconnection: close") == NULL;
    if (exchange->status == 200) {
        conclude(exchange, exchange->is_wrong ? "WrongBytes" : "ok");
        return;
    }
    const char *code = strstr(text_cstr(&exchange->error), "Code");
    if (code == NULL) {
        text_format(exchange->outcome, sizeof exchange->outcome, "Status%u", exchange->status);
        return;
    }
    code += strlen("Code");
    code += strspn(code, ">\": "); /* XML, or the JSON of a transaction */
    text_format(exchange->outcome, sizeof exchange->outcome, "%.*s", (int)strcspn(code, "<\""),
                code);
}

void exchange_receive(struct exchange *exchange)
{
    static char bytes[RECEIVE_BYTES];
    while (exchange->outcome[0] == '\0') {
        ssize_t got = recv(exchange->fd, bytes, sizeof bytes, 0);
        if (got < 0 && errno == EAGAIN)
            return;
        if (got <= 0) {
            conclude(exchange, exchange->status == 0 ? "ConnectionLost" : "ResponseCut");
            return;
        }
        size_t head = exchange->status == 0 ? take_head(exchange, bytes, (size_t)got) : 0;
        if (exchange->status == 0)
            continue;
        take_body(exchange, bytes + head, (size_t)got - head);
        if (exchange->received_bytes >= exchange->body_bytes)
            conclude_response(exchange);
    }
}
