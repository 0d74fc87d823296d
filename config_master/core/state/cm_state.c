#include "config_master/core/state/cm_state.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/array.h"
#include "base/sections.h"
#include "placement/placement.h"

struct cm_state *cm_state_new(const struct uuid *cluster)
{
    struct cm_state *state = mem_calloc(1, sizeof *state);
    state->cluster = *cluster;
    list_init(&state->chain_changes);
    list_init(&state->node_changes);
    list_init(&state->bucket_changes);
    list_init(&state->decided_chains);
    cm_change_log_reset(&state->key_log, 0);
    cm_change_log_reset(&state->bucket_log, 0);
    cm_state_clear_snapshots(state);
    return state;
}

void cm_key_release(struct cm_key *key)
{
    explicit_bzero(key->record, key->length);
    mem_free(key->record);
}

void cm_state_free(struct cm_state *state)
{
    if (state == NULL)
        return;
    cm_state_clear_snapshots(state);
    for (uint32_t i = 0; i < state->node_count; i++)
        mem_free(state->nodes[i]);
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        mem_free(state->buckets[i]->config);
        mem_free(state->buckets[i]);
    }
    mem_free(state->buckets);
    mem_free(state->groups.items);
    mem_free(state->deletions.items);
    cm_state_clear_retired_copies(state);
    for (uint32_t i = 0; i < state->key_count; i++)
        cm_key_release(&state->keys[i]);
    mem_free(state->keys);
    cm_change_log_reset(&state->key_log, 0);
    cm_change_log_reset(&state->bucket_log, 0);
    mem_free(state->chains);
    mem_free(state);
}

/* ---- nodes ---- */

/* Position of the first node whose id is not below. */
static uint32_t node_position(const struct cm_state *state, uint32_t id)
{
    uint32_t low = 0;
    uint32_t high = state->node_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (state->nodes[middle]->id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint32_t cm_state_node_after(const struct cm_state *state, uint32_t id)
{
    return id == UINT32_MAX ? state->node_count : node_position(state, id + 1);
}

struct cm_node *cm_state_node(const struct cm_state *state, uint32_t id)
{
    uint32_t position = node_position(state, id);
    if (position == state->node_count || state->nodes[position]->id != id)
        return NULL;
    return state->nodes[position];
}

struct cm_node *cm_state_add_node(struct cm_state *state, uint32_t id)
{
    PRE(state->node_count < BOUND_NODES && cm_state_node(state, id) == NULL);
    uint32_t position = node_position(state, id);
    struct cm_node *node = mem_calloc(1, sizeof *node);
    node->id = id;
    list_init(&node->change);
    memmove(&state->nodes[position + 1], &state->nodes[position],
            (state->node_count - position) * sizeof(struct cm_node *));
    state->nodes[position] = node;
    state->node_count++;
    return node;
}

void cm_state_touch_node(struct cm_state *state, struct cm_node *node, uint64_t index)
{
    node->version = index;
    state->version = index;
    list_remove(&node->change);
    list_append(&state->node_changes, &node->change);
}

static struct cm_tombstone *tombstone_add(struct cm_state *state, uint64_t index)
{
    if (state->tombstone_count == CM_TOMBSTONES) {
        state->tombstone_floor = state->tombstones[0].version;
        memmove(&state->tombstones[0], &state->tombstones[1],
                (CM_TOMBSTONES - 1) * sizeof state->tombstones[0]);
        state->tombstone_count--;
    }
    struct cm_tombstone *tombstone = &state->tombstones[state->tombstone_count++];
    *tombstone = (struct cm_tombstone){.version = index};
    state->version = index;
    return tombstone;
}

void cm_state_remove_node(struct cm_state *state, struct cm_node *node, uint64_t index)
{
    tombstone_add(state, index)->node = node->id;
    uint32_t position = node_position(state, node->id);
    list_remove(&node->change);
    mem_free(node);
    state->node_count--;
    memmove(&state->nodes[position], &state->nodes[position + 1],
            (state->node_count - position) * sizeof(struct cm_node *));
}

void cm_node_to_wire(const struct cm_node *node, struct wire_node_info *ret_wire)
{
    *ret_wire = (struct wire_node_info){
        .node = node->id,
        .incarnation = node->incarnation,
        .disk = node->disk,
        .address = slice_of_text(node->address),
        .zone = slice_of_text(node->zone),
        .weight = node->weight,
        .pid = node->pid,
        .state = (uint8_t)node->state,
        .version = node->version,
        .space_total = node->space_total,
        .space_free = node->space_free,
    };
}

/* ---- buckets ---- */

/* Position of the first bucket whose name is not below (or above, when `after`). */
static uint32_t bucket_position(const struct cm_state *state, struct slice name, bool after)
{
    uint32_t low = 0;
    uint32_t high = state->bucket_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = slice_compare(slice_of_text(state->buckets[middle]->name), name);
        if (order < 0 || (after && order == 0))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct cm_bucket *cm_state_bucket(const struct cm_state *state, struct slice name)
{
    uint32_t position = bucket_position(state, name, false);
    if (position == state->bucket_count ||
        !slice_equal(slice_of_text(state->buckets[position]->name), name))
        return NULL;
    return state->buckets[position];
}

uint32_t cm_state_bucket_after(const struct cm_state *state, struct slice name)
{
    return bucket_position(state, name, true);
}

struct cm_bucket *cm_state_bucket_by_id(const struct cm_state *state, uint64_t id)
{
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        if (state->buckets[i]->id == id)
            return state->buckets[i];
    }
    return NULL;
}

bool cm_state_needs_time(const struct cm_state *state)
{
    if (state->snapshots.lock_count > 0)
        return true;
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        if (state->buckets[i]->has_object_lock)
            return true;
    }
    return false;
}

struct cm_bucket *cm_state_add_bucket(struct cm_state *state, struct slice name)
{
    PRE(name.length <= BOUND_BUCKET_NAME_MAX && state->bucket_count < BOUND_BUCKETS);
    PRE(cm_state_bucket(state, name) == NULL);
    state->buckets = array_grow(state->buckets, state->bucket_count, &state->bucket_capacity,
                                sizeof(struct cm_bucket *));
    uint32_t position = bucket_position(state, name, false);
    struct cm_bucket *bucket = mem_calloc(1, sizeof *bucket);
    state->quotas_changes++;
    memcpy(bucket->name, name.data, name.length);
    list_init(&bucket->change);
    list_init(&bucket->snapshots);
    memmove(&state->buckets[position + 1], &state->buckets[position],
            (state->bucket_count - position) * sizeof(struct cm_bucket *));
    state->buckets[position] = bucket;
    state->bucket_count++;
    return bucket;
}

void cm_state_touch_bucket(struct cm_state *state, struct cm_bucket *bucket, uint64_t index)
{
    cm_change_log_add(&state->bucket_log, slice_of_text(bucket->name), index);
    bucket->version = index;
    state->version = index;
    list_remove(&bucket->change);
    list_append(&state->bucket_changes, &bucket->change);
}

uint64_t cm_state_bucket_removed(const struct cm_state *state, struct slice name)
{
    for (uint32_t i = state->tombstone_count; i > 0; i--) {
        const struct cm_tombstone *tombstone = &state->tombstones[i - 1];
        if (tombstone->bucket != 0 &&
            (name.length == 0 || slice_equal(slice_of_text(tombstone->name), name)))
            return tombstone->version;
    }
    return state->tombstone_floor;
}

void cm_state_remove_bucket(struct cm_state *state, struct cm_bucket *bucket, uint64_t index)
{
    PRE(bucket->snapshot_count == 0);
    struct cm_tombstone *tombstone = tombstone_add(state, index);
    cm_change_log_add(&state->bucket_log, slice_of_text(bucket->name), index);
    tombstone->bucket = bucket->id;
    memcpy(tombstone->name, bucket->name, sizeof tombstone->name);
    uint32_t position = bucket_position(state, slice_of_text(bucket->name), false);
    list_remove(&bucket->change);
    state->configs_bytes -= bucket->config_length;
    state->quotas_changes++;
    mem_free(bucket->config);
    mem_free(bucket);
    state->bucket_count--;
    memmove(&state->buckets[position], &state->buckets[position + 1],
            (state->bucket_count - position) * sizeof(struct cm_bucket *));
}

void cm_state_clear_snapshots(struct cm_state *state)
{
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        list_init(&state->buckets[i]->snapshots);
        state->buckets[i]->snapshot_count = 0;
    }
    for (uint32_t i = 0; i < state->snapshots.count; i++)
        mem_free(state->snapshots.by_id[i]);
    mem_free(state->snapshots.by_id);
    state->snapshots = (struct cm_snapshots){0};
    list_init(&state->snapshots.changes);
    list_init(&state->snapshots.tombstones);
}

bool cm_state_set_bucket_config(struct cm_state *state, struct cm_bucket *bucket,
                                struct slice config, uint64_t index)
{
    PRE(config.length <= BOUND_BUCKET_CONFIG_BYTES);
    uint64_t bytes = state->configs_bytes - bucket->config_length + config.length;
    if (bytes > BOUND_BUCKET_CONFIGS_BYTES)
        return false;
    mem_free(bucket->config);
    bucket->config = mem_alloc(config.length == 0 ? 1 : config.length);
    if (config.length > 0)
        memcpy(bucket->config, config.data, config.length);
    bucket->config_length = (uint32_t)config.length;
    bucket->config_version = index;
    cm_change_log_add(&state->bucket_log, slice_of_text(bucket->name), index);
    state->configs_bytes = bytes;
    state->quotas_changes++;
    return true;
}

struct slice cm_bucket_section(const struct cm_bucket *bucket, unsigned number)
{
    struct slice rest = slice_of(NULL, 0);
    if (bucket->config_length > 0 && bucket->config[0] == SECTIONS_FORMAT)
        rest = slice_of(bucket->config + 1, bucket->config_length - 1);
    unsigned section;
    struct slice bytes;
    while (section_next(&rest, &section, &bytes))
        if (section == number)
            return bytes;
    return slice_of(NULL, 0);
}

struct slice cm_bucket_owner(const struct cm_bucket *bucket)
{
    return cm_bucket_section(bucket, SECTION_OWNER);
}

void cm_bucket_to_wire(const struct cm_bucket *bucket, struct wire_bucket_info *ret_wire)
{
    *ret_wire = (struct wire_bucket_info){
        .bucket = bucket->id,
        .name = slice_of_text(bucket->name),
        .state = (uint8_t)bucket->state,
        .created_ms = bucket->created_ms,
        .version = bucket->version,
        .versioning = (uint8_t)bucket->versioning,
        .object_lock = bucket->has_object_lock,
        .retention = bucket->retention.mode,
        .retention_days = bucket->retention.days,
        .retention_years = bucket->retention.years,
        .history = bucket->history,
        .coding = bucket->coding,
    };
}

/* ---- chains ---- */

void cm_state_init_chains(struct cm_state *state, uint32_t count)
{
    PRE(state->chain_count == 0 && count <= BOUND_CHAINS);
    state->chains = mem_calloc(count == 0 ? 1 : count, sizeof *state->chains);
    state->chain_count = state->chain_capacity = count;
    for (uint32_t i = 0; i < count; i++) {
        list_init(&state->chains[i].change);
        list_init(&state->chains[i].decided_link);
    }
}

/* `to` takes the place of `from` in its list. */
static void replace_link(struct list_node *from, struct list_node *to)
{
    list_insert_before(from, to);
    list_remove(from);
}

void cm_state_reserve_chains(struct cm_state *state, uint32_t capacity)
{
    if (capacity <= state->chain_capacity)
        return;
    PRE(capacity <= BOUND_CHAINS);
    struct cm_chain *chains = mem_calloc(capacity, sizeof *chains);
    for (uint32_t i = 0; i < capacity; i++) {
        if (i < state->chain_count)
            chains[i] = state->chains[i];
        list_init(&chains[i].change);
        list_init(&chains[i].decided_link);
        if (i >= state->chain_count)
            continue;
        replace_link(&state->chains[i].change, &chains[i].change);
        replace_link(&state->chains[i].decided_link, &chains[i].decided_link);
    }
    mem_free(state->chains);
    state->chains = chains;
    state->chain_capacity = capacity;
}

struct wire_row cm_row_to_wire(const struct cm_state *state, const struct plan_row *row)
{
    struct wire_row wire = plan_row_to_wire(row);
    wire.splits = pl_splits(state->chains_founded, state->chain_count, row->chain);
    return wire;
}

void cm_state_touch_chain(struct cm_state *state, struct cm_chain *chain, uint64_t index)
{
    chain->active.version = index;
    state->version = index;
    list_remove(&chain->change);
    list_append(&state->chain_changes, &chain->change);
}

uint32_t cm_member_find(const struct wire_member *members, uint32_t count,
                        struct wire_member member)
{
    uint32_t i = 0;
    while (i < count && !cm_member_equal(members[i], member))
        i++;
    return i;
}

bool cm_row_has_member(const struct plan_row *row, struct wire_member member)
{
    return cm_member_find(row->members, row->members_count, member) < row->members_count;
}

bool cm_row_has_node(const struct plan_row *row, uint32_t node)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (row->members[i].node == node)
            return true;
    }
    return false;
}

static bool row_names(const struct plan_row *row, uint32_t node)
{
    return row->joiner.node == node || cm_row_has_node(row, node);
}

uint32_t cm_state_memberships(const struct cm_state *state, uint32_t node, uint32_t *ret_chain)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->chain_count; i++) {
        const struct cm_chain *chain = &state->chains[i];
        if (!row_names(&chain->active, node) &&
            !(chain->has_decided && row_names(&chain->decided, node)))
            continue;
        if (count == 0 && ret_chain != NULL)
            *ret_chain = i;
        count++;
    }
    return count;
}

bool cm_state_is_retired(const struct cm_state *state, const struct uuid *disk)
{
    for (uint32_t i = 0; i < state->retired_count; i++) {
        if (uuid_equal(&state->retired[i], disk))
            return true;
    }
    return false;
}

void cm_state_retire(struct cm_state *state, const struct uuid *disk)
{
    if (state->retired_count == CM_RETIRED) {
        memmove(&state->retired[0], &state->retired[1],
                (CM_RETIRED - 1) * sizeof state->retired[0]);
        state->retired_count--;
    }
    state->retired[state->retired_count++] = *disk;
}

void cm_state_unretire(struct cm_state *state, const struct uuid *disk)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->retired_count; i++)
        if (!uuid_equal(&state->retired[i], disk))
            state->retired[kept++] = state->retired[i];
    state->retired_count = kept;
}

void cm_state_clear_retired_copies(struct cm_state *state)
{
    for (uint32_t i = 0; i < state->retired_copies.count; i++)
        mem_free(state->retired_copies.disks[i].copies);
    mem_free(state->retired_copies.disks);
    state->retired_copies = (struct cm_retired_table){0};
}

/* ---- answers, links, settings ---- */

const struct cm_answer *cm_state_answer(const struct cm_state *state, uint64_t nonce)
{
    if (nonce == 0)
        return NULL;
    for (uint32_t i = 0; i < state->answer_count; i++) {
        if (state->answers[i].nonce == nonce)
            return &state->answers[i];
    }
    return NULL;
}

void cm_state_add_answer(struct cm_state *state, const struct cm_answer *answer)
{
    state->answers[state->answer_next] = *answer;
    state->answer_next = (state->answer_next + 1) % CM_NONCES;
    if (state->answer_count < CM_NONCES)
        state->answer_count++;
}

const struct cm_bad_link *cm_state_bad_link(const struct cm_state *state, uint32_t a, uint32_t b)
{
    uint32_t low = a < b ? a : b;
    uint32_t high = a < b ? b : a;
    for (uint32_t i = 0; i < state->bad_link_count; i++) {
        if (state->bad_links[i].low == low && state->bad_links[i].high == high)
            return &state->bad_links[i];
    }
    return NULL;
}

static struct cm_bad_link *bad_link_place(struct cm_state *state)
{
    if (state->bad_link_count < CM_BAD_LINKS)
        return &state->bad_links[state->bad_link_count++];
    struct cm_bad_link *oldest = &state->bad_links[0];
    for (uint32_t i = 1; i < CM_BAD_LINKS; i++) {
        if (state->bad_links[i].version < oldest->version)
            oldest = &state->bad_links[i];
    }
    return oldest;
}

uint32_t cm_state_strike_link(struct cm_state *state, uint32_t a, uint32_t b, uint64_t index)
{
    PRE(a != b);
    struct cm_bad_link *link = NULL;
    const struct cm_bad_link *known = cm_state_bad_link(state, a, b);
    if (known != NULL) {
        link = &state->bad_links[known - state->bad_links];
    } else {
        link = bad_link_place(state);
        *link = (struct cm_bad_link){.low = a < b ? a : b, .high = a < b ? b : a};
    }
    if (link->strikes < UINT32_MAX)
        link->strikes++;
    link->version = index;
    return (uint32_t)(link - state->bad_links);
}

uint64_t cm_state_setting(const struct cm_state *state, const char *name, uint64_t otherwise)
{
    for (uint32_t i = 0; i < state->setting_count; i++) {
        if (strcmp(state->settings[i].name, name) == 0)
            return state->settings[i].value;
    }
    return otherwise;
}

enum wire_stop cm_stop_state(const struct cm_state *state)
{
    return (enum wire_stop)(cm_state_setting(state, CM_STOP_SETTING, WIRE_STOP_NONE) %
                            CM_STOP_BY_HOST);
}

bool cm_stop_is_by_host(const struct cm_state *state)
{
    return cm_state_setting(state, CM_STOP_SETTING, WIRE_STOP_NONE) >= CM_STOP_BY_HOST;
}

bool cm_state_set_setting(struct cm_state *state, struct slice name, uint64_t value)
{
    struct cm_setting *setting = NULL;
    if (name.length >= sizeof setting->name)
        return false;
    for (uint32_t i = 0; i < state->setting_count && setting == NULL; i++) {
        if (slice_equal(slice_of_text(state->settings[i].name), name))
            setting = &state->settings[i];
    }
    if (setting == NULL) {
        if (state->setting_count == CM_SETTINGS)
            return false;
        setting = &state->settings[state->setting_count++];
        memset(setting, 0, sizeof *setting);
        memcpy(setting->name, name.data, name.length);
    }
    setting->value = value;
    return true;
}
