/* The pure parts of `catena import`, with answers that the servers under test do not give. */
#include <stdlib.h>

#include "tests/unit/base/suite.h"
#include "tools/catena/import/import_documents.h"
#include "tools/catena/import/import_origin.h"
#include "tools/catena/import/import_verify.h"

/* Each word is an entry: its key, 'v' or 'm' (a capital if it is the latest), and one digit that is
 * both its id and its time. 'N' is a null version that is marked as the latest. */
static struct import_history *add_page(struct import_history **open, const char *words,
                                       bool is_last)
{
    struct s3_listing listing = {.wants_versions = true};
    struct text page = {0};
    text_append(&page, "<ListVersionsResult>");
    for (size_t at = 0; at < strlen(words); at += 4) {
        const char *word = words + at;
        const char *name = strchr("mM", word[1]) != NULL ? "DeleteMarker" : "Version";
        text_append(
            &page,
            "<%s><Key>%c</Key><VersionId>%.*s</VersionId><Size>0</Size><IsLatest>%s</IsLatest>"
            "<LastModified>2020-01-01T00:00:0%cZ</LastModified></%s>",
            name, word[0], word[1] == 'N' ? 4 : 1, word[1] == 'N' ? "null" : word + 2,
            word[1] < 'a' ? "true" : "false", word[2], name);
    }
    text_append(&page, "</ListVersionsResult>");
    ck_assert_ptr_null(s3_listing_parse(&listing, slice_of_text(page.data)));
    listing.is_done = is_last;
    struct import_history *done = import_histories_add(open, &listing);
    s3_listing_release(&listing);
    text_release(&page);
    return done;
}

static void expect(struct import_history *list, const char *expected)
{
    struct text found = {0};
    for (const struct import_history *history = list; history != NULL; history = history->next) {
        text_append(&found, "%s", history->key.data);
        for (size_t i = 0; i < history->count; i++)
            text_append(&found, "%s", history->versions[i].id);
    }
    ck_assert_str_eq(text_cstr(&found), expected);
    text_release(&found);
    import_histories_free(list);
}

START_TEST(key_is_held_only_while_pages_continue_it)
{
    struct import_history *open = NULL;
    expect(add_page(&open, "aV1 cV1 bV4", false), "");
    expect(add_page(&open, "", false), "");
    expect(add_page(&open, "bv3 bv2", false), "a1c1");
    expect(add_page(&open, "bv1 dV1", true), "b1234d1");
}
END_TEST

START_TEST(times_count_only_where_markers_are_listed_apart)
{
    struct import_history *open = NULL;
    expect(add_page(&open, "aV1 am3 av2", true), "a231");
    expect(add_page(&open, "aM3 am2 aV1", true), "a123");
    expect(add_page(&open, "av3 av1 bV1 aM4 am2 bm5", true), "a1234b51");
}
END_TEST

START_TEST(null_version_that_is_listed_last_goes_where_its_time_puts_it)
{
    struct import_history *open = NULL;
    expect(add_page(&open, "av2 av1 aN2", true), "a12null");
    expect(add_page(&open, "aV4 av3 av1 aN2", true), "a1null34");
    expect(add_page(&open, "aV1 av1 aN1", true), "anull11");
    expect(add_page(&open, "aV1 aN2", true), "anull1");
}
END_TEST

START_TEST(partial_or_repeated_history_is_inconsistent)
{
    static const char *const pages[] = {"aV2 av1", "av2 av1", "aV2 av1 av1"};
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++) {
        struct import_history *open = NULL;
        struct import_history *history = add_page(&open, pages[i], true);
        struct import_plan plan =
            import_plan_make("s3:h/b ", history, &(struct catena_versions){0});
        ck_assert_int_eq(plan.is_inconsistent, i > 0);
        import_plan_release(&plan);
        import_histories_free(history);
    }
}
END_TEST

static struct import_conversion convert(enum gw_section section, const char *document)
{
    struct import_conversion conversion = {
        .document = slice_of_text(document), .source_bucket = "old", .target_bucket = "new"};
    for (size_t i = 0; i < import_setting_count; i++) {
        if (import_settings[i].section == section)
            import_settings[i].convert(&conversion);
    }
    return conversion;
}

START_TEST(transitions_do_not_cost_the_other_actions)
{
    struct import_conversion conversion = convert(
        GW_SECTION_LIFECYCLE,
        "<LifecycleConfiguration><Rule><ID>cold</ID><Status>Enabled</Status><Filter/>"
        "<Transition/></Rule><Rule><ID>both</ID><Status>Enabled</Status><Filter/>"
        "<Transition/><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>");
    ck_assert_ptr_nonnull(strstr(text_cstr(&conversion.section), "<Days>9<"));
    ck_assert_ptr_nonnull(strstr(text_cstr(&conversion.lost), "transition of rule \"both\""));
    ck_assert_ptr_null(strstr(text_cstr(&conversion.section), "cold"));
    import_conversion_release(&conversion);
}
END_TEST

START_TEST(reserved_tag_does_not_cost_the_other_tags)
{
    struct import_conversion conversion = convert(
        GW_SECTION_TAGS,
        "<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></"
        "Tag><Tag><Key>aws:cloudformation:stack-id"
        "</Key><Value>2</Value></Tag><Tag><Key>b</Key><Value>3</Value></Tag></TagSet></Tagging>");
    const char *section = text_cstr(&conversion.section);
    ck_assert(strstr(section, ">1<") != NULL && strstr(section, ">2<") == NULL &&
              strstr(section, ">3<") != NULL);
    ck_assert_ptr_nonnull(strstr(text_cstr(&conversion.lost), "aws:cloudformation:stack-id"));
    import_conversion_release(&conversion);
}
END_TEST

START_TEST(denial_that_would_miss_the_new_name_refuses_the_policy)
{
    struct import_conversion conversion =
        convert(GW_SECTION_POLICY,
                "{\"Statement\":[{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"s3:*\","
                "\"Resource\":[\"arn:aws:s3:::old/a\",\"arn:aws:s3:::*ld/secret\"]}]}");
    ck_assert(conversion.section.length == 0 && conversion.lost.length > 0);
    import_conversion_release(&conversion);
}
END_TEST

/* Each letter is a part. The expected values are those of "a" and "b", by Python's zlib and
 * hashlib. */
static void expect_match(const char *letters, bool has_parts, enum import_match expected)
{
    struct gw_meta meta = {.etag = "96e024ba2074fe77e8e965ba43a704be-2",
                           .checksum = "7pJxdw==-2",
                           .checksum_kind = GW_CHECKSUM_CRC32,
                           .checksum_type = GW_CHECKSUM_COMPOSITE};
    struct import_verifier verifier;
    import_verifier_begin(&verifier, &meta, has_parts);
    for (const char *letter = letters; *letter != '\0'; letter++) {
        import_verifier_update(&verifier, slice_of(letter, 1));
        if (has_parts || letter[1] == '\0')
            import_verifier_end_part(&verifier);
    }
    struct import_verdict verdict = import_verifier_end(&verifier, &meta);
    ck_assert(verdict.checksum == expected && verdict.etag == expected);
    ck_assert_int_eq(meta.checksum_type == GW_CHECKSUM_COMPOSITE, expected == IMPORT_EQUAL);
    import_verifier_release(&verifier);
}

START_TEST(composite_checksum_needs_the_part_boundaries)
{
    expect_match("ab", true, IMPORT_EQUAL);
    expect_match("ba", true, IMPORT_DIFFERENT);
    expect_match("ab", false, IMPORT_UNKNOWN);
}
END_TEST

static bool are_equal_policies(const char *first, const char *second)
{
    struct text a = {0};
    struct text b = {0};
    text_append(&a, "{\"Statement\":[{%s}]}", first);
    text_append(&b, "{\"Statement\":[{%s}]}", second);
    bool is_equal = import_sections_equal(GW_SECTION_POLICY, &a, &b);
    ck_assert(import_sections_equal(GW_SECTION_POLICY, &b, &a) == is_equal);
    text_release(&a);
    text_release(&b);
    return is_equal;
}

START_TEST(policies_are_equal_in_any_order_but_differ_by_any_word)
{
    const char *policy = "\"Effect\":\"Deny\",\"Action\":[\"a\",\"b\"]";
    ck_assert(are_equal_policies(policy, "\"Action\":[\"b\",\"a\"],\"Effect\":\"Deny\""));
    ck_assert(!are_equal_policies(policy, "\"Effect\":\"Allow\",\"Action\":[\"a\",\"b\"]"));
    ck_assert(!are_equal_policies(policy, "\"Effect\":\"Deny\",\"NotAction\":[\"a\",\"b\"]"));
    ck_assert(!are_equal_policies(policy, "\"Effect\":\"Deny\",\"Action\":[\"a\",\"a\"]"));
    ck_assert(!are_equal_policies(policy, "\"Effect\":\"Deny\",\"Action\":[]"));
    ck_assert(!are_equal_policies(policy, "\"Effect\":\"Deny\""));
}
END_TEST

SUITE_MAIN("cli_import_core", key_is_held_only_while_pages_continue_it,
           times_count_only_where_markers_are_listed_apart,
           null_version_that_is_listed_last_goes_where_its_time_puts_it,
           reserved_tag_does_not_cost_the_other_tags, partial_or_repeated_history_is_inconsistent,
           transitions_do_not_cost_the_other_actions,
           denial_that_would_miss_the_new_name_refuses_the_policy,
           composite_checksum_needs_the_part_boundaries,
           policies_are_equal_in_any_order_but_differ_by_any_word)
