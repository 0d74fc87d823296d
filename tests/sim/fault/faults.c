/* What goes wrong, and when. Each world draws which kinds it suffers and how often. */
#include "tests/sim/fault/faults.h"

#include "base/contract.h"
#include "base/features.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/fault_reads.h"

struct faults faults;

struct sim_process *fault_pick(struct world *world, enum sim_kind kind)
{
    uint32_t count = kind == SIM_MASTER ? world->options.masters
                     : kind == SIM_NODE ? world->options.nodes
                                        : world->options.clients;
    return process_find(world, kind, (uint32_t)world_draw(world, 1, count));
}

static bool is_wanted(const struct sim_process *process)
{
    return !process->is_retired || process->is_donor;
}

static void start_again(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    struct sim_process *process = subject;
    if (!process->is_up && is_wanted(process) && !process->is_held)
        process_start(process);
}

void fault_start_later(struct sim_process *process, uint64_t max_us)
{
    world_plan(process->world, world_draw(process->world, 20000, max_us), start_again, process, 0);
}

void fault_release(struct sim_process *process)
{
    process->is_held = false;
    fault_start_later(process, 300000);
    if (process->kind == SIM_NODE)
        fault_start_later(process_find(process->world, SIM_SUPERVISOR, process->id), 300000);
}

static void (*const actions[LEDGER_FAULTS])(struct world *world) = {
    [LEDGER_FAULT_KILL_WORKER] = fault_kill_worker,
    [LEDGER_FAULT_KILL_HOST] = fault_kill_host,
    [LEDGER_FAULT_KILL_MASTER] = fault_kill_master,
    [LEDGER_FAULT_KILL_POINT] = fault_kill_point,
    [LEDGER_FAULT_POWER_CUT] = fault_power_cut,
    [LEDGER_FAULT_PAUSE] = fault_pause,
    [LEDGER_FAULT_PAUSE_IN_BATCH] = fault_pause_in_batch,
    [LEDGER_FAULT_DRIFT] = fault_drift,
    [LEDGER_FAULT_ISOLATE] = fault_isolate,
    [LEDGER_FAULT_SPLIT] = fault_split,
    [LEDGER_FAULT_CUT_LINK] = fault_cut_link,
    [LEDGER_FAULT_CUT_ONE_WAY] = fault_cut_one_way,
    [LEDGER_FAULT_CLOG] = fault_clog,
    [LEDGER_FAULT_STORM] = fault_storm,
    [LEDGER_FAULT_REPLAY] = fault_replay,
    [LEDGER_FAULT_BREAK] = fault_break,
    [LEDGER_FAULT_SLOW_DISK] = fault_slow_disk,
    [LEDGER_FAULT_DISK_FULL] = fault_disk_full,
    [LEDGER_FAULT_FSYNC] = fault_fsync,
    [LEDGER_FAULT_LOSE_DISK] = fault_lose_disk,
    [LEDGER_FAULT_SHORT_WALKS] = fault_short_walks,
    [LEDGER_FAULT_RESTORE_DISK] = fault_restore_disk,
    [LEDGER_FAULT_SWAP_DISKS] = fault_swap_disks,
    [LEDGER_FAULT_REPLACE_NODE] = fault_replace_node,
    [LEDGER_FAULT_TRANSFER] = fault_transfer,
    [LEDGER_FAULT_MASTERS] = fault_masters,
    [LEDGER_FAULT_LOSE_MASTER] = fault_lose_master,
    [LEDGER_FAULT_ROLES] = fault_roles,
};

static void next_fault(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    uint64_t kind = world_draw(world, 0, LEDGER_FAULTS - 1);
    if (faults.is_enabled[kind] && !faults.is_held && !events_hold_faults())
        actions[kind](world);
    world_plan(world, world_draw(world, faults.pause_min_us, faults.pause_max_us), next_fault, NULL,
               0);
}

/* Combinations in which the product promises nothing. */
static void rule_out_faults(const struct world *world)
{
    /* The marks that expose a disk that went back (D16) are as old as the backup, or given up. */
    if (events_include_restore() || events_include(COVERAGE_RESTART_FROM))
        faults.is_enabled[LEDGER_FAULT_RESTORE_DISK] = false;
    /* Without the sums and counts, nothing notices rows that a store hides (R40, R46). */
    if (world->founding_level < FEATURES_COUNTS)
        faults.is_enabled[LEDGER_FAULT_SHORT_WALKS] = false;
}

void faults_begin(struct world *world)
{
    faults = (struct faults){.world = world};
    fault_narrow_begin(world);
    if (world->options.overload)
        return;
    for (uint32_t kind = 0; kind < LEDGER_FAULTS; kind++)
        faults.is_enabled[kind] = world_once_in(world, 2);
    faults.is_enabled[world_draw(world, 0, LEDGER_FAULTS - 1)] = true;
    rule_out_faults(world);
    faults.pause_min_us = 20000;
    faults.pause_max_us = world_draw(world, 100000, 1500000);
    fault_old_copies_begin(world);
    next_fault(world, NULL, 0);
    fault_drains_begin(world);
    fault_stops_begin(world);
    fault_splits_begin(world);
    fault_readers_begin(world);
    fault_repair_rate_begin(world);
    fault_quotas_begin(world);
    fault_reads_begin(world);
    fault_alone_begin(world);
    coding_operator_begin(world);
    coding_faults_begin(world);
    fault_reboots_begin(world);
    fault_addresses_begin(world);
    fault_second_begin(world);
    events_begin(world);
}

void faults_end(struct world *world)
{
    faults.is_over = true;
    world->kill_plan.is_armed = false;
    fault_network_heals(world);
    fault_addresses_end(world);
    world->link_bytes_per_s = 0;
    fault_disks_heal(world);
    fault_reads_end();
    fault_chores_end(world);
    fault_stops_end(world);
    upgrade_finish(world);
    for (uint32_t i = 0; i < world->processes_count; i++) {
        struct sim_process *process = world->processes[i];
        process->doomed = false;
        if (process->is_up)
            process_resume(process);
        else if (is_wanted(process))
            process_start(process);
    }
}
