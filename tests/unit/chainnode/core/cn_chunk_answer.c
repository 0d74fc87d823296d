/* Block tables reach every replica, and ranges are answered from them (R67). */
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/read/chunk_answer.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { UPLOAD = 100, SIZE = 40000, WANTED = 20000 };

static char content[SIZE + 1];
static size_t bytes_read;

static void set_up(void)
{
    for (size_t i = 0; i < SIZE; i++)
        content[i] = (char)('a' + (i % 23));
}

static void stage(void)
{
    world_stage(world, 0, "key", UPLOAD, 0, content);
    world_run(world);
}

static void publish(void)
{
    world_advance(world, 500000);
    expect(world_publish(world, 0, "key", UPLOAD, 1, SIZE, SIZE), ERR_OK);
    world_advance(world, 300000);
}

static struct buf *read_part(void *context, struct slice key, uint32_t offset, uint32_t length)
{
    struct buf *record;
    ck_assert(kv_get(context, CN_FAMILY_CHUNKS, key, &record) == ERR_OK && record != NULL);
    struct buf *part = buf_view(record, offset, length);
    bytes_read += length;
    buf_unref(record);
    return part;
}

static const struct wire_chunk_get request = {.upload.low = UPLOAD, .offset = WANTED, .length = 99};

static bool answers_blocks(uint32_t node)
{
    struct cn_chunk_answer answer;
    bytes_read = 0;
    if (!cn_answer_blocks(read_part, &world->nodes[node].kv, &request, &answer))
        return false;
    ck_assert(slice_equal(buf_slice(answer.message.payload),
                          slice_of(content + WIRE_BLOCK_BYTES, WIRE_BLOCK_BYTES)));
    ck_assert_uint_eq(bytes_read, WIRE_CHUNK_HEADER_BYTES_MAX + WIRE_BLOCK_BYTES);
    buf_unref(answer.message.payload);
    return true;
}

static enum err read_whole(uint32_t node)
{
    struct cn_chunk_answer answer;
    enum err err = cn_answer_chunk(&world->nodes[node].kv, &request, &answer);
    if (err == ERR_OK) {
        ck_assert(slice_equal(buf_slice(answer.message.payload), slice_of_text(content)));
        buf_unref(answer.message.payload);
    }
    return err;
}

START_TEST(replicas_and_joiners_store_the_same_table)
{
    stage();
    publish();
    begin_to_join();
    end_joining();
    assert_whole();
    for (uint32_t node = 1; node <= 3; node++)
        ck_assert(answers_blocks(node) && read_whole(node) == ERR_OK);
}
END_TEST

START_TEST(the_level_at_the_head_decides_the_format)
{
    world->features = FEATURES_BLOCK_CHECKSUMS - 1;
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2);
    reconfigure("12");
    world->is_link_cut[1][2] = true;
    stage();
    world->features = FEATURES_BLOCK_CHECKSUMS;
    world_advance(world, 300000);
    world->is_link_cut[1][2] = false;
    publish();
    assert_whole();
    ck_assert(!answers_blocks(2) && read_whole(2) == ERR_OK);
}
END_TEST

START_TEST(a_pending_chunk_keeps_its_table_through_a_power_cut)
{
    world->is_link_cut[1][2] = true;
    stage();
    world_crash(world, 1, 0);
    world_restart(world, 1);
    reconfigure("1");
    publish();
    ck_assert(answers_blocks(1) && read_whole(1) == ERR_OK);
}
END_TEST

START_TEST(corruption_anywhere_in_the_record_is_refused_and_repaired)
{
    const size_t places[] = {0, 8, 19, 23, 24, WANTED};
    struct cn_key key = cn_key_chunk(0, request.upload, 0);
    stage();
    publish();
    for (size_t i = 0; i < ARRAY_COUNT(places); i++) {
        ck_assert(kv_memory_corrupt(world->nodes[2].store, CN_FAMILY_CHUNKS, cn_key_slice(&key),
                                    8 * places[i]));
        ck_assert(!answers_blocks(2) && read_whole(2) == ERR_CORRUPT);
        world_scrub(world, 2, 0);
        world_advance(world, 500000);
        ck_assert(answers_blocks(2));
    }
}
END_TEST

static bool corrupts_table_once(struct world *of, const struct world_message *sent, void *context)
{
    (void)context;
    if (sent->message.type == WIRE_FORWARD && sent->message.u.forward.meta.length > 0) {
        uint8_t *table;
        memcpy((void *)&table, (const void *)&sent->message.u.forward.meta.data, sizeof table);
        table[20] ^= 1;
        of->filter = NULL;
    }
    return true;
}

START_TEST(a_table_that_arrives_corrupt_is_sent_again)
{
    world->filter = corrupts_table_once;
    stage();
    publish();
    ck_assert(world->filter == NULL && answers_blocks(2));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        replicas_and_joiners_store_the_same_table,
        the_level_at_the_head_decides_the_format,
        a_pending_chunk_keeps_its_table_through_a_power_cut,
        corruption_anywhere_in_the_record_is_refused_and_repaired,
        a_table_that_arrives_corrupt_is_sent_again,
    };
    return fixture_run("chunk_answer", tests, ARRAY_COUNT(tests), set_up);
}
