#include "tests/sim/deletion/deletions.h"

#include <string.h>

#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/types/spaces.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/coding/stripes.h"
#include "tests/sim/deletion/histories.h"
#include "tests/sim/deletion/leftovers.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/deletion/margin.h"
#include "tests/sim/deletion/preserved.h"

/* One batch that deletes something. */
struct trial {
    const struct sim_process *node;
    const struct kv_batch *batch;
    struct kv before;
    struct kv after;
    struct survey survey;
};

static struct {
    struct deletion_counts counts;
    /* The latest restart for which each replica has been searched for a lost history. */
    uint64_t searched[SIM_NODES_MAX + 1][SIM_CHAINS_MAX];
} all;

void deletions_init(struct world *world)
{
    orders_init(world);
    losses_init(world);
    histories_init();
    preserved_init();
}

uint64_t deletions_release(struct deletion_counts *sum)
{
    uint64_t count = 0;
    for (enum deletion_kind kind = 0; kind < DELETION_KINDS; kind++) {
        sum->judged[kind] += all.counts.judged[kind];
        count += all.counts.judged[kind];
    }
    sum->referenced += all.counts.referenced;
    memset(&all, 0, sizeof all);
    histories_release();
    leftovers_release();
    preserved_release();
    losses_release();
    orders_release();
    return count;
}

const char *deletion_kind_name(enum deletion_kind kind)
{
    static const char *const names[DELETION_KINDS] = {
        "stale-replica", "lost-object",   "set-aside-copy", "former-slot",
        "dead-attempt",  "deleted-group", "lost-history",   "lost-leftover"};
    return names[kind];
}

static void fail(const struct sim_process *node, const struct row *row, const char *what)
{
    struct text name;
    struct cn_chunk_name chunk;
    text_init(&name);
    if (cn_is_fragment_key(row->key) && row->family == CN_FAMILY_CHUNKS) {
        struct cn_fragment_name fragment = cn_fragment_name_of(row->key);
        text_append(&name, "slot %u of %s", fragment.slot, stripe_text(&fragment.stripe));
    } else if (row->family == CN_FAMILY_CHUNKS && cn_chunk_name_of(row->key, &chunk)) {
        text_append(&name, "chunk %u of upload %016llx in chain %u", chunk.index,
                    (unsigned long long)chunk.upload.low, chunk.chain);
    } else {
        text_append(&name, "the record ");
        text_append_escaped(&name, row->key);
    }
    world_fail(node->world, "%s deletes %s, %s", node->name, text_cstr(&name), what);
    text_release(&name);
}

static bool has_role(const struct sim_process *node, uint32_t chain)
{
    struct cn_chain_view view;
    return cn_core_view(sim_node_core(node), chain, &view) && view.role != CN_ROLE_NONE;
}

static bool has_key(const struct kv *kv, unsigned family, struct slice key)
{
    struct buf *value = NULL;
    bool is_there = kv_get(kv, family, key, &value) != ERR_OK || value != NULL;
    buf_unref(value);
    return is_there;
}

static bool is_released(const struct kv *kv, const struct row *row)
{
    struct cn_chunk_name chunk;
    if (row->family != CN_FAMILY_CHUNKS || !cn_chunk_name_of(row->key, &chunk))
        return false;
    struct cn_key purge = cn_key_upload(chunk.chain, chunk.upload);
    return has_key(kv, CN_FAMILY_PURGE, cn_key_slice(&purge));
}

static void note_margin(const struct trial *trial, const struct row *row, enum margin margin)
{
    all.counts.referenced += margin != MARGIN_NOT_NEEDED;
    if (margin == MARGIN_SHORT)
        fail(trial->node, row, "which is referenced and lacks its margin elsewhere");
}

/* ---- fragments ---- */

static const struct order *find_order(const struct trial *trial,
                                      const struct cn_fragment_name *name,
                                      enum deletion_kind *ret_kind)
{
    const struct wire_stripe *stripe = &name->stripe;
    const struct wire_retired slot = {WIRE_RETIRED_SLOT, stripe->group, name->slot, 0};
    const struct order *order = order_for_attempt(stripe);
    *ret_kind = DELETION_DEAD_ATTEMPT;
    if (order == NULL && (order = order_for_copy(trial->node, slot)) != NULL)
        *ret_kind = DELETION_FORMER_SLOT;
    if (order == NULL && (order = order_for_history(stripe)) != NULL)
        *ret_kind = DELETION_LOST_HISTORY;
    if (order == NULL && (order = order_for_group(stripe->group)) != NULL)
        *ret_kind = DELETION_DELETED_GROUP;
    return order;
}

static void judge_fragment(struct trial *trial, const struct row *row)
{
    struct cn_fragment_name name = cn_fragment_name_of(row->key);
    const struct stripe *stripe = stripe_find(&name.stripe);
    enum deletion_kind kind;
    const struct order *order = find_order(trial, &name, &kind);
    if (order == NULL) {
        fail(trial->node, row, "which no committed order names");
        return;
    }
    all.counts.judged[kind]++;
    if (!cn_fragment_is_intact(row->value, &name))
        return;
    trial->survey.slot = name.slot;
    const struct restart *restart = restart_after_stripe(&name.stripe);
    bool is_older = restart != NULL && order->proposed_us <= restart->until_us;
    if (kind == DELETION_DEAD_ATTEMPT && excused(EXCUSE_RESTART_AFTER_ORDER, is_older))
        return; /* the restart is a fault that came after the order (D124) */
    note_margin(trial, row, margin_of_stripe(&trial->survey, order, &stripe->stub));
    if (!is_older && survey_find_set_aside(&trial->survey, &stripe->stub) != 0 &&
        !survey_has_fragment(&trial->survey, order, &stripe->stub, name.slot))
        fail(trial->node, row, "which a set-aside copy needs");
}

/* ---- what restarts have lost ---- */

/* Also if it was never committed: the replica cannot know that. */
static bool is_ahead_of(const struct restart *restart, struct origin version)
{
    return version.epoch < restart->epoch && origin_compare(version, restart->position) > 0;
}

/* R102. What the replica itself has released, and what a deleted bucket had, a client gave up. */
static void search_only_chunks(const struct sim_process *node, const struct kv *kv, uint32_t chain)
{
    struct survey survey;
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    struct kv_scan chunks =
        kv_scan_begin(kv, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
    survey_init(&survey, node);
    survey.buckets = verify_leader_state(node->world);
    while (survey.buckets != NULL && kv_scan_next(&chunks)) {
        const struct row row = {CN_FAMILY_CHUNKS, chunks.key, chunks.value};
        struct cn_chunk_name name;
        if (cn_chunk_name_of(row.key, &name) && !is_released(kv, &row) &&
            survey_has_outdated_stub(&survey, chain, &row) && !survey_is_preserved(&survey, &row))
            fail(node, &row, "of which the chain has an outdated stub, and does not set it aside");
    }
    survey_release(&survey);
    (void)kv_scan_end(&chunks);
}

/* R62: before a replica that has missed restarts is overwritten or deleted, a preserved copy has to
 * offer the objects and chunks that the chain lacks after the latest one. */
static void search_lost_history(const struct sim_process *node, uint32_t chain,
                                const struct restart *own, const struct restart *latest)
{
    struct kv_memory *disk = disk_preview(sim_node_disk(node));
    struct kv kv = kv_memory_interface(disk);
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    struct kv_scan records =
        kv_scan_begin(&kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&records)) {
        struct cn_object_key name;
        struct cn_object_row object;
        if (!cn_object_key_decode(records.key, &name) ||
            cn_space_of(name.bucket) != CN_SPACE_OBJECTS ||
            !cn_object_row_decode(records.value, &object) ||
            (object.kind & CN_VERSION_SHOWN) != 0 ||
            !orders_has_record(chain, name.bucket, name.name) ||
            (!is_ahead_of(latest, object.version) &&
             !histories_have_lost(chain, object.version, own, latest)))
            continue;
        all.counts.judged[DELETION_LOST_OBJECT]++;
        if (!preserved_offers(node->id, name.bucket, name.name,
                              object.kind != 0 ? object.made : object.version))
            fail(node, &(struct row){CN_FAMILY_OBJECTS, records.key, records.value},
                 "which a restart has lost, and which no preserved copy offers");
    }
    (void)kv_scan_end(&records);
    search_only_chunks(node, &kv, chain);
    kv_memory_free(disk);
}

/* `since_us` is when the copy was given up. */
static void expect_no_lost_history(const struct sim_process *node, uint32_t chain,
                                   uint64_t since_us)
{
    uint64_t *searched = &all.searched[node->id][chain];
    const struct restart *latest = NULL;
    const struct restart *own = NULL;
    uint32_t cursor = 0;
    for (const struct restart *each; (each = restarts_next_of_chain(chain, &cursor)) != NULL;) {
        latest = each->until_us < since_us ? each : latest;
        own = each->epoch <= *searched || (each->nodes >> node->id & 1U) != 0 ? each : own;
    }
    if (latest == NULL || *searched >= latest->epoch)
        return;
    *searched = latest->epoch;
    for (uint32_t heir = chain + 1; heir < SIM_CHAINS_MAX; heir++)
        if (orders_will_split_off(chain, heir))
            all.searched[node->id][heir] = latest->epoch;
    if (latest->is_remembered && (latest->nodes >> node->id & 1U) == 0)
        search_lost_history(node, chain, own, latest);
}

static void watch_roles(const struct sim_process *node)
{
    for (uint32_t chain = 0; chain < SIM_CHAINS_MAX; chain++) {
        struct cn_chain_view view;
        if (restarts_epoch(chain) > all.searched[node->id][chain] &&
            cn_core_view(sim_node_core(node), chain, &view) && view.role != CN_ROLE_NONE &&
            view.epoch >= restarts_epoch(chain))
            expect_no_lost_history(node, chain, UINT64_MAX);
    }
}

/* ---- stale replicas ---- */

static bool read_state(const struct kv *kv, uint32_t chain, struct cn_state_row *ret_state)
{
    struct cn_key key = cn_key_state(chain);
    struct buf *value = NULL;
    (void)kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &value);
    bool is_there = value != NULL && cn_state_row_decode(buf_slice(value), ret_state);
    buf_unref(value);
    return is_there;
}

/* A replica without a role still applies its log (R62, R66), and purges what that has released. */
static bool follows_log(const struct trial *trial, uint32_t chain, const struct row *row)
{
    struct cn_state_row before;
    struct cn_state_row after;
    if (is_released(&trial->before, row))
        return true;
    return read_state(&trial->before, chain, &before) && read_state(&trial->after, chain, &after) &&
           origin_compare(after.committed, before.committed) > 0;
}

/* A child that a split has begun, and that never served here, is only a part of its parent. */
static bool is_unused_child(const struct trial *trial, uint32_t chain)
{
    struct cn_state_row state;
    if (orders_chain(chain) == NULL)
        return true;
    for (uint32_t older = 0; older < chain && !orders_had_role(trial->node, chain); older++)
        if (orders_is_ancestor(older, chain) && read_state(&trial->after, older, &state))
            return true;
    return false;
}

static bool has_no_position(const struct kv *kv, uint32_t chain)
{
    struct cn_state_row state;
    return read_state(kv, chain, &state) && state.is_syncing && origin_is_none(state.committed);
}

/* R62: before a node copies out a child's keys, it deletes what an interrupted copy or split has
 * left. Until the end that replica has no position. A placeholder (R59) has no bytes to compare. */
static bool is_copied_again(const struct trial *trial, uint32_t chain, const struct row *row)
{
    if (!has_no_position(&trial->before, chain))
        return false;
    bool is_placeholder =
        row->family == CN_FAMILY_CHUNKS && slice_equal(row->value, cn_chunk_placeholder());
    bool is_in_source = false;
    struct buf *key = buf_copy(row->key);
    for (uint32_t older = 0; older < chain && !is_in_source; older++) {
        struct buf *value = NULL;
        enum err err = ERR_OK;
        bytes_put_u32(key->data, older);
        if (orders_is_ancestor(older, chain) && !has_role(trial->node, older))
            err = kv_get(&trial->after, row->family, buf_slice(key), &value);
        is_in_source =
            value != NULL ? slice_equal(buf_slice(value), row->value)
                          : excused(EXCUSE_PLACEHOLDER_AGAIN, is_placeholder && err == ERR_CORRUPT);
        buf_unref(value);
    }
    buf_unref(key);
    return is_in_source;
}

/* A prepared child may be behind its parent's stale replica. If that one is complete and from
 * before the split, its log has deleted the rows that it lacks. */
static bool is_deleted_in_source(const struct trial *trial, uint32_t chain, const struct row *row)
{
    if (!has_no_position(&trial->before, chain) || !is_unused_child(trial, chain))
        return false;
    bool is_deleted = false;
    struct buf *key = buf_copy(row->key);
    for (uint32_t older = 0; older < chain && !is_deleted; older++) {
        struct cn_state_row state;
        struct cn_lineage lineage;
        bytes_put_u32(key->data, older);
        (void)cn_lineage_read(&trial->after, older, &lineage);
        is_deleted = lineage.is_known && orders_ancestor(chain, lineage.splits) == older &&
                     !has_role(trial->node, older) && read_state(&trial->after, older, &state) &&
                     state.is_complete && !state.is_syncing &&
                     !has_key(&trial->after, row->family, buf_slice(key));
    }
    buf_unref(key);
    return is_deleted;
}

static void judge_leftover(const struct trial *trial, uint32_t chain, const struct row *row)
{
    struct cn_state_row state = {0};
    (void)read_state(&trial->before, chain, &state);
    const struct deleted_record deleted = {trial->node, row, follows_log(trial, chain, row),
                                           state.committed.lsn};
    enum leftover verdict = leftovers_judge(&deleted);
    all.counts.judged[DELETION_LOST_LEFTOVER] += verdict != LEFTOVER_NOT_LOST;
    if (verdict == LEFTOVER_DESTROYED)
        fail(trial->node, row, "which a restart of the child has lost, and nobody has set aside");
}

static void judge_stale_row(struct trial *trial, const struct row *row)
{
    uint32_t chain = bytes_get_u32(row->key.data);
    if (chain < SIM_CHAINS_MAX && leftovers_may_be_lost(chain))
        judge_leftover(trial, chain, row);
    if (has_role(trial->node, chain) || follows_log(trial, chain, row))
        return;
    const struct order *order =
        order_for_copy(trial->node, (struct wire_retired){WIRE_RETIRED_REPLICA, chain, 0, 0});
    if (order == NULL) {
        if (!excused(EXCUSE_UNUSED_CHILD, is_unused_child(trial, chain)))
            fail(trial->node, row, "which no committed order names");
        return;
    }
    /* Replacing an unused child needs no order, and so no margin, at any feature level. */
    bool is_again = is_copied_again(trial, chain, row);
    if (is_again && order_is_implied(order) &&
        excused(EXCUSE_UNUSED_CHILD, is_unused_child(trial, chain)))
        return;
    all.counts.judged[DELETION_STALE_REPLICA]++;
    if (!excused(EXCUSE_COPIED_AGAIN, is_again) &&
        !excused(EXCUSE_DELETED_IN_PARENT, is_deleted_in_source(trial, chain, row)))
        expect_no_lost_history(trial->node, chain, order->proposed_us);
    note_margin(trial, row, margin_of_row(&trial->survey, order, row));
}

/* ---- a batch ---- */

static void judge_row(struct trial *trial, const struct row *row)
{
    if (has_key(&trial->after, row->family, row->key))
        return;
    if (row->family == CN_FAMILY_CHUNKS && cn_is_fragment_key(row->key))
        judge_fragment(trial, row);
    else
        judge_stale_row(trial, row);
}

/* A row that cannot be read is no loss. */
static void judge_op(struct trial *trial, const struct kv_op *op)
{
    if (op->kind != KV_OP_DELETE_RANGE) {
        struct buf *value = NULL;
        if (kv_get(&trial->before, op->family, op->key, &value) == ERR_OK && value != NULL)
            judge_row(trial, &(struct row){op->family, op->key, buf_slice(value)});
        buf_unref(value);
        return;
    }
    struct kv_scan rows = kv_scan_begin(&trial->before, op->family, op->key, op->value);
    do {
        while (kv_scan_next(&rows))
            judge_row(trial, &(struct row){op->family, rows.key, rows.value});
    } while (kv_iterator_pass_damaged(&trial->before, rows.iterator, &rows.key));
    (void)kv_scan_end(&rows);
}

/* What a replica or a joining replica deletes of its own keys is the other judges' matter. */
static bool is_to_be_judged(const struct sim_process *node, const struct kv_op *op)
{
    if (op->kind == KV_OP_PUT || (op->family != CN_FAMILY_OBJECTS &&
                                  op->family != CN_FAMILY_CHUNKS && op->family != CN_FAMILY_MULTI))
        return false;
    if (op->key.length < sizeof(uint32_t))
        return true;
    uint32_t chain = bytes_get_u32(op->key.data);
    struct cn_key end = cn_key_chain(chain + 1);
    bool leaves_chain = op->kind == KV_OP_DELETE_RANGE &&
                        (op->value.length == 0 || slice_compare(op->value, cn_key_slice(&end)) > 0);
    return leaves_chain || chain >= SIM_CHAINS_MAX || !has_role(node, chain) ||
           (op->family == CN_FAMILY_OBJECTS && leftovers_may_be_lost(chain));
}

void deletions_judge(const struct sim_process *node, const struct kv_batch *batch, uint64_t number)
{
    orders_observe_batch(node, batch, number);
    losses_observe_batch(node, batch, number);
    histories_observe_batch(node, batch);
    all.counts.judged[DELETION_SET_ASIDE_COPY] += preserved_observe(node);
    if (restarts_count() > 0) {
        watch_roles(node);
        leftovers_observe(node);
    }
    size_t first = 0;
    while (first < batch->count && !is_to_be_judged(node, &batch->ops[first]))
        first++;
    if (first == batch->count)
        return;
    struct kv_memory *before = disk_preview(sim_node_disk(node));
    struct kv_memory *after = kv_memory_clone(before);
    enum err err = kv_memory_apply(after, batch);
    PRE(err == ERR_OK);
    struct trial trial = {.node = node,
                          .batch = batch,
                          .before = kv_memory_interface(before),
                          .after = kv_memory_interface(after)};
    survey_init(&trial.survey, node);
    for (size_t i = first; i < batch->count && !node->world->failed; i++)
        if (is_to_be_judged(node, &batch->ops[i]))
            judge_op(&trial, &batch->ops[i]);
    survey_release(&trial.survey);
    kv_memory_free(after);
    kv_memory_free(before);
}
