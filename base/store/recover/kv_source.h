/* The files of a store that may be damaged. They are read and linked, and never written. Only for
 * base/store. */
#ifndef CATENA_BASE_STORE_KV_SOURCE_H
#define CATENA_BASE_STORE_KV_SOURCE_H

#include <limits.h>

#include "base/buf.h"
#include "base/err.h"

struct kv_numbers {
    uint64_t *items; /* ascending */
    size_t count;
};

struct kv_source {
    char directory[PATH_MAX]; /* absolute */
    struct kv_numbers tables;
    struct kv_numbers logs;
    struct kv_numbers manifests;
    uint64_t number_max; /* of all these */
    bool is_partial;     /* the listing has failed, so there may be more files */
};

/* Lists the directory. Errors as of err_of_errno; the caller releases the source in any case. */
enum err kv_source_open(const char *directory, struct kv_source *ret_source);
/* Adds the file if it can be reached by its name. */
void kv_source_look_up(struct kv_source *source, const char *name);
void kv_source_release(struct kv_source *source);

enum { KV_NAME_BYTES = 64 };
const char *kv_table_name(uint64_t number, char name[KV_NAME_BYTES]);
const char *kv_log_name(uint64_t number, char name[KV_NAME_BYTES]);
const char *kv_manifest_name(uint64_t number, char name[KV_NAME_BYTES]);
const char *kv_path(const char *directory, const char *name, char path[PATH_MAX]);

struct kv_file {
    struct buf *bytes; /* with zeros for bad blocks; empty if the file cannot be opened */
    bool is_missing;
    bool has_bad_blocks; /* or cannot be opened */
};

/* Reads a file from the device. Errors as of disk_read_around; the caller unrefs the bytes in any
 * case. */
enum err kv_file_read(const char *directory, const char *name, struct kv_file *ret_file);
/* The same for a file of a source, whose listing may be partial. */
enum err kv_source_read(const struct kv_source *source, const char *name, struct kv_file *ret_file);

enum kv_link { KV_LINK_HARD, KV_LINK_SYMBOLIC };

/* Gives a file the same name in another directory. Where the file system has no such links, it is
 * copied. `from` is absolute. Errors as of err_of_errno. */
enum err kv_file_share(const char *from, const char *name, const char *to, enum kv_link kind);
/* A new file. This and the next one sync nothing. Errors as of err_of_errno. */
enum err kv_file_write(const char *directory, const char *name, struct slice bytes);
/* Fine if it is there. */
enum err kv_directory_make(const char *directory);
/* Puts a store's files and their names on stable storage. */
enum err kv_directory_sync(const char *directory);
/* Removes a store's directory as far as it can, but no file of a value log. */
void kv_directory_remove(const char *directory);

#endif
