#include "config_master/core/admin/op_backup.h"

#include "base/backup.h"
#include "base/buf.h"
#include "base/text.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/describe.h"

enum { PIECE_BYTES = 524288, PATIENCE_US = 5000000 };

void cm_backup_forget(struct cm_core *core)
{
    buf_unref(core->admin->backup.file);
    core->admin->backup = (struct cm_backup){0};
}

void cm_backup_tick(struct cm_core *core)
{
    if (core->admin->backup.file != NULL && core->now_us >= core->admin->backup.until_us)
        cm_backup_forget(core);
}

static void answer_piece(struct cm_core *core, struct cm_request *request)
{
    struct cm_backup *backup = &core->admin->backup;
    uint64_t offset = request->a;
    if (backup->file == NULL || backup->id != request->b || offset >= backup->file->length) {
        cm_request_reply(core, request, ERR_CONDITION, 0, 0,
                         "the leader has changed, or the backup has timed out; try again");
        return;
    }
    size_t rest = backup->file->length - offset;
    size_t length = rest < PIECE_BYTES ? rest : PIECE_BYTES;
    struct wire_message *message = cm_request_answer(core, request);
    message->u.admin_reply.value = backup->file->length;
    message->u.admin_reply.truncated = length < rest;
    message->payload = buf_view(backup->file, offset, length);
    backup->until_us = core->now_us + PATIENCE_US;
    if (length == rest) {
        core->admin->backups_sent++;
        cm_backup_forget(core);
    }
}

uint64_t cm_backups_sent(const struct cm_core *core)
{
    return core->admin->backups_sent;
}

void cm_op_backup(struct cm_core *core, struct cm_request *request)
{
    bool is_known = core->admin->backup.file != NULL && core->admin->backup.id == request->b;
    if (request->a > 0 || is_known)
        answer_piece(core, request);
    else if (core->admin->backup.file != NULL)
        cm_request_reply(core, request, ERR_BUSY, 0, 0, "another backup is being fetched");
    else
        cm_request_read(core, request);
}

void cm_op_backup_ready(struct cm_core *core, struct cm_request *request)
{
    struct text description;
    if (core->admin->backup.file != NULL) { /* of one who asked at the same time */
        cm_op_backup(core, request);
        return;
    }
    text_init(&description);
    cm_state_describe(core->state, request->wall_ms, &description);
    struct buf *state = cm_state_snapshot(core->state);
    buf_keep_secret(state);
    const struct backup backup = {
        .cluster = core->state->cluster,
        .made_ms = request->wall_ms,
        .index = core->state->applied,
        .description = slice_of(description.data, description.length),
        .state = buf_slice(state),
    };
    core->admin->backup = (struct cm_backup){.file = backup_pack(&backup), .id = request->b};
    buf_unref(state);
    text_release(&description);
    answer_piece(core, request);
}
