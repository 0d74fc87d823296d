/* The state of one read of a coded chunk (R115): its stub, the nodes that may have each fragment,
 * and the bytes that have arrived. It belongs to a CHUNK operation; ops/op_stripe.h drives it.
 *
 * A *source* is a node that may have a fragment, and a *fetch* is the FRAGMENT operation that asks
 * one source. The *wanted* fragments are the data fragments that overlap the caller's range. */
#ifndef CATENA_CLIENT_CORE_STATE_STRIPE_H
#define CATENA_CLIENT_CORE_STATE_STRIPE_H

#include "client/core/state/op.h"
#include "wire/stripe.h"

enum { SOURCE_OUTGOING, SOURCE_HOLDER, SOURCES };

struct source {
    uint32_t node;      /* 0: there is none */
    enum err err;       /* not ERR_OK: it has failed, and is not asked again in this round */
    struct op *fetch;   /* NULL unless one is running */
    bool is_late;       /* the read no longer counts on that fetch */
    bool is_rebuilding; /* it may not have the fragment yet */
};

struct fragment {
    struct source sources[SOURCES];
    struct buf *bytes; /* NULL, or the part of the fragment that begins at `offset` */
    uint32_t offset;
    uint32_t sender; /* the node that the bytes came from */
};

struct stripe {
    struct op *op;
    struct wire_stub stub;
    struct wire_chunk_range wanted;  /* of the chunk; never empty */
    struct wire_chunk_range columns; /* what decoding needs of each fragment */
    unsigned first;                  /* the wanted fragments are first..last */
    unsigned last;
    bool is_degraded;       /* any k fragments are fetched, not just the wanted ones */
    bool is_given;          /* the stub came from the caller, so no chain is asked */
    bool is_round_over;     /* nothing more is fetched until the stub has been read again */
    uint32_t rounds_failed; /* rounds that ended with too few fragments */
    uint64_t round_began_us;
    struct buf *spans[BOUND_DATA_FRAGMENTS + 1]; /* the result, as in struct cl_result */
    struct fragment fragments[];                 /* by number */
};

/* Begins a round with this stub and these holders. If the operation has the same stripe already,
 * it keeps its bytes and its running fetches. False: the stub is corrupt or of another chunk, or
 * the holders do not fit it; nothing was changed. */
bool stripe_follow(struct cl_core *core, struct op *op, const struct wire_coded_chunk *coded);
/* Sources that have failed may be asked again, except those that used up the whole timeout. */
void stripe_begin_round(const struct cl_core *core, struct stripe *stripe);
/* The running fetches end without a result, later in this step. */
void stripe_abandon_fetches(struct cl_core *core, struct stripe *stripe);
void stripe_drop_spans(struct stripe *stripe);
void stripe_free(struct stripe *stripe);

void stripe_start_fetch(struct cl_core *core, struct stripe *stripe, unsigned number,
                        struct source *source, struct wire_chunk_range range);
/* Records the result of a fetch, and wakes the read. */
void stripe_fetch_ended(struct cl_core *core, const struct op *fetch,
                        const struct cl_result *result, struct buf *payload);

/* The part of data fragment `number` that lies in `range` of the chunk. They must overlap. */
struct wire_chunk_range stripe_overlap(const struct stripe *stripe, unsigned number,
                                       struct wire_chunk_range range);
/* These bytes of the fragment; NULL if they have not arrived. */
const uint8_t *stripe_bytes(const struct stripe *stripe, unsigned number,
                            struct wire_chunk_range range);
/* Whether the caller's part of this wanted fragment has arrived. */
bool stripe_has_part(const struct stripe *stripe, unsigned number);
bool stripe_has_all_parts(const struct stripe *stripe);
/* Whether the caller's range can be assembled, with or without decoding. */
bool stripe_has_enough(const struct stripe *stripe);

static inline unsigned stripe_width(const struct stripe *stripe)
{
    return erasure_width(stripe->stub.shape);
}

static inline unsigned stripe_slot(const struct stripe *stripe, unsigned number)
{
    return wire_fragment_slot(&stripe->stub.stripe, stripe_width(stripe), number);
}

/* The writer's checksum will then be verified, so fragments are not hashed when they arrive. */
static inline bool stripe_is_read_whole(const struct stripe *stripe)
{
    return stripe->wanted.length == stripe->stub.size;
}

/* To iterate over the sources of all fragments: the i-th, or NULL after the last. */
static inline struct source *stripe_source(struct stripe *stripe, unsigned i)
{
    unsigned number = i / SOURCES;
    return number < stripe_width(stripe) ? &stripe->fragments[number].sources[i % SOURCES] : NULL;
}

#endif
