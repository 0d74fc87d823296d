#include "config_master/io/figures_status.h"

#include "config_master/io/figures_internal.h"

void master_figures_told(struct figures *figures, const struct wire_message *message)
{
    if (message->type != WIRE_ADMIN_REPLY)
        return;
    const struct wire_admin_reply *reply = &message->u.admin_reply;
    if (reply->leader != figures->master->settings->own.id) {
        figures->status_due_us = 0; /* elected, and does not lead yet */
        return;
    }
    struct figures_status *status = &figures->next.status;
    *status = (struct figures_status){
        .has_alarms = reply->text.length > 0,
        .has_notices = reply->notices.length > 0,
        .layout = reply->layout,
        .write_floor = reply->write_floor,
        .moves = reply->moves.under_way + reply->moves.left,
        .moves_left_bytes = reply->moves.bytes_left,
        .old_copies = reply->moves.old_copies,
        .features = reply->features,
        .time_ms = reply->time_ms,
        .quotas = reply->quotas_set,
        .quotas_reached = reply->quotas_reached,
        .is_stopped = reply->stop != WIRE_STOP_NONE,
    };
    status->layout.exposures = (struct slice){0};
    if (reply->single_count > 0)
        status->single = reply->single[0];
    if (reply->coding_count > 0) {
        status->coding = reply->coding[0];
        status->coding.groups = NULL;
        status->coding.groups_count = 0;
    }
    for (uint32_t i = 0; i < reply->scrubs_count; i++)
        status->damaged += reply->scrubs[i].damaged;
    figures->next.has_status = true;
}
