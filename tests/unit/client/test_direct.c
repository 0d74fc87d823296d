/* What a gateway does with the place of a chunk (D53). */
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/system/file.h"
#include "base/text.h"
#include "client/io/direct.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "wire/stripe.h"

enum { OFFSET = 4, LENGTH = 13 };
static uint8_t contents[OFFSET + WIRE_STUB_BYTES_MAX + WIRE_CHUNK_HEADER_BYTES_MAX + 5];

static char directory[100];
static char path[160];
static struct direct_backoff backoff;

/* Writes the record of "chunk" as chunk 6, with blocks of that size, and returns its length. */
static uint32_t make_record(uint8_t *record, uint32_t block_bytes)
{
    const struct slice bytes = slice_of_text("chunk");
    const struct wire_chunk_id id = {{11, 22}, 6};
    bytes_put_u64(record, checksum_bytes(bytes));
    size_t header =
        8 +
        wire_block_table_build(id, bytes, checksum_bytes(bytes), block_bytes, record + 8).length;
    memcpy(record + header, bytes.data, bytes.length);
    return (uint32_t)(header + bytes.length);
}

/* Of a new file with that name and `contents`, with everything else as a node would say it. */
static struct wire_message offer_of_row(const char *name, uint32_t length)
{
    temp_directory_make(directory, sizeof directory);
    text_format(path, sizeof path, "%s/%s", directory, name);
    ck_assert_int_eq(file_write(path, slice_of(contents, OFFSET + length)), ERR_OK);
    struct wire_message offer = {.type = WIRE_CHUNK};
    offer.u.chunk = (struct wire_chunk){
        .request = 5,
        .index = 6,
        .place = {.file = slice_of_text(path),
                  .offset = OFFSET,
                  .length = length,
                  .checksum = checksum_bytes(slice_of(contents + OFFSET, length)),
                  .chain = 3,
                  .upload = {11, 22}}};
    return offer;
}

static struct wire_message offer_of(const char *name)
{
    return offer_of_row(name, make_record(contents + OFFSET, 0));
}

static void expect_asked_again(struct wire_message *offer)
{
    struct wire_message again;
    ck_assert(direct_is_offered(offer));
    ck_assert(!direct_read(&backoff, offer, &again));
    const struct wire_chunk_get *get = &again.u.chunk_get;
    ck_assert(again.type == WIRE_CHUNK_GET && get->host_user == 0);
    ck_assert(get->request == 5 && get->index == 6 && get->chain == 3 && get->upload.low == 22);
    ck_assert_ptr_null(offer->payload);
    temp_directory_remove(directory);
}

static bool can_read_without_waiting(void)
{
    char byte;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = preadv2(fd, &(struct iovec){.iov_base = &byte, .iov_len = 1}, 1, 0, RWF_NOWAIT);
    (void)close(fd);
    return got == 1;
}

START_TEST(a_place_becomes_the_chunk)
{
    struct wire_message offer = offer_of("0001.seg");
    struct wire_message again;
    if (!can_read_without_waiting()) {
        expect_asked_again(&offer);
        return;
    }
    ck_assert(direct_read(&backoff, &offer, &again));
    ck_assert(slice_equal(buf_slice(offer.payload), slice_of_text("chunk")));
    ck_assert_uint_ne(offer.u.chunk.checksum, 0);
    buf_unref(offer.payload);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(what_is_gone_short_or_different_is_asked_for_again)
{
    struct wire_message offer = offer_of("0001.seg");
    ck_assert_int_eq(unlink(path), 0);
    expect_asked_again(&offer);
    offer = offer_of("0001.seg");
    ck_assert_int_eq(truncate(path, OFFSET + LENGTH - 1), 0);
    expect_asked_again(&offer);
    offer = offer_of("0001.seg");
    offer.u.chunk.place.checksum++;
    expect_asked_again(&offer);
    offer = offer_of("0001.seg");
    offer.u.chunk.place.length = UINT32_MAX;
    expect_asked_again(&offer);
}
END_TEST

static bool is_read(struct wire_message offer, struct wire_message *ret_again)
{
    bool is_done = direct_read(&backoff, &offer, ret_again);
    ck_assert(slice_equal(buf_slice(offer.payload), slice_of_text(is_done ? "chunk" : "")));
    ck_assert(!is_done || offer.u.chunk.checksum == checksum_bytes(buf_slice(offer.payload)));
    buf_unref(offer.payload);
    return is_done;
}

/* The core does not verify again. The row's checksum fits each time, as if the node had stored it
 * so. */
START_TEST(a_flipped_bit_is_found_anywhere_in_a_record)
{
    struct wire_message again;
    for (uint32_t block_bytes = 0; block_bytes <= 2; block_bytes += 2) {
        uint32_t length = make_record(contents + OFFSET, block_bytes);
        for (uint32_t at = OFFSET; at < OFFSET + length; at++) {
            contents[at] ^= 1;
            ck_assert(!is_read(offer_of_row("0001.seg", length), &again));
            contents[at] ^= 1;
            temp_directory_remove(directory);
        }
    }
}
END_TEST

START_TEST(an_intact_record_of_another_chunk_is_not_taken)
{
    struct wire_message again;
    struct wire_message offer = offer_of_row("0001.seg", make_record(contents + OFFSET, 2));
    ck_assert_int_eq(is_read(offer, &again), can_read_without_waiting());
    offer.u.chunk.index++;
    ck_assert(!is_read(offer, &again));
    offer.u.chunk.index--;
    offer.u.chunk.place.upload.low++;
    ck_assert(!is_read(offer, &again));
    temp_directory_remove(directory);
}
END_TEST

START_TEST(a_fragment_is_verified_by_the_stub_of_its_stripe)
{
    struct wire_message again;
    struct wire_stub stub = {
        .stripe = {.group = 1, .upload = {11, 22}, .attempt = {4, 5}, .index = 6},
        .shape = {4, 2},
        .size = 20};
    stub.checksums[wire_fragment_number(&stub.stripe, 6, 3)] =
        checksum_bytes(slice_of_text("chunk"));
    wire_stub_seal(&stub);
    uint32_t length = (uint32_t)wire_stub_encode(&stub, contents + OFFSET).length;
    length += make_record(contents + OFFSET + length, 2);
    struct wire_message offer = offer_of_row("0001.seg", length);
    struct wire_chunk_place *place = &offer.u.chunk.place;
    place->is_fragment = true;
    place->stripe = stub.stripe;
    for (place->slot = 0; place->slot < 8; place->slot++)
        ck_assert_int_eq(is_read(offer, &again), place->slot == 3 && can_read_without_waiting());
    place->slot = 3;
    place->stripe.digest++;
    ck_assert(!is_read(offer, &again));
    const struct wire_fragment_get *get = &again.u.fragment_get;
    ck_assert(again.type == WIRE_FRAGMENT_GET && get->host_user == 0 && get->length == 0);
    ck_assert(get->request == 5 && get->slot == 3 &&
              wire_stripe_equal(&get->stripe, &place->stripe));
    temp_directory_remove(directory);
}
END_TEST

START_TEST(asking_pauses_if_the_path_names_another_file_here)
{
    struct wire_message offer = offer_of("0001.seg");
    struct wire_message again;
    backoff = (struct direct_backoff){0};
    offer.u.chunk.place.checksum++;
    for (unsigned i = 0; i < DIRECT_FAILURES_MAX; i++)
        ck_assert(direct_should_ask(&backoff) && !is_read(offer, &again));
    ck_assert(!direct_should_ask(&backoff));
    temp_directory_remove(directory);
}
END_TEST

START_TEST(other_files_are_not_read)
{
    char link[160];
    struct wire_message offer = offer_of("keys");
    expect_asked_again(&offer);
    offer = offer_of("keys");
    ck_assert_int_eq(symlink(path, text_format(link, sizeof link, "%s/1.seg", directory)), 0);
    offer.u.chunk.place.file = slice_of_text(link);
    expect_asked_again(&offer);
}
END_TEST

/* How many of so many requests ask for a place, if each that does gets this offer. */
static unsigned count_asked(struct wire_message *offer, unsigned requests)
{
    struct wire_message again;
    unsigned asked = 0;
    for (unsigned i = 0; i < requests; i++) {
        if (direct_should_ask(&backoff)) {
            asked++;
            (void)direct_read(&backoff, offer, &again);
        }
    }
    return asked;
}

START_TEST(asking_pauses_while_files_are_out_of_reach)
{
    struct wire_message offer = offer_of("0001.seg");
    backoff = (struct direct_backoff){0};
    offer.u.chunk.place.file = slice_of_text("/another-container/0001.seg");
    ck_assert_uint_eq(count_asked(&offer, DIRECT_FAILURES_MAX + DIRECT_PAUSE_CHUNKS),
                      DIRECT_FAILURES_MAX);
    ck_assert_uint_eq(count_asked(&offer, 1 + DIRECT_PAUSE_CHUNKS), 1);
    offer.u.chunk.place.file = slice_of_text(path);
    ck_assert_uint_eq(count_asked(&offer, 100), can_read_without_waiting() ? 100 : 1);
    buf_unref(offer.payload);
    temp_directory_remove(directory);
}
END_TEST

SUITE_MAIN("direct", asking_pauses_while_files_are_out_of_reach, a_place_becomes_the_chunk,
           what_is_gone_short_or_different_is_asked_for_again, other_files_are_not_read,
           a_flipped_bit_is_found_anywhere_in_a_record,
           an_intact_record_of_another_chunk_is_not_taken,
           a_fragment_is_verified_by_the_stub_of_its_stripe,
           asking_pauses_if_the_path_names_another_file_here)
