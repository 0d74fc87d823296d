/* The report as text. */
#include "tools/chaos/report/report.h"

#include <string.h>

#include "base/buf.h"

const char *report_promise(const struct verdict *verdict, enum judgement judgement)
{
    static const char *const promises[JUDGEMENTS] = {
        [JUDGED_NOT_LINEARIZABLE] = "one order explains all answers",
        [JUDGED_MISSING] = "what was acknowledged is there",
        [JUDGED_OLD] = "nobody sees an older state than before",
        [JUDGED_TWICE] = "each update happens once",
        [JUDGED_WINNERS] = "one creator of a key wins",
        [JUDGED_GARBLED] = "every byte is one that was written",
        [JUDGED_LIST] = "lists are complete, and nothing but true",
        [JUDGED_TOO_HARD] = "every history could be judged",
    };
    return judgement == JUDGED_LIST && verdict->book->lists_count == 0 ? NULL : promises[judgement];
}

static bool has_same_reason(const struct omission *one, const struct omission *other)
{
    return one->is_skipped == other->is_skipped && strcmp(one->why, other->why) == 0;
}

bool report_omissions(const struct faults *faults, bool is_skipped, struct text *out)
{
    const struct omission *all = faults->omissions;
    bool is_any = false;
    for (uint32_t i = 0; i < faults->omissions_count; i++) {
        uint32_t first = 0;
        while (!has_same_reason(&all[first], &all[i]))
            first++;
        if (first < i || all[i].is_skipped != is_skipped)
            continue;
        text_append(out, "%s", is_any ? "; " : "");
        for (uint32_t k = i; k < faults->omissions_count; k++) {
            if (has_same_reason(&all[k], &all[i]))
                text_append(out, "%s%s%s", k == i ? "" : ", ",
                            all[k].is_workload ? "workload " : "", all[k].name);
        }
        text_append(out, " (%s)", all[i].why);
        is_any = true;
    }
    return is_any;
}

void report_sentence(const struct verdict *verdict, const struct faults *faults, struct text *out)
{
    unsigned long long operations = verdict->operations;
    struct text skipped;
    text_init(&skipped);
    bool is_incomplete = report_omissions(faults, true, &skipped);
    if (verdict_is_good(verdict))
        text_append(out, "%s: %llu operations under %u faults.",
                    is_incomplete ? "Incomplete, but no promise was broken" : "All promises held",
                    operations, faults->count);
    else
        text_append(out, "A promise was broken: %.*s (%llu operations under %u faults).",
                    (int)strcspn(text_cstr(&verdict->whys), "\n"), text_cstr(&verdict->whys),
                    operations, faults->count);
    if (is_incomplete)
        text_append(out, " Skipped: %s.", text_cstr(&skipped));
    text_release(&skipped);
}

static void append_omissions(const struct faults *faults, bool is_skipped, struct text *out)
{
    struct text list;
    text_init(&list);
    if (report_omissions(faults, is_skipped, &list))
        text_append(out, "\n%s: %s.\n", is_skipped ? "Skipped" : "Not tried", text_cstr(&list));
    text_release(&list);
}

static const char *mark(uint64_t us, uint64_t limit_us)
{
    return limit_us != 0 && us > limit_us ? "!" : " ";
}

int report_name_width(const struct faults *faults)
{
    size_t width = strlen("fault");
    for (uint32_t i = 0; i < faults->count; i++) {
        if (strlen(faults->items[i].name) > width)
            width = strlen(faults->items[i].name);
    }
    return (int)width;
}

static void append_faults(const struct verdict *verdict, const struct faults *faults,
                          struct text *out)
{
    int names = report_name_width(faults);
    text_append(out,
                "\nSeconds: the longest that a client waited for a read and for a write, and until "
                "all replicas were there;\n!: over the limit\n%-*s %7s  %7s  %7s   whom\n",
                names, "fault", "read", "write", "whole");
    for (uint32_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->items[i];
        const struct outage *outage = &verdict->outages[i];
        uint64_t whole_us = fault->whole_us == 0 ? 0 : fault->whole_us - fault->end_us;
        text_append(out, "%-*s %7.2f%s %7.2f%s ", names, fault->name, (double)outage->read_us / 1e6,
                    mark(outage->read_us, outage->read_limit_us), (double)outage->write_us / 1e6,
                    mark(outage->write_us, outage->write_limit_us));
        if (fault->whole_us == 0)
            text_append(out, "%8s", "never!");
        else
            text_append(out, "%7.2f%s", (double)whole_us / 1e6,
                        mark(whole_us, outage->whole_limit_us));
        text_append(out, "  %s\n", fault->detail);
    }
}

/* Only where one kind of fault came more than once: the rows above say the rest. */
static void append_rounds(const struct verdict *verdict, const struct faults *faults,
                          struct text *out)
{
    uint32_t count = 0;
    int names = report_name_width(faults);
    struct report_rounds *rounds = report_rounds(verdict, faults, &count);
    if (count < faults->count) {
        text_append(out,
                    "\nThe median of a fault's rounds, and the worst, in seconds\n%-*s %6s "
                    "%16s %16s %16s\n",
                    names, "fault", "rounds", "read", "write", "whole");
        for (uint32_t i = 0; i < count; i++) {
            text_append(out, "%-*s %6u", names, rounds[i].name, rounds[i].count);
            for (size_t kind = 0; kind < 3; kind++)
                text_append(out, " %7.2f (%6.2f)", (double)rounds[i].median_us[kind] / 1e6,
                            (double)rounds[i].worst_us[kind] / 1e6);
            if (rounds[i].never > 0)
                text_append(out, "  never whole: %u", rounds[i].never);
            text_append(out, "\n");
        }
    }
    mem_free(rounds);
}

static void append_promises(const struct verdict *verdict, struct text *out)
{
    text_append(out, "\n%-45s %s\n", "promise", "broken");
    for (size_t i = 0; i < JUDGEMENTS; i++) {
        const char *promise = report_promise(verdict, (enum judgement)i);
        if (promise != NULL)
            text_append(out, "%-45s %u\n", promise, verdict->faults_of[i]);
    }
    for (unsigned i = 0; i < PROMISES; i++) {
        if (verdict->is_judged[i])
            text_append(out, "%-45s %u\n", promise_text((enum promise)i), verdict->broken[i]);
    }
}

void report_text(const struct verdict *verdict, const struct faults *faults, struct text *out)
{
    text_append(out, "%-12s %8s %10s %8s %8s %5s\n", "workload", "keys", "operations", "unknown",
                "failed", "bad");
    for (uint32_t i = 0; i < verdict->groups_count; i++) {
        const struct verdict_group *group = &verdict->groups[i];
        text_append(out, "%-12s %8u %10llu %8llu %8llu %5u\n", group->name, group->keys,
                    (unsigned long long)group->operations, (unsigned long long)group->unknown,
                    (unsigned long long)group->failed, group->bad);
    }
    for (uint32_t i = 0; i < verdict->book->logs_count; i++) {
        const struct transaction_log *log = &verdict->book->logs[i];
        text_append(out, "%s: %u commits, %u reads and %u snapshots checked\n", log->group,
                    transaction_log_committed(log, TRANSACTION_WRITE),
                    transaction_log_committed(log, TRANSACTION_READ),
                    transaction_log_committed(log, TRANSACTION_SNAPSHOT));
    }
    if (verdict->rows > 0)
        text_append(out, "replicas: %llu rows compared\n", (unsigned long long)verdict->rows);
    append_promises(verdict, out);
    if (verdict->groups_count > 0)
        report_timeline_text(verdict, faults, out);
    if (faults->count > 0) {
        append_faults(verdict, faults, out);
        append_rounds(verdict, faults, out);
        report_matrix_text(verdict, faults, out);
    }
    if (coverage_summarize(&verdict->coverage).reached > 0) {
        text_append(out, "\n");
        coverage_print(&verdict->coverage, out);
    }
    if (verdict->whys.length > 0)
        text_append(out, "\n%s", text_cstr(&verdict->whys));
    append_omissions(faults, true, out);
    append_omissions(faults, false, out);
    if (faults->notes[0] != '\0')
        text_append(out, "\n%s", faults->notes);
    if (faults->repeat[0] != '\0')
        text_append(out, "\nThe same again: %s\n", faults->repeat);
}
