/* Promises that no key's history can tell: a client or the run judges them as it goes, and writes
 * what it found into the history. The report names only those that somebody has judged. */
#ifndef CATENA_TOOLS_CHAOS_PROMISE_H
#define CATENA_TOOLS_CHAOS_PROMISE_H

#include <stdbool.h>

enum promise {
    PROMISE_OWN_LIST,
    PROMISE_VERSIONS,
    PROMISE_REVOKED,
    PROMISE_TOKENS,
    PROMISE_RECORDS,
    PROMISE_RETAINED,
    PROMISE_CHANGES,
    PROMISE_ANSWERED,
    PROMISE_WHOLE,
    PROMISE_ORDERS,
    PROMISE_ALIVE,
    PROMISE_STATUS,
    PROMISE_LOGS,
    PROMISE_READABLE,
    PROMISE_REPLICAS,
    PROMISE_CLONE,
    PROMISE_RECOVERED,
    PROMISE_LOST,
    PROMISE_SPACE,
    PROMISE_RECREATED,
    PROMISE_RESTORED,
    PROMISE_RESCUED,
    PROMISE_QUOTA,
    PROMISE_LIFECYCLE,
    PROMISE_ENCRYPTED,
    PROMISE_FILES,
    PROMISE_SERIALIZABLE,
    PROMISE_RENAMED,
    PROMISE_TWINS,
    PROMISE_SNAPSHOTS,
    PROMISE_LEFTOVERS,
    PROMISE_CODED,
    PROMISE_FRAGMENTS,
    PROMISE_LOAD,
    PROMISES,
};

/* Its word in histories, and what it says to people. */
const char *promise_name(enum promise promise);
const char *promise_text(enum promise promise);
bool promise_find(const char *name, enum promise *ret_promise);

#endif
