#include "chainnode/core/read/snapshot_view.h"

#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/lossy_scan.h"
#include "wire/version_id.h"

enum { SKIPS_PER_VIEW = 8192, SKIPS_MIN = 16 };

struct iterator {
    struct cn_snapshot_view *view;
    uint32_t chain;
    uint64_t range; /* a bucket or its shadow */
    struct origin cut;
    const struct cn_snapshot_losses *losses;
    struct cn_lossy_scan current;
    bool has_current;
    struct cn_lossy_scan kept;
    bool has_kept;
    struct cn_key kept_key; /* the key that the kept record had */
    struct origin ended;    /* of that record */
    bool is_current_used;   /* these two scans move on before the next key is looked at */
    bool is_kept_used;
    struct cn_name name; /* of the last key */
    uint32_t skips;
    bool is_stopped;
    enum err err;
};

static void next_current(struct iterator *it)
{
    it->has_current = cn_lossy_scan_next(&it->current);
    it->is_current_used = false;
    if (!it->has_current && it->err == ERR_OK)
        it->err = it->current.err;
}

/* Moves to the next key. It seeks, because a key can have a kept record for every snapshot. */
static void next_kept(struct iterator *it)
{
    it->is_kept_used = false;
    while ((it->has_kept = cn_lossy_scan_next(&it->kept))) {
        struct cn_key key;
        struct origin ended;
        if (!cn_kept_key_decode(it->kept.key, &key, &ended) || ended.lsn > CN_LSN_MAX) {
            it->err = ERR_CORRUPT;
            return;
        }
        bool is_same = slice_equal(cn_key_slice(&key), cn_key_slice(&it->kept_key));
        if (!is_same) {
            it->kept_key = key;
            it->ended = ended;
            return;
        }
        struct cn_key behind = cn_key_kept(cn_key_slice(&key), CN_ENDED_LAST);
        cn_lossy_scan_seek(&it->kept, cn_key_slice(&behind));
    }
    if (it->err == ERR_OK)
        it->err = it->kept.err;
}

static void seek_kept(struct iterator *it, const struct cn_key *key)
{
    cn_lossy_scan_seek(&it->kept, cn_key_slice(key));
    it->kept_key.length = 0;
    it->is_kept_used = true;
}

static void seek(struct kv_iterator *iterator, struct slice key)
{
    struct iterator *it = (struct iterator *)iterator;
    struct cn_key bound = cn_key_kept_bound(it->range, key);
    cn_lossy_scan_seek(&it->current, key);
    it->is_current_used = true;
    seek_kept(it, &bound);
}

/* Marks the scans that stand at the lowest key as used. False: there is no further key. */
static bool next_key(struct iterator *it, struct slice *ret_key)
{
    if (it->is_current_used)
        next_current(it);
    if (it->is_kept_used)
        next_kept(it);
    if (it->err != ERR_OK || (!it->has_current && !it->has_kept))
        return false;
    int order = it->has_current ? -1 : 1;
    if (it->has_current && it->has_kept)
        order = slice_compare(it->current.key, cn_key_slice(&it->kept_key));
    it->is_current_used = order <= 0;
    it->is_kept_used = order >= 0;
    *ret_key = order < 0 ? it->current.key : cn_key_slice(&it->kept_key);
    return true;
}

/* It stops only between names, so that the versions of a key are seen together. */
static bool stops_at(struct iterator *it, struct slice name)
{
    struct cn_name *stopped_at = &it->view->stopped_at;
    it->is_stopped =
        it->skips >= it->view->skips_max && !slice_equal(name, cn_name_slice(&it->name));
    cn_name_set(&it->name, name);
    if (it->is_stopped &&
        (stopped_at->length == 0 || slice_compare(name, cn_name_slice(stopped_at)) < 0))
        *stopped_at = it->name;
    return it->is_stopped;
}

static bool next(struct kv_iterator *iterator, struct slice *ret_key, struct slice *ret_value)
{
    struct iterator *it = (struct iterator *)iterator;
    for (; !it->is_stopped && next_key(it, ret_key); it->skips++) {
        struct cn_object_key key;
        struct cn_object_row record;
        *ret_value = it->is_kept_used ? it->kept.value : it->current.value;
        if (!cn_object_key_decode(*ret_key, &key) || key.name.length > BOUND_KEY_BYTES ||
            !cn_object_row_decode(*ret_value, &record)) {
            it->err = ERR_CORRUPT;
            return false;
        }
        if (stops_at(it, key.name))
            return false;
        struct origin ended = it->is_kept_used ? it->ended : CN_ENDED_LAST;
        if (origin_compare(ended, it->cut) < 0) { /* a later record of this key may be the one */
            struct cn_key later = cn_key_kept(*ret_key, it->cut);
            seek_kept(it, &later);
            it->is_current_used = false;
        } else if (origin_compare(record.version, it->cut) < 0) {
            if (cn_snapshot_losses_spare(it->losses, it->cut, *ret_key, ended))
                return true;
        } else if (key.is_version && !wire_id_is_null(key.id) &&
                   origin_compare(key.id, it->cut) > 0) {
            struct cn_key older = cn_key_version(it->chain, key.bucket, key.name, it->cut);
            seek(iterator, cn_key_slice(&older));
        }
    }
    return false;
}

static struct kv_iterator *iterate(void *context, unsigned family, struct slice from,
                                   struct slice to)
{
    PRE(family == CN_FAMILY_OBJECTS);
    struct cn_snapshot_view *view = context;
    struct iterator *it = mem_calloc(1, sizeof *it);
    it->view = view;
    it->chain = bytes_get_u32(from.data);
    it->range = bytes_get_u64(from.data + sizeof it->chain);
    it->cut = view->cut;
    it->losses = view->losses;
    it->is_current_used = it->is_kept_used = true;
    struct cn_key first = (it->range & CN_SHADOW_BIT) != 0
                              ? cn_key_versions(it->chain, it->range, view->first)
                              : cn_key_object(it->chain, it->range, view->first);
    if (slice_compare(cn_key_slice(&first), from) > 0)
        from = cn_key_slice(&first);
    struct cn_key kept_from = cn_key_kept_bound(it->range, from);
    struct cn_key kept_to = cn_key_kept_bound(it->range, to);
    /* In this order, a record that a batch moves in between is seen twice instead of never. */
    it->current = cn_lossy_scan_begin(view->store, it->losses, it->cut, from, to);
    it->kept = cn_lossy_scan_begin(view->store, it->losses, it->cut, cn_key_slice(&kept_from),
                                   cn_key_slice(&kept_to));
    return (struct kv_iterator *)it;
}

static enum err error_of(struct kv_iterator *iterator)
{
    return ((struct iterator *)iterator)->err;
}

static void free_iterator(struct kv_iterator *iterator)
{
    struct iterator *it = (struct iterator *)iterator;
    (void)cn_lossy_scan_end(&it->current);
    (void)cn_lossy_scan_end(&it->kept);
    mem_free(it);
}

void cn_snapshot_view_init(struct cn_snapshot_view *view, const struct kv *store,
                           struct slice first, uint32_t chains_count)
{
    static const struct kv_ops ops = {.iterate = iterate,
                                      .iterator_next = next,
                                      .iterator_seek = seek,
                                      .iterator_err = error_of,
                                      .iterator_free = free_iterator};
    *view = (struct cn_snapshot_view){.kv = {.ops = &ops, .context = view},
                                      .store = store,
                                      .first = first,
                                      .skips_max = SKIPS_MIN + SKIPS_PER_VIEW / chains_count};
}
