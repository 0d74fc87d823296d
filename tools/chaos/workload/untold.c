#include "tools/chaos/workload/untold.h"

#include <string.h>

const char *untold_tell(struct untold *untold, struct untold_change change)
{
    if (origin_compare(change.version, untold->last) <= 0)
        return "a change was told twice, or after a later one";
    untold->last = change.version;
    int order =
        untold->count == 0 ? -1 : origin_compare(change.version, untold->changes[0].version);
    if (order > 0)
        return "an acknowledged change was passed over";
    if (order < 0 && untold->unknown == 0)
        return "a change was told that nobody made";
    if (order < 0) {
        untold->unknown--;
        return NULL;
    }
    bool is_same = change.size == untold->changes[0].size;
    untold->count--;
    memmove(untold->changes, untold->changes + 1, untold->count * sizeof change);
    return is_same ? NULL : "a change was told with another kind or size";
}
