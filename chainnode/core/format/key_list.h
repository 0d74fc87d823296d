/* A packed list of record keys and key ranges of one chain, for the key log (R65).
 *
 * An item is: family u8, the number of bytes shared with the previous key u16, the length of the
 * rest u16, the length of the range's end u16 (0 for a single key), the rest, and the end. Two
 * lists can be concatenated. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_KEY_LIST_H
#define CATENA_CHAINNODE_CORE_FORMAT_KEY_LIST_H

#include "chainnode/core/types/cn_rows.h"

enum { CN_KEY_LIST_BYTES_MAX = 524288 }; /* a list has to fit in one message */

/* Added to the family from feature level 10 on: the entry has put this record (R143). */
enum { CN_KEY_IS_PUT = 0x80 };

/* Starts as all zero. The caller frees `bytes` with mem_free. */
struct cn_key_list {
    uint8_t *bytes;
    size_t length;
    size_t capacity;
    struct cn_key last;
};

/* Adds one key, or [key, end) if `end` is not empty. */
void cn_key_list_add(struct cn_key_list *list, unsigned family, struct slice key, struct slice end);
/* Adds all items of another list. */
void cn_key_list_append(struct cn_key_list *list, struct slice other);

/* Set `chain` and `rest`, and leave the other fields zero. */
struct cn_key_reader {
    struct cn_key key;
    struct slice end;
    struct slice rest;
    uint32_t chain;
    unsigned family;
    bool is_put;
};

/* False at the end, and at a malformed item, which leaves `rest` not empty. */
bool cn_key_list_next(struct cn_key_reader *reader);

/* Whether a catch-up can carry this key or range: it lies in the chain and in a replicated family.
 * Families with a content sum have no ranges, because each change there has to adjust the sum. */
bool cn_key_is_listable(uint32_t chain, unsigned family, struct slice key, struct slice end);

void cn_key_set(struct cn_key *key, struct slice bytes);
/* The same key in another chain. */
struct cn_key cn_key_in_chain(uint32_t chain, struct slice key);

#endif
