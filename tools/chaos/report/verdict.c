#include "tools/chaos/report/verdict.h"

#include <string.h>

#include "base/buf.h"
#include "base/generic/u64.h"
#include "base/hash.h"
#include "base/text.h"
#include "tools/chaos/history/outage.h"
#include "tools/chaos/nemesis/events.h"
#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/workload/load.h"

/* A limit holds on a quiet machine; the verdict allows for a busy one, the report does not. */
enum { PATIENCE_US = 15000000 };
/* Bad keys of a group for which the moment is searched: that takes long. */
enum { DATED_MAX = 8 };

static void verdict_blame(struct verdict *verdict, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void verdict_blame(struct verdict *verdict, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&verdict->whys, format, arguments);
    text_append(&verdict->whys, "\n");
    va_end(arguments);
}

static struct verdict_group *group_of(struct verdict *verdict, const char *key)
{
    char name[sizeof verdict->groups->name];
    (void)text_format(name, sizeof name, "%.*s", (int)strcspn(key, "-"), key);
    for (uint32_t i = 0; i < verdict->groups_count; i++) {
        if (strcmp(verdict->groups[i].name, name) == 0)
            return &verdict->groups[i];
    }
    if (verdict->groups_count == VERDICT_GROUPS) {
        struct verdict_group *last = &verdict->groups[VERDICT_GROUPS - 1];
        (void)text_format(last->name, sizeof last->name, "others");
        return last;
    }
    struct verdict_group *group = &verdict->groups[verdict->groups_count++];
    memcpy(group->name, name, sizeof name);
    return group;
}

/* In the order of the table of workloads, then as they come. */
static void begin_groups(struct verdict *verdict, const struct book *book)
{
    for (size_t w = 0; w < workloads_count; w++) {
        for (uint32_t i = 0; i < book->count; i++) {
            if (page_is_of(book->pages[i], workloads[w]->name)) {
                (void)group_of(verdict, workloads[w]->name);
                break;
            }
        }
    }
}

/* Marks the last fault that had begun by then, and says which it is. */
static void date(struct verdict *verdict, const struct faults *faults,
                 const struct verdict_group *group, uint64_t at_us, struct text *why)
{
    uint32_t begun = 0;
    while (begun < faults->count && faults->items[begun].begin_us <= at_us)
        begun++;
    if (begun == 0) {
        text_append(why, "%s", faults->count == 0 ? "" : ", before any fault");
        return;
    }
    const struct fault *fault = &faults->items[begun - 1];
    text_append(why, ", %.1f s after the start of fault %u, %s",
                (double)(at_us - fault->begin_us) / 1e6, begun, fault->name);
    verdict->outages[begun - 1].is_any_broken = true;
    if (group != NULL)
        verdict->outages[begun - 1].is_broken[group - verdict->groups] = true;
}

static void take_findings(struct verdict *verdict, const struct faults *faults)
{
    struct text when;
    struct map keys; /* hash -> anything: those that are counted */
    text_init(&when);
    map_init(&keys);
    memcpy(verdict->is_judged, faults->is_judged, sizeof verdict->is_judged);
    for (uint32_t i = 0; i < faults->findings_count; i++) {
        const struct finding *finding = &faults->findings[i];
        struct verdict_group *group = NULL;
        if (finding->key[0] != '\0') {
            if (map_put(&keys, hash_bytes(slice_of_text(finding->key), 0), verdict) != NULL)
                continue;
            group = group_of(verdict, finding->key);
            group->bad++;
        }
        text_clear(&when);
        date(verdict, faults, group, finding->at_us, &when);
        if (verdict->broken[finding->promise]++ < VERDICT_WHYS_MAX)
            verdict_blame(verdict, "%s%s%s%s", finding->key, group == NULL ? "" : ": ",
                          finding->why, text_cstr(&when));
    }
    map_release(&keys);
    text_release(&when);
}

static void judge_pages(struct verdict *verdict, struct book *book, const struct faults *faults)
{
    struct text why;
    text_init(&why);
    uint32_t told = 0;
    for (uint32_t i = 0; i < book->count; i++) {
        struct page *page = book->pages[i];
        struct verdict_group *group = group_of(verdict, page->name);
        group->keys++;
        group->operations += page->count;
        for (uint32_t r = 0; r < page->count; r++) {
            group->unknown += page->records[r].outcome == RECORD_UNKNOWN;
            group->failed += page->records[r].outcome == RECORD_FAILED;
        }
        text_clear(&why);
        enum judgement judgement = page_judge(page, &why);
        verdict->faults_of[judgement]++;
        if (judgement == JUDGED_GOOD)
            continue;
        text_append(&why, " (%s)", judgement_text(judgement));
        if (group->bad++ < DATED_MAX && judgement != JUDGED_TOO_HARD && faults->count > 0)
            date(verdict, faults, group, page_broken_us(page), &why);
        if (told++ < VERDICT_WHYS_MAX || verdict->faults_of[judgement] == 1)
            verdict_blame(verdict, "%s", text_cstr(&why));
    }
    text_release(&why);
}

static void judge_transactions(struct verdict *verdict, const struct transaction_log *log,
                               const struct faults *faults)
{
    struct verdict_group *group = group_of(verdict, log->group);
    struct text why;
    uint64_t at_us = 0;
    text_init(&why);
    if (group->operations == 0) /* our own workloads also record each call as an operation */
        group->operations = log->calls.count;
    verdict->is_judged[PROMISE_SERIALIZABLE] = true;
    if (!transaction_log_judge(log, &why, &at_us)) {
        group->bad++;
        verdict->broken[PROMISE_SERIALIZABLE]++;
        date(verdict, faults, group, at_us, &why);
        verdict_blame(verdict, "%s: %s", log->group, text_cstr(&why));
    }
    text_release(&why);
}

/* A fault from which the cluster did not recover counts until the next begins, or to the end. */
static uint64_t end_of(const struct book *book, const struct faults *faults, uint32_t at)
{
    uint64_t last_us = faults->items[at].whole_us;
    if (last_us != 0)
        return last_us;
    if (at + 1 < faults->count)
        return faults->items[at + 1].begin_us;
    for (uint32_t i = 0; i < book->count; i++) {
        const struct page *page = book->pages[i];
        uint64_t us = page->count == 0 ? 0 : page->records[page->count - 1].return_us;
        last_us = us > last_us ? us : last_us;
    }
    return last_us;
}

/* Two harms at once may take as long as one after the other. */
static void set_limits(struct outage *outage, const struct nemesis *nemesis)
{
    outage->read_limit_us += nemesis->read_ms * 1000ull;
    outage->write_limit_us += nemesis->write_ms * 1000ull;
    outage->whole_limit_us += nemesis->whole_ms * 1000ull;
}

/* If clients may wait for all of a harm, they may also wait while it lasts longer than usual. */
static uint64_t overtime_us(const struct nemesis *nemesis, uint32_t limit_ms, uint64_t lasted_us)
{
    uint64_t usual_us = nemesis->lasts_ms * 1000ull;
    return limit_ms >= nemesis->lasts_ms && lasted_us > usual_us ? lasted_us - usual_us : 0;
}

/* The first harm of a pair stays while the second is done, so only the larger overtime counts. The
 * second may hold the last replicas that the first has left. It gets no overtime if it waits for
 * the cluster, because a slow recovery would then extend its own limit. */
static void allow_overtime(struct outage *outage, const struct strike *pair,
                           const struct fault *fault)
{
    const struct nemesis *first = pair->nemesis;
    const struct nemesis *second = pair->beside;
    uint64_t first_us = fault->end_us - fault->begin_us;
    uint64_t second_us = (second->needs & NEEDS_PEACE) == 0 ? fault->second_lasted_us : 0;
    outage->read_limit_us += u64_max(overtime_us(first, first->read_ms, first_us),
                                     overtime_us(second, second->read_ms, second_us));
    outage->write_limit_us += u64_max(overtime_us(first, first->write_ms, first_us),
                                      overtime_us(second, second->write_ms, second_us));
}

static void measure(struct verdict *verdict, const struct book *book, const struct faults *faults,
                    uint32_t at)
{
    const struct fault *fault = &faults->items[at];
    struct strike strike;
    struct outage *outage = &verdict->outages[at];
    uint64_t until_us = end_of(book, faults, at);
    outage->read_us = outage_longest(book, "register", true, fault->begin_us, until_us);
    outage->write_us = outage_longest(book, "register", false, fault->begin_us, until_us);
    if (fault->is_hook || !strike_find(fault->name, &strike))
        return;
    verdict->is_judged[PROMISE_WHOLE] = verdict->is_judged[PROMISE_ANSWERED] = true;
    set_limits(outage, strike.nemesis);
    if (strike.beside != NULL) {
        set_limits(outage, strike.beside);
        allow_overtime(outage, &strike, fault);
    }
    if (fault->whole_us == 0 ||
        fault->whole_us - fault->end_us > VERDICT_WHOLE_PATIENCE * outage->whole_limit_us) {
        verdict->broken[PROMISE_WHOLE]++;
        outage->is_any_broken = true;
        verdict_blame(verdict, "%s (%s): the cluster did not become whole again in time",
                      fault->name, fault->detail);
    }
    if (outage->read_us > outage->read_limit_us + PATIENCE_US ||
        outage->write_us > outage->write_limit_us + PATIENCE_US) {
        verdict->broken[PROMISE_ANSWERED]++;
        outage->is_any_broken = true;
        verdict_blame(
            verdict, "%s (%s): users waited for %.1f s", fault->name, fault->detail,
            (double)(outage->read_us > outage->write_us ? outage->read_us : outage->write_us) /
                1e6);
    }
}

static void measure_group(struct verdict *verdict, const struct faults *faults, uint32_t group)
{
    size_t count = 0;
    struct wait *waits = waits_find(verdict->book, verdict->groups[group].name, &count);
    for (uint32_t i = 0; i < faults->count; i++)
        verdict->outages[i].longest_us[group] = waits_longest(
            waits, count, faults->items[i].begin_us, end_of(verdict->book, faults, i));
    mem_free(waits);
}

void verdict_make(struct verdict *verdict, struct book *book, const struct faults *faults,
                  const char *trouble)
{
    *verdict = (struct verdict){.book = book};
    text_init(&verdict->whys);
    if (*trouble != '\0')
        verdict_blame(verdict, "%s", trouble);
    book_spread_lists(book);
    begin_groups(verdict, book);
    verdict->outages = mem_calloc(faults->count + 1u, sizeof *verdict->outages);
    judge_pages(verdict, book, faults);
    take_findings(verdict, faults);
    for (uint32_t i = 0; i < book->logs_count; i++)
        judge_transactions(verdict, &book->logs[i], faults);
    for (uint32_t g = 0; g < verdict->groups_count; g++) {
        verdict->operations += verdict->groups[g].operations;
        measure_group(verdict, faults, g);
    }
    for (uint32_t i = 0; i < faults->count; i++)
        measure(verdict, book, faults, i);
    events_count(book, faults, &verdict->coverage);
}

void verdict_release(struct verdict *verdict)
{
    mem_free(verdict->outages);
    text_release(&verdict->whys);
}

bool verdict_is_good(const struct verdict *verdict)
{
    return verdict->whys.length == 0;
}
