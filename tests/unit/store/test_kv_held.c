/* Held rows over a stand-in for RocksDB: together they are what was written. */
#include "base/prng.h"
#include "base/store/memtable/kv_held.h"
#include "tests/unit/base/suite.h"

enum { FAMILIES = 2, KEYS = 200, VALUE_BYTES_MAX = 90, ABSENT = -1 };

/* A value is so many bytes of one number. */
struct value {
    int length; /* or ABSENT */
    uint8_t fill;
};

static struct value written[FAMILIES][KEYS];
static struct value below[FAMILIES][KEYS];
static uint8_t names[KEYS];

static struct slice key_of(unsigned name)
{
    names[name] = (uint8_t)name;
    return slice_of(&names[name], name == 0 ? 0 : 1);
}

static struct value value_of(struct slice bytes)
{
    for (size_t i = 1; i < bytes.length; i++)
        if (bytes.data[i] != bytes.data[0])
            ck_abort_msg("a value of mixed versions");
    return (struct value){(int)bytes.length, bytes.length == 0 ? 0 : bytes.data[0]};
}

static bool is_same(struct value a, struct value b)
{
    return a.length == b.length && (a.length <= 0 || a.fill == b.fill);
}

static void hand_over(struct kv_held *held)
{
    struct kv_rows_list *list = mem_calloc(1, sizeof *list);
    kv_held_list_all(held, list);
    kv_rows_list_sort(list);
    for (size_t i = 0, last = 0; i < list->count; i++) {
        const struct kv_row *row = list->rows[i];
        size_t name = row->key_length == 0 ? 0 : row->bytes[0];
        size_t order = 1 + (size_t)row->family * KEYS + name;
        ck_assert_uint_gt(order, last); /* each key once */
        last = order;
        below[row->family][name] =
            row->is_deleted ? (struct value){ABSENT, 0}
                            : value_of(slice_of(row->bytes + row->key_length, row->value_length));
    }
    kv_rows_list_free(list);
    kv_held_clear(held);
    ck_assert_uint_eq(kv_held_bytes(held), 0);
}

static struct value read_row(const struct kv_held *held, unsigned family, unsigned name)
{
    struct buf *bytes = NULL;
    if (!kv_held_get(held, family, key_of(name), &bytes))
        return below[family][name];
    struct value value = bytes == NULL ? (struct value){ABSENT, 0} : value_of(buf_slice(bytes));
    buf_unref(bytes);
    return value;
}

static void change(struct kv_held *held, struct prng *prng, unsigned family, unsigned name)
{
    uint8_t bytes[VALUE_BYTES_MAX];
    struct value *value = &written[family][name];
    if (prng_once_in(prng, 2)) {
        kv_held_delete(held, family, key_of(name));
        value->length = ABSENT;
        return;
    }
    bool is_new = value->length == ABSENT && !prng_once_in(prng, 4);
    *value = (struct value){(int)prng_below(prng, VALUE_BYTES_MAX), (uint8_t)prng_next(prng)};
    memset(bytes, value->fill, sizeof bytes);
    kv_held_put(held, family, key_of(name), slice_of(bytes, (size_t)value->length), is_new);
}

START_TEST(a_row_is_what_was_written_last_before_and_after_a_handover)
{
    struct kv_held *held = kv_held_new();
    struct prng prng;
    prng_init(&prng, 1);
    for (unsigned i = 0; i < FAMILIES * KEYS; i++)
        written[i / KEYS][i % KEYS].length = below[i / KEYS][i % KEYS].length = ABSENT;
    for (unsigned step = 0; step < 200000; step++) {
        unsigned family = (unsigned)prng_below(&prng, FAMILIES);
        unsigned name = (unsigned)prng_below(&prng, KEYS);
        if (!is_same(read_row(held, family, name), written[family][name]))
            ck_abort_msg("step %u: key %u of family %u", step, name, family);
        change(held, &prng, family, name);
        if (prng_once_in(&prng, 2000))
            hand_over(held);
    }
    kv_held_free(held);
}
END_TEST

START_TEST(a_list_has_its_family_and_range)
{
    struct kv_held *held = kv_held_new();
    for (unsigned name = 9; name > 0; name--)
        for (unsigned family = 0; family < FAMILIES; family++)
            kv_held_put(held, family, key_of(name), slice_of_text("v"), true);
    kv_held_delete(held, 1, key_of(4));  /* nobody has to know */
    kv_held_delete(held, 1, key_of(20)); /* RocksDB may have it */
    struct kv_rows_list *list = mem_calloc(1, sizeof *list);
    kv_held_list(held, 1, key_of(3), key_of(6), list);
    kv_held_list(held, 1, key_of(10), slice_of(NULL, 0), list);
    kv_rows_list_sort(list);
    ck_assert_uint_eq(list->count, 3);
    for (size_t i = 0; i < list->count; i++) {
        ck_assert_uint_eq(list->rows[i]->family, 1);
        ck_assert_uint_eq(list->rows[i]->bytes[0], ((uint8_t[]){3, 5, 20})[i]);
        ck_assert(list->rows[i]->is_deleted == (i == 2));
    }
    kv_rows_list_free(list);
    kv_held_free(held);
}
END_TEST

START_TEST(it_goes_on_after_more_rows_than_it_keeps_room_for)
{
    struct kv_held *held = kv_held_new();
    struct buf *value = NULL;
    for (uint32_t i = 0; i < 100000; i++)
        kv_held_delete(held, 0, slice_of(&i, sizeof i));
    for (uint32_t i = 0; i <= 100000; i += 1000)
        ck_assert(kv_held_get(held, 0, slice_of(&i, sizeof i), &value) == (i < 100000));
    kv_held_clear(held);
    ck_assert(!kv_held_get(held, 0, slice_of("\0\0\0", 4), &value));
    kv_held_put(held, 0, key_of(1), slice_of_text("v"), false);
    ck_assert(is_same(read_row(held, 0, 1), (struct value){1, 'v'}));
    kv_held_free(held);
}
END_TEST

SUITE_MAIN("kv_held", a_row_is_what_was_written_last_before_and_after_a_handover,
           a_list_has_its_family_and_range, it_goes_on_after_more_rows_than_it_keeps_room_for)
