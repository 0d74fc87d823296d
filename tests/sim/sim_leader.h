/* How a simulated node finds the leading master, as chainnode/io/masters.c does. */
#ifndef CATENA_TESTS_SIM_SIM_LEADER_H
#define CATENA_TESTS_SIM_SIM_LEADER_H

#include "tests/sim/sim.h"

/* A node's link to a master has the number SIM_MASTER_LINK + id. */
enum { SIM_MASTER_LINK = 1000, SIM_HEARTBEAT_US = 100000 };

struct sim_leader {
    struct sim_process *process;
    uint32_t leader;                        /* master id, 0 = unknown */
    uint32_t answered[SIM_MASTERS_MAX + 1]; /* the master on each link */
    uint64_t confirmed_until_us;
    struct wire_message last;
    uint32_t last_sent; /* bit per master */
};

void sim_leader_start(struct sim_leader *self, struct sim_process *process);
void sim_leader_stop(struct sim_leader *self);
/* Sends a copy to the leader, or to all masters if none is known. */
void sim_leader_send(struct sim_leader *self, const struct wire_message *message);
/* Takes an item of a link to a master. True: it is a message that the core should see. */
bool sim_leader_hear(struct sim_leader *self, const struct sim_item *item);

#endif
