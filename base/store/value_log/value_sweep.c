#include "base/store/value_log/value_sweep.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/value_log/value_log_internal.h"
#include "base/system/device_read.h"
#include "base/system/disk_read.h"
#include "base/system/failed_reads.h"

/* Bounds the buffer if a length is corrupt. A larger record is left to the walk. */
enum { RECORD_BYTES_MAX = 16 << 20 };

struct coverage {
    uint64_t end;  /* the values that end by this offset are covered */
    bool is_final; /* a value was not covered: that the file grows proves nothing any more */
};

struct value_sweep {
    struct value_log *log;
    value_sweep_check_fn *check;
    struct value_sweep_state state;

    uint64_t *ids; /* the segments that are left to read; the next one is last */
    size_t id_count;
    uint64_t offset; /* that segment is verified up to here */
    uint8_t *buffer; /* starts with the `held` bytes that were read beyond `offset` */
    size_t held;
    size_t capacity;

    bool has_mended;
    struct map covered; /* segment -> struct coverage */
};

static int compare_descending(const void *a, const void *b)
{
    uint64_t one = *(const uint64_t *)a;
    uint64_t other = *(const uint64_t *)b;
    return (one < other) - (one > other);
}

static bool list_segments(struct value_sweep *sweep)
{
    DIR *directory = opendir(sweep->log->directory);
    if (directory == NULL)
        return false;
    size_t capacity = 0;
    for (;;) {
        errno = 0;
        const struct dirent *entry = readdir(directory);
        uint64_t id = 0;
        if (entry == NULL)
            break;
        if (!segment_number(entry->d_name, &id) || id < sweep->state.next || id >= sweep->state.end)
            continue;
        if (sweep->id_count == capacity) {
            capacity = 2 * capacity + 64;
            sweep->ids = mem_realloc(sweep->ids, capacity * sizeof *sweep->ids);
        }
        sweep->ids[sweep->id_count++] = id;
    }
    bool is_complete = errno == 0;
    (void)closedir(directory);
    if (sweep->id_count > 0)
        qsort(sweep->ids, sweep->id_count, sizeof *sweep->ids, compare_descending);
    return is_complete;
}

struct value_sweep *value_sweep_new(struct value_log *log, const struct value_sweep_state *state,
                                    value_sweep_check_fn *check)
{
    struct value_sweep *sweep = mem_calloc(1, sizeof *sweep);
    sweep->log = log;
    sweep->check = check;
    sweep->state = *state;
    map_init(&sweep->covered);
    if (state->end == 0)
        sweep->state.end = UINT64_MAX;
    if (!list_segments(sweep))
        sweep->id_count = 0; /* what is left is not covered */
    else if (state->end == 0 && sweep->id_count > 0)
        sweep->state.end = sweep->ids[0] + 1;
    return sweep;
}

void value_sweep_free(struct value_sweep *sweep)
{
    if (sweep == NULL)
        return;
    size_t cursor = 0;
    for (void *coverage; (coverage = map_next(&sweep->covered, &cursor, NULL)) != NULL;)
        mem_free(coverage);
    map_release(&sweep->covered);
    mem_free(sweep->buffer);
    mem_free(sweep->ids);
    mem_free(sweep);
}

bool value_sweep_is_done(const struct value_sweep *sweep)
{
    return sweep->id_count == 0 || sweep->state.suspect_count == VALUE_SWEEP_SUSPECTS;
}

const struct value_sweep_state *value_sweep_state(const struct value_sweep *sweep)
{
    return &sweep->state;
}

/* ---- reading ---- */

/* Adds to the buffer. Returns as pread; a segment that was removed has ended. The file is open only
 * meanwhile, because a paused sweep would otherwise hold its space. */
static ssize_t read_more(struct value_sweep *sweep, uint64_t id, size_t bytes)
{
    char path[SEGMENT_PATH_BYTES];
    if (sweep->held + bytes > sweep->capacity) {
        sweep->capacity = sweep->held + bytes;
        sweep->buffer = mem_realloc(sweep->buffer, sweep->capacity);
    }
    size_t got = 0;
    enum err err = device_read(segment_path(sweep->log, id, path), sweep->offset + sweep->held,
                               bytes, sweep->buffer + sweep->held, &got);
    sweep->held = err == ERR_NOT_FOUND ? 0 : sweep->held + got;
    return got > 0 || err == ERR_OK || err == ERR_NOT_FOUND ? (ssize_t)got : -1;
}

/* Consumes the complete records in the buffer. False: the one at `offset` is not intact. */
static bool verify_records(struct value_sweep *sweep, uint64_t id)
{
    const uint8_t *record = sweep->buffer;
    while (sweep->held >= RECORD_HEADER_BYTES) {
        struct record_header header;
        if (!record_header_decode(record, &header))
            return false;
        uint64_t bytes = value_log_record_bytes(header.key_length, header.value_length);
        if (header.segment != id || header.offset != sweep->offset || bytes > RECORD_BYTES_MAX)
            return false;
        if (bytes > sweep->held)
            break;
        struct slice key = slice_of(record + RECORD_HEADER_BYTES, header.key_length);
        struct slice value = slice_of(key.data + key.length, header.value_length);
        if (!record_header_is_whole(record, key) || checksum_bytes(value) != header.checksum ||
            !sweep->check(header.family, value))
            return false;
        record += bytes;
        sweep->held -= bytes;
        sweep->offset += bytes;
    }
    memmove(sweep->buffer, record, sweep->held);
    return true;
}

uint64_t value_sweep_step(struct value_sweep *sweep, size_t bytes_max)
{
    PRE(!value_sweep_is_done(sweep) && bytes_max > 0);
    struct value_sweep_state *state = &sweep->state;
    uint64_t id = sweep->ids[sweep->id_count - 1];
    uint64_t before = sweep->offset;
    ssize_t got = read_more(sweep, id, bytes_max);
    bool has_more = got > 0 && verify_records(sweep, id);
    uint64_t verified = sweep->offset - before;
    if (has_more)
        return verified;
    if (got != 0 || sweep->held > 0)
        state->suspects[state->suspect_count++] =
            (struct value_sweep_suspect){.segment = id, .offset = sweep->offset};
    state->next = id + 1;
    sweep->id_count--;
    sweep->offset = 0;
    sweep->held = 0;
    return verified;
}

/* ---- what it covers ---- */

/* A file that is intact in itself may be too short, or come from another store. So its size counts,
 * and one value is read through its pointer. */
static uint64_t covered_end(struct value_sweep *sweep, const struct value_pointer *sample,
                            size_t key_length)
{
    const struct value_sweep_state *state = &sweep->state;
    char path[SEGMENT_PATH_BYTES];
    struct stat file;
    if (stat(segment_path(sweep->log, sample->segment, path), &file) != 0)
        return 0;
    uint64_t end = (uint64_t)file.st_size;
    for (uint32_t i = 0; i < state->suspect_count; i++)
        if (state->suspects[i].segment == sample->segment && state->suspects[i].offset < end)
            end = state->suspects[i].offset;
    uint8_t *value = mem_alloc(sample->length);
    enum err err = value_log_read(sweep->log, sample, key_length, value);
    mem_free(value);
    return err == ERR_OK ? end : 0;
}

bool value_sweep_covers(struct value_sweep *sweep, const struct value_pointer *pointer,
                        size_t key_length)
{
    if (pointer->segment >= sweep->state.next && pointer->segment < sweep->state.end)
        return false;
    struct coverage *coverage = map_get(&sweep->covered, pointer->segment);
    if (coverage == NULL) {
        coverage = mem_calloc(1, sizeof *coverage);
        (void)map_put(&sweep->covered, pointer->segment, coverage);
    }
    uint64_t end = pointer->offset + value_log_record_bytes(key_length, pointer->length);
    if (end > coverage->end && !coverage->is_final) { /* the collector's segment grows */
        uint64_t measured = covered_end(sweep, pointer, key_length);
        coverage->is_final = end > measured;
        if (measured > coverage->end)
            coverage->end = measured;
    }
    return end <= coverage->end;
}

/* ---- what it does not cover ---- */

static bool is_on_device(const char *path, uint64_t offset, struct slice record)
{
    uint8_t *stored = mem_alloc(record.length);
    size_t got = 0;
    bool is_equal = device_read(path, offset, record.length, stored, &got) == ERR_OK &&
                    slice_equal(slice_of(stored, got), record);
    mem_free(stored);
    return is_equal;
}

/* In place: these are the bytes that were written there, so no crash and no reader is harmed. */
static bool write_back(const char *path, uint64_t offset, struct slice record)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    failed_reads_forget(fd, offset, record.length);
    bool is_intact =
        pwrite(fd, record.data, record.length, (off_t)offset) == (ssize_t)record.length &&
        fdatasync(fd) == 0 && is_on_device(path, offset, record);
    if (!is_intact)
        disk_read_forget(fd, offset, record.length);
    close(fd);
    return is_intact;
}

bool value_sweep_confirm(struct value_sweep *sweep, unsigned family, struct slice key,
                         const struct value_pointer *pointer, const uint8_t *value)
{
    char path[SEGMENT_PATH_BYTES];
    struct buf *record = buf_new(value_log_record_bytes(key.length, pointer->length));
    const struct record_header header = {.family = family,
                                         .key_length = (uint32_t)key.length,
                                         .value_length = pointer->length,
                                         .segment = pointer->segment,
                                         .offset = pointer->offset,
                                         .checksum = pointer->checksum};
    record_header_encode(&header, key, record->data);
    memcpy(record->data + RECORD_HEADER_BYTES, key.data, key.length);
    memcpy(record->data + RECORD_HEADER_BYTES + key.length, value, pointer->length);
    bool was_intact = is_on_device(segment_path(sweep->log, pointer->segment, path),
                                   pointer->offset, buf_slice(record));
    bool is_mended = !was_intact && write_back(path, pointer->offset, buf_slice(record));
    sweep->has_mended = sweep->has_mended || is_mended;
    buf_unref(record);
    return was_intact || is_mended;
}

bool value_sweep_has_mended(const struct value_sweep *sweep)
{
    return sweep->has_mended;
}
