/* For the tests of fixture.h: a client that sends the steps of a transaction one by one. */
#ifndef CATENA_TESTS_SCENARIO_TRANSACTION_ATTEMPT_H
#define CATENA_TESTS_SCENARIO_TRANSACTION_ATTEMPT_H

#include "tests/scenario/snapshot/snapshots.h"
#include "wire/transaction.h"

enum { HOME = 0, OTHER = 1 }; /* the chains, on the nodes "12" and "34" */
enum { INTENT_US = BOUND_INTENT_MS * 1000, SETTLE_US = 400000 };

/* Keys with the value "old". A split moves the second key of each chain to the child. */
extern const char *home_key, *home_key_2, *other_key, *other_key_2;

struct attempt {
    struct wire_txn txn; /* what all of its messages have in common */
    struct wire_txn_part parts[BOUND_TRANSACTION_KEYS];
    struct slice payloads[BOUND_TRANSACTION_KEYS];
    uint32_t chains[BOUND_TRANSACTION_KEYS]; /* as they were when the parts were added */
    uint64_t epochs[BOUND_TRANSACTION_KEYS];
    uint64_t seqs[WORLD_CHAINS];
    uint32_t count;
};

void attempts_set_up(void);
/* The n-th key that belongs to this chain once there are four. It stays valid. */
const char *key_in(uint32_t chain, unsigned n);
void set_members(uint32_t chain, const char *members);

/* Each attempt is younger than those before it, and valid until 16 more have begun. */
struct attempt *attempt_new(void);
/* The first key is the home key. `value` is borrowed, and may be NULL. */
struct wire_txn_part *add(struct attempt *attempt, enum wire_txn_action action, const char *key,
                          const char *value);
/* Puts the value under home_key and other_key. */
struct attempt *put_both(const char *value);

/* Sends the parts that `chain` had to where the first of them is now. A repeat is a duplicate. */
uint64_t send_step(struct attempt *attempt, enum wire_txn_step step, uint32_t chain);
uint64_t prepare(struct attempt *attempt); /* at the chain of its last part */
uint64_t commit(struct attempt *attempt);
/* Both steps, which must succeed. */
void run_attempt(struct attempt *attempt);
/* RESOLVE messages are lost until world->filter is reset. */
void lose_resolves(void);

uint64_t get(const char *key);
uint64_t plain_put(const char *key, const char *value);
uint64_t list_chain(uint32_t chain, struct wire_list list);
/* NULL: the key is absent. */
void assert_shows(const char *key, const char *value);
void assert_both(const char *value);
size_t count_records(uint32_t node, uint32_t chain);
struct cn_key record_key(const struct attempt *attempt, uint32_t chain);
/* Lets the timers run out. No record is left then, and the replicas are equal. */
void assert_finished(void);

#endif
