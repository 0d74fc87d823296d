/* Notices that a data directory, or a folder in it, was deleted, renamed or replaced. Writes to
 * its open files still succeed then, but the next start would not find them (R131).
 *
 * Paths are followed from the directory above the data directory. So renaming that one, or covering
 * its mount, changes nothing: `catena server` deals with those. One thread at a time. */
#ifndef CATENA_BASE_SYSTEM_DIRECTORY_WATCH_H
#define CATENA_BASE_SYSTEM_DIRECTORY_WATCH_H

#include <stddef.h>

struct directory_watch;

/* `folders` are relative to the directory, which is itself ".", and outlive the watch. One that
 * does not exist yet is watched from the first look that finds it. */
struct directory_watch *directory_watch_new(const char *directory, const char *const *folders,
                                            size_t count);
void directory_watch_free(struct directory_watch *watch); /* NULL is allowed */
/* The first folder whose path leads nowhere or to another one; NULL: there is none. Any other error
 * proves nothing. The folders are held open, so the kernel answers from memory. */
const char *directory_watch_look(struct directory_watch *watch);

#endif
