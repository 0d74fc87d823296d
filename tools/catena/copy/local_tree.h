/* A tree of local files, reached from the descriptor of its top directory. No symbolic link below
 * the top is followed, not even one that replaces a directory while this process works. */
#ifndef CATENA_TOOLS_CATENA_LOCAL_TREE_H
#define CATENA_TOOLS_CATENA_LOCAL_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

/* These return a descriptor for the ...at() calls (O_PATH), or -1 with errno. */

/* The top may be a symbolic link: the user named it. */
int local_tree_top(const char *path);
/* The directory at the first `length` bytes of `path`. mode other than 0: missing directories are
 * made, the last one with that mode. ELOOP: a symbolic link is in the way. Any thread. */
int local_tree_open(int top, const char *path, size_t length, mode_t mode);
/* The directory that holds `path`, whose last part is *ret_name. A slash at the end is part of it.
 */
int local_tree_parent(int top, const char *path, const char **ret_name);
/* Lets the owner write into the directory, if that is this process. False: it was left as it is. */
bool local_tree_make_writable(int directory);

struct local_entry {
    int parent;       /* the directory that holds it */
    const char *name; /* in that directory */
    const char *path; /* from the top. That of a directory ends with '/'; the top's is "" */
    struct stat status;
};

/* What a visitor says of an entry: bits that are collected for the directory above it. */
typedef unsigned local_findings;

struct local_visitor {
    void *context;
    bool needs_only_types; /* of a regular file, `status` may have nothing else */
    /* False ends the walk. */
    bool (*goes_on)(void *context);
    /* False: the directory is not read, and `leave` is not called for it. */
    bool (*enter)(void *context, const struct local_entry *directory);
    /* Anything but a directory. */
    local_findings (*visit)(void *context, const struct local_entry *entry);
    /* After all entries of the directory, with their findings. May be NULL. */
    local_findings (*leave)(void *context, const struct local_entry *directory,
                            local_findings below);
    /* An entry could not be examined, or a directory could not be read completely. */
    local_findings (*fail)(void *context, const char *path, int why);
};

/* Depth first, in no particular order. Holds one descriptor for each level. */
void local_tree_walk(int top, const struct local_visitor *visitor);

#endif
