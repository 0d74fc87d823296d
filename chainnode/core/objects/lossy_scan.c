#include "chainnode/core/objects/lossy_scan.h"

struct cn_lossy_part {
    struct kv_iterator *iterator;
    struct slice to; /* of every part but the last */
    bool has_loss;
    struct slice lost; /* the part is lost from this key to its end */
};

static void add_part(struct cn_lossy_scan *scan, const struct cn_snapshot_losses *losses,
                     struct origin cut, struct slice from, struct slice to)
{
    struct cn_lossy_part *part = &scan->parts[scan->count++];
    part->iterator = kv_iterate_heads(scan->kv, CN_FAMILY_OBJECTS, from, to);
    part->to = to;
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct cn_snapshot_loss *loss = &losses->items[i];
        if (loss->is_located && origin_compare(cut, loss->until) < 0 &&
            slice_compare(buf_slice(loss->to), to) >= 0 &&
            (!part->has_loss || slice_compare(buf_slice(loss->from), part->lost) < 0)) {
            part->has_loss = true;
            part->lost = buf_slice(loss->from);
        }
    }
}

/* A loss begins directly behind the last key that can be read: at that key with a NUL appended. */
static void note_position(struct cn_lossy_scan *scan, struct slice key)
{
    const struct cn_lossy_part *part = &scan->parts[scan->current];
    struct slice lost = part->lost;
    if (lost.length > 0 && lost.data[lost.length - 1] == 0)
        lost.length--;
    scan->has_reached_loss = part->has_loss && slice_compare(key, lost) >= 0;
}

struct cn_lossy_scan cn_lossy_scan_begin(const struct kv *kv,
                                         const struct cn_snapshot_losses *losses, struct origin cut,
                                         struct slice from, struct slice to)
{
    struct cn_lossy_scan scan = {.kv = kv,
                                 .parts = mem_calloc(losses->count + 1, sizeof *scan.parts)};
    struct slice start = from;
    for (uint32_t i = 0; i < losses->count; i++) {
        struct slice end = buf_slice(losses->items[i].to);
        if (slice_compare(end, start) > 0 && slice_compare(end, to) < 0) {
            add_part(&scan, losses, cut, start, end);
            start = end;
        }
    }
    add_part(&scan, losses, cut, start, to);
    note_position(&scan, from);
    return scan;
}

bool cn_lossy_scan_next(struct cn_lossy_scan *scan)
{
    while (scan->err == ERR_OK) {
        const struct cn_lossy_part *part = &scan->parts[scan->current];
        if (kv_iterator_next(scan->kv, part->iterator, &scan->key, &scan->value)) {
            note_position(scan, scan->key);
            return true;
        }
        enum err err = kv_iterator_err(scan->kv, part->iterator);
        if (err != ERR_CORRUPT || !scan->has_reached_loss)
            scan->err = err;
        if (scan->err != ERR_OK || scan->current + 1 == scan->count)
            break;
        cn_lossy_scan_seek(scan, part->to);
    }
    return false;
}

void cn_lossy_scan_seek(struct cn_lossy_scan *scan, struct slice key)
{
    scan->current = 0;
    while (scan->current + 1 < scan->count &&
           slice_compare(key, scan->parts[scan->current].to) >= 0)
        scan->current++;
    scan->kv->ops->iterator_seek(scan->parts[scan->current].iterator, key);
    note_position(scan, key);
}

enum err cn_lossy_scan_end(struct cn_lossy_scan *scan)
{
    for (uint32_t i = 0; i < scan->count; i++)
        scan->kv->ops->iterator_free(scan->parts[i].iterator);
    mem_free(scan->parts);
    return scan->err;
}
