#include "tools/mount/rules/claim.h"

#include "base/contract.h"

static bool covers(const struct claim *claim, const struct path *path)
{
    for (size_t i = 0; i < claim->path_count; i++)
        if (claim->is_tree ? path_is_within(path, &claim->paths[i])
                           : slice_equal(path_slice(path), path_slice(&claim->paths[i])))
            return true;
    return false;
}

static bool reaches(const struct claim *claim, const struct claim *other)
{
    for (size_t i = 0; i < other->path_count; i++)
        if (covers(claim, &other->paths[i]))
            return true;
    return claim->inode != 0 && claim->inode == other->inode;
}

bool claim_is_grantable(const struct list_node *queue, const struct claim *claim)
{
    bool is_older = true;
    LIST_FOREACH (node, queue) {
        const struct claim *other = CONTAINER_OF(node, struct claim, node);
        if (other == claim)
            is_older = false;
        else if ((is_older || other->is_granted) &&
                 (reaches(claim, other) || reaches(other, claim)))
            return false;
    }
    return true;
}
