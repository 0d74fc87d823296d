/* What the files of the faults share. Private to tests/sim/fault*.c.
 *
 * Every fault ends by itself after a while, and faults_end() ends all. A fault that takes a whole
 * disk away happens only while every chain is whole. */
#ifndef CATENA_TESTS_SIM_FAULTS_H
#define CATENA_TESTS_SIM_FAULTS_H

#include "client/core/cl_core.h"
#include "tests/sim/ledger.h"

/* Steps that somebody takes until each has succeeded: an operator with a runbook. */
enum chore_stage {
    CHORE_IDLE,
    CHORE_MASTER_REMOVE,
    CHORE_MASTER_WAIT,
    CHORE_MASTER_ADD,
    CHORE_NODE_DRAIN,
    CHORE_NODE_UNDRAIN,
    CHORE_NODE_EMPTY, /* until it is */
    CHORE_NODE_REMOVE,
    CHORE_NODE_RETURN,
    CHORE_SWAP_BACK,
};

struct chore {
    struct world *world;
    enum chore_stage stage;
    bool is_asking;  /* an answer is awaited */
    uint32_t master; /* the one that leaves */
    uint32_t other;  /* the one that comes */
    uint32_t node;
    uint32_t second;
    bool for_ever;
    bool is_drained;                 /* it comes again with an empty disk */
    char address[SIM_ADDRESS_BYTES]; /* lives until the client has run */
};

struct faults {
    struct world *world;
    bool is_over;
    bool is_held; /* no random fault begins (fault_old_copies.c) */
    bool is_enabled[LEDGER_FAULTS];
    uint64_t pause_min_us; /* between two faults */
    uint64_t pause_max_us;
    uint64_t images[SIM_NODES_MAX + 1][SIM_CHAINS_MAX]; /* where the disks' images end, at most */
    struct chore masters;
    struct chore nodes;
    struct chore swap;
    bool was_removal_sent[SIM_NODES_MAX + 1];
    bool was_drain_given_up[SIM_NODES_MAX + 1]; /* the latest drain was refused or cancelled */
};

/* One at a time in a program; the world holds no pointer to it. */
extern struct faults faults;

struct sim_process *fault_pick(struct world *world, enum sim_kind kind);
void fault_start_later(struct sim_process *process, uint64_t max_us);
/* Ends is_held: the process starts soon, a node with its supervisor. */
void fault_release(struct sim_process *process);

/* fault_deaths.c */
void fault_kill_node(struct sim_process *node, bool with_host, uint64_t down_max_us);
/* Dead until somebody starts it. */
void fault_kill_node_for_now(struct sim_process *node, bool with_host);
void fault_kill_worker(struct world *world);
void fault_kill_host(struct world *world);
void fault_kill_master(struct world *world);
void fault_kill_point(struct world *world);
void fault_power_cut(struct world *world);
void fault_cut_power_now(struct world *world);
void fault_pause(struct world *world);
void fault_pause_in_batch(struct world *world);
void fault_drift(struct world *world);

/* fault_network.c */
void fault_isolate(struct world *world);
void fault_split(struct world *world);
void fault_cut_link(struct world *world);
void fault_cut_one_way(struct world *world);
void fault_clog(struct world *world);
void fault_storm(struct world *world);
void fault_replay(struct world *world);
void fault_break(struct world *world);
void fault_network_heals(struct world *world);
void fault_alone_begin(struct world *world);
/* Narrows the links, in the worlds whose options ask for it (fault_narrow.c). */
void fault_narrow_begin(struct world *world);

/* fault_disks.c */
void fault_slow_disk(struct world *world);
void fault_disk_full(struct world *world);
void fault_fill_disk(struct sim_process *node, uint64_t us);
void fault_fsync(struct world *world);
void fault_lose_disk(struct world *world);
void fault_short_walks(struct world *world);
void fault_restore_disk(struct world *world);
void fault_disks_heal(struct world *world);

/* fault_chores.c */
void fault_swap_disks(struct world *world);
void fault_replace_node(struct world *world);
/* Whether a late copy of an earlier removal explains the halt. If so, the node restarts empty. */
bool fault_accept_late_removal(struct sim_process *node, const char *why);
/* False: an operator is busy with a node, or none can be spared. */
bool fault_drain(struct world *world);
void fault_drains_begin(struct world *world);
void fault_transfer(struct world *world);
void fault_masters(struct world *world);
/* Whether the masters keep a quorum without one of them. A master whose addition is not committed
 * does not count: the others may never hear of it. */
struct raft;
bool fault_can_spare_master(const struct raft *leader);
void fault_lose_master(struct world *world);
/* The operator removes the master and adds it again. No other change of masters may be under way.
 */
void fault_add_master_again(struct sim_process *master);
void fault_roles(struct world *world);
void fault_chores_end(struct world *world);

/* fault_addresses.c */
void fault_addresses_begin(struct world *world);
void fault_addresses_end(struct world *world);
/* R221. False: a master that follows the leader gives a wrong address for one that runs. */
bool fault_addresses_are_right(struct world *world, struct text *ret_wrong);

/* fault_donors.c */
/* For a node that was drained and removed. False: not in this world. */
bool fault_donor_returns(struct sim_process *node);
/* The cluster is quiet. */
void fault_donors_leave(struct world *world);

/* fault_old_copies.c */
void fault_old_copies_begin(struct world *world);

/* fault_reboots.c */
void fault_reboots_begin(struct world *world);
/* Reboots a host of the healed cluster. False: one of its slots was given away meanwhile. */
bool fault_reboot_is_calm(struct world *world);

/* fault_quotas.c */
void fault_quotas_begin(struct world *world);

/* fault_splits.c */
/* False also while a split is under way, or the masters have no leader. */
bool fault_split_has_room(struct world *world);
/* Call these for every order to split, and for its answer. */
void fault_split_note_order(void);
void fault_split_note_answer(enum err err);
/* Fails the world if the chains have doubled more often than ordered. */
void fault_split_check(struct world *world, const struct cm_state *state);
void fault_splits_begin(struct world *world);

/* fault_readers.c */
void fault_readers_begin(struct world *world);

/* fault_repair_rate.c */
void fault_repair_rate_begin(struct world *world);

/* fault_second.c */
/* Before any process of a world starts. */
void fault_second_init(void);
void fault_second_begin(struct world *world);
/* Whether the node's disk may be lost now. With second faults every piece has to stay intact on
 * another disk. Other worlds wait until nothing at all is missing. */
bool fault_can_spare_disk(const struct sim_process *node);
/* The node's disk has a new bad sector. */
void fault_second_note_sector(const struct sim_process *node);
/* How many reads of the node have met a bad sector of this store, or of its snapshot. */
uint64_t fault_second_sectors_met(const struct sim_process *node, const struct kv_memory *store);
/* If more have than `met_before`, the node's disk may stall. The reader has its answer at once. */
void fault_second_stall(const struct sim_process *node, const struct kv_memory *store,
                        uint64_t met_before);
/* For heartbeats: the stalls that have ended. */
uint64_t fault_second_slow_failures(const struct sim_process *node);

/* fault_stops.c */
void fault_stops_begin(struct world *world);
void fault_stops_end(struct world *world);

#endif
