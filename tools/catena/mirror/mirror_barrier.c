#include "tools/catena/mirror/mirror_barrier.h"

#include <search.h>

#include "base/buf.h"
#include "base/contract.h"
#include "tools/catena/common/versions.h"

/* The bytes of its key follow it. */
struct held {
    struct mirror_deletion deletion;
    struct list_node node;
    uint64_t number;
};

static int by_name(const void *left, const void *right)
{
    const struct mirror_deletion *a = &((const struct held *)left)->deletion;
    const struct mirror_deletion *b = &((const struct held *)right)->deletion;
    if (!versions_equal(a->id, b->id))
        return versions_before(a->id, b->id) ? -1 : 1;
    return a->is_marker != b->is_marker ? a->is_marker - b->is_marker
                                        : slice_compare(a->key, b->key);
}

static struct held *find(const struct mirror_barrier *barrier, struct mirror_deletion deletion)
{
    struct held **found = tfind(&(struct held){.deletion = deletion}, &barrier->by_name, by_name);
    return found != NULL ? *found : NULL;
}

static void drop(struct mirror_barrier *barrier, struct held *held)
{
    (void)tdelete(held, &barrier->by_name, by_name);
    list_remove(&held->node);
    barrier->count--;
    mem_free(held);
}

void mirror_barrier_init(struct mirror_barrier *barrier)
{
    *barrier = (struct mirror_barrier){0};
    list_init(&barrier->oldest_first);
}

void mirror_barrier_release(struct mirror_barrier *barrier)
{
    tdestroy(barrier->by_name, mem_free);
}

bool mirror_barrier_passes(struct mirror_barrier *barrier, struct mirror_deletion deletion)
{
    struct held *held = find(barrier, deletion);
    if (held != NULL)
        return held->number < barrier->released_below;
    held = mem_alloc(sizeof *held + deletion.key.length);
    *held = (struct held){.deletion = deletion, .number = barrier->next_number++};
    held->deletion.key.data = memcpy(held + 1, deletion.key.data, deletion.key.length);
    void *added = tsearch(held, &barrier->by_name, by_name);
    INVARIANT(added != NULL);
    list_append(&barrier->oldest_first, &held->node);
    barrier->count++;
    return false;
}

void mirror_barrier_forget(struct mirror_barrier *barrier, struct slice key)
{
    struct held *held = find(barrier, (struct mirror_deletion){.key = key});
    if (held != NULL)
        drop(barrier, held);
}

void mirror_barrier_seal(struct mirror_barrier *barrier)
{
    barrier->sealed_below = barrier->next_number;
    barrier->released_below = 0;
}

uint64_t mirror_barrier_removals(const struct mirror_barrier *barrier)
{
    uint64_t count = 0;
    LIST_FOREACH (node, &barrier->oldest_first) {
        const struct held *held = CONTAINER_OF(node, struct held, node);
        count += held->number < barrier->sealed_below && !held->deletion.is_marker;
    }
    return count;
}

void mirror_barrier_lift(struct mirror_barrier *barrier, struct mirror_queue *queue)
{
    barrier->released_below = barrier->sealed_below;
    LIST_FOREACH (node, &barrier->oldest_first) {
        const struct held *held = CONTAINER_OF(node, struct held, node);
        if (held->number < barrier->released_below)
            mirror_queue_add(queue, held->deletion.key, held->deletion.changed);
    }
}

void mirror_barrier_lower(struct mirror_barrier *barrier)
{
    LIST_FOREACH_SAFE (node, &barrier->oldest_first) {
        struct held *held = CONTAINER_OF(node, struct held, node);
        if (held->number < barrier->released_below)
            drop(barrier, held);
    }
}
