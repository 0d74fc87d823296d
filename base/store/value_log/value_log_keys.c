/* Walks the keys in the segment files. It shares nothing with the log's writer or its readers, so
 * it keeps no segment from being removed. */
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/kv.h"
#include "base/store/value_log/value_log_internal.h"

/* One read has the headers of many small records, or that of a large one. */
enum { WINDOW_BYTES = 16 << 10, STEP_READS = 64 };

static void list_segments(const struct value_log *log, struct kv_log_walk *walk)
{
    DIR *directory = opendir(log->directory);
    if (directory == NULL)
        return;
    size_t capacity = 0;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        uint64_t id = 0;
        if (!segment_number(entry->d_name, &id))
            continue;
        if (walk->count == capacity) {
            capacity = (2 * capacity) + 64;
            walk->segments = mem_realloc(walk->segments, capacity * sizeof *walk->segments);
        }
        walk->segments[walk->count++] = id;
    }
    (void)closedir(directory);
}

/* Visits the record that the bytes begin with, and returns its size. 0: it has no intact header. */
static uint64_t visit_record(const struct kv_log_walk *walk, struct slice bytes)
{
    struct record_header header;
    if (bytes.length < RECORD_HEADER_BYTES || !record_header_decode(bytes.data, &header) ||
        header.segment != walk->segments[walk->count - 1] || header.offset != walk->offset ||
        header.key_length > bytes.length - RECORD_HEADER_BYTES)
        return 0;
    struct slice key = slice_of(bytes.data + RECORD_HEADER_BYTES, header.key_length);
    if (!record_header_is_whole(bytes.data, key))
        return 0;
    walk->visit(walk->context, header.family, key);
    return value_log_record_bytes(header.key_length, header.value_length);
}

/* False: the segment has no further record, or its next header cannot be read. */
static bool visit_window(struct kv_log_walk *walk, int fd)
{
    uint8_t window[WINDOW_BYTES];
    uint64_t start = walk->offset;
    ssize_t got = pread(fd, window, sizeof window, (off_t)start);
    for (uint64_t at = 0; got > 0 && at < (uint64_t)got; at = walk->offset - start) {
        uint64_t bytes = visit_record(walk, slice_of(window + at, (size_t)got - at));
        if (bytes == 0)
            break;
        walk->offset += bytes;
    }
    return walk->offset > start;
}

bool value_log_walk_keys(const struct value_log *log, struct kv_log_walk *walk)
{
    if (!walk->has_begun)
        list_segments(log, walk);
    walk->has_begun = true;
    if (walk->count == 0)
        return false;
    char path[SEGMENT_PATH_BYTES];
    int fd = open(segment_path(log, walk->segments[walk->count - 1], path), O_RDONLY | O_CLOEXEC);
    bool has_more = fd >= 0;
    for (unsigned i = 0; has_more && i < STEP_READS; i++)
        has_more = visit_window(walk, fd);
    if (fd >= 0)
        (void)close(fd);
    if (!has_more) {
        walk->count--;
        walk->offset = 0;
    }
    return walk->count > 0;
}
