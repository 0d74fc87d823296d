/* Many deletions at once. */
#ifndef CATENA_TOOLS_GATEWAY_BATCH_H
#define CATENA_TOOLS_GATEWAY_BATCH_H

#include "tools/gateway/state/gateway.h"

struct batch_item {
    const char *key;
    size_t key_length;
    struct catena_version id; /* of one version; {0, 0}: none is named */
    bool is_bypassing;        /* its retention, if that is in governance mode */
    bool is_skipped;
    enum catena_status status;
    struct catena_version marker; /* the delete marker that was made or removed; {0, 0}: none */
};
void batch_delete(struct catena_client *client, const char *bucket, struct batch_item *items,
                  size_t count);

#endif
