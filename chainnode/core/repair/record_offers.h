/* Records that other nodes offer for gaps, and which of them may be restored (R60, R143).
 *
 * An offer is *certain* if it is the value of a record that is here, or if the key log shows that
 * nothing has changed it since its donor left. Any other counts only as part of a set that has just
 * the sum of what is missing (integrity/record_match.h). */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_RECORD_OFFERS_H
#define CATENA_CHAINNODE_CORE_REPAIR_RECORD_OFFERS_H

#include "chainnode/core/types/cn_internal.h"

struct cn_offer {
    unsigned family;
    struct buf *key;
    struct buf *value;
    struct origin version;
    struct content_sum sum;
    bool is_current; /* by the key log */
    bool is_foreign; /* a split has given its key to another chain */
    bool is_exact;   /* when it came it was certain, or restored the sum by itself */
};

/* Set `chain` and `missing`, and leave the other fields zero. */
struct cn_offers {
    const struct cn_chain *chain;
    struct content_sum missing;
    struct cn_offer *items;
    uint32_t count;
    uint32_t capacity;
    size_t bytes;
};

void cn_offers_release(struct cn_offers *offers);
/* Copies the record, unless it is corrupt or this replica has a version that is at least as new.
 * True: the replica has no usable record of this key, so the donor's may be the last one. */
bool cn_offers_add(struct cn_core *core, struct cn_offers *offers, unsigned family,
                   struct slice key, struct slice value, bool is_current);
/* A donor that missed the entry which kept a record (R89) still has it as a current one. Adds the
 * value of that `former` record, if it is the one that the kept record of `key` lacks. */
bool cn_offers_add_former(struct cn_core *core, struct cn_offers *offers, struct slice key,
                          struct slice former);
/* Whether the offers have all that is missing, every lost value included. */
bool cn_offers_suffice(struct cn_core *core, struct cn_offers *offers);
/* Keeps only the offers that may be restored. With `only_values`, no absent record may. */
void cn_offers_choose(struct cn_core *core, struct cn_offers *offers, bool only_values);

#endif
