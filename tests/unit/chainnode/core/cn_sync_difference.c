/* What a joiner has does not travel, and what it puts together is the range, byte by byte. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/bounds.h"
#include "base/bytes.h"
#include "base/prng.h"
#include "chainnode/core/resync/sync_difference.h"

enum { SEED = 7, ROWS_MAX = 64, ROW_BYTES = 100 };

struct rows {
    uint8_t bytes[ROWS_MAX * (8 + 4 + ROW_BYTES)];
    size_t length;
};

static void add(struct rows *rows, uint32_t key, uint8_t value, size_t length)
{
    uint8_t *at = rows->bytes + rows->length;
    bytes_put_u32(at, 4);
    bytes_put_u32(at + 4, (uint32_t)length);
    bytes_put_u32(at + 8, key);
    memset(at + 12, value, length);
    rows->length += 12 + length;
}

static struct slice slice(const struct rows *rows)
{
    return slice_of(rows->bytes, rows->length);
}

/* The bytes that travel, the whole range included when there is no difference. */
static size_t travel(const struct rows *source, const struct rows *own)
{
    struct buf *list = cn_difference_list(slice(own), SEED);
    struct buf *difference = cn_difference_make(slice(source), buf_slice(list), SEED);
    buf_unref(list);
    if (difference == NULL)
        return source->length;
    struct buf *rows = cn_difference_join(buf_slice(difference), slice(own));
    ck_assert_ptr_nonnull(rows);
    ck_assert(slice_equal(buf_slice(rows), slice(source)));
    buf_unref(rows);
    size_t length = difference->length;
    buf_unref(difference);
    return length;
}

START_TEST(only_what_is_new_or_changed_travels)
{
    struct rows source = {0};
    struct rows own = {0};
    for (uint32_t i = 0; i < 60; i++) {
        if (i != 20) /* new */
            add(&own, i, i == 40 ? 'o' : 'v', ROW_BYTES);
        if (i != 50) /* deleted */
            add(&source, i, 'v', ROW_BYTES);
    }
    /* Two rows, and four runs of what is there already. */
    ck_assert_uint_eq(travel(&source, &own), 2 * (12 + ROW_BYTES) + 4 * 8);
}
END_TEST

START_TEST(who_has_nothing_gets_the_rows_as_they_are)
{
    struct rows source = {0};
    struct rows none = {0};
    add(&source, 1, 'v', ROW_BYTES);
    ck_assert_uint_eq(travel(&source, &none), source.length);
    struct rows other = {0};
    add(&other, 1, 'w', ROW_BYTES);
    ck_assert_uint_eq(travel(&source, &other), source.length);
    ck_assert_uint_eq(travel(&none, &other), 0);
}
END_TEST

START_TEST(whatever_the_two_have_the_range_comes_out)
{
    struct prng prng;
    prng_init(&prng, 1);
    for (unsigned round = 0; round < 2000; round++) {
        struct rows source = {0};
        struct rows own = {0};
        for (uint32_t i = 0; i < ROWS_MAX; i++) {
            uint64_t kind = prng_next(&prng) % 8;
            size_t length = prng_next(&prng) % ROW_BYTES;
            if (kind != 0)
                add(&source, i, 'v', length);
            if (kind != 1)
                add(&own, i, kind == 2 ? 'w' : 'v', kind == 3 ? length / 2 : length);
        }
        (void)travel(&source, &own);
    }
}
END_TEST

/* A peer may say anything. */
START_TEST(what_does_not_fit_the_rows_here_is_refused)
{
    struct rows own = {0};
    for (uint32_t i = 0; i < 10; i++)
        add(&own, i, 'v', ROW_BYTES);
    uint8_t runs[3][8];
    const uint32_t bad[3][2] = {{11, 0}, {1, 10}, {2, UINT32_MAX}};
    for (unsigned i = 0; i < 3; i++) {
        bytes_put_u32(runs[i], 0x80000000u | bad[i][0]);
        bytes_put_u32(runs[i] + 4, bad[i][1]);
        ck_assert_ptr_null(cn_difference_join(slice_of(runs[i], 8), slice(&own)));
    }
    bytes_put_u32(runs[0], 0x80000000u | 10);
    bytes_put_u32(runs[0] + 4, 0);
    for (size_t length = 1; length < 8; length++)
        ck_assert_ptr_null(cn_difference_join(slice_of(runs[0], length), slice(&own)));
    /* Many times what is here: more than any range has. */
    size_t count = BOUND_FRAME_PAYLOAD_BYTES / own.length + 1;
    struct buf *many = buf_new(8 * count);
    for (size_t i = 0; i < count; i++)
        memcpy(many->data + 8 * i, runs[0], 8);
    ck_assert_ptr_null(cn_difference_join(buf_slice(many), slice(&own)));
    buf_unref(many);
    /* Lists of odd lengths. */
    for (size_t length = 0; length < 20; length++) {
        struct buf *difference = cn_difference_make(slice(&own), slice_of(own.bytes, length), SEED);
        ck_assert_ptr_null(difference);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cn_sync_difference");
    TCase *tests = tcase_create("cn_sync_difference");
    tcase_add_test(tests, only_what_is_new_or_changed_travels);
    tcase_add_test(tests, who_has_nothing_gets_the_rows_as_they_are);
    tcase_add_test(tests, whatever_the_two_have_the_range_comes_out);
    tcase_add_test(tests, what_does_not_fit_the_rows_here_is_refused);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
