/* One bucket through the client library: the one place where its statuses become errno.
 *
 * Any thread. Everything blocks, and returns 0 or:
 *
 *   STORE_CONFLICT   the key is not as the condition says; never shown to a program
 *   ENODEV           the bucket is gone
 *   ENOSPC, EDQUOT   the cluster is full, a quota is reached
 *   EACCES           the certificate does not allow it
 *   EPERM            object lock protects the version
 *   EIO              no answer in time, or damage; an update may have happened
 *
 * A program gets only the number, so the library's sentence goes to the log. An object that is not
 * there is no error. Objects that are returned are set on success only; release them. */
#ifndef CATENA_TOOLS_MOUNT_STORE_H
#define CATENA_TOOLS_MOUNT_STORE_H

#include <errno.h>

#include "tools/mount/rules/path.h"
#include "tools/shared/file_meta.h"

enum { STORE_CONFLICT = EBADE, STORE_PIECE_BYTES = BOUND_CHUNK_BYTES };
/* Each conflict is the success of another writer. After so many in a row the answer is EBUSY. */
enum { STORE_TRIES = 1000 };
/* The deadline from an operation that ran out of time to the next that does not. Requests wait for
 * each other, here and in the kernel: each would add a whole time-out to those behind it. */
enum { STORE_IMPATIENT_MS = 2000 };

struct store {
    struct catena_client *client;
    const char *bucket;
    uint32_t timeout_ms;
    struct file_defaults defaults;
    bool guesses_content_type; /* content_guess.h */
    atomic_bool is_unreachable;
    atomic_uint_fast64_t logged_us;
    atomic_uint_fast64_t writable_until_us;   /* the right to write is not checked again before */
    atomic_uint_fast64_t no_appends_until_us; /* an append was refused; none is tried before */
    atomic_bool has_default_retention;
};

/* For the thread's last call of the library. */
int store_errno(struct store *store, enum catena_status status);
/* For a call of the library. version: the condition, where zeros mean no object; NULL: none. */
struct catena_op_options store_options(const struct store *store,
                                       const struct catena_version *version);

int store_stat(struct store *store, struct slice key, struct object *ret_object);
/* With metadata. delimiter may be NULL. */
int store_list(struct store *store, struct slice prefix, struct slice after, const char *delimiter,
               uint32_t limit, struct catena_list *ret_list);

struct store_directory {
    bool exists;          /* by its marker, or by a key below it */
    bool has_content;     /* removing the marker would not remove it, or would lose bytes */
    struct object marker; /* release it */
};
int store_find_directory(struct store *store, const struct path *path,
                         struct store_directory *ret_directory);
/* A guard is a marker without which its directory would have another mode or owner. */
bool store_is_guard(const struct store *store, struct slice key, const struct object *object);
/* ENOTEMPTY: there are keys below the marker's. A new directory with the marker's attributes has
 * then replaced that version (zeros: no object), unless another host was faster (D262). */
int store_renew_marker(struct store *store, struct slice key, const struct object *marker,
                       struct catena_version replaces);
/* What a name stands for: the marker, if any, of a directory, which hides an object of that name;
 * or else that object, if any. Mostly in one round trip. */
int store_find(struct store *store, const struct path *path, bool *ret_is_directory,
               struct object *ret_object);

/* *ret_stream is NULL if there is no object; catena_get_stream_close() ends it. */
int store_open(struct store *store, struct slice key, uint64_t offset, uint64_t length,
               struct catena_get_stream **ret_stream, struct object *ret_object);
/* Exactly so many bytes. ESTALE: the object was replaced, and they are gone. */
int store_read(struct store *store, struct catena_get_stream *stream, void *bytes, size_t length);

/* Whether the object at the key begins with the bytes of `old`, which has no parts. Reads them. */
int store_begins_with(struct store *store, struct slice key, const struct object *old,
                      bool *ret_begins);

/* EACCES if the certificate does not allow updates. Changes nothing, and asks the key's chain only
 * if no update has succeeded lately. */
int store_check_writable(struct store *store, struct slice key);
/* False if the bucket is known to have versions, or has refused an append lately. */
bool store_takes_appends(const struct store *store);
/* Whether to add to this object by an append, rather than put all of it again. */
bool store_prefers_append(const struct store *store, const struct object *object);

enum store_how {
    STORE_REPLACE,
    /* The bytes go behind those of the version `replaces`. ENOTSUP: the bucket or the object takes
     * no appends. The object that is returned has no checksum and no append id. */
    STORE_APPEND,
    STORE_APPEND_TO_ANY, /* the same behind whatever object is there, which keeps its metadata */
};

/* Makes a put one transaction with the deletion of its `moved_from`. ENOTSUP: the cluster has no
 * transactions. The object that is returned has no version and no checksum. */
struct store_rename {
    struct catena_version source; /* that the old key must have */
    struct slice absent_key;      /* a key that must not exist */
};

/* The source of a copy cannot be read. Unlike after EIO, nothing was put. Programs get EIO. */
enum { STORE_UNREADABLE = EBADMSG };
/* Another host has made the same copy meanwhile, or is making it. Nothing was put. */
enum { STORE_DISPLACED = ECANCELED };

/* An object whose bytes, parts, ETag and checksum a put copies. */
struct store_source {
    struct catena_get_stream *stream;
    struct catena_info info;
    struct object object;
};
/* STORE_CONFLICT: the key has another version, or an encrypted one. Close it in any case. */
int store_source_open(struct store *store, struct slice key, struct catena_version version,
                      struct store_source *ret_source);
void store_source_close(struct store_source *source);

struct store_put {
    enum store_how how;
    struct slice key;
    struct catena_version replaces;   /* zeros: there must be no object */
    uint64_t token;                   /* 0: none */
    const struct catena_fence *fence; /* may be NULL */
    uint64_t size;
    const void *bytes; /* all of them, unless there is a function, which is asked in order */
    int (*read)(void *context, uint64_t offset, void *bytes, size_t length);
    void *context;
    const struct store_source *source; /* in place of those three; may be NULL */
    const struct file_meta *file;      /* NULL: no metadata */
    struct slice old_meta;
    bool is_move;            /* file_meta_move(), not file_meta_write() */
    struct slice moved_from; /* the old key of a renamed file, whose content type may change */
    const struct store_rename *rename; /* may be NULL */
    /* Not NULL: it is a placeholder (placeholder.h), and this gets the id of its version. */
    struct catena_version *ret_placeholder_id;
};
int store_put(struct store *store, const struct store_put *put, struct object *ret_object);
/* Other metadata for exactly that object. */
int store_restamp(struct store *store, struct slice key, const struct object *object,
                  struct buf *meta, struct object *ret_object);
/* The same as a new version with a copy of the bytes, for one that object lock protects. */
int store_copy_with_meta(struct store *store, struct slice key, const struct object *object,
                         const struct file_meta *file, struct slice meta,
                         struct object *ret_object);
/* Removes that version of a placeholder unless it is the newest. If that fails, it stays. */
void store_remove_placeholder(struct store *store, struct slice key, struct catena_version id);
/* Asks the masters whether the bucket has versions, and a default retention. Later changes of
 * either are learned from refusals. */
void store_learn_bucket(struct store *store);
/* version NULL: whichever is there. ENOENT: none is. */
int store_delete(struct store *store, struct slice key, const struct catena_version *version);

struct store_space {
    uint64_t total_bytes; /* for users, so without the other replicas */
    uint64_t free_bytes;
    uint64_t total_objects;
    uint64_t free_objects;
};
/* The cluster's, or the bucket's quota. */
int store_space(struct store *store, struct store_space *ret_space);

#endif
