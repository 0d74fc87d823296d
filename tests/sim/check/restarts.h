/* What `chain-restart-from` gives up, and so the only thing that a judge has to excuse.
 *
 * A restart lasts from the commit of its order until its configuration is active. An order that is
 * refused is no restart. What was known of one of the chain's keys before the end of
 * a restart says nothing about that key after its beginning. Everything else holds: in other
 * chains, before the restart, and after it. Times are those of the world, or stamps (world_stamp).
 */
#ifndef CATENA_TESTS_SIM_CHECK_RESTARTS_H
#define CATENA_TESTS_SIM_CHECK_RESTARTS_H

#include "tests/sim/sim.h"

struct restart {
    uint32_t chain;
    uint32_t splits; /* of the chain, then */
    /* The set of those that went on with the chain: the chosen node, or its old replicas if that
     * node died first (R28). */
    uint32_t nodes;
    uint64_t epoch;
    uint64_t from_us;
    uint64_t until_us;      /* UINT64_MAX while it lasts */
    bool is_remembered;     /* the feature level lets replicas set aside what it loses (R62) */
    struct origin position; /* of the replica that was used; none if that was incomplete */
    bool lacks_chunks;      /* it has left records whose chunks exist nowhere */
    bool is_undone;         /* the masters were restored before any node stored it */
};

/* A key. The bucket may be named as a snapshot, and stands for all buckets of that name. */
struct place {
    struct slice bucket;
    struct slice key;
};

static inline struct place place_of(const char *bucket, struct slice key)
{
    return (struct place){slice_of_text(bucket), key};
}

void restarts_init(struct world *world);
void restarts_release(void);
/* After each step of a master. */
void restarts_observe(const struct cm_state *state);
/* For each page of a stored map that reaches a master that is being restored. */
void restarts_observe_told(const struct wire_config *page);
uint32_t restarts_count(void);

/* The restarts of the key's chain, oldest first; NULL at the end. *cursor starts at 0. */
const struct restart *restarts_next(struct place place, uint32_t *cursor);
/* The same for the chains that have had the keys of `chain`: itself and its ancestors. It
 * skips undone restarts, which have not changed the history of any replica. */
const struct restart *restarts_next_of_chain(uint32_t chain, uint32_t *cursor);
/* Whether a restart of the key's chain overlaps this time. */
bool restarted_between(struct place place, uint64_t from_us, uint64_t until_us);
bool restarted_since(struct place place, uint64_t from_us);
bool any_restarted_since(uint64_t from_us);
/* The epoch of the latest restart of the chain or an ancestor; 0: there was none. */
uint64_t restarts_epoch(uint32_t chain);
/* The epoch of the latest restart of the key's chain from a replica that may lack any of its older
 * records; 0: there was none. */
uint64_t restarts_incomplete_epoch(struct place place);
/* The latest restart of the stripe's chain, if the stripe is older; otherwise NULL. */
const struct restart *restart_after_stripe(const struct wire_stripe *stripe);

/* A restart from half a copy, a corrupt one, or one with outdated stubs (D124) leaves objects that
 * cannot be read. Without a restart of the chain this does nothing. */
void restarts_note_lacking_chunks(uint32_t chain);
bool chain_may_lack_chunks(uint32_t chain);
bool any_may_lack_chunks(void);
/* Whether that excuses `err` as the answer to a read of one of the key's chunks. */
bool is_chunk_given_up(struct place place, enum err err);

/* Fails the world, unless the key's chain was restarted since the oldest fact that the verdict
 * rests on. For an operation, that is its call. */
#define judge_fail(world, place, since_us, ...)                                                    \
    (restarted_since(place, since_us) ? (void)0 : world_fail(world, __VA_ARGS__))

#endif
