/* The scrub's progress file, when it is not as it was written. */
#include "chainnode/io/scrub.h"
#include "tests/unit/base/suite.h"

static struct scrub scrub;

static void begin(void)
{
    scrub_init(&scrub, &(struct scrub_options){.asked_rate = 1, .every_ms = 1000}, 1);
    scrub.next = 4;
}

/* A good line comes first: it must not be taken either. */
static void assert_refused(const char *lines)
{
    struct text file;
    text_init(&file);
    text_append(&file, "next 9\n%s", lines);
    begin();
    ck_assert_msg(!scrub_decode(&scrub, slice_of(file.data, file.length)), "taken: %s", lines);
    ck_assert_uint_eq(scrub.next, 4);
    ck_assert_uint_eq(scrub.damage_count, 0);
    text_release(&file);
}

START_TEST(a_file_with_a_bad_line_changes_nothing)
{
    assert_refused("\nend\n");
    assert_refused("done\nend\n");
    assert_refused("done many\nend\n");
    assert_refused("done 4294967296\nend\n");
    assert_refused("damage 1 2\nend\n");
    assert_refused("damage 4000000000 2 0 0 text\nend\n");
    assert_refused("damage 1 2 0 2 text\nend\n");
    assert_refused("set-aside 4294967296 1 2 0 0 text\nend\n");
    assert_refused("set-aside 70000\nend\n");
    assert_refused("damage 1 2 0 0 text\nend");
}
END_TEST

START_TEST(more_damage_than_the_scrub_can_hold_is_refused)
{
    struct text lines;
    text_init(&lines);
    for (unsigned chain = 0; chain <= SCRUB_DAMAGES; chain++)
        text_append(&lines, "damage %u 2 0 0 text\n", chain);
    text_append(&lines, "end\n");
    assert_refused(text_cstr(&lines));
    text_release(&lines);
}
END_TEST

START_TEST(lines_of_a_later_release_are_passed_over)
{
    begin();
    ck_assert(scrub_decode(&scrub, slice_of_text("something new 1 2\nnext 9\nend\n")));
    ck_assert_uint_eq(scrub.next, 9);
}
END_TEST

START_TEST(a_changed_digit_is_noticed)
{
    struct text lines;
    text_init(&lines);
    begin();
    scrub_encode(&scrub, &lines);
    strstr(lines.data, "last-ended-ms ")[strlen("last-ended-ms ")] ^= 1;
    ck_assert(!scrub_decode(&scrub, slice_of(lines.data, lines.length)));
    text_release(&lines);
}
END_TEST

SUITE_MAIN("scrub_codec", a_changed_digit_is_noticed, a_file_with_a_bad_line_changes_nothing,
           more_damage_than_the_scrub_can_hold_is_refused, lines_of_a_later_release_are_passed_over)
