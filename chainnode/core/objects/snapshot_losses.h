/* The lost records of a chain, as its snapshots see them (R140).
 *
 * A loss concerns the snapshots that were cut before it was given up, or all while it is open. Such
 * a snapshot cannot tell that a key in the range was absent. Nor can it trust the key's current
 * record, which may be an older one that has taken the place of the lost one (R64). It can trust a
 * record that was kept before the loss was given up. */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_SNAPSHOT_LOSSES_H
#define CATENA_CHAINNODE_CORE_OBJECTS_SNAPSHOT_LOSSES_H

#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/types/cn_internal.h"

/* Keys [from, to) of the family OBJECTS. */
struct cn_snapshot_loss {
    struct buf *from;
    struct buf *to;
    struct origin until;      /* where it was given up; CN_ENDED_LAST while it is open */
    struct origin kept_until; /* its kept records ended before, so later snapshots need none */
    bool is_located; /* false: any record of the chain may be lost, and the range says so */
};

/* A copy, which another thread may use. Sorted by `to`. */
struct cn_snapshot_losses {
    struct cn_snapshot_loss *items;
    uint32_t count;
    uint32_t chain;
};

/* In place of a cut: only open losses concern it. */
#define CN_CUT_TO_COME ((struct origin){UINT64_MAX, 0})

/* Allocates nothing for a chain that has never lost a record. Release the result. */
struct cn_snapshot_losses cn_snapshot_losses_of(const struct cn_chain *chain);
void cn_snapshot_losses_release(struct cn_snapshot_losses *losses);
/* It changes with the chain's losses, and is 0 if there are none. */
uint64_t cn_snapshot_losses_digest(const struct cn_chain *chain);

/* Whether the current or the kept records of a loss concern the snapshot with this cut. */
bool cn_snapshot_loss_concerns(const struct cn_snapshot_loss *loss, struct origin cut,
                               bool is_kept);
/* Whether a record with a key in [from, to) may be lost to that snapshot. */
bool cn_snapshot_losses_meet(const struct cn_snapshot_losses *losses, struct origin cut,
                             struct cn_key from, struct cn_key to);
/* The same for the current and kept records of the names in [first, end); an empty `end` is none.
 * `range` is a bucket, or its shadow for the versions. */
bool cn_snapshot_losses_meet_names(const struct cn_snapshot_losses *losses, struct origin cut,
                                   uint64_t range, struct slice first, struct slice end);
/* The same for the bucket's list of cuts. With no cut: whether that was ever lost. */
bool cn_snapshot_losses_meet_cuts(const struct cn_snapshot_losses *losses, struct origin cut,
                                  uint64_t bucket);
/* Whether the snapshot may use the record that has or had this key. `ended` is CN_ENDED_LAST for a
 * current record. */
bool cn_snapshot_losses_spare(const struct cn_snapshot_losses *losses, struct origin cut,
                              struct slice key, struct origin ended);

#endif
