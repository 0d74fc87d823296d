/* The actions of S3 that policies speak of, and which of them a request is. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_ACTIONS_H
#define CATENA_TOOLS_GATEWAY_S3_ACTIONS_H

#include "tools/gateway/s3/route.h"

enum { GW_ACTION_SIZE = 48, GW_ACTIONS_BESIDE = 4 };

enum gw_action_trait {
    GW_ACTION_OBJECT = 1 << 0, /* on objects; otherwise on the bucket */
    GW_ACTION_READ = 1 << 1,   /* it changes nothing */
};

struct gw_action {
    const char *name; /* "GetObject" */
    unsigned traits;
};

/* All that S3 has on buckets and objects, also what the gateway refuses whatever a policy says.
 * Ends with a name of NULL. */
extern const struct gw_action gw_actions[];

/* The name, without "s3:", of what the route asks for; "" for what is judged object by object, or
 * concerns no bucket that is there. */
const char *gw_action_of(const struct gw_route *route, char name[GW_ACTION_SIZE]);
/* What S3 asks for as well, because of what headers set or the answer tells. NULL: no more. */
void gw_actions_beside(enum gw_operation operation, const struct gw_request *request,
                       const char *ret_actions[GW_ACTIONS_BESIDE + 1]);

#endif
