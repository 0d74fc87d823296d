/* The table of features and events: what a history has reached, and what a campaign plans. */
#include <check.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tools/chaos/nemesis/events.h"
#include "tools/chaos/run.h"

static void write_read(struct history_writer *writer, const char *key, uint64_t at_us,
                       enum record_outcome outcome)
{
    const struct record read = {
        .kind = LINEAR_READ, .outcome = outcome, .call_us = at_us - 1, .return_us = at_us};
    history_write(writer, key, &read);
}

START_TEST(a_feature_counts_only_if_it_was_answered_during_the_event)
{
    const struct fault pair = {.name = "chains-split+power-cut-all",
                               .begin_us = 100,
                               .end_us = 150,
                               .whole_us = 200,
                               .events = {COVERAGE_SPLIT, COVERAGE_POWER_CUT},
                               .events_count = 2};
    static struct faults faults;
    struct history_writer writer;
    struct coverage table;
    struct book book;
    struct text why;
    char path[64];
    int fd = memfd_create("history", 0);
    ck_assert(history_writer_open(&writer, text_format(path, sizeof path, "/proc/self/fd/%d", fd)));
    history_write_fault(&writer, &pair);
    write_read(&writer, "quota-1", 190, RECORD_DONE);
    write_read(&writer, "lock-1", 120, RECORD_FAILED);
    write_read(&writer, "append-1", 90, RECORD_DONE);
    write_read(&writer, "append-1", 210, RECORD_DONE);
    ck_assert(history_writer_close(&writer));
    book_init(&book);
    text_init(&why);
    ck_assert(history_read(path, &book, &faults, &why));
    events_count(&book, &faults, &table);
    ck_assert_uint_eq(table.features[COVERAGE_QUOTAS][COVERAGE_SPLIT], 1);
    ck_assert_uint_eq(table.features[COVERAGE_QUOTAS][COVERAGE_POWER_CUT], 1);
    ck_assert_uint_eq(table.pairs[COVERAGE_SPLIT][COVERAGE_POWER_CUT], 1);
    ck_assert_uint_eq(coverage_summarize(&table).reached, 3);
    (void)close(fd);
    text_release(&why);
    faults_release(&faults);
    book_release(&book);
}

/* Plans so many rounds, checks that `run` would take each, and counts its cells. */
static void plan_rounds(uint32_t wanted, bool can_upgrade, uint32_t rounds, struct coverage *table)
{
    static struct strike strikes[RUN_FAULTS_MAX];
    struct events_plan plan;
    struct text only;
    struct text unknown;
    text_init(&only);
    text_init(&unknown);
    coverage_init(table, COVERAGE_ALL_FEATURES, COVERAGE_ALL_EVENTS);
    ck_assert(events_plan_init(&plan, wanted, can_upgrade, 7));
    for (uint32_t round = 0; round < rounds; round++) {
        uint32_t splits = 0;
        text_clear(&only);
        bool is_older = events_plan_round(&plan, 3, &only);
        size_t count = run_choose(text_cstr(&only), strikes, &unknown);
        ck_assert_msg(count > 0, "%s", text_cstr(&only));
        ck_assert(is_older == (strstr(text_cstr(&only), "change-release") != NULL));
        for (size_t i = 0; i < count; i++) {
            enum coverage_event first;
            enum coverage_event second;
            const struct nemesis *one = strikes[i].nemesis;
            const struct nemesis *other = strikes[i].beside;
            if (other == NULL) {
                ck_assert(++i < count && strikes[i].nemesis == one);
                other = one;
            }
            ck_assert(event_of(one, &first) && event_of(other, &second));
            ck_assert(!is_older || ((one->needs | other->needs) & NEEDS_CURRENT) == 0);
            table->pairs[first][second]++;
            splits += (uint32_t)(first == COVERAGE_SPLIT) + (uint32_t)(second == COVERAGE_SPLIT);
        }
        ck_assert_uint_le(splits, 2);
    }
    text_release(&only);
    text_release(&unknown);
}

START_TEST(every_event_is_planned_twice_in_a_row_and_with_every_other)
{
    struct coverage table;
    plan_rounds(COVERAGE_ALL_EVENTS, true, 60, &table);
    for (unsigned first = 0; first < COVERAGE_EVENTS; first++) {
        for (unsigned second = 0; second < COVERAGE_EVENTS; second++) {
            bool is_upgrade = first == COVERAGE_UPGRADE || second == COVERAGE_UPGRADE;
            if (first == COVERAGE_ROLLBACK || second == COVERAGE_ROLLBACK)
                ck_assert_uint_eq(table.pairs[first][second], 0); /* the simulator's */
            else if (first == second || (!is_upgrade && second != COVERAGE_RESTART_FROM))
                ck_assert_msg(table.pairs[first][second] > 0, "%u, %u", first, second);
        }
    }
    ck_assert_uint_gt(table.pairs[COVERAGE_UPGRADE][COVERAGE_POWER_CUT], 0);
}

START_TEST(each_planned_pair_has_a_wanted_event)
{
    struct coverage table;
    struct events_plan plan;
    plan_rounds(COVERAGE_BIT(COVERAGE_FULL_DISK), false, 20, &table);
    for (unsigned first = 0; first < COVERAGE_EVENTS; first++) {
        for (unsigned second = 0; second < COVERAGE_EVENTS; second++) {
            if (first != COVERAGE_FULL_DISK && second != COVERAGE_FULL_DISK)
                ck_assert_uint_eq(table.pairs[first][second], 0);
        }
    }
    ck_assert(!events_plan_init(&plan, COVERAGE_BIT(COVERAGE_UPGRADE), false, 7));
}

START_TEST(corruption_is_not_paired_with_the_loss_of_a_disk)
{
    struct strike strike;
    ck_assert(strike_find("chunks-corrupt+power-cut-all", &strike));
    ck_assert(!strike_find("chunks-corrupt+disk-wiped", &strike));
    ck_assert(!strike_find("disk-wiped+chunks-corrupt", &strike));
    ck_assert(!strike_find("chunks-corrupt+chunk-lost", &strike));
}

int main(void)
{
    Suite *suite = suite_create("chaos_events");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_feature_counts_only_if_it_was_answered_during_the_event);
    tcase_add_test(tcase, every_event_is_planned_twice_in_a_row_and_with_every_other);
    tcase_add_test(tcase, each_planned_pair_has_a_wanted_event);
    tcase_add_test(tcase, corruption_is_not_paired_with_the_loss_of_a_disk);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
