/* How long a user waits: the longest time in which one worker, which does one operation after the
 * other on one key, got no answer. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_OUTAGE_H
#define CATENA_TOOLS_CHAOS_HISTORY_OUTAGE_H

#include "tools/chaos/history/book.h"

/* Of those workers that read (is_read) or write page->name..., over all pages whose names begin
 * with `prefix`: the longest gap between two answers that reaches into [from_us, to_us). 0: there
 * was nobody. An answer is anything but a failure or a lost one. */
uint64_t outage_longest(const struct book *book, const char *prefix, bool is_read, uint64_t from_us,
                        uint64_t to_us);

/* For workers that change from key to key: from a call to the worker's next answer, however many
 * operations failed between them. */
struct wait {
    uint64_t from_us;
    uint64_t to_us;
};
/* All on the pages of a group (page_is_of). Free with mem_free(). */
struct wait *waits_find(const struct book *book, const char *group, size_t *ret_count);
/* The longest that reaches into [from_us, to_us); 0: none does. */
uint64_t waits_longest(const struct wait *waits, size_t count, uint64_t from_us, uint64_t to_us);

#endif
