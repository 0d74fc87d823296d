/* base/store/journal_layer/kv_journal_body.c: the body of a journal record. */
#include "base/store/journal_layer/kv_journal_body.h"
#include "tests/unit/base/suite.h"

static const char segment[] = "..PAYLOAD..";
static const char batch[] = "before PAYLOAD behind";

/* One operation, and a batch whose payload lies in the segment. */
static struct kv_journal_body body_with(struct kv_journal_copy copy)
{
    struct kv_journal_body body = {0};
    kv_journal_body_begin(&body, 1);
    (void)kv_journal_body_add(&body, KV_OP_PUT, 3, slice_of_text("key"), slice_of_text("value"),
                              slice_of_text("payload"));
    kv_journal_body_end(&body, slice_of_text(batch), &copy, 1);
    return body;
}

/* From a copy of exactly that size, so that a sanitizer sees a read behind it. */
static enum err decode(struct slice bytes, struct buf **ret_batch)
{
    struct buf *copy = buf_copy(bytes);
    struct kv_journal_reader reader = kv_journal_reader_of(buf_slice(copy), slice_of_text(segment));
    struct kv_journal_op op;
    while (kv_journal_reader_next(&reader, &op))
        ck_assert(op.kind <= KV_OP_DELETE_RANGE && op.family < KV_FAMILIES_MAX);
    *ret_batch = NULL;
    enum err err = kv_journal_reader_batch(&reader, ret_batch);
    buf_unref(copy);
    return err;
}

static const struct kv_journal_copy payload = {.at = 7, .length = 7, .place = 2};

START_TEST(only_a_complete_body_gives_its_batch)
{
    struct kv_journal_body body = body_with(payload);
    struct buf *found = NULL;
    for (size_t length = 0; length < body.length; length++)
        ck_assert_int_eq(decode(slice_of(body.bytes, length), &found), ERR_CORRUPT);
    ck_assert_int_eq(decode(slice_of(body.bytes, body.length), &found), ERR_OK);
    ck_assert(slice_equal(buf_slice(found), slice_of_text(batch)));
    buf_unref(found);
    mem_free(body.bytes);
}
END_TEST

START_TEST(a_payload_outside_of_the_segment_is_refused)
{
    const uint64_t places[] = {sizeof segment - payload.length, sizeof segment, UINT64_MAX};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        struct kv_journal_copy copy = payload;
        copy.place = places[i];
        struct kv_journal_body body = body_with(copy);
        struct buf *found = NULL;
        ck_assert_int_eq(decode(slice_of(body.bytes, body.length), &found), ERR_CORRUPT);
        mem_free(body.bytes);
    }
}
END_TEST

START_TEST(no_wrong_byte_changes_the_length_of_the_batch)
{
    struct kv_journal_body body = body_with(payload);
    for (size_t at = 0; at < body.length; at++) {
        struct buf *found = NULL;
        body.bytes[at] ^= 0xff;
        enum err err = decode(slice_of(body.bytes, body.length), &found);
        ck_assert(err == ERR_CORRUPT || found->length == strlen(batch));
        body.bytes[at] ^= 0xff;
        buf_unref(found);
    }
    mem_free(body.bytes);
}
END_TEST

SUITE_MAIN("kv_journal_body", only_a_complete_body_gives_its_batch,
           a_payload_outside_of_the_segment_is_refused,
           no_wrong_byte_changes_the_length_of_the_batch)
