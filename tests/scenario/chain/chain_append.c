/* Records that are appended (R58). */
#include "base/bytes.h"
#include "base/hash.h"
#include "base/sealed.h"
#include "placement/placement.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { CHUNK = WIRE_GROWN_CHUNK_BYTES, PURGED_US = 5000000 };

static const char *name = "log";
static uint8_t model[1 << 20]; /* what the object has to be */
static size_t length;

static void set_up(void)
{
    length = 0;
}

static void model_add(const char *text)
{
    memcpy(model + length, text, strlen(text));
    length += strlen(text);
}

static uint64_t append(size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        model[length++] = (uint8_t)prng_next(&world->prng);
    return send_put(name, slice_of(model + length - bytes, bytes),
                    (struct wire_put){.step = WIRE_PUT_APPEND});
}

static uint64_t append_upload(uint64_t upload)
{
    struct wire_put put = {.step = WIRE_PUT_APPEND,
                           .upload.low = upload,
                           .size = 6,
                           .chunk_count = 1,
                           .chunk_bytes = 6};
    return send_put(name, slice_of(NULL, 0), put);
}

static uint64_t append_staged(uint64_t upload)
{
    world_stage(world, world_chain_of(world, name), name, upload, 0, "staged");
    model_add("staged");
    return append_upload(upload);
}

static void assert_bytes(size_t *at, struct slice bytes)
{
    ck_assert(slice_equal(bytes, slice_of(model + *at, bytes.length)));
    *at += bytes.length;
}

static void assert_chunk(size_t *at, struct id128 upload, uint32_t index)
{
    uint32_t chain = world_chain_of(world, name);
    uint8_t key[CN_CHUNK_KEY_BYTES];
    struct buf *row;
    cn_chunk_key(chain, upload, index, key);
    ck_assert_int_eq(kv_get(&world->nodes[world_tail(world, chain)].kv, CN_FAMILY_CHUNKS,
                            slice_of(key, sizeof key), &row),
                     ERR_OK);
    ck_assert_ptr_nonnull(row);
    struct slice bytes = slice_of(row->data + 8, row->length - 8);
    ck_assert_uint_eq(checksum_bytes(bytes), bytes_get_u64(row->data));
    assert_bytes(at, bytes);
    buf_unref(row);
}

/* After whatever was given away is gone. */
static struct wire_object read_back(void)
{
    world_advance(world, PURGED_US);
    const struct wire_message *reply =
        expect_reply(send_get(name, (struct wire_get){.knows_appended = true}), WIRE_OBJECT);
    struct wire_manifest manifest = wire_manifest_of(buf_slice(reply->payload));
    struct wire_part part;
    size_t at = 0;
    while (wire_manifest_next(&manifest, &part) == ERR_OK) {
        for (uint32_t index = 0; index < part.chunk_count; index++)
            assert_chunk(&at, part.upload, index);
        assert_bytes(&at, part.tail);
    }
    ck_assert_uint_eq(at, length);
    ck_assert_uint_eq(reply->u.object.size, length);
    assert_whole();
    return reply->u.object;
}

START_TEST(records_under_way_together_get_their_offsets)
{
    static const size_t sizes[] = {1, CHUNK - 2, 1, CHUNK, 5, BOUND_INLINE_BYTES, CHUNK - 1};
    uint64_t requests[ARRAY_COUNT(sizes)];
    for (size_t i = 0; i < ARRAY_COUNT(sizes); i++)
        requests[i] = append(sizes[i]);
    for (size_t i = 0, offset = 0; i < ARRAY_COUNT(sizes); offset += sizes[i++])
        ck_assert_uint_eq(expect(requests[i], ERR_OK).lsn, offset);
    ck_assert_uint_eq(read_back().part_count, 2);
}
END_TEST

START_TEST(a_repeated_request_appends_once)
{
    append(10);
    expect(append(5), ERR_OK);
    reconfigure("2");
    struct wire_put again = {.step = WIRE_PUT_APPEND, .seq = world->seq[0]};
    ck_assert_uint_eq(expect(send_put(name, slice_of(model + 10, 5), again), ERR_OK).lsn, 10);
    read_back();
}
END_TEST

START_TEST(a_staged_record_belongs_to_the_object_from_its_append_on)
{
    append(CHUNK + 7);
    append_staged(70);
    uint64_t twice = append_upload(70);
    expect(world_abort(world, 0, name, 70), ERR_UPLOAD_GONE);
    expect(twice, ERR_UPLOAD_GONE);
    append(CHUNK + 1);
    ck_assert_uint_eq(read_back().part_count, 4);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_UPLOADS, 0), 0);
}
END_TEST

START_TEST(any_object_can_be_appended_to_and_leaves_no_chunk)
{
    uint64_t identity = 0;
    for (unsigned form = 0; form < 3; form++) {
        length = 0;
        model_add("first");
        if (form == 0) {
            world_put(world, 0, name, "first");
        } else if (form == 1) {
            world_stage(world, 0, name, 70, 0, "first");
            world_publish(world, 0, name, 70, 1, 5, 5);
        } else {
            world_open(world, 0, name, 7);
            world_part(world, 0, name, 7, 2, 0, "");
            world_part(world, 0, name, 7, BOUND_PARTS, 71, "first");
            world_complete(world, 0, name, 7, (uint32_t[]){2, BOUND_PARTS, 0});
        }
        append(CHUNK);
        ck_assert_uint_ne(read_back().multi.low, identity);
        identity = read_back().multi.low;
        world_restamp(world, 0, name, "meta", false);
        append(CHUNK);
        ck_assert_uint_eq(read_back().multi.low, identity);
    }
    world_delete(world, 0, name);
    world_advance(world, PURGED_US);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_CHUNKS, 0), 0);
}
END_TEST

START_TEST(the_chunk_of_a_lost_append_never_gets_other_bytes)
{
    expect(append(CHUNK), ERR_OK);
    world->is_link_cut[1][2] = true;
    append(CHUNK);
    length -= CHUNK;
    world_run(world);
    reconfigure("2");
    append(CHUNK);
    ck_assert_uint_eq(read_back().part_count, 2);
    world->is_link_cut[1][2] = false;
    world_row_push(world, 0, "2", 1);
    world_advance(world, 2000000);
    reconfigure("21");
    read_back();
}
END_TEST

START_TEST(an_undecided_append_survives_a_power_cut)
{
    expect(append(CHUNK - 1), ERR_OK);
    world->is_link_cut[1][2] = true;
    append(2 * CHUNK);
    append_staged(70);
    world_run(world);
    world_crash(world, 1, 0);
    world_restart(world, 1);
    reconfigure("1");
    read_back();
}
END_TEST

START_TEST(a_joiner_applies_appends_over_a_newer_row)
{
    world_stage(world, 0, name, 69, 0, "first");
    begin_to_join();
    world_publish(world, 0, name, 69, 1, 5, 5);
    model_add("first");
    append(CHUNK + 1);
    append_staged(70);
    append(2 * CHUNK);
    end_joining();
    read_back();
}
END_TEST

static bool loses_chunks(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS ||
           message->message.u.sync_items.family != CN_FAMILY_CHUNKS;
}

START_TEST(a_range_that_was_read_before_an_append_leaves_its_chunks)
{
    append(CHUNK);
    world->filter = loses_chunks;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    append(2 * CHUNK);
    end_joining();
    read_back();
}
END_TEST

START_TEST(a_log_grows_while_its_chain_is_split)
{
    static char upper[] = "a";
    while (pl_chain_after(WORLD_BUCKET, slice_of_text(upper), 1, 1) != 1)
        upper[0]++;
    name = upper;
    append(3 * CHUNK + 1);
    world_prepare(world);
    for (unsigned i = 0; i < 20; i++) {
        append(CHUNK - 100);
        world_advance(world, 10000);
    }
    append_staged(70);
    ck_assert(world_split_now(world));
    ck_assert_uint_eq(world_chain_of(world, name), 1);
    append(CHUNK);
    read_back();
}
END_TEST

START_TEST(what_would_be_misread_is_refused)
{
    assert_refused(world, append(0), ERR_INVALID);
    expect(append(1), ERR_OK);
    assert_refused(world, world_get(world, 0, name), ERR_UNSUPPORTED);
    struct wire_put open = {.step = WIRE_PUT_OPEN, .multi.high = WIRE_APPENDED};
    assert_refused(world, send_put(name, slice_of(NULL, 0), open), ERR_INVALID);
    send_put(name, slice_of_text("x"),
             (struct wire_put){.meta = slice_of(sealed_meta_magic, sizeof sealed_meta_magic)});
    expect(append(1), ERR_UNSUPPORTED);
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    assert_refused(world, append(1), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(metadata_stay_but_for_digests)
{
    static const char before[] = "S3\0\1\1\0\1e\6\0\0\3\0\7mtime\0x\3\0\6mode\0x";
    static const char after[] = "S3\0\1\6\0\0\3\0\6mode\0x";
    append(1);
    send_put(
        name, slice_of(NULL, 0),
        (struct wire_put){.step = WIRE_PUT_RESTAMP, .meta = slice_of(before, sizeof before - 1)});
    append(1);
    ck_assert(slice_equal(read_back().meta, slice_of(after, sizeof after - 1)));
    model_add("x");
    send_put(name, slice_of_text("x"),
             (struct wire_put){.step = WIRE_PUT_APPEND, .meta = slice_of_text("own")});
    append(1);
    ck_assert(slice_equal(read_back().meta, slice_of_text("own")));
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        records_under_way_together_get_their_offsets,
        a_repeated_request_appends_once,
        a_staged_record_belongs_to_the_object_from_its_append_on,
        any_object_can_be_appended_to_and_leaves_no_chunk,
        the_chunk_of_a_lost_append_never_gets_other_bytes,
        an_undecided_append_survives_a_power_cut,
        a_joiner_applies_appends_over_a_newer_row,
        a_range_that_was_read_before_an_append_leaves_its_chunks,
        a_log_grows_while_its_chain_is_split,
        what_would_be_misread_is_refused,
        metadata_stay_but_for_digests,
    };
    return fixture_run("chain_append", tests, ARRAY_COUNT(tests), set_up);
}
