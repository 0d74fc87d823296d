#include "chainnode/core/read/list_merge.h"

#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/read/list_versions.h"
#include "chainnode/core/read/snapshot_view.h"
#include "chainnode/core/state/keys.h"
#include "wire/version_id.h"

enum {
    NAME_OFFSET = 12,    /* chain u32, bucket u64 */
    ITEM_BYTES = 96,     /* of one item's numbers in a message, at most */
    CHAIN_AT_BYTES = 16, /* of one (chain, epoch) */
    REPLY_BYTES = 1024,  /* of everything else */
};

/* A seek costs about as much as SEEK_WORK steps to the next record. Keys are spread over the
 * chains, so a chain often has only one or two of a group: then stepping over them is cheaper. The
 * credit falls where that fails, and rises again slowly. */
enum { SEEK_WORK = 4, CREDIT_MAX = 32, CREDIT_LOST = 8 };

enum { OPENINGS_MAX = 16 }; /* of a chain whose counts change each time */

struct source {
    struct cn_list_chain *chain;
    struct kv_iterator *rows;
    struct slice name;
    struct slice value;
    struct cn_multi_key *upload;      /* owned; LIST of uploads: which, and the bytes of its name */
    struct cn_version_walk *versions; /* owned; LIST of versions, instead of `rows` */
    struct id128 id;                  /* of the upload or version: its place among those of a key */
    uint8_t version_kind;
    enum err err;                  /* of a row */
    bool is_all;                   /* every object of the bucket is walked over */
    uint64_t found[2];             /* rows of objects and of versions, by enum cn_list_range */
    struct cn_count_row counts[2]; /* their counts when the iterators were opened */
    bool are_counts_unknown;       /* they changed during each opening */
};

struct cn_merge {
    struct cn_list_task *task;
    const struct wire_list *list;
    const struct kv *store;
    const struct kv *kv;           /* the store, or the view */
    struct cn_snapshot_view *view; /* owned; NULL unless a snapshot is listed */
    bool rereads_counts;
    struct source **heap; /* least name first */
    uint32_t count;
    size_t bytes_left;             /* of the reply */
    uint8_t skip[BOUND_KEY_BYTES]; /* names below are folded already */
    size_t skip_length;
    int credit;    /* above 0: groups are stepped over */
    uint32_t work; /* of the current step */
};

size_t cn_after_prefix(struct slice prefix, uint8_t *out)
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

static void sift_down(struct cn_merge *merge, uint32_t at)
{
    for (;;) {
        uint32_t least = at;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2 && child < merge->count; child++)
            if (slice_compare(merge->heap[child]->name, merge->heap[least]->name) < 0)
                least = child;
        if (least == at)
            return;
        struct source *other = merge->heap[at];
        merge->heap[at] = merge->heap[least];
        merge->heap[least] = other;
        at = least;
    }
}

static void push(struct cn_merge *merge, struct source *source)
{
    uint32_t at = merge->count++;
    for (; at > 0 && slice_compare(source->name, merge->heap[(at - 1) / 2]->name) < 0;
         at = (at - 1) / 2)
        merge->heap[at] = merge->heap[(at - 1) / 2];
    merge->heap[at] = source;
}

static struct cn_key key_of_name(const struct cn_merge *merge, uint32_t chain, struct slice name)
{
    return merge->list->uploads ? cn_key_multi_name(chain, merge->list->bucket, name)
                                : cn_key_object(chain, merge->list->bucket, name);
}

/* Rows of keys that another chain has since a split are on their way out (R50). */
static bool is_here(const struct cn_merge *merge, const struct source *source)
{
    const struct cn_list_chain *chain = source->chain;
    uint32_t founded = merge->task->chains_founded;
    return chain->splits == 0 ||
           (founded != 0 && cn_record_chain(merge->list->bucket, source->name, founded,
                                            chain->splits) == chain->id);
}

/* The next row of an upload: over the parts of the one before. */
static bool next_upload(struct cn_merge *merge, struct source *source)
{
    struct cn_multi_key *upload = source->upload;
    struct slice key;
    while (kv_iterator_next(merge->kv, source->rows, &key, &source->value)) {
        if (!cn_multi_key_decode(key, upload)) {
            source->err = ERR_CORRUPT;
            return false;
        }
        source->name = upload->name;
        source->id = upload->id;
        if (upload->number == 0 && is_here(merge, source))
            return true;
        struct cn_key next =
            cn_key_part(source->chain->id, upload->bucket, upload->name, upload->id, UINT32_MAX);
        merge->kv->ops->iterator_seek(source->rows, cn_key_slice(&next));
    }
    return false;
}

static bool next_object(struct cn_merge *merge, struct source *source)
{
    struct slice key;
    while (kv_iterator_next(merge->kv, source->rows, &key, &source->value)) {
        source->name = slice_of(key.data + NAME_OFFSET, key.length - NAME_OFFSET);
        source->found[CN_LIST_OBJECTS]++;
        if (is_here(merge, source))
            return true;
    }
    return false;
}

static bool next_version(struct cn_merge *merge, struct source *source)
{
    struct cn_listed_version version;
    bool is_found;
    do {
        is_found = cn_version_walk_next(source->versions, &version, &source->err);
        if (is_found)
            source->name = version.name;
    } while (is_found && !is_here(merge, source));
    cn_version_walk_found(source->versions, &source->found[CN_LIST_OBJECTS],
                          &source->found[CN_LIST_VERSIONS]);
    if (!is_found)
        return false;
    source->value = version.row;
    source->id = wire_id_turned(version.made);
    source->version_kind = version.kind;
    return true;
}

static bool next_row(struct cn_merge *merge, struct source *source)
{
    if (merge->list->versions)
        return next_version(merge, source);
    return merge->list->uploads ? next_upload(merge, source) : next_object(merge, source);
}

static enum cn_list_range ranges_end(const struct cn_merge *merge)
{
    return merge->list->versions ? CN_LIST_KEPT : CN_LIST_VERSIONS;
}

/* R46: fewer objects than were counted. Only the count of the state that the iterator shows can
 * tell: by an earlier one a put makes up for a missed record, and by a later one a delete does. */
static enum err compare_count(const struct cn_merge *merge, const struct source *source,
                              enum cn_list_range range)
{
    if (!source->is_all || PLANTED(R46_COUNT_IGNORED))
        return ERR_OK;
    if (source->are_counts_unknown)
        return ERR_BUSY;
    if (source->found[range] >= source->counts[range].rows)
        return ERR_OK;
    if (!source->chain->are_counts_assumed)
        return ERR_CORRUPT;
    struct cn_count_row now;
    enum err err = cn_list_count_read(merge->store, source->chain, range, &now);
    if (err != ERR_OK)
        return err;
    return cn_list_count_is_same(&now, &source->counts[range]) ? ERR_CORRUPT : ERR_BUSY;
}

/* The source's next row; false at its end. */
static bool advance(struct cn_merge *merge, struct source *source)
{
    merge->work++;
    if (next_row(merge, source))
        return true;
    enum err err = source->rows == NULL ? ERR_OK : kv_iterator_err(merge->kv, source->rows);
    if (err == ERR_OK)
        err = source->err;
    for (enum cn_list_range range = 0; range < ranges_end(merge) && err == ERR_OK; range++)
        err = compare_count(merge, source, range);
    if (err != ERR_OK && err != ERR_BUSY)
        cn_list_task_damaged(merge->task, source->chain, err);
    else if (merge->task->err == ERR_OK)
        merge->task->err = err;
    return false;
}

static void close_rows(struct cn_merge *merge, struct source *source)
{
    if (source->rows != NULL)
        merge->kv->ops->iterator_free(source->rows);
    cn_version_walk_free(source->versions);
    mem_free(source->upload);
}

static void free_source(struct cn_merge *merge, struct source *source)
{
    close_rows(merge, source);
    mem_free(source);
}

/* The top source has moved, or has ended. */
static void reorder(struct cn_merge *merge, bool has_row)
{
    if (!has_row) {
        free_source(merge, merge->heap[0]);
        merge->heap[0] = merge->heap[--merge->count];
    }
    sift_down(merge, 0);
}

static bool is_folded(const struct cn_merge *merge, const struct source *source)
{
    return slice_compare(source->name, slice_of(merge->skip, merge->skip_length)) < 0;
}

/* Moves the top source behind a folded group. In a snapshot, a step can pass many hidden records.
 */
static void skip_top(struct cn_merge *merge)
{
    struct source *top = merge->heap[0];
    top->is_all = false;
    bool tries_steps = merge->credit > 0 && merge->view == NULL;
    if (merge->credit < CREDIT_MAX)
        merge->credit++;
    for (unsigned i = 0; tries_steps && i < SEEK_WORK; i++) {
        bool has_row = advance(merge, top);
        if (!has_row || !is_folded(merge, top)) {
            reorder(merge, has_row);
            return;
        }
    }
    if (tries_steps)
        merge->credit -= CREDIT_LOST;
    struct slice name = slice_of(merge->skip, merge->skip_length);
    if (merge->list->versions) {
        cn_version_walk_seek(top->versions, name);
    } else {
        struct cn_key key = key_of_name(merge, top->chain->id, name);
        merge->kv->ops->iterator_seek(top->rows, cn_key_slice(&key));
    }
    merge->work += SEEK_WORK;
    reorder(merge, advance(merge, top));
}

static bool is_after_id(const struct wire_list *list)
{
    return (list->uploads || list->versions) && !id128_is_none(list->after_id);
}

/* Where the rows begin: at the prefix or at what they are to follow. */
static struct cn_key first_key(const struct cn_merge *merge, uint32_t chain)
{
    const struct wire_list *list = merge->list;
    if (slice_compare(list->start_after, list->prefix) <= 0)
        return key_of_name(merge, chain, list->prefix);
    if (is_after_id(list))
        return cn_key_part(chain, list->bucket, list->start_after, list->after_id, UINT32_MAX);
    return key_of_name(merge, chain, list->start_after);
}

static bool assume_counts(const struct cn_merge *merge, struct source *source)
{
    const struct cn_list_chain *chain = source->chain;
    if (merge->rereads_counts || !chain->is_stored)
        return false;
    for (enum cn_list_range range = 0; range < ranges_end(merge); range++) {
        if (!chain->counts[range].is_known)
            return false;
        source->counts[range] = chain->counts[range].row;
    }
    return true;
}

/* True: the stored counts differ from those that the source had. */
static bool read_counts(struct cn_merge *merge, struct source *source)
{
    struct cn_list_chain *chain = source->chain;
    bool has_changed = false;
    for (enum cn_list_range range = 0; range < ranges_end(merge) && source->is_all; range++) {
        struct cn_count_row before = source->counts[range];
        enum err err = cn_list_count_read(merge->store, chain, range, &source->counts[range]);
        has_changed = has_changed || !cn_list_count_is_same(&before, &source->counts[range]);
        if (err != ERR_OK) {
            source->is_all = false;
            chain->is_count_unreadable = true;
            cn_list_task_damaged(merge->task, chain, err);
        }
    }
    return has_changed && source->is_all;
}

static void open_rows(struct cn_merge *merge, struct source *source, const uint8_t *end,
                      size_t end_length)
{
    const struct wire_list *list = merge->list;
    uint32_t chain = source->chain->id;
    if (list->versions) {
        source->versions = cn_version_walk_new(merge->kv, chain, list, slice_of(end, end_length));
        return;
    }
    struct cn_key first = first_key(merge, chain);
    struct cn_key last;
    if (end_length > 0)
        last = key_of_name(merge, chain, slice_of(end, end_length));
    else
        last = cn_key_bucket_end(chain, list->bucket);
    unsigned family = list->uploads ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS;
    source->rows = kv_iterate_heads(merge->kv, family, cn_key_slice(&first), cn_key_slice(&last));
    if (list->uploads)
        source->upload = mem_alloc(sizeof *source->upload);
}

/* Opens the iterators between two equal readings of the counts. */
static void open_counted_rows(struct cn_merge *merge, struct source *source, const uint8_t *end,
                              size_t end_length)
{
    (void)read_counts(merge, source);
    open_rows(merge, source, end, end_length);
    for (unsigned openings = 1; read_counts(merge, source); openings++) {
        if (openings == OPENINGS_MAX) {
            source->are_counts_unknown = true;
            return;
        }
        close_rows(merge, source);
        open_rows(merge, source, end, end_length);
    }
}

void cn_merge_add(struct cn_merge *merge, struct cn_list_chain *chain)
{
    const struct wire_list *list = merge->list;
    uint8_t end[BOUND_KEY_BYTES];
    size_t end_length = cn_after_prefix(list->prefix, end);
    struct source *source = mem_calloc(1, sizeof *source);
    source->chain = chain;
    /* A walk over all objects of a bucket can be compared with their number. */
    source->is_all = !list->uploads && list->snapshot == 0 && list->prefix.length == 0 &&
                     list->start_after.length == 0 && chain->counts_id != 0;
    if (merge->view != NULL) {
        merge->view->cut = chain->cut;
        merge->view->losses = &chain->losses;
    }
    chain->are_counts_assumed = source->is_all && assume_counts(merge, source);
    if (source->is_all && !chain->are_counts_assumed)
        open_counted_rows(merge, source, end, end_length);
    else
        open_rows(merge, source, end, end_length);
    if (advance(merge, source))
        push(merge, source);
    else
        free_source(merge, source);
}

size_t cn_group_length(const struct wire_list *list, struct slice name)
{
    if (list->delimiter.length == 0)
        return 0;
    for (size_t at = list->prefix.length; at + list->delimiter.length <= name.length; at++)
        if (memcmp(name.data + at, list->delimiter.data, list->delimiter.length) == 0)
            return at + list->delimiter.length;
    return 0;
}

/* What the item tells of its row; names and metadata still point there. */
static bool read_row(const struct cn_merge *merge, const struct source *source,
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
static bool is_wanted(const struct cn_merge *merge, struct slice shown, bool is_group)
{
    const struct wire_list *list = merge->list;
    int order = slice_compare(shown, list->start_after);
    if (order != 0 || is_group || !is_after_id(list))
        return order > 0;
    return id128_compare(merge->heap[0]->id, list->after_id) > 0;
}

/* Takes the least name: an item, a group, or something to leave out. False: no room for one more,
 * by number or by bytes: a reply has to fit one message. */
static bool take_top(struct cn_merge *merge)
{
    struct cn_list_task *task = merge->task;
    uint32_t *count = &task->listed.items_count;
    struct source *top = merge->heap[0];
    if (is_folded(merge, top)) {
        skip_top(merge);
        return true;
    }
    size_t group = cn_group_length(merge->list, top->name);
    struct slice shown = group > 0 ? slice_of(top->name.data, group) : top->name;
    if (is_wanted(merge, shown, group > 0)) {
        struct wire_list_item item = {.key = shown};
        if (group == 0 && !read_row(merge, top, &item)) {
            cn_list_task_damaged(task, top->chain, ERR_CORRUPT);
            return true;
        }
        size_t bytes = ITEM_BYTES + item.key.length + item.meta.length + item.source_id.length;
        if (*count == task->limit || (bytes > merge->bytes_left && *count > 0))
            return false;
        merge->bytes_left -= bytes < merge->bytes_left ? bytes : merge->bytes_left;
        item.key = cn_list_task_keep(task, item.key);
        item.meta = cn_list_task_keep(task, item.meta);
        item.source_id = cn_list_task_keep(task, item.source_id);
        task->items[(*count)++] = item;
    }
    if (group > 0)
        merge->skip_length = cn_after_prefix(shown, merge->skip);
    if (group > 0 && merge->skip_length > 0)
        skip_top(merge);
    else
        reorder(merge, advance(merge, top));
    return true;
}

static bool has_next(const struct cn_merge *merge)
{
    if (merge->count == 0 || merge->task->err != ERR_OK || merge->task->listed.truncated)
        return false;
    return merge->view == NULL || merge->view->stopped_at.length == 0 ||
           slice_compare(merge->heap[0]->name, cn_name_slice(&merge->view->stopped_at)) < 0;
}

uint32_t cn_merge_step(struct cn_merge *merge)
{
    if (!has_next(merge))
        return 0;
    merge->work = 0;
    merge->task->listed.truncated = !take_top(merge);
    return merge->work > 0 ? merge->work : 1;
}

struct slice cn_merge_stopped_at(const struct cn_merge *merge)
{
    if (merge->view == NULL || merge->view->stopped_at.length == 0)
        return slice_of(NULL, 0);
    struct slice stopped_at = cn_name_slice(&merge->view->stopped_at);
    struct slice folded = slice_of(merge->skip, merge->skip_length);
    return slice_compare(folded, stopped_at) > 0 ? folded : stopped_at;
}

struct cn_merge *cn_merge_new(struct cn_list_task *task, const struct kv *kv, struct slice first,
                              bool rereads_counts)
{
    struct cn_merge *merge = mem_calloc(1, sizeof *merge);
    merge->task = task;
    merge->list = &task->message.u.list;
    merge->store = merge->kv = kv;
    merge->rereads_counts = rereads_counts;
    merge->credit = CREDIT_LOST;
    merge->heap = mem_calloc(task->chains_count, sizeof(struct source *));
    size_t used = REPLY_BYTES + (size_t)task->chains_count * CHAIN_AT_BYTES;
    if (merge->list->is_partial)
        used += (size_t)WIRE_LOST_RANGES_MAX * (ITEM_BYTES + 2 * BOUND_KEY_BYTES);
    merge->bytes_left = used < BOUND_FRAME_HEADER_BYTES ? BOUND_FRAME_HEADER_BYTES - used : 0;
    if (merge->list->snapshot != 0) {
        merge->view = mem_alloc(sizeof *merge->view);
        cn_snapshot_view_init(merge->view, kv, first, task->chains_count);
        merge->kv = &merge->view->kv;
    }
    return merge;
}

void cn_merge_free(struct cn_merge *merge)
{
    if (merge == NULL)
        return;
    while (merge->count > 0)
        free_source(merge, merge->heap[--merge->count]);
    mem_free(merge->heap);
    mem_free(merge->view);
    mem_free(merge);
}
