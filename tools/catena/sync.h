/* What makes a copy of a tree a sync: only what differs is copied.
 *
 * content.h says when an object and a file are the same. An encrypted object that differs from its
 * file stays as it is: what is stored in its place would be plain. Main thread only. */
#ifndef CATENA_TOOLS_CATENA_SYNC_H
#define CATENA_TOOLS_CATENA_SYNC_H

#include "tools/catena/content.h"
#include "tools/catena/name.h"

struct sync_object {
    char *key;
    struct catena_version version;
    struct content content;
    bool is_wanted; /* there is a file for it, or something else with its name */
};

struct sync {
    struct cli *cli; /* these two: after sync_begin() */
    const char *bucket;
    bool is_dry_run;
    uint64_t unchanged;
    /* into the cluster: what is there, by key, as far as files can have such names */
    size_t prefix_length;
    struct sync_object *objects;
    size_t count;
    size_t capacity;
};

/* Reads what is below name. */
enum catena_status sync_begin(struct sync *sync, struct cli *cli, const struct name *name);
/* Also of one that is all zeros. */
void sync_release(struct sync *sync);
/* One of them with its metadata, in the order of their keys; context: the sync. Returns true. */
bool sync_add(void *context, const struct catena_list_item *item);
/* What is here under the key is not copied, such as a link to a directory: neither its object nor
 * what is below it goes. */
void sync_keep(struct sync *sync, const char *key);
/* The file's object is there and the same; it is wanted in any case. */
bool sync_has_object(struct sync *sync, const char *key, int fd);
/* There is an object that keeps the empty directory. Bytes that it has stay. */
bool sync_has_directory(struct sync *sync, const char *key);
/* There is an object of that name, and it is encrypted. */
bool sync_is_encrypted(const struct sync *sync, const char *key);
/* The object's file is there and the same. item: with its metadata. */
bool sync_has_file(struct sync *sync, const struct catena_list_item *item, const char *path);
/* There is a file for at least one of the objects. */
bool sync_wants_any(const struct sync *sync);
/* Removes the objects that no file asked for, unless they were changed meanwhile. */
enum cli_exit sync_remove_others(const struct sync *sync, struct cli *cli, const struct name *name,
                                 uint64_t *ret_removed);
/* With a dry run, prints what would be done and returns true. */
bool sync_only_tells(const struct sync *sync, const char *verb, const char *what);

#endif
