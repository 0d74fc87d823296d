/* One coding group of shape 2+2 on the nodes 1 to 4 of a chain world, with node 5 as a spare. The
 * test plays the masters, and the chain on node 6: it sends fragments and decides fates. Stripes
 * are numbered from 0, and GROUP_RUN of them in a row form an attempt. */
#ifndef CATENA_TESTS_SCENARIO_HOLDER_GROUP_WORLD_H
#define CATENA_TESTS_SCENARIO_HOLDER_GROUP_WORLD_H

#include "chainnode/core/format/work.h"
#include "tests/scenario/chain/lib/chain_world.h"

enum { GROUP_WIDTH = 4, GROUP_SPARE = 5, GROUP_HEAD = 6, GROUP_RUN = 3, GROUP_STRIPES = 48 };
enum { GROUP_CHUNK_BYTES = 1001, GROUP_NO_ANSWER = 255 };

struct group_world {
    struct world *world;
    struct wire_group info;
    struct wire_group_slot slots[GROUP_WIDTH];
    struct cn_work *stripes[GROUP_STRIPES];   /* encoded */
    uint8_t fates[GROUP_STRIPES / GROUP_RUN]; /* by attempt; live at first; or GROUP_NO_ANSWER */
    bool is_lost[WIRE_FATE + 1][WORLD_NODES + 1]; /* messages, by type and receiver */

    struct wire_slot_report reports[WORLD_NODES + 1]; /* the last one of each node */
    uint32_t done;                                    /* the last FRAGMENT_DONE's `err` */
    unsigned sent[WIRE_FATE + 1];                     /* messages between nodes, by type */
    unsigned names_listed;
    unsigned losses_reported;
    uint32_t asked_nodes;                    /* a bit for each that has got a FRAGMENT_GET */
    uint64_t listed_stripes;                 /* a bit for each whose last FATE_ASK had is_lost */
    struct wire_message last[WIRE_FATE + 1]; /* the last message of each type */
};

extern struct group_world group;

/* Stores the first `stripes` on all holders, and waits until they are confirmed. */
void group_begin(unsigned stripes);
void group_begin_at_level(unsigned stripes, uint32_t level);
void group_end(void);
void group_wait(unsigned seconds);
/* Makes a new version of the map, and sends it to all nodes that listen. */
void group_push(void);
/* Gives the slot to `node`, in a new epoch. */
void group_assign(uint8_t slot, uint32_t node);
void group_complete(uint8_t slot);
void group_stop(uint32_t node); /* with a power loss */
void group_start(uint32_t node);

void group_send(uint32_t node, const struct wire_message *message);
/* These return the answer of the slot's holder, or GROUP_NO_ANSWER. */
uint32_t group_put(unsigned stripe, uint8_t slot, uint64_t epoch);
uint32_t group_delete(unsigned stripe, uint8_t slot, uint64_t epoch);

/* How many of the stripes have the right bytes of `slot` on the node's disk. */
unsigned group_intact(uint32_t node, uint8_t slot);
struct cn_fragment_counts group_counts(uint32_t node);
/* Both act on the slot's holder. It notices the corruption, as a reader would, but not the loss. */
void group_corrupt(unsigned stripe, uint8_t slot);
void group_lose(unsigned stripe, uint8_t slot);

#endif
