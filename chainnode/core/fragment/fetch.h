/* Fetches a chunk or one of its fragments from the holders of its coding group (R106).
 *
 * A fragment is copied if a holder of its slot has it. Otherwise k fragments are read and decoded,
 * and further holders are asked in place of those that refuse or are late. The owner of a fetch
 * looks at `is_done` in the step of its job. Every fetch ends by itself. */
#ifndef CATENA_CHAINNODE_CORE_FRAGMENT_FETCH_H
#define CATENA_CHAINNODE_CORE_FRAGMENT_FETCH_H

#include "chainnode/core/fragment/structs.h"
#include "wire/stripe.h"

enum { CN_WHOLE_CHUNK = UINT8_MAX };

struct cn_stripe_fetch {
    bool is_done;
    /* ERR_UNREACHABLE: too few fragments arrived, and a holder is away. ERR_NOT_FOUND: all holders
     * have answered, and too few have one. ERR_CORRUPT: they decode to the wrong bytes. */
    enum err err;
    bool is_partial;       /* a holder with a complete slot has no record of the stripe */
    bool may_return;       /* after a failure: holders that are away could make up for the rest */
    uint32_t awaited;      /* after a failure: a node that has not answered, if possible a holder */
    uint64_t read_bytes;   /* of all fragments that arrived */
    struct wire_stub stub; /* after a success */
    struct buf *bytes;     /* after a success: verified, and owned by the fetch */
};

/* `slot` is that of the wanted fragment, or CN_WHOLE_CHUNK. The result may be done at once. */
struct cn_stripe_fetch *cn_stripe_fetch_new(struct cn_core *core, const struct wire_stripe *stripe,
                                            uint8_t slot);
/* The same for a fragment, but if the holders fail, it also looks for a former holder (R109). */
struct cn_stripe_fetch *cn_stripe_search_new(struct cn_core *core, const struct wire_stripe *stripe,
                                             uint8_t slot);
/* Also cancels it. NULL is allowed. */
void cn_stripe_fetch_free(struct cn_stripe_fetch *result);

void cn_recv_fragment(struct cn_core *core, const struct cn_event *event);

/* For the table of jobs. */
static inline uint64_t cn_fetches_due_us(const struct cn_core *core)
{
    return CN_FRAGMENT_STATE(core)->due_us;
}
void cn_fetches_tick(struct cn_core *core);

#endif
