/* Walks through the versions of the target bucket in key order, one page at a time. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_CURSOR_H
#define CATENA_TOOLS_CATENA_IMPORT_CURSOR_H

#include "tools/catena/import/import.h"

/* Zero it, and set the worker. */
struct import_cursor {
    struct import_worker *worker;
    bool wants_meta; /* may be set too */
    struct catena_versions page;
    size_t at; /* increment it to go on */
    bool has_begun;
};

/* *ret_item is NULL at the end, and valid until the next call. */
enum catena_status import_cursor_peek(struct import_cursor *cursor,
                                      const struct catena_version_item **ret_item);
void import_cursor_release(struct import_cursor *cursor);
/* Whether the target has any version that was not imported from this source. */
enum catena_status import_cursor_find_others(struct import_worker *worker, bool *ret_has_others);

#endif
