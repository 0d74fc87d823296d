#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/generic/owning_map.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/admin/admin.h"
#include "config_master/core/admin/apply.h"
#include "config_master/core/admin/bucket/op_bucket_delete.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/op_masters.h"
#include "config_master/core/admin/op_scrub.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/beat.h"
#include "config_master/core/coding/coding.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/activation.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/detector.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/features.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/planner.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/leader/quotas.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/leader/swap.h"
#include "config_master/core/leader/timeline.h"
#include "config_master/core/retired/orders.h"
#include "config_master/core/snapshots/holds.h"
#include "config_master/core/snapshots/scheduler.h"
#include "config_master/core/snapshots/snapshots.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/rollback.h"
#include "config_master/core/status/certificates.h"
#include "config_master/core/status/durability.h"
#include "config_master/core/status/jobs.h"

enum { CONNS_MAX = 16384, DRIFT_PPM_MAX = 100000 };

enum err cm_options_check(const struct cm_options *options, const char **ret_why)
{
    const char *why = NULL;
    if (options->id == 0)
        why = "the master's id must not be 0";
    else if (uuid_is_zero(&options->cluster))
        why = "the cluster UUID is missing";
    else if (options->heartbeat_us < 1000)
        why = "the heartbeat must be at least 1 ms";
    else if (options->heartbeat_us * 3 > options->silence_us)
        why = "silence must be at least three heartbeats, or one lost message causes a failover";
    else if (options->election_min_us == 0 || options->election_min_us >= options->lease_us)
        why = "the election timeout must be shorter than the lease, or a leader change stops reads "
              "and writes";
    else if (options->lease_us < 3 * options->heartbeat_us)
        why = "the lease must last at least three heartbeats";
    else if (options->lease_us > 3600000000ull || options->silence_us > 3600000000ull)
        why = "lease and silence must be at most one hour";
    else if (options->drift_ppm > DRIFT_PPM_MAX)
        why = "the clock drift allowed for must be at most 100,000 ppm";
    else if (options->readmit_min_us == 0 || options->readmit_min_us > options->readmit_max_us)
        why = "the re-admission delay must be positive and at most its maximum";
    else if (options->joins_per_node_max == 0)
        why = "at least one resync per node must be allowed";
    else if (options->page_rows > CM_PAGE_ROWS)
        why = "a page of the map must have at most 512 chains";
    if (why != NULL && ret_why != NULL)
        *ret_why = why;
    return why == NULL ? ERR_OK : ERR_INVALID;
}

/* Forgets all that is known or planned per chain: the term has changed, or the state has other
 * chains. */
static void reset_chains(struct cm_core *core)
{
    cm_books_reset(core);
    cm_replan_reset(core);
    cm_planner_reset(core);
    cm_swap_reset(core);
    cm_moves_reset(core);
    cm_marks_reset(core);
    cm_split_reset(core);
    cm_jobs_reset(core);
    cm_orders_reset(core);
}

struct cm_core *cm_core_new(const struct cm_options *options, uint64_t seed, uint64_t now_us)
{
    PRE(cm_options_check(options, NULL) == ERR_OK);
    struct cm_core *core = mem_calloc(1, sizeof *core);
    core->options = *options;
    prng_init(&core->prng, seed);
    core->state = cm_state_new(&options->cluster);
    core->now_us = now_us;
    core->last_step_us = now_us;
    core->next_id = 1;
    core->watch_due_us = UINT64_MAX;
    map_init(&core->lives);
    map_init(&core->conns);
    map_init(&core->stale_copies);
    map_init(&core->scheduler.waiters);
    core->status = mem_calloc(1, sizeof *core->status);
    core->admin = cm_admin_new();
    cm_quotas_begin(core);
    cm_coding_init(core);
    reset_chains(core);
    return core;
}

void cm_core_free(struct cm_core *core)
{
    if (core == NULL)
        return;
    cm_admin_free(core);
    cm_snapshots_release(core);
    cm_coding_free(core);
    cm_orders_reset(core);
    mem_free(core->status);
    cm_quotas_reset(core);
    map_free_values(&core->lives);
    map_free_values(&core->conns);
    map_free_values(&core->stale_copies);
    mem_free(core->books);
    mem_free(core->absences);
    mem_free(core->dirty);
    mem_free(core->swap_plan);
    cm_state_free(core->state);
    mem_free(core);
}

uint32_t cm_core_scrub_order(const struct cm_core *core)
{
    return core->masters_scrub_order;
}

const struct cm_state *cm_core_state(const struct cm_core *core)
{
    return core->state;
}

static void halt(struct cm_core *core, const char *text)
{
    core->is_halted = true;
    cm_emit(core, CM_EFFECT_HALT)->text = text;
}

/* ---- connections ---- */

/* R50: a program that knows of no splits would look for half of the objects in the wrong chains. */
static void refuse_old_client(struct cm_core *core, const struct cm_conn *conn)
{
    if (core->state->chains_founded == 0 || conn->role != WIRE_ROLE_CLIENT ||
        conn->features >= FEATURES_SPLITS)
        return;
    struct wire_message *message = cm_emit_message(core, conn->conn, WIRE_REFUSED);
    message->u.refused.err = ERR_UNSUPPORTED;
    message->u.refused.text = slice_of_text(CM_SPLIT_REFUSAL);
    cm_emit(core, CM_EFFECT_CLOSE)->conn = conn->conn;
}

static void refuse_old_clients(struct cm_core *core)
{
    size_t cursor = 0;
    const struct cm_conn *conn;
    while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL)
        refuse_old_client(core, conn);
}

static void on_connected(struct cm_core *core, const struct cm_event *event)
{
    const struct wire_hello *hello = event->hello;
    PRE(hello != NULL && map_get(&core->conns, event->conn) == NULL);
    bool is_foreign =
        !uuid_is_zero(&hello->cluster) && !uuid_equal(&hello->cluster, &core->options.cluster);
    if (is_foreign || core->conns.count >= CONNS_MAX || hello->role > WIRE_ROLE_MASTER) {
        struct wire_message *message = cm_emit_message(core, event->conn, WIRE_REFUSED);
        message->u.refused.err = is_foreign ? ERR_WRONG_CLUSTER : ERR_BUSY;
        char mine[UUID_TEXT_SIZE];
        char theirs[UUID_TEXT_SIZE];
        message->u.refused.text =
            is_foreign ? cm_message_format(message, "this master belongs to cluster %s, not to %s",
                                           uuid_format(&core->options.cluster, mine),
                                           uuid_format(&hello->cluster, theirs))
                       : cm_message_format(message, "master %u has too many connections",
                                           core->options.id);
        cm_emit(core, CM_EFFECT_CLOSE)->conn = event->conn;
        return;
    }
    struct cm_conn *conn = mem_calloc(1, sizeof *conn);
    conn->conn = event->conn;
    conn->role = (enum wire_role)hello->role;
    conn->id = hello->id;
    conn->incarnation = hello->incarnation;
    conn->features = hello->features;
    map_put(&core->conns, event->conn, conn);
    refuse_old_client(core, conn);
}

static void on_disconnected(struct cm_core *core, uint64_t id)
{
    struct cm_conn *conn = map_remove(&core->conns, id);
    if (conn == NULL)
        return;
    cm_watch_forget(core, id);
    cm_admin_forget(core, id);
    if (conn->is_node)
        cm_detector_disconnected(core, conn->id, id);
    mem_free(conn);
}

static void on_receive(struct cm_core *core, const struct cm_event *event)
{
    const struct wire_message *message = event->message;
    struct cm_conn *conn = map_get(&core->conns, event->conn);
    if (conn == NULL)
        return; /* its last words were under way when it was closed */
    if (message->type == WIRE_HEARTBEAT) {
        cm_beat(core, conn, &message->u.heartbeat);
    } else if (message->type == WIRE_OBITUARY) {
        cm_detector_obituary(core, conn->conn, &message->u.obituary);
        const struct cm_node *node = cm_state_node(core->state, message->u.obituary.node);
        if (core->is_leader && node != NULL)
            cm_detector_judge_node(core, node, false);
    } else if (message->type == WIRE_WATCH) {
        cm_watch_start(core, conn, &message->u.watch);
    } else if (message->type == WIRE_ADMIN) {
        cm_admin_start(core, conn->conn, message);
    } else if (message->type != WIRE_REFUSED) {
        struct wire_message *reply = cm_emit_message(core, conn->conn, WIRE_REFUSED);
        reply->u.refused.request = wire_message_request(message);
        reply->u.refused.err = ERR_PROTOCOL;
        reply->u.refused.text = cm_message_format(
            reply, "a master does not take %s; ask a storage node", wire_type_name(message->type));
    }
}

/* ---- the log ---- */

/* What the leader does about a configuration that was decided or became active. */
static void lead_row_change(struct cm_core *core, uint32_t chain, unsigned change_kind)
{
    if (!core->is_leader || chain >= core->book_count)
        return;
    const struct cm_chain *state = &core->state->chains[chain];
    bool is_decided = change_kind == CM_CHANGE_DECIDE;
    const struct plan_row *row = is_decided ? &state->decided : &state->active;
    TRACE(&core->options.trace, "chain-%s chain=%u epoch=%llu members=%u joiner=%u",
          is_decided ? "decided" : "active", chain, (unsigned long long)row->epoch,
          row->members_count, row->joiner.node);
    core->books[chain].unsound_us = core->now_us;
    cm_swap_row_changed(core, chain, is_decided);
    cm_split_row_changed(core, chain, change_kind);
    cm_moves_row_changed(core, chain);
    cm_space_row_changed(core, chain);
    cm_books_row_changed(core, chain);
    /* The copy under way keeps its place; what waited for places may go on. */
    cm_replan_chain(core, chain);
    if (is_decided) {
        cm_activation_decided(core, chain);
        cm_send_decided(core, state, 0);
    } else {
        core->books[chain].gather_since_us = 0;
        core->room_due = true;
    }
}

static void on_row(void *context, uint32_t chain, unsigned change_kind)
{
    struct cm_core *core = context;
    if (change_kind != 0) {
        cm_absences_row_changed(core, chain);
        lead_row_change(core, chain, change_kind);
        return;
    }
    if (core->is_leader)
        TRACE(&core->options.trace, "chains-initialized chains=%u replicas=%u",
              core->state->chain_count, core->state->replicas);
    core->founded_us = core->is_leader ? core->now_us : 0;
    cm_absences_reset(core, true);
    reset_chains(core);
    cm_replan_all(core);
}

static void on_node(void *context, uint32_t id, bool is_registered)
{
    struct cm_core *core = context;
    const struct cm_node *node = cm_state_node(core->state, id);
    cm_coding_node_changed(core, id);
    if (node == NULL)
        cm_detector_removed(core, id);
    else
        cm_absences_node_changed(core, node);
    if (!core->is_leader)
        return; /* the story is told once, and not again when the log is read at a start */
    if (node == NULL) {
        TRACE(&core->options.trace, "node-removed node=%u", id);
        core->short_due = true; /* nobody waits for it */
        cm_moves_changed(core);
        return;
    }
    if (is_registered)
        TRACE(&core->options.trace, "node-registered node=%u incarnation=%llu address=%s", id,
              (unsigned long long)node->incarnation, node->address);
    else
        TRACE(&core->options.trace, "node-state node=%u incarnation=%llu state=%s", id,
              (unsigned long long)node->incarnation,
              node->state == WIRE_NODE_ALIVE ? "alive" : "down");
    if (is_registered)
        cm_detector_registered(core, node);
    cm_swap_disturbed(core);
    cm_moves_disturbed(core);
    cm_replan_node(core, id);
    core->short_due = true;
}

static void on_drain(void *context, uint32_t id)
{
    struct cm_core *core = context;
    if (!core->is_leader)
        return;
    TRACE(&core->options.trace, "node-draining node=%u is_draining=%d", id,
          cm_state_node(core->state, id)->is_draining ? 1 : 0);
    core->short_due = true;
    cm_swap_disturbed(core);
    cm_moves_disturbed(core);
    cm_replan_node(core, id);
}

static void on_maintenance(void *context, uint32_t id)
{
    struct cm_core *core = context;
    cm_absences_maintained(core, id);
    if (!core->is_leader)
        return;
    TRACE(&core->options.trace, "node-maintenance node=%u seconds=%u", id,
          cm_state_node(core->state, id)->maintenance_s);
    core->short_due = true;
}

static void on_return(void *context, uint32_t id)
{
    static const char *const verdicts[] = {[CM_RETURN_WITH_HOST] = "host-left",
                                           [CM_RETURN_AFTER_STOP] = "stopped",
                                           [CM_RETURN_GIVEN_UP] = "given-up"};
    struct cm_core *core = context;
    if (!core->is_leader)
        return;
    TRACE(&core->options.trace, "node-expected node=%u verdict=%s", id,
          verdicts[cm_state_node(core->state, id)->expected]);
    core->short_due = true;
}

static void on_placement(void *context, uint32_t id)
{
    struct cm_core *core = context;
    const struct cm_node *node = cm_state_node(core->state, id);
    if (!core->is_leader)
        return;
    TRACE(&core->options.trace, "node-placement node=%u capacity_bytes=%llu weight_override=%u", id,
          (unsigned long long)node->profile.capacity, node->weight_override);
    cm_moves_disturbed(core);
}

static void on_link(void *context, uint32_t link)
{
    struct cm_core *core = context;
    const struct cm_bad_link *bad = &core->state->bad_links[link];
    if (!core->is_leader)
        return;
    uint32_t weight = cm_link_struck(core, link);
    TRACE(&core->options.trace, "link-bad a=%u b=%u strikes=%u", bad->low, bad->high, weight);
}

static void on_setting(void *context)
{
    struct cm_core *core = context;
    if (core->is_leader)
        TRACE(&core->options.trace, "setting-changed replicas=%u", core->state->replicas);
    cm_stop_changed(core);
    if (cm_stop_state(core->state) != WIRE_STOP_NONE)
        cm_time_commit(core); /* the masters are about to lose their memory */
    cm_swap_disturbed(core);
    cm_moves_changed(core);
    cm_replan_all(core);
}

static void on_features(void *context)
{
    struct cm_core *core = context;
    if (core->is_leader)
        TRACE(&core->options.trace, "features-on level=%u", core->state->features);
    cm_moves_changed(core);
}

static void on_bucket(void *context, uint64_t bucket)
{
    cm_op_bucket_delete_note(context, bucket);
    cm_scheduler_forget(context, bucket);
}

static void on_snapshot(void *context, const struct cm_bucket *bucket,
                        const struct cm_snapshot *snapshot, enum cm_snapshot_change change)
{
    struct cm_core *core = context;
    if (!core->is_leader)
        return;
    cm_snapshots_changed(core, bucket, snapshot, change);
    core->admin->heads_due = true;
}

static void on_group(void *context, const struct cm_group *before, const struct cm_group *after)
{
    cm_coding_group_changed(context, before, after);
}

/* R50 */
static void on_chains(void *context)
{
    struct cm_core *core = context;
    cm_books_grow(core);
    cm_absences_grow(core);
    cm_split_ordered(core);
    cm_publish_again(core);
    refuse_old_clients(core);
}

/* R153: masters that were rolled back elect one of them, but it acts like a follower. */
static bool may_lead(const struct cm_core *core)
{
    return core->timeline.is_elected &&
           (cm_rollback_witness(core->state) == 0 || PLANTED(R153_OTHERS_ORDERED));
}

/* Forgets what the leader knew, and begins anew if this master leads from now on. */
static void take_role(struct cm_core *core, uint64_t since_us)
{
    bool was_leader = core->is_leader;
    bool is_leader = core->is_leader = may_lead(core);
    if (!was_leader && !is_leader)
        return;
    core->since_us = is_leader ? since_us : 0;
    core->challenges++; /* for what is found undecided */
    if (was_leader)
        cm_admin_reset(core);
    cm_detector_reset(core);
    reset_chains(core);
    cm_op_bucket_delete_reset(core);
    cm_snapshots_reset(core);
    cm_coding_reset(core);
    cm_features_reset(core);
    cm_time_reset(core);
    cm_durability_reset(core);
    cm_stop_reset(core);
    cm_quotas_reset(core);
    map_free_values(&core->stale_copies);
    core->joining = (struct cm_joining){0};
    core->admin->heads_due = false;
    core->short_due = core->room_due = false;
    size_t cursor = 0;
    struct cm_conn *conn;
    while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL) {
        conn->is_node = false; /* until it sends a heartbeat to this leader */
        if (conn->stream.request == 0)
            conn->stream.is_open = false;
    }
    cm_replan_all(core);
}

static void on_apply(struct cm_core *core, const struct cm_event *event)
{
    const struct cm_observer observer = {.on_row = on_row,
                                         .on_node = on_node,
                                         .on_link = on_link,
                                         .on_setting = on_setting,
                                         .on_features = on_features,
                                         .on_drain = on_drain,
                                         .on_maintenance = on_maintenance,
                                         .on_return = on_return,
                                         .on_placement = on_placement,
                                         .on_bucket = on_bucket,
                                         .on_chains = on_chains,
                                         .on_snapshot = on_snapshot,
                                         .on_group = on_group,
                                         .context = core};
    uint64_t before = core->state->version;
    enum err err = cm_state_apply(core->state, event->index, buf_slice(event->data), &observer);
    if (err != ERR_OK) {
        halt(core, "a committed command cannot be decoded: it was written by newer software, or "
                   "the log is corrupt");
        return;
    }
    cm_time_applied(core);
    if (core->is_leader && !may_lead(core))
        TRACE(&core->options.trace, "masters-rolled-back node=%u",
              cm_rollback_witness(core->state));
    if (core->is_leader != may_lead(core))
        take_role(core, core->now_us);
    if (core->state->version != before)
        cm_publish_changed(core);
}

static void on_restore(struct cm_core *core, const struct cm_event *event)
{
    struct cm_state *state = NULL;
    enum err err =
        cm_state_restore(buf_slice(event->data), &core->options.cluster, event->index, &state);
    if (err != ERR_OK) {
        halt(core, err == ERR_WRONG_CLUSTER
                       ? "the snapshot belongs to another cluster"
                       : "the snapshot cannot be decoded: it was written by newer software, or it "
                         "is corrupt");
        return;
    }
    cm_state_free(core->state);
    core->state = state;
    cm_durability_reset(core);
    cm_time_applied(core);
    cm_quotas_reset(core);
    cm_absences_reset(core, false);
    reset_chains(core);
    cm_replan_all(core);
    cm_op_bucket_delete_reset(core);
    cm_snapshots_reset(core);
    cm_coding_reset(core);
    cm_publish_again(core);
    TRACE(&core->options.trace, "restored index=%llu version=%llu",
          (unsigned long long)event->index, (unsigned long long)state->version);
    cm_publish_changed(core);
}

static void on_role(struct cm_core *core, const struct cm_event *event)
{
    bool is_same = core->timeline.is_elected == event->is_leader && core->term == event->term;
    core->leader = event->leader;
    if (is_same && !(core->is_leader && core->since_us != event->since_us))
        return;
    TRACE(&core->options.trace, "role leader=%d known=%u term=%llu", event->is_leader ? 1 : 0,
          event->leader, (unsigned long long)event->term);
    core->term = event->term;
    core->challenges = 0;
    core->timeline = (struct cm_timeline){.is_elected = event->is_leader};
    take_role(core, event->since_us);
}

static void on_masters(struct cm_core *core, const struct cm_event *event)
{
    PRE(event->masters_count <= BOUND_MASTERS);
    bool have_moved = core->masters_count != event->masters_count;
    core->masters_count = event->masters_count;
    for (uint32_t i = 0; i < event->masters_count; i++) {
        struct slice address = event->masters[i].address;
        have_moved = have_moved || !slice_equal(core->masters[i].address, address);
        PRE(address.length <= BOUND_ADDRESS_BYTES);
        if (address.length > 0)
            memmove(core->master_addresses[i], address.data, address.length);
        core->masters[i] = event->masters[i];
        core->masters[i].address = slice_of(core->master_addresses[i], address.length);
        core->master_stores[i] =
            event->stores == NULL ? (struct cm_master_store){0} : event->stores[i];
    }
    if (have_moved)
        cm_publish_masters(core);
    cm_scrub_answer(core);
}

static void on_snapshot_wanted(struct cm_core *core, const struct cm_event *event)
{
    struct cm_effect *effect = cm_emit(core, CM_EFFECT_SNAPSHOT);
    effect->index = event->index != 0 ? event->index : core->state->applied;
    effect->data = cm_state_snapshot(core->state);
}

static void on_tick(struct cm_core *core)
{
    core->last_tick_us = core->now_us;
    if (!core->is_leader)
        return;
    cm_detector_judge(core, true);
    cm_disks_tick(core);
    cm_absences_tick(core);
    cm_replan_tick(core);
    if (cm_space_tick(core))
        cm_moves_changed(core);
    cm_moves_tick(core);
    cm_swap_tick(core);
    cm_marks_tick(core);
    cm_stop_tick(core);
    cm_split_tick(core);
    cm_jobs_tick(core);
    cm_durability_tick(core);
    cm_features_tick(core);
    cm_time_tick(core);
    cm_admin_tick(core);
    cm_op_bucket_delete_tick(core);
    cm_snapshots_tick(core);
    cm_coding_tick(core);
    cm_orders_tick(core);
}

static void on_proposed(struct cm_core *core, const struct cm_event *event)
{
    cm_coding_proposed(core, event->id);
    if (cm_admin_proposed(core, event->id, event->err))
        return;
    cm_timeline_proposed(core, event->id);
    cm_marks_proposed(core, event->id);
    cm_orders_proposed(core, event->id);
    cm_features_proposed(core, event->id);
    cm_time_proposed(core, event->id);
    cm_stop_proposed(core, event->id);
    cm_planner_proposed(core, event->id, event->err);
    cm_op_bucket_delete_proposed(core, event->id);
    cm_holds_proposed(core, event->id);
}

static void dispatch(struct cm_core *core, const struct cm_event *event)
{
    switch (event->kind) {
    case CM_EVENT_TICK:
        on_tick(core);
        break;
    case CM_EVENT_CONNECTED:
        on_connected(core, event);
        break;
    case CM_EVENT_DISCONNECTED:
        on_disconnected(core, event->conn);
        break;
    case CM_EVENT_RECEIVE:
        on_receive(core, event);
        break;
    case CM_EVENT_APPLY:
        on_apply(core, event);
        break;
    case CM_EVENT_RESTORE:
        on_restore(core, event);
        break;
    case CM_EVENT_ROLE:
        on_role(core, event);
        break;
    case CM_EVENT_PROPOSED:
        on_proposed(core, event);
        break;
    case CM_EVENT_READ_READY:
        cm_admin_read_ready(core, event->id, event->err);
        break;
    case CM_EVENT_SNAPSHOT_WANTED:
        on_snapshot_wanted(core, event);
        break;
    case CM_EVENT_MASTERS:
        on_masters(core, event);
        break;
    case CM_EVENT_CHANGED:
        cm_op_masters_changed(core, event->id, event->err);
        break;
    case CM_EVENT_REJECTED:
        cm_certificates_rejected(core, event->rejection);
        break;
    case CM_EVENT_NODE_REFUSED:
        if (event->id <= UINT32_MAX)
            cm_detector_refused(core, (uint32_t)event->id);
        break;
    }
}

void cm_core_step(struct cm_core *core, const struct cm_event *event, struct cm_effects *effects)
{
    PRE(event->now_us >= core->now_us);
    if (core->is_halted)
        return;
    /* A pause of our own is no silence of theirs: what they sent meanwhile is still under way. */
    if (core->is_leader && event->now_us > core->last_step_us + core->options.silence_us / 2 &&
        core->grace_until_us < event->now_us + core->options.silence_us)
        core->grace_until_us = event->now_us + core->options.silence_us;
    core->effects = effects;
    core->now_us = event->now_us;
    core->last_step_us = event->now_us;
    core->lease_until_us = event->lease_until_us;
    core->time.clocks = event->clocks;
    dispatch(core, event);
    if (core->is_leader) {
        if (core->short_due)
            cm_replan_short(core);
        else if (core->room_due)
            cm_replan_room(core);
        core->short_due = core->room_due = false;
        cm_planner_run(core);
        if (core->admin->heads_due)
            cm_admin_check_heads(core);
    }
    cm_publish_run(core);
    core->effects = NULL;
}

uint64_t cm_core_deadline_us(const struct cm_core *core)
{
    if (core->is_halted)
        return UINT64_MAX;
    uint64_t deadline_us = cm_publish_deadline_us(core);
    if (!core->is_leader)
        return deadline_us;
    deadline_us = u64_min(deadline_us, cm_detector_deadline_us(core));
    deadline_us = u64_min(deadline_us, core->plan_wake_us);
    deadline_us = u64_min(deadline_us, cm_admin_deadline_us(core));
    deadline_us = u64_min(deadline_us, cm_stop_deadline_us(core));
    deadline_us = u64_min(deadline_us, cm_split_deadline_us(core));
    return u64_min(deadline_us, cm_op_bucket_delete_deadline_us(core));
}

void cm_core_check(const struct cm_core *core)
{
    if (core->is_halted)
        return;
    cm_state_check(core->state);
    INVARIANT(core->book_count == core->state->chain_count);
    INVARIANT(core->absence_count == core->state->chain_count);
    INVARIANT(core->dirty_count <= core->book_count);
    INVARIANT(ERGO(!core->is_leader, core->dirty_count == 0));
    INVARIANT(core->swap_count <= CM_SWAPS && core->swap_plan_next <= core->swap_plan_count);
    INVARIANT(core->watch_count <= CM_WATCHES && core->admin->request_count <= CM_REQUESTS);
    INVARIANT(core->hold_count == (core->is_leader ? core->state->snapshots.hold_count : 0));
    uint32_t decided = 0;
    LIST_FOREACH (link, &core->state->decided_chains) {
        INVARIANT(CONTAINER_OF(link, struct cm_chain, decided_link)->has_decided);
        decided++;
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        decided -= core->state->chains[i].has_decided ? 1 : 0;
    INVARIANT(decided == 0);
}
