/* Walks through the versions of the target bucket in key order, one page at a time. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_CURSOR_H
#define CATENA_TOOLS_CATENA_IMPORT_CURSOR_H

#include "tools/catena/import/import.h"

/* Zero it, and set the worker. */
struct import_cursor {
    struct import_worker *worker;
    bool wants_meta; /* may be set too */
    struct catena_versions page;
    size_t at;
    bool has_begun;
    enum catena_status status; /* of the last take */
};

/* The next version, valid until the next call. NULL at the end, after a failure, or if its key is
 * beyond that of `last`, which may be NULL. */
const struct catena_version_item *import_cursor_take(struct import_cursor *cursor,
                                                     const struct import_history *last);
void import_cursor_release(struct import_cursor *cursor);
/* Whether the target has any version that was not imported from this source. */
enum catena_status import_cursor_find_others(struct import_worker *worker, bool *ret_has_others);

#endif
