/* What the clients of the topic `transactions` did and saw. The whole history has to be strictly
 * serializable, and that of each key linearizable: only the latter check understands absent keys
 * and failed conditions. */
#ifndef CATENA_TESTS_SIM_CHECK_TRANSACTIONS_H
#define CATENA_TESTS_SIM_CHECK_TRANSACTIONS_H

#include "tests/sim/workload/topic.h"

#define TXN_VERSIONED_BUCKET "topic-versioned"

/* Keys are numbered. The accounts are in one bucket, and the other keys in the other. */
enum {
    TXN_ACCOUNTS = 4,      /* their balances add up to 0; an absent one has 0 */
    TXN_FIRST_LASTING = 5, /* keys from this one on are never deleted */
    TXN_KEYS = 8,
};

enum txn_action { TXN_CHECK, TXN_PUT, TXN_DELETE };

/* A state of a key. */
struct txn_value {
    uint32_t writer; /* 0: the key is absent */
    int64_t balance;
    struct origin version;
};

struct txn_part {
    uint32_t key;
    enum txn_action action;
    bool is_conditional; /* on the key being as it was read */
    struct txn_value read;
    int64_t balance; /* of a put */
};

/* One transaction, multi-get, snapshot or plain operation. It lives as long as the world. */
struct txn;

void txn_history_begin(bool are_accounts_versioned);
struct slice txn_bucket(uint32_t key);
struct slice txn_key(uint32_t key);
/* From now on every put to the versioned bucket has to leave a version. */
void txn_note_versioning(void);

struct txn *txn_call(const char *kind);
/* It checks or writes this key. The first one is its home key. */
void txn_note_key(struct txn *txn, uint32_t key);
/* The value that the transaction puts. No two values of a key have the same size. */
struct buf *txn_value_new(struct txn *txn, const struct txn_part *part);
/* `outcome` is that of the whole. Call it before the parts are recorded. */
void txn_return(struct txn *txn, enum err outcome);
/* `result` is the part's own; all zero if there is none. */
void txn_record_part(struct txn *txn, const struct txn_part *part, const struct cl_result *result);
/* `result` is that of a GET or STAT, with ERR_OK or ERR_NO_KEY. */
struct txn_value txn_record_read(struct txn *txn, uint32_t key, const struct cl_result *result);
/* A complete listing. A snapshot's shows one instant; any other, one instant for each key. */
void txn_record_listing(struct txn *txn, struct slice bucket, const struct wire_list_item *items,
                        uint32_t count, bool is_snapshot);
/* Only the loss of the commit record lets a chain discard its share while others keep theirs. */
bool txn_may_lose_share(const struct txn *txn, uint32_t key);
/* One of two runs under the same idempotency key has succeeded, and this is the other's result. */
void txn_check_twin(const struct txn *txn, const struct txn_part *parts, uint32_t count,
                    const struct cl_result *other);
/* All versions of the key in the end: each committed put once, and no other. */
void txn_check_versions(uint32_t key, const struct wire_list_item *items, uint32_t count);

void txn_history_check(void);
void txn_history_release(void);

#endif
