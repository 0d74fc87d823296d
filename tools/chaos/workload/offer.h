/* All workloads that a run has, of the library (load.h) and of S3 (s3_load.h), and which of them
 * somebody has asked for. */
#ifndef CATENA_TOOLS_CHAOS_OFFER_H
#define CATENA_TOOLS_CHAOS_OFFER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

/* Before the names of workloads, and so of their keys, that go through a gateway. */
#define OFFER_S3 "s3."

struct offer {
    char name[16];
    const char *what;
    uint32_t level; /* of features, that the cluster has to have */
    bool needs_gateway;
    bool needs_coding;
    const char *program; /* that its workers run; NULL: none */
    /* Why this machine cannot run it, or NULL if it can. NULL: any machine can. */
    const char *(*obstacle)(void);
};

/* False: there are not so many. */
bool offer_get(size_t index, struct offer *ret_offer);
/* `wanted`: names with commas, "s3" for all of that way; "": all. Registers are always wanted:
 * outages are read from them. */
bool offer_is_wanted(const char *wanted, const char *name);
/* False: *why says which name is none. */
bool offer_check(const char *wanted, struct text *why);

#endif
