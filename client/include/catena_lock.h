/* libcatena: locks with leases and fencing tokens. Part of catena.h. Needs feature level 5
 * (CATENA_UNSUPPORTED). */
#ifndef CATENA_CATENA_LOCK_H
#define CATENA_CATENA_LOCK_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Each key has a lock, whether an object is there or not. Locks are advisory: they keep nobody from
 * writing, but those who show a token that is out of date. Waiters get a lock in the order of their
 * arrival. The library renews the lease; when its process dies, pauses or is cut off, the next
 * waiter has the lock after ttl_ms. A lock belongs to one thread at a time. */
struct catena_lock;

#define CATENA_WAIT_FOREVER UINT32_MAX
enum { CATENA_LOCK_NOTE_MAX = 64 };

struct catena_lock_options {
    size_t struct_size;
    uint32_t ttl_ms;  /* 0 = 10,000; from 100 ms to a day */
    uint32_t wait_ms; /* for others to give it up; 0: not at all */
    bool is_shared;   /* held together with others that say so; its token guards nothing */
    /* The token guards updates of all keys of the bucket, not only of the lock's own. That costs an
     * update of every chain when the lock is taken and when it is released. All who take one lock
     * have to agree in this, shared holders too: they shut out the tokens of earlier ones. For
     * other keys than the lock's own, a token whose lease has ended is refused from the next holder
     * on. */
    bool guards_bucket;
    /* The object of the lock's key is deleted when the lock is released or lost. */
    bool is_ephemeral;
    const char *note; /* who holds it, for people; NULL: "host:pid" */
    /* Asked at least ten times a second by the thread that waits; true: CATENA_CANCELLED. */
    bool (*is_cancelled)(void *context);
    /* Called once, on a thread of the library, when the lease has ended without a release. Must not
     * block. */
    void (*lost)(void *context);
    void *context;
};
#define CATENA_LOCK_OPTIONS_INIT                                                                   \
    {                                                                                              \
        .struct_size = sizeof(struct catena_lock_options)                                          \
    }

/* What an update shows (catena_op_options.fence), from any process. */
struct catena_fence {
    const void *key; /* of the lock, in the bucket of the update */
    size_t key_length;
    struct catena_version token; /* greater for each later holder */
};

/* CATENA_HELD: somebody else still has it after wait_ms; the text says who. When it returns
 * CATENA_OK, all guarded updates of earlier holders have happened or never will. */
CATENA_API enum catena_status catena_lock_acquire(struct catena_client *client, const char *bucket,
                                                  const void *key, size_t key_length,
                                                  const struct catena_lock_options *options,
                                                  struct catena_lock **ret_lock);
/* Valid until the release. */
CATENA_API const struct catena_fence *catena_lock_fence(const struct catena_lock *lock);
/* By this host's clock; asks nobody. Once false, it stays so. */
CATENA_API bool catena_lock_is_held(struct catena_lock *lock);
/* Frees it, whatever the outcome; before catena_close(), and not in a callback. `lost` does not run
 * afterwards. CATENA_FENCED: it had been lost. NULL is allowed. */
CATENA_API enum catena_status catena_lock_release(struct catena_lock *lock);

struct catena_claim {
    struct catena_version token; /* {0, 0}: it waits */
    uint32_t ttl_ms;
    bool is_shared;
    char note[CATENA_LOCK_NOTE_MAX + 1];
};
/* Holders, then waiters in their order; none: the lock is free. *ret_claims: freed with free(). */
CATENA_API enum catena_status catena_lock_claims(struct catena_client *client, const char *bucket,
                                                 const void *key, size_t key_length,
                                                 struct catena_claim **ret_claims,
                                                 size_t *ret_count);

#ifdef __cplusplus
}
#endif

#endif
