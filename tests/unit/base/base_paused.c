/* Sections of a bucket's configuration that a restore pauses. */
#include "base/paused.h"
#include "tests/unit/base/suite.h"

#define DOCUMENT(bytes) slice_of("\1" bytes, sizeof bytes)
#define PUBLIC "\1\0\0\0\1\1"
#define TAGS "\2\0\0\0\1t"
#define RULE "\4\0\0\0\4rule"
#define POLICY "\13\0\0\0\2{}"
#define PAUSED_RULE "\204\0\0\0\4rule"

static struct text first;
static struct text second;

static void release(void)
{
    text_release(&first);
    text_release(&second);
}

static struct slice bytes_of(const struct text *text)
{
    return slice_of(text->data, text->length);
}

START_TEST(confirming_gives_back_the_same_document)
{
    struct slice document = DOCUMENT(PUBLIC TAGS RULE POLICY);
    ck_assert(paused_begin(document, "b", PAUSED_ALL, &first));
    ck_assert_uint_eq(paused_kinds(bytes_of(&first)),
                      PAUSED_ALL & ~(1u << PAUSED_ACLS | 1u << PAUSED_SCHEDULES | 1u << PAUSED_S3));
    ck_assert(slice_equal(paused_section(bytes_of(&first), PAUSED_POLICY), slice_of_text("{}")));
    ck_assert(paused_end(bytes_of(&first), "b", PAUSED_ALL, true, &second));
    ck_assert(slice_equal(bytes_of(&second), document));
    release();
}
END_TEST

START_TEST(discarding_leaves_the_other_sections)
{
    ck_assert(paused_begin(DOCUMENT(PUBLIC TAGS RULE POLICY), "b", PAUSED_ALL, &first));
    ck_assert(
        paused_end(bytes_of(&first), "b", PAUSED_ALL & ~(1u << PAUSED_LIFECYCLE), false, &second));
    ck_assert(slice_equal(bytes_of(&second), DOCUMENT(TAGS PAUSED_RULE)));
    release();
}
END_TEST

START_TEST(a_second_pause_does_not_take_the_stand_in_for_the_policy)
{
    ck_assert(paused_begin(DOCUMENT(RULE POLICY), "b", PAUSED_ALL, &first));
    ck_assert(!paused_begin(bytes_of(&first), "b", PAUSED_ALL, &second));
    release();
}
END_TEST

START_TEST(what_an_older_gateway_set_during_the_pause_stays)
{
    struct slice document = DOCUMENT("\4\0\0\0\3new" PAUSED_RULE "\213\0\0\0\2{}");
    ck_assert(paused_is_replaced(document, "b", PAUSED_LIFECYCLE));
    ck_assert(paused_is_replaced(document, "b", PAUSED_POLICY)); /* it was deleted */
    ck_assert(paused_end(document, "b", PAUSED_ALL, true, &first));
    ck_assert(slice_equal(bytes_of(&first), DOCUMENT("\4\0\0\0\3new")));
    release();
}
END_TEST

START_TEST(other_bytes_are_left_alone)
{
    const struct slice others[] = {slice_of(NULL, 0), slice_of_text("text"), DOCUMENT(RULE "x"),
                                   DOCUMENT(RULE TAGS), DOCUMENT("\4\377\377\377\377")};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        ck_assert(!paused_begin(others[i], "b", PAUSED_ALL, &first));
    release();
}
END_TEST

/* `second` becomes the document of a closed bucket, and `first` is empty. */
static void close_bucket(struct slice document)
{
    paused_close(document, "b", &first);
    ck_assert(paused_begin(bytes_of(&first), "b", PAUSED_ALL, &second));
    text_clear(&first);
}

static bool denies_everything(const struct text *document)
{
    return !paused_is_replaced(bytes_of(document), "b", PAUSED_POLICY);
}

START_TEST(a_closed_bucket_denies_everything_until_it_is_opened)
{
    close_bucket(DOCUMENT(TAGS));
    ck_assert(denies_everything(&second));
    ck_assert(!paused_end(bytes_of(&second), "b", PAUSED_ALL, false, &first));
    ck_assert(paused_end(bytes_of(&second), "b", PAUSED_ALL, true, &first));
    ck_assert(slice_equal(bytes_of(&first), DOCUMENT(TAGS)));
    release();
}
END_TEST

START_TEST(neither_discarding_its_policy_nor_opening_without_it_lifts_the_denial)
{
    close_bucket(DOCUMENT(POLICY));
    ck_assert(paused_end(bytes_of(&second), "b", PAUSED_ALL, false, &first));
    ck_assert_uint_eq(paused_kinds(bytes_of(&first)), 1u << PAUSED_S3);
    ck_assert(denies_everything(&first));
    text_clear(&first);
    ck_assert(paused_end(bytes_of(&second), "b", 1u << PAUSED_S3, true, &first));
    ck_assert_uint_eq(paused_kinds(bytes_of(&first)), 1u << PAUSED_POLICY);
    ck_assert(denies_everything(&first));
    release();
}
END_TEST

START_TEST(a_policy_and_lifecycle_rules_wait_only_in_a_closed_bucket)
{
    close_bucket(slice_of(NULL, 0));
    for (unsigned number = 1; number < PAUSED_OFFSET; number++) {
        bool waits = number == 4 || number == 11;
        ck_assert_uint_eq(paused_place(bytes_of(&second), number),
                          number + (waits ? PAUSED_OFFSET : 0));
        ck_assert_uint_eq(paused_place(DOCUMENT(PAUSED_RULE), number), number);
    }
    release();
}
END_TEST

SUITE_MAIN("base_paused", confirming_gives_back_the_same_document,
           discarding_leaves_the_other_sections,
           a_second_pause_does_not_take_the_stand_in_for_the_policy,
           what_an_older_gateway_set_during_the_pause_stays, other_bytes_are_left_alone,
           a_closed_bucket_denies_everything_until_it_is_opened,
           neither_discarding_its_policy_nor_opening_without_it_lifts_the_denial,
           a_policy_and_lifecycle_rules_wait_only_in_a_closed_bucket)
