/* Walking through a segment whose space is mostly garbage. */
#include "base/buf.h"
#include "base/contract.h"
#include "base/store/value_log/value_log_internal.h"

/* Header and key are read together when the key is not longer than this. */
enum { KEY_BYTES_GUESSED = 208 };
/* With less room than so many segments, garbage is not left for later. */
enum { SPARE_SEGMENTS = 16 };

bool value_log_can_collect(const struct value_log *log)
{
    return log->collected != NULL || !list_is_empty(&log->sparse);
}

bool value_log_must_collect(const struct value_log *log)
{
    return value_log_can_collect(log) &&
           (log->total_bytes / 2 > log->live_bytes ||
            !value_log_has_space(log, SPARE_SEGMENTS * log->segment_bytes));
}

/* Moving its live bytes frees the most. */
static struct segment *find_emptiest(const struct value_log *log)
{
    struct segment *best = NULL;
    LIST_FOREACH (node, &log->sparse) {
        struct segment *segment = CONTAINER_OF(node, struct segment, node);
        if (best == NULL || segment->live_bytes * best->bytes < best->live_bytes * segment->bytes)
            best = segment;
    }
    return best;
}

void value_log_offer(struct value_log *log, unsigned share)
{
    if (value_log_can_collect(log))
        return;
    struct segment *best = NULL;
    size_t cursor = 0;
    for (struct segment *at; (at = map_next(&log->segments, &cursor, NULL)) != NULL;) {
        if (at->state != SEGMENT_SEALED || at->is_damaged ||
            at->live_bytes >= at->bytes - at->bytes / share)
            continue;
        if (best == NULL || at->live_bytes * best->bytes < best->live_bytes * at->bytes)
            best = at;
    }
    if (best == NULL)
        return;
    list_append(&log->sparse, &best->node);
    best->state = SEGMENT_SPARSE;
}

uint64_t value_log_collect_bytes(const struct value_log *log)
{
    const struct segment *next = log->collected != NULL ? log->collected : find_emptiest(log);
    return next == NULL ? 0 : next->live_bytes;
}

/* Walked through, or damaged: not offered again. It dies when its last row is moved. */
static void put_aside(struct value_log *log)
{
    struct segment *segment = log->collected;
    list_remove(&segment->node);
    segment->state = SEGMENT_SEALED;
    segment->is_damaged = true;
    log->collected = NULL;
}

static void key_room(struct value_log *log, size_t bytes)
{
    if (bytes <= log->key_capacity)
        return;
    log->key_bytes = mem_realloc(log->key_bytes, bytes);
    log->key_capacity = bytes;
}

/* Header and key at the walk's place into log->key_bytes; false: damaged. */
static bool read_header(struct value_log *log, struct record_header *ret_header)
{
    const struct segment *segment = log->collected;
    uint64_t left = segment->bytes - log->collected_offset;
    if (left < RECORD_HEADER_BYTES)
        return false;
    size_t guessed = RECORD_HEADER_BYTES + KEY_BYTES_GUESSED;
    if (guessed > left)
        guessed = (size_t)left;
    key_room(log, guessed);
    if (segment_read(log, segment->id, log->collected_offset, log->key_bytes, guessed) != ERR_OK ||
        !record_header_decode(log->key_bytes, ret_header))
        return false;
    uint64_t bytes = value_log_record_bytes(ret_header->key_length, ret_header->value_length);
    if (ret_header->segment != segment->id || ret_header->offset != log->collected_offset ||
        bytes > left)
        return false;
    size_t wanted = (size_t)RECORD_HEADER_BYTES + ret_header->key_length;
    if (wanted > guessed) {
        key_room(log, wanted);
        if (segment_read(log, segment->id, log->collected_offset, log->key_bytes, wanted) != ERR_OK)
            return false;
    }
    return record_header_is_whole(
        log->key_bytes, slice_of(log->key_bytes + RECORD_HEADER_BYTES, ret_header->key_length));
}

bool value_log_collect_next(struct value_log *log, struct value_log_record *ret_record)
{
    if (log->collected == NULL) {
        log->collected = find_emptiest(log);
        if (log->collected == NULL)
            return false;
        log->collected_offset = 0;
    }
    struct record_header header;
    if (log->collected_offset >= log->collected->bytes || !read_header(log, &header)) {
        put_aside(log);
        return false;
    }
    log->collected_offset += value_log_record_bytes(header.key_length, header.value_length);
    *ret_record = (struct value_log_record){
        .pointer = {.segment = header.segment,
                    .offset = header.offset,
                    .length = header.value_length,
                    .checksum = header.checksum},
        .family = header.family,
        .key = slice_of(log->key_bytes + RECORD_HEADER_BYTES, header.key_length),
    };
    return true;
}

void value_log_collect_back(struct value_log *log, const struct value_log_record *record)
{
    struct segment *segment = map_get(&log->segments, record->pointer.segment);
    INVARIANT(segment != NULL);
    if (segment->state == SEGMENT_SEALED) {
        segment->is_damaged = false;
        segment->state = SEGMENT_SPARSE;
        list_append(&log->sparse, &segment->node);
    }
    INVARIANT(segment->state == SEGMENT_SPARSE);
    log->collected = segment;
    log->collected_offset = record->pointer.offset;
}

void value_log_collect_damaged(struct value_log *log)
{
    if (log->collected != NULL)
        put_aside(log);
}

void value_log_collect_count(struct value_log *log, uint64_t bytes)
{
    log->collected_bytes += bytes;
}
