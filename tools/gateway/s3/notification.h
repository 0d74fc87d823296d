/* A bucket's notification configuration: which changes go to which target. A target is known here
 * by its name alone, the last field of an ARN; only operators say where that is. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_NOTIFICATION_H
#define CATENA_TOOLS_GATEWAY_S3_NOTIFICATION_H

#include "base/text.h"
#include "client/include/catena.h"
#include "tools/gateway/s3/error.h"

enum { GW_NOTIFICATION_RULES_MAX = 100 };

struct gw_notification_rule {
    unsigned form; /* queue, topic or function: only the names of its elements differ */
    char *id;
    char *arn;
    const char *target; /* the end of arn */
    unsigned events;    /* a bit for each name that it lists */
    char *prefix;       /* NULL: none */
    char *suffix;
};

struct gw_notification {
    struct gw_notification_rule rules[GW_NOTIFICATION_RULES_MAX];
    size_t count;
};

/* S3_MalformedXML; S3_InvalidArgument and S3_NotImplemented, with a sentence in `problem`. Release
 * in every case. */
enum s3_error gw_notification_from_xml(struct slice document,
                                       struct gw_notification *ret_notification,
                                       struct text *problem);
void gw_notification_to_xml(const struct gw_notification *notification, struct text *out);
void gw_notification_release(struct gw_notification *notification);

/* "ObjectCreated:Put". NULL: such a change is no event. */
const char *gw_event_name(enum catena_change_kind kind);
/* The rule by which the target hears of the change; there is one at most. NULL: none. */
const struct gw_notification_rule *gw_notification_match(const struct gw_notification *notification,
                                                         const char *target,
                                                         const struct catena_change *change);

#endif
