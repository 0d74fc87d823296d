#include "chainnode/core/read/feed_cursor.h"

#include "base/features.h"
#include "chainnode/core/state/state.h"
#include "wire/generation.h"

/* A stamped cursor is STAMPED + (number << STAMP_BITS | stamp). The stamp has the low bits of the
 * epoch's cluster generation (R47), and below them those of the epoch. */
enum { EPOCH_BITS = 16, STAMP_BITS = 20 };
#define STAMPED ((uint64_t)1 << 39)
#define EPOCH_MASK (((uint64_t)1 << EPOCH_BITS) - 1)
#define STAMP_MASK (((uint64_t)1 << STAMP_BITS) - 1)

uint64_t cn_cursor_number(uint64_t cursor)
{
    return cursor < STAMPED ? cursor : (cursor - STAMPED) >> STAMP_BITS;
}

static uint64_t stamp_of(uint64_t epoch)
{
    return ((epoch / WIRE_GENERATION_STEP) << EPOCH_BITS | (epoch & EPOCH_MASK)) & STAMP_MASK;
}

/* 0: the cursor has no stamp, or one from before a restore of the masters. */
static uint64_t epoch_of(const struct cn_chain *chain, uint64_t cursor)
{
    uint64_t age = (chain->epoch - cursor) & EPOCH_MASK;
    uint64_t epoch = chain->epoch - age;
    bool is_known =
        cursor >= STAMPED && age < chain->epoch && stamp_of(epoch) == (cursor & STAMP_MASK);
    return is_known ? epoch : 0;
}

/* For a stamp from before a restore: its epoch if `near` is of the same generation, else the end
 * of its generation. 0: the cursor has no such stamp. */
static uint64_t earlier_epoch_of(const struct cn_chain *chain, uint64_t cursor, uint64_t near)
{
    uint64_t restores =
        (chain->epoch / WIRE_GENERATION_STEP - (cursor >> EPOCH_BITS)) & (STAMP_MASK >> EPOCH_BITS);
    uint64_t start = wire_generation_start(chain->epoch) - restores * WIRE_GENERATION_STEP;
    if (cursor < STAMPED || restores == 0 || start > chain->epoch)
        return 0;
    return wire_generation_start(near) == start ? near + (uint64_t)(int16_t)(cursor - near)
                                                : start + WIRE_GENERATION_STEP - 1;
}

static bool uses_stamps(const struct cn_core *core, uint64_t cursor)
{
    return core->features >= FEATURES_CURSOR_EPOCHS || cursor >= STAMPED;
}

/* Whether the change before `number` was written by the end of `epoch`. If it has been dropped,
 * the ledger is no older than it. */
static enum err check_age(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          const struct cn_ledger *ledger, uint64_t number, uint64_t epoch)
{
    struct wire_change last = {.version = ledger->version};
    enum err err = ERR_OK;
    if (number > ledger->first)
        err = cn_change_get(core, chain, bucket, number - 1, &last);
    if (err == ERR_NOT_FOUND || (err == ERR_OK && number > 1 && last.version.epoch > epoch))
        return ERR_HISTORY_GONE;
    return err;
}

/* A replica with an entry of a later epoch has all that was committed in the cursor's. One that
 * ends in that very epoch has the same log as the reader saw, but perhaps less of it. */
enum err cn_cursor_check(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         const struct cn_ledger *ledger, uint64_t cursor)
{
    uint64_t number = cn_cursor_number(cursor);
    if (number < ledger->first)
        return PLANTED(R56_GAP_PASSED) ? ERR_OK : ERR_HISTORY_GONE;
    if (number > ledger->next)
        return ERR_HISTORY_GONE;
    if (!uses_stamps(core, cursor) || PLANTED(R158_RESTART_IGNORED))
        return ERR_OK;
    uint64_t current = epoch_of(chain, cursor);
    uint64_t shorter = 0; /* the cursor's epoch, if a restart's position is in it */
    for (uint32_t i = 0; i < chain->row.restarts_count; i++) {
        const struct wire_restart *restart = &chain->row.restarts[i];
        uint64_t epoch = current != 0 ? current : earlier_epoch_of(chain, cursor, restart->epoch);
        if (restart->epoch <= epoch)
            continue;
        if (epoch == 0 || restart->position.epoch < epoch)
            return ERR_HISTORY_GONE;
        shorter = restart->position.epoch == epoch ? epoch : shorter;
    }
    return shorter != 0 ? check_age(core, chain, bucket, ledger, number, shorter) : ERR_OK;
}

/* The lowest stamp that is true disturbs the fewest watchers. So a cursor that stands still keeps
 * its stamp, unless that would have to be checked against a restart again and again. */
uint64_t cn_cursor_move(const struct cn_core *core, const struct cn_chain *chain, uint64_t cursor,
                        uint64_t number)
{
    if (!uses_stamps(core, cursor))
        return number;
    uint64_t restart = cn_restart_epoch(chain);
    uint64_t epoch = epoch_of(chain, cursor);
    if (number == cn_cursor_number(cursor) && epoch != 0 && epoch >= restart)
        return cursor;
    epoch = chain->applied.epoch > restart ? chain->applied.epoch : restart;
    if (epoch <= wire_generation_start(chain->epoch) || chain->epoch - epoch > EPOCH_MASK / 2)
        epoch = chain->epoch;
    uint64_t moved = STAMPED + (number << STAMP_BITS | stamp_of(epoch));
    return moved > cursor ? moved : cursor;
}
