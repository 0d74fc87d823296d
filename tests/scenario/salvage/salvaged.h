/* For the tests of fixture.h: what a salvage finds in the stores of some nodes. */
#ifndef CATENA_TESTS_SCENARIO_SALVAGE_SALVAGED_H
#define CATENA_TESTS_SCENARIO_SALVAGE_SALVAGED_H

#include "chainnode/salvage/salvage.h"
#include "tests/scenario/snapshot/snapshots.h"

/* By node: what the reader would say of a damaged store. Tests set the losses. */
extern struct salvage_store damage[WORLD_NODES + 1];
/* The world's. Tests set it to zero. */
extern struct uuid cluster_id;

/* With versions and snapshots. The words are sorted, and valid until the next call:
 *
 *   KEY=VALUE                an object; "?" follows if it may be outdated
 *   KEY!                     one that cannot be read
 *   old:, aside:, SNAPSHOT:  precede the key of a version, a set-aside object, one in a snapshot
 *   doubt:KEY                a transaction may have changed it
 *   ~CHAIN[FROM,TO]          a gap; without brackets if it has no bounds */
const char *salvaged(const char *nodes);
/* Of the last object that could not be read. */
extern char last_reason[SALVAGE_REASON_BYTES];

/* The record vanishes from the node's chain 0. */
void lose_record(uint32_t node, const char *key);
/* The node's reader reports that the keys [from, to) of chain 0 may be missing or outdated. */
void lose_range(uint32_t node, const char *from, const char *to);
/* The record vanishes, and the reader reports just that key. */
void lose_named_record(uint32_t node, const char *key);

#endif
