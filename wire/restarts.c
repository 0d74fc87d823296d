#include "wire/restarts.h"

static struct origin lower_in_both(struct origin a, struct origin b)
{
    return (struct origin){a.epoch < b.epoch ? a.epoch : b.epoch, a.lsn < b.lsn ? a.lsn : b.lsn};
}

/* Positions compare only within one history. A restart from a replica that had itself missed a
 * restart goes back to another history, so that earlier restart counts too.
 *
 * If the copy took part in that earlier restart, it has committed the whole log of the replica that
 * was used. A later epoch of the other history may have dropped the uncommitted end of that log. */
struct wire_restart wire_restarts_after(const struct wire_restart *restarts, uint32_t count,
                                        uint64_t epoch)
{
    if (count == 0 || restarts[count - 1].epoch <= epoch)
        return (struct wire_restart){0};
    struct wire_restart all = restarts[count - 1];
    struct origin kept = all.position;            /* follows the chain's present history back */
    struct origin own = {UINT64_MAX, UINT64_MAX}; /* where the copy's history has left that one */
    for (uint32_t i = count - 1; i-- > 0;) {
        const struct wire_restart *restart = &restarts[i];
        if (restart->epoch <= epoch && restart->epoch <= all.position.epoch)
            break;
        if (origin_compare(restart->position, all.position) < 0)
            all.position = restart->position;
        if (restart->epoch <= kept.epoch)
            kept = restart->position;
        else if (restart->epoch <= epoch)
            own = lower_in_both(own, restart->position);
    }
    if (own.epoch < kept.epoch) {
        own.lsn = own.lsn > WIRE_UNCOMMITTED_MAX ? own.lsn - WIRE_UNCOMMITTED_MAX : 0;
        all.position = lower_in_both(all.position, own);
    }
    return all;
}
