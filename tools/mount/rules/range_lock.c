#include "tools/mount/rules/range_lock.h"

#include "base/buf.h"

static bool overlap(const struct range_lock *a, const struct range_lock *b)
{
    return a->is_flock == b->is_flock && a->first <= b->last && b->first <= a->last;
}

const struct range_lock *range_locks_conflict(const struct range_locks *locks,
                                              const struct range_lock *wanted)
{
    for (size_t i = 0; i < locks->count && wanted->kind != RANGE_UNLOCKED; i++) {
        const struct range_lock *held = &locks->items[i];
        if (held->owner != wanted->owner && overlap(held, wanted) &&
            (held->kind == RANGE_EXCLUSIVE || wanted->kind == RANGE_EXCLUSIVE))
            return held;
    }
    return NULL;
}

static void add(struct range_locks *locks, struct range_lock lock, uint64_t first, uint64_t last)
{
    lock.first = first;
    lock.last = last;
    locks->items[locks->count++] = lock;
}

static void free_if_empty(struct range_locks *locks)
{
    if (locks->count > 0)
        return;
    mem_free(locks->items);
    locks->items = NULL;
}

void range_locks_set(struct range_locks *locks, const struct range_lock *wanted)
{
    /* An owner's ranges are disjoint, so at most one is cut in two. */
    struct range_locks next = {.items = mem_calloc(locks->count + 2, sizeof *next.items)};
    for (size_t i = 0; i < locks->count; i++) {
        struct range_lock held = locks->items[i];
        if (held.owner != wanted->owner || !overlap(&held, wanted)) {
            add(&next, held, held.first, held.last);
            continue;
        }
        if (held.first < wanted->first)
            add(&next, held, held.first, wanted->first - 1);
        if (held.last > wanted->last)
            add(&next, held, wanted->last + 1, held.last);
    }
    if (wanted->kind != RANGE_UNLOCKED)
        add(&next, *wanted, wanted->first, wanted->last);
    mem_free(locks->items);
    *locks = next;
    free_if_empty(locks);
}

void range_locks_close(struct range_locks *locks, uint64_t handle)
{
    size_t kept = 0;
    for (size_t i = 0; i < locks->count; i++)
        if (locks->items[i].handle != handle)
            locks->items[kept++] = locks->items[i];
    locks->count = kept;
    free_if_empty(locks);
}
