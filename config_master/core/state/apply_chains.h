/* Applies the items that change chains: new rows, with the reader epochs and fences that go with
 * them (R28, R29), splits (R50), and commit watermarks (R34). */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_APPLY_CHAINS_H
#define CATENA_CONFIG_MASTER_CORE_STATE_APPLY_CHAINS_H

#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

/* Makes row the active one, with the books that go with it. */
void cm_apply_install_row(struct cm_apply *apply, struct cm_chain *chain,
                          const struct plan_row *row);
/* True if the change took effect. */
bool cm_apply_change(struct cm_apply *apply, const struct cm_change *change);
/* Applies each change of a ROWS item; outdated ones have no effect. */
void cm_apply_rows(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_chain_marks(struct cm_apply *apply, const struct cm_item *item);

#endif
