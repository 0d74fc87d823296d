/* Field lists of transactions (R77-R84). Only wire/messages.h includes this; its head says how such
 * a list is read and extended. wire/transaction.h has the contract between clients and heads. */
#ifndef CATENA_WIRE_TRANSACTION_FIELDS_H
#define CATENA_WIRE_TRANSACTION_FIELDS_H

enum wire_txn_step {
    WIRE_TXN_PREPARE,
    WIRE_TXN_COMMIT,
    WIRE_TXN_ABORT,
    WIRE_TXN_RESERVE,
    WIRE_TXN_UNRESERVE,
};

enum wire_txn_action {
    WIRE_ACTION_CHECK,
    WIRE_ACTION_PUT,      /* like WIRE_PUT_VALUE */
    WIRE_ACTION_COMPLETE, /* like WIRE_PUT_COMPLETE */
    WIRE_ACTION_DELETE,   /* like a DELETE of an object or a version; an absent one is no error */
};

/* One key of a transaction. Fields without a comment are those of PUT and DELETE. */
#define WIRE_FIELDS_txn_part(F)                                                                    \
    F(U8, action, 0) /* enum wire_txn_action */                                                    \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U8, condition, 0)                                                                            \
    F(ORIGIN, match, 0)                                                                            \
    F(U32, payload_bytes, 0) /* its share of the message's payload, in the order of the parts */   \
    F(U64, size, 0)                                                                                \
    F(U64, checksum, 0)                                                                            \
    F(BYTES, meta, BOUND_META_BYTES)                                                               \
    F(ID128, upload, 0)                                                                            \
    F(U32, chunk_count, 0)                                                                         \
    F(U32, chunk_bytes, 0)                                                                         \
    F(ID128, multi, 0)                                                                             \
    F(U32, part, 0)                                                                                \
    F(U8, protection, 0)                                                                           \
    F(U64, retain_ms, 0)                                                                           \
    WIRE_GUARDS(F)                                                                                 \
    F(U8, cause, 0)                                                                                \
    F(U64, mtime_ms, 0) /* ignored if it is 0 or in the future, or if the bucket has versions */

#define WIRE_FIELDS_txn_key(F)                                                                     \
    F(U64, bucket, 0)                                                                              \
    F(BYTES, key, BOUND_KEY_BYTES)                                                                 \
    F(U64, epoch, 0) /* of its chain in the client's map when the attempt began (R83) */

/* client -> head */
#define WIRE_FIELDS_txn(F)                                                                         \
    F(U64, request, 0)                                                                             \
    F(U32, chain, 0)                                                                               \
    F(U64, epoch, 0)                                                                               \
    F(U64, map_version, 0)                                                                         \
    F(U64, session, 0)                                                                             \
    F(U64, seq, 0)                                                                                 \
    F(U64, seq_floor, 0)                                                                           \
    F(U64, session_owner, 0)                                                                       \
    F(U8, step, 0)      /* enum wire_txn_step */                                                   \
    F(ID128, id, 0)     /* random, and new for each attempt */                                     \
    F(U64, begun_ms, 0) /* wall clock at the first attempt: the older one goes first (R82) */      \
    F(STRUCT, home, txn_key)                                                                       \
    F(U64, commit_seq, 0) /* PREPARE: the `seq` that is reserved for the COMMIT */                 \
    F(ARRAY, parts, txn_part, BOUND_TRANSACTION_KEYS) /* those of this chain */                    \
    F(ARRAY, others, txn_key, BOUND_TRANSACTION_KEYS) /* COMMIT, ABORT: all prepared keys */       \
    F(ID128, token, 0)     /* COMMIT, ABORT: the idempotency key, or none */                       \
    F(U64, digest, 0)      /* of the request, stored with the token; 0: none (R86) */              \
    F(BOOL, takes_time, 0) /* it may be refused because `begun_ms` is in the future (R172) */

enum wire_resolve_kind {
    WIRE_RESOLVE_ASK,       /* participant -> home: abort it, unless it has committed */
    WIRE_RESOLVE_COMMITTED, /* home -> participant */
    WIRE_RESOLVE_ABORTED,   /* home -> participant */
    WIRE_RESOLVE_DONE,      /* participant -> home: its writes are committed */
    WIRE_RESOLVE_AWAITED,   /* tail -> its head, with only `chain`: a reader waits for an intent */
    WIRE_RESOLVE_WEIGH,     /* home -> participant: what would its parts add? (R171) */
    WIRE_RESOLVE_WEIGHED,   /* participant -> home, with `weights` */
};

/* What a prepared part adds to its bucket. The amounts are signed. */
#define WIRE_FIELDS_txn_weight(F)                                                                  \
    F(U64, key_hash, 0) /* hash_bytes(key, bucket) */                                              \
    F(U64, objects, 0)                                                                             \
    F(U64, bytes, 0)

/* node -> head (R79, R80). Any of them may be lost, repeated or late. */
#define WIRE_FIELDS_resolve(F)                                                                     \
    F(U8, kind, 0)   /* enum wire_resolve_kind */                                                  \
    F(U32, chain, 0) /* the receiver's */                                                          \
    F(U32, from_chain, 0)                                                                          \
    F(U32, from_splits, 0) /* how often the range of that chain was halved */                      \
    F(ID128, id, 0)                                                                                \
    F(U64, home_bucket, 0)                                                                         \
    F(BYTES, home_key, BOUND_KEY_BYTES)                                                            \
    F(U64, session, 0)                                                                             \
    F(U64, commit_seq, 0)                                                                          \
    F(U64, session_owner, 0)                                                                       \
    F(ARRAY, weights, txn_weight, BOUND_TRANSACTION_KEYS)                                          \
    F(U64, from_restart, 0) /* the epoch of the sending chain's newest restart (R160) */

#endif
