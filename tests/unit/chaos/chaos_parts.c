/* Small parts: values that name their puts, the choice of nemeses. */
#include <check.h>
#include <string.h>

#include "tools/chaos/run.h"
#include "tools/chaos/workload/value.h"

START_TEST(a_value_names_its_put)
{
    uint8_t bytes[100];
    for (size_t length = VALUE_BYTES_MIN; length <= sizeof bytes; length++) {
        value_fill(77, bytes, length);
        ck_assert_uint_eq(value_parse(bytes, length), 77);
    }
}

START_TEST(any_wrong_byte_is_noticed)
{
    uint8_t bytes[61];
    for (size_t i = 0; i < sizeof bytes; i++) {
        value_fill(5, bytes, sizeof bytes);
        bytes[i] ^= 1;
        ck_assert_uint_eq(value_parse(bytes, sizeof bytes), 0);
    }
    value_fill(5, bytes, sizeof bytes);
    ck_assert_uint_eq(value_parse(bytes, sizeof bytes - 1), 0);
    ck_assert_uint_eq(value_parse(bytes, 3), 0);
}

START_TEST(the_same_seed_gives_the_same_order)
{
    static struct strike chosen[2][RUN_FAULTS_MAX];
    struct text unknown;
    size_t hopeless = 0; /* nobody survives them */
    text_init(&unknown);
    for (size_t i = 0; i < nemeses_count; i++)
        hopeless += (nemeses[i]->needs & NEEDS_NAMING) != 0;
    size_t count = nemeses_count - hopeless;
    for (size_t i = 0; i < 2; i++) {
        struct prng prng;
        prng_init(&prng, 9);
        ck_assert_uint_eq(run_choose("", chosen[i], &unknown), count);
        run_shuffle(&prng, chosen[i], count);
        run_pair(&prng, chosen[i], count, 1);
    }
    ck_assert_mem_eq(chosen[0], chosen[1], sizeof chosen[0]);
}

START_TEST(names_are_taken_in_their_order)
{
    static struct strike chosen[RUN_FAULTS_MAX];
    struct text unknown;
    text_init(&unknown);
    ck_assert_uint_eq(run_choose("kill-leader,kill-worker,kill-leader", chosen, &unknown), 3);
    ck_assert_str_eq(chosen[0].nemesis->name, "kill-leader");
    ck_assert_str_eq(chosen[1].nemesis->name, "kill-worker");
    ck_assert_uint_eq(run_choose("kill-leader,kill-nobody", chosen, &unknown), 0);
    ck_assert_str_eq(text_cstr(&unknown), "kill-nobody");
    text_release(&unknown);
}

START_TEST(two_are_done_at_once_if_they_can)
{
    struct strike strike = {0};
    char name[STRIKE_NAME_BYTES];
    ck_assert(strike_find("pause-long+kill-leader", &strike));
    ck_assert_str_eq(strike.nemesis->name, "pause-long");
    ck_assert_str_eq(strike.beside->name, "kill-leader");
    strike_name(&strike, name);
    ck_assert_str_eq(name, "pause-long+kill-leader");
    ck_assert(strike_find("restart-rolling+kill-leader", &strike));
    ck_assert(!strike_find("kill-leader+restart-rolling", &strike));
    ck_assert(!strike_find("kill-leader+kill-leader", &strike));
    ck_assert(!strike_find("kill-leader+", &strike));
    ck_assert(!strike_find("+kill-leader", &strike));
}

START_TEST(every_pair_has_a_name)
{
    for (size_t i = 0; i < nemeses_count * nemeses_count; i++) {
        struct strike pair = {nemeses[i / nemeses_count], nemeses[i % nemeses_count]};
        struct strike found = {0};
        char name[STRIKE_NAME_BYTES];
        if (!strike_is_possible(&pair))
            continue;
        strike_name(&pair, name);
        ck_assert_msg(strike_find(name, &found) && found.beside == pair.beside, "%s", name);
    }
}

START_TEST(every_nemesis_says_what_has_to_hold)
{
    for (size_t i = 0; i < nemeses_count; i++) {
        const struct nemesis *nemesis = nemeses[i];
        ck_assert_msg(strlen(nemesis->harm) > 10 && strlen(nemesis->survival) > 10, "%s",
                      nemesis->name);
        ck_assert_msg(nemesis->read_ms > 0 && nemesis->write_ms > 0 && nemesis->whole_ms > 0, "%s",
                      nemesis->name);
        ck_assert_ptr_eq(nemesis_find(nemesis->name), nemesis);
    }
}

int main(void)
{
    Suite *suite = suite_create("chaos_parts");
    TCase *tcase = tcase_create("parts");
    tcase_add_test(tcase, a_value_names_its_put);
    tcase_add_test(tcase, any_wrong_byte_is_noticed);
    tcase_add_test(tcase, the_same_seed_gives_the_same_order);
    tcase_add_test(tcase, names_are_taken_in_their_order);
    tcase_add_test(tcase, two_are_done_at_once_if_they_can);
    tcase_add_test(tcase, every_pair_has_a_name);
    tcase_add_test(tcase, every_nemesis_says_what_has_to_hold);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
