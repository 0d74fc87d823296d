#include "tests/unit/base/suite.h"
#include "tools/shared/s3_listing.h"
#include "tools/shared/s3_xml.h"

#define OBJECTS(content)                                                                           \
    "<?xml version=\"1.0\"?>\n<ListBucketResult xmlns=\"x\">" content "</ListBucketResult>"
#define OBJECT(key) "<Contents><Key>" key "</Key><ETag>&#34;e&quot;</ETag><Size>7</Size></Contents>"
#define MORE "<IsTruncated>true</IsTruncated>"

static void parse(struct s3_listing *listing, const char *answer)
{
    ck_assert_pstr_eq(s3_listing_parse(listing, slice_of_text(answer)), NULL);
}

static void expect_query(const struct s3_listing *listing, const char *expected)
{
    struct text query = {0};
    s3_listing_query(listing, &query);
    ck_assert_str_eq(text_cstr(&query), expected);
    text_release(&query);
}

START_TEST(keys_are_decoded_only_if_the_server_encoded_them)
{
    struct s3_listing listing = {0};
    parse(&listing, OBJECTS(OBJECT("a+%2B&#x1;&#233;&amp;lt;&")));
    ck_assert_str_eq(listing.entries[0].key.data, "a+%2B\x01\xc3\xa9&lt;&");
    ck_assert_str_eq(listing.entries[0].etag.data, "e");
    parse(&listing, OBJECTS(OBJECT("a+%2B") "<EncodingType>url</EncodingType>"));
    ck_assert_str_eq(listing.entries[0].key.data, "a +");
    ck_assert(listing.is_done);
    s3_listing_release(&listing);
}
END_TEST

START_TEST(empty_page_is_not_the_end_but_a_repeated_token_is_an_error)
{
    static const char page[] = OBJECTS(MORE "<NextContinuationToken>t=</NextContinuationToken>");
    struct s3_listing listing = {.prefix = slice_of_text("d/")};
    parse(&listing, page);
    ck_assert(!listing.is_done);
    expect_query(&listing, "continuation-token=t%3D&encoding-type=url&list-type=2&prefix=d%2F");
    ck_assert_ptr_nonnull(s3_listing_parse(&listing, slice_of_text(page)));
    s3_listing_release(&listing);
}
END_TEST

START_TEST(server_without_tokens_is_paged_by_marker)
{
    struct s3_listing listing = {0};
    parse(&listing, OBJECTS(MORE OBJECT("a") OBJECT("b")));
    expect_query(&listing, "encoding-type=url&marker=b");
    s3_listing_release(&listing);
}
END_TEST

START_TEST(versions_continue_within_a_key)
{
    struct s3_listing listing = {.wants_versions = true};
    parse(&listing, "<ListVersionsResult>" MORE "<NextKeyMarker>k</NextKeyMarker><Prefix/>"
                    "<NextVersionIdMarker>2</NextVersionIdMarker><DeleteMarker><Key>k</Key>"
                    "<VersionId>2</VersionId></DeleteMarker></ListVersionsResult>");
    ck_assert(listing.count == 1 && listing.entries[0].is_marker);
    expect_query(&listing, "encoding-type=url&key-marker=k&version-id-marker=2&versions=");
    s3_listing_release(&listing);
}
END_TEST

START_TEST(incomplete_page_is_never_a_shorter_listing)
{
    static const char page[] = OBJECTS(OBJECT("a") OBJECT("b"));
    static const char *const others[] = {OBJECTS(MORE), OBJECTS(OBJECT("a") "<Error/>"),
                                         OBJECTS(OBJECT("")), OBJECTS("<a></b>" OBJECT("a")),
                                         "<html/>"};
    struct s3_listing listing = {0};
    for (size_t length = 0; length < strlen(page); length++)
        ck_assert_ptr_nonnull(s3_listing_parse(&listing, slice_of(page, length)));
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        ck_assert_ptr_nonnull(s3_listing_parse(&listing, slice_of_text(others[i])));
    ck_assert(!listing.is_done && listing.count == 0);
    s3_listing_release(&listing);
}
END_TEST

START_TEST(only_the_root_makes_an_answer_an_error)
{
    ck_assert(s3_xml_root_is(slice_of_text(" \n<?xml?> <Error><Code>"), "Error"));
    ck_assert(!s3_xml_root_is(slice_of_text("<DeleteResult><Error/></DeleteResult>"), "Error"));
    ck_assert(!s3_xml_root_is(slice_of_text("{\"Sid\": \"<Error>\"}"), "Error"));
}
END_TEST

SUITE_MAIN("tools_s3_listing", keys_are_decoded_only_if_the_server_encoded_them,
           empty_page_is_not_the_end_but_a_repeated_token_is_an_error,
           server_without_tokens_is_paged_by_marker, versions_continue_within_a_key,
           incomplete_page_is_never_a_shorter_listing, only_the_root_makes_an_answer_an_error)
