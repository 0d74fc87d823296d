/* For tests in which a replica loses a block of records. The world is that of the fixture. */
#ifndef CATENA_TESTS_SCENARIO_LOSSES_LOSSES_H
#define CATENA_TESTS_SCENARIO_LOSSES_LOSSES_H

#include "chainnode/core/types/cn_rows.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { OBJECTS = 40, OTHER_BUCKET = 2 };
enum { DAMAGE_FLAGS = WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST | WIRE_REPORT_CORRUPT };
/* What an intact replica of a chain with an open loss reports. */
enum { HAS_OPEN_LOSS = WIRE_REPORT_LOST | WIRE_REPORT_CORRUPT };

/* Stores OBJECTS objects with the value "first" on the nodes 1, 2 and 3, and creates a second
 * bucket. */
void losses_set_up(void);
/* Valid until the next call. */
const char *key_of(unsigned object);
struct cn_key record_key(unsigned object);
uint32_t damage_flags(uint32_t node);

void stop_node(uint32_t node);
/* The node returns with its disk, and has no role. */
void return_node(uint32_t node);
/* What a rewrite of the store leaves of a corrupt block: the node restarts without the records of
 * [from, to) in OBJECTS, and knows that. It has no role until the next configuration. */
void lose_block(uint32_t node, struct cn_key from, struct cn_key to);
/* Node 1 loses the objects [first, end), and starts the chain alone. */
void lose_objects(unsigned first, unsigned end);
/* Lets repairs run to their end. */
void settle(void);
/* Resyncs the node, and makes it the last of `members`. */
void join(uint32_t node, const char *members);

void assert_get(unsigned object, const char *value);
void assert_get_fails(unsigned object, enum err err);
/* The error of a listing at the tail, or ERR_OK. */
enum err list_result(struct wire_list list);
/* The masters record the loss that the head has reported, if any, and push the map. */
void record_loss(void);
/* Repeats the order until the head accepts or refuses it. */
enum err give_up(void);
const struct wire_damage_listed *list_damage(uint32_t node);

#endif
