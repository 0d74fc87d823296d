/* Every write to a slot, in the order of its arrival (R104).
 *
 * One batch of changes is in flight at a time, and no two changes in it touch the same record. So
 * each change reads what the earlier ones have left, and sums and marks stay exact. */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_CHANGES_H
#define CATENA_CHAINNODE_CORE_HOLDER_CHANGES_H

#include "chainnode/core/holder/slots.h"

enum cn_slot_change_kind {
    /* Of one stripe. */
    CN_SLOT_PUT,     /* stores a verified fragment, and marks its attempt as unconfirmed */
    CN_SLOT_MISSING, /* marks the fragment as wanted, unless it has a record */
    CN_SLOT_CORRUPT, /* marks it as wanted, if it has a record */
    CN_SLOT_UNWANT,
    /* Of its attempt. */
    CN_SLOT_DOUBT, /* marks it as unconfirmed */
    CN_SLOT_CONFIRM,
    CN_SLOT_DELETE, /* its fragments and marks */
    /* Of the slot. */
    CN_SLOT_SAVE, /* stores the sum */
    CN_SLOT_DROP, /* deletes some of a released slot's records (R108) */
    CN_SLOT_LIST, /* writes nothing: a FRAGMENT_LIST that waits for the changes before it */
};

struct cn_slot_change {
    struct list_node link;
    enum cn_slot_change_kind kind;
    struct cn_slot *slot;
    struct wire_stub stub; /* all of it for a put; otherwise only the stripe */
    struct buf *bytes;     /* owned or NULL */

    /* The request to answer when the change is durable. Node 0: there is none. */
    uint32_t node;
    uint64_t request;
    uint64_t epoch;
    uint32_t limit;               /* of a list */
    struct cn_fragment_key after; /* of a list */
};

/* Both return the queued change, so that the caller can add a request. */
struct cn_slot_change *cn_slot_change(struct cn_core *core, struct cn_slot *slot,
                                      enum cn_slot_change_kind kind,
                                      const struct wire_stripe *stripe);
struct cn_slot_change *cn_slot_put(struct cn_core *core, struct cn_slot *slot,
                                   const struct wire_stub *stub, struct buf *bytes);

/* R107: a "live" that is on its way may be older than a deletion that a put or hint has followed.
 */
void cn_questions_outdate(struct cn_holder *holder, const struct wire_stripe *stripe);

/* Requests are refused while the queue is full. Background work pauses long before. */
bool cn_slot_changes_are_full(const struct cn_holder *holder);
bool cn_slot_changes_are_many(const struct cn_holder *holder);

bool cn_slot_changes_are_ready(const struct cn_holder *holder);
void cn_slot_changes_write(struct cn_core *core, struct cn_job_batch *out);
/* The oldest change, if it is durable; else NULL. */
struct cn_slot_change *cn_slot_change_done(const struct cn_core *core);
void cn_slot_change_free(struct cn_holder *holder, struct cn_slot_change *change);

/* Whether the fragment's record can be read, or is on its way to the disk. */
bool cn_slot_has_fragment(struct cn_core *core, const struct cn_slot *slot,
                          const struct wire_stripe *stripe);
/* A record that cannot be read counts as present. */
bool cn_slot_has_record(const struct cn_core *core, unsigned family,
                        const struct cn_fragment_key *key);
/* Whether this node may delete the whole slot (R108). */
bool cn_slot_may_drop(const struct cn_core *core, const struct cn_slot *slot);

#endif
