/* Which requests of one mount may be under way together. Pure.
 *
 * A request waits for the cluster without the mount's mutex. Its claim keeps others off its files
 * meanwhile, so that an answer is never applied to a name that was removed or renamed since the
 * question. The kernel's own locks do not do that: it checks cached names without them, and drops
 * them when the caller is killed. A request makes one claim for all that it needs, so none waits in
 * a circle. */
#ifndef CATENA_TOOLS_MOUNT_CLAIM_H
#define CATENA_TOOLS_MOUNT_CLAIM_H

#include "base/list.h"
#include "tools/mount/rules/path.h"

struct claim {
    struct list_node node; /* in the queue, oldest first */
    uint64_t inode;        /* its id, for a file may have lost its path; 0: none */
    struct path paths[2];
    size_t path_count;
    bool is_tree; /* with all that is below the paths */
    bool is_granted;
};

/* Nobody has what it wants, and nobody has waited longer for it. */
bool claim_is_grantable(const struct list_node *queue, const struct claim *claim);

#endif
