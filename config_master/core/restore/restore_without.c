#include "config_master/core/restore/restore_without.h"

#include "base/buf.h"
#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/state/restarts.h"

struct positions {
    uint64_t incarnation;
    struct map by_chain; /* to one of `applied` */
    struct origin applied[];
};

static void positions_free(struct positions *positions)
{
    if (positions != NULL)
        map_release(&positions->by_chain);
    mem_free(positions);
}

void cm_without_init(struct cm_without *without, const uint32_t *nodes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        without->nodes[i] = nodes[i];
    without->count = count;
    map_init(&without->reports);
}

void cm_without_release(struct cm_without *without)
{
    size_t cursor = 0;
    for (struct positions *each; (each = map_next(&without->reports, &cursor, NULL)) != NULL;)
        positions_free(each);
    map_release(&without->reports);
}

bool cm_without_has(const struct cm_without *without, uint32_t node)
{
    for (uint32_t i = 0; i < without->count; i++)
        if (without->nodes[i] == node)
            return true;
    return false;
}

bool cm_without_heard(struct cm_without *without, const struct wire_heartbeat *beat)
{
    if (without->count == 0)
        return false;
    struct positions *positions = map_get(&without->reports, beat->node);
    if (!beat->full_report)
        return positions == NULL || positions->incarnation != beat->incarnation;
    positions = mem_alloc(sizeof *positions + beat->chains_count * sizeof(struct origin));
    positions->incarnation = beat->incarnation;
    map_init(&positions->by_chain);
    for (uint32_t i = 0; i < beat->chains_count; i++) {
        positions->applied[i] = beat->chains[i].applied;
        if ((beat->chains[i].flags & WIRE_REPORT_SYNCING) == 0)
            (void)map_put(&positions->by_chain, beat->chains[i].chain, &positions->applied[i]);
    }
    positions_free(map_put(&without->reports, beat->node, positions));
    return false;
}

/* Any of the remaining members may restart the chain, so the lowest of their positions counts. Each
 * has all that was acknowledged in the row's epoch. False: no later row can be unknown, or no
 * member remains, and the chain waits for the given-up nodes or for an operator. */
static bool find_position(const struct cm_without *without, const struct plan_row *row,
                          struct origin *ret_position)
{
    uint32_t remaining = 0;
    *ret_position = (struct origin){.epoch = row->epoch, .lsn = INT64_MAX};
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (cm_without_has(without, row->members[i].node))
            continue;
        const struct positions *positions = map_get(&without->reports, row->members[i].node);
        const struct origin *applied =
            positions == NULL ? NULL : map_get(&positions->by_chain, row->chain);
        remaining++;
        if (applied != NULL && origin_compare(*applied, *ret_position) < 0)
            *ret_position = *applied;
    }
    return remaining > 0 &&
           (remaining < row->members_count || cm_without_has(without, row->joiner.node));
}

void cm_without_restart(const struct cm_without *without, const struct plan_row *known,
                        struct cm_state *state, uint64_t index)
{
    if (state->features < FEATURES_RESCUE || PLANTED(R164_NO_RESTART_RECORDED))
        return;
    bool has_restart = false;
    for (uint32_t i = 0; i < state->chain_count; i++) {
        struct origin position;
        if (!find_position(without, &known[i], &position))
            continue;
        cm_restarts_add(&state->chains[i].active, position);
        has_restart = true;
    }
    if (!has_restart || state->features >= FEATURES_CURSOR_EPOCHS)
        return;
    for (uint32_t i = 0; i < state->bucket_count; i++)
        if (state->buckets[i]->history != 0)
            state->buckets[i]->history = index;
}
