/* What a copy consists of: ranges of raw rows, packed (R21, R25). */
#ifndef CATENA_CHAINNODE_CORE_SYNC_ROWS_H
#define CATENA_CHAINNODE_CORE_SYNC_ROWS_H

#include "chainnode/core/types/cn_internal.h"

/* Walks packed rows; false when they are malformed. */
struct cn_sync_cursor {
    struct slice rest;
    bool is_stub; /* the last value that was returned is a stub */
};

/* A stub stands for a value that the receiver has (sync_inventory.h). It begins with the record's
 * fingerprint; the rest is what the content sum needs. */
enum { CN_STUB_BYTES = 40 };
void cn_stub_encode(uint64_t fingerprint, const struct cn_row_facts *facts,
                    uint8_t ret_stub[CN_STUB_BYTES]);
/* As cn_row_sum, for the row that the cursor returned last. */
bool cn_sync_row_sum(const struct cn_sync_cursor *cursor, uint64_t seed, unsigned family,
                     struct slice key, struct slice value, struct cn_row_facts *ret_facts,
                     struct content_sum *ret_sum);
/* Packs one row at `out`, and returns its length: 8 bytes more than key and value. */
size_t cn_sync_put(uint8_t *out, struct slice key, struct slice value, bool is_stub);

unsigned cn_sync_family(unsigned step); /* CN_FAMILY_COUNT after the last */
/* Packs rows of [cursor, end) of a family. Sets *ret_next to where it stopped (empty: the end).
 * ERR_CORRUPT with *ret_next: the row there is the first one, and its value cannot be read. From
 * the level of repair in place on, a corrupt chunk is packed as a placeholder instead (R59). */
enum err cn_sync_pack(struct cn_core *core, unsigned family, struct slice from, struct slice to,
                      uint64_t until_us, struct buf **ret_rows, struct cn_key *ret_next);
/* For a repair: the same, but what cannot be read ends the packing without an error, and the next
 * packing begins behind it. */
enum err cn_sync_pack_readable(struct cn_core *core, unsigned family, struct slice from,
                               struct slice to, struct buf **ret_rows, struct cn_key *ret_next);
/* For a record whose value cannot be read: a reference to its head, which a resync sends in its
 * place (R145). NULL while other nodes may have the value. */
struct buf *cn_sync_placeholder(const struct cn_core *core, unsigned family, struct slice key);
bool cn_sync_next(struct cn_sync_cursor *cursor, struct slice *ret_key, struct slice *ret_value);
bool cn_sync_is_valid(const struct wire_sync_items *items, struct slice rows);
void cn_sync_message_release(struct cn_sync_message *message);
/* An alarm: the value of a row cannot be read. `then`: what is done about it. */
void cn_sync_damage(const struct cn_core *core, const struct cn_chain *chain, unsigned family,
                    struct slice key, const char *then);

#endif
