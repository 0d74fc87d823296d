#include "config_master/core/beat.h"

#include "base/planted.h"
#include "config_master/core/admin/bucket/op_bucket_delete.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/op_quota.h"
#include "config_master/core/admin/op_scrub.h"
#include "config_master/core/coding/reports.h"
#include "config_master/core/leader/activation.h"
#include "config_master/core/leader/admission.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/detector.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/lease.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/leader/quotas.h"
#include "config_master/core/leader/reach.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/reports.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/retired/donors.h"
#include "config_master/core/retired/inventory.h"
#include "config_master/core/retired/obedience.h"
#include "config_master/core/retired/orders.h"
#include "config_master/core/snapshots/snapshots.h"
#include "config_master/core/state/deletions.h"
#include "config_master/core/status/durability.h"
#include "config_master/core/status/jobs.h"

enum { SPACE_PERIOD_US = 10000000 };

/* Every master can tell about how full the nodes are: written down when it has changed by a
 * hundredth of the disk, not with each heartbeat. */
static void note_space(struct cm_core *core, struct cm_live *live, const struct cm_node *node)
{
    uint64_t free = live->space_free;
    uint64_t known = node->space_free;
    uint64_t change = free > known ? free - known : known - free;
    bool is_news = live->is_full != live->was_full; /* people compare the alarm with the space */
    if (live->space_total == 0 || (!is_news && core->now_us < live->space_due_us) ||
        (!is_news && live->space_total == node->space_total && change <= live->space_total / 100))
        return;
    live->was_full = live->is_full;
    live->space_due_us = core->now_us + SPACE_PERIOD_US;
    struct cm_item item = {.kind = CM_ITEM_NODE_SPACE};
    item.u.node_space.node = node->id;
    item.u.node_space.total = live->space_total;
    item.u.node_space.free = free;
    cm_propose_item(core, &item);
}

static void note_beat(struct cm_core *core, struct cm_conn *conn, struct cm_live *live,
                      const struct wire_heartbeat *beat)
{
    cm_live_begin(live, beat->incarnation);
    if (beat->beat != 0)
        live->beat = beat->beat;
    if (!conn->is_node) {
        conn->is_node = true;
        conn->sent_version = beat->map_version;
        core->push_due = true;
        cm_send_masters(core, conn);
    }
    live->conn = conn->conn;
    cm_live_heard(core, live);
    cm_live_peers_heard(core, beat);
    live->refused = false;
    if (live->map_version != beat->map_version)
        core->admin->heads_due = true;
    if (live->map_version < beat->map_version)
        live->behind_since_us = 0; /* it is slow, but pushes reach it */
    live->map_version = beat->map_version;
    live->space_total = beat->space_total;
    live->space_free = beat->space_free;
    live->is_full = beat->is_full;
    cm_space_heard(core, live, beat);
    live->features = beat->features;
    live->certificate_end_s = beat->certificate_end_s;
    live->certificate = beat->certificate;
    live->tls = beat->tls;
    if (beat->wall_ms != 0) {
        live->clock = cm_clock_error_of(core, beat->wall_ms);
        live->wall_ms = beat->wall_ms;
    }
    if (beat->echo > live->echo)
        live->echo = beat->echo;
    cm_scrub_told(core, live, &beat->scrub);
    cm_disk_told(core, live, beat);
    cm_detector_reads_told(core, live, beat->failed_reads);
    cm_jobs_told(core, live, beat);
    /* A push got lost with a connection, or the node came back: again, not with every heartbeat. */
    if (beat->map_version >= conn->sent_version || conn->stream.is_open) {
        live->behind_since_us = 0;
    } else if (live->behind_since_us == 0) {
        live->behind_since_us = core->now_us;
    } else if (core->now_us >= live->behind_since_us + 5 * core->options.heartbeat_us) {
        live->behind_since_us = core->now_us;
        conn->sent_version = beat->map_version;
        core->push_due = true;
    }
}

static void accept(struct cm_core *core, struct cm_conn *conn, const struct wire_heartbeat *beat)
{
    struct cm_live *live = cm_live_add(core, beat->node);
    const struct cm_node *node = cm_state_node(core->state, beat->node);
    if (live == NULL || live->obituary == beat->incarnation)
        return; /* a last word that was under way when its process died */
    /* R191: one that a newer heartbeat has overtaken counts as lost. */
    if (beat->beat != 0 && live->incarnation == beat->incarnation && beat->beat < live->beat)
        return;
    note_beat(core, conn, live, beat);
    note_space(core, live, node);
    cm_topology_heard(core, live, node, &beat->profile);
    struct wire_member member = {.node = beat->node, .incarnation = beat->incarnation};
    cm_activation_heard(core, member);
    for (uint32_t i = 0; i < beat->chains_count; i++)
        cm_reports_record(core, member, &beat->chains[i]);
    if (beat->full_report)
        live->has_chains = beat->chains_count > 0;
    if (beat->full_report && !live->is_reported) {
        live->is_reported = true;
        live->is_known = true;
        cm_replan_node(core, beat->node);
    }
    if (cm_rescue_told(core, live, beat))
        cm_moves_changed(core);
    cm_quotas_told(core, live, beat);
    cm_durability_heard(core, beat);
    cm_reach_heard(core, beat);
    for (uint32_t i = 0; i < beat->links_count; i++)
        cm_links_accuse(core, beat->node, &beat->links[i]);
    cm_detector_judge_node(core, node, false);

    bool is_fenced = cm_lease_is_withheld(core, member);
    struct wire_message *message = cm_emit_beat_reply(core, conn, beat, ERR_OK);
    struct wire_beat_reply *reply = &message->u.beat_reply;
    reply->want_full_report = !live->is_reported;
    reply->challenge = (core->term << 32) | core->challenges;
    cm_scrub_order(live, reply);
    reply->prove_disk = cm_disk_is_asked(core, live);
    reply->repair_rate = cm_state_setting(core->state, "repair-rate", 0);
    reply->coding_rate = cm_state_setting(core->state, "coding-rate", 0);
    reply->features = core->state->features;
    reply->history = WIRE_HISTORY_SHARED;
    cm_summary_tell(core->state, message);
    if (beat->beat == 0)
        return; /* a pulse: nobody would be there to use the lease */
    cm_quotas_order(core, beat, message);
    cm_op_bucket_delete_told(core, beat);
    cm_coding_heard(core, beat);
    if (cm_inventory_heard(core, live, beat))
        reply->want_full_report = true;
    if (beat->coding_count > 0)
        reply->rescued_version = cm_rescued_version(core);
    if (live->stored_map != beat->stored_map)
        core->admin->heads_due = true;
    live->stored_map = beat->stored_map;
    if ((!is_fenced || PLANTED(R28_LEASE_AFTER_DECISION)) &&
        cm_lease_grant(core, node, live, reply)) {
        reply->next_session = core->state->last_session + 1;
        cm_orders_give(core, beat, message);
    }
    /* Last: these emit, which invalidates `message`. */
    cm_op_quota_heard(core);
    cm_snapshots_heard(core, beat);
    cm_obedience_heard(core, beat);
    if (beat->unrecorded_loss != 0 && cm_deletions_lack_loss(core->state, beat->unrecorded_loss))
        (void)cm_propose_item(
            core, &(struct cm_item){.kind = CM_ITEM_LOSS, .u.loss_id = beat->unrecorded_loss});
    if (beat->wants_time)
        cm_time_commit(core);
}

void cm_beat(struct cm_core *core, struct cm_conn *conn, const struct wire_heartbeat *beat)
{
    if (cm_admit(core, conn, beat, cm_donor_verdict(core, beat)))
        accept(core, conn, beat);
}
