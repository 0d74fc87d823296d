#include "chainnode/salvage/view.h"

#include <stdlib.h>

#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/replica/structs.h"
#include "placement/placement.h"
#include "wire/version_id.h"

uint32_t salvage_chain_of(const struct salvage_cluster *cluster, uint64_t bucket, struct slice key,
                          uint32_t otherwise)
{
    uint32_t founded = cluster->catalog.chains_founded;
    return founded == 0 ? otherwise : pl_chain(bucket, key, founded, cluster->chain_count);
}

/* ---- ranking ---- */

static void add_replicas(struct salvage_view *view, uint32_t chain)
{
    uint32_t founded = view->cluster->catalog.chains_founded;
    for (struct salvage_replica *replica = map_get(&view->cluster->replicas, chain);
         replica != NULL; replica = replica->next) {
        const struct cn_lineage *lineage = &replica->lineage;
        salvage_replica_open(replica);
        salvage_replica_locate(replica, &view->cluster->id);
        view->ranks = mem_realloc(view->ranks, (view->count + 1) * sizeof *view->ranks);
        view->ranks[view->count++] = (struct salvage_rank){
            .replica = replica,
            .has_keys = !salvage_replica_is_set_aside(replica) &&
                        (chain == view->chain ||
                         (lineage->is_known &&
                          pl_split_ancestor(founded, view->chain, lineage->splits) == chain)),
        };
    }
}

static bool is_serviceable(const struct salvage_view *view, const struct salvage_replica *replica)
{
    return replica->number == view->chain && replica->row.is_complete && !replica->row.is_syncing &&
           !replica->store->is_retired;
}

/* `epoch` is the newest that any replica has served in. A disk with an earlier incarnation than the
 * configuration names is an older copy of the member's. */
static bool is_member(const struct salvage_view *view, const struct salvage_replica *replica,
                      uint64_t epoch)
{
    const struct salvage_config *config = view->config;
    const struct salvage_store *store = replica->store;
    if (config == NULL || config->epoch < epoch)
        return replica->row.epoch == epoch;
    for (uint32_t i = 0; i < config->members_count; i++)
        if (config->members[i].node == store->node)
            return config->members[i].incarnation <= store->incarnation;
    return store->node == 0 && replica->row.epoch == config->epoch;
}

static void mark_members(struct salvage_view *view)
{
    uint64_t epoch = 0;
    for (size_t i = 0; i < view->count; i++) {
        const struct salvage_replica *replica = view->ranks[i].replica;
        if (is_serviceable(view, replica) && replica->row.epoch > epoch)
            epoch = replica->row.epoch;
        if (replica->number == view->chain && replica->position.epoch > epoch)
            epoch = replica->position.epoch;
    }
    for (size_t i = 0; i < view->count; i++) {
        const struct salvage_replica *replica = view->ranks[i].replica;
        view->ranks[i].is_current = is_serviceable(view, replica) && replica->is_log_intact &&
                                    is_member(view, replica, epoch);
    }
}

/* A replica that has left is as good as a member at the same position. */
static void mark_equals(struct salvage_view *view)
{
    for (size_t i = 0; i < view->count; i++) {
        struct salvage_rank *rank = &view->ranks[i];
        for (size_t j = 0; j < view->count && rank->has_keys && !rank->is_current; j++)
            rank->is_current =
                view->ranks[j].is_current &&
                origin_compare(view->ranks[j].replica->position, rank->replica->position) == 0;
    }
}

/* Members come first because a former head may have entries that the chain has dropped. */
static int compare_standing(const struct salvage_rank *a, const struct salvage_rank *b)
{
    int order = salvage_replica_is_set_aside(a->replica) - salvage_replica_is_set_aside(b->replica);
    if (order == 0)
        order = b->has_keys - a->has_keys;
    if (order == 0)
        order = b->is_current - a->is_current;
    return order != 0 ? order : origin_compare(b->replica->position, a->replica->position);
}

static int compare_ranks(const void *left, const void *right)
{
    const struct salvage_rank *a = left;
    const struct salvage_rank *b = right;
    int order = compare_standing(a, b);
    return order != 0 ? order : (int)(a->replica->store - b->replica->store);
}

/* Verifies the replica at `rank`. A confirmed one of the same standing takes its place: known
 * damage explains a wrong checksum, but need not be all that is wrong. */
static void prefer_confirmed(struct salvage_view *view, struct salvage_rank *rank)
{
    const struct salvage_rank *end = view->ranks + view->count;
    for (struct salvage_rank *at = rank; at < end && compare_standing(rank, at) == 0; at++) {
        salvage_replica_verify(at->replica, &view->cluster->id);
        if (at->replica->is_confirmed) {
            struct salvage_rank confirmed = *at;
            *at = *rank;
            *rank = confirmed;
            return;
        }
    }
}

void salvage_view_open(struct salvage_view *view, struct salvage_cluster *cluster, uint32_t chain)
{
    uint32_t founded = cluster->catalog.chains_founded;
    *view = (struct salvage_view){
        .cluster = cluster, .chain = chain, .config = map_get(&cluster->catalog.configs, chain)};
    add_replicas(view, chain);
    for (uint32_t at = chain; founded != 0 && at >= founded;) {
        at = pl_split_parent(founded, at);
        add_replicas(view, at);
    }
    mark_members(view);
    mark_equals(view);
    if (view->count > 0)
        qsort(view->ranks, view->count, sizeof *view->ranks, compare_ranks);
    for (bool is_decided = false; !is_decided && view->consulted < view->count; view->consulted++) {
        struct salvage_rank *rank = &view->ranks[view->consulted];
        if (salvage_replica_is_set_aside(rank->replica))
            break;
        prefer_confirmed(view, rank);
        const struct salvage_replica *replica = rank->replica;
        is_decided = rank->has_keys && replica->is_trusted && replica->unreadable.count == 0 &&
                     replica->lacking.count == 0;
    }
}

void salvage_view_close(struct salvage_view *view)
{
    for (size_t i = 0; i < view->count; i++)
        salvage_replica_close(view->ranks[i].replica);
    mem_free(view->ranks);
    salvage_overlay_release(&view->resolved);
}

/* ---- one key ---- */

static struct origin version_of(const struct buf *record)
{
    struct cn_object_row row = {0};
    if (record != NULL)
        (void)cn_object_row_decode(buf_slice(record), &row);
    return row.version;
}

static struct buf *record_at(const struct salvage_cursor *cursor, struct slice key)
{
    bool is_there = cursor->record != NULL && slice_equal(cn_key_slice(&cursor->key), key);
    return is_there ? buf_ref(cursor->record) : NULL;
}

/* `cursors` is NULL, or has one for each consulted replica that is at the key or behind it. */
static struct salvage_answer decide(struct salvage_view *view, struct slice key,
                                    const struct salvage_cursor *cursors)
{
    const struct salvage_change *change = salvage_overlay_find(&view->resolved, key);
    if (change != NULL)
        return (struct salvage_answer){buf_ref(change->record), change->is_certain};
    struct buf *newest = NULL;
    for (size_t i = 0; i < view->consulted; i++) {
        const struct salvage_rank *rank = &view->ranks[i];
        struct salvage_replica *replica = rank->replica;
        struct buf *record;
        change = salvage_overlay_find(&replica->log, key);
        if (change != NULL)
            record = buf_ref(change->record);
        else
            record =
                cursors != NULL ? record_at(&cursors[i], key) : salvage_replica_get(replica, key);
        if (rank->has_keys &&
            (change != NULL || salvage_replica_knows(replica, key, record != NULL))) {
            if (origin_compare(version_of(newest), replica->position) > 0 &&
                origin_compare(version_of(newest), version_of(record)) > 0) {
                buf_unref(record);
                break;
            }
            buf_unref(newest);
            return (struct salvage_answer){record, rank->is_current};
        }
        bool is_newer = origin_compare(version_of(record), version_of(newest)) > 0;
        buf_unref(is_newer ? newest : record);
        newest = is_newer ? record : newest;
    }
    return (struct salvage_answer){newest, false};
}

struct salvage_answer salvage_view_get(struct salvage_view *view, const struct cn_key *key)
{
    return decide(view, cn_key_slice(key), NULL);
}

/* ---- walks ---- */

static void lower_to_change(const struct salvage_overlay *overlay, struct slice from,
                            struct slice *least)
{
    const struct salvage_change *change = salvage_overlay_from(overlay, from);
    if (change != NULL && slice_compare(buf_slice(change->key), *least) < 0)
        *least = buf_slice(change->key);
}

/* The lowest key in [from, end) that any source has; `end` if there is none. */
static struct slice next_key(const struct salvage_view *view, struct salvage_cursor *cursors,
                             struct slice from, struct slice end)
{
    struct slice least = end;
    lower_to_change(&view->resolved, from, &least);
    for (size_t i = 0; i < view->consulted; i++) {
        struct salvage_cursor *cursor = &cursors[i];
        if (cursor->record != NULL && slice_compare(cn_key_slice(&cursor->key), from) < 0)
            salvage_cursor_next(cursor);
        if (cursor->record != NULL && slice_compare(cn_key_slice(&cursor->key), least) < 0)
            least = cn_key_slice(&cursor->key);
        lower_to_change(&cursor->replica->log, from, &least);
    }
    return least;
}

bool salvage_view_walk(struct salvage_view *view, const struct cn_key *from,
                       const struct cn_key *to, salvage_visit_fn *visit, void *context)
{
    struct salvage_cursor *cursors = mem_calloc(view->consulted + 1, sizeof *cursors);
    for (size_t i = 0; i < view->consulted; i++)
        salvage_cursor_open(&cursors[i], view->ranks[i].replica, from, to);
    uint8_t bytes[CN_KEY_BYTES_MAX + 1];
    struct slice key = next_key(view, cursors, cn_key_slice(from), cn_key_slice(to));
    bool goes_on = true;
    while (goes_on && !slice_equal(key, cn_key_slice(to))) {
        memcpy(bytes, key.data, key.length);
        bytes[key.length] = 0;
        key.data = bytes;
        struct salvage_answer answer = decide(view, key, cursors);
        goes_on = answer.record == NULL || visit(context, key, &answer);
        buf_unref(answer.record);
        key = next_key(view, cursors, slice_of(bytes, key.length + 1), cn_key_slice(to));
    }
    for (size_t i = 0; i < view->consulted; i++)
        salvage_cursor_close(&cursors[i]);
    mem_free(cursors);
    return goes_on;
}

bool salvage_view_walk_replica(struct salvage_view *view, size_t rank, salvage_visit_fn *visit,
                               void *context)
{
    struct salvage_rank only = {.replica = view->ranks[rank].replica, .has_keys = true};
    struct salvage_view alone = {
        .cluster = view->cluster, .chain = view->chain, .ranks = &only, .count = 1, .consulted = 1};
    struct cn_key from = cn_key_chain(0);
    struct cn_key to = cn_key_chain(1);
    return salvage_view_walk(&alone, &from, &to, visit, context);
}

struct newest {
    struct salvage_answer answer;
    struct origin made;
};

/* The null version comes first, then the others from the newest on. */
static bool take_newest(void *context, struct slice key, const struct salvage_answer *answer)
{
    struct newest *newest = context;
    struct cn_object_row row = {0};
    (void)key;
    (void)cn_object_row_decode(buf_slice(answer->record), &row);
    if (origin_compare(row.made, newest->made) > 0) {
        buf_unref(newest->answer.record);
        *newest = (struct newest){{buf_ref(answer->record), answer->is_certain}, row.made};
    }
    return (row.kind & CN_VERSION_NULL) != 0;
}

struct salvage_answer salvage_view_newest(struct salvage_view *view, uint64_t bucket,
                                          struct slice key)
{
    struct cn_key from = cn_key_version(0, bucket, key, WIRE_ID_NULL);
    struct cn_key to = cn_key_versions_end(0, bucket, key);
    struct newest newest = {0};
    (void)salvage_view_walk(view, &from, &to, take_newest, &newest);
    return newest.answer;
}

/* ---- what no current replica knows ---- */

static void add_overlaps(const struct cn_gaps *left, const struct cn_gaps *right,
                         struct cn_gaps *both)
{
    for (uint32_t i = 0; i < left->count; i++) {
        for (uint32_t j = 0; j < right->count; j++) {
            struct slice from = buf_slice(left->items[i].from);
            struct slice to = buf_slice(left->items[i].to);
            if (slice_compare(buf_slice(right->items[j].from), from) > 0)
                from = buf_slice(right->items[j].from);
            if (slice_compare(buf_slice(right->items[j].to), to) < 0)
                to = buf_slice(right->items[j].to);
            if (slice_compare(from, to) < 0)
                cn_gaps_add(both, CN_FAMILY_OBJECTS, from, to, true);
        }
    }
}

static int compare_gaps(const void *left, const void *right)
{
    return slice_compare(buf_slice(((const struct cn_gap *)left)->from),
                         buf_slice(((const struct cn_gap *)right)->from));
}

static void join_gaps(struct cn_gaps *gaps)
{
    uint32_t count = 0;
    if (gaps->count > 0)
        qsort(gaps->items, gaps->count, sizeof *gaps->items, compare_gaps);
    for (uint32_t i = 0; i < gaps->count; i++) {
        struct cn_gap gap = gaps->items[i];
        struct cn_gap *last = count == 0 ? NULL : &gaps->items[count - 1];
        if (last == NULL || slice_compare(buf_slice(last->to), buf_slice(gap.from)) < 0) {
            gaps->items[count++] = gap;
            continue;
        }
        bool is_longer = slice_compare(buf_slice(gap.to), buf_slice(last->to)) > 0;
        buf_unref(gap.from);
        buf_unref(is_longer ? last->to : gap.to);
        last->to = is_longer ? gap.to : last->to;
    }
    gaps->count = count;
}

bool salvage_view_gaps(const struct salvage_view *view, struct cn_gaps *ret_gaps)
{
    struct cn_key first = cn_key_chain(0);
    struct cn_key end = cn_key_chain(1);
    bool is_bounded = false;
    *ret_gaps = (struct cn_gaps){0};
    cn_gaps_add(ret_gaps, CN_FAMILY_OBJECTS, cn_key_slice(&first), cn_key_slice(&end), true);
    for (size_t i = 0; i < view->consulted; i++) {
        const struct salvage_replica *replica = view->ranks[i].replica;
        if (!view->ranks[i].is_current || !replica->is_trusted)
            continue;
        struct cn_gaps both = {0};
        add_overlaps(ret_gaps, &replica->unreadable, &both);
        add_overlaps(ret_gaps, &replica->lacking, &both);
        join_gaps(&both);
        cn_gaps_release(ret_gaps);
        *ret_gaps = both;
        is_bounded = true;
    }
    if (!is_bounded)
        cn_gaps_release(ret_gaps);
    return is_bounded;
}
