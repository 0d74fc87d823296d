#include "config_master/core/admin/op_status.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/admin/op_history_discard.h"
#include "config_master/core/admin/op_scrub.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/admin/tls_only.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/features.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/quotas.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/leader/timeline.h"
#include "config_master/core/retired/donors.h"
#include "config_master/core/snapshots/losses.h"
#include "config_master/core/state/restore_pause.h"
#include "config_master/core/status/alarms.h"
#include "config_master/core/status/coding_status.h"
#include "config_master/core/status/cut_links.h"
#include "config_master/core/status/durability.h"
#include "config_master/core/status/host_reports.h"
#include "config_master/core/status/layout.h"
#include "config_master/core/status/master_stores.h"
#include "config_master/core/status/notices.h"
#include "config_master/core/status/outlook.h"
#include "config_master/core/status/unreached.h"

static void add_notice(const struct cm_core *core, struct wire_message *message,
                       void (*print)(const struct cm_core *core, struct text *text))
{
    struct text notice = {0};
    print(core, &notice);
    if (notice.length > 0)
        cm_notice_add(message, text_cstr(&notice));
    text_release(&notice);
}

void cm_op_status(struct cm_core *core, uint64_t conn, const struct wire_admin *admin)
{
    struct wire_message *message = cm_emit_admin_reply(core, conn, admin->request);
    struct wire_admin_reply *reply = &message->u.admin_reply;
    reply->err = ERR_OK;
    reply->value = core->options.id;
    reply->masters = core->masters;
    reply->masters_count = core->masters_count;
    if (reply->leader == 0)
        reply->text = slice_of_text("the masters have no leader at the moment");
    cm_scrub_status(core, message);
    cm_stop_status(core, message);
    cm_split_status(core, message);
    cm_tls_only_status(core, message);
    if (core->is_leader) {
        cm_coding_status(core, message);
        cm_outlook_status(core, message);
        cm_cut_links_status(core, message);
        cm_quotas_status(core, message);
        cm_start_status(core, message);
        add_notice(core, message, cm_time_print_notice);
        cm_layout_status(core, message); /* before the hosts' notices, which can leave no room */
        cm_host_reports_add_notices(core, message);
        cm_master_stores_status(core, message);
        add_notice(core, message, cm_unreached_print_notice);
        add_notice(core, message, cm_snapshot_losses_print);
        add_notice(core, message, cm_donors_print_notices);
        add_notice(core, message, cm_rescue_print_notice);
        cm_lost_fragments_status(core, message);
        cm_durability_status(core, message);
        reply->time_ms = core->time.running_ms;
        reply->clock_ms = core->time.clocks.low_ms;
    }
    struct text alarms;
    text_init(&alarms);
    cm_timeline_print(core, &alarms);
    if (core->is_leader)
        cm_pause_print(core->state, &alarms);
    cm_rescue_print(core, &alarms);
    cm_alarms_print(core, &alarms);
    const struct cm_conn *client = map_get(&core->conns, conn);
    if (alarms.length == 0 && client != NULL && client->features < FEATURES_CODING)
        cm_coding_print_for_old_client(core, &alarms);
    if (alarms.length > 0)
        reply->text = cm_message_format(message, "%s", text_cstr(&alarms));
    reply->features = core->state->features;
    text_clear(&alarms);
    cm_features_print(core, &alarms);
    reply->features_text = cm_message_format(message, "%s", text_cstr(&alarms));
    text_release(&alarms);
}
