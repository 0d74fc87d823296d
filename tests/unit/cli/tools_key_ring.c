/* Files of master keys. */
#include "tools/shared/key_ring.h"

#include <check.h>
#include <stdlib.h>

#define HEX "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F"
#define SAME "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
#define OTHER "AQECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="

static struct key_ring *ring;
static struct text error;

static bool parse(const char *text)
{
    text_clear(&error);
    return key_ring_parse(slice_of_text(text), &ring, &error);
}

static void assert_refused(const char *text, const char *why)
{
    ck_assert(!parse(text));
    ck_assert_msg(strstr(text_cstr(&error), why) != NULL, "%s", text_cstr(&error));
}

START_TEST(the_first_key_is_first_and_others_are_found)
{
    uint8_t id[SEAL_KEY_ID_BYTES];
    ck_assert(parse("# new\r\n\n  " HEX " \r\n" OTHER "\n"));
    ck_assert_uint_eq(key_ring_count(ring), 2);
    for (uint8_t i = 0; i < SEAL_KEY_BYTES; i++)
        ck_assert_uint_eq(key_ring_key(ring, 0)[i], i);
    seal_key_id(key_ring_key(ring, 1), id);
    ck_assert_ptr_eq(key_ring_find(ring, id), key_ring_key(ring, 1));
    id[0] ^= 1;
    ck_assert_ptr_null(key_ring_find(ring, id));
    key_ring_free(ring);
    ck_assert(parse("\xef\xbb\xbf" HEX));
    key_ring_free(ring);
}
END_TEST

START_TEST(bad_files_are_refused_without_telling_the_key)
{
    assert_refused("", "openssl rand -hex 32");
    assert_refused("# none\n", "there is no key");
    assert_refused("\n" HEX "00\n", "line 2: not a key of 32 bytes");
    assert_refused("password\n", "line 1: not a key of 32 bytes");
    assert_refused("x" SAME, "line 1: not a key");
    assert_refused(HEX "\n" SAME "\n", "line 2: the key appears twice");
    ck_assert_ptr_null(strstr(text_cstr(&error), "AAEC"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("key_ring");
    TCase *tests = tcase_create("key_ring");
    text_init(&error);
    tcase_add_test(tests, the_first_key_is_first_and_others_are_found);
    tcase_add_test(tests, bad_files_are_refused_without_telling_the_key);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
