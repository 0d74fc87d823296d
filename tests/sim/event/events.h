/* The events of the shared table (tools/chaos/history/coverage.h): staging them, and counting the
 * cells that a world reaches.
 *
 * A world with events draws one cell of the table, a pair, and stages it again and again: the
 * second event during the first, or one event twice in a row. The random faults of faults.c go on
 * meanwhile. Events that those faults cause are counted too, in every world.
 *
 * Counting draws no random number and writes no trace line, so it changes no world's story. */
#ifndef CATENA_TESTS_SIM_EVENTS_H
#define CATENA_TESTS_SIM_EVENTS_H

#include "client/core/cl_core.h"
#include "tests/sim/sim.h"
#include "tools/chaos/history/coverage.h"

/* Lifecycle rules and encryption are the gateway's, which the simulator does not run. */
#define EVENTS_FEATURES                                                                            \
    (COVERAGE_ALL_FEATURES & ~COVERAGE_BIT(COVERAGE_LIFECYCLE) & ~COVERAGE_BIT(COVERAGE_ENCRYPTION))

/* ---- for main.c ---- */

/* Draws the world's pair from options.events. Before any process starts. */
void events_init(struct world *world);
void events_begin(struct world *world);
/* No further event begins. The operators finish what they have started. */
void events_end(void);
/* False: an operator is still at work, and the text says on what. */
bool events_are_finished(struct text *ret_pending);
/* Adds the world's cells to `sum`. After the world was freed. */
void events_release(struct coverage *sum);

/* ---- for faults, drivers and workloads ---- */

/* Is it one of this world's pair? */
bool events_include(enum coverage_event event);
/* Does this world's pair lead to a restore of the masters? */
bool events_include_restore(void);
/* The event has just happened. It is in progress until its kind says that it is over. */
void events_note(enum coverage_event event);
/* A client submits this operation. */
void events_note_operation(const struct cl_submit *submit);
/* Random faults wait, because an operator could never finish among them. */
bool events_hold_faults(void);

/* ---- for the files that stage events ---- */

struct event_kind {
    /* False: it is not possible now, and is tried again. */
    bool (*begin)(struct world *world);
    bool (*is_over)(struct world *world);
    /* The rest may be NULL. */
    void (*init)(struct world *world); /* in worlds whose pair includes it */
    bool (*is_busy)(void);             /* an operator has steps left */
    void (*release)(void);
};

extern const struct event_kind event_failover, event_power_cut, event_corruption, event_full_disk,
    event_drain, event_split, event_upgrade, event_recreate, event_restore, event_restart_from,
    event_rollback;

uint64_t events_draw(uint64_t low, uint64_t high);
bool events_once_in(uint64_t of);
struct sim_process *events_pick_node(void);
/* Through any client that reaches the masters. Slices have to live until `done` is called. */
void events_submit(struct cl_submit submit, sim_done *done, void *context);

/* ---- event_corruption.c ---- */

struct plan_row;

/* Some replica of a chain holds a corrupt piece, which may be the last but one copy. */
bool corruption_is_present(struct world *world);
/* A replica lacks a chunk that its records name. If all replicas do, corruption_is_present takes
 * the chunk for deleted. */
bool corruption_has_missing_chunks(struct world *world);
/* The node's disk has a corrupt record. */
bool corruption_is_on(struct world *world, uint32_t node);
/* Destroys one of the archive's chunks in the chain on every disk but this one. False: it has none
 * that will do. The masters have a leader. */
bool corruption_spare_only(const struct sim_process *keeper, uint32_t chain);
/* Damages copies of one piece of the chain, in whatever state that is (fault_second.c). False: it
 * has none that will do. The masters have a leader. */
bool corruption_strike_again(struct world *world, uint32_t chain);
/* A node is in a later epoch of the chain: the master that seems to lead has been replaced. */
bool corruption_is_superseded(struct world *world, const struct plan_row *row);
/* Whether every damaged piece would stay within its budget without the node's disk. The masters
 * have a leader. */
bool corruption_can_spare(const struct sim_process *node);
/* Whether a replica of the chain reports damage. */
bool corruption_is_reported(struct world *world, uint32_t chain);
bool corruption_has_struck(void);
/* Every running node scrubs all its chains once. */
void corruption_scrub_all(struct world *world);
/* Promise 7. False: a replica still has a corrupt piece that could be repaired; the text says
 * which, and where it is intact. */
bool corruption_is_repaired(struct world *world, struct text *ret_missing);

/* ---- give_up.c ---- */

/* Sends the orders that are still needed. True: none is. */
bool give_up_lost_data(struct world *world);

/* ---- event_upgrade.c ---- */

/* The faults are over: the remaining masters are upgraded. */
void upgrade_finish(struct world *world);

/* ---- event_restore.c ---- */

/* A restore has been waiting for a quiet moment for a while. */
bool restore_needs_quiet(const struct world *world);
bool restore_has_backup(void);
void restore_replace_backup(struct world *world, const struct cm_state *state);
/* The operator gives up all masters, and restores them from the backup or rebuilds them. */
void restore_begin(struct world *world);

/* ---- event_rollback.c ---- */

bool rollback_is_staged(void);
/* The state of the masters that run is not the cluster's. */
bool rollback_has_all_masters(void);
bool rollback_needs_quiet(const struct world *world);

/* ---- work_archive.c: objects that are written once, in worlds with events or coding ---- */

void archive_begin(struct world *world);
void archive_end(void);
bool archive_is_idle(void);
void archive_read_all(void);
void archive_release(void);
bool archive_has_key(struct slice key);
/* Are these the chunks of an acknowledged object of the archive? */
bool archive_owns(struct id128 upload);
/* A disk has just been wiped. What it alone had, no node can set aside any more. */
void archive_note_disk_loss(void);
/* Every copy of one of its chunks was destroyed: reading it has to fail. */
void archive_note_destroyed(struct id128 upload);

/* ---- work_full_bucket.c: a bucket at its quota ---- */

void full_bucket_begin(struct world *world);
void full_bucket_end(void);
bool full_bucket_is_idle(void);
void full_bucket_release(void);

#endif
