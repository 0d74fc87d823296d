#include "config_master/core/leader/committed_time.h"

#include "base/features.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "base/text.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/bucket_snapshots.h"

enum { PERIOD_US = 1000000, FAR_MS = 900000, TIME_UNSTORED_MS = 60000 };

static uint64_t clamp(uint64_t value, uint64_t low, uint64_t high)
{
    if (value < low)
        return low;
    return value > high ? high : value;
}

/* Of all that the median may be, what is nearest. Without clocks nothing pulls. */
static uint64_t median_near(const struct cm_core *core, uint64_t time_ms)
{
    const struct cm_clocks *clocks = &core->time.clocks;
    return clocks->low_ms == 0 ? time_ms : clamp(time_ms, clocks->low_ms, clocks->high_ms);
}

static bool clocks_disagree(const struct cm_core *core)
{
    return core->time.clocks.high_ms - core->time.clocks.low_ms > FAR_MS;
}

static void restart(struct cm_core *core)
{
    core->time.running_ms = core->state->time_ms;
    core->time.counted_us = core->now_us;
    core->time.inherited_ms = 0;
    core->time.proposed_ms = 0;
    core->time.lag_ms = UINT64_MAX;
}

/* The last entry was proposed before this master applied it, so no leader has committed what has
 * passed since. */
void cm_time_reset(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    restart(core);
    book->inherited_ms = clamp((core->now_us - book->applied_us) / 1000, 0, TIME_UNSTORED_MS);
    book->proposal = 0;
    book->jump_ms = book->clocks.jump_ms;
}

void cm_time_applied(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    if (core->state->time_ms == book->applied_ms)
        return;
    book->applied_ms = core->state->time_ms;
    book->applied_us = core->now_us;
    if (book->applied_ms == 0 || book->applied_ms != book->proposed_ms)
        restart(core);
}

void cm_time_commit(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    if (!core->is_leader || book->proposal != 0 || book->running_ms <= core->state->time_ms)
        return;
    struct cm_item item = {.kind = CM_ITEM_TIME};
    item.u.time.from_ms = core->state->time_ms;
    item.u.time.to_ms = book->proposed_ms = book->running_ms;
    book->proposal = cm_propose_item(core, &item);
}

static bool ends_a_snapshot_lock(const struct cm_core *core)
{
    const struct cm_snapshots *all = &core->state->snapshots;
    for (uint32_t i = 0; all->lock_count > 0 && i < all->count; i++)
        if (cm_snapshot_is_locked(core->state, all->by_id[i]) &&
            all->by_id[i]->locked_until_ms <= core->time.running_ms)
            return true;
    return false;
}

/* Only as far as the clocks pull: the former leader may have paused the time. */
static void count_inherited(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    uint64_t from_ms = book->running_ms;
    if (book->clocks.low_ms == 0)
        return;
    book->running_ms = clamp(book->clocks.low_ms, from_ms, from_ms + book->inherited_ms);
    book->inherited_ms = 0;
}

static uint64_t lag_ms(const struct cm_core *core)
{
    return u64_excess(median_near(core, core->time.running_ms), core->time.running_ms);
}

/* R218. Under a leader, the lag grows only if the clocks are set. */
static void watch_lag(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    if (book->clocks.low_ms == 0 || clocks_disagree(core))
        return;
    uint64_t new_ms = lag_ms(core);
    if (book->lag_ms != UINT64_MAX)
        book->jump_ms = u64_excess(book->jump_ms + new_ms, book->lag_ms);
    book->jump_ms = u64_min(book->jump_ms, new_ms);
    book->lag_ms = new_ms;
}

void cm_time_tick(struct cm_core *core)
{
    struct cm_time_book *book = &core->time;
    if (core->state->time_ms == 0)
        return;
    count_inherited(core);
    watch_lag(core);
    if (core->now_us < book->counted_us + PERIOD_US)
        return;
    uint64_t from_ms = book->running_ms;
    uint64_t passed_ms = (core->now_us - book->counted_us) / 1000;
    book->counted_us += passed_ms * 1000;
    uint64_t most_ms = PLANTED(R55_TIME_JUMPS) ? UINT64_MAX : from_ms + 2 * passed_ms;
    book->running_ms = clamp(median_near(core, from_ms + passed_ms), from_ms, most_ms);
    if (core->state->features < FEATURES_TIME_ON_DEMAND ||
        book->running_ms >= core->state->time_ms + TIME_UNSTORED_MS || ends_a_snapshot_lock(core))
        cm_time_commit(core);
}

void cm_time_proposed(struct cm_core *core, uint64_t id)
{
    if (core->time.proposal == id)
        core->time.proposal = 0;
}

uint64_t cm_time_for_lock(struct cm_core *core)
{
    if (core->state->time_ms != 0)
        return core->time.running_ms;
    return clocks_disagree(core) ? 0 : core->time.clocks.low_ms;
}

void cm_time_tell(const struct cm_core *core, struct wire_beat_reply *reply)
{
    reply->time_ms = core->state->time_ms;
    reply->running_ms = core->time.running_ms;
    reply->clock_ms = reply->time_ms == 0 ? 0 : median_near(core, reply->running_ms);
}

uint64_t cm_core_running_ms(const struct cm_core *core)
{
    return core->time.running_ms;
}

uint64_t cm_core_clock_jump_ms(const struct cm_core *core)
{
    return core->is_leader ? core->time.jump_ms : core->time.clocks.jump_ms;
}

static void print_span(uint64_t span_ms, struct text *text)
{
    unsigned long long minutes = (span_ms + 30000) / 60000;
    if (minutes < 2 * 60)
        text_append(text, "%llu minutes", minutes);
    else if (minutes < 48 * 60)
        text_append(text, "%llu hours", minutes / 60);
    else
        text_append(text, "%llu days", minutes / (24 * 60));
}

void cm_time_print(const struct cm_core *core, struct text *text)
{
    uint64_t time_ms = core->time.running_ms;
    uint64_t clock_ms = median_near(core, time_ms);
    if (time_ms == 0)
        return;
    if (lag_ms(core) > FAR_MS && core->time.jump_ms > FAR_MS) {
        text_append(text, "The committed time, which decides when retentions end, is ");
        print_span(clock_ms - time_ms, text);
        text_append(text, " behind the masters' clocks, and runs at double speed until it has "
                          "caught up: if the clocks are wrong, set them now. ");
    } else if (time_ms > clock_ms + FAR_MS) {
        text_append(text, "The committed time, which decides when retentions end, is ");
        print_span(time_ms - clock_ms, text);
        text_append(text, " ahead of the masters' clocks, and is paused until they reach it: if "
                          "the clocks are wrong, set them. ");
    } else if (clocks_disagree(core)) {
        text_append(text, "The masters' clocks differ by ");
        print_span(core->time.clocks.high_ms - core->time.clocks.low_ms, text);
        text_append(text, ", so the committed time for retentions ignores them: set the clocks. ");
    }
}

void cm_time_print_notice(const struct cm_core *core, struct text *text)
{
    if (core->time.running_ms == 0 || lag_ms(core) <= FAR_MS || core->time.jump_ms > FAR_MS)
        return;
    text_append(text, "Retentions end up to ");
    print_span(lag_ms(core), text);
    text_append(text, " late until the committed time has caught up after a stop of the masters. "
                      "If they were not stopped for that long, check their clocks.");
}

struct cm_clock_error cm_clock_error_of(const struct cm_core *core, uint64_t wall_ms)
{
    uint64_t median_ms = median_near(core, wall_ms);
    bool is_ahead = wall_ms > median_ms;
    return (struct cm_clock_error){is_ahead ? wall_ms - median_ms : median_ms - wall_ms, is_ahead};
}

void cm_clock_error_print(struct cm_clock_error error, const char *role, uint32_t id,
                          struct text *text)
{
    if (error.off_ms <= FAR_MS)
        return;
    text_append(text, "The clock of %s %u is ", role, id);
    print_span(error.off_ms, text);
    text_append(text, " %s the clocks of a majority of the masters: set the wrong clock. ",
                error.is_ahead ? "ahead of" : "behind");
}
