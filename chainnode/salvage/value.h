/* The bytes of an object: each piece from any store that has it intact. Everything is verified. */
#ifndef CATENA_CHAINNODE_SALVAGE_VALUE_H
#define CATENA_CHAINNODE_SALVAGE_VALUE_H

#include "chainnode/salvage/view.h"

enum { SALVAGE_REASON_BYTES = 160 };

/* Gives the state an intact inline value or manifest, if it should have one. False: no store has.
 */
bool salvage_value_load(struct salvage_object *object);

/* The parts of a loaded object. One that was not assembled is a single part; an inline value is
 * that part's `tail`. */
struct salvage_parts {
    const struct cn_object_state *state;
    struct wire_manifest manifest;
    bool is_begun;
};
struct salvage_parts salvage_parts_of(const struct salvage_object *object);
bool salvage_parts_next(struct salvage_parts *parts, struct wire_part *ret_part);
/* Whether the checksum of each part is that of its bytes. Appended objects have none (R58). */
bool salvage_value_has_checksums(const struct salvage_object *object);

/* False ends the reading. */
typedef bool salvage_take_fn(void *context, struct slice bytes);
/* Passes the bytes of a loaded object to `take`, at most a chunk at a time. ERR_CANCELLED: that has
 * ended it. ERR_CORRUPT: a piece is lost, the reason says which, and what was passed is of no use.
 */
enum err salvage_value_read(const struct salvage_object *object, salvage_take_fn *take,
                            void *context, char ret_reason[SALVAGE_REASON_BYTES]);

#endif
