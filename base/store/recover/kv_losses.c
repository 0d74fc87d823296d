#include "base/store/recover/kv_losses.h"

#include "base/text.h"

static bool is_before(const struct kv_lost_range *a, const struct kv_lost_range *b)
{
    return a->family != b->family ? a->family < b->family
                                  : slice_compare(buf_slice(a->to), buf_slice(b->from)) < 0;
}

/* Keeps the lower of the two keys in *kept if `sign` is -1, the higher if it is 1. */
static void widen(struct buf **kept, struct buf *other, int sign)
{
    bool is_wider = sign * slice_compare(buf_slice(other), buf_slice(*kept)) > 0;
    buf_unref(is_wider ? *kept : other);
    *kept = is_wider ? other : *kept;
}

void kv_losses_add(struct kv_losses *losses, struct kv_lost_range range)
{
    struct kv_lost_range *ranges =
        mem_realloc(losses->ranges, (losses->range_count + 1) * sizeof range);
    size_t first = 0;
    while (first < losses->range_count && is_before(&ranges[first], &range))
        first++;
    size_t end = first;
    for (; end < losses->range_count && !is_before(&range, &ranges[end]); end++) {
        widen(&range.from, ranges[end].from, -1);
        widen(&range.to, ranges[end].to, 1);
        range.is_blind = range.is_blind || ranges[end].is_blind;
    }
    memmove(ranges + first + 1, ranges + end, (losses->range_count - end) * sizeof range);
    ranges[first] = range;
    losses->ranges = ranges;
    losses->range_count = losses->range_count + 1 - (end - first);
}

void kv_losses_note(struct kv_losses *losses, const char *file, const char *what)
{
    if (losses->text[0] == '\0')
        text_format(losses->text, sizeof losses->text, "%s %s", file, what);
}

void kv_losses_release(struct kv_losses *losses)
{
    for (size_t i = 0; i < losses->range_count; i++) {
        buf_unref(losses->ranges[i].from);
        buf_unref(losses->ranges[i].to);
    }
    mem_free(losses->ranges);
}

bool kv_losses_meet(const struct kv_losses *losses, unsigned family, struct slice from,
                    struct slice to)
{
    for (size_t i = 0; i < losses->range_count; i++)
        if (losses->ranges[i].family == family &&
            slice_compare(to, buf_slice(losses->ranges[i].from)) > 0 &&
            slice_compare(from, buf_slice(losses->ranges[i].to)) < 0)
            return true;
    return false;
}
