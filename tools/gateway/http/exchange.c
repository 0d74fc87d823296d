/* One request and its answer. */
#include <poll.h>
#include <stdlib.h>

#include "base/generic/u64.h"
#include "base/hash.h"
#include "base/system/clock.h"
#include "tools/gateway/http/agents.h"
#include "tools/gateway/http/engine.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

enum { PUMP_ROUNDS = 16, USUAL_HEADERS_BYTES = 500, LEAST_BUFFER_BYTES = 16 * 1024 };

/* Out of memory: there is no good way on. */
static void must(bool is_good)
{
    if (!is_good)
        abort();
}

static const struct http_callbacks *callbacks(const struct http_exchange *exchange)
{
    return exchange->server->options.callbacks;
}

struct http_exchange *http_exchange_new(struct http_connection *connection, const void *head,
                                        size_t length)
{
    struct http_exchange *exchange = gw_zalloc(sizeof *exchange);
    exchange->server = connection->loop->server;
    exchange->connection = connection;
    exchange->head_bytes = gw_copy_bytes(head, length);
    exchange->begun_us = connection->loop->now_us;
    gw_pace_begin(&exchange->pace, exchange->begun_us);
    text_init(&exchange->response_headers);
    text_init(&exchange->response_body);
    text_reserve(&exchange->response_headers, USUAL_HEADERS_BYTES);
    exchange->refusal = http_head_parse(exchange->head_bytes, length, &exchange->head);
    atomic_fetch_add(&exchange->server->active, 1);
    connection->exchange = exchange;
    connection->stall = (struct gw_stall){0};
    connection->pause_seconds = 0;
    http_exchange_identify(exchange);
    return exchange;
}

void http_exchange_drop_buffer(struct http_exchange *exchange)
{
    if (exchange->in == NULL)
        return;
    atomic_fetch_sub(&exchange->server->buffers_bytes, exchange->in_capacity);
    free(exchange->in);
    exchange->in = NULL;
    exchange->in_length = 0;
}

static void exchange_free(struct http_exchange *exchange)
{
    struct http_server *server = exchange->server;
    http_exchange_drop_buffer(exchange);
    text_release(&exchange->response_headers);
    text_release(&exchange->response_body);
    http_head_release(&exchange->head);
    free(exchange->head_bytes);
    text_release(&exchange->out);
    free(exchange);
    atomic_fetch_sub(&server->active, 1); /* the last touch: the server may be freed now */
}

/* Those that came first have large buffers, and are worked on first. When they end, the next ones
 * find room for larger ones. */
static bool is_room_short(const struct http_server *server)
{
    uint64_t all = server->options.buffers_bytes;
    return all != 0 && atomic_load(&server->buffers_bytes) + HTTP_BUFFER_BYTES > all;
}

size_t http_exchange_room(struct http_exchange *exchange)
{
    if (exchange->in == NULL) {
        uint64_t length = exchange->head.body_length;
        size_t most = is_room_short(exchange->server) ? LEAST_BUFFER_BYTES : HTTP_BUFFER_BYTES;
        exchange->in_capacity = length < most ? (size_t)length : most;
        exchange->in = malloc(exchange->in_capacity);
        must(exchange->in != NULL);
        atomic_fetch_add(&exchange->server->buffers_bytes, exchange->in_capacity);
    }
    return exchange->in_capacity - exchange->in_length;
}

/* ---- the answer ---- */

static const char *reason_of(unsigned status)
{
    static const struct {
        unsigned status;
        const char *reason;
    } reasons[] = {
        {200, "OK"},
        {201, "Created"},
        {204, "No Content"},
        {206, "Partial Content"},
        {301, "Moved Permanently"},
        {302, "Found"},
        {303, "See Other"},
        {304, "Not Modified"},
        {307, "Temporary Redirect"},
        {308, "Permanent Redirect"},
        {400, "Bad Request"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {409, "Conflict"},
        {411, "Length Required"},
        {412, "Precondition Failed"},
        {416, "Range Not Satisfiable"},
        {421, "Misdirected Request"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {505, "HTTP Version Not Supported"},
        {507, "Insufficient Storage"},
    };
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        if (reasons[i].status == status)
            return reasons[i].reason;
    }
    return status < 400 ? "Done" : "Refused";
}

static bool is_without_body(const struct http_exchange *exchange)
{
    return strcmp(exchange->head.request.method, "HEAD") == 0 || exchange->status == 204 ||
           exchange->status == 304;
}

static const char interim[] = "HTTP/1.1 100 Continue\r\n\r\n";

static void append_head(struct http_exchange *exchange, struct text *out)
{
    struct timespec now;
    char date[GW_TIME_SIZE];
    (void)clock_gettime(CLOCK_REALTIME, &now);
    text_reserve(out, sizeof date + 200 + exchange->response_headers.length +
                          exchange->response_body.length);
    text_append(out, "HTTP/1.1 %u %s\r\nDate: %s\r\n", exchange->status,
                reason_of(exchange->status),
                gw_http_time_format((uint64_t)now.tv_sec * 1000, date));
    text_append_bytes(out,
                      slice_of(exchange->response_headers.data, exchange->response_headers.length));
    if (exchange->status != 204 && exchange->status != 304)
        text_append(out, "Content-Length: %llu\r\n", (unsigned long long)exchange->response_length);
    text_append_bytes(out,
                      slice_of_text(exchange->is_closing ? "Connection: close\r\n\r\n" : "\r\n"));
}

/* The head goes out together with the first bytes of the body. */
static void prepare(struct http_exchange *exchange)
{
    struct text *out = &exchange->out;
    struct http_server *server = exchange->server;
    exchange->is_closing = exchange->is_closing || exchange->head.wants_close ||
                           !exchange->has_body_ended || atomic_load(&server->is_draining) ||
                           exchange->connection->generation != atomic_load(&server->generation) ||
                           http_wire_needs_reconnect(&exchange->connection->wire);
    if (exchange->interim_sent > 0)
        text_append_bytes(out, slice_of_text(interim + exchange->interim_sent));
    append_head(exchange, out);
    exchange->response_head_length = out->length;
    bool has_body = !is_without_body(exchange);
    if (has_body && !exchange->is_streamed)
        text_append_bytes(out,
                          slice_of(exchange->response_body.data, exchange->response_body.length));
    exchange->out_rest = has_body && exchange->is_streamed ? exchange->response_length : 0;
    exchange->is_produce_due = exchange->out_rest > 0;
}

/* is_last: nothing follows at once, so the kernel need not wait for more. */
static enum http_wire_result send_some(struct http_exchange *exchange, const void *bytes,
                                       size_t length, bool is_last, size_t *ret_written)
{
    enum http_wire_result result =
        http_wire_write(&exchange->connection->wire, bytes, length, is_last, ret_written);
    exchange->bytes_sent += *ret_written;
    atomic_bool *has_answered = &exchange->connection->loop->server->has_answered;
    if (*ret_written > 0 && !atomic_load(has_answered))
        atomic_store(has_answered, true);
    return result;
}

enum http_send http_exchange_send(struct http_exchange *exchange)
{
    enum http_wire_result result = HTTP_WIRE_DONE;
    size_t written = 0;
    if (exchange->out.length == 0)
        prepare(exchange);
    if (exchange->is_produce_due)
        return HTTP_SEND_EMPTY;
    while (result == HTTP_WIRE_DONE && exchange->out_sent < exchange->out.length) {
        result = send_some(exchange, exchange->out.data + exchange->out_sent,
                           exchange->out.length - exchange->out_sent, exchange->piece_length == 0,
                           &written);
        exchange->out_sent += written;
    }
    while (result == HTTP_WIRE_DONE && exchange->piece_length > 0) {
        result = send_some(exchange, exchange->piece, exchange->piece_length, true, &written);
        exchange->piece += written;
        exchange->piece_length -= written;
    }
    if (result != HTTP_WIRE_DONE)
        return result == HTTP_WIRE_BLOCKED ? HTTP_SEND_BLOCKED : HTTP_SEND_FAILED;
    exchange->is_produce_due = exchange->out_rest > 0;
    return exchange->is_produce_due ? HTTP_SEND_EMPTY : HTTP_SEND_DONE;
}

/* Everything before was sent, so these few bytes always fit. */
static bool send_interim_up_to(struct http_exchange *exchange, size_t end)
{
    size_t written = 0;
    size_t length = end - exchange->interim_sent;
    enum http_wire_result result = http_wire_write(
        &exchange->connection->wire, interim + exchange->interim_sent, length, true, &written);
    exchange->interim_sent = end % strlen(interim);
    exchange->interim_us = clock_monotonic_us();
    return result == HTTP_WIRE_DONE && written == length;
}

bool http_exchange_send_interim(struct http_exchange *exchange)
{
    return send_interim_up_to(exchange, strlen(interim));
}

/* SDKs that send a body in chunks state its length in a header of their own. */
static uint64_t left_bytes(const struct http_exchange *exchange)
{
    uint64_t length = exchange->head.body_length;
    const char *stated = length == UINT64_MAX
                             ? gw_header(&exchange->head.request, "x-amz-decoded-content-length")
                             : NULL;
    uint64_t decoded = stated == NULL ? 0 : strtoull(stated, NULL, 10);
    if (decoded >= exchange->bytes_in)
        length = decoded;
    return exchange->has_body_ended ? 0 : length - exchange->bytes_in;
}

static struct http_agent agent_of(const struct http_exchange *exchange)
{
    return http_agent_of(gw_header(&exchange->head.request, "user-agent"));
}

/* Socket buffers hold megabytes, so a client may have sent all and wait for its response while the
 * body is still being stored. Each byte that it receives restarts its timer. So one more interim
 * response goes out byte by byte: a proxy written in Go accepts only five whole ones. */
static bool keeps_client_waiting(struct http_exchange *exchange)
{
    enum { PAUSE_MAX_US = 20000000 };
    uint64_t pause_us = u64_min(PAUSE_MAX_US, exchange->server->options.idle_seconds * 333333ULL);
    if (!exchange->head.expects_continue || exchange->has_responded ||
        exchange->interim_sent + 1 == strlen(interim) ||
        left_bytes(exchange) > GW_IN_SOCKETS_BYTES ||
        clock_monotonic_us() < u64_max(exchange->interim_us, exchange->begun_us) + pause_us ||
        !agent_of(exchange).wants_interim)
        return true;
    return send_interim_up_to(exchange, exchange->interim_sent + 1);
}

/* A FIN may come from a client that still waits. An interim response tells the two apart: such a
 * client skips it (RFC 9110, 15.2), and a closed socket answers with a reset. */
bool http_is_abandoned(struct http_exchange *exchange)
{
    struct pollfd state = {.fd = exchange->connection->wire.fd, .events = POLLRDHUP};
    if (poll(&state, 1, 0) != 1)
        return !keeps_client_waiting(exchange);
    if ((state.revents & (POLLERR | POLLHUP)) != 0)
        return true;
    if (exchange->is_probed || exchange->has_responded || exchange->head.is_version_0)
        return false;
    exchange->is_probed = true;
    return !http_exchange_send_interim(exchange);
}

void http_exchange_pause(struct http_exchange *exchange)
{
    bool (*pause)(struct http_exchange *, size_t) = callbacks(exchange)->pause;
    bool has_piece = exchange->piece_length > 0 && exchange->out_sent == exchange->out.length;
    if (pause == NULL || !has_piece || !pause(exchange, exchange->piece_length))
        return;
    exchange->out_rest += exchange->piece_length;
    exchange->piece = NULL;
    exchange->piece_length = 0;
    exchange->is_produce_due = true;
}

static bool produce(struct http_exchange *exchange)
{
    const uint8_t *bytes = NULL;
    size_t length = 0;
    if (!callbacks(exchange)->produce(exchange, &bytes, &length) || length == 0 ||
        length > exchange->out_rest)
        return false;
    exchange->piece = bytes;
    exchange->piece_length = length;
    exchange->out_rest -= length;
    exchange->is_produce_due = false;
    return true;
}

/* ---- jobs ---- */

static void run_pump(struct gw_job *job);

static struct http_exchange *exchange_of(struct gw_job *job)
{
    return (struct http_exchange *)(void *)job;
}

static struct gw_pool *pool_of(const struct http_exchange *exchange)
{
    const struct http_options *options = &exchange->server->options;
    return exchange->is_bulk && options->bulk_pool != NULL ? options->bulk_pool : options->pool;
}

static void submit(struct http_exchange *exchange, void (*run)(struct gw_job *job))
{
    exchange->job.run = run;
    gw_pool_submit(pool_of(exchange), &exchange->job);
}

static void give_back(struct http_exchange *exchange, enum http_outcome outcome)
{
    struct http_connection *connection = exchange->connection;
    connection->outcome = outcome;
    http_loop_give(connection->loop, connection);
}

static void run_finish(struct gw_job *job)
{
    struct http_exchange *exchange = exchange_of(job);
    callbacks(exchange)->finish(exchange, exchange->is_complete);
    exchange_free(exchange);
}

void http_exchange_end(struct http_exchange *exchange, bool is_complete)
{
    exchange->connection->exchange = NULL;
    exchange->connection = NULL;
    exchange->is_complete = is_complete;
    if (exchange->is_light)
        run_finish(&exchange->job);
    else
        submit(exchange, run_finish);
}

/* Bytes that are at hand are sent by workers that wait for nothing: they free memory for which the
 * others may be waiting. False: this one goes on. */
static bool has_moved_to_bulk(struct http_exchange *exchange)
{
    bool (*waits)(struct http_exchange *) = callbacks(exchange)->waits;
    if (exchange->is_bulk || waits == NULL || !waits(exchange))
        return false;
    exchange->is_bulk = true;
    submit(exchange, run_pump);
    return true;
}

/* Sends what the socket takes, and produces more: a worker stays with a fast client for a while,
 * and then lets the others have their turn. */
static void run_pump(struct gw_job *job)
{
    struct http_exchange *exchange = exchange_of(job);
    struct http_connection *connection = exchange->connection;
    for (int i = 0; i < PUMP_ROUNDS; i++) {
        enum http_send sent = http_exchange_send(exchange);
        if (sent == HTTP_SEND_EMPTY && has_moved_to_bulk(exchange))
            return;
        if (sent == HTTP_SEND_EMPTY && produce(exchange))
            continue;
        if (sent == HTTP_SEND_BLOCKED) {
            give_back(exchange, HTTP_OUTCOME_BLOCKED);
        } else if (sent == HTTP_SEND_DONE) { /* the next request need not wait for our finish */
            exchange->is_complete = true;
            connection->is_closing = exchange->is_closing;
            connection->exchange = NULL;
            give_back(exchange, HTTP_OUTCOME_SENT);
            exchange->connection = NULL;
            run_finish(job);
        } else {
            give_back(exchange, HTTP_OUTCOME_FAILED);
        }
        return;
    }
    submit(exchange, run_pump);
}

static void run_check(struct gw_job *job)
{
    struct http_exchange *exchange = exchange_of(job);
    callbacks(exchange)->check(exchange);
    give_back(exchange, HTTP_OUTCOME_CHECKED);
}

static void run_take(struct gw_job *job)
{
    struct http_exchange *exchange = exchange_of(job);
    bool is_end = exchange->has_body_ended;
    exchange->has_been_taken = true;
    callbacks(exchange)->body(exchange, slice_of(exchange->in, exchange->in_length), is_end);
    exchange->in_length = 0;
    if (is_end || exchange->has_responded || is_room_short(exchange->server))
        http_exchange_drop_buffer(exchange);
    if (is_end && exchange->has_responded)
        run_pump(job);
    else
        give_back(exchange, is_end ? HTTP_OUTCOME_FAILED : HTTP_OUTCOME_TAKEN);
}

static void run_refuse(struct gw_job *job)
{
    struct http_exchange *exchange = exchange_of(job);
    exchange->is_closing = true;
    callbacks(exchange)->refuse(exchange, exchange->refusal);
    run_pump(job);
}

void http_exchange_check(struct http_exchange *exchange)
{
    submit(exchange, run_check);
}

static void run_turn(struct gw_job *job)
{
    if (!job->is_refused) {
        run_take(job);
        return;
    }
    exchange_of(job)->refusal = HTTP_OVERLOADED;
    run_refuse(job);
}

/* The SDKs number their attempts. */
static uint32_t retries_of(const struct http_exchange *exchange)
{
    enum { ATTEMPTS_MAX = 10 };
    const char *header = gw_header(&exchange->head.request, "amz-sdk-request");
    const char *number = header == NULL ? NULL : strstr(header, "attempt=");
    unsigned long attempt = number == NULL ? 1 : strtoul(number + strlen("attempt="), NULL, 10);
    return attempt >= 1 && attempt <= ATTEMPTS_MAX ? (uint32_t)attempt - 1 : 0;
}

/* They also give all attempts of a request the same random id. */
static uint64_t call_of(const struct http_exchange *exchange, uint64_t object)
{
    const struct gw_request *request = &exchange->head.request;
    const char *id = gw_header(request, "amz-sdk-invocation-id");
    return id == NULL
               ? 0
               : hash_bytes(slice_of_text(id), hash_bytes(slice_of_text(request->query), object));
}

void http_exchange_take(struct http_exchange *exchange)
{
    struct gw_pool *pool = exchange->server->options.turn_pool;
    if (pool == NULL || !exchange->is_bulk || exchange->in_length == 0) {
        submit(exchange, run_take);
        return;
    }
    uint64_t object = hash_bytes(slice_of_text(exchange->head.request.path), 0);
    const struct gw_turn turn = {
        .address = exchange->address,
        .key = exchange->connection->sender,
        .object = object,
        .call = call_of(exchange, object),
        .begun_us = exchange->begun_us,
        .taken_bytes = exchange->bytes_in - exchange->in_length,
        .left_bytes = left_bytes(exchange),
        .bytes = (uint32_t)exchange->in_length,
        .retries = retries_of(exchange),
        .wants_refusal = agent_of(exchange).wants_refusal,
    };
    exchange->job.run = run_turn;
    gw_pool_submit_in_turn(pool, &exchange->job, &turn);
}

void http_exchange_refuse(struct http_exchange *exchange)
{
    submit(exchange, run_refuse);
}

void http_continue(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;
    connection->outcome = HTTP_OUTCOME_CONTINUED;
    http_loop_give_later(connection->loop, connection);
}

void http_exchange_pump(struct http_exchange *exchange)
{
    bool (*waits)(struct http_exchange *) = callbacks(exchange)->waits;
    exchange->is_bulk = waits != NULL && waits(exchange);
    submit(exchange, run_pump);
}

/* ---- seen from outside ---- */

const struct gw_request *http_request(const struct http_exchange *exchange)
{
    return &exchange->head.request;
}

void *http_server_context(const struct http_exchange *exchange)
{
    return exchange->server->options.context;
}

void http_set_context(struct http_exchange *exchange, void *context)
{
    exchange->context = context;
}

void *http_context(const struct http_exchange *exchange)
{
    return exchange->context;
}

uint64_t http_body_length(const struct http_exchange *exchange)
{
    return exchange->head.body_length;
}

bool http_has_body(const struct http_exchange *exchange)
{
    return exchange->head.has_body;
}

bool http_expects_continue(const struct http_exchange *exchange)
{
    return exchange->head.expects_continue;
}

void http_be_bulk(struct http_exchange *exchange)
{
    exchange->is_bulk = true;
}

void http_set_sender(struct http_exchange *exchange, uint64_t hash)
{
    exchange->connection->sender = hash;
}

uint64_t http_queue_delay_us(const struct http_exchange *exchange)
{
    return gw_pool_delay_us(pool_of(exchange));
}

void http_need_no_worker(struct http_exchange *exchange)
{
    exchange->is_light = true;
}

void http_want_room(struct http_exchange *exchange)
{
    atomic_fetch_add(&exchange->server->refused, 1);
}

void http_want_check(struct http_exchange *exchange)
{
    exchange->wants_check = true;
}

/* What would end its line early is left out: no answer may be split by what a client stored. */
void http_add_header(struct http_exchange *exchange, const char *name, const char *value)
{
    if (!gw_is_token(name) || strpbrk(value, "\r\n") != NULL)
        return;
    struct text *out = &exchange->response_headers;
    text_append_bytes(out, slice_of_text(name));
    text_append_bytes(out, slice_of_text(": "));
    text_append_bytes(out, slice_of_text(value));
    text_append_bytes(out, slice_of_text("\r\n"));
}

void http_clear_headers(struct http_exchange *exchange)
{
    text_clear(&exchange->response_headers);
}

static void respond(struct http_exchange *exchange, unsigned status, uint64_t length)
{
    exchange->has_responded = true;
    exchange->status = status;
    exchange->response_length = length;
}

void http_respond(struct http_exchange *exchange, unsigned status, const void *body, size_t length)
{
    if (length > 0)
        text_append_bytes(&exchange->response_body, slice_of(body, length));
    respond(exchange, status, length);
}

void http_respond_owned(struct http_exchange *exchange, unsigned status, uint8_t *body,
                        size_t length)
{
    exchange->response_body =
        (struct text){.data = (char *)body, .length = length, .capacity = length};
    respond(exchange, status, length);
}

void http_respond_stream(struct http_exchange *exchange, unsigned status, uint64_t length)
{
    exchange->is_streamed = true;
    respond(exchange, status, length);
}

void http_respond_head(struct http_exchange *exchange, unsigned status, uint64_t length)
{
    http_respond_stream(exchange, status, length); /* never read for HEAD */
}

void http_close_after(struct http_exchange *exchange)
{
    exchange->is_closing = true;
}

bool http_has_responded(const struct http_exchange *exchange)
{
    return exchange->has_responded;
}

unsigned http_status(const struct http_exchange *exchange)
{
    return exchange->status;
}

uint64_t http_bytes_in(const struct http_exchange *exchange)
{
    return exchange->bytes_in;
}

uint64_t http_bytes_out(const struct http_exchange *exchange)
{
    size_t head = exchange->response_head_length;
    return exchange->bytes_sent > head ? exchange->bytes_sent - head : 0;
}

uint64_t http_begun_us(const struct http_exchange *exchange)
{
    return exchange->begun_us;
}
