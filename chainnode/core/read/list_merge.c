#include "chainnode/core/read/list_merge.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/read/list_versions.h"
#include "chainnode/core/read/snapshot_read.h"
#include "chainnode/core/read/snapshot_view.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "wire/version_id.h"

enum {
    NAME_OFFSET = 12,    /* chain u32, bucket u64 */
    ITEM_BYTES = 96,     /* of one item's numbers in a message, at most */
    CHAIN_AT_BYTES = 16, /* of one (chain, epoch) */
    REPLY_BYTES = 1024,  /* of everything else */
};

struct source {
    uint32_t chain;
    struct kv_iterator *rows;
    struct slice name;
    struct slice value;
    struct cn_multi_key *upload;      /* owned; LIST of uploads: which, and the bytes of its name */
    struct cn_version_walk *versions; /* owned; LIST of versions, instead of `rows` */
    struct id128 id;                  /* of the upload or version: its place among those of a key */
    uint8_t version_kind;
    enum err err;                /* of a row */
    bool is_all;                 /* every object of the bucket is walked over */
    uint64_t found;              /* rows of objects, */
    uint64_t others;             /* and of versions */
    struct cn_count_row counted; /* before the walk */
    struct cn_count_row counted_others;
};

struct merge {
    struct cn_core *core;
    const struct wire_list *list;
    const struct kv *kv;           /* the store, or the view */
    struct cn_snapshot_view *view; /* NULL unless a snapshot is listed */
    struct source *heap;           /* least name first */
    uint32_t count;
    size_t bytes_left;             /* of the reply */
    uint8_t skip[BOUND_KEY_BYTES]; /* names below are folded already */
    size_t skip_length;
    enum err err;
};

/* The least bytes above everything that starts with `prefix`; 0 = there are none. */
static size_t after_prefix(struct slice prefix, uint8_t *out)
{
    size_t length = prefix.length;
    if (length > 0)
        memcpy(out, prefix.data, length);
    while (length > 0 && out[length - 1] == 0xff)
        length--;
    if (length > 0)
        out[length - 1]++;
    return length;
}

static void sift_down(struct merge *merge, uint32_t at)
{
    for (;;) {
        uint32_t least = at;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < merge->count; child++)
            if (slice_compare(merge->heap[child].name, merge->heap[least].name) < 0)
                least = child;
        if (least == at)
            return;
        struct source other = merge->heap[at];
        merge->heap[at] = merge->heap[least];
        merge->heap[least] = other;
        at = least;
    }
}

static struct cn_key key_of_name(const struct merge *merge, uint32_t chain, struct slice name)
{
    return merge->list->uploads ? cn_key_multi_name(chain, merge->list->bucket, name)
                                : cn_key_object(chain, merge->list->bucket, name);
}

/* Rows of keys that another chain has since a split are on their way out (R50). */
static bool is_here(const struct merge *merge, const struct source *source)
{
    const struct cn_chain *chain = cn_chain_get(merge->core, source->chain);
    return cn_has_key(merge->core, chain, merge->list->bucket, source->name);
}

/* The next row of an upload: over the parts of the one before. */
static bool next_upload(struct merge *merge, struct source *source)
{
    struct cn_multi_key *upload = source->upload;
    struct slice key;
    while (merge->kv->ops->iterator_next(source->rows, &key, &source->value)) {
        if (!cn_multi_key_decode(key, upload)) {
            source->err = ERR_CORRUPT;
            return false;
        }
        source->name = upload->name;
        source->id = upload->id;
        if (upload->number == 0 && is_here(merge, source))
            return true;
        struct cn_key next =
            cn_key_part(source->chain, upload->bucket, upload->name, upload->id, UINT32_MAX);
        merge->kv->ops->iterator_seek(source->rows, cn_key_slice(&next));
    }
    return false;
}

static bool next_object(struct merge *merge, struct source *source)
{
    struct slice key;
    while (merge->kv->ops->iterator_next(source->rows, &key, &source->value)) {
        source->name = slice_of(key.data + NAME_OFFSET, key.length - NAME_OFFSET);
        source->found++;
        if (is_here(merge, source))
            return true;
    }
    return false;
}

static bool next_version(struct merge *merge, struct source *source)
{
    struct cn_listed_version version;
    bool is_found;
    do {
        is_found = cn_version_walk_next(source->versions, &version, &source->err);
        if (is_found)
            source->name = version.name;
    } while (is_found && !is_here(merge, source));
    cn_version_walk_found(source->versions, &source->found, &source->others);
    if (!is_found)
        return false;
    source->value = version.row;
    source->id = wire_id_turned(version.made);
    source->version_kind = version.kind;
    return true;
}

static bool next_row(struct merge *merge, struct source *source)
{
    if (merge->list->versions)
        return next_version(merge, source);
    return merge->list->uploads ? next_upload(merge, source) : next_object(merge, source);
}

/* R46: fewer objects than were counted. If their number has changed during the walk, nobody can say
 * what it should have found, and the client asks again. */
static enum err compare_count(const struct merge *merge, const struct source *source,
                              uint64_t bucket, uint64_t found, const struct cn_count_row *counted)
{
    if (!source->is_all || found >= counted->rows || PLANTED(R46_COUNT_IGNORED))
        return ERR_OK;
    struct cn_count_row now;
    enum err err =
        cn_counts_get(merge->core, cn_chain_get(merge->core, source->chain), bucket, &now);
    if (err != ERR_OK || found >= now.rows)
        return err;
    return now.lsn == counted->lsn ? ERR_CORRUPT : ERR_BUSY;
}

static enum err compare_counts(const struct merge *merge, const struct source *source)
{
    uint64_t bucket = merge->list->bucket;
    enum err err = compare_count(merge, source, bucket, source->found, &source->counted);
    if (err != ERR_OK || !merge->list->versions)
        return err;
    return compare_count(merge, source, bucket | CN_SHADOW_BIT, source->others,
                         &source->counted_others);
}

/* The source's next row; false at its end. */
static bool advance(struct merge *merge, struct source *source)
{
    if (next_row(merge, source))
        return true;
    enum err err = source->rows == NULL ? ERR_OK : kv_iterator_err(merge->kv, source->rows);
    if (err == ERR_OK)
        err = source->err;
    if (err == ERR_OK)
        err = compare_counts(merge, source);
    if (err != ERR_OK)
        merge->err = err;
    if (err != ERR_OK && err != ERR_BUSY)
        cn_unreadable(merge->core, cn_chain_get(merge->core, source->chain), true, err);
    return false;
}

static void close_source(struct merge *merge, struct source *source)
{
    if (source->rows != NULL)
        merge->kv->ops->iterator_free(source->rows);
    cn_version_walk_free(source->versions);
    mem_free(source->upload);
}

static void advance_top(struct merge *merge)
{
    struct source *top = &merge->heap[0];
    if (!advance(merge, top)) {
        close_source(merge, top);
        *top = merge->heap[--merge->count];
    }
    sift_down(merge, 0);
}

/* Jumps over a folded group in the top source. */
static void skip_top(struct merge *merge)
{
    struct source *top = &merge->heap[0];
    struct slice name = slice_of(merge->skip, merge->skip_length);
    top->is_all = false;
    if (merge->list->versions) {
        cn_version_walk_seek(top->versions, name);
    } else {
        struct cn_key key = key_of_name(merge, top->chain, name);
        merge->kv->ops->iterator_seek(top->rows, cn_key_slice(&key));
    }
    advance_top(merge);
}

static bool is_after_id(const struct wire_list *list)
{
    return (list->uploads || list->versions) && !id128_is_none(list->after_id);
}

/* Where the rows begin: at the prefix or at what they are to follow. */
static struct cn_key first_key(const struct merge *merge, uint32_t chain)
{
    const struct wire_list *list = merge->list;
    if (slice_compare(list->start_after, list->prefix) <= 0)
        return key_of_name(merge, chain, list->prefix);
    if (is_after_id(list))
        return cn_key_part(chain, list->bucket, list->start_after, list->after_id, UINT32_MAX);
    return key_of_name(merge, chain, list->start_after);
}

static void fail_counts(struct merge *merge, struct cn_chain *chain, enum err err)
{
    merge->err = err;
    cn_counts_lose(merge->core, chain);
    cn_unreadable(merge->core, chain, true, err);
}

/* The replica checksum, and so the counts, may stand in for a scan of the records. A provisional
 * checksum comes from one scan, which may have ended early. */
static bool is_sum_trusted(const struct cn_chain *chain)
{
    bool is_doubted = chain->content.is_relative || chain->content.is_provisional ||
                      chain->proof.is_disputed || chain->proof.is_rotten;
    return !is_doubted || PLANTED(R46_DOUBTED_SUM_TRUSTED);
}

static bool has_no_records(struct merge *merge, struct cn_chain *chain, uint64_t bucket)
{
    if (chain->counts.id == 0)
        return PLANTED(R46_UNCOUNTED_SKIPPED);
    bool is_empty = false;
    enum err err = cn_counts_prove_empty(merge->core, chain, bucket, &is_empty);
    if (err != ERR_OK)
        fail_counts(merge, chain, err);
    return is_empty;
}

/* R46: the chain has nothing for this listing. Checksum and counts are as of apply_emitted, which
 * is committed and includes all that the listing has waited for. Counts cover objects and,
 * separately, versions with their delete markers. Only the checksum covers uploads. */
static bool may_skip(struct merge *merge, struct cn_chain *chain)
{
    const struct wire_list *list = merge->list;
    if (!is_sum_trusted(chain))
        return false;
    if (chain->content.sum.rows == 0)
        return true;
    if (list->uploads && !PLANTED(R46_UPLOADS_SKIPPED))
        return false;
    if (list->snapshot != 0 && !has_no_records(merge, chain, cn_kept_bucket(list->bucket)))
        return false;
    if (!has_no_records(merge, chain, list->bucket))
        return false;
    return !list->versions || PLANTED(R46_VERSIONS_SKIPPED) ||
           has_no_records(merge, chain, list->bucket | CN_SHADOW_BIT);
}

/* The count that belongs to what the store shows. Memory has it unless a batch is in flight. */
static enum err stored_count(const struct merge *merge, const struct cn_chain *chain,
                             uint64_t bucket, struct cn_count_row *ret_row)
{
    return chain->apply_emitted == chain->settled.lsn
               ? cn_counts_newest(merge->core, chain, bucket, ret_row)
               : cn_counts_get(merge->core, chain, bucket, ret_row);
}

/* A walk over all objects of a bucket can be compared with their number. */
static void read_count(struct merge *merge, struct cn_chain *chain, struct source *source)
{
    const struct wire_list *list = merge->list;
    source->is_all = !list->uploads && list->snapshot == 0 && list->prefix.length == 0 &&
                     list->start_after.length == 0 && chain->counts.id != 0;
    if (!source->is_all)
        return;
    enum err err = stored_count(merge, chain, list->bucket, &source->counted);
    if (err == ERR_OK && list->versions)
        err = stored_count(merge, chain, list->bucket | CN_SHADOW_BIT, &source->counted_others);
    if (err == ERR_OK)
        return;
    source->is_all = false;
    fail_counts(merge, chain, err);
}

static void open_rows(struct merge *merge, struct source *source, const uint8_t *end,
                      size_t end_length)
{
    const struct wire_list *list = merge->list;
    uint32_t chain = source->chain;
    if (list->versions) {
        source->versions = cn_version_walk_new(merge->kv, chain, list, slice_of(end, end_length));
        return;
    }
    struct cn_key first = first_key(merge, chain);
    struct cn_key last;
    if (end_length > 0)
        last = key_of_name(merge, chain, slice_of(end, end_length));
    else if (list->bucket != UINT64_MAX)
        last = cn_key_object(chain, list->bucket + 1, slice_of(NULL, 0));
    else
        last = cn_key_chain(chain + 1);
    unsigned family = list->uploads ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS;
    source->rows = kv_iterate_heads(merge->kv, family, cn_key_slice(&first), cn_key_slice(&last));
    if (list->uploads)
        source->upload = mem_alloc(sizeof *source->upload);
}

static void open_source(struct merge *merge, struct cn_chain *chain)
{
    uint8_t end[BOUND_KEY_BYTES];
    size_t end_length = after_prefix(merge->list->prefix, end);
    struct source source = {.chain = chain->id};
    read_count(merge, chain, &source);
    open_rows(merge, &source, end, end_length);
    if (advance(merge, &source))
        merge->heap[merge->count++] = source;
    else
        close_source(merge, &source);
}

/* The length of the group that a name is folded into, or 0. */
static size_t group_length(const struct wire_list *list, struct slice name)
{
    if (list->delimiter.length == 0)
        return 0;
    for (size_t at = list->prefix.length; at + list->delimiter.length <= name.length; at++)
        if (memcmp(name.data + at, list->delimiter.data, list->delimiter.length) == 0)
            return at + list->delimiter.length;
    return 0;
}

/* What the item tells of its row; names and metadata still point there. */
static bool read_row(const struct merge *merge, const struct source *source,
                     struct wire_list_item *item)
{
    *item = (struct wire_list_item){.key = source->name, .multi = source->id};
    if (merge->list->uploads) {
        struct cn_multi_row row;
        if (!cn_multi_row_decode(source->value, &row))
            return false;
        item->version = row.version;
        item->mtime_ms = row.mtime_ms;
        item->meta = row.meta;
        return true;
    }
    struct cn_object_row row;
    if (!cn_object_row_decode(source->value, &row))
        return false;
    item->size = row.size;
    item->version = row.version;
    item->mtime_ms = row.mtime_ms;
    item->checksum = row.checksum;
    item->part_count = row.part_count;
    item->version_kind = source->version_kind;
    if (merge->list->versions)
        item->source_id = row.source_id;
    if (merge->list->want_meta)
        item->meta = row.meta;
    return true;
}

/* Was the top source's row asked for? */
static bool is_wanted(const struct merge *merge, struct slice shown, bool is_group)
{
    const struct wire_list *list = merge->list;
    int order = slice_compare(shown, list->start_after);
    if (order != 0 || is_group || !is_after_id(list))
        return order > 0;
    return id128_compare(merge->heap[0].id, list->after_id) > 0;
}

/* Takes the least name: an item, a group, or something to leave out. False: no room for one more,
 * by number or by bytes: a reply has to fit one message. */
static bool take_top(struct merge *merge, struct wire_list_item *items, uint32_t limit,
                     uint32_t *count)
{
    const struct source *top = &merge->heap[0];
    if (slice_compare(top->name, slice_of(merge->skip, merge->skip_length)) < 0) {
        skip_top(merge);
        return true;
    }
    size_t group = group_length(merge->list, top->name);
    struct slice shown = group > 0 ? slice_of(top->name.data, group) : top->name;
    if (is_wanted(merge, shown, group > 0)) {
        struct wire_list_item item = {.key = shown};
        if (group == 0 && !read_row(merge, top, &item)) {
            merge->err = ERR_CORRUPT;
            cn_unreadable(merge->core, cn_chain_get(merge->core, top->chain), true, merge->err);
            return true;
        }
        size_t bytes = ITEM_BYTES + item.key.length + item.meta.length + item.source_id.length;
        if (*count == limit || (bytes > merge->bytes_left && *count > 0))
            return false;
        merge->bytes_left -= bytes < merge->bytes_left ? bytes : merge->bytes_left;
        item.key = cn_arena_keep(merge->core, item.key);
        item.meta = cn_arena_keep(merge->core, item.meta);
        if (item.source_id.length > 0)
            item.source_id = cn_arena_keep(merge->core, item.source_id);
        items[(*count)++] = item;
    }
    if (group > 0)
        merge->skip_length = after_prefix(shown, merge->skip);
    if (group > 0 && merge->skip_length > 0)
        skip_top(merge);
    else
        advance_top(merge);
    return true;
}

/* False: the chain cannot show all of the snapshot (R90). */
static bool find_cut(struct merge *merge, struct cn_chain *chain)
{
    const struct wire_list *list = merge->list;
    struct cn_snapshot_place place = {0};
    enum err err = cn_snapshot_find(merge->core, chain, list->bucket, list->snapshot,
                                    list->map_version, &place);
    if (place.broken_epoch != 0)
        err = ERR_CORRUPT;
    if (err != ERR_OK)
        merge->err = err;
    merge->view->cut = place.cut;
    return err == ERR_OK;
}

static bool has_next(const struct merge *merge)
{
    if (merge->count == 0 || merge->err != ERR_OK)
        return false;
    return merge->view == NULL || merge->view->stopped_at.length == 0 ||
           slice_compare(merge->heap[0].name, cn_name_slice(&merge->view->stopped_at)) < 0;
}

static void fill(struct merge *merge, struct cn_list_page *page)
{
    const struct wire_list *list = merge->list;
    merge->heap = mem_alloc(list->chains_count * sizeof *merge->heap);
    size_t used = REPLY_BYTES + (size_t)list->chains_count * CHAIN_AT_BYTES;
    merge->bytes_left = used < BOUND_FRAME_HEADER_BYTES ? BOUND_FRAME_HEADER_BYTES - used : 0;
    for (uint32_t i = 0; i < list->chains_count; i++) {
        struct cn_chain *chain = cn_chain_get(merge->core, list->chains[i].chain);
        if (merge->view != NULL && !find_cut(merge, chain))
            break;
        if (!may_skip(merge, chain))
            open_source(merge, chain);
    }
    for (uint32_t at = merge->count; at-- > 0;)
        sift_down(merge, at);
    while (has_next(merge) && !page->is_truncated)
        page->is_truncated = !take_top(merge, page->items, page->limit, &page->count);
    while (merge->count > 0)
        close_source(merge, &merge->heap[--merge->count]);
    mem_free(merge->heap);
}

enum err cn_list_scan(struct cn_core *core, const struct wire_list *list, struct cn_list_page *page)
{
    struct merge merge = {.core = core, .list = list, .kv = &core->kv};
    fill(&merge, page);
    return merge.err;
}

enum err cn_list_snapshot(struct cn_core *core, const struct wire_list *list, struct buf **resume,
                          struct cn_list_page *page)
{
    struct cn_snapshot_view view;
    cn_snapshot_view_init(&view, &core->kv, buf_slice(*resume), list->chains_count);
    struct merge merge = {.core = core, .list = list, .kv = &view.kv, .view = &view};
    fill(&merge, page);
    if (view.stopped_at.length > 0) {
        struct slice stopped_at = cn_name_slice(&view.stopped_at);
        struct slice folded = slice_of(merge.skip, merge.skip_length);
        buf_unref(*resume);
        *resume = buf_copy(slice_compare(folded, stopped_at) > 0 ? folded : stopped_at);
        page->is_truncated = true;
    }
    bool is_all = !page->is_truncated && list->prefix.length == 0 && list->start_after.length == 0;
    return merge.err == ERR_OK && is_all ? cn_snapshot_check_counts(core, list) : merge.err;
}
