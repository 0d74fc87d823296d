#include "client/io/direct.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "wire/stripe.h"

/* Whether a checksum fits tells what a file holds: no node may ask that of this process's keys. */
static bool is_segment(const char *path)
{
    const char *name = strrchr(path, '/');
    size_t digits = name == NULL ? 0 : strspn(name + 1, "0123456789");
    return path[0] == '/' && digits > 0 && strcmp(name + 1 + digits, ".seg") == 0;
}

static int open_cached(struct slice file)
{
    char path[BOUND_DIRECT_PATH_BYTES + 1];
    /* O_NOATIME: noting the time is a write, which may wait. */
    struct open_how how = {.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY | O_NOATIME,
                           .resolve = RESOLVE_CACHED | RESOLVE_NO_SYMLINKS};
    if (file.length >= sizeof path)
        return -1;
    memcpy(path, file.data, file.length);
    path[file.length] = '\0';
    return is_segment(path) ? (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how) : -1;
}

bool direct_should_ask(struct direct_backoff *backoff)
{
    if (backoff->paused_chunks == 0)
        return true;
    backoff->paused_chunks--;
    return false;
}

static void count_failure(struct direct_backoff *backoff)
{
    if (backoff->failures < DIRECT_FAILURES_MAX)
        backoff->failures++;
    if (backoff->failures == DIRECT_FAILURES_MAX)
        backoff->paused_chunks = DIRECT_PAUSE_CHUNKS;
}

/* NULL: it is not in the cache, or was moved meanwhile. */
static struct buf *read_row(struct direct_backoff *backoff, const struct wire_chunk_place *place)
{
    if (place->length < WIRE_CHUNK_CHECKSUM_BYTES ||
        place->length > WIRE_STUB_BYTES_MAX + WIRE_CHUNK_HEADER_BYTES_MAX + BOUND_CHUNK_BYTES ||
        place->offset > INT64_MAX)
        return NULL;
    int fd = open_cached(place->file);
    if (fd < 0) {
        count_failure(backoff);
        return NULL;
    }
    struct buf *row = buf_new(place->length);
    const struct iovec into = {.iov_base = row->data, .iov_len = row->length};
    ssize_t got = preadv2(fd, &into, 1, (off_t)place->offset, RWF_NOWAIT);
    if (got < 0 && errno != EAGAIN) /* a cache miss says nothing about the next chunk */
        count_failure(backoff);
    (void)close(fd);
    if (got == (ssize_t)row->length)
        return row;
    buf_unref(row);
    return NULL;
}

/* The writer's checksum also passes an intact record of another chunk. The hash of one block tells
 * which chunk it is, and without a block table the checksum of the whole row does. */
static bool is_of_chunk(struct slice row, size_t offset, const struct wire_chunk *offer)
{
    if (offset == WIRE_CHUNK_CHECKSUM_BYTES)
        return checksum_bytes(row) == offer->place.checksum;
    struct wire_block_table table;
    const struct slice encoded =
        slice_of(row.data + WIRE_CHUNK_CHECKSUM_BYTES, offset - WIRE_CHUNK_CHECKSUM_BYTES);
    const struct wire_chunk_id id = {offer->place.upload, offer->index};
    return wire_block_table_decode(encoded, bytes_get_u64(row.data), &table) &&
           wire_blocks_verify(&table, id, (struct wire_chunk_range){.length = 1},
                              slice_of(row.data + offset, table.block_bytes));
}

/* These two return where the verified bytes begin in the row, or 0. */
static size_t verify_chunk(struct slice row, struct wire_chunk *offer)
{
    size_t offset = wire_chunk_verify(row);
    offer->checksum = bytes_get_u64(row.data);
    return offset != 0 && is_of_chunk(row, offset, offer) ? offset : 0;
}

static size_t verify_fragment(struct slice row, struct wire_chunk *offer)
{
    struct wire_stub stub;
    size_t stub_bytes = wire_stub_of_stripe(row, &offer->place.stripe, &stub);
    if (stub_bytes == 0 || row.length - stub_bytes <= wire_fragment_bytes(&stub))
        return 0;
    size_t offset = row.length - wire_fragment_bytes(&stub);
    if (!wire_fragment_verify(&stub, offer->place.slot,
                              slice_of(row.data + offset, row.length - offset)))
        return 0;
    offer->checksum = wire_slot_checksum(&stub, offer->place.slot);
    return offset;
}

static struct wire_message request_for_bytes(const struct wire_chunk *offer)
{
    const struct wire_chunk_place *place = &offer->place;
    if (place->is_fragment)
        return (struct wire_message){.type = WIRE_FRAGMENT_GET,
                                     .u.fragment_get = {.request = offer->request,
                                                        .stripe = place->stripe,
                                                        .slot = place->slot}};
    return (struct wire_message){.type = WIRE_CHUNK_GET,
                                 .u.chunk_get = {.request = offer->request,
                                                 .chain = place->chain,
                                                 .upload = place->upload,
                                                 .index = offer->index}};
}

bool direct_read(struct direct_backoff *backoff, struct wire_message *offer,
                 struct wire_message *ret_again)
{
    struct wire_chunk *chunk = &offer->u.chunk;
    struct buf *row = read_row(backoff, &chunk->place);
    size_t offset = 0;
    if (row != NULL)
        offset = chunk->place.is_fragment ? verify_fragment(buf_slice(row), chunk)
                                          : verify_chunk(buf_slice(row), chunk);
    if (offset == 0) {
        if (row != NULL) /* the same path may name another file here */
            count_failure(backoff);
        *ret_again = request_for_bytes(chunk);
    } else {
        *backoff = (struct direct_backoff){0};
        buf_unref(offer->payload);
        offer->payload = buf_view(row, offset, row->length - offset);
    }
    buf_unref(row);
    return offset != 0;
}
