/* What the masters keep of a bucket's notifications, as two sections of its configuration: the
 * rules, and a line "TARGET POSITION" for each target that they name. So positions outlive all
 * gateways, go with their bucket, and are no objects that anybody lists, locks or pays for. Both
 * sections change in one step. The calls that take a client block. */
#ifndef CATENA_TOOLS_GATEWAY_NOTIFY_SUBSCRIPTIONS_H
#define CATENA_TOOLS_GATEWAY_NOTIFY_SUBSCRIPTIONS_H

#include "tools/gateway/s3/notification.h"
#include "tools/shared/bucket_document.h"

/* False: they are of a newer release. Release in every case. */
bool subscriptions_rules(const struct gw_bucket_config *config, struct gw_notification *ret_rules);
/* Valid as long as the configuration. Data NULL: no rule names that target. */
struct slice subscription_position(const struct gw_bucket_config *config, const char *target);

/* Replaces the rules. Targets that stay keep their positions; new ones get every change that is
 * made after this has returned. Errors as gw_bucket_config_change() and catena_watch_open(). */
enum catena_status subscriptions_set(struct catena_client *client, const char *bucket,
                                     const struct gw_notification *rules);
/* CATENA_FENCED: the position is not `from` any more. So a gateway that was paused cannot set back
 * what its successor has stored, nor bring back a target that was removed. */
enum catena_status subscription_advance(struct catena_client *client, const char *bucket,
                                        const char *target, const char *from, const char *to);

#endif
