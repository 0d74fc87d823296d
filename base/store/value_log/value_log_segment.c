/* The format of a segment, and its file: made, sorted by its live bytes, removed. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/space/kv_space.h"
#include "base/store/value_log/value_log_internal.h"
#include "base/system/file.h"
#include "base/text.h"

/* Offsets in a header; big-endian. The checksum covers what is before it and the key. */
enum {
    AT_MAGIC = 0,
    AT_FAMILY = 4,
    AT_KEY_LENGTH = 8,
    AT_VALUE_LENGTH = 12,
    AT_SEGMENT = 16,
    AT_OFFSET = 24,
    AT_VALUE_CHECKSUM = 32,
    AT_CHECKSUM = 40,
};

#define RECORD_MAGIC 0x43564c31u /* "CVL1" */

_Static_assert(AT_CHECKSUM + 8 == RECORD_HEADER_BYTES, "the header ends with its checksum");

static uint64_t header_checksum(const uint8_t *header, struct slice key)
{
    return hash_bytes(slice_of(header, AT_CHECKSUM), hash_bytes(key, 0));
}

void record_header_encode(const struct record_header *header, struct slice key, uint8_t *out)
{
    bytes_put_u32(out + AT_MAGIC, RECORD_MAGIC);
    bytes_put_u32(out + AT_FAMILY, header->family);
    bytes_put_u32(out + AT_KEY_LENGTH, header->key_length);
    bytes_put_u32(out + AT_VALUE_LENGTH, header->value_length);
    bytes_put_u64(out + AT_SEGMENT, header->segment);
    bytes_put_u64(out + AT_OFFSET, header->offset);
    bytes_put_u64(out + AT_VALUE_CHECKSUM, header->checksum);
    bytes_put_u64(out + AT_CHECKSUM, header_checksum(out, key));
}

bool record_header_decode(const uint8_t *in, struct record_header *ret_header)
{
    if (bytes_get_u32(in + AT_MAGIC) != RECORD_MAGIC)
        return false;
    *ret_header = (struct record_header){
        .family = bytes_get_u32(in + AT_FAMILY),
        .key_length = bytes_get_u32(in + AT_KEY_LENGTH),
        .value_length = bytes_get_u32(in + AT_VALUE_LENGTH),
        .segment = bytes_get_u64(in + AT_SEGMENT),
        .offset = bytes_get_u64(in + AT_OFFSET),
        .checksum = bytes_get_u64(in + AT_VALUE_CHECKSUM),
    };
    return true;
}

bool record_header_is_whole(const uint8_t *in, struct slice key)
{
    return bytes_get_u64(in + AT_CHECKSUM) == header_checksum(in, key);
}

/* ---- the file ---- */

char *value_log_segment_path(const char *directory, uint64_t id, char path[PATH_MAX])
{
    return text_format(path, SEGMENT_PATH_BYTES, "%s/%0*llu.seg", directory, SEGMENT_NAME_DIGITS,
                       (unsigned long long)id);
}

char *segment_path(const struct value_log *log, uint64_t id, char *path)
{
    return value_log_segment_path(log->directory, id, path);
}

/* ERR_NO_SPACE, ERR_SHORTAGE; whatever else keeps a file from being made is the disk. */
static enum err err_of_making(const struct value_log *log, int number)
{
    enum err err = err_of_errno(number);
    if (err == ERR_NO_SPACE)
        kv_space_refused(log->directory);
    return err == ERR_NO_SPACE || err == ERR_SHORTAGE ? err : ERR_DISK_LOST;
}

enum err segment_create(struct value_log *log, uint64_t bytes, uint64_t id, int *ret_fd)
{
    char path[SEGMENT_PATH_BYTES];
    int fd = files_open_patiently(log, segment_path(log, id, path), O_RDWR | O_CREAT | O_EXCL);
    if (fd < 0)
        return err_of_making(log, errno);
    kv_space_preallocate(log->directory, fd, bytes);
    if (fsync(log->directory_fd) != 0) {
        enum err err = err_of_making(log, errno);
        close(fd);
        (void)unlink(path); /* the next attempt makes it again */
        return err;
    }
    files_keep_spare(log);
    *ret_fd = fd;
    return ERR_OK;
}

struct segment *segment_new(struct value_log *log, uint64_t id)
{
    struct segment *segment = mem_calloc(1, sizeof *segment);
    segment->id = id;
    segment->state = SEGMENT_SEALED;
    list_init(&segment->node);
    (void)map_put(&log->segments, id, segment);
    log->segment_count++;
    return segment;
}

static uint16_t rank_of(const struct segment *segment)
{
    if (segment->live_bytes == 0)
        return VALUE_LOG_SHARE_MAX;
    if (segment->live_bytes >= segment->bytes)
        return 0;
    return (uint16_t)((segment->bytes - segment->live_bytes) * VALUE_LOG_SHARE_MAX /
                      segment->bytes);
}

static void offer_as_largest(struct value_log *log, struct segment *segment)
{
    if (log->largest == NULL || segment->bytes > log->largest->bytes)
        log->largest = segment;
}

static void find_largest(struct value_log *log)
{
    log->largest = NULL;
    for (unsigned rank = 0; rank < ARRAY_COUNT(log->ranks); rank++)
        LIST_FOREACH (node, &log->ranks[rank])
            offer_as_largest(log, CONTAINER_OF(node, struct segment, node));
}

void segment_settle(struct value_log *log, struct segment *segment)
{
    if (segment->state != SEGMENT_SEALED)
        return;
    list_remove(&segment->node);
    bool is_pinned = segment->is_pinned && segment->live_bytes > 0;
    log->pinned_bytes -= segment->pinned_bytes;
    segment->pinned_bytes = is_pinned && segment->live_bytes < segment->bytes
                                ? segment->bytes - segment->live_bytes
                                : 0;
    log->pinned_bytes += segment->pinned_bytes;
    bool is_dead = segment->live_bytes == 0 && !segment->is_unverified;
    if (is_dead) {
        if (log->collection.walk.segment == segment)
            log->collection.walk.segment = NULL;
        list_append(&log->dead, &segment->node);
        log->dying_bytes += segment->bytes;
        segment->state = SEGMENT_DEAD;
    }
    if (!is_dead && !segment->is_kept && !is_pinned) {
        /* Within a rank, the segment that has not changed for longest comes first. */
        list_append(&log->ranks[rank_of(segment)], &segment->node);
        offer_as_largest(log, segment);
    } else if (segment == log->largest) {
        find_largest(log);
    }
    log->largest_bytes = log->largest == NULL ? 0 : log->largest->bytes;
}

void value_log_note_links(struct value_log *log)
{
    char path[SEGMENT_PATH_BYTES];
    size_t cursor = 0;
    log->collection.walk.segment = NULL;
    for (struct segment *segment; (segment = map_next(&log->segments, &cursor, NULL)) != NULL;) {
        bool was_pinned = segment->is_pinned;
        segment->is_pinned = kv_files_is_shared(segment_path(log, segment->id, path));
        if (segment->is_pinned != was_pinned)
            segment_settle(log, segment);
    }
}

void segment_cut(struct value_log *log, struct segment *segment, uint64_t bytes)
{
    char path[SEGMENT_PATH_BYTES];
    if (bytes < segment->bytes && !kv_files_is_shared(segment_path(log, segment->id, path)))
        (void)!truncate(path, (off_t)bytes);
    segment->bytes = bytes;
}

void segment_unlink(struct value_log *log, struct segment *segment)
{
    INVARIANT(segment->live_bytes == 0 && !segment->is_unverified);
    char path[SEGMENT_PATH_BYTES];
    files_forget(log, segment->id);
    /* Left behind by a failure: the next start finds that no row names it. */
    (void)unlink(segment_path(log, segment->id, path));
    list_remove(&segment->node);
    (void)map_remove(&log->segments, segment->id);
    log->total_bytes -= segment->bytes;
    log->segment_count--;
    if (log->on_unlink != NULL)
        log->on_unlink(log->on_unlink_context, segment->id);
    mem_free(segment);
    log->unlinked++;
}
