/* What the writing thread does: records, syncs, and the end of segments. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/space/kv_space.h"
#include "base/store/value_log/value_log_internal.h"
#include "base/system/clock.h"
#include "base/system/file.h"

enum { PIECES_MAX = 8, OWN_PIECES = 2 };
enum { BUFFER_BYTES = 256 << 10, BUFFERED_RECORD_BYTES_MAX = 32 << 10 };
/* Of one call of value_log_unlink, so that writes do not wait long for it. */
enum { UNLINK_FILES_MAX = 64, UNLINK_BYTES_MAX = 512 << 20 };

static enum err latch(struct value_log *log)
{
    log->latched = ERR_DISK_LOST;
    return ERR_DISK_LOST;
}

uint64_t value_log_record_bytes(size_t key_length, uint32_t value_length)
{
    return RECORD_HEADER_BYTES + (uint64_t)key_length + value_length;
}

/* ---- writing to the file ---- */

static void skip(struct iovec **pieces, int *count, size_t written)
{
    while (*count > 0 && written >= (*pieces)->iov_len) {
        written -= (*pieces)->iov_len;
        (*pieces)++;
        (*count)--;
    }
    if (*count > 0) {
        (*pieces)->iov_base = (uint8_t *)(*pieces)->iov_base + written;
        (*pieces)->iov_len -= written;
    }
}

static uint64_t checksum_pieces(const struct slice *pieces, unsigned count)
{
    if (count == 1)
        return checksum_bytes(pieces[0]);
    struct checksum_stream *stream = checksum_stream_new();
    for (unsigned i = 0; i < count; i++)
        checksum_stream_update(stream, pieces[i]);
    uint64_t checksum = checksum_stream_value(stream);
    checksum_stream_free(stream);
    return checksum;
}

static struct iovec iovec_of(struct slice bytes)
{
    return (struct iovec){.iov_base = (void *)(uintptr_t)bytes.data, .iov_len = bytes.length};
}

static enum err write_pieces(struct value_log *log, struct stream *stream, uint64_t offset,
                             struct iovec *pieces, int count)
{
    skip(&pieces, &count, 0);
    while (count > 0) {
        ssize_t written = log->system.pwritev(stream->fd, pieces, count, (off_t)offset);
        if (written < 0 && errno == EINTR)
            continue;
        /* Half a record stays behind the end: the next one is written over it. */
        if (written < 0 && err_of_errno(errno) == ERR_NO_SPACE) {
            kv_space_refused(log->directory);
            return ERR_NO_SPACE;
        }
        if (written <= 0)
            return latch(log);
        offset += (uint64_t)written;
        skip(&pieces, &count, (size_t)written);
    }
    /* The disk starts now, while the next records are being copied; the sync makes the promise.
     * The last page is left out: the next record changes it, and writing it twice costs a seek. */
    offset -= offset % BUFFER_BYTES;
    if (offset > stream->started_bytes) {
        (void)sync_file_range(stream->fd, (off_t)stream->started_bytes,
                              (off_t)(offset - stream->started_bytes), SYNC_FILE_RANGE_WRITE);
        stream->started_bytes = offset;
    }
    return ERR_OK;
}

static void cut_back(struct value_log *log, struct stream *stream, uint64_t bytes)
{
    log->total_bytes -= stream->segment->bytes - bytes;
    stream->segment->bytes = bytes;
}

static enum err write_buffer(struct value_log *log, struct stream *stream)
{
    if (stream->buffered_bytes == 0)
        return ERR_OK;
    uint64_t offset = stream->segment->bytes - stream->buffered_bytes;
    struct iovec piece = iovec_of(slice_of(stream->buffer, stream->buffered_bytes));
    stream->buffered_bytes = 0;
    enum err err = write_pieces(log, stream, offset, &piece, 1);
    if (err != ERR_OK)
        cut_back(log, stream, offset);
    return err;
}

static enum err write_record(struct value_log *log, struct stream *stream, struct iovec *pieces,
                             int count, uint64_t bytes)
{
    bool is_buffered = log->is_buffered && bytes <= BUFFERED_RECORD_BYTES_MAX;
    if (!is_buffered || stream->buffered_bytes + bytes > BUFFER_BYTES) {
        enum err err = write_buffer(log, stream);
        if (err != ERR_OK)
            return err;
    }
    if (!is_buffered)
        return write_pieces(log, stream, stream->segment->bytes, pieces, count);
    if (stream->buffer == NULL)
        stream->buffer = mem_alloc(BUFFER_BYTES);
    for (int i = 0; i < count; i++) {
        if (pieces[i].iov_len > 0)
            memcpy(stream->buffer + stream->buffered_bytes, pieces[i].iov_base, pieces[i].iov_len);
        stream->buffered_bytes += pieces[i].iov_len;
    }
    return ERR_OK;
}

/* ---- syncs; segments begin and end ---- */

static void end_segment(struct value_log *log, struct stream *stream)
{
    /* The reserved space that was not needed; a failure costs space only. */
    (void)!ftruncate(stream->fd, (off_t)stream->segment->bytes);
    close(stream->fd);
    stream->segment->state = SEGMENT_FRESH;
    list_append(&log->fresh, &stream->segment->node);
    *stream = (struct stream){.buffer = stream->buffer};
}

/* The kernel keeps pages that a range has only a part of, so the next record finds the last one. */
static void drop_cold(struct stream *stream)
{
    for (unsigned i = 0; i < stream->cold_count; i++)
        (void)posix_fadvise(stream->fd, (off_t)stream->cold[i].begin,
                            (off_t)(stream->cold[i].end - stream->cold[i].begin),
                            POSIX_FADV_DONTNEED);
    stream->cold_count = 0;
}

static enum err sync_stream(struct value_log *log, struct stream *stream)
{
    if (stream->segment == NULL || stream->segment->bytes == stream->synced_bytes)
        return ERR_OK;
    enum err err = write_buffer(log, stream);
    if (err != ERR_OK)
        return err;
    uint64_t begun_us = clock_monotonic_us();
    if (log->system.fdatasync(stream->fd) == 0) {
        disk_meter_add(disk_meter_own(), begun_us, clock_monotonic_us(),
                       stream->segment->bytes - stream->synced_bytes);
        stream->synced_bytes = stream->started_bytes = stream->segment->bytes;
        drop_cold(stream);
        return ERR_OK;
    }
    if (err_of_errno(errno) != ERR_NO_SPACE)
        return latch(log);
    kv_space_refused(log->directory);
    /* The kernel may have dropped what it found no room for, and would call the next sync good:
     * what came after the last one is void, and nothing is written in its place. */
    cut_back(log, stream, stream->synced_bytes);
    end_segment(log, stream);
    return ERR_NO_SPACE;
}

enum err value_log_sync(struct value_log *log)
{
    enum err err = log->latched;
    for (unsigned i = 0; i < STREAM_COUNT && err == ERR_OK; i++)
        err = sync_stream(log, &log->streams[i]);
    return err;
}

enum err stream_seal(struct value_log *log, struct stream *stream)
{
    enum err err = sync_stream(log, stream);
    if (err == ERR_OK)
        end_segment(log, stream);
    return err;
}

static enum err make_room(struct value_log *log, struct stream *stream, uint64_t record_bytes)
{
    /* Repairs must not go to the file that has vanished. */
    if (stream->segment != NULL && stream->segment->bytes > 0 &&
        (stream->segment->bytes + record_bytes > log->segment_bytes ||
         stream->segment->id == log->unopened_id)) {
        enum err err = stream_seal(log, stream);
        if (err != ERR_OK)
            return err;
    }
    if (stream->segment != NULL)
        return ERR_OK;
    uint64_t bytes = record_bytes > log->segment_bytes ? record_bytes : log->segment_bytes;
    /* Old values are synced seldom, so reserved space would gain nothing. */
    bool is_old = stream == &log->streams[STREAM_OLD];
    enum err err = segment_create(log, is_old ? 0 : bytes, log->next_id, &stream->fd);
    if (err != ERR_OK)
        return err == ERR_DISK_LOST ? latch(log) : err;
    stream->segment = segment_new(log, log->next_id++);
    stream->segment->state = SEGMENT_CURRENT;
    return ERR_OK;
}

/* ---- records ---- */

static enum err append(struct value_log *log, struct stream *stream, unsigned family,
                       struct slice key, const struct slice *pieces, unsigned count,
                       struct value_pointer *ret_pointer)
{
    PRE(count <= PIECES_MAX - OWN_PIECES);
    if (log->latched != ERR_OK)
        return log->latched;
    uint64_t length = 0;
    for (unsigned i = 0; i < count; i++)
        length += pieces[i].length;
    PRE(length <= UINT32_MAX && key.length <= UINT32_MAX);
    uint64_t bytes = value_log_record_bytes(key.length, (uint32_t)length);
    enum err err = make_room(log, stream, bytes);
    if (err != ERR_OK)
        return err;
    const struct record_header header = {
        .family = family,
        .key_length = (uint32_t)key.length,
        .value_length = (uint32_t)length,
        .segment = stream->segment->id,
        .offset = stream->segment->bytes,
        .checksum = checksum_pieces(pieces, count),
    };
    uint8_t encoded[RECORD_HEADER_BYTES];
    record_header_encode(&header, key, encoded);
    struct iovec parts[PIECES_MAX] = {iovec_of(slice_of(encoded, sizeof encoded)), iovec_of(key)};
    for (unsigned i = 0; i < count; i++)
        parts[OWN_PIECES + i] = iovec_of(pieces[i]);
    err = write_record(log, stream, parts, OWN_PIECES + (int)count, bytes);
    if (err != ERR_OK)
        return err;
    stream->segment->bytes += bytes;
    log->total_bytes += bytes;
    *ret_pointer = (struct value_pointer){
        .segment = header.segment,
        .offset = header.offset,
        .length = header.value_length,
        .checksum = header.checksum,
    };
    return ERR_OK;
}

enum err value_log_append(struct value_log *log, unsigned family, struct slice key,
                          const struct slice *pieces, unsigned count,
                          struct value_pointer *ret_pointer)
{
    return append(log, &log->streams[STREAM_NEW], family, key, pieces, count, ret_pointer);
}

enum err value_log_append_old(struct value_log *log, unsigned family, struct slice key,
                              const struct slice *pieces, unsigned count,
                              struct value_pointer *ret_pointer)
{
    return append(log, &log->streams[STREAM_OLD], family, key, pieces, count, ret_pointer);
}

void value_log_note_cold(struct value_log *log, const struct value_pointer *pointer)
{
    struct stream *stream = &log->streams[STREAM_NEW];
    if (stream->segment == NULL || stream->segment->id != pointer->segment)
        stream = &log->streams[STREAM_OLD];
    PRE(stream->segment != NULL && stream->segment->id == pointer->segment);
    if (stream->cold_count > 0 && stream->cold[stream->cold_count - 1].end == pointer->offset)
        stream->cold[stream->cold_count - 1].end = stream->segment->bytes;
    else if (stream->cold_count < COLD_RANGES_MAX) /* else it stays, as any other */
        stream->cold[stream->cold_count++] =
            (struct cold_range){.begin = pointer->offset, .end = stream->segment->bytes};
}

/* ---- what rows name ---- */

void value_log_live(struct value_log *log, uint64_t id, int64_t bytes)
{
    struct segment *segment = map_get(&log->segments, id);
    if (segment == NULL)
        return; /* a row whose segment was lost */
    if (bytes < 0 && segment->live_bytes < (uint64_t)-bytes) {
        INVARIANT(segment->is_unverified);
        log->has_wrong_count = true;
        bytes = -(int64_t)segment->live_bytes;
    }
    segment->live_bytes += (uint64_t)bytes;
    log->live_bytes += (uint64_t)bytes;
    if (bytes < 0 && segment->live_bytes == 0)
        segment->is_kept = false; /* what could not be moved is gone */
    segment_settle(log, segment);
}

void value_log_counted(struct value_log *log)
{
    LIST_FOREACH_SAFE (node, &log->fresh) {
        struct segment *segment = CONTAINER_OF(node, struct segment, node);
        list_remove(node);
        segment->state = SEGMENT_SEALED;
        segment_settle(log, segment);
    }
}

void value_log_rows_durable(struct value_log *log)
{
    if (list_is_empty(&log->dead))
        return;
    uint64_t ticket = readers_last_ticket(log);
    LIST_FOREACH_SAFE (node, &log->dead) {
        struct segment *segment = CONTAINER_OF(node, struct segment, node);
        list_remove(node);
        list_append(&log->leaving, node);
        segment->state = SEGMENT_LEAVING;
        segment->ticket = ticket;
    }
}

void value_log_unlink(struct value_log *log)
{
    uint64_t bytes = 0;
    unsigned files = 0;
    LIST_FOREACH_SAFE (node, &log->leaving) { /* in the order of their tickets */
        struct segment *segment = CONTAINER_OF(node, struct segment, node);
        if (files++ == UNLINK_FILES_MAX || bytes >= UNLINK_BYTES_MAX ||
            readers_are_inside(log, segment->ticket))
            return;
        bytes += segment->bytes;
        log->dying_bytes -= segment->bytes;
        segment_unlink(log, segment);
    }
}

enum err value_log_seal_sparse(struct value_log *log, unsigned share, uint64_t bytes_min)
{
    enum err err = log->latched;
    for (unsigned i = 0; i < STREAM_COUNT && err == ERR_OK; i++) {
        const struct segment *segment = log->streams[i].segment;
        if (segment == NULL)
            continue;
        uint64_t garbage = segment->bytes - segment->live_bytes;
        if (share == 0 || (garbage >= bytes_min && garbage * share >= segment->bytes))
            err = stream_seal(log, &log->streams[i]);
    }
    if (err == ERR_OK)
        value_log_counted(log);
    return err;
}

enum err value_log_rest(struct value_log *log)
{
    return value_log_seal_sparse(log, 1, 1);
}

bool value_log_waits_for_rows(const struct value_log *log)
{
    return !list_is_empty(&log->dead);
}

bool value_log_waits(const struct value_log *log)
{
    return !list_is_empty(&log->dead) || !list_is_empty(&log->leaving);
}
