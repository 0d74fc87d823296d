/* Whether an object that many append to is what one of them was told. Each record is a value
 * (value.h). Pure. */
#ifndef CATENA_TOOLS_CHAOS_APPENDED_H
#define CATENA_TOOLS_CHAOS_APPENDED_H

#include "base/text.h"

/* An append with a known outcome. */
struct appended {
    uint32_t value;
    bool is_done; /* false: it did not happen, and will not */
    uint64_t offset;
};

/* The object, read after these appends, consists of whole records, none of them twice; those that
 * were done are at their offsets, those that failed nowhere. False: *why is appended a sentence. */
bool appended_check(struct slice object, const struct appended *appends, size_t count,
                    struct text *why);

#endif
