/* Whether too few fragments of a coded chunk are left to read it, and the error text if so. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_STRIPE_LOSS_H
#define CATENA_CLIENT_CORE_OUTCOME_STRIPE_LOSS_H

#include "base/text.h"
#include "client/core/state/stripe.h"

/* ERR_OK: this round may still succeed. ERR_CORRUPT: the holders themselves have reported more
 * than m fragments as missing or corrupt. ERR_UNREACHABLE: a node that returns may help. */
enum err stripe_loss(const struct cl_core *core, const struct stripe *stripe);
/* For a read that has ended. Appends what is lacking, what to do, and the state of each node that
 * did not deliver. */
void stripe_explain(const struct cl_core *core, const struct stripe *stripe, enum err err,
                    struct text *text);

#endif
