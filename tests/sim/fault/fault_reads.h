/* Reads of nodes that fail (R131, R132). They are injected between a node and its disk, so the
 * oracles still see what the disk holds. */
#ifndef CATENA_TESTS_SIM_FAULT_READS_H
#define CATENA_TESTS_SIM_FAULT_READS_H

#include "tests/lib/kv_memory.h"
#include "tests/sim/sim.h"

struct fault_reader {
    const struct sim_process *node;
    struct kv inner;
};

void fault_reads_begin(struct world *world);
/* For some seconds, unless a node has such a sector already. */
void fault_reads_spoil_sector(struct sim_process *node);
void fault_reads_end(void);
/* How the node reads that store. Valid as long as *reader and the store. */
struct kv fault_reader_init(struct fault_reader *reader, const struct sim_process *node,
                            struct kv_memory *store);
/* Reads of the node that have met an unreadable sector. */
uint64_t fault_reads_sector_count(const struct sim_process *node);
/* Whether a read of any node has met such a sector. */
bool fault_reads_have_met_sector(void);
/* True once after a read of the node has failed in another way: then it may stop. */
bool fault_reads_take_failure(const struct sim_process *node);
/* R60: a stale replica could not read a record that named the upload, and applied an entry over it.
 * Then the chain was restarted from that node. The space of such an upload does not return. */
bool fault_reads_has_lost_owner(uint32_t chain, struct id128 upload);

#endif
