/* Compares two states of one bucket by merging their listings, with one page of each in memory. */
#ifndef CATENA_TOOLS_CATENA_SNAPSHOT_COMPARE_H
#define CATENA_TOOLS_CATENA_SNAPSHOT_COMPARE_H

#include "tools/catena/common/name.h"

struct comparison {
    struct catena_client *client;
    const char *old_bucket; /* these two are bucket arguments of the library */
    const char *new_bucket;
    const char *path; /* selects the object of that name and all below it; "" selects all */
    /* Snapshots are listed without their lost keys, which then seem to be absent. */
    bool is_partial;
    /* Gets the ranges in which a snapshot may have lost keys that the path selects, with every page
     * that leaves such keys out. */
    void (*on_lost)(void *context, const struct catena_key_range *range);
    void *lost_context;
};

enum compare_result {
    COMPARE_SAME,
    COMPARE_ADDED,
    COMPARE_REMOVED,
    COMPARE_CHANGED,
    COMPARE_UNDECIDED, /* the listings do not show whether the values are equal */
};

/* `item` is the new side's, except with COMPARE_REMOVED. `old` is the old side's, or NULL.
 * Returning false ends the walk. */
typedef bool (*compare_visit)(void *context, enum compare_result result,
                              const struct catena_list_item *item,
                              const struct catena_list_item *old);

/* Visits each key of either side in order, except the rename journals of mounts. It stops at the
 * first error, so a key is never reported as missing because a listing failed. CATENA_CANCELLED:
 * the visitor or Ctrl-C ended it. */
enum catena_status compare_walk(const struct comparison *comparison, compare_visit visit,
                                void *context);
/* Decides a key that was COMPARE_UNDECIDED, by reading its values if necessary. Any thread. */
enum catena_status compare_values(const struct comparison *comparison, struct slice key,
                                  bool *ret_is_same);
/* Calls on_lost for the old side, a snapshot, without a walk. */
enum catena_status compare_find_lost(const struct comparison *comparison);
/* Whether the path selects any object on the old side. */
enum catena_status compare_has_old(const struct comparison *comparison, bool *ret_has_old);

#endif
