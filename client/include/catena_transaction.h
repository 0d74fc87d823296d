/* libcatena: transactions, multi-gets and atomic renames. Part of catena.h. All of them need
 * feature level 9 (CATENA_UNSUPPORTED). docs/guides/transactions.md is the guide. */
#ifndef CATENA_CATENA_TRANSACTION_H
#define CATENA_CATENA_TRANSACTION_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum { CATENA_TRANSACTION_KEYS_MAX = 100 }; /* also of a multi-get */

struct catena_key {
    const char *bucket;
    const void *key;
    size_t key_length;
};

/* NULL = defaults. */
struct catena_transaction_options {
    size_t struct_size;
    uint32_t timeout_ms; /* 0 = the client's */
    /* An idempotency key; both zero: none. For an hour after a transaction has committed under it,
     * a repeat from any client changes nothing and returns CATENA_OK. A repeat has the same
     * operations on the same keys in the same order; values and conditions are not compared. Any
     * other transaction with this idempotency key and the same first written key gets
     * CATENA_INVALID. */
    uint64_t token_high;
    uint64_t token_low;
};

#define CATENA_TRANSACTION_OPTIONS_INIT                                                            \
    {                                                                                              \
        .struct_size = sizeof(struct catena_transaction_options)                                   \
    }

/* ---- transactions ----
 *
 * A transaction is a list of *parts*, numbered from 0 in the order in which they were added. Each
 * part names a different key, in any bucket. The commit applies all parts at one instant, or none.
 * Nothing is locked or visible before it. A transaction belongs to one thread at a time. */
struct catena_transaction;

/* Asks nobody and does not block. */
CATENA_API enum catena_status catena_transaction_begin(struct catena_client *client,
                                                       struct catena_transaction **ret_transaction);
/* Frees it, committed or not, and discards uploaded values that were not used. Call it before
 * catena_close(). Allowed in callbacks. Keeps catena_error_text(). NULL is allowed. */
CATENA_API void catena_transaction_free(struct catena_transaction *transaction);

/* The next four calls add one part each, and copy their arguments. The options are those of the
 * plain call, without a token and without an import. CATENA_TOO_LARGE: the transaction is full.
 * CATENA_INVALID: it has this key already. After any failure here, later parts and the commit fail
 * in the same way, so it is enough to check the commit. But if only an upload has failed, the
 * commit of a repeat still succeeds.
 *
 * A put blocks while it uploads a value of more than 64 KiB. */
CATENA_API enum catena_status catena_transaction_put(struct catena_transaction *transaction,
                                                     const char *bucket, const void *key,
                                                     size_t key_length, const void *value,
                                                     size_t value_length,
                                                     const struct catena_op_options *options);
/* Puts what was written to a stream from catena_put_stream_open() or catena_stage(), with the
 * stream's key and options. Call it instead of catena_put_stream_commit(). Blocks until the value
 * is uploaded, and frees the stream whatever the outcome. */
CATENA_API enum catena_status catena_transaction_put_stream(struct catena_transaction *transaction,
                                                            struct catena_put_stream *stream);
/* Deleting an absent key succeeds, unless the condition says otherwise. */
CATENA_API enum catena_status catena_transaction_delete(struct catena_transaction *transaction,
                                                        const char *bucket, const void *key,
                                                        size_t key_length,
                                                        const struct catena_op_options *options);
/* A condition or a fence on a key that is not written. */
CATENA_API enum catena_status catena_transaction_check(struct catena_transaction *transaction,
                                                       const char *bucket, const void *key,
                                                       size_t key_length,
                                                       const struct catena_op_options *options);
/* Replaces the options of a part, for example to commit again under another condition. */
CATENA_API enum catena_status
catena_transaction_set_options(struct catena_transaction *transaction, size_t part,
                               const struct catena_op_options *options);

/* Conflicts with other transactions are retried until the timeout (CATENA_BUSY). A part fails the
 * whole transaction with the status that the plain call would have, and the text names it. Only
 * after CATENA_OUTCOME_UNKNOWN may a failed transaction have happened, and then as a whole. After
 * any other failure it can be committed again, without another upload. */
CATENA_API enum catena_status
catena_transaction_commit(struct catena_transaction *transaction,
                          const struct catena_transaction_options *options);
/* As the other asynchronous calls. The transaction must not be touched until the callback, which
 * may inspect and free it. result->info is that of the failed part, or else of part 0. */
CATENA_API enum catena_status
catena_transaction_commit_async(struct catena_transaction *transaction,
                                const struct catena_transaction_options *options,
                                catena_callback callback, void *context);
/* False: the transaction has not failed, or not because of one part. */
CATENA_API bool catena_transaction_failed_part(const struct catena_transaction *transaction,
                                               size_t *ret_part);
/* After CATENA_CONDITION_FAILED, for the failed part: the version that was found. After CATENA_OK:
 * the size and checksum of a put, and for the first part that writes, its new version and id. Those
 * are zeros if the reply was lost and the commit retried; after a repetition, everything is. Valid
 * until the next commit or the free. NULL: there is no such part. */
CATENA_API const struct catena_info *
catena_transaction_info(const struct catena_transaction *transaction, size_t part);

/* Asks whether a commit with these options would be a repeat, and commits nothing. Values do not
 * count, so a transaction with empty ones can ask before anything is uploaded. CATENA_INVALID: the
 * idempotency key is missing, or another transaction has used it. */
CATENA_API enum catena_status
catena_transaction_is_repeat(struct catena_transaction *transaction,
                             const struct catena_transaction_options *options, bool *ret_repeat);
/* Asks whether any transaction has committed under the idempotency key of the options. `first` is
 * the first key that it writes; for a rename, the target; for catena_transact(), keys[0]. One that
 * is in flight may commit later. */
CATENA_API enum catena_status
catena_transaction_has_committed(struct catena_client *client, const struct catena_key *first,
                                 const struct catena_transaction_options *options,
                                 bool *ret_committed);

/* ---- multi-get ---- */

enum catena_read_mode {
    CATENA_READ_VALUES,  /* into memory; CATENA_TOO_LARGE if they exceed 256 MiB together */
    CATENA_READ_STREAMS, /* values of any size */
    CATENA_READ_INFOS,   /* no values, like catena_stat() */
};

struct catena_read {
    bool exists; /* false: the other fields are zero */
    struct catena_info info;
    void *value; /* CATENA_READ_VALUES: info.size bytes, then a NUL */
    /* CATENA_READ_STREAMS: nothing is downloaded before its first read. As with any stream, reading
     * fails with CATENA_NO_KEY once the bytes of a replaced object are gone. */
    struct catena_get_stream *stream;
};

/* Reads `count` different keys as of one instant during the call, into ret_reads[count]. It needs
 * only the right to read, and ignores the idempotency key. CATENA_BUSY: the keys kept changing
 * until the timeout. After a failure there is nothing to release. */
CATENA_API enum catena_status catena_multi_get(struct catena_client *client,
                                               const struct catena_key *keys, size_t count,
                                               enum catena_read_mode mode,
                                               const struct catena_transaction_options *options,
                                               struct catena_read *ret_reads);
/* Frees infos and values, and closes streams. To keep a value or stream, set its field to NULL. */
CATENA_API void catena_reads_release(struct catena_read *reads, size_t count);

/* ---- read-modify-write ---- */

/* Adds parts to the transaction, given the values of the keys at one instant. It runs in the
 * calling thread, possibly several times, and must not commit or free the transaction. Any status
 * but CATENA_OK ends catena_transact() with that status, and nothing is written. */
typedef enum catena_status (*catena_transact_function)(void *context,
                                                       const struct catena_read *reads,
                                                       struct catena_transaction *transaction);
/* Reads the keys, calls the function, and commits its parts on condition that none of the keys has
 * changed. If one has, it starts over after a random delay, until the timeout (CATENA_BUSY). Parts
 * on these keys take no condition and no id of their own; parts on other keys may. All of them
 * count towards the limit, and need the right to write. */
CATENA_API enum catena_status catena_transact(struct catena_client *client,
                                              const struct catena_key *keys, size_t count,
                                              catena_transact_function function, void *context,
                                              const struct catena_transaction_options *options);

/* ---- rename ---- */

enum catena_rename_side { CATENA_RENAME_NEITHER, CATENA_RENAME_SOURCE, CATENA_RENAME_TARGET };

/* NULL = defaults, also for each field. */
struct catena_rename_options {
    size_t struct_size;
    /* A condition, a fence and a cause, as for a delete. */
    const struct catena_op_options *source;
    /* As for a put, with the timeout and the idempotency key of the rename. Metadata that is not
     * NULL replaces the source's. */
    const struct catena_op_options *target;
    /* Called by the renaming thread while it copies. False: CATENA_CANCELLED. */
    bool (*progress)(void *context, uint64_t copied_bytes, uint64_t total_bytes);
    void *context;
    /* The target gets the current time, as it always does in a bucket with versions. Otherwise it
     * keeps the source's, and lifecycle rules count from that. */
    bool renews_mtime;
};

#define CATENA_RENAME_OPTIONS_INIT                                                                 \
    {                                                                                              \
        .struct_size = sizeof(struct catena_rename_options)                                        \
    }

/* Moves an object to another key, in any bucket: the target appears and the source disappears at
 * one instant. Metadata, ETag, multipart layout and encryption stay; no encryption key is needed.
 * The value is first copied through this process, so the time grows with its size. If the source
 * changes meanwhile, the rename starts over.
 *
 * CATENA_NO_KEY: there is no source. *ret_side (may be NULL): which key caused the failure.
 * ret_info (may be NULL): the target's; after CATENA_CONDITION_FAILED, the version that was found
 * at that side. */
CATENA_API enum catena_status
catena_rename(struct catena_client *client, const struct catena_key *source,
              const struct catena_key *target, const struct catena_rename_options *options,
              struct catena_info *ret_info, enum catena_rename_side *ret_side);

#ifdef __cplusplus
}
#endif

#endif
