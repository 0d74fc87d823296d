/* libcatena: stale copies of chains, and what nodes have set aside after
 * catena_admin_chain_restart_from(). Part of catena.h. These calls go to the nodes themselves; with
 * TLS they need an operator's certificate. */
#ifndef CATENA_CATENA_RESCUE_H
#define CATENA_CATENA_RESCUE_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

enum catena_copy_state {
    CATENA_COPY_STALE,      /* what a node has of a chain that it does not serve */
    CATENA_COPY_SPLITTING,  /* being made from a stale copy that is older than a split */
    CATENA_COPY_WAITING,    /* kept until its chain has a live replica */
    CATENA_COPY_MOVING,     /* being set aside and counted */
    CATENA_COPY_SET_ASIDE,  /* neither recovered nor discarded */
    CATENA_COPY_RECOVERED,  /* until it is discarded, or any chain restarts or loses records */
    CATENA_COPY_DISCARDING, /* being deleted */
};

struct catena_copy {
    uint32_t node;
    uint32_t chain;
    uint32_t number; /* tells the copies of one node apart */
    enum catena_copy_state state;
    bool is_incomplete;             /* it may lack objects from before its position */
    bool is_unreadable;             /* it has corrupt records; the rest can be recovered */
    bool lacks_space;               /* the work on it waits for free space on the node */
    bool is_counted;                /* false: objects, bytes and locked are not known */
    bool is_unsplit;                /* they include keys of chains that were split off later */
    struct catena_version position; /* of its newest update */
    uint64_t restart_epoch;         /* from WAITING on: the restart that it is ahead of */
    struct catena_version restart_position; /* the restarted chain had all updates up to this one */
    uint64_t objects; /* from MOVING on: objects, versions and delete markers that are set aside */
    uint64_t bytes;
    uint64_t locked; /* of these, the versions with a retention or a legal hold */
};

struct catena_copies {
    struct catena_copy *items; /* by chain, and then the newest position first */
    size_t count;
    uint32_t *silent_nodes; /* down, unreachable, or of a release that cannot be asked */
    size_t silent_count;
};
CATENA_API enum catena_status catena_admin_copies_list(struct catena_client *client,
                                                       struct catena_copies *ret_copies);
/* When items[index] committed its last write, in ms since 1970 by its node's clock. A restart from
 * it loses the writes after that. 0: not known, or the copy is incomplete or set aside. `copies`
 * must be as it was returned. */
CATENA_API uint64_t catena_copies_written_ms(const struct catena_copies *copies, size_t index);
CATENA_API void catena_copies_release(struct catena_copies *copies);

/* An object, version or delete marker that was lost. Valid during the callback. */
struct catena_lost_object {
    const char *bucket; /* where it is recovered to */
    const void *key;
    size_t key_length;
    uint64_t size;
    bool is_marker;
    bool is_locked;
    const char *error; /* NULL: it was recovered, or would be */
    /* A hash of its bucket, key, value and metadata. A dry run does not know what a recovery from
     * another copy would have written; this finds the objects that both have. */
    uint64_t fingerprint;
    uint64_t mtime_ms; /* when it was written; 0: its node runs an older release */
    bool has_newer;    /* its own bucket has a later write of the key */
};
/* A recovered version keeps its time, and has a source id (catena_import.h) of this prefix and
 * "LOST:SEEN", both as catena_version_format() writes them. LOST orders the lost versions of a key.
 * SEEN is catena_version_item.version of what the key had in its own bucket, 0.0 for nothing, or
 * the word "newer" if that was a later write. Below feature level 9 there is neither. */
#define CATENA_RECOVERED_PREFIX "catena-recover:"
struct catena_recover_options {
    size_t struct_size;
    const char *suffix; /* of the names of the buckets that are written; NULL: "-recovered" */
    bool is_dry_run;    /* nothing is written */
    /* A newer copy of the same history was recovered, so whatever only this one has was replaced or
     * deleted later. Only locked versions are looked for, and erasure-coded objects that the chain
     * cannot read. */
    bool is_superseded;
    /* May be NULL. Returns false to stop with CATENA_CANCELLED. */
    bool (*on_object)(void *context, const struct catena_lost_object *object);
    void *context;
    /* Both or neither, to recover many keys at a time. The first has task(argument) run on any
     * thread, and blocks while there are too many; the second waits until all have ended. The tasks
     * call on_object, one at a time. */
    void (*start_task)(void *context, void (*task)(void *argument), void *argument);
    void (*await_tasks)(void *context);
};
#define CATENA_RECOVER_OPTIONS_INIT                                                                \
    {                                                                                              \
        .struct_size = sizeof(struct catena_recover_options)                                       \
    }
struct catena_recovery {
    uint64_t recovered; /* by this call */
    uint64_t bytes;     /* of these */
    uint64_t skipped;   /* recovered before, not lost, or replaced or deleted since */
    uint64_t failed;    /* corrupt in this copy */
};
/* Writes what a set-aside copy has of bucket NAME as versions into the bucket NAME + suffix, which
 * is created if need be, with metadata, parts, retention and legal hold. NAME itself is only read.
 * What is there already is not written again, so an interrupted call is simply repeated. If nothing
 * failed the copy becomes RECOVERED; otherwise the result is CATENA_CORRUPT. *ret_recovery is set
 * in any case. CATENA_BUCKET_EXISTS: a bucket of that name is in other use. CATENA_BUSY: a chain
 * was restarted or lost records during the call; repeat it. */
CATENA_API enum catena_status catena_admin_recover(struct catena_client *client,
                                                   const struct catena_copy *copy,
                                                   const struct catena_recover_options *options,
                                                   struct catena_recovery *ret_recovery);
/* Has the node delete a set-aside copy. CATENA_PROTECTED: it is not RECOVERED and `is_forced` is
 * false; or, whatever `is_forced` says, it has a version under retention or legal hold that is not
 * protected as well in its own bucket or in the one with that suffix, or any bucket has object lock
 * and the node cannot rule out unreadable records. CATENA_BUSY: the node is still
 * counting the copy. */
CATENA_API enum catena_status catena_admin_discard(struct catena_client *client,
                                                   const struct catena_copy *copy,
                                                   const char *suffix, bool is_forced);

/* The erasure-coded fragments of what the restarts of a chain have lost. Only a set-aside copy, or
 * a replica that is still away, can refer to them. */
struct catena_lost_fragments {
    uint32_t chain;
    uint64_t restart_epoch; /* of its newest restart */
    uint64_t bytes;         /* on all disks together, as far as their holders have counted */
    bool is_discarded;      /* their deletion is ordered */
};
/* Asks the masters. Ascending by chain, at most 1024. Free *ret_items with free(). */
CATENA_API enum catena_status
catena_admin_lost_fragments_list(struct catena_client *client,
                                 struct catena_lost_fragments **ret_items, size_t *ret_count);
/* Orders their deletion, which begins when every node has reported that it has no set-aside copy
 * left to recover. A disk that returns later cannot recover its coded objects.
 * CATENA_CONDITION_FAILED: the chain was restarted again. CATENA_UNSUPPORTED: the cluster is below
 * feature level 10. */
CATENA_API enum catena_status
catena_admin_lost_fragments_discard(struct catena_client *client,
                                    const struct catena_lost_fragments *fragments);

/* Gives up the lost records of a chain, which catena_damaged_get lists: their keys no longer exist,
 * and can be listed and written again. Nothing else changes. CATENA_BUSY: the chain was still being
 * repaired at the deadline. CATENA_UNSUPPORTED: the cluster is below feature level 10, or only
 * catena_admin_chain_restart_from can give up this loss, because its bounds are not known. */
CATENA_API enum catena_status catena_admin_give_up(struct catena_client *client, uint32_t chain);

#ifdef __cplusplus
}
#endif

#endif
