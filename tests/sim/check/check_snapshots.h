/* Compares the listings of a bucket's snapshots with each other and with those of the bucket. It
 * knows nothing of the writes, so it works for the bucket of any workload. */
#ifndef CATENA_TESTS_SIM_CHECK_SNAPSHOTS_H
#define CATENA_TESTS_SIM_CHECK_SNAPSHOTS_H

#include "tests/sim/workload/topic.h"

/* A complete listing. Its memory is freed with the world. */
struct view {
    struct view *next; /* of the same bucket */
    const char *name;  /* BUCKET or BUCKET@NAME */
    uint64_t from_us;  /* each item is as of some instant between these two */
    uint64_t until_us;
    struct wire_list_item *items;
    uint32_t count;
    uint32_t capacity;
};

/* Copies the item. */
void view_add(struct view *view, const struct wire_list_item *item);
/* The first item of that key, or NULL. */
const struct wire_list_item *view_find(const struct view *view, struct slice key);

/* Each of these fails the world unless its claim holds. */

void views_expect_equal(const struct view *first, const struct view *again);
/* The objects are exactly the newest versions that are not delete markers. */
void views_expect_newest(const struct view *objects, const struct view *versions);
/* A GET agrees with the listing. `item` is NULL if the key is not listed. */
void view_expect_read(const struct view *view, struct slice key, const struct wire_list_item *item,
                      const struct cl_result *read);
/* In the list of a bucket's views, no object goes back to an older version, and what two views show
 * is shown by all between them. So a snapshot misses nothing, revives nothing, and has nothing from
 * its future. */
void views_expect_one_history(const struct view *views);

#endif
