/* A local file that appears complete under its name or not at all. */
#ifndef CATENA_TOOLS_CATENA_LOCAL_H
#define CATENA_TOOLS_CATENA_LOCAL_H

#include <sys/types.h>

#include "tools/catena/common/cli.h"
#include "tools/catena/common/preserve.h"
#include "tools/catena/common/spelling.h"

/* Where a file goes. Nothing in it is owned. */
struct local_place {
    int directory;    /* open until the file is committed or discarded; may be AT_FDCWD */
    const char *name; /* relative to the directory */
    const char *path; /* the same file from the working directory, for messages */
    /* The user typed this path, so a symbolic link is followed and a device or pipe is written to.
     * Otherwise the name comes from a key, and whatever has it is replaced. */
    bool is_given;
    struct spelling *spelling; /* keeps it from the files of other keys; NULL: it is alone */
};
struct local_place local_place_given(const char *path);

struct local_file {
    int fd;
    char *path; /* the final name; of a given path, with symbolic links resolved */
    char *temp; /* NULL: not a regular file (/dev/null, a pipe), written directly */
    int directory;
    char *name; /* path and temp, relative to the directory */
    char *temp_name;
    struct spelling *spelling;
    struct preserved inherited; /* from the file that is replaced, or the default mode */
    bool has_attributes;        /* local_file_set() was called */
};

/* Opens a new file beside `path`. False: *ret_error is a sentence (free it). Call
 * local_file_prepare() once before, from the main thread. The file gets the mode and, if this
 * process may set it, the owner of the file that it replaces. */
void local_file_prepare(void);
bool local_file_open(struct local_file *file, const char *path, char **ret_error);
bool local_file_open_at(struct local_file *file, const struct local_place *place, char **ret_error);
/* The same for secrets: nobody but its owner may read it, whatever was there. */
bool local_file_open_private(struct local_file *file, const char *path, char **ret_error);
bool local_file_write(struct local_file *file, const void *bytes, size_t length, char **ret_error);
/* After the last write: these attributes instead of the inherited ones. Returns 0 or an errno. */
int local_file_set(struct local_file *file, const struct preserved *wanted);
/* The first half of a commit: makes it durable. After a failure, discard it. */
bool local_file_close(struct local_file *file, char **ret_error);
/* Makes it durable and gives it its name; the directory's entry is durable too if `sync_directory`.
 * Releases the file, whatever the outcome; on failure nothing is left. */
bool local_file_commit(struct local_file *file, bool sync_directory, char **ret_error);
/* Writes the last bytes, and commits. Releases the file in the same way. */
bool local_file_finish(struct local_file *file, const void *bytes, size_t length,
                       bool sync_directory, char **ret_error);
void local_file_discard(struct local_file *file);

/* Replaces what is at the place with a symbolic link to `target`, a pipe or a socket, as the type
 * in `mode` says. wanted may be NULL. *ret_why: 0, or why the attributes could not be set. */
bool local_special_make(const struct local_place *place, uint32_t mode, const char *target,
                        const struct preserved *wanted, int *ret_why, char **ret_error);

/* A file or link becomes a directory that holds it as `name`. A directory, or nothing, stays as it
 * is. */
bool local_file_to_directory(const struct local_place *place, const char *name, char **ret_error);
bool local_is_directory(const char *path);

/* A new name in the directory of `path`, for what is not at its place yet. Free it. */
char *local_temp_name(const char *path);
/* Whether the path has such a name in it, as what a killed run leaves has. */
bool local_is_temp(const char *path);

/* Directory and those above it. */
bool local_directory_make(const char *path, char **ret_error);
/* Makes a directory's entries durable. */
void local_directory_sync(const char *path);
/* The same for everything on the file system of a directory. */
void local_file_system_sync(const char *path);

#endif
