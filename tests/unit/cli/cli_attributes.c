#include "tools/shared/attributes.h"

#include <stdlib.h>

#include "tests/unit/base/suite.h"

static void add(struct attributes *attributes, const char *name, const char *value)
{
    attributes_add(attributes, slice_of_text(name), slice_of_text(value));
}

static void expect_equal(const struct attributes *a, const struct attributes *b)
{
    ck_assert_uint_eq(a->count, b->count);
    for (size_t i = 0; i < a->count; i++) {
        ck_assert_str_eq(a->items[i].name, b->items[i].name);
        ck_assert_uint_eq(a->items[i].length, b->items[i].length);
        ck_assert_mem_eq(a->items[i].value, b->items[i].value, a->items[i].length);
    }
}

static void add_all(struct attributes *attributes)
{
    add(attributes, "content-type", "text/html; charset=utf-8");
    add(attributes, "expires", "Thu, 01 Dec 1994 16:00:00 GMT");
    add(attributes, "storage-class", "GLACIER");
    add(attributes, "acl", "private");
    add(attributes, "meta.color", "50% bl\xc3\xbc");
    add(attributes, "meta.empty", "");
    add(attributes, "tag.a: b", " =c ");
}

START_TEST(attributes_come_back_from_the_cluster)
{
    struct attributes before = {0};
    struct attributes after;
    uint8_t meta[GW_META_BYTES_MAX];
    size_t length = 0;
    add_all(&before);
    ck_assert_ptr_null(attributes_to_meta(&before, meta, &length));
    attributes_from_meta(slice_of(meta, length), &after);
    expect_equal(&before, &after);
    attributes_release(&before);
    attributes_release(&after);
}
END_TEST

START_TEST(etag_and_checksum_stay_with_the_bytes)
{
    struct gw_record_writer writer;
    struct attributes attributes;
    uint8_t meta[GW_META_BYTES_MAX];
    gw_records_begin(&writer, meta);
    gw_records_put(&writer, GW_RECORD_ETAG, slice_of_text("900150983cd24fb0"), slice_of_text(""));
    gw_records_put(&writer, GW_RECORD_CHECKSUM, slice_of_text("\x01"), slice_of_text("sOO8/Q=="));
    gw_records_put(&writer, GW_RECORD_CONTENT, slice_of_text("a/b"), slice_of_text(""));
    attributes_from_meta(slice_of(meta, writer.length), &attributes);
    ck_assert_uint_eq(attributes.count, 1);
    ck_assert_str_eq(attributes.items[0].name, "content-type");
    attributes_release(&attributes);
}
END_TEST

START_TEST(metadata_of_other_programs_is_kept_as_it_is)
{
    static const uint8_t bytes[] = {0, '%', 0xff, '\n', ':'};
    struct attributes attributes;
    struct attributes read;
    uint8_t meta[GW_META_BYTES_MAX];
    size_t length = 0;
    attributes_from_meta(slice_of(bytes, sizeof bytes), &attributes);
    char *text = attributes_to_text(&attributes);
    ck_assert_ptr_null(attributes_from_text(slice_of_text(text), &read));
    ck_assert_ptr_null(attributes_to_meta(&read, meta, &length));
    ck_assert_uint_eq(length, sizeof bytes);
    ck_assert_mem_eq(meta, bytes, sizeof bytes);
    free(text);
    attributes_release(&attributes);
    attributes_release(&read);
}
END_TEST

START_TEST(sidecar_has_a_line_for_each)
{
    struct attributes before = {0};
    struct attributes after;
    add_all(&before);
    char *text = attributes_to_text(&before);
    ck_assert_ptr_nonnull(strstr(text, "content-type: text/html; charset=utf-8\n"));
    ck_assert_ptr_nonnull(strstr(text, "meta.color: 50%25 bl\xc3\xbc\n"));
    ck_assert_ptr_nonnull(strstr(text, "tag.a%3A b:  =c \n"));
    ck_assert_ptr_null(attributes_from_text(slice_of_text(text), &after));
    expect_equal(&before, &after);
    attributes_release(&after);
    free(text);

    static const char by_hand[] = "# mine\r\n\r\ncontent-type:text/css\r\nmeta.a: b";
    ck_assert_ptr_null(attributes_from_text(slice_of_text(by_hand), &after));
    ck_assert_uint_eq(after.count, 2);
    ck_assert_str_eq(after.items[0].value, "text/css");
    ck_assert_str_eq(after.items[1].value, "b");
    attributes_release(&before);
    attributes_release(&after);
}
END_TEST

START_TEST(damaged_sidecars_name_the_line)
{
    static const char *const cases[] = {"acl: private\nno colon\n", "\na: %4", "\nb%00: c",
                                        "#\n: %zz"};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct attributes attributes;
        char *problem = attributes_from_text(slice_of_text(cases[i]), &attributes);
        ck_assert_ptr_nonnull(problem);
        ck_assert_str_eq(problem, "line 2 is not \"NAME: VALUE\"");
        free(problem);
        attributes_release(&attributes);
    }
}
END_TEST

START_TEST(what_the_gateway_would_refuse_is_refused)
{
    static char long_text[3000];
    memset(long_text, 'x', sizeof long_text - 1);
    const char *const cases[][3] = {
        {"content-typ", "a/b", "no attribute of that name"},
        {"content-type", "a/b\n", "control characters"},
        {"acl", "public-read", "only value"},
        {"meta.", "a", "name"},
        {"meta.a b", "a", "name"},
        {"meta.a", long_text, "2,048"},
        {"tag.", "a", "tags have"},
        {"tag.a", "<", "tags have"},
        {"tag.a", long_text, "tags have"},
        {"raw", "a", "exclude"},
        {"expires", "0", "twice"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct attributes attributes = {0};
        uint8_t meta[GW_META_BYTES_MAX];
        size_t length = 0;
        add(&attributes, "expires", "0");
        add(&attributes, cases[i][0], cases[i][1]);
        char *problem = attributes_to_meta(&attributes, meta, &length);
        ck_assert_ptr_nonnull(problem);
        ck_assert_msg(strstr(problem, cases[i][2]) != NULL, "%s", problem);
        free(problem);
        attributes_release(&attributes);
    }
}
END_TEST

SUITE_MAIN("cli_attributes", attributes_come_back_from_the_cluster,
           etag_and_checksum_stay_with_the_bytes, metadata_of_other_programs_is_kept_as_it_is,
           sidecar_has_a_line_for_each, damaged_sidecars_name_the_line,
           what_the_gateway_would_refuse_is_refused)
