/* The world that tests of features begin with: one chain of the nodes 1 and 2, and two nodes to
 * spare. Requests go to the chain of their key; what is zero in them is filled in. */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_FIXTURE_H
#define CATENA_TESTS_SCENARIO_CHAIN_FIXTURE_H

#include "base/contract.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/scenario/chain/lib/world_split.h"

extern struct world *world;

/* The tests, each in a new world, after `set_up` if that is not NULL. Returns the exit status. */
int fixture_run(const char *name, const TTest *const *tests, size_t count, void (*set_up)(void));

/* A new map, with what the test has changed of the bucket. */
void push_map(void);
/* The chain has these members from now on; time goes on until they serve. */
void reconfigure(const char *members);
/* Restarts node 1, the head of the chain "12". Each of its timed reads then takes SLOW_READ_US. */
enum { SLOW_READ_US = 50000 };
void slow_down_head(void);
/* Node 3 joins chain 0. What happens in between reaches it live, and in the rows that are copied.
 */
void begin_to_join(void);
void end_joining(void);
/* In every chain the members have the same rows, and the chunks that these name. */
void assert_whole(void);

uint64_t send_put(const char *key, struct slice value, struct wire_put put);
uint64_t send_delete(const char *key, struct wire_delete request);
uint64_t send_get(const char *key, struct wire_get get);
/* Runs the world until nothing moves, asserts the outcome, and returns `current`. */
struct origin expect(uint64_t request, enum err outcome);
/* Valid until the next request. */
const struct wire_message *expect_reply(uint64_t request, enum wire_type type);

#endif
