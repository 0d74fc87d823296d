/* The changes of one key that its only writer has made and a watch has not told yet. Pure. */
#ifndef CATENA_TOOLS_CHAOS_UNTOLD_H
#define CATENA_TOOLS_CHAOS_UNTOLD_H

#include "tools/chaos/history/book.h"

enum { UNTOLD_MAX = 32 };

struct untold_change {
    struct origin version;
    uint64_t size; /* 0: a deletion */
};

struct untold {
    struct untold_change changes[UNTOLD_MAX]; /* acknowledged; the oldest first */
    uint32_t count;
    uint32_t unknown;   /* updates without an answer: each may be told once, at any time */
    struct origin last; /* that was told */
};

/* The watch tells a change. Returns what is wrong with that (a constant), or NULL. */
const char *untold_tell(struct untold *untold, struct untold_change change);

#endif
