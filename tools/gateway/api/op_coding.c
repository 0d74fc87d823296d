#include "tools/gateway/api/op_coding.h"

#include <stdlib.h>

#include "tools/shared/coding_view.h"

enum { AFTER_SECONDS_MAX = 3650 * 86400 };

static void list_codings(struct api_call *call)
{
    struct catena_bucket_coding *codings = NULL;
    size_t count = 0;
    if (api_check(call, catena_bucket_coding_list(call->client, &codings, &count)))
        view_json_bucket_codings(api_json(call), codings, count);
    free(codings);
}

static void get_coding(struct api_call *call)
{
    struct catena_bucket_coding coding;
    if (api_check(call, catena_bucket_coding_get(call->client, call->name, &coding)))
        view_json_bucket_coding(api_json(call), &coding);
}

static uint64_t integer_or_keep(const struct api_call *call, const char *name)
{
    return api_member(call->body, name) == NULL ? CATENA_CODING_KEEP
                                                : api_integer(call->body, name);
}

static bool read_policy(struct api_call *call, struct catena_coding_policy *policy)
{
    policy->after_s = integer_or_keep(call, "after_s");
    policy->min_bytes = integer_or_keep(call, "min_bytes");
    return view_shape_parse(api_string(call->body, "shape"), &policy->shape) ||
           api_fail(call, 400, "InvalidRequest", "\"shape\" must be " VIEW_SHAPE_RULE);
}

static void write_outcome(struct api_call *call, const struct catena_bucket_coding *coding)
{
    struct catena_cluster *cluster = NULL;
    if (catena_cluster_get(call->client, &cluster) == CATENA_OK &&
        view_coding_loss(cluster->coding) != NULL)
        api_warn(call, "%s", view_coding_loss(cluster->coding));
    catena_cluster_free(cluster);
    struct text warning;
    text_init(&warning);
    if (view_coding_warning(coding, &warning))
        api_warn(call, "%s", text_cstr(&warning));
    text_release(&warning);
    if (coding->warning[0] != '\0')
        api_warn(call, "%s", coding->warning);
    view_json_bucket_coding(api_json(call), coding);
}

static void set_coding(struct api_call *call)
{
    struct catena_coding_policy policy;
    struct catena_bucket_coding coding;
    if (read_policy(call, &policy) &&
        api_check(call, catena_bucket_coding_set(call->client, call->name, &policy, &coding)))
        write_outcome(call, &coding);
}

static void plan_coding(struct api_call *call)
{
    struct catena_coding_policy policy;
    struct catena_bucket_coding coding;
    if (!read_policy(call, &policy) ||
        !api_check(call, catena_bucket_coding_plan(call->client, call->name, &policy, &coding)))
        return;
    write_outcome(call, &coding);
    api_write_warnings(call);
}

static const struct api_member members[] = {
    {"shape", API_STRING, true, 1, 16},
    {"after_s", API_INTEGER, false, 0, AFTER_SECONDS_MAX},
    {"min_bytes", API_INTEGER, false, 0, API_INTEGER_MAX},
    {0},
};

const struct api_route api_coding_routes[] = {
    {"GET", "/v1/coding", "ListBucketCoding", list_codings, 0, NULL},
    {"GET", "/v1/buckets/{bucket}/coding", "GetBucketCoding", get_coding, 0, NULL},
    {"PATCH", "/v1/buckets/{bucket}/coding", "UpdateBucketCoding", set_coding, API_CHANGES,
     members},
    {"POST", "/v1/buckets/{bucket}/coding/plan", "PlanBucketCoding", plan_coding, 0, members},
    {0},
};
