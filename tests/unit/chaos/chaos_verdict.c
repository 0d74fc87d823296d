/* From what workers record to what the report says. */
#include <check.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/report/verdict.h"
#include "tools/chaos/workload/crew.h"
#include "tools/chaos/workload/offer.h"

static int fd;
static char path[64];
static struct crew crew;
static struct book book;
static struct faults faults;
static struct verdict verdict;
static struct text report;

static void begin(void)
{
    fd = memfd_create("history", 0);
    crew = (struct crew){.progress = progress_open(""), .number = 1};
    verdict = (struct verdict){0};
    ck_assert(
        history_writer_open(&crew.history, text_format(path, sizeof path, "/proc/self/fd/%d", fd)));
    book_init(&book);
    text_init(&report);
}

static void end(void)
{
    ck_assert(history_writer_close(&crew.history));
    progress_close(crew.progress);
    (void)close(fd);
    verdict_release(&verdict);
    faults_release(&faults);
    book_release(&book);
    text_release(&report);
}

static bool holds(void)
{
    ck_assert_msg(history_read(path, &book, &faults, &report), "%s", text_cstr(&report));
    verdict_make(&verdict, &book, &faults, "");
    report_text(&verdict, &faults, &report);
    return verdict_is_good(&verdict);
}

static bool says(const char *words)
{
    return strstr(text_cstr(&report), words) != NULL;
}

static void done(enum linear_kind kind, const char *key, uint32_t value, uint64_t second)
{
    struct record record = {.kind = kind,
                            .value = value,
                            .call_us = second * 1000000 - 1,
                            .return_us = second * 1000000};
    crew_return(&crew, key, &record);
}

static void fault(const char *name, uint64_t second)
{
    struct fault fault = {.begin_us = second * 1000000, .is_hook = true};
    fault.whole_us = fault.end_us = fault.begin_us + 5000000;
    (void)text_format(fault.name, sizeof fault.name, "%s", name);
    history_write_fault(&crew.history, &fault);
}

START_TEST(the_update_of_a_killed_client_may_have_happened)
{
    struct record put = {.kind = LINEAR_PUT, .value = crew_next_value(&crew)};
    crew_call(&crew, crew_hire(&crew), "a-1", &put);
    crew_inherit(&crew);
    crew_inherit(&crew);
    done(LINEAR_READ, "a-1", put.value, put.call_us / 1000000 + 2);
    ck_assert(holds());
    ck_assert_uint_eq(verdict.groups[0].unknown, 1);
}

START_TEST(an_update_that_failed_before_the_kill_stays_failed)
{
    struct record put = {.kind = LINEAR_PUT, .value = 7, .outcome = RECORD_FAILED};
    crew_call(&crew, crew_hire(&crew), "a-1", &put);
    crew_return(&crew, "a-1", &put);
    crew_inherit(&crew);
    done(LINEAR_READ, "a-1", put.value, put.call_us / 1000000 + 2);
    ck_assert(!holds());
}

START_TEST(a_worker_that_was_never_answered_is_waited_for)
{
    ck_assert(!progress_since(crew.progress, 10));
    (void)crew_hire(&crew);
    done(LINEAR_READ, "a-1", 0, 1);
    ck_assert(progress_since(crew.progress, 10));
    (void)crew_hire(&crew);
    ck_assert(!progress_since(crew.progress, 10));
}

START_TEST(a_value_may_be_seen_with_its_version_and_without)
{
    struct record read = {.kind = LINEAR_READ,
                          .value = 7,
                          .version = {1, 2},
                          .call_us = 2000000,
                          .return_us = 2000001};
    done(LINEAR_PUT, "a-1", 7, 1);
    crew_return(&crew, "a-1", &read);
    ck_assert(holds());
}

/* 40 s without an answer, for as long as the pair lasted. */
START_TEST(a_pair_may_stall_clients_only_for_as_long_as_its_first_harm_does)
{
    static const char *const names[] = {"cut-all-14s+disk-sync-error", "cut-link+disk-sync-error"};
    struct fault pair = {.begin_us = 2000000, .end_us = 41000000, .whole_us = 42000000};
    (void)text_format(pair.name, sizeof pair.name, "%s", names[_i]);
    history_write_fault(&crew.history, &pair);
    done(LINEAR_READ, "register-1", 0, 2);
    done(LINEAR_READ, "register-1", 0, 42);
    ck_assert_int_eq(holds(), _i == 0);
}

static const struct {
    const char *name;
    uint64_t second_lasted_s;
    bool holds;
} long_pairs[] = {
    {"file-lost+disks-swapped", 58, true},     {"kill-host+power-cut-all", 58, true},
    {"file-lost+disks-swapped", 5, false},     /* the wait went on after the second fault */
    {"file-lost+cut-link", 58, false},         /* failover has to end the wait */
    {"kill-host+masters-restored", 58, false}, /* the cluster decides how long this one lasts */
};

/* 60 s without an answer. */
START_TEST(a_pair_may_stall_clients_while_its_second_harm_keeps_servers_away)
{
    struct strike strike;
    struct fault pair = {.begin_us = 2000000,
                         .end_us = 61000000,
                         .whole_us = 62000000,
                         .second_lasted_us = long_pairs[_i].second_lasted_s * 1000000};
    ck_assert(strike_find(long_pairs[_i].name, &strike));
    strike_name(&strike, pair.name);
    history_write_fault(&crew.history, &pair);
    done(LINEAR_READ, "register-1", 0, 2);
    done(LINEAR_READ, "register-1", 0, 62);
    ck_assert_int_eq(holds(), long_pairs[_i].holds);
}

START_TEST(the_overtime_of_a_pair_counts_once)
{
    struct fault pair = {.name = "kill-all+disks-swapped",
                         .begin_us = 2000000,
                         .end_us = 42000000,
                         .whole_us = 82000000,
                         .second_lasted_us = 38000000};
    history_write_fault(&crew.history, &pair);
    done(LINEAR_READ, "register-1", 0, 2);
    done(LINEAR_READ, "register-1", 0, 82);
    ck_assert(!holds());
    ck_assert(says("users waited"));
}

START_TEST(a_broken_promise_is_laid_to_its_fault_and_workload)
{
    fault("first", 10);
    fault("second", 20);
    fault("third", 30);
    done(LINEAR_PUT, "a-1", 1, 1);
    done(LINEAR_PUT, "a-1", 2, 11);
    done(LINEAR_PUT, "b-1", 3, 21);
    done(LINEAR_READ, "a-1", 1, 22);
    done(LINEAR_READ, "a-1", 1, 31);
    ck_assert(!holds());
    ck_assert(says("2.0 s after the start of fault 2, second"));
    ck_assert(says("\nfirst     0.0      -\nsecond BROKEN    0.0\nthird     0.0      -\n"));
}

START_TEST(the_report_names_only_promises_that_were_judged)
{
    history_write_judged(&crew.history, PROMISE_VERSIONS);
    ck_assert(holds());
    ck_assert(says(promise_text(PROMISE_VERSIONS)));
    ck_assert(!says(promise_text(PROMISE_REVOKED)));
}

START_TEST(a_finding_counts_once_for_its_key_and_stays_text)
{
    struct finding finding = {.promise = PROMISE_VERSIONS, .key = "<i>-1", .why = "<i>\"gone\""};
    fault("first", 10);
    history_write_finding(&crew.history, &finding);
    history_write_finding(&crew.history, &finding);
    ck_assert(!holds());
    ck_assert_uint_eq(verdict.broken[PROMISE_VERSIONS], 1);
    ck_assert(says("<i>-1: <i>\"gone\", before any fault"));
    text_clear(&report);
    report_html(&verdict, &faults, &report);
    ck_assert(!says("<i>"));
}

static void omit(const char *name, bool is_skipped, const char *why)
{
    struct omission omission = {.is_skipped = is_skipped};
    (void)text_format(omission.name, sizeof omission.name, "%s", name);
    (void)text_format(omission.why, sizeof omission.why, "%s", why);
    history_write_omission(&crew.history, &omission);
}

START_TEST(the_verdict_and_every_report_name_what_was_skipped)
{
    void (*const reports[])(const struct verdict *, const struct faults *, struct text *) = {
        report_sentence, report_text, report_html, report_json};
    omit("power-cut-all", true, "no library");
    omit("drop-large", true, "no namespaces");
    omit("disk-hang", true, "no library");
    omit("disk-hang", true, "no library");
    ck_assert(holds());
    text_clear(&report);
    reports[_i](&verdict, &faults, &report);
    ck_assert(!says("All promises held"));
    ck_assert(says("Skipped: power-cut-all, disk-hang (no library); drop-large (no namespaces)."));
    if (reports[_i] == report_json) {
        ck_assert(says("\"verdict\":\"incomplete\""));
        ck_assert(says("{\"name\":\"disk-hang\",\"kind\":\"fault\",\"why\":\"no library\"}]"));
    }
}

START_TEST(what_nobody_asked_for_is_listed_and_leaves_the_verdict_complete)
{
    omit("<i>", false, "needs --tls");
    ck_assert(holds());
    ck_assert(says("Not tried: <i> (needs --tls)."));
    text_clear(&report);
    report_html(&verdict, &faults, &report);
    ck_assert(says("All promises held") && says("Not tried: &lt;i> (needs --tls)."));
}

START_TEST(workloads_are_chosen_by_name_or_way)
{
    ck_assert(offer_is_wanted("", "cli") && offer_is_wanted("cli", "register"));
    ck_assert(offer_is_wanted("cli,s3", "s3.list") && !offer_is_wanted("list", "s3.list"));
    ck_assert(offer_check("s3,s3.key,list", &report));
    ck_assert(!offer_check("list,lis", &report) && says("\"lis\""));
}

int main(void)
{
    Suite *suite = suite_create("chaos_verdict");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, the_update_of_a_killed_client_may_have_happened);
    tcase_add_test(tcase, an_update_that_failed_before_the_kill_stays_failed);
    tcase_add_test(tcase, a_worker_that_was_never_answered_is_waited_for);
    tcase_add_test(tcase, a_value_may_be_seen_with_its_version_and_without);
    tcase_add_loop_test(tcase, a_pair_may_stall_clients_only_for_as_long_as_its_first_harm_does, 0,
                        2);
    tcase_add_loop_test(tcase, a_pair_may_stall_clients_while_its_second_harm_keeps_servers_away, 0,
                        sizeof long_pairs / sizeof *long_pairs);
    tcase_add_test(tcase, the_overtime_of_a_pair_counts_once);
    tcase_add_test(tcase, a_broken_promise_is_laid_to_its_fault_and_workload);
    tcase_add_test(tcase, the_report_names_only_promises_that_were_judged);
    tcase_add_test(tcase, a_finding_counts_once_for_its_key_and_stays_text);
    tcase_add_loop_test(tcase, the_verdict_and_every_report_name_what_was_skipped, 0, 4);
    tcase_add_test(tcase, what_nobody_asked_for_is_listed_and_leaves_the_verdict_complete);
    tcase_add_test(tcase, workloads_are_chosen_by_name_or_way);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
