/* Where other masters are looked for, and what is told of that. The linker puts the links and the
 * server's knowledge in our hands (--wrap). */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config_master/io/master.h"

enum { OTHER = 2 };

static struct master_settings settings;
static struct master master;
static bool is_up;
static char dialed[BOUND_ADDRESS_BYTES + 1];
static char told[BOUND_ADDRESS_BYTES + 1];

bool __wrap_links_is_up(const struct links *links, uint32_t peer);
void __wrap_links_set(struct links *links, uint32_t peer, const char *address);
void __wrap_server_found_at(struct server *server, uint32_t id, const char *address);

bool __wrap_links_is_up(const struct links *links, uint32_t peer)
{
    (void)links;
    return peer == OTHER && is_up;
}

void __wrap_links_set(struct links *links, uint32_t peer, const char *address)
{
    (void)links;
    ck_assert_uint_eq(peer, OTHER);
    if (strcmp(dialed, address) != 0)
        is_up = false;
    (void)text_format(dialed, sizeof dialed, "%s", address);
}

void __wrap_server_found_at(struct server *server, uint32_t id, const char *address)
{
    (void)server;
    ck_assert_uint_eq(id, OTHER);
    (void)text_format(told, sizeof told, "%s", address);
}

static void setup(void)
{
    const struct raft_configuration both = {.count = 2,
                                            .servers = {{1, "one:1"}, {OTHER, "first:1"}}};
    memset(&master, 0, sizeof master);
    settings.own.id = 1;
    settings.founders = both;
    master.settings = &settings;
    master.linked = both;
    is_up = false;
    (void)text_format(dialed, sizeof dialed, "%s", "first:1");
    told[0] = '\0';
}

static void answers(void)
{
    is_up = true;
    master_found(&master, OTHER);
}

static void goes_down(void)
{
    is_up = false;
    master_look_elsewhere(&master, OTHER);
}

static void says(const char *address)
{
    master_says(&master, OTHER, slice_of_text(address));
}

START_TEST(what_a_master_says_is_told_when_it_was_reached_there)
{
    says("moved:1");
    ck_assert_str_eq(dialed, "moved:1");
    ck_assert_str_eq(told, "");
    answers();
    ck_assert_str_eq(told, "moved:1");
    goes_down();
    ck_assert_str_eq(dialed, "first:1");
}
END_TEST

START_TEST(a_stale_word_changes_nothing_while_the_master_is_reached)
{
    answers();
    says("stale:1");
    ck_assert(is_up);
    ck_assert_str_eq(told, "first:1");
    master_found(&master, OTHER);
    ck_assert_str_eq(told, "first:1");
    /* Once it is not reached any more, it may be there; if not, then where it was. */
    goes_down();
    ck_assert_str_eq(dialed, "stale:1");
    ck_assert_str_eq(told, "first:1");
    goes_down();
    ck_assert_str_eq(dialed, "first:1");
    answers();
    ck_assert_str_eq(told, "first:1");
}
END_TEST

START_TEST(it_is_looked_for_where_it_says_if_another_master_is_at_its_address)
{
    is_up = true;
    master_look_elsewhere(&master, OTHER);
    says("moved:1");
    ck_assert_str_eq(dialed, "moved:1");
    ck_assert_str_eq(told, "");
    answers();
    ck_assert_str_eq(told, "moved:1");
}
END_TEST

START_TEST(the_last_word_counts)
{
    answers();
    says("stale:1");
    says("first:1");
    goes_down();
    ck_assert_str_eq(dialed, "first:1");
    says("second:1");
    says("third:1");
    ck_assert_str_eq(dialed, "third:1");
    answers();
    says("fourth:1");
    goes_down();
    ck_assert_str_eq(dialed, "fourth:1");
    ck_assert_str_eq(told, "third:1");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_moved");
    TCase *tcase = tcase_create("all");
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, what_a_master_says_is_told_when_it_was_reached_there);
    tcase_add_test(tcase, a_stale_word_changes_nothing_while_the_master_is_reached);
    tcase_add_test(tcase, it_is_looked_for_where_it_says_if_another_master_is_at_its_address);
    tcase_add_test(tcase, the_last_word_counts);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
