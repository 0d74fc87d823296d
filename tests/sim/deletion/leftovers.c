#include "tests/sim/deletion/leftovers.h"

#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/types/spaces.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/deletion/histories.h"

/* A head has admitted the entries after `lsn` in this epoch, and knowing of these restarts. */
struct head {
    uint64_t epoch;
    uint64_t restarts;
    uint64_t lsn;
};

/* The last complete replica of a chain that a node has begun to set aside. */
struct moved {
    uint64_t restart_epoch;
    struct origin position;
};

static struct {
    struct map set_aside; /* the objects that some node has ever set aside, by hash */
    struct head heads[SIM_NODES_MAX + 1][SIM_CHAINS_MAX];
    struct moved moved[SIM_NODES_MAX + 1][SIM_CHAINS_MAX];
    uint64_t epochs[SIM_CHAINS_MAX];
    uint64_t older_us[SIM_CHAINS_MAX]; /* when the chain was last seen in an older epoch */
    uint64_t seen_us;
} all;

void leftovers_init(void)
{
    map_init(&all.set_aside);
}

void leftovers_release(void)
{
    map_release(&all.set_aside);
    memset(&all, 0, sizeof all);
}

static uint64_t hash_of(uint64_t bucket, struct slice name, struct origin made)
{
    const uint64_t numbers[] = {bucket, made.epoch, made.lsn};
    return hash_bytes(name, hash_bytes(slice_of(numbers, sizeof numbers), 0));
}

static bool knows_restart(const struct sim_process *node, uint32_t chain)
{
    struct cn_chain_view view;
    return cn_core_view(sim_node_core(node), chain, &view) && view.epoch >= restarts_epoch(chain);
}

static bool is_head(const struct cn_chain_view *view)
{
    return view->role == CN_ROLE_HEAD || view->role == CN_ROLE_SINGLE;
}

static void observe_chains(const struct sim_process *node)
{
    uint64_t known = 0;
    for (uint32_t chain = 0; orders_chain(chain) != NULL; chain++)
        known += knows_restart(node, chain) ? restarts_epoch(chain) : 0;
    for (uint32_t chain = 0; orders_chain(chain) != NULL; chain++) {
        struct head *head = &all.heads[node->id][chain];
        struct cn_chain_view view;
        if (cn_core_view(sim_node_core(node), chain, &view) && is_head(&view) &&
            (head->epoch != view.epoch || head->restarts != known))
            *head = (struct head){view.epoch, known, view.applied.lsn};
        if (all.epochs[chain] != orders_chain(chain)->epoch)
            all.older_us[chain] = all.seen_us;
        all.epochs[chain] = orders_chain(chain)->epoch;
    }
    all.seen_us = node->world->now_us;
}

/* The batch that first stores a set-aside copy also marks its replica as incomplete. */
static void observe_copy(const struct sim_process *node, const struct kv_batch *batch,
                         uint32_t number)
{
    struct kv_memory *disk = disk_preview(sim_node_disk(node));
    struct kv_memory *later = kv_memory_clone(disk);
    const struct kv before = kv_memory_interface(disk);
    const struct kv after = kv_memory_interface(later);
    struct cn_set_aside aside;
    if (kv_memory_apply(later, batch) == ERR_OK &&
        cn_set_aside_stored_get(&after, number, &aside) == ERR_OK &&
        aside.copy.state == WIRE_COPY_MOVING && aside.copy.chain < SIM_CHAINS_MAX) {
        struct cn_key key = cn_key_state(aside.copy.chain);
        struct buf *value = NULL;
        struct cn_state_row state;
        (void)kv_get(&before, CN_FAMILY_META, cn_key_slice(&key), &value);
        if (value != NULL && cn_state_row_decode(buf_slice(value), &state) && state.is_complete &&
            !state.is_syncing)
            all.moved[node->id][aside.copy.chain] =
                (struct moved){aside.copy.restart.epoch, state.committed};
        buf_unref(value);
    }
    kv_memory_free(later);
    kv_memory_free(disk);
}

void leftovers_observe_batch(const struct sim_process *node, const struct kv_batch *batch)
{
    observe_chains(node);
    for (size_t i = 0; i < batch->count; i++) {
        const struct kv_op *op = &batch->ops[i];
        if (op->kind == KV_OP_PUT && op->family == CN_FAMILY_META &&
            op->key.length == 2 + sizeof(uint32_t) && memcmp(op->key.data, "a/", 2) == 0)
            observe_copy(node, batch, bytes_get_u32(op->key.data + 2));
        struct cn_multi_key key;
        if (op->kind != KV_OP_PUT || op->family != CN_FAMILY_OBJECTS ||
            bytes_get_u32(op->key.data) < CN_SET_ASIDE_FIRST || !cn_multi_key_decode(op->key, &key))
            continue;
        struct origin made = {key.id.high, key.id.low};
        (void)map_put(&all.set_aside, hash_of(key.bucket, key.name, made), &all);
    }
}

/* NULL unless the latest restart of the heir came after the split. */
static const struct restart *restart_since_split(uint32_t chain, uint32_t heir)
{
    const struct restart *latest = NULL;
    uint32_t cursor = 0;
    for (const struct restart *each; (each = restarts_next_of_chain(heir, &cursor)) != NULL;)
        latest = each;
    bool is_heir = latest != NULL && latest->chain > chain && orders_is_ancestor(chain, heir);
    return is_heir && latest->is_remembered ? latest : NULL;
}

bool leftovers_may_be_lost(uint32_t chain)
{
    for (uint32_t heir = chain + 1; orders_chain(heir) != NULL; heir++)
        if (restart_since_split(chain, heir) != NULL)
            return true;
    return false;
}

/* A restart that comes after the decision to delete is a later fault. The head decides for all that
 * follow its log, the masters for a stale replica, and a joining replica when it takes that role.
 */
static bool is_decided_after(const struct deleted_record *deleted, uint32_t heir,
                             const struct restart *restart)
{
    const struct sim_process *node = deleted->node;
    uint32_t chain = bytes_get_u32(deleted->row->key.data);
    struct cn_chain_view view;
    if (!cn_core_view(sim_node_core(node), chain, &view))
        return false;
    if (is_head(&view))
        return deleted->follows_log && knows_restart(node, heir) &&
               deleted->committed >= all.heads[node->id][chain].lsn;
    if (deleted->follows_log)
        return false;
    if (view.role == CN_ROLE_JOINER)
        return view.epoch == all.epochs[chain] && restart->until_us < all.older_us[chain];
    const struct order *order =
        order_for_copy(node, (struct wire_retired){WIRE_RETIRED_REPLICA, chain, 0, 0});
    return view.role == CN_ROLE_NONE && order != NULL && restart->until_us < order->proposed_us;
}

/* The child's own copy on the same disk is judged when that one is deleted. */
static bool is_in_child(const struct deleted_record *deleted, uint32_t heir)
{
    struct buf *key = buf_copy(deleted->row->key);
    bool is_there = false;
    for (uint32_t child = bytes_get_u32(key->data) + 1; child <= heir && !is_there; child++) {
        struct buf *value = NULL;
        bytes_put_u32(key->data, child);
        (void)kv_get(deleted->after, CN_FAMILY_OBJECTS, buf_slice(key), &value);
        is_there = value != NULL && slice_equal(buf_slice(value), deleted->row->value);
        buf_unref(value);
    }
    buf_unref(key);
    return is_there;
}

/* A stale replica from before the split has records that the chain replaced or deleted long ago.
 * The node has set aside a later state of those keys, from a complete replica of the heir. */
static bool is_superseded(const struct deleted_record *deleted, uint32_t heir,
                          const struct restart *restart, struct origin version)
{
    const struct moved *moved = &all.moved[deleted->node->id][heir];
    return !deleted->follows_log && moved->restart_epoch == restart->epoch &&
           histories_include(heir, moved->position, version);
}

/* A restart without a position loses everything, except what the chosen node had. */
static bool has_lost(const struct restart *restart, const struct deleted_record *deleted,
                     struct origin version)
{
    if (origin_is_none(restart->position))
        return (restart->nodes >> deleted->node->id & 1U) == 0;
    return origin_compare(version, restart->position) > 0;
}

enum leftover leftovers_judge(const struct deleted_record *deleted)
{
    const struct row *row = deleted->row;
    struct cn_object_key name;
    struct cn_object_row object;
    if (row->family != CN_FAMILY_OBJECTS || !cn_object_key_decode(row->key, &name) ||
        cn_space_of(name.bucket) != CN_SPACE_OBJECTS ||
        !cn_object_row_decode(row->value, &object) || (object.kind & CN_VERSION_SHOWN) != 0)
        return LEFTOVER_NOT_LOST;
    uint32_t heir = 0;
    while (orders_chain(heir) != NULL && !orders_has_record(heir, name.bucket, name.name))
        heir++;
    const struct restart *restart = restart_since_split(bytes_get_u32(row->key.data), heir);
    if (restart == NULL || !has_lost(restart, deleted, object.version) ||
        !is_decided_after(deleted, heir, restart))
        return LEFTOVER_NOT_LOST;
    struct origin made = object.kind != 0 ? object.made : object.version;
    bool is_saved = map_get(&all.set_aside, hash_of(name.bucket, name.name, made)) != NULL ||
                    is_in_child(deleted, heir) ||
                    is_superseded(deleted, heir, restart, object.version);
    return is_saved ? LEFTOVER_SAVED : LEFTOVER_DESTROYED;
}
