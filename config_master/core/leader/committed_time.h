/* The committed time, by which retention is judged (R55). It is in the replicated state for as long
 * as a bucket has object lock or a snapshot has a lock date, and is no part of the map.
 *
 * The leader advances it by what has passed on its clock of leases, which nobody sets. The masters'
 * wall clocks only decide whether it runs at up to twice that pace or stands still: so it catches
 * up after a stop, and a clock that is set a year ahead frees nothing today.
 *
 * It does that in memory, as the running time, and commits the running time when something depends
 * on it, and otherwise once a minute (R128). */
#ifndef CATENA_CONFIG_MASTER_CORE_COMMITTED_TIME_H
#define CATENA_CONFIG_MASTER_CORE_COMMITTED_TIME_H

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"

#define CM_NO_TIME "a lock needs the time, and the clocks of the masters disagree; set them"

/* This master has become the leader, or has ceased to be. */
void cm_time_reset(struct cm_core *core);
/* On every master, after its state has changed. */
void cm_time_applied(struct cm_core *core);
/* Proposes the running time, unless it is committed or a proposal is in flight. */
void cm_time_commit(struct cm_core *core);
void cm_time_tick(struct cm_core *core);
void cm_time_proposed(struct cm_core *core, uint64_t id);
/* The running time, or where it would begin now; 0: the masters' clocks are unknown or disagree.
 */
uint64_t cm_time_for_lock(struct cm_core *core);
void cm_time_tell(const struct cm_core *core, struct wire_beat_reply *reply);
/* An alarm; nothing if it is near the clocks, or only lags because the masters were stopped. */
void cm_time_print(const struct cm_core *core, struct text *text);
/* The notice of such a lag (R218). */
void cm_time_print_notice(const struct cm_core *core, struct text *text);
struct cm_clock_error cm_clock_error_of(const struct cm_core *core, uint64_t wall_ms);
/* An alarm; nothing if the error is small. */
void cm_clock_error_print(struct cm_clock_error error, const char *role, uint32_t id,
                          struct text *text);

#endif
