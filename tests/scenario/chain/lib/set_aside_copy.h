/* For the tests of fixture.h: a node with a set-aside copy (R62), and an operator's requests. */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_SET_ASIDE_COPY_H
#define CATENA_TESTS_SCENARIO_CHAIN_SET_ASIDE_COPY_H

#include "chainnode/core/format/rows_codec.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { ASIDE_OBJECTS = 3, ASIDE_UPLOAD = 50 };

/* Node 1 alone stores "lost-a" and "lost-b", and "lost-large" with two chunks under ASIDE_UPLOAD.
 * Then it stops, and the chain is restarted from node 2. */
void aside_lose_objects(void);
/* Node 2 stores "other". Then the chain is restarted from node 1, and once more from node 2, whose
 * position is now higher than the versions of the lost objects. */
void aside_lose_objects_again(void);
/* Node 1 returns and sets those objects aside. Returns its copy. */
struct wire_copy aside_return(void);

/* Sends the request to node 1, and returns the request's number. The reply is there at once. */
uint64_t aside_ask(struct wire_rescue request);
struct wire_rescue aside_order(struct wire_copy copy, enum wire_rescue_step step);
/* The set-aside copy that node 1 lists; number 0 if there is none. */
struct wire_copy aside_listed(void);
/* The key of the copy's index-th record in that family. */
struct cn_key aside_key(struct wire_copy copy, unsigned family, unsigned index);

#endif
