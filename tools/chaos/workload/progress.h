/* What a client shares with whoever runs the test, and with the client that follows it when it is
 * killed: a file in memory. */
#ifndef CATENA_TOOLS_CHAOS_PROGRESS_H
#define CATENA_TOOLS_CHAOS_PROGRESS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/chaos/history/book.h"

enum { PROGRESS_WORKERS = 160, PROGRESS_KEY_BYTES = 48, PROGRESS_CHAINS = 24 };

/* An update that was called and is not in the history yet. */
struct progress_call {
    atomic_bool is_open; /* set after the rest */
    char key[PROGRESS_KEY_BYTES];
    struct record record;
};

struct progress {
    atomic_uint_fast64_t answered_us[PROGRESS_WORKERS]; /* 0: no such worker */
    atomic_uint transactions;                           /* how many writing ones have begun */
    /* Written by the run. */
    atomic_bool is_of_run;         /* the cluster is thrown away afterwards */
    atomic_bool with_coding;       /* the run switches erasure coding on in all buckets */
    atomic_uint_fast64_t asked_us; /* it waits for everybody to be answered after that time */
    atomic_uint restores; /* of the masters: counts backups and their ends, so odd between them */
    atomic_uint level;    /* of features, at least: masters that elect do not tell it */
    /* Records are corrupt on all replicas of a chain: CATENA_CORRUPT is an honest failure. */
    atomic_bool has_corrupt_records;
    atomic_bool is_held;                     /* workers wait before their next step */
    atomic_bool is_parked[PROGRESS_WORKERS]; /* written by each worker: it waits for that reason */
    /* For the next life. */
    atomic_uint values; /* given out so far */
    atomic_uint chains; /* that have a register; set after their keys */
    char chain_keys[PROGRESS_CHAINS][PROGRESS_KEY_BYTES];
    struct progress_call calls[PROGRESS_WORKERS];
};

/* NULL: errno. Made if it is not there. "": shared with nobody. */
struct progress *progress_open(const char *path);
void progress_close(struct progress *progress);
/* There are workers, and each was answered after that time. */
bool progress_since(const struct progress *progress, uint64_t since_us);
/* Every worker waits because of `is_held`. */
bool progress_is_parked(const struct progress *progress);
/* Some update is under way. */
bool progress_is_updating(const struct progress *progress);

#endif
