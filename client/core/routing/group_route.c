#include "client/core/routing/group_route.h"

#include "client/core/routing/bucket.h"
#include "placement/placement.h"

static uint32_t leader_of(const struct group *group, uint32_t chain)
{
    if (group->members[group->home].chain == chain)
        return group->home;
    uint32_t first = 0;
    while (group->members[first].chain != chain)
        first++;
    return first;
}

bool group_route(struct cl_core *core, struct op *op)
{
    struct group *group = op->group;
    for (uint32_t i = 0; i < group->count; i++) {
        struct member *member = &group->members[i];
        op->in.bucket = member->in.bucket;
        if (!bucket_resolve(core, op))
            return false;
        member->bucket_id = op->bucket_id;
        member->chain = pl_chain(op->bucket_id, member->in.key, core->map.chains_founded,
                                 core->map.chain_count);
        if (op->bucket_version > group->bucket_version)
            group->bucket_version = op->bucket_version;
    }
    op->in.bucket = (struct slice){0};
    for (uint32_t i = 0; i < group->count; i++)
        group->members[i].leader = leader_of(group, group->members[i].chain);
    group->chain_count = core->map.chain_count;
    return true;
}

void group_forget_buckets(struct cl_core *core, const struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        const struct bucket *bucket = bucket_find(core, member->in.bucket);
        bool is_suspect = group->culprit == i || group->culprit == GROUP_NO_MEMBER;
        if (is_suspect && bucket != NULL && bucket->id == member->bucket_id)
            bucket_remove(core, member->in.bucket, UINT64_MAX);
    }
}
