#include "chainnode/core/repair/logged_names.h"

#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/objects/snapshot_losses.h"
#include "chainnode/core/repair/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

#define RECORD_KEY "n/"

enum { FORMAT = 1, AT_HAS_MORE = 1, AT_DIGEST = 2, HEAD_BYTES = 10, LENGTH_BYTES = 2 };
enum { REST_US = 500000 };

/* While a slice is in flight, only its thread touches this. */
struct search {
    unsigned references;
    struct cn_gaps ranges;
    uint64_t digest;
    struct kv_log_walk walk;
    const struct kv *kv; /* of the running slice */
    bool is_done;
    bool has_more;
    uint32_t count;
    struct buf *keys[BOUND_LOGGED_NAMES]; /* in order */
};

/* ---- the search, on another thread ---- */

/* A range also has keys whose records lie in other files, and are not lost. */
static bool is_readable(const struct kv *kv, struct slice key)
{
    struct buf *record = NULL;
    bool is_there = kv != NULL && cn_object_head_get(kv, key, &record) == ERR_OK && record != NULL;
    buf_unref(record);
    return is_there;
}

static void add_key(void *context, unsigned family, struct slice key)
{
    struct search *search = context;
    if (cn_gaps_find(&search->ranges, family, key) == NULL || key.length > CN_KEY_BYTES_MAX)
        return;
    uint32_t at = 0;
    for (uint32_t end = search->count; at < end;) {
        uint32_t middle = at + ((end - at) / 2);
        int order = slice_compare(buf_slice(search->keys[middle]), key);
        if (order == 0)
            return;
        if (order < 0)
            at = middle + 1;
        else
            end = middle;
    }
    if (search->has_more || is_readable(search->kv, key))
        return;
    search->has_more = search->count == BOUND_LOGGED_NAMES;
    if (search->has_more)
        return;
    for (uint32_t i = search->count++; i > at; i--)
        search->keys[i] = search->keys[i - 1];
    search->keys[at] = buf_copy(key);
}

static void run_slice(void *context, const struct kv *kv)
{
    struct search *search = context;
    search->kv = kv;
    search->is_done = !kv->ops->walk_log(kv->context, &search->walk) || search->has_more;
}

static void search_unref(void *context)
{
    struct search *search = context;
    if (--search->references > 0)
        return;
    for (uint32_t i = 0; i < search->count; i++)
        buf_unref(search->keys[i]);
    cn_gaps_release(&search->ranges);
    mem_free(search->walk.segments);
    mem_free(search);
}

/* ---- the record ---- */

static struct buf *encode(const struct search *search)
{
    size_t bytes = HEAD_BYTES;
    for (uint32_t i = 0; i < search->count; i++)
        bytes += LENGTH_BYTES + search->keys[i]->length;
    struct buf *record = buf_new(bytes);
    record->data[0] = FORMAT;
    record->data[AT_HAS_MORE] = search->has_more;
    bytes_put_u64(record->data + AT_DIGEST, search->digest);
    uint8_t *out = record->data + HEAD_BYTES;
    for (uint32_t i = 0; i < search->count; i++) {
        const struct buf *key = search->keys[i];
        out[0] = (uint8_t)(key->length >> 8);
        out[1] = (uint8_t)key->length;
        memcpy(out + LENGTH_BYTES, key->data, key->length);
        out += LENGTH_BYTES + key->length;
    }
    return record;
}

/* A record that cannot be read costs another search. */
static struct buf *load(struct cn_core *core)
{
    static const uint8_t empty[HEAD_BYTES] = {FORMAT};
    struct buf *record = NULL;
    if (kv_get(&core->kv, CN_FAMILY_META, slice_of_text(RECORD_KEY), &record) == ERR_OK &&
        record != NULL && record->length >= HEAD_BYTES && record->data[0] == FORMAT)
        return record;
    buf_unref(record);
    return buf_copy(slice_of(empty, sizeof empty));
}

static struct slice keys_of(const struct buf *record)
{
    return slice_of(record->data + HEAD_BYTES, record->length - HEAD_BYTES);
}

bool cn_logged_names_next(struct slice *keys, struct slice *ret_key)
{
    if (keys->length < LENGTH_BYTES)
        return false;
    size_t length = ((size_t)keys->data[0] << 8) | keys->data[1];
    if (length > keys->length - LENGTH_BYTES)
        return false;
    *ret_key = slice_of(keys->data + LENGTH_BYTES, length);
    *keys = slice_of(ret_key->data + length, keys->length - LENGTH_BYTES - length);
    return true;
}

/* ---- the job ---- */

static void slice_done(struct cn_core *core, const struct cn_work *work);

static void submit(struct cn_core *core, struct search *search)
{
    search->references++;
    cn_work_submit(core, CN_WORK_SCAN, slice_done)->scan =
        (struct cn_work_scan){.context = search, .run = run_slice, .release = search_unref};
}

static void slice_done(struct cn_core *core, const struct cn_work *work)
{
    struct cn_logged_names *names = &CN_REPAIR(core)->names;
    struct search *search = work->scan.context;
    if (!search->is_done) {
        submit(core, search);
        return;
    }
    buf_unref(names->record);
    names->record = encode(search);
    names->is_searching = false;
    if (core->features < FEATURES_LOGGED_NAMES)
        return;
    if (CN_DAMAGE(core)->unsaved == NULL)
        CN_DAMAGE(core)->unsaved = kv_batch_new();
    kv_batch_put(CN_DAMAGE(core)->unsaved, CN_FAMILY_META, slice_of_text(RECORD_KEY),
                 buf_slice(names->record), NULL);
}

/* Returns a digest of the ranges, which does not depend on the order of the chains. */
static uint64_t find_ranges(const struct cn_core *core, struct cn_gaps *ranges)
{
    uint64_t digest = 0;
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_serving(chain) || (chain->proof.is_lossy && !chain->lost.is_lost))
            continue;
        struct cn_snapshot_losses losses = cn_snapshot_losses_of(chain);
        for (uint32_t i = 0; i < losses.count; i++) {
            const struct cn_snapshot_loss *loss = &losses.items[i];
            if (!loss->is_located || origin_compare(loss->until, CN_ENDED_LAST) != 0)
                continue;
            cn_gaps_add(ranges, CN_FAMILY_OBJECTS, buf_slice(loss->from), buf_slice(loss->to),
                        true);
            digest += hash_bytes(buf_slice(loss->from), hash_bytes(buf_slice(loss->to), 0));
        }
        cn_snapshot_losses_release(&losses);
    }
    return digest;
}

/* The log may have dropped what an earlier search has found, so a search starts with those keys. */
static void search_if_needed(struct cn_core *core)
{
    struct cn_logged_names *names = &CN_REPAIR(core)->names;
    if (names->is_searching || core->kv.ops->walk_log == NULL)
        return;
    struct cn_gaps ranges = {0};
    uint64_t digest = find_ranges(core, &ranges);
    if (ranges.count > 0 && names->record == NULL)
        names->record = load(core);
    if (ranges.count == 0 || digest == bytes_get_u64(names->record->data + AT_DIGEST)) {
        cn_gaps_release(&ranges);
        return;
    }
    struct search *search = mem_calloc(1, sizeof *search);
    search->ranges = ranges;
    search->digest = digest;
    search->walk = (struct kv_log_walk){.visit = add_key, .context = search};
    struct slice keys = keys_of(names->record);
    for (struct slice key; cn_logged_names_next(&keys, &key);)
        add_key(search, CN_FAMILY_OBJECTS, key);
    names->is_searching = true;
    submit(core, search);
}

void cn_logged_names_tick(struct cn_core *core)
{
    if (core->now_us < CN_REPAIR(core)->names.due_us)
        return;
    CN_REPAIR(core)->names.due_us = core->now_us + REST_US;
    search_if_needed(core);
}

/* The ticks for heartbeats are frequent enough. */
uint64_t cn_logged_names_due_us(const struct cn_core *core)
{
    (void)core;
    return UINT64_MAX;
}

void cn_logged_names_free(struct cn_core *core)
{
    buf_unref(CN_REPAIR(core)->names.record);
}

struct slice cn_logged_names(struct cn_core *core, bool *ret_is_searching, bool *ret_has_more)
{
    const struct cn_logged_names *names = &CN_REPAIR(core)->names;
    search_if_needed(core);
    *ret_is_searching = names->is_searching;
    *ret_has_more = names->record != NULL && names->record->data[AT_HAS_MORE] != 0;
    return names->record == NULL ? slice_of(NULL, 0) : keys_of(names->record);
}
