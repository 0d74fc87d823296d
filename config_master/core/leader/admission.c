#include "config_master/core/leader/admission.h"

#include "base/text.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/leader/timeline.h"

enum admission {
    ADMISSION_ACCEPT,    /* the registered process */
    ADMISSION_REGISTER,  /* a new one, nothing speaks against it */
    ADMISSION_HOLD,      /* not yet: the known one may be alive */
    ADMISSION_CHALLENGE, /* not yet: it was removed, and may be dead (R148) */
    ADMISSION_REFUSE,    /* an impostor: stop */
    ADMISSION_STAND_BY,  /* a removed disk that nothing needs now (R148) */
    ADMISSION_RENUMBER,  /* a former disk of the node: restart with a higher incarnation (D59) */
};

struct wire_message *cm_emit_beat_reply(struct cm_core *core, const struct cm_conn *conn,
                                        const struct wire_heartbeat *beat, enum err err)
{
    struct wire_message *message = cm_emit_message(core, conn->conn, WIRE_BEAT_REPLY);
    message->u.beat_reply.beat = beat->beat;
    message->u.beat_reply.incarnation = beat->incarnation;
    message->u.beat_reply.err = (uint32_t)err;
    message->u.beat_reply.founding = core->state->founding;
    cm_time_tell(core, &message->u.beat_reply);
    return message;
}

/* No control characters and no blanks: it goes into logs and command lines as it is. */
static bool text_is_clean(struct slice text)
{
    for (size_t i = 0; i < text.length; i++) {
        if (text.data[i] <= 0x20 || text.data[i] == 0x7f)
            return false;
    }
    return true;
}

/* What a heartbeat must be before anything is believed. NULL or what is wrong with it. */
static const char *what_is_wrong(const struct cm_conn *conn, const struct wire_heartbeat *beat)
{
    if (conn->role != WIRE_ROLE_NODE || conn->id != beat->node ||
        conn->incarnation != beat->incarnation)
        return "the heartbeat names another node or incarnation than its connection's hello";
    if (beat->node == 0 || beat->incarnation == 0)
        return "node id and incarnation must not be 0";
    if (uuid_is_zero(&beat->disk))
        return "the node names no disk";
    if (beat->address.length == 0 || beat->address.length > BOUND_ADDRESS_BYTES ||
        !text_is_clean(beat->address))
        return "the node's advertised address is missing or not text";
    if (beat->zone.length > BOUND_NAME_BYTES || !text_is_clean(beat->zone))
        return "the node's zone is too long or not text";
    if (beat->profile.host.length > BOUND_NAME_BYTES || !text_is_clean(beat->profile.host))
        return "the node's host is too long or not text";
    return NULL;
}

/* Whether the registered process may be running now: it was heard a moment ago, or we lead too
 * short a time to know. */
static bool known_may_be_alive(const struct cm_core *core, const struct cm_node *known,
                               const struct cm_live *live)
{
    if (live != NULL && live->obituary == known->incarnation)
        return false;
    if (live == NULL || live->beat_us == 0)
        return known->state == WIRE_NODE_ALIVE &&
               core->now_us < core->since_us + core->options.silence_us;
    return live->conn != 0 && core->now_us < live->beat_us + core->options.silence_us;
}

/* Two processes, or one that was started again and the last words of its life before? Those can
 * come late and in any number: the kernel of a killed process goes on sending what is in its
 * buffers. So only the answer to a challenge that was new when the newer one had spoken shows that
 * the older one lives on beside it; until it comes, or the older one falls silent, the newer one
 * waits. */
static enum admission hold_or_refuse(struct cm_core *core, struct cm_live *live,
                                     const struct wire_heartbeat *beat)
{
    struct cm_pretender *pretender = &live->pretender;
    bool is_new = pretender->incarnation != beat->incarnation ||
                  !uuid_equal(&pretender->disk, &beat->disk) ||
                  core->now_us > pretender->last_us + 10 * core->options.silence_us;
    if (is_new)
        *pretender = (struct cm_pretender){.incarnation = beat->incarnation,
                                           .disk = beat->disk,
                                           .challenge = cm_challenge_new(core)};
    pretender->last_us = core->now_us;
    return cm_has_answered(live, pretender->challenge) ? ADMISSION_REFUSE : ADMISSION_HOLD;
}

/* The last heartbeats of a dead process can arrive after its node was removed, and would bring it
 * back as a node that is down. So a removed node has to show that it is alive. A master that
 * has not seen the removal recognizes it by its echo or map, which only admission gives. */
static enum admission register_or_challenge(struct cm_core *core, const struct wire_heartbeat *beat)
{
    struct cm_live *live = cm_live_add(core, beat->node);
    if (live == NULL || (beat->echo == 0 && beat->map_version == 0 && !live->was_removed))
        return ADMISSION_REGISTER;
    if (live->return_challenge == 0)
        live->return_challenge = cm_challenge_new(core);
    /* A node that has heard a later term never echoes this one. */
    return beat->echo >= live->return_challenge ? ADMISSION_REGISTER : ADMISSION_CHALLENGE;
}

static enum admission decide_donor(enum cm_donor donor, const char **ret_why)
{
    static const char *const reasons[] = {
        [CM_DONOR_UNREPORTED] = "it was drained and removed; waiting for the list of its replicas",
        [CM_DONOR_UNDECIDED] =
            "it was drained and removed; waiting to see whether a repair needs it",
        [CM_DONOR_NOT_NEEDED] =
            "it was drained and removed, and no repair needs its data now. It is admitted as a "
            "donor if it is started while data is missing or corrupt. To use this machine again, "
            "start it with an empty directory (in Kubernetes, a new volume claim), or take the "
            "node back with catena admin node-undrain and its id",
        [CM_DONOR_JUST_REMOVED] =
            "it was drained and removed. Start it again if a repair needs its data; to use this "
            "machine again, start it with an empty directory",
        [CM_DONOR_ID_IN_USE] =
            "this disk was drained and removed, and another disk has its id now. To use it as a "
            "donor, stop and remove that node first; or read its objects with catena salvage",
        [CM_DONOR_TOO_EARLY] =
            "it was drained and removed. It can be a donor from feature level 10 on (see catena "
            "status); to use this machine again, start it with an empty directory",
    };
    *ret_why = reasons[donor];
    if (donor == CM_DONOR_NEEDED)
        return ADMISSION_REGISTER;
    if (donor == CM_DONOR_UNREPORTED || donor == CM_DONOR_UNDECIDED)
        return ADMISSION_HOLD;
    return donor == CM_DONOR_NOT_NEEDED ? ADMISSION_STAND_BY : ADMISSION_REFUSE;
}

static enum admission decide(struct cm_core *core, const struct wire_heartbeat *beat,
                             enum cm_donor donor, const char **ret_why, enum err *ret_err)
{
    const struct cm_node *known = cm_state_node(core->state, beat->node);
    if (beat->founding > core->state->founding) {
        struct cm_live *former = cm_live_add(core, beat->node);
        if (former != NULL) {
            former->obeys_others = true;
            former->pretender.incarnation = beat->incarnation;
        }
        *ret_err = ERR_WRONG_CLUSTER;
        *ret_why = "it follows masters that were restored later than these";
        return ADMISSION_REFUSE;
    }
    if (beat->features < core->state->features) {
        /* The first release stops for this error, and says why. */
        *ret_err = ERR_WRONG_DISK;
        *ret_why = "this process is of an older release than the cluster uses; start the newer "
                   "one. To go back, copy the objects to a new cluster of the older release";
        return ADMISSION_REFUSE;
    }
    if (donor != CM_DONOR_NONE) {
        *ret_err = ERR_WRONG_DISK;
        return decide_donor(donor, ret_why);
    }
    *ret_err = ERR_DUPLICATE_ID;
    if (known == NULL)
        return register_or_challenge(core, beat);
    struct cm_live *live = cm_live(core, beat->node);
    bool same_disk = uuid_equal(&known->disk, &beat->disk);
    if (cm_start_is_former_disk(known, beat)) {
        *ret_err = ERR_WRONG_DISK;
        *ret_why = "its former disk is back, and it has to restart with a higher incarnation";
        return ADMISSION_RENUMBER;
    }
    if (beat->incarnation < known->incarnation) {
        *ret_err = same_disk ? ERR_DUPLICATE_ID : ERR_WRONG_DISK;
        *ret_why = same_disk ? "a newer process of this node has registered; if this disk was "
                               "restored from an older copy, put the current one back. If that is "
                               "lost, restart the node until it is accepted, as catena server "
                               "does: other replicas then bring it up to date"
                             : "the cluster knows this id with another disk and a higher "
                               "incarnation; remove the node first, or use another id";
        return ADMISSION_REFUSE;
    }
    if (beat->incarnation == known->incarnation) {
        bool same_process =
            same_disk && uuid_equal(&known->boot, &beat->boot) && known->pid == beat->pid;
        *ret_why = "another process with the same id and incarnation has registered; if the "
                   "directory was copied, stop using the copy, and give that process another id "
                   "and a new directory";
        return same_process ? ADMISSION_ACCEPT : ADMISSION_REFUSE;
    }
    if (!known_may_be_alive(core, known, live))
        return ADMISSION_REGISTER;
    *ret_why = same_disk ? "a process on a copy of this disk is alive; stop one of them"
                         : "another process with this id is alive on another disk; give one of "
                           "them another id";
    if (live == NULL)
        live = cm_live_add(core, beat->node);
    return live == NULL ? ADMISSION_HOLD : hold_or_refuse(core, live, beat);
}

static void propose_registration(struct cm_core *core, const struct wire_heartbeat *beat)
{
    struct cm_live *live = cm_live_add(core, beat->node);
    if (live == NULL ||
        (live->registering != 0 && live->registering_incarnation >= beat->incarnation))
        return;
    struct codec writer = {0};
    cm_command_begin(&writer);
    struct cm_item item = {.kind = CM_ITEM_REGISTER_NODE};
    item.u.register_node.node = beat->node;
    item.u.register_node.incarnation = beat->incarnation;
    item.u.register_node.disk = beat->disk;
    item.u.register_node.boot = beat->boot;
    item.u.register_node.address = beat->address;
    item.u.register_node.zone = beat->zone;
    item.u.register_node.weight = beat->weight == 0 ? 1 : beat->weight;
    item.u.register_node.pid = beat->pid;
    cm_command_append(&writer, &item);
    live->registering = cm_propose(core, &writer);
    live->registering_incarnation = beat->incarnation;
}

/* R153: no map, lease or order. */
static void hold_for_history(struct cm_core *core, const struct cm_conn *conn,
                             const struct wire_heartbeat *beat, enum cm_map_origin origin)
{
    static const char foreign[] = "its cluster map is of a later generation than the masters; if "
                                  "they are the right ones, move its directory aside and start it "
                                  "again";
    struct wire_message *message = cm_emit_beat_reply(core, conn, beat, ERR_NOT_READY);
    struct wire_beat_reply *reply = &message->u.beat_reply;
    if (origin == CM_MAP_FOREIGN) {
        cm_start_refused(core, beat->node, foreign);
        reply->history = WIRE_HISTORY_DIVERGED;
        reply->text = slice_of_text(foreign);
    } else if (cm_timeline_is_stopped(core)) {
        reply->history = WIRE_HISTORY_DIVERGED;
        reply->text = slice_of_text(CM_ROLLBACK_REFUSAL);
    }
    /* The summary tells a restore that this node's map may be one of the rolled-back masters. */
    if (origin == CM_MAP_PASSES) {
        reply->features = core->state->features;
        cm_summary_tell(core->state, message);
    }
}

bool cm_admit(struct cm_core *core, const struct cm_conn *conn, const struct wire_heartbeat *beat,
              enum cm_donor donor)
{
    if (!core->timeline.is_elected) {
        cm_refuse_not_leader(core, conn->conn, 0);
        return false;
    }
    const char *why = what_is_wrong(conn, beat);
    if (why != NULL) {
        struct wire_message *message = cm_emit_message(core, conn->conn, WIRE_REFUSED);
        message->u.refused.err = ERR_PROTOCOL;
        message->u.refused.text = slice_of_text(why);
        cm_emit(core, CM_EFFECT_CLOSE)->conn = conn->conn;
        return false;
    }
    enum cm_map_origin origin = cm_timeline_check(core, beat);
    if (origin != CM_MAP_PASSES || cm_timeline_is_stopped(core)) {
        hold_for_history(core, conn, beat, origin);
        return false;
    }
    enum err err = ERR_OK;
    switch (decide(core, beat, donor, &why, &err)) {
    case ADMISSION_ACCEPT:
        return true;
    case ADMISSION_REGISTER:
        if (cm_state_node(core->state, beat->node) == NULL &&
            core->state->node_count == BOUND_NODES) {
            struct wire_message *message = cm_emit_beat_reply(core, conn, beat, ERR_BUSY);
            message->u.beat_reply.text =
                cm_message_format(message, "node %u: the cluster has %u nodes, which is the limit",
                                  beat->node, BOUND_NODES);
            break;
        }
        propose_registration(core, beat);
        cm_emit_beat_reply(core, conn, beat, ERR_OK);
        break;
    case ADMISSION_HOLD: {
        struct wire_message *message = cm_emit_beat_reply(core, conn, beat, ERR_NOT_READY);
        if (donor == CM_DONOR_NONE)
            why = "waiting for the heartbeat timeout of the previous process with this id";
        message->u.beat_reply.want_full_report = donor == CM_DONOR_UNREPORTED;
        message->u.beat_reply.text = cm_message_format(message, "node %u: %s", beat->node, why);
        break;
    }
    case ADMISSION_CHALLENGE: {
        struct wire_beat_reply *reply = &cm_emit_beat_reply(core, conn, beat, ERR_OK)->u.beat_reply;
        reply->challenge = cm_live(core, beat->node)->return_challenge;
        reply->history = WIRE_HISTORY_SHARED; /* a diverged node takes no challenge */
        break;
    }
    case ADMISSION_STAND_BY: {
        struct wire_message *message = cm_emit_beat_reply(core, conn, beat, err);
        message->u.beat_reply.text = cm_message_format(message, "node %u: %s", beat->node, why);
        message->u.beat_reply.may_stand_by = true;
        break;
    }
    case ADMISSION_RENUMBER: {
        struct wire_beat_reply *reply = &cm_emit_beat_reply(core, conn, beat, err)->u.beat_reply;
        reply->text = slice_of_text(why);
        reply->incarnation_above = cm_state_node(core->state, beat->node)->incarnation;
        break;
    }
    case ADMISSION_REFUSE: {
        struct cm_live *live = cm_live(core, beat->node);
        cm_start_refused(core, beat->node, why);
        if (live == NULL || !live->pretender.is_refused)
            TRACE(&core->options.trace, "node-refused node=%u incarnation=%llu err=%s", beat->node,
                  (unsigned long long)beat->incarnation, err_name(err));
        if (live != NULL)
            live->pretender.is_refused = live->pretender.incarnation == beat->incarnation;
        struct wire_message *message = cm_emit_beat_reply(core, conn, beat, err);
        message->u.beat_reply.text = cm_message_format(message, "node %u: %s", beat->node, why);
        break;
    }
    }
    return false;
}
