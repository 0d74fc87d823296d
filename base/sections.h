/* What is configured for a bucket is a list of sections (tools/shared/bucket_document.h): u8 1;
 * then for each, in the order of their numbers, u8 section, u32 length (big-endian), bytes.
 *
 * Here is what programs and masters share: how to walk over it, and the sections that masters
 * read, too. */
#ifndef CATENA_BASE_SECTIONS_H
#define CATENA_BASE_SECTIONS_H

#include <stdbool.h>

#include "base/slice.h"

enum { SECTIONS_FORMAT = 1, SECTION_HEAD_BYTES = 5, SECTION_NUMBERS = 256 };
enum { SECTION_OWNER = 5, SECTION_SCHEDULES = 40 };

struct text;

/* A document's sections by number; data is NULL for those that it lacks. */
struct sections {
    struct slice at[SECTION_NUMBERS];
};

/* False, and no sections, unless the document is empty or a well-formed list. */
bool sections_split(struct slice document, struct sections *ret_sections);
void sections_join(const struct sections *sections, struct text *out);

/* The next section of what follows the format byte; false at the end, or where the bytes are no
 * document any more. */
static inline bool section_next(struct slice *rest, unsigned *ret_section, struct slice *ret_bytes)
{
    if (rest->length < SECTION_HEAD_BYTES)
        return false;
    const uint8_t *head = rest->data;
    size_t length = (size_t)head[1] << 24 | (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
    if (length > rest->length - SECTION_HEAD_BYTES)
        return false;
    *ret_section = head[0];
    *ret_bytes = slice_of(head + SECTION_HEAD_BYTES, length);
    *rest = slice_of(ret_bytes->data + length, rest->length - SECTION_HEAD_BYTES - length);
    return true;
}

#endif
