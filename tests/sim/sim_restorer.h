/* A master while it is being restored from a backup (R47). sim_master.c runs it in place of the
 * server, and event_restore.c is its operator. */
#ifndef CATENA_TESTS_SIM_SIM_RESTORER_H
#define CATENA_TESTS_SIM_SIM_RESTORER_H

#include "config_master/core/restore/restore.h"
#include "tests/sim/sim.h"

enum sim_restore_kind {
    SIM_RESTORE_BACKUP,
    SIM_REBUILD_BLANK,  /* --rebuild on an empty directory */
    SIM_REBUILD_FORMER, /* --rebuild on one that holds `backup` */
};

/* What --restore or --rebuild, and --without say. */
struct sim_restore_order {
    enum sim_restore_kind kind;
    struct buf *backup; /* a snapshot of the masters' state */
    uint64_t made_ms;
    uint32_t without[SIM_NODES_MAX];
    uint32_t without_count;
};

struct sim_restorer *sim_restorer_new(struct sim_process *process,
                                      const struct sim_restore_order *order);
void sim_restorer_free(struct sim_restorer *restorer); /* NULL is allowed */
void sim_restorer_item(struct sim_restorer *restorer, const struct sim_item *item);
/* After each batch of items, and at its deadline. */
void sim_restorer_step(struct sim_restorer *restorer);
uint64_t sim_restorer_deadline_us(const struct sim_restorer *restorer);
/* *ret_waits says what it waits for, or why it gave up; valid until the next step. */
enum cm_restore_phase sim_restorer_phase(const struct sim_restorer *restorer,
                                         const char **ret_waits);
/* As cm_restore_state(). */
struct buf *sim_restorer_state(struct sim_restorer *restorer, uint64_t made_ms,
                               uint64_t *ret_index);

/* ---- sim_master.c ---- */

/* From its next start on the master, whose disk is empty, restores. The order is borrowed. */
void sim_master_restore(struct sim_process *process, const struct sim_restore_order *order);
/* NULL unless it is up and restoring. */
struct sim_restorer *sim_master_restorer(const struct sim_process *process);
/* Its restorer is ready: it stores the founding state and starts as the only master. */
void sim_master_found(struct sim_process *process);

#endif
