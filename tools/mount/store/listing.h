/* The names in a directory, a page of the cluster's listing at a time: memory does not grow with
 * the directory. Keys that are no file names are left out. Blocks; one thread at a time. */
#ifndef CATENA_TOOLS_MOUNT_LISTING_H
#define CATENA_TOOLS_MOUNT_LISTING_H

#include "tools/mount/store/store.h"

struct listing_entry {
    char *name;
    bool is_directory;
    struct object object; /* of a file, if the cluster told of it */
};

/* Begin with zeros. */
struct listing {
    struct listing_entry *own; /* come first, and hide the cluster's of the same names */
    size_t own_count;
    struct listing_entry *page;
    size_t page_count;
    uint64_t passed;   /* entries of earlier pages */
    uint64_t asked_us; /* for this page */
    struct path after; /* its last key, without the directory, which may be renamed meanwhile */
    bool is_last_page;
};

/* Before the first page. */
void listing_add_own(struct listing *listing, const char *name, bool is_directory);
/* Gets the page that has the entry of that index, or the last one. Going back costs all pages up to
 * there. */
int listing_seek(struct listing *listing, struct store *store, const struct path *directory,
                 uint64_t index);
/* NULL: it is not on this page. */
const struct listing_entry *listing_at(const struct listing *listing, uint64_t index);
/* Zeros afterwards. */
void listing_release(struct listing *listing);

#endif
