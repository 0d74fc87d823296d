/* Encoding and decoding of S3's attributes. tests/integration/library/library_attributes.py
 * compares them with what a gateway serves. */
#include <check.h>
#include <stdlib.h>

#include "base/object_meta.h"
#include "client/include/catena.h"

static uint8_t meta[CATENA_META_MAX];

static void assert_refused(struct catena_attributes attributes, enum catena_status status,
                           const char *words)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    attributes.struct_size = sizeof attributes;
    ck_assert_int_eq(catena_attributes_encode(&attributes, meta, &options), status);
    ck_assert_msg(strstr(catena_error_text(), words) != NULL, "%s", catena_error_text());
    ck_assert_ptr_null(options.meta);
}

static struct catena_attributes with_metadata(const struct catena_pair *pairs, size_t count)
{
    return (struct catena_attributes){.metadata = pairs, .metadata_count = count};
}

static struct catena_attributes with_tags(const struct catena_pair *pairs, size_t count)
{
    return (struct catena_attributes){.tags = pairs, .tag_count = count};
}

START_TEST(what_s3_refuses_is_refused)
{
    static char text[CATENA_META_MAX + 1];
    const struct catena_pair eleven[] = {{"a", ""}, {"b", ""}, {"c", ""}, {"d", ""},
                                         {"e", ""}, {"f", ""}, {"g", ""}, {"h", ""},
                                         {"i", ""}, {"j", ""}, {"k", ""}};
    const struct catena_pair twice[] = {{"A", "1"}, {"a", "2"}, {"a", "3"}};
    assert_refused((struct catena_attributes){.content_type = "a\r\nSet-Cookie: b"}, CATENA_INVALID,
                   "content_type \"a\\x0d\\x0a");
    assert_refused(with_metadata(&(struct catena_pair){"a b", ""}, 1), CATENA_INVALID,
                   "a name has");
    assert_refused(with_metadata(&(struct catena_pair){"", ""}, 1), CATENA_INVALID, "a name has");
    assert_refused(with_metadata(&(struct catena_pair){"a", "\n"}, 1), CATENA_INVALID, "control");
    assert_refused(with_metadata(&(struct catena_pair){"a", NULL}, 1), CATENA_INVALID, "NULL");
    assert_refused(with_metadata(NULL, 1), CATENA_INVALID, "NULL");
    assert_refused(with_metadata(twice, 2), CATENA_INVALID, "twice");
    assert_refused(with_tags(twice, 3), CATENA_INVALID, "twice");
    assert_refused(with_tags(eleven, 11), CATENA_TOO_LARGE, "at most 10");
    assert_refused(with_tags(&(struct catena_pair){"a", "<"}, 1), CATENA_INVALID, "letters");
    assert_refused(with_tags(&(struct catena_pair){"AWS:a", ""}, 1), CATENA_INVALID, "reserves");
    memset(text, 'x', GW_USER_META_BYTES_MAX);
    assert_refused(with_metadata(&(struct catena_pair){text, "v"}, 1), CATENA_TOO_LARGE, "2048");
    memset(text, 'x', CATENA_META_MAX);
    assert_refused((struct catena_attributes){.expires = text}, CATENA_TOO_LARGE, "8192");
}
END_TEST

START_TEST(every_prefix_of_metadata_decodes_to_its_whole_records)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_attributes given = CATENA_ATTRIBUTES_INIT;
    given.content_language = "de";
    given.metadata = given.tags = (const struct catena_pair[]){{"Name", "Value"}, {"n", ""}};
    given.metadata_count = given.tag_count = 2;
    ck_assert_int_eq(catena_attributes_encode(&given, meta, &options), CATENA_OK);
    for (size_t length = 0; length <= options.meta_length; length++) {
        struct catena_attributes *read;
        ck_assert_int_eq(catena_attributes_decode(meta, length, &read), CATENA_OK);
        ck_assert_ptr_null(read->content_type);
        ck_assert_int_eq(read->tag_count == 2, length == options.meta_length);
        if (read->tag_count == 2) {
            ck_assert_str_eq(read->content_language, "de");
            ck_assert_uint_eq(read->metadata_count, 2);
            ck_assert_str_eq(read->metadata[0].name, "name");
            ck_assert_str_eq(read->metadata[0].value, "Value");
            ck_assert_str_eq(read->tags[0].name, "Name");
            ck_assert_str_eq(read->tags[1].value, "");
        }
        free(read);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("client_attributes");
    TCase *tests = tcase_create("client_attributes");
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, what_s3_refuses_is_refused);
    tcase_add_test(tests, every_prefix_of_metadata_decodes_to_its_whole_records);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
