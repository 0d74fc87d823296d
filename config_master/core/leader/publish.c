#include "config_master/core/leader/publish.h"

#include "base/contract.h"
#include "base/text.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/bucket_snapshots.h"
#include "config_master/core/state/deletions.h"
#include "config_master/core/state/group_table.h"
#include "config_master/core/state/summary.h"
#include "config_master/core/state/trust.h"

/* Nodes before feature level 10 take no map of more pages. Half is left for deleted entries. */
enum { PAGE_GROUPS = 128, OLD_NODE_PAGES = 512 };
_Static_assert(BOUND_CHAINS / CM_PAGE_ROWS <= OLD_NODE_PAGES / 2 &&
                   BOUND_SNAPSHOTS / CM_PAGE_ROWS <= OLD_NODE_PAGES / 2 &&
                   BOUND_BUCKETS / CM_PAGE_BUCKETS <= OLD_NODE_PAGES / 2 &&
                   BOUND_NODES / CM_PAGE_NODES <= OLD_NODE_PAGES / 2 &&
                   BOUND_CODING_GROUPS / PAGE_GROUPS <= OLD_NODE_PAGES / 2,
               "every node takes the largest map");

static void fill_common(struct cm_core *core, struct wire_message *message, uint64_t request,
                        uint64_t from_version, uint64_t version)
{
    struct wire_config *config = &message->u.config;
    const struct cm_state *state = core->state;
    config->request = request;
    config->from_version = from_version;
    config->version = version;
    config->term_id = cm_terms_id_at(&state->terms, version);
    config->cluster = state->cluster;
    config->chain_count = state->chain_count;
    config->chains_founded = state->chains_founded;
    config->chains_wanted = state->chains_wanted;
    config->replicas = state->replicas;
    config->masters = core->masters;
    config->masters_count = core->masters_count;
}

static void fill_node(const struct cm_core *core, const struct cm_node *node,
                      struct wire_node_info *info)
{
    cm_node_to_wire(node, info);
    const struct cm_live *live = map_get(&core->lives, node->id);
    if (live != NULL && core->is_leader && live->space_total != 0) {
        info->space_total = live->space_total;
        info->space_free = live->space_free;
    }
}

/* How many elements of a change list are newer, counted up to `most`. */
static uint32_t count_chains(const struct cm_state *state, uint64_t from, uint32_t most)
{
    uint32_t count = 0;
    for (const struct list_node *at = state->chain_changes.previous;
         at != &state->chain_changes && count < most; at = at->previous) {
        if (CONTAINER_OF(at, struct cm_chain, change)->active.version <= from)
            break;
        count++;
    }
    return count;
}

static uint32_t count_nodes(const struct cm_state *state, uint64_t from)
{
    uint32_t count = 0;
    for (const struct list_node *at = state->node_changes.previous; at != &state->node_changes;
         at = at->previous) {
        if (CONTAINER_OF(at, struct cm_node, change)->version <= from)
            break;
        count++;
    }
    return count;
}

static uint32_t count_buckets(const struct cm_state *state, uint64_t from, uint32_t most)
{
    uint32_t count = 0;
    for (const struct list_node *at = state->bucket_changes.previous;
         at != &state->bucket_changes && count < most; at = at->previous) {
        if (CONTAINER_OF(at, struct cm_bucket, change)->version <= from)
            break;
        count++;
    }
    return count;
}

static uint32_t count_snapshots(const struct cm_state *state, uint64_t from, uint32_t most)
{
    uint32_t count = 0;
    for (const struct list_node *at = state->snapshots.changes.previous;
         at != &state->snapshots.changes && count < most; at = at->previous) {
        if (CONTAINER_OF(at, struct cm_snapshot, change)->version <= from)
            break;
        count++;
    }
    return count;
}

static uint32_t count_groups(const struct cm_state *state, uint64_t from)
{
    uint32_t count = 0;
    for (uint32_t i = 0; state->groups.version > from && i < state->groups.count; i++)
        count += state->groups.items[i].version > from;
    return count;
}

static uint32_t count_tombstones(const struct cm_state *state, uint64_t from)
{
    uint32_t count = 0;
    while (count < state->tombstone_count &&
           state->tombstones[state->tombstone_count - 1 - count].version > from)
        count++;
    return count;
}

static uint32_t page_rows(const struct cm_core *core)
{
    return core->options.page_rows == 0 ? CM_PAGE_ROWS : core->options.page_rows;
}

static uint32_t page_groups(const struct cm_core *core)
{
    return page_rows(core) < PAGE_GROUPS ? page_rows(core) : PAGE_GROUPS;
}

/* Clients look snapshots up by name, which takes the right to read the bucket. They learn the
 * holders of a coding group from its stubs. */
static bool gets_node_map(const struct cm_conn *conn)
{
    return conn->role == WIRE_ROLE_NODE;
}

static bool fits_a_delta(const struct cm_core *core, const struct cm_conn *conn, uint64_t from)
{
    const struct cm_state *state = core->state;
    if (gets_node_map(conn) &&
        (from < state->snapshots.floor || from < state->groups.floor ||
         state->deletions.count - cm_deletions_since(state, from) > WIRE_DELETIONS_PER_PAGE ||
         count_groups(state, from) > PAGE_GROUPS ||
         count_snapshots(state, from, page_rows(core) + 1) > page_rows(core)))
        return false;
    return from > 0 && from >= state->tombstone_floor &&
           count_chains(state, from, page_rows(core) + 1) <= page_rows(core) &&
           count_nodes(state, from) + count_tombstones(state, from) <= CM_PAGE_NODES &&
           count_buckets(state, from, CM_PAGE_BUCKETS) + count_tombstones(state, from) <=
               CM_PAGE_BUCKETS;
}

static void fill_delta_rows(const struct cm_state *state, struct wire_message *message,
                            uint64_t from)
{
    uint32_t count = count_chains(state, from, CM_PAGE_ROWS);
    struct wire_row *rows = cm_message_alloc(message, count * sizeof *rows);
    const struct list_node *at = state->chain_changes.previous;
    for (uint32_t i = 0; i < count; i++, at = at->previous)
        rows[count - 1 - i] =
            cm_row_to_wire(state, &CONTAINER_OF(at, struct cm_chain, change)->active);
    message->u.config.rows = rows;
    message->u.config.rows_count = count;
}

static void fill_delta_nodes(struct cm_core *core, struct wire_message *message, uint64_t from)
{
    const struct cm_state *state = core->state;
    uint32_t gone = count_tombstones(state, from);
    uint32_t count = count_nodes(state, from);
    struct wire_node_info *nodes = cm_message_alloc(message, (count + gone) * sizeof *nodes);
    uint32_t filled = 0;
    for (uint32_t i = state->tombstone_count - gone; i < state->tombstone_count; i++) {
        /* Removed: no address, unless the id is in use again (it follows in the list). */
        if (state->tombstones[i].node != 0 &&
            cm_state_node(state, state->tombstones[i].node) == NULL)
            nodes[filled++] = (struct wire_node_info){.node = state->tombstones[i].node,
                                                      .state = WIRE_NODE_DOWN,
                                                      .version = state->tombstones[i].version};
    }
    const struct list_node *at = state->node_changes.previous;
    for (uint32_t i = 0; i < count; i++, at = at->previous)
        fill_node(core, CONTAINER_OF(at, struct cm_node, change), &nodes[filled + count - 1 - i]);
    message->u.config.nodes = nodes;
    message->u.config.nodes_count = filled + count;
}

static void fill_delta_buckets(const struct cm_state *state, struct wire_message *message,
                               uint64_t from)
{
    uint32_t gone = count_tombstones(state, from);
    uint32_t count = count_buckets(state, from, CM_PAGE_BUCKETS);
    struct wire_bucket_info *buckets = cm_message_alloc(message, (count + gone) * sizeof *buckets);
    uint32_t filled = 0;
    for (uint32_t i = state->tombstone_count - gone; i < state->tombstone_count; i++) {
        if (state->tombstones[i].bucket != 0)
            buckets[filled++] =
                (struct wire_bucket_info){.bucket = state->tombstones[i].bucket,
                                          .name = slice_of_text(state->tombstones[i].name),
                                          .state = WIRE_BUCKET_GONE,
                                          .version = state->tombstones[i].version};
    }
    const struct list_node *at = state->bucket_changes.previous;
    for (uint32_t i = 0; i < count; i++, at = at->previous)
        cm_bucket_to_wire(CONTAINER_OF(at, struct cm_bucket, change),
                          &buckets[filled + count - 1 - i]);
    message->u.config.buckets = buckets;
    message->u.config.buckets_count = filled + count;
}

static void fill_delta_snapshots(const struct cm_state *state, struct wire_message *message,
                                 uint64_t from)
{
    uint32_t count = count_snapshots(state, from, CM_PAGE_ROWS);
    struct wire_map_snapshot *snapshots = cm_message_alloc(message, count * sizeof *snapshots);
    const struct list_node *at = state->snapshots.changes.previous;
    for (uint32_t i = 0; i < count; i++, at = at->previous)
        snapshots[count - 1 - i] =
            cm_snapshot_to_wire(CONTAINER_OF(at, struct cm_snapshot, change));
    message->u.config.snapshots = snapshots;
    message->u.config.snapshots_count = count;
}

/* True if more snapshots follow on later pages. */
static bool fill_page_snapshots(const struct cm_core *core, struct cm_stream *stream,
                                struct wire_message *message)
{
    const struct cm_snapshots *all = &core->state->snapshots;
    struct wire_config *config = &message->u.config;
    uint32_t from = cm_snapshots_after(core->state, stream->last_snapshot);
    uint32_t count = all->count - from < page_rows(core) ? all->count - from : page_rows(core);
    struct wire_map_snapshot *snapshots = cm_message_alloc(message, count * sizeof *snapshots);
    for (uint32_t i = 0; i < count; i++) {
        snapshots[i] = cm_snapshot_to_wire(all->by_id[from + i]);
        stream->last_snapshot = snapshots[i].id;
    }
    config->snapshots = snapshots;
    config->snapshots_count = count;
    config->snapshot_gaps = all->gaps;
    config->snapshot_gaps_count = stream->page == 0 ? all->gap_count : 0;
    return from + count < all->count;
}

static void fill_delta_groups(const struct cm_state *state, struct wire_message *message,
                              uint64_t from)
{
    struct wire_config *config = &message->u.config;
    uint32_t count = count_groups(state, from);
    struct wire_group *groups = cm_message_alloc(message, count * sizeof *groups);
    for (uint32_t i = 0; config->groups_count < count; i++)
        if (state->groups.items[i].version > from)
            groups[config->groups_count++] = cm_group_to_wire(&state->groups.items[i]);
    config->groups = groups;
}

/* True if more groups follow on later pages. */
static bool fill_page_groups(const struct cm_core *core, struct cm_stream *stream,
                             struct wire_message *message)
{
    const struct cm_groups *all = &core->state->groups;
    uint32_t from = cm_groups_after(core->state, stream->last_group);
    uint32_t count = all->count - from < page_groups(core) ? all->count - from : page_groups(core);
    struct wire_group *groups = cm_message_alloc(message, count * sizeof *groups);
    for (uint32_t i = 0; i < count; i++) {
        groups[i] = cm_group_to_wire(&all->items[from + i]);
        stream->last_group = groups[i].id;
    }
    message->u.config.groups = groups;
    message->u.config.groups_count = count;
    return from + count < all->count;
}

/* True if more records follow. */
static bool fill_deletions(const struct cm_state *state, struct wire_message *message,
                           uint32_t from)
{
    const struct cm_deletions *all = &state->deletions;
    struct wire_config *config = &message->u.config;
    uint32_t left = all->count - from;
    uint32_t count = left < WIRE_DELETIONS_PER_PAGE ? left : WIRE_DELETIONS_PER_PAGE;
    struct wire_deletion *records = cm_message_alloc(message, count * sizeof *records);
    for (uint32_t i = 0; i < count; i++)
        records[i] = all->items[from + i];
    config->deletions = records;
    config->deletions_count = count;
    config->deletions_floor = all->floor;
    config->first_ids = all->first_ids;
    return count < left;
}

static bool fill_page_deletions(const struct cm_state *state, struct cm_stream *stream,
                                struct wire_message *message)
{
    const struct wire_config *config = &message->u.config;
    bool has_more =
        fill_deletions(state, message, cm_deletions_after(state, stream->last_deletion));
    if (config->deletions_count > 0)
        stream->last_deletion = config->deletions[config->deletions_count - 1];
    return has_more;
}

/* The revocations, if they have changed since that version of the map. */
static void fill_trust(const struct cm_state *state, struct wire_message *message, uint64_t from)
{
    const struct cm_trust *trust = &state->trust;
    struct wire_config *config = &message->u.config;
    if (trust->version <= from)
        return;
    struct wire_serial *serials =
        cm_message_alloc(message, trust->revocation_count * sizeof *serials);
    for (uint32_t i = 0; i < trust->revocation_count; i++)
        serials[i].serial = trust->revocations[i].serial;
    config->trust_version = trust->version;
    config->tls_only = cm_state_setting(state, CM_TLS_ONLY_SETTING, 0) != 0;
    config->revoked = serials;
    config->revoked_count = trust->revocation_count;
}

static void fill_blocked_keys(const struct cm_state *state, struct wire_message *message)
{
    struct slice ids = blocked_keys_ids(&state->blocked_keys);
    if (ids.length > 0)
        message->u.config.blocked_keys = slice_of(
            memcpy(cm_message_alloc(message, ids.length), ids.data, ids.length), ids.length);
}

static void send_delta(struct cm_core *core, const struct cm_conn *conn, uint64_t request,
                       uint64_t from)
{
    struct wire_message *message = cm_emit_message(core, conn->conn, WIRE_CONFIG);
    fill_common(core, message, request, from, core->state->version);
    fill_trust(core->state, message, from);
    fill_delta_rows(core->state, message, from);
    fill_delta_nodes(core, message, from);
    fill_delta_buckets(core->state, message, from);
    if (gets_node_map(conn)) {
        fill_delta_snapshots(core->state, message, from);
        fill_delta_groups(core->state, message, from);
        fill_blocked_keys(core->state, message);
        (void)fill_deletions(core->state, message, cm_deletions_since(core->state, from));
    }
}

/* The next page of a complete map. */
static void send_page(struct cm_core *core, struct cm_conn *conn)
{
    const struct cm_state *state = core->state;
    struct cm_stream *stream = &conn->stream;
    struct wire_message *message = cm_emit_message(core, conn->conn, WIRE_CONFIG);
    struct wire_config *config = &message->u.config;
    fill_common(core, message, stream->request, 0, stream->version);
    if (stream->page == 0)
        fill_trust(core->state, message, 0);

    uint32_t rows_count = state->chain_count - stream->next_chain;
    rows_count = rows_count < page_rows(core) ? rows_count : page_rows(core);
    struct wire_row *rows = cm_message_alloc(message, rows_count * sizeof *rows);
    for (uint32_t i = 0; i < rows_count; i++)
        rows[i] = cm_row_to_wire(state, &state->chains[stream->next_chain + i].active);
    stream->next_chain += rows_count;

    uint32_t from = cm_state_node_after(state, stream->last_node);
    uint32_t nodes_count = state->node_count - from;
    nodes_count = nodes_count < CM_PAGE_NODES ? nodes_count : CM_PAGE_NODES;
    struct wire_node_info *nodes = cm_message_alloc(message, nodes_count * sizeof *nodes);
    for (uint32_t i = 0; i < nodes_count; i++)
        fill_node(core, state->nodes[from + i], &nodes[i]);
    if (nodes_count > 0)
        stream->last_node = nodes[nodes_count - 1].node;
    bool more_nodes = from + nodes_count < state->node_count;

    from = cm_state_bucket_after(state, slice_of_text(stream->last_bucket));
    uint32_t buckets_count = state->bucket_count - from;
    buckets_count = buckets_count < CM_PAGE_BUCKETS ? buckets_count : CM_PAGE_BUCKETS;
    struct wire_bucket_info *buckets = cm_message_alloc(message, buckets_count * sizeof *buckets);
    for (uint32_t i = 0; i < buckets_count; i++)
        cm_bucket_to_wire(state->buckets[from + i], &buckets[i]);
    if (buckets_count > 0)
        memcpy(stream->last_bucket, state->buckets[from + buckets_count - 1]->name,
               sizeof stream->last_bucket);
    bool more_buckets = from + buckets_count < state->bucket_count;
    bool more_snapshots = gets_node_map(conn) && fill_page_snapshots(core, stream, message);
    bool more_groups = gets_node_map(conn) && fill_page_groups(core, stream, message);
    bool more_deletions = gets_node_map(conn) && fill_page_deletions(state, stream, message);

    config->rows = rows;
    config->rows_count = rows_count;
    config->nodes = nodes;
    config->nodes_count = nodes_count;
    config->buckets = buckets;
    config->buckets_count = buckets_count;
    config->page = stream->page++;
    config->more = stream->next_chain < state->chain_count || more_nodes || more_buckets ||
                   more_snapshots || more_groups || more_deletions;
    stream->is_open = config->more;
    if (gets_node_map(conn) && !config->more)
        fill_blocked_keys(state, message);
}

static void open_stream(struct cm_core *core, struct cm_conn *conn, uint64_t request)
{
    conn->stream =
        (struct cm_stream){.is_open = true, .request = request, .version = core->state->version};
    core->streams_open = true; /* also when it is a watch's deadline that opened it */
}

/* Brings one connection up to the present version, or starts to. */
static void send_map(struct cm_core *core, struct cm_conn *conn, uint64_t request, uint64_t from)
{
    conn->sent_version = core->state->version;
    if (fits_a_delta(core, conn, from))
        send_delta(core, conn, request, from);
    else
        open_stream(core, conn, request);
}

static void push_to_nodes(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_conn *conn;
    while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL) {
        if (conn->is_node && !conn->stream.is_open && conn->sent_version < core->state->version)
            send_map(core, conn, 0, conn->sent_version);
    }
}

/* A delta that changes nothing but the list of the masters. */
static void send_masters(struct cm_core *core, uint64_t conn, uint64_t request)
{
    struct wire_message *message = cm_emit_message(core, conn, WIRE_CONFIG);
    fill_common(core, message, request, core->state->version, core->state->version);
}

static void answer_watches(struct cm_core *core)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < core->watch_count; i++) {
        struct cm_watch watch = core->watches[i];
        struct cm_conn *conn = map_get(&core->conns, watch.conn);
        if (conn == NULL)
            continue;
        bool is_newer = core->state->version > watch.have_version;
        bool is_due = is_newer || core->now_us >= watch.deadline_us;
        if (!is_due || conn->stream.is_open) {
            core->watches[kept++] = watch;
        } else if (is_newer || watch.have_version == 0) {
            send_map(core, conn, watch.request, watch.have_version);
        } else {
            send_masters(core, watch.conn, watch.request);
        }
    }
    core->watch_count = kept;
}

static void run_streams(struct cm_core *core)
{
    uint32_t pages = 0;
    core->streams_open = false;
    size_t cursor = 0;
    struct cm_conn *conn;
    while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL) {
        while (conn->stream.is_open && pages < CM_PAGES_PER_STEP) {
            send_page(core, conn);
            pages++;
        }
        core->streams_open = core->streams_open || conn->stream.is_open;
    }
    if (!core->streams_open && pages > 0)
        core->push_due = true; /* what changed meanwhile */
}

void cm_publish_changed(struct cm_core *core)
{
    core->push_due = true;
}

void cm_publish_again(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_conn *conn;
    while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL) {
        /* Positions in the old state mean nothing, and all pages tell of the same chains. */
        if (conn->stream.is_open)
            conn->stream = (struct cm_stream){
                .is_open = true, .request = conn->stream.request, .version = core->state->version};
    }
}

void cm_summary_tell(const struct cm_state *state, struct wire_message *message)
{
    struct codec writer = {0};
    cm_summary_write(&writer, state);
    uint8_t *bytes = cm_message_alloc(message, writer.length);
    memcpy(bytes, writer.data, writer.length);
    message->u.beat_reply.summary = slice_of(bytes, writer.length);
    message->u.beat_reply.summary_index = state->applied;
    codec_release(&writer);
}

void cm_send_masters(struct cm_core *core, const struct cm_conn *conn)
{
    if (core->masters_count > 0 && !conn->stream.is_open && conn->sent_version != 0)
        send_masters(core, conn->conn, 0);
}

void cm_publish_masters(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_conn *conn;
    for (uint32_t i = 0; i < core->watch_count; i++)
        core->watches[i].deadline_us = core->now_us;
    core->watch_due_us = core->now_us;
    while (core->is_leader && (conn = map_next(&core->conns, &cursor, NULL)) != NULL)
        if (conn->is_node)
            cm_send_masters(core, conn);
}

void cm_send_decided(struct cm_core *core, const struct cm_chain *chain, uint32_t only_node)
{
    for (uint32_t i = 0; i < chain->active.members_count; i++) {
        struct wire_member member = chain->active.members[i];
        const struct cm_live *live = cm_live(core, member.node);
        if ((only_node != 0 && member.node != only_node) || live == NULL || live->conn == 0 ||
            live->incarnation != member.incarnation || cm_row_has_member(&chain->decided, member))
            continue;
        struct wire_message *message = cm_emit_message(core, live->conn, WIRE_DECIDED);
        message->u.decided.row = cm_row_to_wire(core->state, &chain->decided);
    }
}

void cm_publish_run(struct cm_core *core)
{
    bool is_due = core->push_due;
    core->push_due = false;
    if (is_due && core->is_leader)
        push_to_nodes(core);
    if (core->watch_count > 0 && (is_due || core->now_us >= core->watch_due_us)) {
        answer_watches(core);
        core->watch_due_us = UINT64_MAX;
        for (uint32_t i = 0; i < core->watch_count; i++) {
            if (core->watches[i].deadline_us < core->watch_due_us)
                core->watch_due_us = core->watches[i].deadline_us;
        }
    }
    if (is_due || core->streams_open)
        run_streams(core);
}

enum { WATCH_MS_MAX = 60000, WATCHES_PER_CONN = 8 };

static struct wire_message *refuse_watch(struct cm_core *core, uint64_t conn, uint64_t request,
                                         enum err err)
{
    struct wire_message *message = cm_emit_message(core, conn, WIRE_REFUSED);
    message->u.refused.request = request;
    message->u.refused.err = (uint32_t)err;
    return message;
}

/* A master applies its log only once there is a leader. Silence would look like a new cluster. */
static void refuse_without_leader(struct cm_core *core, uint64_t conn, uint64_t request)
{
    uint32_t reachable = 0;
    struct text missing;
    text_init(&missing);
    for (uint32_t i = 0; i < core->masters_count; i++) {
        const struct wire_master_info *master = &core->masters[i];
        reachable += master->reachable ? 1 : 0;
        if (!master->reachable)
            text_append(&missing, "%s%.*s", missing.length == 0 ? "" : ", ",
                        (int)master->address.length, (const char *)master->address.data);
    }
    struct wire_message *message = refuse_watch(core, conn, request, ERR_NO_LEADER);
    uint32_t id = core->options.id;
    if (core->masters_count == 0)
        message->u.refused.text = cm_message_format(
            message, "master %u is waiting to be added to a cluster (catena admin master-add)", id);
    else if (reachable > core->masters_count / 2)
        message->u.refused.text =
            cm_message_format(message, "master %u knows no leader yet; try again", id);
    else
        message->u.refused.text = cm_message_format(
            message,
            "there is no quorum: master %u reaches %u of %u masters, itself included; start the "
            "others, or check the network between them. Missing: %s",
            id, reachable, core->masters_count, text_cstr(&missing));
    text_release(&missing);
}

void cm_watch_start(struct cm_core *core, struct cm_conn *conn, const struct wire_watch *watch)
{
    conn->gateway_end_s = watch->gateway_end_s;
    conn->gateway = watch->gateway;
    conn->certificate = watch->certificate;
    /* A client without a map gives its watch up after a moment, silently, and asks again. */
    if (watch->have_version == 0)
        cm_watch_forget(core, conn->conn);
    if (core->state->version == 0 && core->leader == 0 && !core->is_leader) {
        refuse_without_leader(core, conn->conn, watch->request);
        return;
    }
    uint32_t own = 0;
    for (uint32_t i = 0; i < core->watch_count; i++)
        own += core->watches[i].conn == conn->conn ? 1 : 0;
    if (core->watch_count == CM_WATCHES || own == WATCHES_PER_CONN) {
        struct wire_message *message = refuse_watch(core, conn->conn, watch->request, ERR_BUSY);
        message->u.refused.text = cm_message_format(
            message, "master %u holds too many watches; ask another master or later",
            core->options.id);
        return;
    }
    uint64_t wait_ms = watch->wait_ms < WATCH_MS_MAX ? watch->wait_ms : WATCH_MS_MAX;
    core->watches[core->watch_count++] = (struct cm_watch){
        .conn = conn->conn,
        .request = watch->request,
        .have_version = watch->have_version,
        .deadline_us = core->now_us + wait_ms * 1000,
    };
    core->watch_due_us = core->now_us; /* looked at in this step */
    core->streams_open = true;
}

void cm_watch_forget(struct cm_core *core, uint64_t conn)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < core->watch_count; i++) {
        if (core->watches[i].conn != conn)
            core->watches[kept++] = core->watches[i];
    }
    core->watch_count = kept;
}

uint64_t cm_publish_deadline_us(const struct cm_core *core)
{
    if (core->streams_open || core->push_due)
        return core->now_us;
    return core->watch_count > 0 ? core->watch_due_us : UINT64_MAX;
}
