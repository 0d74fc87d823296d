/* The final check of fragments notices each way in which a stripe can be wrong. */
#include "base/buf.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/fragment_record.h"
#include "tests/lib/kv_memory.h"
#include "tests/unit/base/suite.h"
#include "tools/chaos/replicas/stripes.h"

enum { DATA = 2, WIDTH = 3, PARITY = 2, LENGTH = 4, NONE = WIDTH };

/* The fragment `wrong` has other bytes under valid checksums, and `missing` is not stored. */
static void expect_finding(unsigned wrong, unsigned missing, const char *wanted)
{
    uint8_t bytes[WIDTH][LENGTH] = {{1, 2, 3, 4}, {5, 6, 7, 0}};
    struct wire_stub stub = {.stripe.group = 1, .shape = {DATA, WIDTH - DATA}, .size = 7};
    stub.checksum = checksum_bytes(slice_of(bytes, stub.size));
    erasure_compute(stub.shape, (const uint8_t *[WIDTH]){bytes[0], bytes[1]},
                    (uint8_t *[WIDTH]){[PARITY] = bytes[PARITY]}, LENGTH);
    if (wrong != NONE)
        bytes[wrong][0] ^= 1;
    for (unsigned i = 0; i < WIDTH; i++)
        stub.checksums[i] = checksum_bytes(slice_of(bytes[i], LENGTH));
    wire_stub_seal(&stub);

    struct kv_memory *store = kv_memory_new(CN_FAMILY_CHUNKS + 1);
    struct kv_batch *batch = kv_batch_new();
    struct kv holders[WIDTH];
    for (unsigned i = 0; i < WIDTH; i++) {
        struct buf *fragment = buf_copy(slice_of(bytes[i], LENGTH));
        if (i != missing)
            (void)cn_fragment_put(batch, &stub, (uint8_t)wire_fragment_slot(&stub.stripe, WIDTH, i),
                                  fragment, 0);
        buf_unref(fragment);
        holders[i] = kv_memory_interface(store);
    }
    ck_assert(kv_memory_apply(store, batch) == ERR_OK);

    struct text why;
    text_init(&why);
    ck_assert(stripe_is_intact(&stub, holders, &why) == (wanted[0] == '\0'));
    ck_assert_msg(strstr(text_cstr(&why), wanted) != NULL, "%s", text_cstr(&why));
    text_release(&why);
    kv_batch_free(batch);
    kv_memory_free(store);
}

START_TEST(a_complete_stripe_passes)
{
    expect_finding(NONE, NONE, "");
}

START_TEST(a_missing_fragment_is_noticed)
{
    for (unsigned i = 0; i < WIDTH; i++)
        expect_finding(NONE, i, "missing");
}

START_TEST(wrong_bytes_under_valid_checksums_are_noticed)
{
    expect_finding(1, NONE, "writer's checksum");
    expect_finding(PARITY, NONE, "parity");
}

SUITE_MAIN("chaos_stripes", a_complete_stripe_passes, a_missing_fragment_is_noticed,
           wrong_bytes_under_valid_checksums_are_noticed)
