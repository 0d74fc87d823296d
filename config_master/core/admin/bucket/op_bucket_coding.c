#include "config_master/core/admin/bucket/op_bucket_coding.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/coding/checks.h"
#include "config_master/core/coding/reports.h"
#include "config_master/core/coding/survey.h"
#include "config_master/core/leader/effects.h"

enum { AFTER_DAYS_MAX = 3650 };

/* ---- answers ---- */

static struct wire_bucket_coding describe(struct cm_core *core, const struct cm_bucket *bucket,
                                          const struct wire_coding_policy *policy)
{
    return (struct wire_bucket_coding){
        .name = slice_of_text(bucket->name),
        .policy = *policy,
        .usage = cm_coding_usage(core, bucket->id),
    };
}

/* Together they fit catena_bucket_coding.warning. */
static struct slice describe_weaknesses(struct cm_core *core, struct cm_shape shape,
                                        struct wire_message *message)
{
    struct text text;
    text_init(&text);
    if (cm_coding_needs_all_zones(core, shape))
        text_append(&text,
                    "coded objects do not survive the loss of a zone, because one zone holds more "
                    "than %u of their %u fragments",
                    shape.m, cm_shape_width(shape));
    if (cm_coding_lacks_spare(core, shape))
        text_append(&text,
                    "%s%u+%u leaves no spare node, so the fragments of a failed node cannot be "
                    "rebuilt until it is replaced: run at least %u nodes",
                    text.length > 0 ? "; " : "", shape.k, shape.m, cm_shape_width(shape) + 1);
    struct slice words = cm_message_format(message, "%s", text_cstr(&text));
    text_release(&text);
    return words;
}

static void answer_one(struct cm_core *core, struct cm_request *request,
                       const struct cm_bucket *bucket, struct cm_shape before,
                       const struct wire_coding_policy *policy)
{
    struct wire_message *message = cm_request_answer(core, request);
    struct wire_admin_reply *reply = &message->u.admin_reply;
    struct wire_bucket_coding *coding = cm_message_alloc(message, sizeof *coding);
    *coding = describe(core, bucket, policy);
    coding->before = cm_coding_tolerance(core, before);
    coding->after = cm_coding_tolerance(core, cm_policy_shape(policy));
    reply->value = bucket->id;
    reply->codings = coding;
    reply->codings_count = 1;
    reply->text = describe_weaknesses(core, cm_policy_shape(policy), message);
}

static void answer_list(struct cm_core *core, struct cm_request *request)
{
    const struct cm_state *state = core->state;
    uint32_t next = cm_state_bucket_after(state, cm_request_name(request));
    struct wire_message *message = cm_request_answer(core, request);
    struct wire_admin_reply *reply = &message->u.admin_reply;
    struct wire_bucket_coding *codings =
        cm_message_alloc(message, WIRE_STATUS_BUCKETS_MAX * sizeof *codings);
    const struct wire_bucket_coding
        *by_shape[BOUND_DATA_FRAGMENTS + 1][BOUND_PARITY_FRAGMENTS + 1] = {{NULL}};
    for (; next < state->bucket_count && reply->codings_count < WIRE_STATUS_BUCKETS_MAX; next++) {
        const struct wire_coding_policy *policy = &state->buckets[next]->coding;
        if (policy->version == 0)
            continue;
        const struct wire_bucket_coding *same = by_shape[policy->k][policy->m];
        struct wire_bucket_coding *coding = &codings[reply->codings_count++];
        *coding = describe(core, state->buckets[next], policy);
        coding->before = coding->after =
            same != NULL ? same->after : cm_coding_tolerance(core, cm_policy_shape(policy));
        by_shape[policy->k][policy->m] = coding;
    }
    reply->codings = codings;
    reply->truncated = next < state->bucket_count;
}

/* ---- the request ---- */

/* Takes up to two digits off the front. */
static uint8_t take_number(struct slice *text)
{
    unsigned number = 0;
    for (int i = 0; i < 2 && text->length > 0 && text->data[0] >= '0' && text->data[0] <= '9';
         i++) {
        number = number * 10 + (unsigned)(text->data[0] - '0');
        *text = slice_of(text->data + 1, text->length - 1);
    }
    return (uint8_t)number;
}

static bool parse_shape(struct slice text, struct wire_coding_policy *policy)
{
    policy->k = policy->m = 0;
    if (slice_equal(text, slice_of_text("off")))
        return true;
    policy->k = take_number(&text);
    if (text.length == 0 || text.data[0] != '+')
        return false;
    text = slice_of(text.data + 1, text.length - 1);
    policy->m = take_number(&text);
    return text.length == 0 && cm_shape_is_valid(cm_policy_shape(policy));
}

/* Changes the bucket's policy into the requested one. */
static enum err parse_policy(const struct cm_request *request, struct wire_coding_policy *policy,
                             struct cm_why *why)
{
    if (!parse_shape(cm_request_text(request), policy)) {
        text_format(
            why->text, sizeof why->text,
            "the shape must be `off`, or K+M with K from 2 to %u and M from 1 to %u, such as 4+2",
            BOUND_DATA_FRAGMENTS, BOUND_PARITY_FRAGMENTS);
        return ERR_INVALID;
    }
    if (request->a != WIRE_CODING_KEEP && request->a > (uint64_t)AFTER_DAYS_MAX * 86400) {
        text_format(why->text, sizeof why->text,
                    "the age at which objects are coded must be at most %u days", AFTER_DAYS_MAX);
        return ERR_INVALID;
    }
    if (policy->version == 0) {
        policy->after_s = WIRE_CODING_AFTER_S_DEFAULT;
        policy->min_bytes = WIRE_CODING_MIN_BYTES_DEFAULT;
    }
    if (request->a != WIRE_CODING_KEEP)
        policy->after_s = (uint32_t)request->a;
    if (request->b != WIRE_CODING_KEEP)
        policy->min_bytes = request->b;
    return ERR_OK;
}

static enum err check_shape_count(const struct cm_state *state, const struct cm_bucket *bucket,
                                  struct cm_shape shape, struct cm_why *why)
{
    const struct cm_shapes others = cm_state_shapes(state, bucket);
    if (shape.k == 0 || others.count < BOUND_CODING_SHAPES || cm_shapes_have(&others, shape))
        return ERR_OK;
    text_format(why->text, sizeof why->text,
                "other buckets use %u different shapes, which is the limit; choose one of those",
                BOUND_CODING_SHAPES);
    return ERR_CONDITION;
}

static enum err check_change(struct cm_core *core, const struct cm_bucket *bucket,
                             struct cm_shape shape, struct cm_why *why)
{
    if (core->state->features < FEATURES_CODING) {
        text_format(why->text, sizeof why->text,
                    "erasure coding needs feature level %u; see `catena status`", FEATURES_CODING);
        return ERR_UNSUPPORTED;
    }
    if (cm_shape_equal(shape, cm_policy_shape(&bucket->coding)))
        return ERR_OK;
    if (shape.k == 0)
        return cm_coding_check_off(core, bucket, why);
    enum err err = cm_coding_check_shape(core, shape, why);
    return err != ERR_OK ? err : check_shape_count(core->state, bucket, shape, why);
}

void cm_op_bucket_coding_ready(struct cm_core *core, struct cm_request *request)
{
    cm_coding_survey(core);
    if (request->op == WIRE_ADMIN_BUCKET_CODING_LIST) {
        answer_list(core, request);
        return;
    }
    const struct cm_bucket *bucket = cm_state_bucket(core->state, cm_request_name(request));
    if (bucket == NULL) {
        cm_request_reply(core, request, ERR_NO_BUCKET, 0, 0, "no such bucket");
        return;
    }
    bool is_set = request->op == WIRE_ADMIN_BUCKET_CODING_SET;
    struct cm_item item = {.kind = CM_ITEM_BUCKET_CODING,
                           .u.bucket_coding = {cm_request_name(request), bucket->coding}};
    struct wire_coding_policy *policy = &item.u.bucket_coding.policy;
    struct cm_why why = {""};
    enum err err = ERR_OK;
    if (is_set || request->text_length > 0) {
        err = parse_policy(request, policy, &why);
        if (err == ERR_OK)
            err = check_change(core, bucket, cm_policy_shape(policy), &why);
    } else if (request->a == WIRE_CODING_RECOUNT) {
        core->coding->recount = cm_challenge_new(core);
    }
    if (err != ERR_OK)
        cm_request_reply(core, request, err, 0, 0, "%s", why.text);
    else if (is_set)
        cm_request_propose(core, request, &item);
    else
        answer_one(core, request, bucket, cm_policy_shape(&bucket->coding), policy);
}

void cm_apply_bucket_coding(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer)
{
    const struct wire_coding_policy *policy = &item->u.bucket_coding.policy;
    struct cm_bucket *bucket = cm_apply_active_bucket(apply, item->u.bucket_coding.name, answer);
    if (bucket == NULL)
        return;
    struct cm_why why;
    enum err err = check_shape_count(apply->state, bucket, cm_policy_shape(policy), &why);
    if (err != ERR_OK) {
        cm_answer_refuse(answer, err, "%s", why.text);
        return;
    }
    struct wire_coding_policy *known = &bucket->coding;
    answer->value = (uint64_t)known->k << 8 | known->m;
    /* A new version makes the chains look through the whole bucket. */
    if (cm_shape_equal(cm_policy_shape(known), cm_policy_shape(policy)) &&
        (policy->k == 0 ||
         (known->after_s == policy->after_s && known->min_bytes == policy->min_bytes)))
        return;
    *known = *policy;
    known->version = apply->state->groups.policy_version = apply->index;
    cm_state_touch_bucket(apply->state, bucket, apply->index);
}

void cm_op_bucket_coding_applied(struct cm_core *core, struct cm_request *request,
                                 const struct cm_answer *answer)
{
    const struct cm_bucket *bucket = cm_state_bucket(core->state, cm_request_name(request));
    const struct cm_shape before = {(uint8_t)(answer->value >> 8), (uint8_t)answer->value};
    if (!core->is_leader) {
        cm_refuse_not_leader(core, request->conn, request->request);
        cm_request_free(core, request);
    } else if (bucket == NULL) {
        cm_request_reply(core, request, ERR_NO_BUCKET, 0, 0, "no such bucket");
    } else {
        cm_coding_survey(core);
        answer_one(core, request, bucket, cm_shape_is_valid(before) ? before : (struct cm_shape){0},
                   &bucket->coding);
    }
}
