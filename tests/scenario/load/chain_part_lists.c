/* How much of an object's manifest a read moves (R126), and how much an append does (R127). */
#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/scenario/chain/lib/fixture.h"
#include "wire/excerpt.h"

enum { PARTS = 20, PART_BYTES = 6 };

static uint64_t uploads;
static size_t forwarded_bytes; /* the payloads of appends, over all links */

static bool count_forwarded(struct world *of, const struct world_message *sent, void *context)
{
    (void)of;
    (void)context;
    if (sent->message.type == WIRE_FORWARD && sent->message.u.forward.kind == WIRE_ENTRY_PUT)
        forwarded_bytes += buf_slice(sent->message.payload).length;
    return true;
}

static uint64_t append_part(void)
{
    const struct wire_put put = {.step = WIRE_PUT_APPEND,
                                 .upload.low = ++uploads,
                                 .size = PART_BYTES,
                                 .chunk_count = 1,
                                 .chunk_bytes = PART_BYTES};
    world_stage(world, 0, "log", uploads, 0, "staged");
    return send_put("log", slice_of(NULL, 0), put);
}

/* Returns the bytes that were forwarded for the last append. */
static size_t grow_to(uint64_t parts)
{
    while (uploads < parts) {
        forwarded_bytes = 0;
        expect(append_part(), ERR_OK);
    }
    return forwarded_bytes;
}

static void set_up(void)
{
    uploads = 0;
    world->filter = count_forwarded;
}

static const struct wire_message *get_byte(uint64_t offset)
{
    const struct wire_get get = {.knows_appended = true,
                                 .parts_by = WIRE_PARTS_BY_BYTES,
                                 .parts_first = offset,
                                 .parts_length = 1};
    return expect_reply(send_get("log", get), WIRE_OBJECT);
}

/* Flips a bit in the manifest that the node has stored. */
static void corrupt_manifest(uint32_t node)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("log"));
    struct buf *row = NULL;
    world_advance(world, 1000000);
    ck_assert_int_eq(kv_get(&world->nodes[node].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &row),
                     ERR_OK);
    struct buf *changed = buf_copy(buf_slice(row));
    changed->data[changed->length - 2] ^= 1; /* in the checksum of the last part */
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key), buf_slice(changed), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[node].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(changed);
    buf_unref(row);
    world->are_disks_broken = true;
}

START_TEST(a_range_is_answered_with_its_parts_alone)
{
    (void)grow_to(PARTS);
    const struct wire_message *reply = get_byte((7 * PART_BYTES) + 1);
    const struct wire_object *object = &reply->u.object;
    const struct wire_excerpt excerpt = {buf_slice(reply->payload), object->excerpt_offset,
                                         object->excerpt_content_offset};
    ck_assert_uint_eq(excerpt.parts.length, WIRE_PART_FIXED_BYTES);
    ck_assert_uint_eq(excerpt.offset, 7UL * PART_BYTES);
    ck_assert_uint_eq(wire_excerpt_checksum(&excerpt, object->checksum), object->excerpt_checksum);
    ck_assert_uint_eq(object->part_count, PARTS);
}
END_TEST

START_TEST(a_corrupt_manifest_gets_no_new_checksum)
{
    (void)grow_to(PARTS);
    corrupt_manifest(2);
    ck_assert_uint_eq(get_byte(0)->u.object.excerpt_checksum, 0);
}
END_TEST

START_TEST(an_append_forwards_only_what_it_adds)
{
    ck_assert_uint_eq(grow_to(PARTS), WIRE_PART_FIXED_BYTES);
    ck_assert_uint_eq(grow_to(10UL * PARTS), WIRE_PART_FIXED_BYTES);
    forwarded_bytes = 0;
    (void)append_part();
    (void)append_part();
    expect(append_part(), ERR_OK);
    ck_assert_uint_eq(forwarded_bytes, 3UL * WIRE_PART_FIXED_BYTES);
    assert_whole();
}
END_TEST

START_TEST(below_its_feature_level_an_append_forwards_the_whole_manifest)
{
    world_free(world);
    world = world_new(2, 1);
    world->features = FEATURES_SHARED_PREFIX - 1;
    set_up();
    reconfigure("12");
    ck_assert_uint_eq(grow_to(PARTS), (size_t)PARTS * WIRE_PART_FIXED_BYTES);
}
END_TEST

START_TEST(a_successor_with_a_corrupt_manifest_gets_the_whole_one)
{
    (void)grow_to(PARTS);
    corrupt_manifest(2);
    ck_assert_uint_eq(grow_to(PARTS + 1), (PARTS + 2UL) * WIRE_PART_FIXED_BYTES);
    ck_assert_uint_eq(grow_to(PARTS + 2), WIRE_PART_FIXED_BYTES);
    assert_whole();
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_range_is_answered_with_its_parts_alone,
        a_corrupt_manifest_gets_no_new_checksum,
        an_append_forwards_only_what_it_adds,
        below_its_feature_level_an_append_forwards_the_whole_manifest,
        a_successor_with_a_corrupt_manifest_gets_the_whole_one,
    };
    return fixture_run("chain_part_lists", tests, ARRAY_COUNT(tests), set_up);
}
