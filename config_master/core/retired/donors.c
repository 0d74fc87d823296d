#include "config_master/core/retired/donors.h"

#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/retired/need.h"
#include "config_master/core/state/group_table.h"
#include "config_master/core/state/retired_table.h"
#include "wire/restarts.h"

enum {
    SURVEY_PERIOD_US = 250000,
    ASKING_US = 2000000,    /* a disk that stands by asks more often than this */
    RETRYING_US = 30000000, /* so does one that exits and that `catena server` starts again */
    /* A cluster that is starting, or a repair that other replicas can do, needs no donor. */
    NEEDED_US = 5000000,
};

/* ---- admission ---- */

static void survey(struct cm_core *core)
{
    struct cm_retired_book *book = &core->retired;
    if (core->now_us < book->surveyed_us + SURVEY_PERIOD_US)
        return;
    enum cm_need need = cm_retired_blocker(core, NULL).need;
    if (need != CM_NEED_REPAIR)
        book->needed_since_us = 0;
    else if (book->needed_since_us == 0 || core->now_us > book->surveyed_us + ASKING_US)
        book->needed_since_us = core->now_us;
    book->may_need_donors = need >= CM_NEED_REPORTS;
    book->surveyed_us = core->now_us;
}

static bool is_ahead(const struct plan_row *row, struct origin applied, uint64_t known_epoch)
{
    struct wire_restart missed =
        wire_restarts_after(row->restarts, row->restarts_count, known_epoch);
    return wire_may_be_ahead(missed, applied, false);
}

/* A replica at the position of a restart may have taken part in it. Only its node knows. */
static bool may_be_ahead(const struct plan_row *row, struct origin applied)
{
    for (uint32_t i = 0; i < row->restarts_count; i++)
        if (origin_compare(applied, row->restarts[i].position) == 0 &&
            is_ahead(row, applied, row->restarts[i].epoch))
            return true;
    return is_ahead(row, applied, applied.epoch);
}

/* R62. No chain misses such objects, so only the disk itself shows that it is needed. A replica
 * that has been set aside is no longer complete. */
static bool has_lost_objects(const struct cm_state *state, const struct wire_heartbeat *beat)
{
    for (uint32_t i = 0; i < beat->chains_count; i++) {
        const struct wire_chain_report *report = &beat->chains[i];
        if (report->chain >= state->chain_count || (report->flags & WIRE_REPORT_HOLDS) == 0)
            continue;
        if (may_be_ahead(&state->chains[report->chain].active, report->applied))
            return true;
    }
    return beat->set_aside.waiting > 0 || beat->set_aside.undecided > 0;
}

enum cm_donor cm_donor_verdict(struct cm_core *core, const struct wire_heartbeat *beat)
{
    const struct cm_node *known = cm_state_node(core->state, beat->node);
    if (!core->is_leader || (known != NULL && uuid_equal(&known->disk, &beat->disk)) ||
        !cm_state_is_retired(core->state, &beat->disk))
        return CM_DONOR_NONE;
    if (known != NULL)
        return CM_DONOR_ID_IN_USE;
    /* Only a process that has been admitted has a map. */
    if (beat->map_version != 0)
        return CM_DONOR_JUST_REMOVED;
    if (core->state->features < FEATURES_RETIRED)
        return CM_DONOR_TOO_EARLY;
    struct cm_live *live = cm_live_add(core, beat->node);
    if (live == NULL || beat->beat == 0)
        return CM_DONOR_UNDECIDED;
    live->stands_by_us = core->now_us;
    live->is_invited = live->is_invited || has_lost_objects(core->state, beat);
    if (beat->full_report)
        live->inspected = beat->incarnation;
    survey(core);
    const struct cm_retired_book *book = &core->retired;
    if (live->is_invited ||
        (book->needed_since_us != 0 && core->now_us >= book->needed_since_us + NEEDED_US))
        return PLANTED(R148_DONOR_REFUSED) ? CM_DONOR_NOT_NEEDED : CM_DONOR_NEEDED;
    if (live->inspected != beat->incarnation)
        return CM_DONOR_UNREPORTED;
    return book->may_need_donors ? CM_DONOR_UNDECIDED : CM_DONOR_NOT_NEEDED;
}

bool cm_donor_invite(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    if (live == NULL || live->stands_by_us == 0 || core->now_us > live->stands_by_us + RETRYING_US)
        return false;
    live->is_invited = true;
    return true;
}

/* ---- status ---- */

static void print_node(const struct cm_core *core, const struct cm_node *node, bool is_alarm,
                       struct text *text)
{
    const struct cm_state *state = core->state;
    if (!node->is_draining || cm_state_memberships(state, node->id, NULL) > 0 ||
        cm_state_slots(state, node) > 0)
        return;
    bool is_donor = cm_node_is_donor(state, node);
    const struct cm_blocker blocker = cm_retired_blocker(core, node);
    if (is_alarm != (blocker.need == CM_NEED_REPAIR) || (!is_donor && blocker.need == CM_NEED_NONE))
        return;
    if (is_donor)
        text_append(text, "Node %u was removed, and is back as a donor that takes no new data. It ",
                    node->id);
    else
        text_append(text, "The drain of node %u ", node->id);
    if (blocker.need == CM_NEED_NONE) {
        text_append(text, "can be removed again. ");
        return;
    }
    const char *verb = is_alarm ? "cannot finish" : "waits";
    text_append(text, "%s while ", is_donor ? "is needed" : verb);
    cm_blocker_print(&blocker, text);
    text_append(text, ": keep its disk%s. ", cm_is_alive(core, node->id) ? "" : ", and start it");
}

static bool has_copy_of(const struct cm_retired_disk *disk, const struct cm_blocker *blocker)
{
    const struct wire_retired name = {.kind = (uint8_t)blocker->kind, .subject = blocker->subject};
    uint32_t at = cm_retired_position(disk, &name);
    return at < disk->count && disk->copies[at].name.kind == name.kind &&
           disk->copies[at].name.subject == name.subject;
}

static void print_removed(const struct cm_core *core, struct text *text)
{
    const struct cm_retired_table *table = &core->state->retired_copies;
    struct cm_blocker worst = {0};
    bool is_known = false;
    for (uint32_t i = 0; i < table->count; i++) {
        if (cm_state_node(core->state, table->disks[i].node) != NULL)
            continue;
        if (!is_known)
            worst = cm_retired_blocker(core, NULL);
        is_known = true;
        if (worst.need != CM_NEED_REPAIR || !has_copy_of(&table->disks[i], &worst))
            continue;
        text_append(text, "If you still have the disk of the removed node %u, start that node: ",
                    table->disks[i].node);
        cm_blocker_print(&worst, text);
        text_append(text, ", and the disk had a copy. ");
    }
}

void cm_donors_print_alarms(const struct cm_core *core, struct text *text)
{
    for (uint32_t i = 0; i < core->state->node_count; i++)
        print_node(core, core->state->nodes[i], true, text);
}

void cm_donors_print_notices(const struct cm_core *core, struct text *text)
{
    for (uint32_t i = 0; i < core->state->node_count; i++)
        print_node(core, core->state->nodes[i], false, text);
    print_removed(core, text);
}
