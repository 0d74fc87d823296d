/* What lifecycle rules say about noncurrent versions and delete markers, carried out. */
#ifndef CATENA_TOOLS_GATEWAY_LIFECYCLE_VERSIONS_H
#define CATENA_TOOLS_GATEWAY_LIFECYCLE_VERSIONS_H

#include "tools/gateway/s3/lifecycle.h"
#include "tools/gateway/state/gateway.h"

struct lifecycle_removals {
    struct catena_client *client;
    const char *bucket;
    const struct gw_lifecycle *lifecycle;
    struct slice prefix;
    uint64_t day_ms;
    /* Told of each one: CATENA_OK, or why it is still there. */
    void (*done)(void *context, enum catena_status status, struct slice key,
                 struct catena_version id, const char *rule);
    bool (*is_ending)(void *context);
    void *context;
};
/* One pass over the bucket, which may have no versions. */
enum catena_status lifecycle_remove_versions(const struct lifecycle_removals *removals);

#endif
