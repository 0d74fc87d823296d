/* Coding policies and coding groups, as the installed cluster map has them (R110-R112), and the
 * part of a heartbeat that reports on them. A node knows no group until it has its first map.
 *
 * Pointers into the map are valid until the next one is installed: keep ids, and look again when
 * core->groups.changes has risen. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_GROUP_MAP_H
#define CATENA_CHAINNODE_CORE_REPLICA_GROUP_MAP_H

#include "chainnode/core/types/cn_internal.h"

/* Installs and stores the groups of a map, which consists of core->pages and `last`. */
void cn_groups_install(struct cn_core *core, const struct wire_config *last);
void cn_groups_free(struct cn_core *core);

/* All zero if the map lacks the bucket. */
struct wire_coding_policy cn_coding_policy(const struct cn_core *core, uint64_t bucket);

/* NULL if the map lacks the group, which alone says nothing about its fragments. */
const struct wire_group *cn_group(const struct cn_core *core, uint64_t id);
/* Iterates over all groups; *cursor starts at 0. */
const struct wire_group *cn_group_next(const struct cn_core *core, size_t *cursor);
/* Whether no later map is expected to have the group. This permits no deletion of fragments. */
bool cn_group_is_gone(const struct cn_core *core, uint64_t id);
/* Whether the group is open, and all its holders are complete and alive. */
bool cn_group_is_writable(const struct cn_core *core, const struct wire_group *group);
/* One of the writable groups of a shape, chosen by `random`; NULL if there is none. */
const struct wire_group *cn_group_pick(const struct cn_core *core, uint32_t k, uint32_t m,
                                       uint64_t random);
/* The slots that are complete on a live node, less k. */
int cn_group_margin(const struct cn_core *core, const struct wire_group *group);

/* Whether the masters count the node as alive, on that disk. */
bool cn_holder_is_alive(const struct cn_core *core, uint32_t node, const struct uuid *disk);
/* Whether this node, on its present disk, is the slot's holder. A node holds at most one slot of a
 * group, but may be a former holder of others. */
bool cn_slot_is_held(const struct cn_core *core, const struct wire_group *group, uint32_t slot);
/* Whether this node may delete all that it stores of the slot (R147). */
bool cn_slot_is_released(const struct cn_core *core, uint64_t group, uint32_t slot);

/* For a job's `report` function: the coding report of the heartbeat that is being built, or NULL if
 * this heartbeat has none. A job with nothing to report does not call it. */
struct wire_coding_report *cn_coding_report(struct cn_core *core);
/* Sends a report now instead of within a second. */
void cn_coding_report_soon(struct cn_core *core);
/* Attaches the report, after the jobs have filled it. */
void cn_coding_report_finish(struct cn_core *core, struct wire_heartbeat *beat);

#endif
