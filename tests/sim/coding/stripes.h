/* The simulator's own account of every stripe, built from what nodes store. It reads no
 * coding record, so it does not share the cores' mistakes. Private to this folder. */
#ifndef CATENA_TESTS_SIM_CODING_STRIPES_H
#define CATENA_TESTS_SIM_CODING_STRIPES_H

#include "chainnode/core/format/fragment_record.h"
#include "tests/sim/coding/coding.h"

struct stripe {
    struct wire_stub stub;
    struct chunk *chunk;
    struct buf *fragments; /* the right bytes of all of them, by number */
    bool is_committed;
    /* Sets of slots. */
    uint32_t harmed;  /* a fault has destroyed a copy */
    uint32_t deleted; /* a node has deleted the last copy */
};

/* NULL if no fragment of it was ever stored. */
struct stripe *stripe_find(const struct wire_stripe *name);
/* Iterates over all stripes; *cursor starts at 0. */
struct stripe *stripe_next(size_t *cursor);
/* Whether its stub is committed, and its chunk has been neither released nor stored again. */
bool stripe_is_live(const struct stripe *stripe);
struct cn_fragment_key stripe_key(const struct stripe *stripe, unsigned slot);
/* Whether the node has the right fragment, and would have it after a power loss. */
bool stripe_is_durable_on(const struct stripe *stripe, unsigned slot, uint32_t node);
void stripe_note_corruption(struct stripe *stripe, unsigned slot);
/* For messages. Valid until the next call. */
const char *stripe_text(const struct wire_stripe *name);

#endif
