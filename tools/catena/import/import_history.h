/* Turns the pages of a source's listing into one history per key. It holds at most two pages, and
 * the versions of a key that spans more. Keys may come in any order. Pure. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_HISTORY_H
#define CATENA_TOOLS_CATENA_IMPORT_HISTORY_H

#include "tools/shared/s3_listing.h"

struct import_version {
    char *id; /* "null" for the null version */
    char *etag;
    uint64_t size;
    uint64_t mtime_ms; /* 0: the source's date is unreadable */
    bool is_marker;
    bool is_latest;
    bool is_reported; /* so that a second attempt at its key does not count it again */
};

struct import_history {
    struct import_history *next;
    struct text key;
    struct import_version *versions; /* oldest first */
    size_t count;
    bool is_new;    /* the target did not have the key when it was listed */
    bool is_repeat; /* the run may have seen the key before: only what is missing counts */
};

bool import_version_is_null(const struct import_version *version);
/* A history without versions. */
struct import_history *import_history_new(struct slice key);
struct slice import_history_key(const struct import_history *history);
/* Frees the whole list. */
void import_histories_free(struct import_history *list);
/* Unlinks the first history of a list that has one. */
struct import_history *import_histories_take(struct import_history **list);
/* Frees the list, but for the first history of that key, which it returns; NULL: it has none. */
struct import_history *import_histories_pick(struct import_history *list, struct slice key);

/* Adds a page. *open is NULL at first, and keeps the keys that the next page may continue. Returns
 * the list of histories that are now complete. */
struct import_history *import_histories_add(struct import_history **open,
                                            const struct s3_listing *page);

#endif
