/* The leader's part in taking a snapshot (R93): it collects the heads' reports of their cuts, and
 * proposes the end of the hold when all are there or its deadline has passed.
 *
 * Reports are not replicated. Heads repeat them for as long as the hold lasts, so a new leader
 * finishes the holds that it finds, with a new deadline. */
#ifndef CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_HOLDS_H
#define CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_HOLDS_H

#include "config_master/core/cm_core.h"

enum { CM_HOLD_US = 2000000 };

/* Why a snapshot was called off; the argument is its silent_chain. */
#define CM_CALLED_OFF_FORMAT                                                                       \
    "the snapshot was called off because chain %u did not answer in time; writes have resumed"

void cm_hold_begin(struct cm_core *core, uint64_t snapshot);
/* The hold goes on under the id `successor`, with its deadline and without its reports. */
void cm_hold_renew(struct cm_core *core, uint64_t snapshot, uint64_t successor);
void cm_hold_end(struct cm_core *core, uint64_t snapshot);
void cm_holds_forget(struct cm_core *core);
/* These two may propose. */
void cm_holds_heard(struct cm_core *core, const struct wire_heartbeat *beat);
void cm_holds_tick(struct cm_core *core);
void cm_holds_proposed(struct cm_core *core, uint64_t id);

#endif
