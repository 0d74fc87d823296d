/* Each nested request becomes one part of a library transaction, with the same index. Conditions
 * work as in object/conditional.c: an ETag is compared in a version that was just read, the part is
 * conditional on that version, and if another write comes between, everything is compared again. */
#include "tools/gateway/atomic/op_transaction.h"

#include <stdlib.h>

#include "base/contract.h"
#include "tools/gateway/atomic/compound.h"
#include "tools/gateway/atomic/token.h"
#include "tools/gateway/auth/auth.h"
#include "tools/gateway/object/protection.h"
#include "tools/gateway/object/request_id.h"
#include "tools/gateway/object/sink.h"
#include "tools/gateway/ops/op_delete.h"
#include "tools/gateway/ops/op_put.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/encode.h"

struct part {
    struct s3 *request;
    struct write_conditions conditions;
    struct catena_op_options options;
    struct gw_meta meta; /* of a put */
    char *encoded_meta;
};

struct transaction {
    struct compound compound;
    struct catena_transaction *handle;
    struct part *parts; /* [compound.count]; NULL until the first one is received */
    struct catena_transaction_options options; /* struct_size is 0 until they are derived */
    bool is_repeat; /* it has committed before, so `handle` is not used any more */
};

/* Of one attempt to commit. */
struct outcome {
    enum s3_error error;
    enum catena_status status; /* CATENA_OK unless the error is the library's */
    const struct part *failed; /* NULL: no single part is at fault */
};

static struct transaction *transaction_of(struct compound *compound)
{
    return CONTAINER_OF(compound, struct transaction, compound);
}

/* ---- repeats ---- */

static struct catena_key first_written_key(const struct compound *compound)
{
    for (size_t i = 0; i < compound->count; i++) {
        if (compound->manifest.operations[i].action != MANIFEST_CHECK)
            return nested_key(compound->requests[i]);
    }
    return nested_key(compound->requests[0]);
}

/* As for a single write, the request id is scoped to the keys, but not to values or conditions. */
static const struct catena_transaction_options *options_of(const struct s3 *s3)
{
    struct catena_transaction_options *options = &transaction_of(s3->compound)->options;
    if (options->struct_size != 0)
        return options;
    *options = (struct catena_transaction_options)CATENA_TRANSACTION_OPTIONS_INIT;
    if (request_id_of(s3) == NULL)
        return options;
    struct text identity = {0};
    token_add(&identity, request_id_of(s3));
    for (size_t i = 0; i < s3->compound->count; i++) {
        const struct gw_route *route = &s3->compound->requests[i]->route;
        token_add(&identity, gw_operation_name(route->operation));
        token_add(&identity, route->bucket);
        token_add(&identity, route->key);
    }
    const struct catena_key first = first_written_key(s3->compound);
    *options = token_options(s3, &identity, &first);
    text_release(&identity);
    return options;
}

/* Adds the operation without its value. A failure stays in the transaction. */
static void add_outline(struct catena_transaction *outline, const struct s3 *nested)
{
    const struct gw_route *route = &nested->route;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = nested->version;
    if (route->operation == GW_OPERATION_PUT_OBJECT)
        (void)catena_transaction_put(outline, route->bucket, route->key, route->key_length, "", 0,
                                     NULL);
    else if (route->operation == GW_OPERATION_DELETE_OBJECT)
        (void)catena_transaction_delete(outline, route->bucket, route->key, route->key_length,
                                        &options);
    else
        (void)catena_transaction_check(outline, route->bucket, route->key, route->key_length, NULL);
}

/* Sets is_repeat. It needs only the manifest. CATENA_INVALID: the id was used for other versions.
 */
static enum catena_status look_for_repeat(struct s3 *s3)
{
    struct transaction *transaction = transaction_of(s3->compound);
    struct catena_transaction *outline = NULL;
    if (transaction->is_repeat || options_of(s3)->token_high == 0)
        return CATENA_OK;
    enum catena_status status = catena_transaction_begin(s3->gateway->client, &outline);
    for (size_t i = 0; status == CATENA_OK && i < s3->compound->count; i++)
        add_outline(outline, s3->compound->requests[i]);
    if (status == CATENA_OK)
        status = catena_transaction_is_repeat(outline, options_of(s3), &transaction->is_repeat);
    catena_transaction_free(outline);
    return status;
}

/* Before a value is staged. If the look-up fails, the commit finds out. */
static bool is_repeat(struct s3 *s3)
{
    (void)look_for_repeat(s3);
    return transaction_of(s3->compound)->is_repeat;
}

/* The bucket may have been deleted after the first run. Later operations may not be admitted yet,
 * so the question is for the request id alone, which covers their actions and keys. */
static bool outlives_bucket(struct s3 *s3)
{
    struct compound *compound = s3->compound;
    bool has_committed = false;
    bool has_one_bucket = true;
    if (request_id_of(s3) == NULL)
        return false;
    for (size_t i = 0; i < compound->manifest.count; i++) {
        if (i == compound->count)
            compound->requests[compound->count++] =
                nested_new(s3, &compound->manifest.operations[i], i);
        has_one_bucket &=
            strcmp(compound->requests[i]->route.bucket, compound->requests[0]->route.bucket) == 0;
    }
    enum catena_status status =
        token_has_committed(s3, first_written_key(compound), options_of(s3), &has_committed);
    if (status == CATENA_OK ? !has_committed : status == CATENA_NO_BUCKET && has_one_bucket)
        return false;
    if (status != CATENA_OK)
        compound_fail(s3, status == CATENA_NO_BUCKET ? CATENA_OUTCOME_UNKNOWN : status);
    transaction_of(compound)->is_repeat = compound->is_settled = has_committed;
    return true;
}

/* The count of parts if there is no put. */
static size_t first_put(const struct compound *compound)
{
    size_t i = 0;
    while (i < compound->count && compound->requests[i]->route.operation != GW_OPERATION_PUT_OBJECT)
        i++;
    return i;
}

/* After a commit has succeeded. That of a repeat describes no value; without a put, nothing tells.
 */
static bool was_repeat(const struct transaction *transaction)
{
    const struct catena_info *info =
        catena_transaction_info(transaction->handle, first_put(&transaction->compound));
    return info != NULL && info->size == 0 && info->checksum == 0;
}

/* Whether the key has the value that a repeated put has sent. Only a reader may learn that. */
static bool has_same_value(const struct part *part)
{
    struct s3 *s3 = part->request;
    const struct gw_route *route = &s3->route;
    struct catena_info info = {0};
    struct gw_meta meta = {0};
    if (catena_stat(s3->gateway->client, route->bucket, route->key, route->key_length, NULL,
                    &info) == CATENA_OK)
        s3_decode_meta(&info, &meta);
    const struct s3_access access = {.bucket = route->bucket,
                                     .key = slice_of(route->key, route->key_length),
                                     .action = "GetObject",
                                     .right = GW_RIGHT_READ,
                                     .tags = &meta.tags};
    bool is_same = meta.etag[0] != '\0' && strcmp(meta.etag, part->meta.etag) == 0 &&
                   s3_judge_access(s3, &access) == S3_OK;
    gw_meta_release(&meta);
    catena_info_release(&info);
    return is_same;
}

/* ---- adding parts ---- */

static bool succeeds(struct s3 *nested, enum catena_status status)
{
    if (status == CATENA_OK || transaction_of(nested->parent->compound)->is_repeat ||
        (status == CATENA_QUOTA && is_repeat(nested->parent)))
        return true;
    compound_fail(nested, status);
    return false;
}

static bool add_put(struct catena_transaction *handle, struct part *part)
{
    struct s3 *s3 = part->request;
    uint8_t blob[GW_META_BYTES_MAX];
    if (!op_put_encode_meta(s3, &part->meta, blob, &part->options.meta_length))
        return false;
    part->encoded_meta = gw_copy_bytes(blob, part->options.meta_length);
    part->conditions = s3_write_conditions(s3);
    part->options.meta = part->encoded_meta;
    part->options.protection = part->conditions.protection;
    return succeeds(s3, sink_move_to(&s3->sink, handle, &s3->route));
}

static bool add_delete(struct catena_transaction *handle, struct part *part)
{
    struct s3 *s3 = part->request;
    part->conditions = op_delete_conditions(s3);
    part->options.id = s3->version;
    part->options.bypass_governance = s3->is_bypassing;
    return succeeds(s3, catena_transaction_delete(handle, s3->route.bucket, s3->route.key,
                                                  s3->route.key_length, &part->options));
}

static bool add_check(struct catena_transaction *handle, struct part *part)
{
    struct s3 *s3 = part->request;
    if (s3->must_be_public) { /* a check delays writers, which public access must not allow */
        s3_fail(s3, S3_AccessDenied, NULL);
        return false;
    }
    part->conditions = s3_write_conditions(s3);
    part->options.condition = CATENA_IF_EXISTS; /* until the real one is resolved */
    return succeeds(s3, catena_transaction_check(handle, s3->route.bucket, s3->route.key,
                                                 s3->route.key_length, &part->options));
}

static bool add_part(struct s3 *nested)
{
    struct transaction *transaction = transaction_of(nested->parent->compound);
    if (transaction->parts == NULL)
        transaction->parts = gw_zalloc(transaction->compound.count * sizeof *transaction->parts);
    struct part *part = &transaction->parts[nested->index];
    *part = (struct part){.request = nested, .options = CATENA_OP_OPTIONS_INIT};
    if (nested->route.operation == GW_OPERATION_PUT_OBJECT)
        return add_put(transaction->handle, part);
    if (nested->route.operation == GW_OPERATION_DELETE_OBJECT)
        return add_delete(transaction->handle, part);
    return add_check(transaction->handle, part);
}

static void destroy(struct compound *compound)
{
    struct transaction *transaction = transaction_of(compound);
    catena_transaction_free(transaction->handle);
    for (size_t i = 0; transaction->parts != NULL && i < compound->count; i++) {
        gw_meta_release(&transaction->parts[i].meta);
        free(transaction->parts[i].encoded_meta);
    }
    free(transaction->parts);
    free(transaction);
}

enum s3_error transaction_begin(struct s3 *s3, const char **ret_detail)
{
    static const struct compound_hooks hooks = {.received = add_part, .destroy = destroy};
    struct transaction *transaction = gw_zalloc(sizeof *transaction);
    transaction->compound.hooks = &hooks;
    s3->is_repeat = is_repeat;
    s3->outlives_bucket = outlives_bucket;
    enum s3_error error = compound_begin(s3, &transaction->compound, ret_detail);
    if (error != S3_OK)
        return error;
    return s3_error_of_status(catena_transaction_begin(s3->gateway->client, &transaction->handle));
}

/* ---- committing ---- */

static enum s3_error resolve(struct part *part, enum catena_status *ret_status)
{
    struct s3 *s3 = part->request;
    const struct gw_route *route = &s3->route;
    if (!route->has_version || write_conditions_are_plain(&part->conditions))
        return write_conditions_resolve(s3->gateway->client, route->bucket, route->key,
                                        route->key_length, &part->conditions, &part->options,
                                        ret_status);
    enum s3_error error = op_delete_resolve_version(s3, route->key, route->key_length,
                                                    &part->conditions, &part->options, ret_status);
    if (error != S3_NoSuchKey)
        return error;
    *ret_status = CATENA_OK;
    /* The id "null" can come back. A version that nothing has makes the part fail in that case. */
    part->options.condition = CATENA_IF_VERSION;
    part->options.version = (struct catena_version){.epoch = UINT64_MAX, .lsn = 1};
    return part->conditions.if_match == NULL ? S3_OK : error;
}

/* The library looks for a repeat only in its commit, and a repeat fails the very ETags that its
 * first run has changed. Only the look-up tells a reused id from other invalid requests. */
static struct outcome unless_repeat(struct s3 *s3, struct outcome failure)
{
    if (failure.status != CATENA_OK && failure.status != CATENA_INVALID &&
        failure.status != CATENA_NO_BUCKET)
        return failure;
    enum catena_status status = look_for_repeat(s3);
    if (status == CATENA_INVALID)
        return (struct outcome){S3_IdempotencyParameterMismatch, CATENA_OK, NULL};
    if (status != CATENA_OK && status != failure.status)
        return (struct outcome){s3_error_of_status(status), status, NULL};
    return failure;
}

/* S3_ConditionalRequestConflict: a version that was compared has been replaced since. */
static struct outcome attempt(struct s3 *s3)
{
    struct transaction *transaction = transaction_of(s3->compound);
    enum catena_status status = CATENA_OK;
    size_t index = 0;
    for (; index < transaction->compound.count; index++) {
        struct part *part = &transaction->parts[index];
        enum s3_error error = resolve(part, &status);
        if (error == S3_OK) {
            status = catena_transaction_set_options(transaction->handle, index, &part->options);
            error = s3_error_of_status(status);
        }
        if (error != S3_OK)
            return unless_repeat(s3, (struct outcome){error, status, part});
    }
    status = catena_transaction_commit(transaction->handle, options_of(s3));
    const struct part *part = catena_transaction_failed_part(transaction->handle, &index)
                                  ? &transaction->parts[index]
                                  : NULL;
    const struct outcome outcome = {s3_error_of_status(status), status, part};
    if (status == CATENA_INVALID)
        return unless_repeat(s3, outcome);
    if (part == NULL || (status != CATENA_CONDITION_FAILED && status != CATENA_NO_KEY))
        return outcome;
    if (write_conditions_are_plain(&part->conditions))
        return (struct outcome){write_condition_error(part->options.condition), CATENA_OK, part};
    return (struct outcome){S3_ConditionalRequestConflict, CATENA_OK, part};
}

static void respond_committed(struct s3 *s3)
{
    static const struct catena_info unknown = {0};
    const struct transaction *transaction = transaction_of(s3->compound);
    for (size_t i = 0; i < s3->compound->count; i++) {
        if (s3->compound->is_settled) {
            if (!http_has_responded(s3->compound->requests[i]->exchange))
                s3_respond_empty(s3->compound->requests[i], 200);
            continue;
        }
        const struct part *part = &transaction->parts[i];
        const struct catena_info *info =
            transaction->is_repeat ? &unknown : catena_transaction_info(transaction->handle, i);
        if (part->request->route.operation == GW_OPERATION_PUT_OBJECT &&
            (!transaction->is_repeat || has_same_value(part)))
            op_put_respond(part->request, &part->meta, info);
        else if (part->request->route.operation == GW_OPERATION_DELETE_OBJECT)
            op_delete_respond(part->request, info);
        else
            s3_respond_empty(part->request, 200);
    }
    struct text out = {0};
    compound_append_results(s3->compound, &out);
    s3_add_common_headers(s3);
    if (transaction->is_repeat)
        http_add_header(s3->exchange, "x-catena-repeat", "true");
    http_add_header(s3->exchange, "Content-Type", "application/json");
    http_respond(s3->exchange, 200, out.data, out.length);
    text_release(&out);
}

static void respond_failed(struct s3 *s3, const struct outcome *outcome)
{
    struct s3 *failed = outcome->failed == NULL ? s3 : outcome->failed->request;
    if (outcome->error == S3_NoSuchKey && !failed->hides_absence)
        s3_name(failed, "Condition", "If-Match");
    if (outcome->status == CATENA_INVALID && gw_protection_is_set(&failed->lock.protection))
        protection_fail_invalid(failed);
    else if (outcome->status != CATENA_OK)
        compound_fail(failed, outcome->status);
    else
        s3_fail(failed, outcome->error, NULL);
}

void op_transaction(struct s3 *s3)
{
    if (!compound_end(s3))
        return;
    struct transaction *transaction = transaction_of(s3->compound);
    struct outcome outcome = {.error = S3_ConditionalRequestConflict};
    s3->outlives_bucket = NULL; /* from here on, attempt() examines each failure */
    if (first_put(s3->compound) == s3->compound->count) /* was_repeat() could not tell */
        (void)look_for_repeat(s3);
    for (int i = 0; i < GW_CONDITION_TRIES && outcome.error == S3_ConditionalRequestConflict &&
                    !transaction->is_repeat;
         i++)
        outcome = attempt(s3);
    if (outcome.error == S3_OK && was_repeat(transaction))
        transaction->is_repeat = true;
    if (outcome.error == S3_OK || transaction->is_repeat)
        respond_committed(s3);
    else
        respond_failed(s3, &outcome);
}
