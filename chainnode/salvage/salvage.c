#include "chainnode/salvage/salvage.h"

#include <limits.h>

#include "base/generic/owning_map.h"
#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/salvage/offers.h"
#include "chainnode/salvage/intents.h"
#include "placement/placement.h"
#include "wire/restarts.h"

enum { BUCKET_OFFSET = 4, NAME_OFFSET = 12 };

/* ---- the cluster ---- */

void salvage_cluster_open(struct salvage_cluster *cluster, const struct uuid *id,
                          const struct salvage_store *stores, size_t count)
{
    *cluster = (struct salvage_cluster){.id = *id, .stores = stores, .store_count = count};
    salvage_catalog_load(&cluster->catalog, stores, count);
    cluster->chain_count = cluster->catalog.chain_count;
    cluster->is_count_known = cluster->catalog.version != 0;
    for (size_t i = 0; i < count; i++)
        salvage_replicas_find(&stores[i], &cluster->replicas);
    /* A child chain has no effect before it is activated (R50), and no lineage either. */
    size_t cursor = 0;
    const struct salvage_replica *replica;
    while ((replica = map_next(&cluster->replicas, &cursor, NULL)) != NULL)
        for (; replica != NULL; replica = replica->next)
            if (replica->chain >= cluster->chain_count &&
                (cluster->catalog.version == 0 || replica->lineage.is_known))
                cluster->chain_count = replica->chain + 1;
}

void salvage_cluster_close(struct salvage_cluster *cluster)
{
    map_free_values(&cluster->holders);
    salvage_replicas_free(&cluster->replicas);
    salvage_catalog_release(&cluster->catalog);
}

void salvage_cluster_expect(struct salvage_cluster *cluster, uint32_t chain_count)
{
    if (cluster->is_count_known || chain_count == 0 || chain_count > BOUND_CHAINS)
        return;
    cluster->is_count_known = true;
    if (chain_count > cluster->chain_count)
        cluster->chain_count = chain_count;
}

void salvage_cluster_gaps(const struct salvage_cluster *cluster,
                          const struct salvage_visitor *visitor)
{
    struct salvage_gap gap = {.chain = SALVAGE_NO_CHAIN};
    gap.reason = "no directory has the cluster map, so whole chains may be missing unnoticed";
    if (!cluster->is_count_known)
        visitor->gap(visitor->context, &gap);
    gap.reason = "no directory has an intact list of the snapshots";
    if (visitor->wants_snapshots && cluster->catalog.intact_version == 0)
        visitor->gap(visitor->context, &gap);
}

/* ---- objects ---- */

struct walk {
    struct salvage_view view;
    const struct salvage_visitor *visitor;
    bool is_ended;
    struct cn_key last_key; /* of the key whose versions are being passed */
    struct origin shown;    /* the entry that made the version which that key shows */
};

static struct salvage_bucket *bucket_of(struct walk *walk, uint64_t id)
{
    return salvage_catalog_bucket(&walk->view.cluster->catalog, id);
}

static struct origin made_of(const struct cn_object_state *state)
{
    return state->kind != 0 ? state->made : state->version;
}

/* False: the record is a delete marker, or belongs to another chain or to a deleted bucket. */
static bool object_of(struct walk *walk, uint64_t bucket_id, struct slice name,
                      const struct salvage_answer *answer, struct salvage_object *ret_object)
{
    struct salvage_view *view = &walk->view;
    if (cn_space_of(bucket_id) != CN_SPACE_OBJECTS || name.length > BOUND_KEY_BYTES ||
        salvage_chain_of(view->cluster, bucket_id, name, view->chain) != view->chain)
        return false;
    const struct salvage_bucket *bucket = bucket_of(walk, bucket_id);
    *ret_object = (struct salvage_object){.bucket = bucket->name,
                                          .key = name,
                                          .may_be_outdated = !answer->is_certain,
                                          .view = view,
                                          .bucket_id = bucket_id};
    if ((answer->is_certain || !bucket->is_deleted) && answer->record != NULL &&
        cn_object_state_of_row(buf_ref(answer->record), &ret_object->state) &&
        (ret_object->state.kind & CN_VERSION_MARKER) == 0)
        return true;
    cn_object_state_release(&ret_object->state);
    return false;
}

static void emit(struct walk *walk, struct salvage_object *object, enum salvage_kind kind,
                 const char *snapshot)
{
    object->kind = kind;
    object->snapshot = snapshot;
    walk->is_ended = walk->is_ended || !walk->visitor->object(walk->visitor->context, object);
}

/* R90. `ended` is CN_ENDED_LAST for a record that is not a kept one. */
static void emit_in_snapshots(struct walk *walk, struct salvage_object *object,
                              enum salvage_kind kind, struct origin ended)
{
    const struct salvage_snapshot *snapshot = bucket_of(walk, object->bucket_id)->snapshots;
    for (; snapshot != NULL && walk->visitor->wants_snapshots; snapshot = snapshot->next)
        if (origin_compare(object->state.version, snapshot->cut) <= 0 &&
            origin_compare(snapshot->cut, ended) < 0)
            emit(walk, object, kind, snapshot->name);
}

static bool stop_at_first(void *context, struct slice key, const struct salvage_answer *answer)
{
    (void)context;
    (void)key;
    (void)answer;
    return false;
}

/* Whether the snapshot may show the lost record of this key: no kept one has outlasted its cut. */
static bool may_show_lost(struct walk *walk, const struct salvage_snapshot *snapshot,
                          const struct cn_key *key)
{
    if (!walk->visitor->wants_snapshots || origin_is_none(snapshot->cut))
        return false;
    struct origin after = {snapshot->cut.epoch, snapshot->cut.lsn + 1};
    struct cn_key from = cn_key_kept(cn_key_slice(key), after);
    struct cn_key to = cn_key_kept(cn_key_slice(key), CN_ENDED_LAST);
    return salvage_view_walk(&walk->view, &from, &to, stop_at_first, NULL);
}

static void emit_stand_in(struct walk *walk, struct salvage_object *object,
                          const struct cn_key *key)
{
    emit(walk, object, SALVAGE_CURRENT, NULL);
    const struct salvage_snapshot *snapshot = bucket_of(walk, object->bucket_id)->snapshots;
    for (; snapshot != NULL; snapshot = snapshot->next)
        if (origin_compare(made_of(&object->state), snapshot->cut) <= 0 &&
            may_show_lost(walk, snapshot, key))
            emit(walk, object, SALVAGE_CURRENT, snapshot->name);
}

/* At the first version of a key. If the key's own record is lost, its newest version stands in. */
static void enter_versions(struct walk *walk, const struct cn_object_key *name)
{
    struct cn_key key = cn_key_object(0, name->bucket, name->name);
    if (slice_equal(cn_key_slice(&key), cn_key_slice(&walk->last_key)))
        return;
    walk->last_key = key;
    walk->shown = (struct origin){0};
    struct salvage_answer shown = salvage_view_get(&walk->view, &key);
    bool is_lost = shown.record == NULL && !shown.is_certain &&
                   salvage_overlay_find(&walk->view.resolved, cn_key_slice(&key)) == NULL;
    if (is_lost)
        shown.record = salvage_view_newest(&walk->view, name->bucket, name->name).record;
    struct salvage_object object;
    if (object_of(walk, name->bucket, name->name, &shown, &object)) {
        walk->shown = made_of(&object.state);
        object.record_key = cn_key_slice(&key);
        if (is_lost)
            emit_stand_in(walk, &object, &key);
        cn_object_state_release(&object.state);
    }
    buf_unref(shown.record);
}

static bool visit_record(void *context, struct slice key, const struct salvage_answer *answer)
{
    struct walk *walk = context;
    struct cn_object_key name;
    struct salvage_object object;
    if (!cn_object_key_decode(key, &name) ||
        !object_of(walk, name.bucket, name.name, answer, &object))
        return true;
    object.record_key = key;
    object.id = name.id;
    if (!origin_is_none(name.ended)) {
        if (!name.is_version || walk->visitor->wants_versions)
            emit_in_snapshots(walk, &object, name.is_version ? SALVAGE_VERSION : SALVAGE_CURRENT,
                              name.ended);
    } else if (!name.is_version) {
        emit(walk, &object, SALVAGE_CURRENT, NULL);
        emit_in_snapshots(walk, &object, SALVAGE_CURRENT, CN_ENDED_LAST);
    } else {
        enter_versions(walk, &name);
        if (walk->visitor->wants_versions && origin_compare(object.state.made, walk->shown) != 0)
            emit(walk, &object, SALVAGE_VERSION, NULL);
    }
    cn_object_state_release(&object.state);
    return !walk->is_ended;
}

/* The records of the buckets from `first` on, in one space. */
static void walk_space(struct walk *walk, uint64_t first)
{
    uint64_t end = first + ((uint64_t)1 << CN_SPACE_SHIFT);
    struct cn_key from = cn_key_object(0, first, slice_of(NULL, 0));
    struct cn_key to = end == 0 ? cn_key_chain(1) : cn_key_object(0, end, slice_of(NULL, 0));
    if (!walk->is_ended)
        (void)salvage_view_walk(&walk->view, &from, &to, visit_record, walk);
}

/* ---- what restarts have lost (R62) ---- */

static bool is_in_chain(struct walk *walk, const struct salvage_object *object)
{
    struct cn_key keys[] = {cn_key_object(0, object->bucket_id, object->key),
                            cn_key_version(0, object->bucket_id, object->key, object->id)};
    bool is_there = false;
    for (size_t i = 0; i < ARRAY_COUNT(keys) && !is_there; i++) {
        struct cn_object_state state = {0};
        struct buf *record = salvage_view_get(&walk->view, &keys[i]).record;
        is_there = record != NULL && cn_object_state_of_row(record, &state) &&
                   origin_compare(made_of(&state), object->id) == 0;
        cn_object_state_release(&state);
    }
    return is_there;
}

static bool offer_set_aside(struct walk *walk, uint64_t bucket, struct slice name, struct slice key,
                            struct buf *record)
{
    struct salvage_object object;
    if (!object_of(walk, bucket, name, &(struct salvage_answer){record, true}, &object))
        return true;
    object.record_key = key;
    object.id = made_of(&object.state);
    if (!is_in_chain(walk, &object))
        emit(walk, &object, SALVAGE_SET_ASIDE, NULL);
    cn_object_state_release(&object.state);
    return !walk->is_ended;
}

static bool visit_set_aside(void *context, struct slice key, const struct salvage_answer *answer)
{
    struct cn_multi_key name;
    return !cn_multi_key_decode(key, &name) ||
           offer_set_aside(context, name.bucket, name.name, key, answer->record);
}

/* What `recover` would get, if the replica has missed a restart. It may be a preserved copy, or a
 * parent with leftovers. False: it has missed none, or all of it could be read. */
static bool walk_stale(struct walk *walk, const struct salvage_rank *rank)
{
    const struct salvage_config *config = walk->view.config;
    const struct salvage_replica *replica = rank->replica;
    uint64_t known =
        replica->lineage.is_known ? replica->lineage.restart_epoch : replica->row.epoch;
    if (config == NULL || rank->is_current)
        return false;
    struct wire_restart missed =
        wire_restarts_after(config->restarts, config->restarts_count, rank->has_keys ? known : 0);
    if (!wire_may_be_ahead(missed, replica->position, replica->row.is_syncing || !rank->has_keys))
        return false;
    const struct salvage_cluster *cluster = walk->view.cluster;
    uint32_t founded = cluster->catalog.chains_founded;
    const struct cn_offer_terms terms = {
        .chain = walk->view.chain,
        .splits = pl_splits(founded, cluster->chain_count, walk->view.chain),
        .chains_founded = founded,
        .kept = missed.position};
    struct cn_offers *offers = cn_offers_new(replica->store, replica->number, &terms);
    unsigned budget = UINT_MAX;
    for (struct cn_offer *offer; !walk->is_ended && (offer = cn_offers_next(offers, &budget));) {
        struct cn_key key = cn_key_object(0, offer->bucket, buf_slice(offer->name));
        if (offer->row.version.epoch < missed.epoch)
            (void)offer_set_aside(walk, offer->bucket, buf_slice(offer->name),
                                  offer->key != NULL ? buf_slice(offer->key) : cn_key_slice(&key),
                                  offer->record);
        budget = UINT_MAX;
    }
    bool is_damaged = cn_offers_are_damaged(offers);
    cn_offers_free(offers);
    return is_damaged;
}

static void report_gap(const struct walk *walk, struct salvage_gap gap)
{
    gap.chain = walk->view.chain;
    walk->visitor->gap(walk->visitor->context, &gap);
}

static void walk_set_aside(struct walk *walk, size_t index)
{
    const struct salvage_rank *rank = &walk->view.ranks[index];
    const struct salvage_replica *replica = rank->replica;
    if (replica->is_recovered)
        return;
    bool is_damaged;
    if (salvage_replica_is_set_aside(replica)) {
        (void)salvage_view_walk_replica(&walk->view, index, visit_set_aside, walk);
        is_damaged = replica->unreadable.count > 0 ||
                     cn_gaps_meet_chain(&replica->store->lost, CN_FAMILY_OBJECTS, replica->number);
    } else {
        is_damaged = walk_stale(walk, rank);
    }
    if (is_damaged)
        report_gap(walk,
                   (struct salvage_gap){.reason = "records of set-aside objects are unreadable"});
}

/* ---- transactions ---- */

static void doubt(void *context, const struct cn_txn_part *part,
                  const struct cn_object_state *value)
{
    struct walk *walk = context;
    if (part == NULL) {
        report_gap(walk, (struct salvage_gap){.reason = "the record of a transaction is corrupt"});
        return;
    }
    const char *bucket = bucket_of(walk, part->bucket)->name;
    walk->visitor->doubt(walk->visitor->context, bucket, part->key,
                         "a transaction may have changed it, and some of its records are lost");
    if (value == NULL)
        return;
    struct cn_key key = cn_key_object(0, part->bucket, part->key);
    struct salvage_object object = {.bucket = bucket,
                                    .key = part->key,
                                    .id = value->version,
                                    .state = *value,
                                    .view = &walk->view,
                                    .bucket_id = part->bucket,
                                    .record_key = cn_key_slice(&key)};
    object.state.payload = buf_ref(value->payload);
    emit(walk, &object, SALVAGE_SET_ASIDE, NULL);
    buf_unref(object.state.payload);
}

/* ---- snapshots ---- */

/* R90: a restart from an incomplete replica may have lost any record. */
static bool is_broken_after(const struct salvage_config *config, struct origin cut)
{
    for (uint32_t i = 0; config != NULL && i < config->restarts_count; i++)
        if (config->restarts[i].epoch > cut.epoch && origin_is_none(config->restarts[i].position))
            return true;
    return false;
}

static void find_cuts(struct walk *walk, struct salvage_bucket *bucket)
{
    struct cn_key key =
        cn_key_object(0, cn_in_space(CN_SPACE_CUTS, bucket->id), slice_of_text(CN_CUT_LIST_NAME));
    struct buf *record = salvage_view_get(&walk->view, &key).record;
    struct cn_object_state state = {0};
    struct cn_cut_list list;
    bool is_read = record != NULL && cn_object_state_of_row(record, &state) &&
                   !cn_object_state_is_corrupt(&state);
    (void)cn_cut_list_decode(buf_slice(is_read ? state.payload : NULL), &list);
    for (struct salvage_snapshot *at = bucket->snapshots; at != NULL; at = at->next) {
        struct salvage_gap gap = {.snapshot = at->name, .from.bucket = bucket->name};
        at->cut = cn_cut_list_find(&list, at->id);
        if (origin_is_none(at->cut))
            gap.reason = "no directory has this chain's share of the snapshot";
        else if (is_broken_after(walk->view.config, at->cut))
            gap.reason = "the chain has since been restarted from an incomplete replica";
        if (gap.reason != NULL)
            report_gap(walk, gap);
    }
    cn_cut_list_release(&list);
    cn_object_state_release(&state);
}

static void find_all_cuts(struct walk *walk)
{
    size_t cursor = 0;
    struct salvage_bucket *bucket;
    while ((bucket = map_next(&walk->view.cluster->catalog.buckets, &cursor, NULL)) != NULL)
        if (bucket->snapshots != NULL)
            find_cuts(walk, bucket);
}

/* ---- lost ranges ---- */

/* A bound of a gap within the space that begins at `first`. `name` has room for a key. */
static struct salvage_bound bound_of(struct walk *walk, uint64_t first, struct slice key,
                                     uint8_t *name)
{
    uint8_t head[NAME_OFFSET] = {0};
    memcpy(head, key.data, key.length < sizeof head ? key.length : sizeof head);
    uint64_t bucket = bytes_get_u64(head + BUCKET_OFFSET) - first;
    if (bytes_get_u32(head) != 0 || bucket == 0 || bucket >> CN_SPACE_SHIFT != 0)
        return (struct salvage_bound){0};
    /* In the keys of versions, the bytes of names are one higher and end at a zero. */
    size_t length = 0;
    for (size_t at = NAME_OFFSET;
         at < key.length && length < BOUND_KEY_BYTES && (first == 0 || key.data[at] != 0); at++)
        name[length++] = (uint8_t)(key.data[at] - (first == 0 ? 0 : 1));
    if (first == 0 && length > 0 && name[length - 1] == 0) /* the bound right after a key */
        length--;
    return (struct salvage_bound){bucket_of(walk, bucket)->name, slice_of(name, length)};
}

/* Whether the gap is that of one object's record. `ret_name` points into the gap. */
static bool is_one_object(const struct cn_gap *gap, struct cn_object_key *ret_name)
{
    struct slice from = buf_slice(gap->from);
    struct slice to = buf_slice(gap->to);
    return to.length == from.length + 1 && slice_starts_with(to, from) &&
           to.data[from.length] == 0 && from.length <= NAME_OFFSET + BOUND_KEY_BYTES &&
           cn_object_key_decode(from, ret_name) &&
           bytes_get_u64(from.data + BUCKET_OFFSET) >> CN_SPACE_SHIFT == 0;
}

/* Unless an older record, or the newest version, has stood in. */
static void report_name(struct walk *walk, const struct cn_object_key *name)
{
    struct salvage_view *view = &walk->view;
    struct cn_key key = cn_key_object(0, name->bucket, name->name);
    struct salvage_answer answer = salvage_view_get(view, &key);
    if (answer.record == NULL && !answer.is_certain)
        answer.record = salvage_view_newest(view, name->bucket, name->name).record;
    if (answer.record == NULL && !answer.is_certain &&
        salvage_chain_of(view->cluster, name->bucket, name->name, view->chain) == view->chain) {
        const struct salvage_visitor *visitor = walk->visitor;
        const struct salvage_bucket *bucket = bucket_of(walk, name->bucket);
        visitor->lost(visitor->context, bucket->name, NULL, name->name);
        for (const struct salvage_snapshot *at = bucket->snapshots; at != NULL; at = at->next)
            if (may_show_lost(walk, at, &key))
                visitor->lost(visitor->context, bucket->name, at->name, name->name);
    }
    buf_unref(answer.record);
}

/* The names that the best replica knows within larger ranges. */
static void report_names(struct walk *walk, const struct cn_gaps *reported)
{
    const struct cn_gaps *lacking = &walk->view.ranks[0].replica->lacking;
    for (uint32_t i = 0; i < lacking->count; i++) {
        struct cn_object_key name;
        struct cn_object_key alone;
        const struct cn_gap *range =
            cn_gaps_find(reported, CN_FAMILY_OBJECTS, buf_slice(lacking->items[i].from));
        if (range != NULL && !is_one_object(range, &alone) &&
            is_one_object(&lacking->items[i], &name))
            report_name(walk, &name);
    }
}

static void report_ranges(struct walk *walk, const struct cn_gaps *gaps, uint64_t first,
                          const char *reason)
{
    uint64_t last = first + ((uint64_t)1 << CN_SPACE_SHIFT) - 1;
    struct cn_key low = cn_key_object(0, first, slice_of(NULL, 0));
    struct cn_key high = cn_key_object(0, last, slice_of(NULL, 0));
    uint8_t names[2][BOUND_KEY_BYTES];
    for (uint32_t i = 0; i < gaps->count; i++) {
        struct slice from = buf_slice(gaps->items[i].from);
        struct slice to = buf_slice(gaps->items[i].to);
        if (slice_compare(from, cn_key_slice(&high)) >= 0 ||
            slice_compare(to, cn_key_slice(&low)) <= 0)
            continue;
        struct cn_object_key name;
        if (is_one_object(&gaps->items[i], &name)) {
            report_name(walk, &name);
            continue;
        }
        if (first != 0 && first != CN_SHADOW_BIT) { /* their keys say little to a person */
            report_gap(walk, (struct salvage_gap){.reason = reason});
            return;
        }
        report_gap(walk, (struct salvage_gap){.reason = reason,
                                              .from = bound_of(walk, first, from, names[0]),
                                              .to = bound_of(walk, first, to, names[1])});
    }
}

static const char *why_unbounded(const struct salvage_view *view)
{
    if (view->consulted == 0)
        return "no directory has a replica of this chain";
    for (size_t i = 0; i < view->consulted; i++) {
        const struct salvage_rank *rank = &view->ranks[i];
        if (rank->has_keys &&
            (!rank->replica->is_log_intact || !rank->replica->is_trusted || rank->is_current))
            return "its replicas here are damaged or incomplete, so any write may be missing";
    }
    return "its replicas here are stale, so later writes may be missing";
}

static void report_gaps(struct walk *walk)
{
    struct cn_gaps gaps;
    if (!salvage_view_gaps(&walk->view, &gaps)) {
        report_gap(walk, (struct salvage_gap){.reason = why_unbounded(&walk->view)});
        return;
    }
    report_ranges(walk, &gaps, 0, "records of objects are lost");
    report_names(walk, &gaps);
    report_ranges(walk, &gaps, CN_TXN_BUCKET, "records of unfinished transactions may be lost");
    if (walk->visitor->wants_versions)
        report_ranges(walk, &gaps, CN_SHADOW_BIT, "records of versions are lost");
    if (walk->visitor->wants_snapshots && walk->view.cluster->catalog.snapshots.count > 0)
        report_ranges(walk, &gaps, cn_kept_bucket(0), "records of snapshots are lost");
    cn_gaps_release(&gaps);
}

/* ---- a chain ---- */

static bool has_gaps(const struct salvage_view *view)
{
    struct cn_gaps gaps;
    bool has_some = !salvage_view_gaps(view, &gaps) || gaps.count > 0;
    cn_gaps_release(&gaps);
    return has_some;
}

bool salvage_chain(struct salvage_cluster *cluster, uint32_t chain,
                   const struct salvage_visitor *visitor)
{
    struct walk walk = {.visitor = visitor};
    salvage_view_open(&walk.view, cluster, chain);
    salvage_intents_resolve(&walk.view, doubt, &walk);
    if (visitor->wants_snapshots)
        find_all_cuts(&walk);
    walk_space(&walk, 0);
    if (visitor->wants_versions || has_gaps(&walk.view))
        walk_space(&walk, CN_SHADOW_BIT);
    if (visitor->wants_snapshots)
        walk_space(&walk, cn_kept_bucket(0));
    for (size_t i = 0; i < walk.view.count && !walk.is_ended; i++)
        walk_set_aside(&walk, i);
    if (!walk.is_ended)
        report_gaps(&walk);
    salvage_view_close(&walk.view);
    return !walk.is_ended;
}
