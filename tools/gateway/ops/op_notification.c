/* PutBucketNotificationConfiguration. GET answers the section that it writes. */
#include "base/features.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/notify/notifier.h"
#include "tools/gateway/notify/subscriptions.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/state/op.h"

static enum s3_error check_targets(const struct s3 *s3, const struct gw_notification *rules,
                                   struct text *problem)
{
    struct gateway *gateway = s3->gateway;
    for (size_t i = 0; i < rules->count; i++) {
        if (gw_targets_find(gateway->targets, rules->rules[i].target, NULL))
            continue;
        text_append(problem,
                    "Unable to validate the following destination configurations: %s. The gateway "
                    "has no target '%s'; its operator names them with --notify-targets.",
                    rules->rules[i].arn, rules->rules[i].target);
        return S3_InvalidArgument;
    }
    if (rules->count == 0 || gw_notifier_has_room(gateway->notifier, s3->route.bucket, rules))
        return S3_OK;
    text_append(problem,
                "A gateway delivers for at most %d pairs of bucket and target. Remove the "
                "notifications of another bucket first.",
                GW_COURIERS_MAX);
    return S3_InvalidRequest;
}

static void set_rules(struct s3 *s3, const struct gw_notification *rules)
{
    enum catena_status status = subscriptions_set(s3->gateway->client, s3->route.bucket, rules);
    if (status != CATENA_OK) {
        s3_fail_configuration(s3, status);
        return;
    }
    if (rules->count > 0)
        gw_notifier_note(s3->gateway->notifier, s3->route.bucket, rules);
    s3_respond_empty(s3, 200);
}

void op_put_notification(struct s3 *s3)
{
    bool has_details = false;
    enum catena_status status =
        gateway_has_level(s3->gateway, FEATURES_CHANGE_DETAILS, &has_details);
    if (status != CATENA_OK) {
        s3_fail_configuration(s3, status);
        return;
    }
    enum gw_dialect dialect = has_details ? GW_DIALECT_AWS : GW_DIALECT_LEGACY;
    struct gw_notification rules;
    struct text problem;
    text_init(&problem);
    enum s3_error error = gw_notification_from_xml(slice_of(s3->document.data, s3->document.length),
                                                   dialect, &rules, &problem);
    if (error == S3_OK)
        error = check_targets(s3, &rules, &problem);
    if (error == S3_OK)
        set_rules(s3, &rules);
    else
        s3_fail(s3, error, problem.length > 0 ? text_cstr(&problem) : NULL);
    gw_notification_release(&rules);
    text_release(&problem);
}
