/* Reading a segment's records in order: small ones many at a time, of large ones only the header.
 */
#include <stdlib.h>

#include "base/buf.h"
#include "base/store/value_log/value_log_internal.h"

enum { HEADER_READ_BYTES = 512, READ_AHEAD_BYTES = 1 << 20, SMALL_RECORD_BYTES = 128 << 10 };

void segment_walk_begin(struct segment_walk *walk, struct segment *segment, uint64_t offset)
{
    *walk = (struct segment_walk){.segment = segment,
                                  .offset = offset,
                                  .window = walk->window,
                                  .window_capacity = walk->window_capacity};
}

static enum err fill_window(struct value_log *log, struct segment_walk *walk, uint64_t offset,
                            size_t bytes)
{
    if (bytes > walk->window_capacity) {
        mem_free(walk->window);
        walk->window = mem_alloc(bytes);
        walk->window_capacity = bytes;
    }
    enum err err = segment_read(log, walk->segment->id, offset, walk->window, bytes);
    walk->window_offset = offset;
    walk->window_bytes = err == ERR_OK ? bytes : 0;
    return err;
}

/* *ret_at points to so many bytes of the segment, until the next call. */
static enum err fetch(struct value_log *log, struct segment_walk *walk, uint64_t offset,
                      size_t bytes, const uint8_t **ret_at)
{
    uint64_t left = walk->segment->bytes - offset;
    if (bytes > left)
        return ERR_CORRUPT;
    if (offset < walk->window_offset || offset + bytes > walk->window_offset + walk->window_bytes) {
        size_t ahead = walk->reads_ahead ? READ_AHEAD_BYTES : HEADER_READ_BYTES;
        ahead = ahead < left ? ahead : (size_t)left;
        enum err err = fill_window(log, walk, offset, ahead > bytes ? ahead : bytes);
        if (err == ERR_CORRUPT && ahead > bytes) { /* the bad sector may be another record's */
            walk->has_bad_sector = true;
            err = fill_window(log, walk, offset, bytes);
        }
        if (err != ERR_OK)
            return err;
    }
    *ret_at = walk->window + (offset - walk->window_offset);
    return ERR_OK;
}

enum err segment_walk_next(struct value_log *log, struct segment_walk *walk,
                           struct value_log_record *ret_record)
{
    if (walk->offset >= walk->segment->bytes)
        return ERR_NOT_FOUND;
    const uint8_t *at = NULL;
    struct record_header header;
    enum err err = fetch(log, walk, walk->offset, RECORD_HEADER_BYTES, &at);
    if (err != ERR_OK)
        return err;
    if (!record_header_decode(at, &header) || header.segment != walk->segment->id ||
        header.offset != walk->offset)
        return ERR_CORRUPT;
    uint64_t bytes = value_log_record_bytes(header.key_length, header.value_length);
    if (bytes > walk->segment->bytes - walk->offset)
        return ERR_CORRUPT;
    err = fetch(log, walk, walk->offset, (size_t)RECORD_HEADER_BYTES + header.key_length, &at);
    if (err != ERR_OK)
        return err;
    struct slice key = slice_of(at + RECORD_HEADER_BYTES, header.key_length);
    if (!record_header_is_whole(at, key))
        return ERR_CORRUPT;
    walk->offset += bytes;
    walk->reads_ahead = bytes < SMALL_RECORD_BYTES && !walk->has_bad_sector;
    *ret_record = (struct value_log_record){
        .pointer = {.segment = header.segment,
                    .offset = header.offset,
                    .length = header.value_length,
                    .checksum = header.checksum},
        .family = header.family,
        .key = key,
    };
    return ERR_OK;
}

/* The window may move, and the key with it. What is read again is verified again. */
enum err segment_walk_read(struct value_log *log, struct segment_walk *walk,
                           struct value_log_record *record, struct slice *ret_value)
{
    const struct value_pointer *pointer = &record->pointer;
    const uint8_t *at = NULL;
    enum err err = fetch(log, walk, pointer->offset,
                         value_log_record_bytes(record->key.length, pointer->length), &at);
    if (err != ERR_OK)
        return err;
    record->key.data = at + RECORD_HEADER_BYTES;
    *ret_value = slice_of(record->key.data + record->key.length, pointer->length);
    return record_header_is_whole(at, record->key) &&
                   checksum_bytes(*ret_value) == pointer->checksum
               ? ERR_OK
               : ERR_CORRUPT;
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

enum err value_log_visit(struct value_log *log,
                         enum err (*visit)(void *context, const struct value_log_record *record),
                         void *context)
{
    uint64_t *ids = mem_calloc(log->segments.count + 1, sizeof *ids);
    size_t count = 0;
    for (size_t cursor = 0; map_next(&log->segments, &cursor, &ids[count]) != NULL;)
        count++;
    qsort(ids, count, sizeof *ids, compare_ids);
    struct segment_walk walk = {0};
    enum err err = ERR_OK;
    for (size_t i = 0; i < count && err == ERR_OK; i++) {
        struct value_log_record record;
        enum err walk_err = ERR_OK;
        segment_walk_begin(&walk, map_get(&log->segments, ids[i]), 0);
        while (err == ERR_OK && (walk_err = segment_walk_next(log, &walk, &record)) == ERR_OK)
            err = visit(context, &record);
        if (err == ERR_OK && walk_err != ERR_NOT_FOUND && walk_err != ERR_CORRUPT)
            err = walk_err;
    }
    mem_free(walk.window);
    mem_free(ids);
    return err;
}
