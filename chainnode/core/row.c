#include "chainnode/core/row.h"

#include "base/generic/owning_map.h"
#include "chainnode/core/chain.h"
#include "chainnode/core/coding/job.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/rescue/recv_rescue.h"
#include "chainnode/core/split/twin.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/structs.h"

static void row_from_wire(const struct wire_row *wire, struct cn_row *row)
{
    *row = (struct cn_row){
        .epoch = wire->epoch,
        .version = wire->version,
        .members_count = wire->members_count,
        .serving_count = wire->serving_count,
        .joiner = wire->joiner,
        .frozen = wire->frozen,
        .any_replica = wire->any_replica,
        .write_floor = wire->write_floor,
        .replicas = wire->replicas,
        .splits = wire->splits,
    };
    for (uint32_t i = 0; i < wire->members_count; i++)
        row->members[i] = wire->members[i];
    for (uint32_t i = 0; i < wire->serving_count; i++)
        row->serving[i] = wire->serving[i];
    row->restarts_count = wire->restarts_count;
    for (uint32_t i = 0; i < wire->restarts_count; i++)
        row->restarts[i] = wire->restarts[i];
}

/* Members are distinct, and neither they nor the joiner are node 0. */
static bool row_is_sane(const struct wire_row *row)
{
    if (row->chain >= BOUND_CHAINS || row->epoch == 0 || row->members_count > BOUND_CHAIN_MEMBERS ||
        row->serving_count > BOUND_CHAIN_MEMBERS || row->splits > CN_SPLITS_MAX ||
        row->restarts_count > BOUND_RESTARTS)
        return false;
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (row->members[i].node == 0 || row->members[i].node == row->joiner.node)
            return false;
        for (uint32_t j = 0; j < i; j++)
            if (row->members[i].node == row->members[j].node)
                return false;
    }
    return true;
}

/* R50: the chain is the other half of one that is served here by an older row. That row is over,
 * or this one would not exist: from now on nobody is told anything by it. */
static void leave_older_halves(struct cn_core *core, const struct wire_row *row)
{
    struct cn_chain *other;
    while ((other = cn_overlapping(core, row->chain, row->splits)) != NULL) {
        cn_leave(core, other, other->epoch + 1);
        core->is_beat_wanted = true;
    }
}

static void install_row(struct cn_core *core, const struct wire_row *row)
{
    if (!row_is_sane(row)) {
        core->dropped++;
        return;
    }
    struct cn_chain *chain = cn_chain_make(core, row->chain);
    bool is_back = PLANTED(R5_GOES_BACK) && row->epoch < chain->row.epoch;
    if (row->epoch <= chain->row.epoch && !is_back)
        return;
    if (is_back)
        chain->epoch = row->epoch;
    /* R50: what it does from now on is no part of its other half, whose row may come later. */
    if (row->splits != chain->row.splits)
        cn_twin_end(core, chain);
    chain->was_member = cn_row_has_member(&chain->row, core->options.node);
    struct cn_row next;
    row_from_wire(row, &next);
    cn_recovered_check_row(core, chain, &next);
    chain->row = next;
    cn_stored_map_row(core, chain);
    chain->row_token = core->next_token + 1; /* the next batch takes it along */
    if (chain->is_half)
        cn_twin_end(core, core->splitting);
    leave_older_halves(core, row);
    /* A removal that was decided (R28) may be ahead of the active rows: stay out until then. */
    if (row->epoch >= chain->epoch)
        cn_enter_epoch(core, chain);
    core->are_peers_stale = true;
    CN_RESCUE(core)->is_look_due = true;
}

void cn_recv_rows(struct cn_core *core, const struct wire_rows *rows)
{
    /* R153: only the masters can tell whether a map of another term is of the same history. */
    bool is_other_term = core->term_id != 0 && rows->term_id != core->term_id;
    if ((core->is_diverged || is_other_term) && !PLANTED(R153_ROW_RELAYED))
        return;
    for (uint32_t i = 0; i < rows->rows_count; i++)
        if (!cn_is_of_former_masters(core, rows->rows[i].version))
            install_row(core, &rows->rows[i]);
}

void cn_recv_row_ask(struct cn_core *core, uint32_t node, const struct wire_row_ask *ask)
{
    struct cn_chain *chain = cn_chain_get(core, ask->chain);
    if (chain != NULL)
        cn_push_row(core, chain, node);
}

void cn_recv_decided(struct cn_core *core, const struct wire_decided *decided)
{
    const struct wire_row *wire = &decided->row;
    struct cn_chain *chain = cn_chain_get(core, wire->chain);
    if (!row_is_sane(wire) || chain == NULL || wire->epoch <= chain->epoch || core->is_diverged ||
        cn_is_of_former_masters(core, wire->version))
        return;
    struct cn_row row;
    row_from_wire(wire, &row);
    if (cn_row_my_index(core, &row) >= 0 || cn_member_is_me(core, &row.joiner))
        return;
    if (PLANTED(R5_DECIDED_RELAYED))
        chain->row = row;
    leave_older_halves(core, wire);
    cn_leave(core, chain, wire->epoch);
}

/* ---- nodes ---- */

static void install_node(struct cn_core *core, const struct wire_node_info *info)
{
    if (info->node == 0 || info->node == core->options.node)
        return;
    struct cn_peer *peer = cn_peer(core, info->node);
    if (peer == NULL) {
        peer = mem_calloc(1, sizeof *peer);
        peer->node = info->node;
        (void)map_put(&core->peers, info->node, peer);
    }
    peer->incarnation = info->incarnation;
    peer->disk = info->disk;
    peer->is_alive = info->state == WIRE_NODE_ALIVE;
    if (slice_equal(slice_of(peer->address, peer->address_length), info->address))
        return;
    mem_free(peer->address);
    peer->address = mem_alloc(info->address.length);
    peer->address_length = info->address.length;
    if (info->address.length > 0)
        memcpy(peer->address, info->address.data, info->address.length);
    peer->is_announced = false;
    core->are_peers_stale = true;
}

static void want_peer(struct cn_core *core, const struct wire_member *member)
{
    struct cn_peer *peer = member->node == 0 ? NULL : cn_peer(core, member->node);
    if (peer != NULL)
        peer->is_wanted = true;
}

/* Neighbours that the driver should reach: the other members of every chain with a role here. */
void cn_peers_refresh(struct cn_core *core)
{
    core->are_peers_stale = false;
    LIST_FOREACH (node, &core->active) {
        const struct cn_row *row = &CONTAINER_OF(node, struct cn_chain, active)->row;
        for (uint32_t i = 0; i < row->members_count; i++)
            want_peer(core, &row->members[i]);
        want_peer(core, &row->joiner);
    }
    size_t cursor = 0;
    struct cn_peer *peer;
    while ((peer = map_next(&core->peers, &cursor, NULL)) != NULL) {
        if (!peer->is_wanted || peer->is_announced)
            continue;
        peer->is_announced = true;
        struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_PEER);
        effect->node = peer->node;
        effect->address = cn_arena_keep(core, slice_of(peer->address, peer->address_length));
    }
}

/* ---- buckets ---- */

static void install_bucket(struct cn_core *core, const struct wire_bucket_info *info)
{
    struct cn_bucket *bucket = map_get(&core->buckets, info->bucket);
    if (bucket != NULL && bucket->state == WIRE_BUCKET_DELETING)
        core->buckets_deleting--;
    if (bucket != NULL && bucket->coding.version != 0)
        CN_RESCUE(core)->policies -= info->bucket;
    if (info->state == WIRE_BUCKET_GONE) {
        mem_free(map_remove(&core->buckets, info->bucket));
        core->next_uploads_us = core->now_us; /* its multipart uploads go soon (D18) */
        return;
    }
    if (bucket == NULL) {
        bucket = mem_calloc(1, sizeof *bucket);
        bucket->bucket = info->bucket;
        if (info->name.length > 0 && info->name.length <= sizeof bucket->name) {
            memcpy(bucket->name, info->name.data, info->name.length);
            bucket->name_length = (uint8_t)info->name.length;
        }
        (void)map_put(&core->buckets, info->bucket, bucket);
    }
    bucket->state = info->state;
    bucket->versioning = info->versioning;
    bucket->has_object_lock = info->object_lock;
    bucket->retention = info->retention & WIRE_PROTECT_MODES;
    /* With all leap days that there can be: never shorter than by the calendar. */
    bucket->retention_days =
        info->retention_days + info->retention_years * 365 + (info->retention_years + 3) / 4;
    bucket->history = info->history;
    bucket->coding = info->coding;
    if (info->coding.version != 0)
        CN_RESCUE(core)->policies += info->bucket;
    if (bucket->state == WIRE_BUCKET_DELETING)
        core->buckets_deleting++;
}

static void drop_buckets(struct cn_core *core)
{
    map_free_values(&core->buckets);
    core->buckets_deleting = 0;
    CN_RESCUE(core)->policies = 0;
}

/* ---- CONFIG ---- */

void cn_config_pages_drop(struct cn_core *core)
{
    for (uint32_t i = 0; i < core->pages_count; i++)
        wire_message_release(&core->pages[i]);
    mem_free(core->pages);
    core->pages = NULL;
    core->pages_count = core->pages_entries = 0;
}

static void install_page(struct cn_core *core, const struct wire_config *config)
{
    for (uint32_t i = 0; i < config->buckets_count; i++) {
        install_bucket(core, &config->buckets[i]);
        cn_stored_map_bucket(core, &config->buckets[i]);
    }
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        install_node(core, &config->nodes[i]);
        cn_stored_map_node(core, &config->nodes[i]);
    }
    for (uint32_t i = 0; i < config->rows_count; i++)
        install_row(core, &config->rows[i]);
}

/* The one that follows what is kept. Masters that lead one after the other send their pages at the
 * same time, and one of them may come late: half a map is not taken for a whole one. */
static bool is_next_page(const struct cn_core *core, const struct wire_config *config)
{
    if (PLANTED(R30_PAGE_ORDER))
        return true;
    if (core->pages_count == 0 || config->page != core->pages_count)
        return false;
    const struct wire_config *first = &core->pages[0].u.config;
    return first->version == config->version && first->from_version == config->from_version;
}

/* Placement asserts this of the numbers that it is given (R50). */
static bool are_counts_sane(const struct wire_config *config)
{
    return config->chain_count <= BOUND_CHAINS && config->chains_wanted <= BOUND_CHAINS &&
           config->chains_founded <= config->chain_count;
}

/* Those that a complete map does not change: peers may have told newer ones (R5). */
static void store_rows(struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        if (chain->row.epoch != 0)
            cn_stored_map_row(core, chain);
}

/* Bounds the memory of a map, however it is divided into pages. Half is left for deleted entries.
 */
enum {
    PAGE_ENTRIES_MIN = 16,
    MAP_ENTRIES_MAX =
        (2 * (BOUND_CHAINS + BOUND_NODES + BOUND_BUCKETS + BOUND_SNAPSHOTS + BOUND_CODING_GROUPS)) +
        WIRE_DELETIONS_MAX,
};

static uint32_t entries_of(const struct wire_config *page)
{
    return PAGE_ENTRIES_MIN + page->rows_count + page->nodes_count + page->buckets_count +
           page->snapshots_count + page->groups_count + page->deletions_count;
}

/* Pages of one version are kept until the last has come: a map is installed whole or not at all,
 * because a lease may count on all of it (R30).
 *
 * A delta from an older version than ours is as good as one from ours: it names all that changed
 * since, as it is now. A master sends such a one to a head that does not acknowledge the map it has
 * (R37): of the puts that it waits for, a newer row may be the only end. */
void cn_recv_config(struct cn_core *core, const struct wire_message *message)
{
    const struct wire_config *config = &message->u.config;
    bool is_delta = config->from_version != 0;
    if (!uuid_equal(&config->cluster, &core->options.cluster) || !are_counts_sane(config) ||
        config->version <= core->map_version || config->from_version > core->map_version ||
        core->is_diverged || cn_is_of_former_masters(core, config->version)) {
        core->dropped++;
        return;
    }
    if (config->page == 0)
        cn_config_pages_drop(core);
    else if (!is_next_page(core, config)) {
        core->dropped++;
        return;
    }
    core->pages_entries += entries_of(config);
    if (core->pages_entries > MAP_ENTRIES_MAX) {
        cn_config_pages_drop(core);
        return;
    }
    if (config->more) {
        core->pages = mem_realloc(core->pages, (core->pages_count + 1u) * sizeof *core->pages);
        wire_message_copy(message, &core->pages[core->pages_count++]);
        return;
    }
    if (!is_delta) {
        drop_buckets(core);
        cn_stored_map_begin(core);
        store_rows(core);
    }
    core->chain_count = config->chain_count;
    core->chains_founded = config->chains_founded;
    core->chains_wanted = config->chains_wanted;
    if (CN_WRITERS(core)->blocked_keys == NULL && config->blocked_keys.length > 0)
        CN_WRITERS(core)->blocked_keys = mem_alloc(sizeof *CN_WRITERS(core)->blocked_keys);
    if (CN_WRITERS(core)->blocked_keys != NULL)
        blocked_keys_set(CN_WRITERS(core)->blocked_keys, config->blocked_keys);
    for (uint32_t i = 0; i < core->pages_count; i++)
        install_page(core, &core->pages[i].u.config);
    install_page(core, config);
    cn_deletions_install(core, config);
    cn_recovered_check_losses(core);
    cn_catalog_install(core, config);
    cn_groups_install(core, config);
    cn_coding_follow_map(core);
    cn_stored_map_end(core, config);
    cn_config_pages_drop(core);
    core->map_version = config->version;
    core->polls_due_us = 0; /* a bucket or its history may be gone */
    cn_lease_installed(core);
    CN_RESCUE(core)->is_look_due = true;
    core->is_beat_wanted = true;
    core->are_peers_stale = true;
    TRACE(&core->options.trace, "map %llu installed", (unsigned long long)core->map_version);
}
