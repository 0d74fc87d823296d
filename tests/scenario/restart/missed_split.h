/* For the tests of restarts.h: a node whose replica of chain 0 has missed the split of chain 1. */
#ifndef CATENA_TESTS_SCENARIO_RESTART_MISSED_SPLIT_H
#define CATENA_TESTS_SCENARIO_RESTART_MISSED_SPLIT_H

#include "tests/scenario/restart/restarts.h"

enum { KEYS = 16, PRUNE_US = 5000000 };

const char *name_of(unsigned i);
void put_keys(void);
/* Node 3 has all keys in its stale replica of chain 0. Node 1 alone serves both halves. */
void miss_split(void);
void resync_parent(void);
void assert_child_has_its_keys(void);
void replicate_child(void);
void put_chunks(struct id128 upload);
/* From the child's last key on, so that some of its keys can be read. Returns how many it has. */
unsigned hide_in_parent(uint32_t node, enum err err);
size_t keys_of_child(void);
void replicate_child_and_prune(void);
bool loses_resyncs(struct world *of, const struct world_message *message, void *context);
/* Node 3 is the joiner of the parent, but that resync does not begin. */
void await_resync_of_parent(void);
/* Node 3 crashes when that replica is flagged as incomplete and has at most so many objects. */
void interrupt_deletion(uint32_t chain, size_t objects);

#endif
