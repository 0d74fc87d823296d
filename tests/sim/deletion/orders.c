#include "tests/sim/deletion/orders.h"

#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/keys.h"
#include "config_master/core/state/group_table.h"
#include "config_master/server/server.h"
#include "placement/placement.h"
#include "tests/sim/check/excuses.h"

/* A deletion that began below the feature level may go on for this long, behind pauses and cuts. */
enum { OLD_RULE_US = 10000000 };

enum subject { OF_COPY, OF_ATTEMPT, OF_GROUP, OF_HISTORY, OF_DISCARD, OF_ROLE };

struct entry {
    struct order order;
    uint64_t epoch;
    bool has_ended;
    bool is_for_copy;
    struct wire_retired copy;
    uint64_t first_batch; /* OF_ROLE: the number of the batch with the first entry */
};

static struct {
    struct world *world;
    struct map entries;   /* by a hash of what they name, which does not collide within one world */
    uint64_t version;     /* of the newest state that was seen */
    uint64_t last_index;  /* of any master's log */
    struct map proposals; /* log index -> the time at which a master first had it */
    uint64_t old_rule_us; /* when the feature level was last too low; 0: never */
    uint32_t features;    /* the highest level that was committed */
    uint32_t founded;
    uint32_t chain_count;
    struct plan_row rows[SIM_CHAINS_MAX];
    struct order implied;
} all;

void orders_init(struct world *world)
{
    all.world = world;
    map_init(&all.entries);
    map_init(&all.proposals);
}

static void free_all(struct map *map)
{
    size_t cursor = 0;
    for (void *value; (value = map_next(map, &cursor, NULL)) != NULL;)
        mem_free(value);
    map_release(map);
}

void orders_release(void)
{
    free_all(&all.entries);
    free_all(&all.proposals);
    memset(&all, 0, sizeof all);
}

/* ---- names ---- */

static uint64_t key_of(enum subject subject, uint64_t a, uint64_t b, uint64_t c, uint64_t d)
{
    const uint64_t words[] = {a, b, c, d};
    return hash_bytes(slice_of(words, sizeof words), subject);
}

static uint64_t key_of_copy(const struct uuid *disk, struct wire_retired name)
{
    return key_of(OF_COPY, uuid_tag(disk), name.kind, name.subject, name.part);
}

static uint64_t key_of_attempt(const struct wire_stripe *stripe)
{
    return key_of(OF_ATTEMPT, stripe->upload.high, stripe->upload.low, stripe->attempt.epoch,
                  stripe->attempt.lsn);
}

/* An order that is seen again in the same epoch keeps its time. */
static void remember(uint64_t key, uint64_t epoch, struct order order)
{
    struct entry *entry = map_get(&all.entries, key);
    if (entry != NULL && entry->epoch >= epoch)
        return;
    if (entry == NULL) {
        entry = mem_alloc(sizeof *entry);
        (void)map_put(&all.entries, key, entry);
    }
    *entry = (struct entry){.order = order, .epoch = epoch};
}

static const struct order *find(uint64_t key)
{
    const struct entry *entry = map_get(&all.entries, key);
    return entry == NULL || entry->has_ended ? NULL : &entry->order;
}

/* ---- the masters ---- */

static uint32_t successors_of(const struct cm_state *state, struct wire_retired name)
{
    uint32_t nodes = 0;
    const struct cm_group *group =
        name.kind == WIRE_RETIRED_SLOT ? cm_state_group(state, name.subject) : NULL;
    for (uint32_t i = 0; group != NULL && i < cm_shape_width(group->shape); i++)
        nodes |= 1U << group->slots[i].node;
    for (uint32_t c = 0; name.kind == WIRE_RETIRED_REPLICA && c < state->chain_count; c++)
        for (uint32_t i = 0; i < all.rows[c].members_count; i++)
            if (orders_is_ancestor((uint32_t)name.subject, c))
                nodes |= 1U << all.rows[c].members[i].node;
    return nodes;
}

static void observe_copies(const struct cm_state *state, uint64_t proposed_us)
{
    for (uint32_t d = 0; d < state->retired_copies.count; d++) {
        const struct cm_retired_disk *disk = &state->retired_copies.disks[d];
        for (uint32_t i = 0; i < disk->count; i++) {
            struct wire_retired name = disk->copies[i].name;
            if (!disk->copies[i].is_ordered)
                continue;
            uint64_t key = key_of_copy(&disk->disk, name);
            remember(key, name.epoch, (struct order){proposed_us, 0});
            struct entry *entry = map_get(&all.entries, key);
            entry->is_for_copy = true;
            entry->copy = name;
        }
    }
    /* A deletion that has begun goes on (R44), also while the data moves to further nodes. */
    size_t cursor = 0;
    for (struct entry *entry; (entry = map_next(&all.entries, &cursor, NULL)) != NULL;)
        if (entry->is_for_copy && !entry->has_ended)
            entry->order.successors |= successors_of(state, entry->copy);
}

static void observe_records(const struct cm_state *state, uint64_t proposed_us)
{
    for (uint32_t i = 0; i < state->deletions.count; i++) {
        const struct wire_deletion *record = &state->deletions.items[i];
        if (record->kind == WIRE_DELETED_GROUP)
            remember(key_of(OF_GROUP, record->id, 0, 0, 0), 0, (struct order){proposed_us, 0});
        if (record->kind == WIRE_DELETED_HISTORY)
            remember(key_of(OF_HISTORY, record->id, 0, 0, 0), record->epoch,
                     (struct order){proposed_us, 0});
    }
    for (uint32_t i = 0; i < state->groups.count; i++)
        if (state->groups.items[i].state == WIRE_GROUP_RETIRED)
            remember(key_of(OF_GROUP, state->groups.items[i].id, 0, 0, 0), 0,
                     (struct order){proposed_us, 0});
}

/* One step may apply several commands. The oldest of them gives the time. */
void orders_observe_master(const struct server *server)
{
    const struct cm_state *state = cm_core_state(server_core(server));
    uint64_t last_index = raft_last_index(server_raft(server));
    if (last_index > all.last_index) {
        uint64_t *time_us = mem_alloc(sizeof *time_us);
        *time_us = all.world->now_us;
        (void)map_put(&all.proposals, all.last_index + 1, time_us);
        all.last_index = last_index;
    }
    if (state->features < FEATURES_RETIRED && state->chain_count > 0)
        all.old_rule_us = all.world->now_us;
    if (state->features > all.features)
        all.features = state->features;
    if (state->applied <= all.version)
        return;
    const uint64_t *proposed_us = NULL;
    for (uint64_t index = all.version + 1; proposed_us == NULL; index--)
        proposed_us = map_get(&all.proposals, index);
    all.version = state->applied;
    all.chain_count = state->chain_count;
    all.founded = state->chains_founded != 0 ? state->chains_founded : state->chain_count;
    for (uint32_t c = 0; c < state->chain_count; c++)
        all.rows[c] = state->chains[c].active;
    observe_copies(state, *proposed_us);
    observe_records(state, *proposed_us);
}

/* ---- the nodes ---- */

static void end_order(const struct sim_process *node, struct wire_retired name)
{
    struct entry *entry = map_get(&all.entries, key_of_copy(&node->hello.disk, name));
    if (entry != NULL && name.epoch > entry->epoch)
        entry->has_ended = true;
}

static void observe_put(const struct sim_process *node, const struct kv_op *put)
{
    if (put->family == CN_FAMILY_CHUNKS && cn_is_fragment_key(put->key)) {
        struct cn_fragment_name name = cn_fragment_name_of(put->key);
        /* A fragment can wait for the disk until its node has lost the slot. Only a later epoch
         * than the order's can have given the slot back. */
        const struct wire_group *group = cn_group(sim_node_core(node), name.stripe.group);
        end_order(node, (struct wire_retired){WIRE_RETIRED_SLOT, name.stripe.group, name.slot,
                                              group == NULL ? UINT64_MAX : group->epoch});
        return;
    }
    struct cn_attempt attempt;
    struct cn_chain_view view;
    bool is_dead = put->family == CN_FAMILY_OBJECTS && cn_attempt_key_decode(put->key, &attempt) &&
                   cn_coding_key_bucket(put->key) == cn_coding_bucket(CN_CODING_DEAD);
    /* A stale replica applies entries that were never committed (R62). */
    if (is_dead && cn_core_view(sim_node_core(node), bytes_get_u32(put->key.data), &view) &&
        view.role != CN_ROLE_NONE) {
        const struct wire_stripe stripe = cn_attempt_stripe(&attempt, attempt.first);
        remember(key_of_attempt(&stripe), 0, (struct order){all.world->now_us, 0});
    }
}

static void remember_role(const struct sim_process *node, uint32_t chain, uint64_t number)
{
    uint64_t key = key_of(OF_ROLE, uuid_tag(&node->hello.disk), chain, 0, 0);
    if (map_get(&all.entries, key) != NULL)
        return;
    struct entry *role = mem_alloc(sizeof *role);
    *role = (struct entry){.first_batch = number};
    (void)map_put(&all.entries, key, role);
}

void orders_observe_batch(const struct sim_process *node, const struct kv_batch *batch,
                          uint64_t number)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct kv_op *op = &batch->ops[i];
        struct cn_chain_view view;
        if (op->kind == KV_OP_PUT)
            observe_put(node, op);
        if (op->family != CN_FAMILY_PENDING || op->kind != KV_OP_PUT)
            continue;
        uint32_t chain = bytes_get_u32(op->key.data);
        if (!cn_core_view(sim_node_core(node), chain, &view) || view.role == CN_ROLE_NONE)
            continue;
        end_order(node, (struct wire_retired){WIRE_RETIRED_REPLICA, chain, 0, view.epoch});
        remember_role(node, chain, number);
    }
}

void orders_note_discard(const struct sim_process *node, uint32_t number)
{
    remember(key_of(OF_DISCARD, uuid_tag(&node->hello.disk), number, 0, 0), 0,
             (struct order){all.world->now_us, 0});
}

void orders_note_lost_batches(const struct sim_process *node, uint64_t kept)
{
    for (uint32_t chain = 0; chain < SIM_CHAINS_MAX; chain++) {
        uint64_t key = key_of(OF_ROLE, uuid_tag(&node->hello.disk), chain, 0, 0);
        const struct entry *role = map_get(&all.entries, key);
        if (role != NULL && role->first_batch > kept)
            mem_free(map_remove(&all.entries, key));
    }
}

/* ---- questions ---- */

const struct plan_row *orders_chain(uint32_t chain)
{
    return chain < all.chain_count ? &all.rows[chain] : NULL;
}

uint32_t orders_features(void)
{
    return all.features;
}

bool orders_is_ancestor(uint32_t older, uint32_t heir)
{
    for (uint32_t splits = 0; all.founded != 0 && all.founded << splits <= 2 * heir; splits++)
        if (pl_split_ancestor(all.founded, heir, splits) == older)
            return true;
    return older == heir;
}

bool orders_will_split_off(uint32_t chain, uint32_t heir)
{
    uint32_t nearest = heir;
    while (nearest > chain && (orders_chain(nearest) == NULL || !orders_is_ancestor(nearest, heir)))
        nearest--;
    return nearest == chain && orders_is_ancestor(chain, heir);
}

uint32_t orders_ancestor(uint32_t heir, uint32_t splits)
{
    return pl_split_ancestor(all.founded, heir, splits);
}

uint32_t orders_chain_of_stripe(const struct wire_stripe *stripe)
{
    return pl_hashed_chain(stripe->owner, all.founded, all.chain_count);
}

bool orders_has_record(uint32_t chain, uint64_t bucket, struct slice key)
{
    return cn_record_chain(bucket, key, all.founded,
                           pl_splits(all.founded, all.chain_count, chain)) == chain;
}

bool orders_had_role(const struct sim_process *node, uint32_t chain)
{
    return find(key_of(OF_ROLE, uuid_tag(&node->hello.disk), chain, 0, 0)) != NULL;
}

const struct order *order_for_copy(const struct sim_process *node, struct wire_retired name)
{
    const struct order *order = find(key_of_copy(&node->hello.disk, name));
    uint64_t now_us = all.world->now_us;
    if (order != NULL || all.old_rule_us == 0 || now_us > all.old_rule_us + OLD_RULE_US)
        return order;
    excuse_use(EXCUSE_IMPLIED_ORDER);
    all.implied = (struct order){now_us > OLD_RULE_US ? now_us - OLD_RULE_US : 0, UINT32_MAX};
    return &all.implied;
}

bool order_is_implied(const struct order *order)
{
    return order == &all.implied;
}

const struct order *order_for_attempt(const struct wire_stripe *stripe)
{
    return find(key_of_attempt(stripe));
}

const struct order *order_for_group(uint64_t group)
{
    return find(key_of(OF_GROUP, group, 0, 0, 0));
}

const struct order *order_for_history(const struct wire_stripe *stripe)
{
    uint32_t heir = orders_chain_of_stripe(stripe);
    for (uint32_t chain = 0; chain <= heir; chain++) {
        const struct entry *entry = map_get(&all.entries, key_of(OF_HISTORY, chain, 0, 0, 0));
        if (entry != NULL && stripe->attempt.epoch < entry->epoch &&
            orders_is_ancestor(chain, heir))
            return &entry->order;
    }
    return NULL;
}

bool orders_have_discard(const struct sim_process *node, uint32_t number)
{
    return find(key_of(OF_DISCARD, uuid_tag(&node->hello.disk), number, 0, 0)) != NULL;
}
