/* Logs that claim damage, held against what was done. */
#include <check.h>

#include "tools/chaos/report/claims.h"

static struct fault done[] = {
    {.name = "disk-rots", .detail = "node-2, 000004.log"},
    {.name = "kill-leader+disk-older", .detail = "master-1 + node-13"},
};
static const struct faults faults = {.items = done, .count = 2};
static const char damage[] = "time=2026-01-01T00:00:00Z level=error event=damage_found chain=3";

START_TEST(damage_is_true_where_it_was_done)
{
    ck_assert(claim_is_true(damage, "node-2", &faults));
    ck_assert(!claim_is_true(damage, "node-3", &faults));
    ck_assert(!claim_is_true(damage, "node-1", &faults));
}

START_TEST(masters_speak_of_nodes)
{
    ck_assert(claim_is_true("event=member-damaged chain=1 node=2", "master-1", &faults));
    ck_assert(!claim_is_true("event=member-damaged chain=1 node=4", "master-1", &faults));
    ck_assert(claim_is_true("event=disk-rolled-back node=13 chain=1", "master-2", &faults));
    ck_assert(!claim_is_true("event=disk-rolled-back node=1 chain=1", "master-2", &faults));
}

START_TEST(what_claims_nothing_is_true)
{
    ck_assert(claim_is_true("event=node-down node=4 why=refused", "master-1", &faults));
    ck_assert(!claim_is_true("event=wrong_cluster text=x", "node-2", &faults));
}

START_TEST(clocks_that_jump_explain_certificates_and_no_other_refusal)
{
    static const char early[] = "event=connections_refused text=\"...: are the clocks right?\"";
    struct fault jump = {.name = "clocks-jump", .detail = "all servers"};
    const struct faults jumped = {.items = &jump, .count = 1};
    ck_assert(claim_is_true(early, "node-2", &jumped));
    ck_assert(!claim_is_true(early, "node-2", &faults));
    ck_assert(!claim_is_true("event=connections_refused text=x", "node-2", &jumped));
}

int main(void)
{
    Suite *suite = suite_create("chaos_claims");
    TCase *tcase = tcase_create("claims");
    tcase_add_test(tcase, damage_is_true_where_it_was_done);
    tcase_add_test(tcase, masters_speak_of_nodes);
    tcase_add_test(tcase, what_claims_nothing_is_true);
    tcase_add_test(tcase, clocks_that_jump_explain_certificates_and_no_other_refusal);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
