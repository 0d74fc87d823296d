#include "config_master/core/leader/reports.h"

#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/state/membership.h"

static struct cm_seen *seen_place(struct cm_core *core, uint32_t chain, uint32_t node)
{
    struct cm_chain_book *book = &core->books[chain];
    struct cm_seen *free_place = NULL;
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        struct cm_seen *seen = &book->seen[i];
        if (seen->member.node == node)
            return seen;
        if (free_place == NULL &&
            (seen->member.node == 0 ||
             !cm_chain_names_node(&core->state->chains[chain], seen->member.node)))
            free_place = seen;
    }
    return free_place;
}

/* R39: for the log; alarms.c says what an operator has to do. */
static void note_rotten(struct cm_core *core, struct wire_member sender,
                        const struct wire_chain_report *report)
{
    TRACE(&core->options.trace, "member-damaged chain=%u node=%u epoch=%llu", report->chain,
          sender.node, (unsigned long long)report->epoch);
}

/* The reason is text from outside: it goes into logs and status as it is. */
static void note_halted(struct cm_core *core, struct wire_member sender,
                        const struct wire_chain_report *report)
{
    struct text why;
    text_init(&why);
    text_append_escaped(&why, report->alarm);
    text_format(core->books[report->chain].alarm, sizeof core->books[report->chain].alarm, "%s",
                why.length == 0 ? "see its log" : text_cstr(&why));
    text_release(&why);
    core->books[report->chain].is_alarm_of_halt = true;
    TRACE(&core->options.trace, "chain-halted chain=%u node=%u epoch=%llu why=%s", report->chain,
          sender.node, (unsigned long long)report->epoch, core->books[report->chain].alarm);
}

static void note_positions(struct cm_seen *seen, const struct wire_chain_report *report)
{
    seen->applied = report->applied.lsn;
    seen->committed = report->committed;
    seen->digest = report->digest;
    seen->twin = report->twin;
}

void cm_reports_record(struct cm_core *core, struct wire_member sender,
                       const struct wire_chain_report *report)
{
    if (report->chain >= core->book_count)
        return;
    const struct cm_chain *chain = &core->state->chains[report->chain];
    if (!cm_chain_names_node(chain, sender.node))
        return;
    cm_marks_told(core, sender, report);
    struct cm_seen *seen = seen_place(core, report->chain, sender.node);
    if (seen == NULL)
        return;
    if (((seen->flags | report->flags) & CM_REPORT_DAMAGE) != 0)
        core->books[report->chain].unsound_us = core->now_us;
    if (cm_member_equal(seen->member, sender) && seen->epoch == report->epoch &&
        seen->flags == report->flags) {
        note_positions(seen, report);
        cm_split_told(core, report->chain);
        return;
    }
    if ((report->flags & WIRE_REPORT_ROTTEN) != 0 &&
        !(cm_member_equal(seen->member, sender) && (seen->flags & WIRE_REPORT_ROTTEN) != 0))
        note_rotten(core, sender, report);
    if ((report->flags & WIRE_REPORT_HALTED) != 0 &&
        !(cm_member_equal(seen->member, sender) && (seen->flags & WIRE_REPORT_HALTED) != 0))
        note_halted(core, sender, report);
    /* An epoch that was entered stays acknowledged (R5). */
    uint64_t epoch = report->epoch;
    if (cm_member_equal(seen->member, sender) && seen->epoch > epoch)
        return;
    *seen = (struct cm_seen){.member = sender, .epoch = epoch, .flags = report->flags};
    note_positions(seen, report);
    if (cm_marks_is_rolled_back(core, report->chain, seen))
        TRACE(&core->options.trace,
              "disk-rolled-back chain=%u node=%u holds=%llu committed=%llu: not believed",
              report->chain, sender.node, (unsigned long long)seen->applied,
              (unsigned long long)chain->mark);
    cm_replan_chain(core, report->chain);
}
