#include "chainnode/core/heartbeat.h"

#include "base/features.h"
#include "base/text.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/jobs.h"
#include "chainnode/core/objects/session_table.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/orders.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/single_writes.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/reports/chain_report.h"
#include "chainnode/core/reports/disk_health.h"
#include "chainnode/core/reports/link_report.h"
#include "chainnode/core/reports/map_ack.h"
#include "chainnode/core/reports/obedience.h"
#include "chainnode/core/reports/quota_told.h"
#include "chainnode/core/rescue/recv_rescue.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/snapshot/cut.h"
#include "chainnode/core/snapshot/survey.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/structs.h"
#include "chainnode/core/write/lost_ranges.h"

enum { TEXT_BYTES_MAX = 400, REPORTS_PER_GAP = 512 };

/* ---- leases ---- */

static void take_lease(struct cn_core *core, const struct wire_beat_reply *reply, uint64_t sent_us)
{
    uint64_t until = sent_us + reply->lease_ms * 1000;
    if (reply->lease_map_version <= core->map_version || PLANTED(R30_ANY_MAP)) {
        if (until > core->lease_until_us)
            core->lease_until_us = until;
    } else if (until > core->lease_waiting_until_us) {
        core->lease_waiting_until_us = until;
        core->lease_waiting_map = reply->lease_map_version;
    }
}

static void reports_acked(struct cn_core *core, uint64_t beat)
{
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        if (chain->report_sent != chain->report_acked && chain->report_sent_beat <= beat)
            chain->report_acked = chain->report_sent;
}

/* A replica may serve before the first reply, and its losses are reported only from level 10 on. */
static void raise_level(struct cn_core *core, uint32_t features)
{
    core->features = features;
    LIST_FOREACH (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        if (cn_lacks_records(chain))
            cn_chain_changed(chain);
    }
}

void cn_recv_beat_reply(struct cn_core *core, const struct wire_beat_reply *reply)
{
    if (reply->incarnation != core->options.incarnation ||
        cn_is_of_former_masters(core, reply->founding))
        return;
    if (reply->founding > core->founding)
        cn_obey_new_masters(core, reply->founding);
    if (reply->err == ERR_DUPLICATE_ID || reply->err == ERR_WRONG_DISK ||
        reply->err == ERR_WRONG_CLUSTER) {
        /* What it says goes to logs and terminals: one printable line, whatever a peer sent. */
        struct text text;
        text_init(&text);
        text_append(&text, "the master refuses this node: ");
        /* The other two stand for several causes, such as a removed node or an older copy of a
         * directory, which their own texts would contradict. */
        if (reply->err == ERR_WRONG_CLUSTER || reply->text.length == 0)
            text_append(&text, "%s. ", err_text((enum err)reply->err));
        text_append_escaped(&text, slice_of(reply->text.data, reply->text.length > TEXT_BYTES_MAX
                                                                  ? TEXT_BYTES_MAX
                                                                  : reply->text.length));
        cn_halt(core, (enum err)reply->err, text_cstr(&text));
        text_release(&text);
        return;
    }
    if (reply->features > core->features)
        raise_level(core, reply->features);
    if (core->features >= FEATURES_RESCUE && core->features < FEATURES_RETIRED)
        CN_RESCUE(core)->may_share_epochs = true;
    cn_stored_map_summary(core, reply);
    if (reply->history != WIRE_HISTORY_UNCHECKED)
        core->is_diverged = reply->history == WIRE_HISTORY_DIVERGED;
    if (core->is_diverged)
        return;
    if (reply->challenge > core->challenge) {
        core->challenge = reply->challenge;
        core->is_beat_wanted = true; /* somebody waits for the answer */
    }
    /* The reply counts from the send time of its own heartbeat, and of no other. */
    if (reply->beat == 0 || reply->beat > core->beat || core->beat - reply->beat >= CN_BEATS)
        return;
    if (reply->want_full_report) {
        CN_HEARTBEAT(core)->is_full_report_wanted = true;
        core->groups.report_due_us = 0;
        core->is_beat_wanted = true;
    }
    if (reply->lease) {
        cn_pace_set_rate(core, reply->repair_rate);
        core->groups.coding_rate = reply->coding_rate;
    }
    if (reply->rescued_version > CN_FRAGMENT_STATE(core)->rescued_version)
        CN_FRAGMENT_STATE(core)->rescued_version = reply->rescued_version;
    if (reply->prove_disk)
        cn_disk_prove(core);
    reports_acked(core, reply->beat);
    cn_quotas_heard(core, reply);
    cn_sessions_heard(core, reply);
    uint64_t beat = PLANTED(R30_ANY_BEAT) ? core->beat : reply->beat;
    uint64_t sent_us = CN_HEARTBEAT(core)->beat_sent_us[beat % CN_BEATS];
    if (reply->lease)
        take_lease(core, reply, PLANTED(R30_FROM_RECEIPT) ? core->now_us : sent_us);
    cn_orders_heard(core, reply);
    cn_old_copy_ordered(core, reply);
    cn_discards_ordered(core);
    if (reply->lease && sent_us >= core->clock_us) {
        core->time_ms = reply->time_ms;
        core->running_ms = reply->running_ms > reply->time_ms ? reply->running_ms : reply->time_ms;
        if (reply->time_ms == 0 || reply->time_ms >= core->awaited_ms)
            core->awaited_ms = 0;
        core->clock_ms = reply->clock_ms;
        core->clock_us = sent_us;
    }
}

/* ---- reports ---- */

static struct wire_chain_report *collect_reports(struct cn_core *core, bool is_full,
                                                 uint32_t *ret_count)
{
    struct wire_chain_report *reports = cn_arena_alloc(core, core->chains.count * sizeof *reports);
    uint32_t count = 0;
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL) {
        bool is_synced = chain->source.is_synced; /* repeated until a newer epoch (R23) */
        if (!cn_chain_has_report(chain) ||
            (!is_full && !is_synced && chain->report_version == chain->report_acked))
            continue;
        if (chain->report_sent != chain->report_version || is_full) {
            chain->report_sent = chain->report_version;
            chain->report_sent_beat = core->beat;
        }
        cn_chain_report(core, chain, &reports[count++]);
    }
    *ret_count = count;
    return reports;
}

static void send_heartbeat(struct cn_core *core)
{
    core->beat++;
    CN_HEARTBEAT(core)->beat_sent_us[core->beat % CN_BEATS] = core->now_us;
    bool is_full = CN_HEARTBEAT(core)->is_full_report_wanted || core->beat == 1;
    CN_HEARTBEAT(core)->is_full_report_wanted = false;
    struct wire_heartbeat beat = {
        .node = core->options.node,
        .incarnation = core->options.incarnation,
        .disk = core->options.disk,
        .boot = core->options.boot,
        .address = core->options.address,
        .zone = core->options.zone,
        .weight = core->options.weight,
        .pid = core->options.pid,
        .beat = core->beat,
        .space_total = CN_HEARTBEAT(core)->space_total,
        .space_free = CN_HEARTBEAT(core)->space_free,
        .data_bytes = CN_HEARTBEAT(core)->data_bytes,
        .full_report = is_full,
        .echo = core->challenge,
        .is_full = core->is_full,
        .wants_time = core->awaited_ms != 0,
        .features = FEATURES_KNOWN,
        .founding = core->founding_stored,
        .stored_map = cn_stored_map_reported(core),
        .newest_map = core->stored_map,
        .term_id = core->term_id,
    };
    cn_map_acknowledge(core, &beat);
    if (core->is_dead)
        return;
    beat.chains = collect_reports(core, is_full, &beat.chains_count);
    cn_links_report(core, &beat);
    cn_disk_tell(core, &beat);
    cn_jobs_report(core, &beat);
    cn_old_copies_tell(core, &beat);
    beat.set_aside = cn_set_aside_summary(core);
    cn_discards_report(core, &beat);
    cn_lost_ranges_report(core, &beat);
    cn_quotas_tell(core, &beat);
    cn_cuts_report(core, &beat);
    cn_catalog_report(core, &beat);
    cn_obedience_report(core, &beat);
    cn_survey_report(core, &beat);
    cn_single_writes_report(core, &beat);
    cn_coding_report_finish(core, &beat);
    cn_send_master(core, WIRE_HEARTBEAT)->u.heartbeat = beat;
    core->is_beat_wanted = CN_QUOTAS(core)->has_more;
    /* Reports are repeated until the leader answers, so a busy leader would get ever more. */
    uint64_t gaps = 1 + beat.chains_count / REPORTS_PER_GAP;
    CN_HEARTBEAT(core)->early_beat_us = core->now_us + gaps * (core->options.heartbeat_us / 20);
    CN_HEARTBEAT(core)->next_beat_us = core->now_us + core->options.heartbeat_us;
}

/* News do not wait for the next beat, but a storm of them is one beat. */
void cn_heartbeat_tick(struct cn_core *core)
{
    if (core->is_beat_wanted && core->beat > 0 &&
        CN_HEARTBEAT(core)->next_beat_us > CN_HEARTBEAT(core)->early_beat_us)
        CN_HEARTBEAT(core)->next_beat_us = CN_HEARTBEAT(core)->early_beat_us;
    if (core->now_us >= CN_HEARTBEAT(core)->next_beat_us)
        send_heartbeat(core);
}
