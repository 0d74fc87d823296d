/* What a copy consists of: ranges of raw rows, packed (R21, R25). */
#ifndef CATENA_CHAINNODE_CORE_SYNC_ROWS_H
#define CATENA_CHAINNODE_CORE_SYNC_ROWS_H

#include "chainnode/core/types/cn_internal.h"

/* Walks packed rows; false when they are malformed. */
struct cn_sync_cursor {
    struct slice rest;
};

unsigned cn_sync_family(unsigned step); /* CN_FAMILY_COUNT after the last */
/* Packs rows of [cursor, end) of a family. Sets *ret_next to where it stopped (empty: the end).
 * ERR_CORRUPT with *ret_next: the row there is the first one, and its value cannot be read. From
 * the level of repair in place on, a corrupt chunk is packed as a placeholder instead (R59). */
enum err cn_sync_pack(struct cn_core *core, unsigned family, struct slice from, struct slice to,
                      struct buf **ret_rows, struct cn_key *ret_next);
/* For a repair: the same, but a record that cannot be read ends the packing without an error. */
enum err cn_sync_pack_readable(struct cn_core *core, unsigned family, struct slice from,
                               struct slice to, struct buf **ret_rows, struct cn_key *ret_next);
bool cn_sync_next(struct cn_sync_cursor *cursor, struct slice *ret_key, struct slice *ret_value);
bool cn_sync_is_valid(const struct wire_sync_items *items, struct slice rows);
void cn_sync_message_release(struct cn_sync_message *message);
/* An alarm: the value of a row cannot be read. `then`: what is done about it. */
void cn_sync_damage(const struct cn_core *core, const struct cn_chain *chain, unsigned family,
                    struct slice key, const char *then);

#endif
