/* admin rekey trusts no wrap that it has not opened. */
#include "base/object_meta.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/admin/rekey_count.h"

enum { CURRENT = 0x11, MIDDLE = 0x22, OLDEST = 0x33, GARBAGE = 0 };

struct wrap {
    uint8_t key; /* each key is one byte, repeated */
    uint8_t data_key;
};

static void put_wrap(struct gw_record_writer *writer, unsigned kind, struct wrap wrap)
{
    uint8_t wrapping[SEAL_KEY_BYTES];
    uint8_t data_key[SEAL_KEY_BYTES];
    uint8_t bytes[SEALED_WRAP_BYTES] = {0};
    memset(wrapping, wrap.key, sizeof wrapping);
    memset(data_key, wrap.data_key, sizeof data_key);
    seal_key_id(wrapping, bytes);
    if (wrap.data_key != GARBAGE)
        seal_wrap(wrapping, data_key, bytes + SEAL_KEY_ID_BYTES);
    gw_records_put(writer, kind, slice_of("\1", kind == GW_RECORD_SEALED ? 1 : 0),
                   slice_of(bytes, sizeof bytes));
}

static struct key_ring *make_ring(void)
{
    enum { LINE_BYTES = 65 };
    char file[3][LINE_BYTES];
    struct key_ring *ring = NULL;
    struct text error;
    for (int i = 0; i < 3; i++) {
        memset(file[i], '1' + i, LINE_BYTES);
        file[i][LINE_BYTES - 1] = '\n';
    }
    text_init(&error);
    ck_assert(key_ring_parse(slice_of(file, sizeof file), &ring, &error));
    text_release(&error);
    return ring;
}

START_TEST(a_version_needs_the_earliest_key_that_really_opens_it)
{
    static const struct {
        struct wrap primary;
        struct wrap added;
        enum rekey_state state;
        size_t needed;
    } cases[] = {
        {{OLDEST, 7}, {CURRENT, 7}, REKEY_OLD_WRAPS, 0},
        {{OLDEST, 7}, {MIDDLE, 7}, REKEY_OLD_KEY, 1},
        {{OLDEST, 7}, {CURRENT, GARBAGE}, REKEY_OLD_KEY, 2},
        {{OLDEST, 7}, {CURRENT, 8}, REKEY_CORRUPT, 2},
        {{OLDEST, GARBAGE}, {MIDDLE, GARBAGE}, REKEY_CORRUPT, 1},
    };
    static struct rekey_count count;
    struct key_ring *ring = make_ring();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint8_t meta[GW_META_BYTES_MAX];
        uint8_t wrap[SEALED_WRAP_BYTES];
        struct gw_record_writer writer;
        gw_records_begin(&writer, meta);
        gw_records_seal(&writer);
        put_wrap(&writer, GW_RECORD_SEALED, cases[i].primary);
        put_wrap(&writer, GW_RECORD_WRAP, cases[i].added);
        rekey_count_init(&count, ring);
        ck_assert_int_eq(rekey_count_add(&count, slice_of(meta, writer.length), false, wrap),
                         cases[i].state);
        ck_assert_uint_eq(count.keys[cases[i].needed].versions, 1);
        ck_assert_uint_eq(count.corrupt, cases[i].state == REKEY_CORRUPT);
        ck_assert_int_eq(rekey_count_add(&count, slice_of(meta, 20), false, wrap), REKEY_CORRUPT);
    }
    key_ring_free(ring);
}
END_TEST

SUITE_MAIN("cli_rekey_count", a_version_needs_the_earliest_key_that_really_opens_it)
