/* A salvage of erasure-coded objects. The chain is on the nodes 1 to 3, the fragments on 4 to 6. */
#include "base/hash.h"
#include "tests/scenario/coding/coded.h"
#include "tests/scenario/salvage/salvaged.h"

#define BYTES "        7/         0        7/         1"

enum { UPLOAD = 7, MAP_STORED_US = 1500000 };

static void put_coded(void)
{
    stage_chunks("a", UPLOAD, 2);
    world_run(world);
    expect(send_put("a", slice_of(NULL, 0),
                    (struct wire_put){.upload.low = UPLOAD,
                                      .chunk_count = 2,
                                      .chunk_bytes = CHUNK_BYTES,
                                      .size = strlen(BYTES),
                                      .checksum = checksum_bytes(slice_of_text(BYTES))}),
           ERR_OK);
    come_to_rest();
    assert_object("a", UPLOAD, 2, 2);
    world_advance(world, MAP_STORED_US);
}

START_TEST(any_k_fragments_are_enough_and_fewer_are_reported)
{
    put_coded();
    ck_assert_str_eq(salvaged("145"), "a=" BYTES);
    ck_assert_str_eq(salvaged("146"), "a=" BYTES);
    ck_assert_str_eq(salvaged("653"), "a=" BYTES);
    ck_assert_str_eq(salvaged("1234"), "a!");
    ck_assert_str_eq(last_reason, "bytes 0 to 19 need 2 fragments, and the directories have 1");
}
END_TEST

START_TEST(a_lost_stub_is_taken_from_the_coding_record)
{
    put_coded();
    struct cn_key stub = cn_key_chunk(0, (struct id128){.low = UPLOAD}, 1);
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&stub)));
    ck_assert_str_eq(salvaged("145"), "a=" BYTES);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        any_k_fragments_are_enough_and_fewer_are_reported,
        a_lost_stub_is_taken_from_the_coding_record,
    };
    return fixture_run("salvage_coding", tests, ARRAY_COUNT(tests), coding_set_up);
}
