/* At the end of a scrub, a head names each stripe of its chains to the holders, which compare their
 * slots only with each other (R213). It draws no conclusion: a holder that lacks its fragment
 * searches for it, and reports a failure as it does for any other (R206). */
#ifndef CATENA_CHAINNODE_CORE_CODING_STRIPE_CHECK_H
#define CATENA_CHAINNODE_CORE_CODING_STRIPE_CHECK_H

#include "chainnode/core/coding/coder.h"

/* A check that is running starts over. The scrub is not over before it has ended. */
void cn_stripe_check_begin(struct cn_core *core);
void cn_stripe_check_step(struct cn_core *core);
void cn_stripe_check_receive(struct cn_core *core, const struct wire_fragment_done *done);

#endif
