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
#include "wire/chunk_blocks.h"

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

/* NULL: it is not in the cache, was moved meanwhile, or is damaged. */
static struct buf *read_row(struct direct_backoff *backoff, const struct wire_chunk_place *place)
{
    if (place->length < WIRE_CHUNK_CHECKSUM_BYTES ||
        place->length > WIRE_CHUNK_HEADER_BYTES_MAX + BOUND_CHUNK_BYTES ||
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
    else
        *backoff = (struct direct_backoff){0};
    (void)close(fd);
    if (got == (ssize_t)row->length && checksum_bytes(buf_slice(row)) == place->checksum)
        return row;
    buf_unref(row);
    return NULL;
}

bool direct_read(struct direct_backoff *backoff, struct wire_message *offer,
                 struct wire_message *ret_again)
{
    struct wire_chunk *chunk = &offer->u.chunk;
    struct buf *row = read_row(backoff, &chunk->place);
    if (row == NULL) {
        *ret_again = (struct wire_message){.type = WIRE_CHUNK_GET};
        ret_again->u.chunk_get = (struct wire_chunk_get){.request = chunk->request,
                                                         .chain = chunk->place.chain,
                                                         .upload = chunk->place.upload,
                                                         .index = chunk->index};
        return false;
    }
    chunk->checksum = bytes_get_u64(row->data);
    buf_unref(offer->payload);
    size_t header_bytes = wire_chunk_header_bytes(buf_slice(row));
    offer->payload = buf_view(row, header_bytes, row->length - header_bytes);
    buf_unref(row);
    return true;
}
