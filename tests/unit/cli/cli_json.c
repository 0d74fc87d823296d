#include "tools/catena/common/json_member.h"
#include "tools/shared/json.h"

#include <string.h>

#include "tests/unit/base/suite.h"

static char *written(void (*write)(struct json *json))
{
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);
    struct json json;
    json_begin(&json, out);
    write(&json);
    json_finish(&json);
    (void)fclose(out);
    return text;
}

static void write_everything(struct json *json)
{
    json_text(json, "text", "a \"quoted\" \\ line\n");
    json_bytes(json, "bytes", "\xff\xc3\xa4", 3);
    json_number(json, "largest", UINT64_MAX);
    json_number(json, "number", JSON_NUMBER_MAX);
    json_bool(json, "yes", true);
    json_bool(json, "no", false);
    json_text(json, "nothing", NULL);
    json_array(json, "empty");
    json_end(json);
    json_array(json, "list");
    json_object(json, NULL);
    json_number(json, "one", 1);
    json_end(json);
    json_object(json, NULL);
    json_end(json);
}

START_TEST(what_is_written_can_be_read)
{
    char *text = written(write_everything);
    cJSON *root = json_parse(text);
    ck_assert_ptr_nonnull(root);
    ck_assert_str_eq(json_member_text(root, "text"), "a \"quoted\" \\ line\n");
    ck_assert_str_eq(json_member_text(root, "bytes"), "\xef\xbf\xbd\xc3\xa4");
    ck_assert_ptr_nonnull(strstr(text, "\"largest\": 18446744073709551615,"));
    uint64_t number = 0;
    ck_assert(json_member_number(root, "number", UINT64_MAX, &number));
    ck_assert_uint_eq(number, JSON_NUMBER_MAX);
    ck_assert(cJSON_IsTrue(json_member(root, "yes")));
    ck_assert(cJSON_IsFalse(json_member(root, "no")));
    ck_assert(cJSON_IsNull(json_member(root, "nothing")));
    ck_assert_ptr_null(json_member_array(root, "empty")->child);
    const cJSON *first = json_member_array(root, "list")->child;
    ck_assert(json_member_number(first, "one", 1, &number));
    ck_assert_uint_eq(number, 1);
    ck_assert(cJSON_IsObject(first->next));
    ck_assert_ptr_null(first->next->next);
    cJSON_Delete(root);
    free(text);
}
END_TEST

START_TEST(member_of_another_kind_is_not_found)
{
    cJSON *root = json_parse("{\"a\": 1, \"list\": [1]}");
    uint64_t number = 0;
    ck_assert_ptr_null(json_member_text(root, "a"));
    ck_assert_ptr_null(json_member_array(root, "a"));
    ck_assert(!json_member_number(root, "list", UINT64_MAX, &number));
    ck_assert_ptr_null(json_member(root, "A"));
    ck_assert_ptr_null(json_member(json_member(root, "list"), "a"));
    ck_assert_ptr_null(json_member(NULL, "a"));
    cJSON_Delete(root);
}
END_TEST

START_TEST(numbers_are_exact_or_refused)
{
    cJSON *root = json_parse("{\"negative\": -1, \"fraction\": 1.5, \"rounded\": 9007199254740993, "
                             "\"huge\": 99999999999999999999, \"infinite\": 1e999}");
    uint64_t number = 0;
    ck_assert_int_eq(cJSON_GetArraySize(root), 5);
    for (const cJSON *member = root->child; member != NULL; member = member->next)
        ck_assert_msg(!json_member_number(root, member->string, UINT64_MAX, &number), "%s",
                      member->string);
    cJSON_Delete(root);
    root = json_parse("{\"a\": 9}");
    ck_assert(!json_member_number(root, "a", 8, &number));
    cJSON_Delete(root);
}
END_TEST

/* cluster.json cut at any byte, as after a crash of something else that wrote it. */
START_TEST(every_truncation_is_refused)
{
    char *text = written(write_everything);
    size_t length = strlen(text) - 1; /* without the last newline */
    for (size_t cut = 0; cut < length; cut++) {
        char *copy = strndup(text, cut);
        ck_assert_msg(json_parse(copy) == NULL, "cut at %zu", cut);
        free(copy);
    }
    free(text);
}
END_TEST

START_TEST(what_is_not_json_is_refused)
{
    static const char *const bad[] = {
        "",      "{",    "}",       "{\"a\"}", "{\"a\":}", "{a:1}",     "[1,]",
        "[1 2]", "{} x", "\"\\q\"", "nul",     "truex",    "\"\\u12\"",
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        ck_assert_msg(json_parse(bad[i]) == NULL, "%s", bad[i]);
    enum { DEPTH = 100000 }; /* would overflow the stack of a parser without a limit */
    char *deep = calloc(2 * DEPTH + 1, 1);
    memset(deep, '[', DEPTH);
    memset(deep + DEPTH, ']', DEPTH);
    ck_assert_ptr_null(json_parse(deep));
    free(deep);
}
END_TEST

SUITE_MAIN("cli_json", what_is_written_can_be_read, member_of_another_kind_is_not_found,
           numbers_are_exact_or_refused, every_truncation_is_refused, what_is_not_json_is_refused)
