/* Exchanges without a connection, for requests that are carried inside another. */
#include <stdlib.h>

#include "tools/gateway/http/engine.h"
#include "tools/gateway/text/encode.h"

struct http_exchange *http_nested_new(const struct http_exchange *parent,
                                      const struct gw_request *request, uint64_t body_length)
{
    struct http_exchange *exchange = gw_zalloc(sizeof *exchange);
    exchange->server = parent->server;
    exchange->head = (struct http_head){
        .request = *request, .has_body = body_length > 0, .body_length = body_length};
    memcpy(exchange->peer, parent->peer, sizeof exchange->peer);
    exchange->address = parent->address;
    exchange->is_secure = parent->is_secure;
    exchange->tls_version = parent->tls_version;
    exchange->begun_us = parent->begun_us;
    return exchange;
}

void http_nested_free(struct http_exchange *exchange)
{
    text_release(&exchange->response_headers);
    text_release(&exchange->response_body);
    free(exchange);
}

void http_nested_count(struct http_exchange *exchange, uint64_t received, uint64_t sent)
{
    exchange->bytes_in += received;
    exchange->bytes_sent += sent;
}

bool http_nested_header(const struct http_exchange *exchange, size_t *position,
                        struct slice *ret_name, struct slice *ret_value)
{
    const char *line = text_cstr(&exchange->response_headers) + *position;
    if (*line == '\0')
        return false;
    *ret_name = slice_of(line, strcspn(line, ":"));
    const char *value = line + ret_name->length + strlen(": ");
    *ret_value = slice_of(value, strcspn(value, "\r"));
    *position += ret_name->length + ret_value->length + strlen(": \r\n");
    return true;
}
