#include "tools/chaos/history/history.h"

#include "base/buf.h"
#include "base/generic/array.h"
#include "tools/chaos/history/check_once.h"

void history_record(struct history *history, const struct linear_op *op)
{
    history->ops =
        array_grow(history->ops, history->count, &history->capacity, sizeof *history->ops);
    history->ops[history->count++] = *op;
}

void history_release(struct history *history)
{
    mem_free(history->ops);
    mem_free(history->listings);
}

const char *history_outcome_name(enum linear_outcome outcome)
{
    static const char *const names[] = {"done", "refused", "missing", "unknown", "gone"};
    return names[outcome];
}

static enum history_verdict judge_listings(const struct history *history, struct text *why)
{
    uint32_t at = 0;
    enum listing_verdict verdict = listing_check(history->ops, history->count, history->listings,
                                                 history->listings_count, &at);
    if (verdict == LISTING_GOOD)
        return HISTORY_GOOD;
    text_append(why, "the listing [%llu, %llu] %s %s",
                (unsigned long long)history->listings[at].call_at,
                (unsigned long long)history->listings[at].return_at,
                verdict == LISTING_MISSES ? "misses" : "invents", history->name);
    return HISTORY_BAD;
}

static enum history_verdict judge_versions(const struct history *history,
                                           struct origin (*version_of)(const void *context,
                                                                       uint32_t value),
                                           const void *context, struct text *why)
{
    struct once_sight *sights = mem_calloc((size_t)history->count + 1, sizeof *sights);
    uint32_t count = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct linear_op *op = &history->ops[i];
        bool is_seen = op->outcome == LINEAR_DONE && op->kind != LINEAR_DELETE && op->value != 0;
        if (!is_seen || op->value == LINEAR_ANY)
            continue;
        struct origin version = version_of(context, op->value);
        if (!origin_is_none(version)) /* not every store names versions */
            sights[count++] = (struct once_sight){op->value, version, op->kind == LINEAR_PUT,
                                                  op->call_at, op->return_at};
    }
    uint32_t value = 0;
    enum once_verdict verdict = once_check(sights, count, &value);
    mem_free(sights);
    if (verdict == ONCE_GOOD)
        return HISTORY_GOOD;
    text_append(why, "value %u of %s %s", value, history->name, once_verdict_text(verdict));
    return HISTORY_OLD;
}

enum history_verdict history_judge(const struct history *history,
                                   struct origin (*version_of)(const void *context, uint32_t value),
                                   const void *context, struct text *why)
{
    enum history_verdict plain = judge_listings(history, why);
    if (plain == HISTORY_GOOD)
        plain = judge_versions(history, version_of, context, why);
    if (plain != HISTORY_GOOD)
        return plain;
    uint32_t stuck = 0;
    enum linear_verdict verdict = linear_check(history->ops, history->count, &stuck);
    if (verdict == LINEAR_YES)
        return HISTORY_GOOD;
    text_append(why, "the history of %s (%u operations) is %s; stuck at #%u", history->name,
                history->count, verdict == LINEAR_NO ? "not linearizable" : "too hard to check",
                stuck);
    return verdict == LINEAR_NO ? HISTORY_BAD : HISTORY_TOO_HARD;
}
