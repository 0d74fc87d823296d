/* Record headers and file names of the journal. Only for base/store/journal. */
#ifndef CATENA_BASE_STORE_JOURNAL_FORMAT_H
#define CATENA_BASE_STORE_JOURNAL_FORMAT_H

#include "base/store/journal/journal.h"

enum {
    JOURNAL_HEADER_BYTES = 72,
    JOURNAL_ALIGNMENT = 8,
    JOURNAL_NAME_DIGITS = 16,
    JOURNAL_PATH_BYTES = 4096,
};

#define JOURNAL_SYNCED_ATTRIBUTE "user.catena.synced" /* u64, big-endian */

enum journal_kind { JOURNAL_BEGIN = 1, JOURNAL_GROUP = 2, JOURNAL_MARK = 3, JOURNAL_SEAL = 4 };

struct journal_header {
    enum journal_kind kind;
    uint64_t segment;
    uint64_t offset;
    uint64_t sequence;
    uint64_t synced;
    uint64_t oldest;
    uint64_t length;
    uint64_t checksum;
};

/* Where the record begins that follows so many bytes. */
static inline uint64_t journal_aligned(uint64_t offset)
{
    return (offset + JOURNAL_ALIGNMENT - 1) / JOURNAL_ALIGNMENT * JOURNAL_ALIGNMENT;
}

void journal_header_encode(const struct journal_header *header, uint8_t *out);
/* False: no whole header of a known kind lies there that was written for this place. */
bool journal_header_at(struct slice file, uint64_t segment, size_t offset,
                       struct journal_header *ret_header);
/* The same, and its body is intact too. */
bool journal_record_at(struct slice file, uint64_t segment, size_t offset,
                       struct journal_header *ret_header);

const char *journal_path(const char *directory, uint64_t segment, char path[JOURNAL_PATH_BYTES]);
/* The file that the next segment is written to. */
const char *journal_spare_path(const char *directory, char path[JOURNAL_PATH_BYTES]);
/* The segments that are there, ascending; the caller frees them with mem_free. */
enum err journal_list(const char *directory, uint64_t **ret_segments, size_t *ret_count);

#endif
