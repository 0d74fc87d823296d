/* wire/excerpt.c: which parts of a manifest a selection gets. */
#include "base/sealed.h"
#include "tests/unit/base/suite.h"
#include "wire/excerpt.h"

/* The parts are numbered 2, 4, 6 and so on. */
static const uint64_t sizes[] = {0, 3, 1, 0, 0, 4, 2, 0};
enum { PARTS = sizeof sizes / sizeof *sizes, SIZE = 10 };
static uint8_t bytes[PARTS * WIRE_PART_FIXED_BYTES];

static struct slice manifest_with(uint64_t extra_bytes)
{
    for (size_t i = 0; i < PARTS; i++) {
        struct wire_part part = {.number = 2 * ((uint32_t)i + 1), .size = sizes[i] + extra_bytes};
        if (part.size > 0) {
            part.upload.low = part.number;
            part.chunk_count = 1;
            part.chunk_bytes = 100;
        }
        (void)wire_part_encode(&part, bytes + (i * WIRE_PART_FIXED_BYTES));
    }
    return slice_of(bytes, sizeof bytes);
}

static size_t part_at(uint64_t offset)
{
    size_t index = 0;
    for (; offset >= sizes[index]; index++)
        offset -= sizes[index];
    return index;
}

static void expect_parts(const struct wire_excerpt *excerpt, size_t first, size_t count,
                         uint64_t extra_bytes)
{
    uint64_t before = 0;
    for (size_t i = 0; i < first; i++)
        before += sizes[i];
    ck_assert_ptr_eq(excerpt->parts.data, bytes + (first * WIRE_PART_FIXED_BYTES));
    ck_assert_uint_eq(excerpt->parts.length, count * WIRE_PART_FIXED_BYTES);
    ck_assert_uint_eq(excerpt->content_offset, before);
    ck_assert_uint_eq(excerpt->offset, before + (first * extra_bytes));
}

START_TEST(a_range_gets_the_parts_from_its_first_byte_to_its_last)
{
    for (uint64_t extra = 0; extra <= SEALED_BLOCK_EXTRA_BYTES; extra += SEALED_BLOCK_EXTRA_BYTES) {
        struct slice manifest = manifest_with(extra);
        for (uint64_t first = 0; first < SIZE; first++) {
            for (uint64_t end = first + 1; end <= SIZE; end++) {
                struct wire_selection range = {
                    extra > 0 ? WIRE_PARTS_BY_CONTENT : WIRE_PARTS_BY_BYTES, first, end - first};
                struct wire_excerpt excerpt;
                ck_assert(wire_excerpt_cut(manifest, extra > 0, range, &excerpt));
                expect_parts(&excerpt, part_at(first), part_at(end - 1) - part_at(first) + 1,
                             extra);
                ck_assert(wire_excerpt_fits(&excerpt, range, SIZE + (PARTS * extra)));
            }
        }
    }
}
END_TEST

START_TEST(numbers_get_the_next_parts_that_exist)
{
    struct slice manifest = manifest_with(0);
    for (uint64_t number = 1; number <= (2 * PARTS) + 1; number++) {
        size_t first = (number - 1) / 2;
        struct wire_excerpt excerpt;
        ck_assert(wire_excerpt_cut(
            manifest, false, (struct wire_selection){WIRE_PARTS_BY_NUMBER, number, 3}, &excerpt));
        expect_parts(&excerpt, first, PARTS - first < 3 ? PARTS - first : 3, 0);
    }
}
END_TEST

START_TEST(a_range_is_cut_off_at_the_end_of_the_object)
{
    static const uint64_t cases[][3] = {
        {5, 0, 0}, {SIZE, 1, 0}, {UINT64_MAX, UINT64_MAX, 0}, {SIZE - 1, UINT64_MAX, 2}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct wire_selection range = {WIRE_PARTS_BY_BYTES, cases[i][0], cases[i][1]};
        struct wire_excerpt excerpt;
        ck_assert(wire_excerpt_cut(manifest_with(0), false, range, &excerpt));
        ck_assert_uint_eq(excerpt.parts.length, cases[i][2] * WIRE_PART_FIXED_BYTES);
        ck_assert(wire_excerpt_fits(&excerpt, range, SIZE));
    }
}
END_TEST

START_TEST(what_is_malformed_or_unknown_is_refused)
{
    struct slice manifest = manifest_with(0);
    struct wire_selection range = {WIRE_PARTS_BY_BYTES, 4, 4};
    struct wire_excerpt excerpt;
    ck_assert(!wire_excerpt_cut(manifest, false, (struct wire_selection){0}, &excerpt));
    ck_assert(!wire_excerpt_cut(manifest, false, (struct wire_selection){200, 0, 1}, &excerpt));
    ck_assert(!wire_excerpt_cut(slice_of(bytes, 100), false, range, &excerpt));
    ck_assert(wire_excerpt_cut(manifest, false, range, &excerpt));
    ck_assert(!wire_excerpt_fits(&excerpt, range, 7));
    ck_assert(!wire_excerpt_fits(&excerpt, (struct wire_selection){range.by, 3, 4}, SIZE));
    ck_assert(!wire_excerpt_fits(&excerpt, (struct wire_selection){range.by, 4, 5}, SIZE));
    excerpt.parts.length--;
    ck_assert(!wire_excerpt_fits(&excerpt, range, SIZE));
}
END_TEST

SUITE_MAIN("excerpt", a_range_gets_the_parts_from_its_first_byte_to_its_last,
           numbers_get_the_next_parts_that_exist, a_range_is_cut_off_at_the_end_of_the_object,
           what_is_malformed_or_unknown_is_refused)
