#include "tests/sim/check/check_history.h"
#include "base/contract.h"
#include "base/generic/array.h"
#include "tests/sim/check/excuses.h"

void history_note_listing(struct history *history, const struct linear_op *op)
{
    history->listings = array_grow(history->listings, history->listings_count,
                                   &history->listings_capacity, sizeof *history->listings);
    history->listings[history->listings_count++] =
        (struct listing){op->call_at, op->return_at, op->value != 0};
}

/* The time between two restarts, without its bounds. */
struct period {
    const struct history *whole;
    uint64_t lost_us; /* when the restart before it began; 0: it is the first period */
    uint64_t from_us;
    uint64_t until_us;
    struct origin (*version_of)(const void *context, uint32_t value);
    const void *context;
};

static bool is_within(const struct period *period, uint64_t call_at, uint64_t return_at)
{
    return call_at > period->from_us && return_at < period->until_us;
}

/* NULL if the history has none, because the put has failed. */
static const struct linear_op *put_of(const struct period *period, uint32_t value)
{
    for (uint32_t i = 0; i < period->whole->count; i++)
        if (period->whole->ops[i].kind == LINEAR_PUT && period->whole->ops[i].value == value)
            return &period->whole->ops[i];
    return NULL;
}

/* Any other value may have been written on both sides of a restart, with two versions. */
static bool has_one_version(const struct period *period, uint32_t value)
{
    if (period->lost_us == 0 && period->until_us == UINT64_MAX)
        return true;
    const struct linear_op *put = put_of(period, value);
    return put != NULL && is_within(period, put->call_at, put->return_at);
}

static struct origin version_within(const void *context, uint32_t value)
{
    const struct period *period = context;
    return has_one_version(period, value) ? period->version_of(period->context, value)
                                          : (struct origin){0};
}

/* False: the operation says nothing about the period. */
static bool adapt(const struct period *period, struct linear_op *op)
{
    if (is_within(period, op->call_at, op->return_at))
        return op->outcome != LINEAR_REFUSED || op->condition != WIRE_CONDITION_MATCH ||
               has_one_version(period, op->match);
    if (op->kind == LINEAR_READ || op->call_at >= period->until_us ||
        op->return_at < period->lost_us)
        return false;
    op->outcome = LINEAR_UNKNOWN;
    if (op->call_at <= period->from_us)
        op->condition = WIRE_CONDITION_NONE; /* it may have held before the restart */
    return true;
}

static struct history cut_out(const struct period *period, uint32_t first_value)
{
    const struct history *whole = period->whole;
    struct history part = {0};
    text_format(part.name, sizeof part.name, "%s", whole->name);
    if (first_value != 0)
        history_record(&part,
                       &(struct linear_op){
                           .kind = LINEAR_PUT, .value = first_value, .call_at = 1, .return_at = 2});
    for (uint32_t i = 0; i < whole->count; i++) {
        struct linear_op op = whole->ops[i];
        if (adapt(period, &op))
            history_record(&part, &op);
    }
    for (uint32_t i = 0; i < whole->listings_count; i++) {
        const struct listing *listing = &whole->listings[i];
        if (is_within(period, listing->call_at, listing->return_at))
            history_note_listing(&part, &(struct linear_op){.value = listing->is_listed,
                                                            .call_at = listing->call_at,
                                                            .return_at = listing->return_at});
    }
    return part;
}

static bool is_good(const struct period *period, uint32_t first_value, struct text *why)
{
    struct history part = cut_out(period, first_value);
    text_clear(why);
    enum history_verdict verdict = history_judge(&part, version_within, period, why);
    history_release(&part);
    return verdict == HISTORY_GOOD;
}

/* Even a put that has failed may be there: a stale replica applies what was never committed. */
static bool may_be_first(const struct period *period, uint32_t value)
{
    if (value == 0 || value == LINEAR_ANY)
        return false;
    const struct linear_op *put = put_of(period, value);
    return put == NULL || put->return_at < period->lost_us;
}

/* An older value that was read in the period; 0: none was. */
static uint32_t find_first_value(const struct period *period)
{
    for (uint32_t i = 0; period->lost_us != 0 && i < period->whole->count; i++) {
        const struct linear_op *op = &period->whole->ops[i];
        uint32_t seen = op->kind == LINEAR_READ ? op->value : op->current;
        if (op->outcome == LINEAR_DONE && op->condition == WIRE_CONDITION_MATCH)
            seen = op->match;
        if (is_within(period, op->call_at, op->return_at) && may_be_first(period, seen))
            return seen;
    }
    return 0;
}

/* An older value that nobody has read, and that at most a write without an answer names. */
static bool is_good_after_unseen(const struct period *period, struct text *why)
{
    uint32_t unseen = 1;
    for (uint32_t i = 0; i < period->whole->count; i++) {
        const struct linear_op *op = &period->whole->ops[i];
        const uint32_t named[] = {op->value, op->match, op->current};
        for (size_t n = 0; n < ARRAY_COUNT(named); n++)
            unseen = named[n] != LINEAR_ANY && named[n] >= unseen ? named[n] + 1 : unseen;
    }
    bool is_found = is_good(period, unseen, why);
    for (uint32_t i = 0; !is_found && i < period->whole->count; i++) {
        struct linear_op op = period->whole->ops[i];
        is_found = adapt(period, &op) && op.condition == WIRE_CONDITION_MATCH &&
                   may_be_first(period, op.match) && is_good(period, op.match, why);
    }
    return is_found;
}

static void fail(struct world *world, const struct period *period, uint32_t first_value)
{
    struct history part = cut_out(period, first_value);
    struct text text;
    text_init(&text);
    for (uint32_t i = 0; i < part.count; i++) {
        const struct linear_op *op = &part.ops[i];
        world_trace(world,
                    "history %s #%u: [%llu, %llu] kind=%d outcome=%s value=%u condition=%d "
                    "match=%u current=%u",
                    part.name, i, (unsigned long long)op->call_at,
                    (unsigned long long)op->return_at, (int)op->kind,
                    history_outcome_name(op->outcome), op->value, (int)op->condition, op->match,
                    op->current);
    }
    (void)is_good(period, first_value, &text);
    world_fail(world, "%s%s", text_cstr(&text),
               period->lost_us == 0 ? "" : ", after a restart of its chain");
    text_release(&text);
    history_release(&part);
}

static void check_period(struct world *world, const struct period *period)
{
    struct text why;
    text_init(&why);
    uint32_t first = find_first_value(period);
    if (!is_good(period, first, &why) &&
        (period->lost_us == 0 || first != 0 || !is_good_after_unseen(period, &why)))
        fail(world, period, first);
    text_release(&why);
    for (uint32_t i = 0; i < period->whole->count; i++)
        world->operations_judged +=
            is_within(period, period->whole->ops[i].call_at, period->whole->ops[i].return_at);
}

void history_check(struct world *world, struct place place, const struct history *history,
                   struct origin (*version_of)(const void *context, uint32_t value),
                   const void *context)
{
    struct period period = {.whole = history, .version_of = version_of, .context = context};
    uint32_t cursor = 0;
    for (const struct restart *restart; (restart = restarts_next(place, &cursor)) != NULL;) {
        excuse_use(EXCUSE_RESTART);
        period.until_us = restart->from_us;
        check_period(world, &period);
        period.lost_us = restart->from_us;
        period.from_us = restart->until_us;
    }
    period.until_us = UINT64_MAX;
    check_period(world, &period);
    world->operations += history->count;
}
