/* campaign: runs on one new cluster after the other, with pairs drawn from the table of features
 * and events. Each round is a process of its own that does what `run --only` does, so a round that
 * fails leaves its disks and logs, can be repeated alone, and does not affect the next. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "tools/chaos/host/place.h"
#include "tools/chaos/nemesis/events.h"
#include "tools/chaos/report/report.h"
#include "tools/chaos/run.h"

/* So many rounds in a row without a verdict mean that the machine cannot run any. */
enum { IMPOSSIBLE_MAX = 3 };

struct campaign {
    const struct run_options *options;
    struct place place;
    struct events_plan plan;
    struct coverage reached;
    struct faults total; /* only its omissions */
    struct text lines;   /* one for each round */
    uint32_t rounds;
    uint32_t broken;
    uint32_t impossible;
    uint32_t impossible_in_a_row;
    uint64_t faults;
    uint64_t operations;
    sigset_t watched;
    sigset_t former;
    bool is_stopping;
};

static bool parse_events(const char *names, uint32_t *ret_set, struct text *why)
{
    *ret_set = *names == '\0' ? COVERAGE_ALL_EVENTS : 0;
    while (*names != '\0') {
        enum coverage_event event;
        size_t length = strcspn(names, ",");
        if (!coverage_event_find(slice_of(names, length), &event)) {
            text_append(why, "there is no event \"%.*s\"; the events are", (int)length, names);
            for (event = 0; event < COVERAGE_EVENTS; event++)
                text_append(why, "%s %s", event == 0 ? "" : ",", coverage_event_name(event));
            return false;
        }
        *ret_set |= COVERAGE_BIT(event);
        names += length + (names[length] == ',');
    }
    return true;
}

/* Its output goes to the file `log`. Returns its exit status. */
static int run_in_child(struct campaign *campaign, const struct run_options *options,
                        const char *log)
{
    int status = 0;
    (void)fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        (void)sigprocmask(SIG_SETMASK, &campaign->former, NULL);
        if (freopen(log, "a", stdout) == NULL || dup2(STDOUT_FILENO, STDERR_FILENO) < 0)
            _exit(RUN_IMPOSSIBLE);
        exit(run(options));
    }
    while (child > 0 && waitpid(child, &status, WNOHANG) == 0) {
        int number = sigwaitinfo(&campaign->watched, NULL);
        if (number > 0 && number != SIGCHLD) {
            campaign->is_stopping = true;
            (void)kill(child, SIGTERM);
        }
    }
    return child > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : RUN_IMPOSSIBLE;
}

/* Adds what the history of a round has reached, and appends its verdict to *line. */
static void take_history(struct campaign *campaign, const char *dir, struct text *line)
{
    static struct faults faults;
    char path[HOST_PATH_BYTES + 64];
    struct book book;
    book_init(&book);
    if (history_read(text_format(path, sizeof path, "%s/history.jsonl", dir), &book, &faults,
                     line)) {
        struct verdict verdict;
        verdict_make(&verdict, &book, &faults, "");
        report_sentence(&verdict, &faults, line);
        coverage_merge(&campaign->reached, &verdict.coverage);
        campaign->faults += faults.count;
        campaign->operations += verdict.operations;
        for (uint32_t i = 0; i < faults.omissions_count; i++)
            faults_add_omission(&campaign->total, &faults.omissions[i]);
        verdict_release(&verdict);
    }
    faults_release(&faults);
    book_release(&book);
}

static void run_round(struct campaign *campaign, uint32_t pairs)
{
    char dir[HOST_PATH_BYTES + 32];
    char log[HOST_PATH_BYTES + 40];
    struct text only;
    struct text line;
    struct run_options options = *campaign->options;
    uint32_t number = campaign->rounds + 1;
    text_init(&only);
    text_init(&line);
    if (!events_plan_round(&campaign->plan, pairs, &only))
        options.older = "";
    options.only = text_cstr(&only);
    options.dir = text_format(dir, sizeof dir, "%s/round-%03u", campaign->place.dir, number);
    options.seed += number * (uint64_t)RUN_FAULTS_MAX; /* each fault of a run adds one to it */
    options.duration_us = 0;
    text_append(&line, "round-%03u %s\n    ", number, options.only);
    (void)printf("%s", text_cstr(&line));
    size_t printed = line.length;
    int status = run_in_child(campaign, &options, text_format(log, sizeof log, "%s.log", dir));
    bool has_verdict = status == RUN_GOOD || status == RUN_BAD;
    if (has_verdict)
        take_history(campaign, dir, &line);
    else
        text_append(&line, "%s: see %s", campaign->is_stopping ? "Interrupted" : "No verdict", log);
    (void)printf("%s\n", text_cstr(&line) + printed);
    text_append(&campaign->lines, "%s\n", text_cstr(&line));
    if (has_verdict || !campaign->is_stopping) {
        campaign->rounds++;
        campaign->broken += status == RUN_BAD;
        campaign->impossible += !has_verdict;
        campaign->impossible_in_a_row = has_verdict ? 0 : campaign->impossible_in_a_row + 1;
    }
    text_release(&line);
    text_release(&only);
}

static void summarize(const struct campaign *campaign, struct text *out)
{
    struct text skipped;
    text_init(&skipped);
    bool is_incomplete = report_omissions(&campaign->total, true, &skipped) ||
                         campaign->impossible > 0 || campaign->is_stopping;
    coverage_print(&campaign->reached, out);
    if (campaign->options->older[0] == '\0')
        text_append(out, "Not tried: the event upgrade (needs --older).\n");
    text_append(out,
                "\n%s: %llu operations under %llu faults in %u rounds, of which %u broke a "
                "promise and %u had no verdict.",
                campaign->broken > 0 ? "A promise was broken"
                : is_incomplete      ? "Incomplete, but no promise was broken"
                                     : "All promises held",
                (unsigned long long)campaign->operations, (unsigned long long)campaign->faults,
                campaign->rounds, campaign->broken, campaign->impossible);
    if (skipped.length > 0)
        text_append(out, " Skipped in some round: %s.", text_cstr(&skipped));
    text_append(out, "\n");
    text_release(&skipped);
}

/* After every round, so that a campaign that is killed leaves a report too. */
static void write_report(const struct campaign *campaign)
{
    struct text report;
    text_init(&report);
    text_append(&report, "%s\n", text_cstr(&campaign->lines));
    summarize(campaign, &report);
    (void)place_write(&campaign->place, "report.txt", &report);
    text_release(&report);
}

static void run_rounds(struct campaign *campaign, uint32_t pairs)
{
    const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    uint64_t until_us = clock_monotonic_us() + campaign->options->duration_us;
    (void)sigemptyset(&campaign->watched);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        (void)sigaddset(&campaign->watched, signals[i]);
    (void)sigprocmask(SIG_BLOCK, &campaign->watched, &campaign->former);
    do {
        run_round(campaign, pairs);
        write_report(campaign);
    } while (!campaign->is_stopping && campaign->impossible_in_a_row < IMPOSSIBLE_MAX &&
             clock_monotonic_us() < until_us);
    (void)sigprocmask(SIG_SETMASK, &campaign->former, NULL);
}

int run_campaign(const struct run_options *options, const char *events, uint32_t pairs)
{
    static struct campaign campaign;
    char hosts[HOST_PATH_BYTES + 32];
    struct text text;
    uint32_t wanted = 0;
    text_init(&text);
    text_init(&campaign.lines);
    campaign.options = options;
    coverage_init(&campaign.reached, COVERAGE_ALL_FEATURES, CHAOS_EVENTS);
    if (parse_events(events, &wanted, &text) &&
        !events_plan_init(&campaign.plan, wanted, options->older[0] != '\0', options->seed))
        text_append(&text, "the event upgrade needs --older, and rollback needs catena-sim");
    if (text.length > 0 || !run_check_options(options, &text) ||
        !place_open(&campaign.place, options->dir, &text)) {
        (void)fprintf(stderr, "catena-chaos: %s\n", text_cstr(&text));
        text_release(&text);
        return RUN_IMPOSSIBLE;
    }
    place_path(&campaign.place, "hosts", hosts, sizeof hosts);
    (void)rmdir(hosts); /* each round has its own */
    (void)printf("seed %llu, %s\n", (unsigned long long)options->seed, campaign.place.dir);
    run_rounds(&campaign, pairs);
    summarize(&campaign, &text);
    (void)printf("\n%sReports and histories: %s\n", text_cstr(&text), campaign.place.dir);
    place_close(&campaign.place, false);
    faults_release(&campaign.total);
    text_release(&campaign.lines);
    text_release(&text);
    if (campaign.broken > 0)
        return RUN_BAD;
    return campaign.is_stopping ? RUN_ENDED : campaign.impossible > 0 ? RUN_IMPOSSIBLE : RUN_GOOD;
}
