#include "client/core/ops/list_page.h"

#include "base/planted.h"

enum { SHARE_DEVIATIONS = 3, SHARE_SPARE = 4 /* small shares scatter more than that says */ };
/* Later refills ask for whole pages, so that concurrent writes cannot keep a listing going. */
enum { ESTIMATED_REFILLS = 2 };

/* ---- limits ---- */

/* The deletion of a bucket only has to know whether there is an entry. */
static uint32_t limit_of(const struct op *op)
{
    if (op->phase == PHASE_LOOK)
        return 1;
    return op->in.limit == 0 || op->in.limit > BOUND_LIST_ITEMS ? BOUND_LIST_ITEMS : op->in.limit;
}

/* A node's part of a page is in proportion to its chains, and exceeds that by three standard
 * deviations in one case of a thousand. A part that is new after a refill replaces one that has
 * failed, and for which a share may already have been too little. */
uint32_t page_share(const struct op *op, const struct list_part *part)
{
    uint32_t limit = limit_of(op);
    if (op->scan->refills > 0 || op->in.is_one_chain)
        return limit;
    uint32_t expected = (uint32_t)((uint64_t)limit * part->chains_count / op->scan->chain_count);
    uint32_t deviation = 1;
    while (deviation * deviation < expected)
        deviation++;
    uint32_t share = expected + SHARE_DEVIATIONS * deviation + SHARE_SPARE;
    return share < limit ? share : limit;
}

/* The part's entries have run out when `merged` entries of the page were known, which is less than
 * the page. It is asked for twice what it would need at that density, but for no more than the page
 * has room for. Both exceed its present limit. */
static uint32_t refill_limit(const struct op *op, const struct list_part *part, uint32_t merged)
{
    uint32_t limit = limit_of(op);
    if (op->scan->refills >= ESTIMATED_REFILLS || merged == 0 || merged < part->limit)
        return limit;
    uint32_t estimate = 2 * part->limit * limit / merged;
    uint32_t room = part->limit + limit - merged;
    return estimate < room ? estimate : room;
}

/* ---- the order of entries ---- */

bool page_wants_versions(const struct op *op)
{
    return op->in.versions || op->phase == PHASE_LOOK;
}

/* Several items may have one key. */
static bool has_ids(const struct op *op)
{
    return op->in.uploads || page_wants_versions(op);
}

static bool has_multi(const struct wire_list_item *item)
{
    return !id128_is_none(item->multi);
}

/* A group: it has no version, an upload has its id. */
static bool is_folded(const struct op *op, const struct wire_list_item *item)
{
    return op->in.uploads ? !has_multi(item) : origin_is_none(item->version);
}

static int compare_items(const struct op *op, const struct wire_list_item *a,
                         const struct wire_list_item *b)
{
    int order = slice_compare(a->key, b->key);
    if (order != 0 || !has_ids(op))
        return order;
    return id128_compare(a->multi, b->multi);
}

static bool is_after_start(const struct op *op, const struct wire_list_item *item)
{
    struct wire_list_item start = {
        .key = op->in.start_after,
        .multi = op->in.after_multi,
    };
    if (!has_multi(&start)) /* after all uploads of that key */
        return slice_compare(item->key, start.key) > 0;
    return compare_items(op, item, &start) > 0;
}

bool page_is_sound(const struct op *op, const struct wire_listed *listed)
{
    if (listed->truncated && listed->items_count == 0)
        return false;
    for (uint32_t i = 0; i < listed->items_count; i++) {
        const struct wire_list_item *item = &listed->items[i];
        if (!slice_starts_with(item->key, op->in.key))
            return false;
        if (i > 0 && compare_items(op, &listed->items[i - 1], item) >= 0)
            return false;
        if (!is_folded(op, item) && !is_after_start(op, item))
            return false;
    }
    return true;
}

/* ---- the merge ---- */

struct merge {
    const struct op *op;
    struct list_part **heap; /* the parts that have entries left, the least entry first */
    uint32_t heap_count;
    const struct wire_list_item *last; /* the entry that was taken last */
    bool is_truncated;                 /* a node has more than the merge has taken from it */
    bool has_ended;                    /* that node is not asked again, so the page cannot go on */
};

static const struct wire_list_item *next_of(const struct list_part *part)
{
    return &part->reply.u.listed.items[part->cursor];
}

static void sift_down(struct merge *merge, uint32_t at)
{
    struct list_part **heap = merge->heap;
    for (;;) {
        uint32_t least = at;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < merge->heap_count; child++)
            if (compare_items(merge->op, next_of(heap[child]), next_of(heap[least])) < 0)
                least = child;
        if (least == at)
            return;
        struct list_part *other = heap[at];
        heap[at] = heap[least];
        heap[least] = other;
        at = least;
    }
}

static void fill_heap(struct merge *merge)
{
    struct list_scan *scan = merge->op->scan;
    for (uint32_t i = 0; i < scan->parts_count; i++) {
        struct list_part *part = &scan->parts[i];
        part->cursor = 0;
        part->refill_limit = 0;
        if (part->state == SCAN_ANSWERED && part->reply.u.listed.items_count > 0)
            merge->heap[merge->heap_count++] = part;
    }
    for (uint32_t at = merge->heap_count; at-- > 0;)
        sift_down(merge, at);
}

/* The node has more than it has sent, and the merge has taken its last entry. If it is asked again,
 * the merge goes on only to find the other nodes that have to be asked in the same round. */
static void run_out(struct merge *merge, struct list_part *part)
{
    uint32_t merged = merge->op->scan->items_count;
    uint32_t limit = limit_of(merge->op);
    bool is_full_by_bytes = part->cursor < part->limit;
    merge->is_truncated = true;
    if (is_full_by_bytes || part->limit == limit || merged == limit)
        merge->has_ended = true;
    else if (!PLANTED(R18_SHARE_IS_ALL))
        part->refill_limit = refill_limit(merge->op, part, merged);
}

/* Takes the least entry. False: the page ends before it. */
static bool take_next(struct merge *merge)
{
    const struct op *op = merge->op;
    struct list_scan *scan = op->scan;
    struct list_part *part = merge->heap[0];
    const struct wire_list_item *item = next_of(part);
    /* The same group may come from several nodes, and may have ended the page before. */
    bool is_repeated = (merge->last != NULL && compare_items(op, item, merge->last) == 0) ||
                       (is_folded(op, item) && slice_equal(item->key, op->in.start_after));
    if (!is_repeated) {
        if (merge->has_ended || scan->items_count == limit_of(op))
            return false;
        scan->items[scan->items_count++] = *item;
    }
    merge->last = item;
    if (++part->cursor == part->reply.u.listed.items_count) {
        if (part->reply.u.listed.truncated)
            run_out(merge, part);
        merge->heap[0] = merge->heap[--merge->heap_count];
    }
    sift_down(merge, 0);
    return true;
}

/* False: no part has to be asked again. */
static bool begin_refill(struct list_scan *scan)
{
    for (uint32_t i = 0; i < scan->parts_count; i++) {
        struct list_part *part = &scan->parts[i];
        if (part->refill_limit == 0)
            continue;
        part->limit = part->refill_limit;
        scan_move(scan, part, SCAN_WAITING);
    }
    return scan->chains_in[SCAN_WAITING] > 0;
}

enum page_outcome page_merge(const struct op *op)
{
    struct list_scan *scan = op->scan;
    if (scan->items == NULL)
        scan->items = mem_alloc(limit_of(op) * sizeof *scan->items);
    scan->items_count = 0;
    struct merge merge = {.op = op,
                          .heap = mem_calloc(scan->parts_count, sizeof(struct list_part *))};
    fill_heap(&merge);
    while (merge.heap_count > 0 && take_next(&merge))
        continue;
    mem_free((void *)merge.heap);
    if (begin_refill(scan)) {
        scan->refills++;
        return PAGE_REFILL;
    }
    return merge.is_truncated || merge.heap_count > 0 ? PAGE_TRUNCATED : PAGE_LAST;
}
