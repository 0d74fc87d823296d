/* Watches background jobs for progress, and raises an alarm when one is stuck (D59).
 *
 * Every job has a position that grows while it works. Nodes report theirs in heartbeats, and the
 * leader samples all of them once a second. A job is stuck when its position has not grown for
 * CM_JOB_STUCK_US. A job that waits for something that status reports anyway, such as a node that
 * is away, is paused and never stuck.
 *
 * Leader-local: a new leader starts all timers again. It only observes, and changes no job. */
#ifndef CATENA_CONFIG_MASTER_CORE_JOBS_H
#define CATENA_CONFIG_MASTER_CORE_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/status/context.h"

enum {
    CM_JOB_STUCK_US = 300000000,
    /* After more restarts than this, only getting further than ever before counts as progress. */
    CM_JOB_RESTARTS = 3,
};

/* For metrics; valid until the next step of the core. */
const struct cm_job_summary *cm_job_summary(const struct cm_core *core, enum cm_job job);
const char *cm_job_name(enum cm_job job);
uint32_t cm_scrubs_overdue(const struct cm_core *core);

/* Internal to config_master/core. */
void cm_jobs_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
void cm_jobs_reset(struct cm_core *core);
void cm_jobs_tick(struct cm_core *core);
/* Sources of alarms. */
void cm_jobs_print_stuck(const struct cm_core *core, struct text *text);
void cm_jobs_print_overdue(const struct cm_core *core, const struct cm_live *live,
                           struct text *text);
void cm_jobs_print_unverified(const struct cm_core *core, const struct cm_live *live,
                              struct text *text);

#endif
