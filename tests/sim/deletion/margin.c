#include "tests/sim/deletion/margin.h"

#include "base/hash.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/state/rows_log.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/coding/stripes.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/deletion/preserved.h"

void survey_init(struct survey *survey, const struct sim_process *node)
{
    *survey = (struct survey){.node = node};
    map_init(&survey->chunks);
}

void survey_release(struct survey *survey)
{
    for (uint32_t id = 1; id <= SIM_NODES_MAX; id++)
        kv_memory_free(survey->disks[id]);
    map_release(&survey->chunks);
}

/* ---- disks ---- */

/* The node that has the disk of node `id` at the moment. */
static const struct sim_process *node_with(const struct survey *survey, uint32_t id)
{
    const struct sim_process *node = process_find(survey->node->world, SIM_NODE, id);
    return process_find(survey->node->world, SIM_NODE, sim_node_identity(node));
}

static struct kv disk_of(struct survey *survey, uint32_t id)
{
    if (survey->disks[id] == NULL)
        survey->disks[id] = disk_preview(sim_node_disk(node_with(survey, id)));
    return kv_memory_interface(survey->disks[id]);
}

/* A disk that was taken out of the cluster is no margin. */
static bool counts(const struct survey *survey, uint32_t id)
{
    const struct sim_process *node = process_find(survey->node->world, SIM_NODE, id);
    return !node->is_retired || (node->is_donor && !node->is_standing_by);
}

/* NULL if it is absent or unreadable. */
static struct buf *get_in(struct survey *survey, uint32_t id, uint32_t chain, unsigned family,
                          struct slice key)
{
    struct kv kv = disk_of(survey, id);
    struct buf *moved = buf_copy(key);
    struct buf *value = NULL;
    bytes_put_u32(moved->data, chain);
    (void)kv_get(&kv, family, buf_slice(moved), &value);
    buf_unref(moved);
    return value;
}

/* None unless the disk has a complete replica. */
static struct origin position_on(struct survey *survey, uint32_t id, uint32_t chain)
{
    struct kv kv = disk_of(survey, id);
    struct cn_key key = cn_key_state(chain);
    struct buf *value = NULL;
    struct cn_state_row state = {0};
    (void)kv_get(&kv, CN_FAMILY_META, cn_key_slice(&key), &value);
    bool is_complete =
        value != NULL && cn_state_row_decode(buf_slice(value), &state) && !state.is_syncing;
    buf_unref(value);
    return is_complete ? state.committed : (struct origin){0};
}

/* The replica that has applied the most says what the chain still refers to. 0: none is left. */
static uint32_t foremost(struct survey *survey, uint32_t chain)
{
    const struct plan_row *row = orders_chain(chain);
    uint32_t best = 0;
    struct origin best_position = {0};
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct origin position = position_on(survey, row->members[i].node, chain);
        if (origin_compare(position, best_position) > 0) {
            best = row->members[i].node;
            best_position = position;
        }
    }
    return best;
}

/* After a split the parent keeps the child's records for a while (R50), and nothing maintains them:
 * the child may decode their chunks, which leaves the parent with the stubs of dead attempts. */
static bool is_foreign(uint32_t chain, unsigned family, struct slice key)
{
    struct cn_object_key object;
    struct cn_multi_key multi;
    if (family == CN_FAMILY_MULTI)
        return cn_multi_key_decode(key, &multi) &&
               !orders_has_record(chain, multi.bucket, multi.name);
    return cn_object_key_decode(key, &object) && !cn_is_chain_wide(object.bucket) &&
           !orders_has_record(chain, object.bucket, object.name);
}

static bool is_of_deleted_bucket(const struct cm_state *state, unsigned family, struct slice key)
{
    struct cn_object_key object;
    return state != NULL && family == CN_FAMILY_OBJECTS && cn_object_key_decode(key, &object) &&
           cm_state_bucket_by_id(state, object.bucket) == NULL;
}

/* ---- chunks ---- */

static uint64_t hash_of_chunk(uint32_t chain, struct id128 upload, uint32_t index)
{
    return hash_bytes(slice_of(&upload, sizeof upload), (uint64_t)chain << 32 | index);
}

/* A stale replica may have more chunks of the upload: those of an append that never committed. */
static void add_reference(struct survey *survey, uint32_t chain, struct cn_reference reference)
{
    for (uint32_t index = 0; index < reference.count; index++)
        (void)map_put(&survey->chunks, hash_of_chunk(chain, reference.upload, index), survey);
}

static void add_chunks(struct survey *survey, uint32_t id, uint32_t chain, unsigned family)
{
    struct kv kv = disk_of(survey, id);
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    struct kv_scan records = kv_scan_begin(&kv, family, cn_key_slice(&from), cn_key_slice(&to));
    do {
        while (kv_scan_next(&records)) {
            if (is_foreign(chain, family, records.key) ||
                is_of_deleted_bucket(survey->buckets, family, records.key))
                continue;
            struct cn_references references;
            struct cn_reference reference;
            bool is_read = cn_references_of_record(family, records.key, records.value, &references);
            while (is_read && cn_references_next(&references, &reference))
                add_reference(survey, chain, reference);
        }
    } while (kv_iterator_pass_damaged(&kv, records.iterator, &records.key));
    (void)kv_scan_end(&records);
}

static bool is_referenced(struct survey *survey, uint32_t chain, struct id128 upload,
                          uint32_t index)
{
    for (uint32_t c = 0; !survey->has_chunks && orders_chain(c) != NULL; c++) {
        uint32_t id = foremost(survey, c);
        if (id == 0)
            continue;
        add_chunks(survey, id, c, CN_FAMILY_OBJECTS);
        add_chunks(survey, id, c, CN_FAMILY_MULTI);
    }
    survey->has_chunks = true;
    return map_get(&survey->chunks, hash_of_chunk(chain, upload, index)) != NULL;
}

bool margin_is_chunk(struct slice record)
{
    struct wire_stub stub;
    if (!wire_stub_parse(record, &stub))
        return cn_chunk_is_intact(record);
    const struct stripe *stripe = stripe_find(&stub.stripe);
    return stripe != NULL && stripe->deleted == 0;
}

/* ---- rows of a stale replica ---- */

static bool has_row(struct survey *survey, uint32_t id, uint32_t chain, const struct row *row)
{
    struct buf *value = get_in(survey, id, chain, row->family, row->key);
    bool is_there = value != NULL &&
                    (row->family == CN_FAMILY_CHUNKS ? margin_is_chunk(buf_slice(value))
                                                     : slice_equal(buf_slice(value), row->value));
    buf_unref(value);
    return is_there;
}

static bool is_needed(struct survey *survey, uint32_t chain, const struct row *row)
{
    struct cn_chunk_name name;
    if (row->family == CN_FAMILY_CHUNKS)
        return cn_chunk_name_of(row->key, &name) && margin_is_chunk(row->value) &&
               is_referenced(survey, chain, name.upload, name.index);
    uint32_t id = foremost(survey, chain);
    return id != 0 && !is_foreign(chain, row->family, row->key) &&
           has_row(survey, id, chain, row) &&
           !excused(EXCUSE_OWN_DAMAGE, losses_have_row(survey->node, row->family, row->key));
}

static bool has_entry(struct survey *survey, uint32_t id, uint32_t chain, struct origin origin)
{
    struct cn_key key = cn_key_pending(chain, origin.lsn);
    struct buf *value = get_in(survey, id, chain, CN_FAMILY_PENDING, cn_key_slice(&key));
    struct cn_pending_row entry;
    bool has = value != NULL &&
               cn_pending_row_decode(cn_key_slice(&key), buf_slice(value), &entry) &&
               origin_compare(entry.update.origin, origin) == 0;
    buf_unref(value);
    return has;
}

/* While the entry that ends a kept record is only in the log, the record is under its former key,
 * in an encoding that may differ. */
static bool will_keep_row(struct survey *survey, uint32_t id, uint32_t chain, struct slice key,
                          const struct cn_object_row *kept)
{
    struct cn_key former;
    struct origin ended;
    if (!cn_kept_key_decode(key, &former, &ended))
        return false;
    struct buf *value = get_in(survey, id, chain, CN_FAMILY_OBJECTS, cn_key_slice(&former));
    struct cn_object_row record;
    bool is_same = value != NULL && cn_object_row_decode(buf_slice(value), &record) &&
                   origin_compare(record.version, kept->version) == 0 &&
                   record.checksum == kept->checksum;
    buf_unref(value);
    return is_same && origin_compare(position_on(survey, id, chain), ended) < 0 &&
           has_entry(survey, id, chain, ended);
}

/* A replica that has applied less than the stale one has the rest in its log. */
static bool has_row_in_log(struct survey *survey, uint32_t id, uint32_t chain,
                           const struct row *row)
{
    struct origin own = position_on(survey, id, chain);
    struct cn_object_row record;
    if (origin_is_none(own) || !cm_row_has_node(orders_chain(chain), id))
        return false;
    if (row->family == CN_FAMILY_OBJECTS && cn_object_row_decode(row->value, &record))
        return excused(EXCUSE_RECORD_IN_LOG, origin_compare(own, record.version) < 0) ||
               excused(EXCUSE_KEPT_IN_LOG, will_keep_row(survey, id, chain, row->key, &record));
    return row->family == CN_FAMILY_MULTI &&
           excused(EXCUSE_RECORD_IN_LOG,
                   origin_compare(own, position_on(survey, foremost(survey, chain), chain)) < 0);
}

/* R187: a node that has missed the split has the child's rows in its replica of the parent. */
static bool has_row_unsplit(struct survey *survey, uint32_t id, uint32_t chain,
                            const struct row *row)
{
    struct kv kv = disk_of(survey, id);
    for (uint32_t older = 0; older < chain && id != survey->node->id; older++) {
        struct cn_lineage lineage;
        (void)cn_lineage_read(&kv, older, &lineage);
        if (lineage.is_known && orders_ancestor(chain, lineage.splits) == older &&
            !origin_is_none(position_on(survey, id, older)) && has_row(survey, id, older, row))
            return true;
    }
    return false;
}

/* The set of the nodes that have the row or are excused. The one that deletes may serve a child. */
static uint32_t find_copies(struct survey *survey, const struct order *order, uint32_t chain,
                            const struct row *row)
{
    uint32_t holders = 0;
    for (uint32_t id = 1; id <= survey->node->world->options.nodes; id++) {
        if (id == survey->node->id && chain == bytes_get_u32(row->key.data))
            continue;
        bool is_there = counts(survey, id) && (has_row(survey, id, chain, row) ||
                                               has_row_in_log(survey, id, chain, row) ||
                                               has_row_unsplit(survey, id, chain, row));
        if (is_there || losses_excuse(order, node_with(survey, id), row->family, row->key))
            holders |= 1U << id;
    }
    return holders;
}

/* A restart is a fault too: it may bring back a reference. */
static bool is_restarted_since(uint32_t chain, const struct order *order)
{
    uint32_t cursor = 0;
    for (const struct restart *restart; (restart = restarts_next_of_chain(chain, &cursor)) != NULL;)
        if (excused(EXCUSE_RESTART_AFTER_ORDER, restart->until_us >= order->proposed_us))
            return true;
    return false;
}

bool survey_is_preserved(const struct survey *survey, const struct row *row)
{
    struct cn_chunk_name name;
    return row->family == CN_FAMILY_CHUNKS && cn_chunk_name_of(row->key, &name) &&
           preserved_offers_chunk(survey->node->id, 0, name.upload, name.index);
}

enum margin margin_of_row(struct survey *survey, const struct order *order, const struct row *row)
{
    enum margin margin = MARGIN_NOT_NEEDED;
    for (uint32_t chain = 0; orders_chain(chain) != NULL; chain++) {
        if (!orders_is_ancestor(bytes_get_u32(row->key.data), chain) ||
            is_restarted_since(chain, order) || !is_needed(survey, chain, row) ||
            (survey_is_preserved(survey, row) &&
             excused(EXCUSE_PRESERVED_CHUNK, survey_has_outdated_stub(survey, chain, row))))
            continue; /* R102: the replicas of the chain cannot give such a chunk a margin */
        uint32_t holders = find_copies(survey, order, chain, row);
        if ((uint32_t)__builtin_popcount(holders) < orders_chain(chain)->replicas) {
            world_trace(survey->node->world,
                        "judge: chain %u needs a row that only the nodes of the set %#x have; the "
                        "order is of %llu us",
                        chain, holders, (unsigned long long)order->proposed_us);
            return MARGIN_SHORT;
        }
        margin = MARGIN_FULL;
    }
    return margin;
}

bool survey_has_outdated_stub(struct survey *survey, uint32_t chain, const struct row *row)
{
    uint32_t id = foremost(survey, chain);
    if (id == 0)
        return false;
    struct buf *value = get_in(survey, id, chain, row->family, row->key);
    struct wire_stub stub;
    bool is_outdated = value != NULL && wire_stub_parse(buf_slice(value), &stub) &&
                       !margin_is_chunk(buf_slice(value)) &&
                       restart_after_stripe(&stub.stripe) != NULL;
    buf_unref(value);
    return is_outdated && is_needed(survey, chain, row);
}

/* ---- fragments ---- */

static bool has_stub(struct kv kv, uint32_t chain, const struct wire_stripe *stripe)
{
    struct wire_stub stub;
    const struct cn_chunk_name name = {chain, stripe->upload, stripe->index};
    return cn_chunk_form_of(&kv, name, &stub) == CN_CHUNK_STUB &&
           wire_stripe_equal(&stub.stripe, stripe);
}

bool survey_has_fragment(struct survey *survey, const struct order *order,
                         const struct wire_stub *stub, unsigned slot)
{
    const struct stripe *stripe = stripe_find(&stub->stripe);
    struct cn_fragment_key key = stripe_key(stripe, slot);
    for (uint32_t id = 1; id <= survey->node->world->options.nodes; id++) {
        const struct sim_process *node = node_with(survey, id);
        if (id == survey->node->id && slot == survey->slot)
            continue;
        if ((counts(survey, id) && stripe_is_durable_on(stripe, slot, node->id)) ||
            losses_excuse(order, node, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key)))
            return true;
    }
    return false;
}

enum margin margin_of_stripe(struct survey *survey, const struct order *order,
                             const struct wire_stub *stub)
{
    uint32_t chain = orders_chain_of_stripe(&stub->stripe);
    uint32_t id = foremost(survey, chain);
    bool is_needed = id != 0 && has_stub(disk_of(survey, id), chain, &stub->stripe) &&
                     !is_restarted_since(chain, order) &&
                     is_referenced(survey, chain, stub->stripe.upload, stub->stripe.index);
    for (unsigned slot = 0; is_needed && slot < erasure_width(stub->shape); slot++)
        if (!survey_has_fragment(survey, order, stub, slot)) {
            world_trace(survey->node->world,
                        "judge: no other node has slot %u; the order is of %llu us", slot,
                        (unsigned long long)order->proposed_us);
            return MARGIN_SHORT;
        }
    return is_needed ? MARGIN_FULL : MARGIN_NOT_NEEDED;
}

uint32_t survey_find_set_aside(struct survey *survey, const struct wire_stub *stub)
{
    if (restart_after_stripe(&stub->stripe) == NULL)
        return 0;
    for (uint32_t id = 1; id <= survey->node->world->options.nodes; id++) {
        if (!counts(survey, id))
            continue;
        struct kv kv = disk_of(survey, id);
        struct wire_copy copy = {0};
        struct cn_preserved_place place;
        while (cn_preserved_stored_next(&kv, copy.number + 1, &copy, &place) == ERR_OK) {
            struct kv_memory *folder = kv_memory_folder(survey->disks[id], place.folder);
            if (copy.state != WIRE_COPY_RECOVERED && folder != NULL &&
                preserved_offers_chunk(id, copy.number, stub->stripe.upload, stub->stripe.index) &&
                has_stub(kv_memory_interface(folder), place.source, &stub->stripe))
                return id;
        }
    }
    return 0;
}
