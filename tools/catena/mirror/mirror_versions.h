/* Mirrors all versions of a key to a cluster: lists both sides, and carries out the plan of
 * history.h. All progress is in the target, so it can be interrupted anywhere. Any thread.
 */
#ifndef CATENA_TOOLS_CATENA_MIRROR_VERSIONS_H
#define CATENA_TOOLS_CATENA_MIRROR_VERSIONS_H

#include "tools/catena/mirror/mirror_origin.h"
#include "tools/catena/mirror/mirror_source.h"

struct mirror_sites {
    char source[CATENA_CLUSTER_TEXT_SIZE];
    char target[CATENA_CLUSTER_TEXT_SIZE];
    uint64_t source_created_ms; /* of the two buckets */
    uint64_t target_created_ms;
    struct history_rules rules;
    bool is_dry_run;
};

/* Reports each step through `source`. MIRROR_SAME: the target needed no change. */
struct mirror_result mirror_versions_sync(const struct mirror_sites *sites,
                                          struct mirror_source *source,
                                          const struct mirror_destination *to);

#endif
