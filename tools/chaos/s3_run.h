/* One run against a server of S3 that somebody else started: clients, the user's faults, a verdict.
 */
#ifndef CATENA_TOOLS_CHAOS_S3_RUN_H
#define CATENA_TOOLS_CHAOS_S3_RUN_H

#include "tools/chaos/workload/s3/s3_load.h"

enum { S3_HOOK_NAMES_MAX = 200, S3_REQUESTS_USUAL = 1000000 };

struct s3_options {
    const char *endpoint;
    const char *bucket; /* "": one of its own */
    const char *region;
    const char *ca;   /* "": the authorities of this machine */
    const char *dir;  /* as in run.h */
    const char *hook; /* "": no faults */
    const char *faults;
    bool is_virtual_host;
    uint64_t duration_us;
    uint64_t fault_us;    /* how long each lasts */
    uint64_t recovery_us; /* by when everybody has to be answered again */
    uint32_t timeout_ms;
    uint64_t requests_max;
    uint64_t seed;
    struct credentials credentials;
};
/* Exit status: see run.h. */
int s3_run(const struct s3_options *options);

/* ---- the bucket, and what the server can do (s3_bucket.c) ---- */

/* False: *why says what the server answered. */
bool s3_bucket_make(struct s3 *s3, struct text *why);
/* There, and nothing in it below the prefix. */
bool s3_bucket_check(struct s3 *s3, struct text *why);
/* Tries each feature once, on a key of its own. *notes: a sentence a line about each that is
 * missing. False: not even objects can be written and read. */
bool s3_bucket_probe(struct s3 *s3, unsigned *ret_features, struct text *notes, struct text *why);
/* Removes the keys of the book and unfinished uploads below the prefix, and then the bucket if it
 * is ours. False: *why says what stays. */
bool s3_bucket_clean(struct s3 *s3, const struct book *book, bool is_ours, struct text *why);

/* ---- the user's faults (s3_hook.c) ---- */

/* Runs PROGRAM begin NAME, or PROGRAM end NAME, to its end. False: *why. */
bool s3_hook_run(const char *program, const char *moment, const char *name, struct text *why);

#endif
