/* Content types by extension, and user metadata that describes an object's bytes. */
#include <check.h>
#include <stdlib.h>

#include "base/meta_records.h"
#include "tools/shared/content_meta.h"
#include "tools/shared/content_type.h"

static struct content_types *parse(const char *text)
{
    return content_types_parse(slice_of_text(text));
}

START_TEST(the_longest_extension_of_the_last_component_decides)
{
    struct content_types *types = parse("text/html\thtml htm\r\napplication/json json\n"
                                        "application/spdx+json spdx.json\nimage/x-upper UP");
    ck_assert_pstr_eq(content_types_find(types, "a/b.c/index.htm"), "text/html");
    ck_assert_pstr_eq(content_types_find(types, "INDEX.HTML"), "text/html");
    ck_assert_pstr_eq(content_types_find(types, "a.up"), "image/x-upper");
    ck_assert_pstr_eq(content_types_find(types, "a.1.json"), "application/json");
    ck_assert_pstr_eq(content_types_find(types, "a.1.spdx.json"), "application/spdx+json");
    ck_assert_pstr_eq(content_types_find(types, ".hidden.json"), "application/json");
    const char *unknown[] = {"",         "html",    "a.",       ".json",
                             "d/..json", "a.html/", "a.html/b", "a.htm~"};
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++)
        ck_assert_msg(content_types_find(types, unknown[i]) == NULL, "%s", unknown[i]);
    content_types_free(types);
}
END_TEST

START_TEST(comments_bad_types_and_repeated_extensions_are_skipped)
{
    struct content_types *types = parse("# a/comment c\n\nz/first x # y\na/second X w\nplain p\n"
                                        "a/\001 q\na/\xc3\xa4 r\na/none\n");
    ck_assert_pstr_eq(content_types_find(types, "f.x"), "z/first");
    ck_assert_pstr_eq(content_types_find(types, "f.w"), "a/second");
    const char *unknown[] = {"f.c", "f.y", "f.p", "f.q", "f.r"};
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++)
        ck_assert_msg(content_types_find(types, unknown[i]) == NULL, "%s", unknown[i]);
    content_types_free(types);
    types = parse("");
    ck_assert_ptr_null(content_types_find(types, "f.x"));
    content_types_free(types);
}
END_TEST

START_TEST(the_system_knows_the_types_of_the_web)
{
    ck_assert_pstr_eq(content_type_of("site/index.html"), "text/html");
    ck_assert_pstr_eq(content_type_of("a.css"), "text/css");
    ck_assert_pstr_eq(content_type_of("IMG_1.JPG"), "image/jpeg");
    ck_assert_ptr_null(content_type_of("a.no-such-extension"));
}
END_TEST

START_TEST(digests_and_times_describe_bytes_and_owners_do_not)
{
    const char *of_nodes[] = {"mtime",     "mc-attrs",    "sha256",
                              "md5chksum", "s3cmd-attrs", META_USER_MIRROR};
    for (size_t i = 0; i < sizeof of_nodes / sizeof of_nodes[0]; i++) {
        ck_assert(meta_user_describes_bytes(slice_of_text(of_nodes[i])));
        ck_assert(content_meta_describes_bytes(slice_of_text(of_nodes[i])));
    }
    ck_assert(content_meta_describes_bytes(slice_of_text("Mc-Attrs")));
    ck_assert(content_meta_describes_bytes(slice_of("md5chksum", 3)));
    const char *others[] = {"", "mode", "uid", "gid", "atime", "author", "mtim", "mtime2"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        ck_assert_msg(!content_meta_describes_bytes(slice_of_text(others[i])), "%s", others[i]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("content");
    TCase *tests = tcase_create("content");
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, the_longest_extension_of_the_last_component_decides);
    tcase_add_test(tests, comments_bad_types_and_repeated_extensions_are_skipped);
    tcase_add_test(tests, the_system_knows_the_types_of_the_web);
    tcase_add_test(tests, digests_and_times_describe_bytes_and_owners_do_not);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
