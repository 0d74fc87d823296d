/* What a gateway does with the place of a chunk (D53). */
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/system/file.h"
#include "base/text.h"
#include "client/io/direct.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

static const char contents[] = "head\0\0\0\0\0\0\0\7chunk";
enum { OFFSET = 4, LENGTH = 13 };

static char directory[100];
static char path[160];
static struct direct_backoff backoff;

/* Of a new file with that name, with everything else as a node would say it. */
static struct wire_message offer_of(const char *name)
{
    temp_directory_make(directory, sizeof directory);
    text_format(path, sizeof path, "%s/%s", directory, name);
    ck_assert_int_eq(file_write(path, slice_of(contents, OFFSET + LENGTH)), ERR_OK);
    struct wire_message offer = {.type = WIRE_CHUNK};
    offer.u.chunk = (struct wire_chunk){
        .request = 5,
        .index = 6,
        .place = {.file = slice_of_text(path),
                  .offset = OFFSET,
                  .length = LENGTH,
                  .checksum = checksum_bytes(slice_of(contents + OFFSET, LENGTH)),
                  .chain = 3,
                  .upload = {11, 22}}};
    return offer;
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
           what_is_gone_short_or_different_is_asked_for_again, other_files_are_not_read)
