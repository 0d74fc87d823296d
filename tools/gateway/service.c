/* The callbacks of the HTTP engine: one request from its headers to its end. */
#include "tools/gateway/service.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/paused.h"
#include "base/system/clock.h"
#include "tools/gateway/admin/readiness.h"
#include "tools/gateway/atomic/compound.h"
#include "tools/gateway/atomic/op_multi_get.h"
#include "tools/gateway/atomic/op_transaction.h"
#include "tools/gateway/auth/auth.h"
#include "tools/gateway/auth/places.h"
#include "tools/gateway/http/crowd.h"
#include "tools/gateway/object/opened.h"
#include "tools/gateway/object/sink.h"
#include "tools/gateway/ops/access_log.h"
#include "tools/gateway/ops/body.h"
#include "tools/gateway/ops/op_cors.h"
#include "tools/gateway/ops/op_get.h"
#include "tools/gateway/ops/op_post.h"
#include "tools/gateway/ops/op_put.h"
#include "tools/gateway/ops/request.h"
#include "tools/gateway/ops/website.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/slow.h"
#include "tools/gateway/state/audit.h"
#include "tools/gateway/state/log.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/encode.h"

static struct s3 *s3_new(struct http_exchange *exchange)
{
    struct s3 *s3 = gw_zalloc(sizeof *s3);
    s3->gateway = http_server_context(exchange);
    s3->exchange = exchange;
    s3->request = http_request(exchange);
    uint64_t id = s3->gateway->id_base + atomic_fetch_add(&s3->gateway->id_next, 1);
    for (size_t i = 2 * sizeof id; i > 0; i--, id >>= 4)
        s3->request_id[i - 1] = "0123456789ABCDEF"[id & 15];
    text_init(&s3->document);
    http_set_context(exchange, s3);
    return s3;
}

/* Whether the gateway serves anything at present. */
static enum s3_error check_gateway(struct s3 *s3, const char **ret_detail)
{
    struct gateway *gateway = s3->gateway;
    if (atomic_load(&gateway->is_drained)) {
        http_close_after(s3->exchange);
        return S3_ServiceUnavailable;
    }
    if (gateway->config.is_audit_required && gw_audit_trouble(gateway->audit) != 0) {
        s3->is_audit_stuck = true;
        *ret_detail = "The audit log of this gateway cannot be written. Please try again.";
        return S3_ServiceUnavailable;
    }
    return S3_OK;
}

/* R155. Buckets are closed by their own terms, which also cover the operations of a manifest. */
static bool is_closed(const struct s3 *s3)
{
    return gw_operation_has(s3->route.operation, GW_NEEDS_NO_BUCKET) &&
           !gw_operation_has(s3->route.operation, GW_HAS_MANIFEST) &&
           atomic_load(&s3->gateway->is_closed);
}

/* Only callers with rights learn what is implemented. */
static enum s3_error refuse_route(struct s3 *s3, enum s3_error reason, const char **ret_detail)
{
    enum s3_error error = s3_authorize(s3, ret_detail);
    if (error == S3_OK && s3->route.sub_resource != NULL)
        s3_name(s3, "Parameter", s3->route.sub_resource);
    return error == S3_OK ? reason : error;
}

/* Everything that can be said from the headers alone. */
static enum s3_error begin(struct s3 *s3, const char **ret_detail)
{
    struct gateway *gateway = s3->gateway;
    enum s3_error unavailable = check_gateway(s3, ret_detail);
    if (unavailable != S3_OK)
        return unavailable;
    if (!gw_query_parse(s3->request->query, &s3->query))
        return S3_InvalidURI;
    enum s3_error route =
        gw_route(s3->request, &s3->query, &gateway->config.hosts, &s3->route, ret_detail);
    if (route != S3_OK && route != S3_NotImplemented)
        return route;
    if (is_closed(s3)) {
        *ret_detail = PAUSED_S3_MESSAGE;
        return S3_AccessDenied;
    }
    bool is_preflight = s3->route.operation == GW_OPERATION_PREFLIGHT;
    bool is_form = s3->route.operation == GW_OPERATION_POST_OBJECT;
    bool is_sts = s3->route.operation == GW_OPERATION_STS;
    if ((is_preflight || is_form || is_sts) && !s3_take_strangers_place(s3))
        return S3_SlowDown;
    if (is_preflight)
        return S3_OK; /* browsers ask without a signature */
    if (is_form)
        return post_begin(s3, ret_detail); /* the signature is in the form */
    if (is_sts) {                          /* the signature cannot be checked without the body */
        s3->wants_document = true;
        return body_rules_read(s3, ret_detail);
    }
    enum s3_error error = s3_authenticate(s3, ret_detail);
    if (error == S3_OK && route != S3_OK)
        return refuse_route(s3, route, ret_detail);
    if (error == S3_OK && s3->route.operation == GW_OPERATION_TRANSACTION)
        error = transaction_begin(s3, ret_detail);
    if (error == S3_OK && s3->route.operation == GW_OPERATION_MULTI_GET)
        error = multi_get_begin(s3, ret_detail);
    if (error == S3_OK)
        error = s3_admit(s3, ret_detail);
    return error == S3_OK && !s3_take_first_place(s3) ? S3_SlowDown : error;
}

/* Whole objects turn out to be large when they are opened. */
static bool moves_much(const struct s3 *s3)
{
    return s3_uploads_much(s3) || (s3->route.operation == GW_OPERATION_GET_OBJECT &&
                                   gw_header(s3->request, "range") != NULL);
}

static const char overloaded[] =
    "The gateway is overloaded: earlier requests still wait for a worker. Please reduce your "
    "request rate.";

/* Admission follows the time that work waits (D148). It is decided once, before the request first
 * queues, and before a long body is read. */
static bool may_queue(struct s3 *s3)
{
    s3->is_admitted = s3->is_admitted ||
                      http_queue_delay_us(s3->exchange) <= s3->gateway->config.queue_delay_max_us;
    return s3->is_admitted;
}

/* Its end must not queue either: refusals would pile up behind the work that caused them. */
static void refuse_early(struct s3 *s3, enum s3_error error, const char *detail)
{
    s3_fail(s3, error, detail);
    if (s3->route.bucket[0] == '\0')
        s3_add_cors(s3); /* only for our own page, which needs no bucket's rules */
    s3_give_place(s3);   /* what still comes of the body is only thrown away */
    http_need_no_worker(s3->exchange);
}

/* A health check is no S3 request: it has no context, and is neither logged nor counted. */
static void on_begin(struct http_exchange *exchange)
{
    if (gw_readiness_begin_public(exchange))
        return;
    struct s3 *s3 = s3_new(exchange);
    const char *detail = NULL;
    enum s3_error error = begin(s3, &detail);
    bool has_origin = gw_header(s3->request, "origin") != NULL && s3->route.bucket[0] != '\0';
    if (error != S3_OK && error != S3_SlowDown &&
        (has_origin || s3_may_lack_bucket(s3, error) || s3->must_be_public)) {
        s3->deferred = error; /* with the headers of CORS, which a worker finds out */
        s3->detail = detail;
    } else if (error != S3_OK) {
        refuse_early(s3, error, detail);
        return;
    } else if (moves_much(s3)) {
        http_be_bulk(exchange);
    }
    bool needs_check = error != S3_OK || s3_needs_check(s3);
    if ((needs_check || http_body_length(exchange) > HTTP_SHORT_BYTES) && !may_queue(s3))
        refuse_early(s3, S3_SlowDown, overloaded);
    else if (needs_check)
        http_want_check(exchange);
}

static void on_check(struct http_exchange *exchange)
{
    struct s3 *s3 = http_context(exchange);
    s3_check(s3);
    if (http_has_responded(exchange)) {
        s3_add_cors(s3);
        s3_give_place(s3);
    }
}

static void run(struct s3 *s3)
{
    static void (*const operations[])(struct s3 *) = {
#define X(constant, name, right, run, traits) [GW_OPERATION_##constant] = run,
        GW_OPERATIONS(X)
#undef X
    };
    if (!s3_take_place(s3)) {
        s3_fail(s3, S3_SlowDown, NULL);
        return;
    }
    operations[s3->route.operation](s3);
}

/* False: answered. */
static bool take_body(struct s3 *s3, struct slice bytes, bool is_end)
{
    const char *detail = NULL;
    enum s3_error error = s3->post != NULL ? post_take(s3, bytes) : body_take(s3, bytes);
    if (error == S3_OK && is_end && s3->post != NULL)
        error = post_end(s3);
    if (error == S3_OK && is_end)
        error = body_end(s3, &detail);
    if (error != S3_OK && !http_has_responded(s3->exchange))
        s3_fail(s3, error, detail == NULL ? s3->detail : detail);
    return error == S3_OK;
}

static const struct quick {
    enum gw_operation operation;
    bool (*start)(struct s3 *s3);
    bool (*resume)(struct s3 *s3);
} quick_ones[] = {
    {GW_OPERATION_GET_OBJECT, op_get_start, op_get_resume},
    {GW_OPERATION_HEAD_OBJECT, op_head_start, op_head_resume},
    {GW_OPERATION_PUT_OBJECT, op_put_start, op_put_resume},
};

static const struct quick *quick_of(const struct s3 *s3)
{
    for (size_t i = 0; i < sizeof quick_ones / sizeof quick_ones[0]; i++) {
        if (quick_ones[i].operation == s3->route.operation)
            return &quick_ones[i];
    }
    return NULL;
}

/* The most frequent requests go without a worker: the two changes of threads cost more than all the
 * rest of a small request. Not those of web pages, whose answers need the bucket's CORS rules. */
static bool start_quickly(struct s3 *s3, struct slice bytes)
{
    const struct quick *quick = quick_of(s3);
    if (quick == NULL || gw_header(s3->request, "origin") != NULL || !s3->is_known ||
        s3_has_slow_policy(s3))
        return false;
    if (!s3_take_place(s3)) {
        s3_fail(s3, S3_SlowDown, NULL);
        return true;
    }
    s3->is_body_taken = true;
    return !take_body(s3, bytes, true) || quick->start(s3);
}

static bool on_start(struct http_exchange *exchange, struct slice bytes)
{
    struct s3 *s3 = http_context(exchange);
    if (s3 == NULL)
        return false;
    if (start_quickly(s3, bytes))
        return true;
    if (may_queue(s3))
        return false;
    refuse_early(s3, S3_SlowDown, overloaded);
    return true;
}

static bool on_resume(struct http_exchange *exchange)
{
    struct s3 *s3 = http_context(exchange);
    return quick_of(s3)->resume(s3);
}

static void on_body(struct http_exchange *exchange, struct slice bytes, bool is_end)
{
    struct s3 *s3 = http_context(exchange);
    if (s3 == NULL) {
        gw_readiness_respond(exchange, true);
        return;
    }
    if ((s3->is_known || s3_has_large_document(s3)) && !s3_take_place(s3))
        s3_fail(s3, S3_SlowDown, NULL);
    else if ((s3->is_body_taken || take_body(s3, bytes, is_end)) && is_end)
        run(s3);
    if (http_has_responded(exchange))
        s3_add_cors(s3);
    if (http_has_responded(exchange) && s3->has_sink &&
        !s3_is_working(s3)) { /* staged bytes of a refused put go now */
        sink_release(&s3->sink);
        s3->has_sink = false;
    }
}

/* The request whose object is being sent. */
static struct s3 *downloader(const struct http_exchange *exchange)
{
    struct s3 *s3 = http_context(exchange);
    return s3->route.operation == GW_OPERATION_MULTI_GET ? multi_get_current(s3) : s3;
}

static bool on_waits(struct http_exchange *exchange)
{
    const struct s3 *s3 = downloader(exchange);
    return s3->download != NULL && s3->first_length == 0 &&
           (s3->opened == NULL || !opened_is_ready(s3->opened)) &&
           !catena_get_stream_is_ready(s3->download);
}

static bool on_pause(struct http_exchange *exchange, size_t unsent)
{
    return op_get_pause(downloader(exchange), unsent);
}

static bool on_produce(struct http_exchange *exchange, const uint8_t **ret_bytes,
                       size_t *ret_length)
{
    struct s3 *s3 = http_context(exchange);
    if (s3->route.operation == GW_OPERATION_MULTI_GET)
        return multi_get_produce(s3, ret_bytes, ret_length);
    return s3_is_working(s3) ? s3_work_produce(s3, ret_bytes, ret_length)
                             : op_get_produce(s3, ret_bytes, ret_length);
}

static void on_finish(struct http_exchange *exchange, bool is_complete)
{
    struct s3 *s3 = http_context(exchange);
    if (s3 == NULL)
        return;
    struct gateway *gateway = s3->gateway;
    uint64_t duration_us = clock_monotonic_us() - http_begun_us(exchange);
    unsigned status = is_complete ? http_status(exchange) : 0;
    gw_metrics_note(gateway->metrics, gw_operation_reported(s3->route.operation), status,
                    duration_us, http_bytes_in(exchange), http_bytes_out(exchange));
    if (status / 100 == 2 && s3->route.key_length > 0)
        gw_readiness_note_success(gateway->readiness, http_begun_us(exchange) + duration_us);
    if (gateway->config.is_access_logged)
        s3_log_access(s3, status, duration_us);
    if (s3->compound != NULL)
        compound_free(s3);
    s3_audit(s3, status, duration_us);
    s3_free(s3);
}

/* What the requests of one round of the engine start goes to the library together, and what they
 * log is written together. */
static void on_enter(void *context)
{
    struct gateway *gateway = context;
    gw_log_hold();
    catena_batch_begin(gateway->client);
}

static void on_leave(void *context)
{
    struct gateway *gateway = context;
    catena_batch_end(gateway->client);
    gw_log_release();
}

/* The engine cannot take the request, or the rest of its body. */
static void on_refuse(struct http_exchange *exchange, enum http_refusal refusal)
{
    static const struct {
        enum s3_error error;
        const char *detail;
    } answers[] = {
        [HTTP_GOOD] = {S3_InternalError, NULL},
        [HTTP_BAD] = {S3_BadRequest, "An error occurred when parsing the HTTP request."},
        [HTTP_HEAD_TOO_LARGE] = {S3_RequestHeaderSectionTooLarge, NULL},
        [HTTP_VERSION_UNSUPPORTED] = {S3_HttpVersionNotSupported, NULL},
        [HTTP_TIMED_OUT] = {S3_RequestTimeout, NULL},
        [HTTP_BAD_FORWARDED] = {S3_BadRequest,
                                "The proxy sent an X-Forwarded-For that is not an IP address. "
                                "Configure it to append the client's address."},
        [HTTP_CUT] = {S3_IncompleteBody, NULL},
        [HTTP_OVERLOADED] = {S3_SlowDown,
                             "The cluster is overloaded: this upload has waited too long behind "
                             "others. Please send fewer uploads at a time."},
    };
    struct s3 *s3 = http_context(exchange);
    if (s3 == NULL)
        s3 = s3_new(exchange);
    s3_fail(s3, answers[refusal].error, answers[refusal].detail);
}

const struct http_callbacks gw_service = {
    .begin = on_begin,
    .check = on_check,
    .body = on_body,
    .start = on_start,
    .resume = on_resume,
    .waits = on_waits,
    .pause = on_pause,
    .produce = on_produce,
    .finish = on_finish,
    .refuse = on_refuse,
    .enter = on_enter,
    .leave = on_leave,
};

/* ---- the listener for websites ---- */

static void on_website_begin(struct http_exchange *exchange)
{
    struct s3 *s3 = s3_new(exchange);
    const char *detail = NULL;
    enum s3_error error = check_gateway(s3, &detail);
    if (error == S3_OK)
        error = website_route(s3, &detail);
    if (error == S3_OK && (!may_queue(s3) || !s3_take_strangers_place(s3)))
        error = S3_SlowDown;
    if (error != S3_OK) {
        website_fail(s3, error, detail);
        http_need_no_worker(exchange);
    }
}

static void on_website_body(struct http_exchange *exchange, struct slice bytes, bool is_end)
{
    struct s3 *s3 = http_context(exchange);
    (void)bytes; /* a request with a body was refused */
    if (!is_end)
        return;
    if (s3_take_place(s3))
        website_serve(s3);
    else
        website_fail(s3, S3_SlowDown, NULL);
    s3_add_cors(s3);
}

const struct http_callbacks gw_website_service = {
    .begin = on_website_begin,
    .body = on_website_body,
    .waits = on_waits,
    .pause = on_pause,
    .produce = on_produce,
    .finish = on_finish,
    .refuse = on_refuse,
    .enter = on_enter,
    .leave = on_leave,
};
