#include "wire/restarts.h"

#include "base/planted.h"

/* A restart commits the whole log of its replica. If a later restart goes back to the history that
 * this one left, and to a later epoch, that epoch may have dropped the uncommitted end of the log.
 * Nothing records where that end began. */
static bool may_be_cut_short(const struct wire_restart *restarts, uint32_t count, uint32_t index)
{
    const struct wire_restart *restart = &restarts[index];
    for (uint32_t i = index + 1; i < count; i++)
        if (restart->position.epoch < restarts[i].position.epoch &&
            restarts[i].position.epoch < restart->epoch)
            return true;
    return false;
}

/* Positions compare only within one history. A restart from a replica that had itself missed a
 * restart goes back to another history, so that earlier restart counts too. */
struct wire_restart wire_restarts_after(const struct wire_restart *restarts, uint32_t count,
                                        uint64_t epoch)
{
    if (count == 0 || restarts[count - 1].epoch <= epoch)
        return (struct wire_restart){0};
    struct wire_restart all = restarts[count - 1];
    for (uint32_t i = count - 1; i-- > 0;) {
        const struct wire_restart *restart = &restarts[i];
        if (restart->epoch <= epoch &&
            (restart->epoch <= all.position.epoch || PLANTED(R62_ONLY_MISSED_COUNT)))
            break;
        bool may_be_merged = i == 0 && count == BOUND_RESTARTS && !PLANTED(R62_MERGE_IGNORED);
        if (may_be_merged || (may_be_cut_short(restarts, count, i) && !PLANTED(R62_LOG_END_KEPT)))
            return (struct wire_restart){.epoch = all.epoch};
        if (origin_compare(restart->position, all.position) < 0)
            all.position = restart->position;
    }
    return all;
}

/* An incomplete copy may have records that are newer than its position, or have no position at all.
 * A restart from it makes it complete and changes neither. That restart has no position, and counts
 * for every history that lacks those records. */
bool wire_may_be_ahead(struct wire_restart missed, struct origin position, bool is_incomplete)
{
    bool is_all_lost = origin_is_none(missed.position) && !PLANTED(R62_NO_POSITION_IS_EMPTY);
    return missed.epoch != 0 &&
           (is_incomplete || is_all_lost || origin_compare(position, missed.position) > 0);
}
