/* An excerpt of a manifest (wire/manifest.h): the consecutive parts that a read needs (R126).
 *
 * A GET says which parts it wants. A node that knows these fields answers with an excerpt, and an
 * older one with the whole manifest, from which the client cuts the same excerpt. Pure. */
#ifndef CATENA_WIRE_EXCERPT_H
#define CATENA_WIRE_EXCERPT_H

#include "wire/manifest.h"

/* What `first` and `length` of a selection count. The numbers never change. */
enum wire_parts_by {
    WIRE_PARTS_ALL,        /* nothing: the whole manifest is wanted */
    WIRE_PARTS_BY_BYTES,   /* the parts that hold the stored bytes [first, first + length) */
    WIRE_PARTS_BY_CONTENT, /* the same, in plaintext bytes if the object is encrypted */
    WIRE_PARTS_BY_NUMBER,  /* at most `length` parts, of those numbered `first` or higher */
};

struct wire_selection {
    uint8_t by; /* enum wire_parts_by */
    uint64_t first;
    uint64_t length;
};

struct wire_excerpt {
    struct slice parts;      /* in the form of a manifest; empty if no part is selected */
    uint64_t offset;         /* the stored bytes before the first of these parts */
    uint64_t content_offset; /* the same, in plaintext bytes if the object is encrypted */
};

static inline struct wire_selection wire_selection_of(const struct wire_get *get)
{
    return (struct wire_selection){get->parts_by, get->parts_first, get->parts_length};
}

/* Cuts the selected parts out of `manifest`, into which the result points. False: the selection is
 * of all parts or of an unknown kind, or the manifest is malformed. */
bool wire_excerpt_cut(struct slice manifest, bool is_sealed, struct wire_selection selection,
                      struct wire_excerpt *ret_excerpt);
/* Covers the parts, their offsets and the checksum of the manifest that they are from. Never 0. */
uint64_t wire_excerpt_checksum(const struct wire_excerpt *excerpt, uint64_t manifest_checksum);
/* Whether an excerpt from a peer is well formed and lies within an object of `size` bytes. For a
 * selection by bytes, also whether it holds every selected byte that the object has. */
bool wire_excerpt_fits(const struct wire_excerpt *excerpt, struct wire_selection selection,
                       uint64_t size);

#endif
