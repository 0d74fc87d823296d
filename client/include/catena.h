/* libcatena: the client library of the Catena object store. The only header to include.
 *
 * Objects live in buckets under keys of 1 to 1,024 bytes of UTF-8. Every operation on one key is
 * linearizable. A listing is not a snapshot: it shows each key as of some instant during the call.
 * An operation that succeeded is on stable storage on every serving replica.
 *
 * Threads: a `catena_client` may be used by many threads at once. A stream (catena_put_stream,
 * catena_get_stream) belongs to one thread at a time. Callbacks of asynchronous calls run on
 * threads of the library, one at a time, never inside a call of the user's; they must not block and
 * must not make blocking calls; they may start asynchronous ones.
 *
 * fork(): a child opens a client of its own. Calls on one that it inherited fail with
 * CATENA_INVALID, and closing it does nothing.
 *
 * Memory: strings and buffers passed in may be reused as soon as a blocking call returns; for
 * asynchronous calls keys are copied and *values* must stay valid until the callback (they are not
 * copied). What the library returns is released by the matching ..._free or ..._release.
 *
 * Errors: every call returns an enum catena_status. catena_error_text() gives a sentence about the
 * last failure of this thread: what happened, to which object or server, and what to do. For
 * updates, CATENA_OUTCOME_UNKNOWN is the only status after which the update may or may not have
 * happened; any other failure means that it did not and will not. */
#ifndef CATENA_H
#define CATENA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The release. The minor number rises with each feature level (0.2 knows level 6). A program that
 * was built against an earlier release with the same major number keeps working. */
#define CATENA_VERSION_MAJOR 0
#define CATENA_VERSION_MINOR 6
#define CATENA_VERSION_PATCH 1

#if defined(__GNUC__)
#define CATENA_API __attribute__((visibility("default")))
#else
#define CATENA_API
#endif

enum catena_status {
    CATENA_OK = 0,
    CATENA_INVALID, /* an argument is out of range; the text says which */
    CATENA_NO_KEY,
    CATENA_NO_BUCKET,
    CATENA_BUCKET_EXISTS,
    CATENA_BUCKET_NOT_EMPTY,
    CATENA_CONDITION_FAILED, /* info, when given, holds the version that was found */
    CATENA_TOO_LARGE,
    CATENA_NO_SPACE,
    CATENA_TIMEOUT,         /* a read, or an update that surely did not happen */
    CATENA_OUTCOME_UNKNOWN, /* an update that may or may not have happened */
    CATENA_UNREACHABLE,     /* no master or no replica could be reached; did not happen */
    CATENA_CORRUPT,         /* stored data does not match its checksum on any replica */
    CATENA_CANCELLED,
    CATENA_WRONG_CLUSTER,
    CATENA_BUSY, /* refused for load after all retries */
    CATENA_IO,   /* the caller's reader or writer failed */
    CATENA_UNSUPPORTED,
    CATENA_INTERNAL,
    CATENA_NO_UPLOAD, /* the multipart upload is unknown: completed, aborted or never begun */
    CATENA_NO_PART,   /* a part that was named is not there, or not in that version */
    CATENA_NO_ACCESS_KEY,
    CATENA_EXISTS,    /* an access key of that name exists */
    CATENA_QUOTA,     /* a quota is reached; nothing was changed */
    CATENA_PROTECTED, /* the version is under retention or legal hold; the text says until when */
    CATENA_HELD,      /* somebody else holds the lock */
    CATENA_FENCED,    /* the lock is not held with that token any more; nothing was changed */
    CATENA_HISTORY_GONE, /* changes since that position are not kept: watch anew, then list */
};

/* Constant name ("CATENA_NO_KEY") and one plain sentence for a status. */
CATENA_API const char *catena_status_name(enum catena_status status);
CATENA_API const char *catena_status_text(enum catena_status status);
/* Sentence about the last failed call of this thread; "" if none. Valid until the thread's next
 * call. */
CATENA_API const char *catena_error_text(void);

/* What a status alone does not say about a failure. Later releases may add kinds. */
enum catena_reason_kind {
    CATENA_REASON_NONE,
    CATENA_REASON_WRITE_FLOOR, /* the chain has too few replicas to take writes */
    CATENA_REASON_CHAIN_DOWN,  /* it has no live replica (fail_fast_ms) */
    CATENA_REASON_FRAGMENTS,   /* too few fragments of an erasure-coded chunk could be read */
    CATENA_REASON_KEY_BLOCKED, /* the write needs an encryption key that a rekey has blocked */
    CATENA_REASON_DISK_FULL,   /* the disk of `node` is full */
};
struct catena_reason {
    enum catena_reason_kind kind;
    uint32_t node; /* 0: none is named */
};
/* Of the same failure as catena_error_text(), whose wording may change. */
CATENA_API struct catena_reason catena_error_reason(void);

struct catena_client;

struct catena_options {
    size_t struct_size;    /* sizeof(struct catena_options): lets the struct grow */
    const char *masters;   /* "host:port,host:port,..."; NULL: environment CATENA_MASTERS */
    uint32_t timeout_ms;   /* default deadline of an operation; 0 = 30,000 */
    uint32_t window_bytes; /* in flight per stream, at most; 0 = 16 MiB. Bounds a stream's memory.
                              It takes more than 4 MiB only for distant nodes or slow disks */
    uint32_t requests_max; /* in flight per client; 0 = 1,024. More block (or get CATENA_BUSY if
                              async) */
    /* Where callbacks run: after those of one round. Who hands results over to other threads can
     * wake them here, once for many. NULL: none. */
    void (*round_ended)(void *context);
    void *round_context;
    /* What the chunks of all streams and large values together may take, both ways; 0 = only
     * window_bytes bounds each. Every stream goes on all the same, with fewer bytes in flight: one
     * chunk each, smaller ones if many write. Give at least 256 KiB for each that may write, and
     * what is read by many at once may be beyond it for moments (see catena_get_stream_pause). */
    uint64_t memory_bytes;
    /* Objects that a gateway has encrypted are read too: info.meta begins with "S3", 0, 2, and the
     * value is the stored form, which only somebody with the key can read. false: reading or
     * looking at one is CATENA_UNSUPPORTED. Listings show them in any case, with the stored size.
     */
    bool knows_encrypted;
    /* This program's certificate and key (a file that `catena cert issue` made): everything is sent
     * with TLS, and to servers of the same cluster only. NULL: environment CATENA_CERTIFICATE;
     * without either, the one that this user's `catena up` made for the cluster of these masters,
     * if it takes nothing but TLS. "" in either place, or none: plain. */
    const char *certificate;
    /* For gateways. Where this process runs on a node's host and as its user, it reads large values
     * from that node's files while the kernel has them in memory, instead of having them sent. */
    bool reads_directly;
    /* For gateways. Once a chain has had no live replica for this long, new operations on its keys,
     * and listings, fail at once with CATENA_UNREACHABLE. 0: each waits until its deadline. */
    uint64_t fail_fast_ms;
    /* For monitoring. catena_open also succeeds if, for 3 s, the masters that answer have lacked a
     * quorum since their start. catena_cluster_get then shows them, but no nodes or chains. */
    bool may_lack_quorum;
};

#define CATENA_OPTIONS_INIT                                                                        \
    {                                                                                              \
        .struct_size = sizeof(struct catena_options)                                               \
    }

/* Connects to the masters and fetches the map from any of them; waits for it up to the time-out,
 * but gives up after three seconds when every master has failed (the text names each with the
 * reason). A cluster whose chains are not initialised yet can be opened. */
CATENA_API enum catena_status catena_open(const struct catena_options *options,
                                          struct catena_client **ret_client);
/* What catena_open() found and the user may want to know, in a sentence: another cluster is at
 * addresses that were known. "" if there is nothing; valid until catena_close(). */
CATENA_API const char *catena_remark(const struct catena_client *client);
/* Ends all asynchronous operations (their callbacks see CATENA_CANCELLED or CATENA_OUTCOME_UNKNOWN)
 * and frees. Streams have to be closed and blocking calls to have returned before; not from a
 * callback. NULL is allowed. */
CATENA_API void catena_close(struct catena_client *client);

/* The version of an object: grows with every change of it, for ever, across delete and re-create.
 */
struct catena_version {
    uint64_t epoch;
    uint64_t lsn;
};
enum { CATENA_VERSION_TEXT_SIZE = 42 };
/* "epoch.lsn". Returns text. */
CATENA_API char *catena_version_format(struct catena_version version, char *text);
CATENA_API bool catena_version_parse(const char *text, struct catena_version *ret_version);

enum catena_condition {
    CATENA_ALWAYS = 0,
    CATENA_IF_ABSENT,  /* If-None-Match: * */
    CATENA_IF_VERSION, /* If-Match: that version */
    CATENA_IF_EXISTS,  /* If-Match: * */
};

struct catena_protection; /* catena_retention.h */
struct catena_fence;      /* catena_lock.h */

/* Per-operation options; NULL = defaults. */
struct catena_op_options {
    size_t struct_size;
    uint32_t timeout_ms; /* 0 = the client's */
    enum catena_condition condition;
    struct catena_version version; /* for CATENA_IF_VERSION */
    const void *meta;              /* client metadata stored with the object, at most 8,192 bytes */
    size_t meta_length;
    /* Puts (whole, streamed, of parts, completions, restamps) that carry the same token (not both
     * zero; a hash of the caller's request name) for one key have one effect, whoever sends them:
     * later ones get the outcome of the first, for at least an hour. The id of a multipart upload
     * that is begun with a token is the token. A deletion with a token is CATENA_INVALID. */
    uint64_t token_high;
    uint64_t token_low;
    /* In buckets with versions (catena_bucket_versioning_set). Get, stat, delete, restamp: this
     * version of the object instead of the newest one, as catena_info_id() or a listing names it.
     * If it is a delete marker, the info that comes with CATENA_NO_KEY has to be released. */
    struct catena_version id;
    /* Get, stat: if the newest version is a delete marker, the info that comes with CATENA_NO_KEY
     * has its id, and has to be released. */
    bool tell_marker;
    /* Delete with `id`: CATENA_CONDITION_FAILED if that is the newest version by now. */
    bool if_older;
    /* Puts and completions in a bucket with object lock: what keeps the new version. NULL, or no
     * mode: the bucket's default retention. */
    const struct catena_protection *protection;
    /* Any update: CATENA_FENCED unless that lock is still held with that token. */
    const struct catena_fence *fence;
    /* Delete with `id`, catena_retention_set: retention in governance mode does not bind it. A
     * certificate with grants has to own the bucket. */
    bool bypass_governance;
    uint64_t cause; /* any update: the enum catena_cause that watchers get (catena_watch.h) */
    const struct catena_import *imported; /* puts, completions, deletes: see catena_import.h */
};

#define CATENA_OP_OPTIONS_INIT                                                                     \
    {                                                                                              \
        .struct_size = sizeof(struct catena_op_options)                                            \
    }

struct catena_upload_id {
    uint64_t high;
    uint64_t low;
};

struct catena_info {
    struct catena_version version;
    uint64_t size;     /* bytes */
    uint64_t checksum; /* XXH3-64 of the value; part_count > 0: of the list of its parts */
    uint64_t mtime_ms; /* since 1970, by the clock of the head, informative only; updates: 0 */
    uint32_t
        replicas_durable; /* updates: how many replicas had it on disk at the reply; reads: 0 */
    void *meta;           /* owned: catena_info_release */
    size_t meta_length;
    uint32_t part_count;            /* of a value that was assembled from parts; else 0 */
    struct catena_upload_id upload; /* part_count > 0: the multipart upload that it came from */
};
CATENA_API void catena_info_release(struct catena_info *info);
/* Another one to be released, with what catena_info_id() says: where a callback has lent the info.
 */
CATENA_API void catena_info_copy(const struct catena_info *info, struct catena_info *ret_copy);
/* In a bucket with versions: the id of the version that the operation made, changed, removed or
 * read; {0, 0} elsewhere. *ret_marker (may be NULL): it is a delete marker, or was one. */
CATENA_API struct catena_version catena_info_id(const struct catena_info *info, bool *ret_marker);

/* Buckets: 3 to 63 of a-z 0-9 . -, starting and ending with a letter or digit. */
CATENA_API enum catena_status catena_bucket_create(struct catena_client *client,
                                                   const char *bucket);
CATENA_API enum catena_status catena_bucket_delete(struct catena_client *client,
                                                   const char *bucket);
struct catena_bucket {
    char name[64];
    uint64_t created_ms;
};
/* *ret_buckets: array in name order, freed with free(). */
CATENA_API enum catena_status catena_bucket_list(struct catena_client *client,
                                                 struct catena_bucket **ret_buckets,
                                                 size_t *ret_count);

/* One entry of that list, or CATENA_NO_BUCKET. Linearizable. */
CATENA_API enum catena_status catena_bucket_get(struct catena_client *client, const char *bucket,
                                                struct catena_bucket *ret_bucket);

/* How many objects a bucket has and how large their values are together, without a listing. Nodes
 * count since their cluster has feature level 3: CATENA_UNSUPPORTED where one does not yet. */
CATENA_API enum catena_status catena_bucket_usage(struct catena_client *client, const char *bucket,
                                                  uint64_t *ret_objects, uint64_t *ret_bytes);

/* Whole objects. info may be NULL; otherwise release it. Keys are bytes with a length. */
CATENA_API enum catena_status catena_put(struct catena_client *client, const char *bucket,
                                         const void *key, size_t key_length, const void *value,
                                         size_t value_length,
                                         const struct catena_op_options *options,
                                         struct catena_info *ret_info);
/* *ret_value: freed with free(). Values over 256 MiB: use a stream (CATENA_TOO_LARGE). */
CATENA_API enum catena_status catena_get(struct catena_client *client, const char *bucket,
                                         const void *key, size_t key_length,
                                         const struct catena_op_options *options, void **ret_value,
                                         size_t *ret_length, struct catena_info *ret_info);
/* Bytes [offset, offset + length) of the value, cut at its end. */
CATENA_API enum catena_status catena_get_range(struct catena_client *client, const char *bucket,
                                               const void *key, size_t key_length, uint64_t offset,
                                               uint64_t length,
                                               const struct catena_op_options *options,
                                               void **ret_value, size_t *ret_length,
                                               struct catena_info *ret_info);
CATENA_API enum catena_status catena_stat(struct catena_client *client, const char *bucket,
                                          const void *key, size_t key_length,
                                          const struct catena_op_options *options,
                                          struct catena_info *ret_info);
/* Deleting what is not there is CATENA_NO_KEY. */
CATENA_API enum catena_status catena_delete(struct catena_client *client, const char *bucket,
                                            const void *key, size_t key_length,
                                            const struct catena_op_options *options,
                                            struct catena_info *ret_info);

/* Asynchronous forms. `value` of a get callback is valid during the callback only. Return CATENA_OK
 * when the callback will be called exactly once; otherwise it will not be called. */
struct catena_result {
    enum catena_status status;
    const char *error_text;
    const struct catena_info *info; /* valid during the callback */
    const void *value;
    size_t value_length;
    struct catena_reason reason;
};
typedef void (*catena_callback)(void *context, const struct catena_result *result);
CATENA_API enum catena_status catena_put_async(struct catena_client *client, const char *bucket,
                                               const void *key, size_t key_length,
                                               const void *value, size_t value_length,
                                               const struct catena_op_options *options,
                                               catena_callback callback, void *context);
CATENA_API enum catena_status catena_get_async(struct catena_client *client, const char *bucket,
                                               const void *key, size_t key_length,
                                               const struct catena_op_options *options,
                                               catena_callback callback, void *context);
/* Between the two, what the calling thread starts with asynchronous calls is gathered, and sent at
 * the end: one message to each server for many small operations. They may begin earlier, and
 * blocking calls work as ever. Not nested; not in callbacks, which need neither. */
CATENA_API void catena_batch_begin(struct catena_client *client);
CATENA_API void catena_batch_end(struct catena_client *client);
CATENA_API enum catena_status catena_stat_async(struct catena_client *client, const char *bucket,
                                                const void *key, size_t key_length,
                                                const struct catena_op_options *options,
                                                catena_callback callback, void *context);
CATENA_API enum catena_status catena_delete_async(struct catena_client *client, const char *bucket,
                                                  const void *key, size_t key_length,
                                                  const struct catena_op_options *options,
                                                  catena_callback callback, void *context);

/* Streaming put: nothing is visible before catena_put_stream_commit() returns CATENA_OK. Write
 * blocks while the window is full. Abort (or a dead client) leaves nothing visible; its bytes are
 * reclaimed. */
struct catena_put_stream;
CATENA_API enum catena_status catena_put_stream_open(struct catena_client *client,
                                                     const char *bucket, const void *key,
                                                     size_t key_length,
                                                     const struct catena_op_options *options,
                                                     struct catena_put_stream **ret_stream);
CATENA_API enum catena_status catena_put_stream_write(struct catena_put_stream *stream,
                                                      const void *bytes, size_t length);
/* A call that waits for the cluster then asks `is_cancelled` ten times a second or more, in the
 * waiting thread. True ends the call with CATENA_CANCELLED, or with CATENA_OUTCOME_UNKNOWN if the
 * commit was sent. Chunks that have not been sent are dropped. */
CATENA_API void catena_put_stream_cancel_if(struct catena_put_stream *stream,
                                            bool (*is_cancelled)(void *context), void *context);
/* Replaces the options of catena_put_stream_open, before the commit: for a condition or metadata (a
 * digest of the value) that are known only at its end. */
CATENA_API enum catena_status
catena_put_stream_set_options(struct catena_put_stream *stream,
                              const struct catena_op_options *options);
/* Publishes and frees the stream, except after CATENA_CONDITION_FAILED: then the stream stays with
 * all that was written, to be published again (under other options) or aborted. */
CATENA_API enum catena_status catena_put_stream_publish(struct catena_put_stream *stream,
                                                        struct catena_info *ret_info);
/* Publishes and frees the stream, whatever the outcome. */
CATENA_API enum catena_status catena_put_stream_commit(struct catena_put_stream *stream,
                                                       struct catena_info *ret_info);
/* Frees the stream. NULL is allowed. */
CATENA_API void catena_put_stream_abort(struct catena_put_stream *stream);

/* Streaming get of [offset, offset + length), one version throughout; length UINT64_MAX = to the
 * end. */
struct catena_get_stream;
CATENA_API enum catena_status
catena_get_stream_open(struct catena_client *client, const char *bucket, const void *key,
                       size_t key_length, uint64_t offset, uint64_t length,
                       const struct catena_op_options *options,
                       struct catena_get_stream **ret_stream, struct catena_info *ret_info);
/* The whole value, without waiting for the object to be found. A value that came with the answer
 * (as those of up to 64 KiB do that were put in one piece) is in result->value, during the
 * callback; stream is NULL then, or after a failure. Otherwise the stream is the user's, who must
 * not read or close it in the callback. */
typedef void (*catena_stream_callback)(void *context, const struct catena_result *result,
                                       struct catena_get_stream *stream);
CATENA_API enum catena_status
catena_get_stream_open_async(struct catena_client *client, const char *bucket, const void *key,
                             size_t key_length, const struct catena_op_options *options,
                             catena_stream_callback callback, void *context);
/* *ret_length 0 = the end. Every byte was verified against its checksum before it is returned.
 * CATENA_NO_KEY: the object was replaced or deleted long enough ago for its bytes to be gone. */
CATENA_API enum catena_status catena_get_stream_read(struct catena_get_stream *stream, void *bytes,
                                                     size_t size, size_t *ret_length);
/* The same without a copy: *ret_bytes are the library's, valid until the next call on the stream.
 * At most size of them. */
CATENA_API enum catena_status catena_get_stream_next(struct catena_get_stream *stream, size_t size,
                                                     const void **ret_bytes, size_t *ret_length);
/* Goes on with another range of the same version, even if the object was replaced or deleted since.
 * The stream must have been opened for the whole value. Does not block. */
CATENA_API enum catena_status catena_get_stream_seek(struct catena_get_stream *stream,
                                                     uint64_t offset, uint64_t length);
/* The next read waits for nothing: bytes are there, or the end, or a failure to tell. */
CATENA_API bool catena_get_stream_is_ready(struct catena_get_stream *stream);
/* Whoever the bytes are for does not take them. Gives the memory of the stream back, if there is
 * little left for others; later reads get the bytes again from the cluster. `unread`: so many of
 * the last bytes that catena_get_stream_next gave were not used, and come again. False: there is
 * enough, nothing was changed. Does not block. */
CATENA_API bool catena_get_stream_pause(struct catena_get_stream *stream, size_t unread);
CATENA_API void catena_get_stream_close(struct catena_get_stream *stream);

/* Listing in byte order of keys; complete or an error, never short. */
struct catena_list_item {
    char *key; /* key_length bytes, then a NUL */
    size_t key_length;
    uint64_t size;
    struct catena_version version;
    uint64_t mtime_ms;
    uint64_t checksum;
    bool is_prefix; /* a group folded by the delimiter: key is the common prefix */
    void *meta;     /* catena_list_with_meta only; freed with the list */
    size_t meta_length;
    uint32_t part_count;
};
struct catena_list {
    struct catena_list_item *items;
    size_t count;
    bool truncated; /* more follows: go on with start_after = the last key */
};
CATENA_API enum catena_status catena_list(struct catena_client *client, const char *bucket,
                                          const void *prefix, size_t prefix_length,
                                          const void *start_after, size_t start_after_length,
                                          const char *delimiter, uint32_t limit,
                                          struct catena_list *ret_list);
/* The same, with each object's metadata. A page may be cut shorter than the limit (truncated). */
CATENA_API enum catena_status
catena_list_with_meta(struct catena_client *client, const char *bucket, const void *prefix,
                      size_t prefix_length, const void *start_after, size_t start_after_length,
                      const char *delimiter, uint32_t limit, struct catena_list *ret_list);
CATENA_API void catena_list_release(struct catena_list *list);

/* Gives an object other metadata: the same bytes, a new version, without copying them. In a bucket
 * with versions the newest one, or options->id, gets them and keeps its id. The options
 * say the condition and the metadata. keep_mtime: mtime_ms stays what it was. CATENA_NO_KEY when
 * there is no object. ret_info: the version; size and checksum are not told. */
CATENA_API enum catena_status catena_restamp(struct catena_client *client, const char *bucket,
                                             const void *key, size_t key_length, bool keep_mtime,
                                             const struct catena_op_options *options,
                                             struct catena_info *ret_info);

/* ---- multipart: a value that is assembled from parts ----
 *
 * Parts are uploaded apart, in any order, by any number of clients, and may be replaced until the
 * upload is completed. Everything lives on the chain of the key, and completing is one step of it:
 * the object appears as a whole, under a condition if wanted. An upload stays until it is completed
 * or aborted, or its bucket is deleted. */
enum {
    CATENA_PARTS_MAX = 10000,     /* numbers 1 to this */
    CATENA_PART_META_MAX = 64,    /* bytes of metadata with each part */
    CATENA_UPLOAD_TEXT_SIZE = 33, /* 32 hex digits */
};
CATENA_API char *catena_upload_format(struct catena_upload_id upload, char *text);
CATENA_API bool catena_upload_parse(const char *text, struct catena_upload_id *ret_upload);

/* options->meta is kept with the upload (catena_multipart_parts returns it), not with the object.
 * No condition: that is for the completion. */
CATENA_API enum catena_status catena_multipart_create(struct catena_client *client,
                                                      const char *bucket, const void *key,
                                                      size_t key_length,
                                                      const struct catena_op_options *options,
                                                      struct catena_upload_id *ret_upload);
/* A stream whose commit makes what was written part `number` (at most CATENA_PART_META_MAX bytes of
 * options->meta, no condition; a part may be empty). ret_info of the commit: version, size and
 * checksum of the part. The commit is CATENA_NO_UPLOAD when the upload has ended meanwhile. */
CATENA_API enum catena_status
catena_multipart_part_open(struct catena_client *client, const char *bucket, const void *key,
                           size_t key_length, struct catena_upload_id upload, uint32_t number,
                           const struct catena_op_options *options,
                           struct catena_put_stream **ret_stream);

struct catena_part {
    uint32_t number;
    uint64_t size;
    uint64_t checksum;
    struct catena_version version;
    uint64_t mtime_ms;
    uint8_t meta[CATENA_PART_META_MAX];
    size_t meta_length;
};
struct catena_parts {
    struct catena_part *items; /* by number */
    size_t count;
    bool truncated; /* more follows: go on after the last number */
    void *meta;     /* of the upload */
    size_t meta_length;
    uint64_t created_ms;
};
CATENA_API enum catena_status
catena_multipart_parts(struct catena_client *client, const char *bucket, const void *key,
                       size_t key_length, struct catena_upload_id upload, uint32_t after,
                       uint32_t limit, struct catena_parts *ret_parts);
CATENA_API void catena_parts_release(struct catena_parts *parts);

/* Publishes the chosen parts, in the order of their numbers (strictly growing); `version` {0, 0}
 * takes the part as it is. The others are dropped. CATENA_NO_PART: nothing happened, the upload
 * goes on. CATENA_NO_UPLOAD after a success of somebody else: see catena_info.upload of the object.
 * ret_info: version, part_count, upload; the size is not told. */
struct catena_part_choice {
    uint32_t number;
    struct catena_version version;
};
CATENA_API enum catena_status
catena_multipart_complete(struct catena_client *client, const char *bucket, const void *key,
                          size_t key_length, struct catena_upload_id upload,
                          const struct catena_part_choice *choices, size_t count,
                          const struct catena_op_options *options, struct catena_info *ret_info);
CATENA_API enum catena_status catena_multipart_abort(struct catena_client *client,
                                                     const char *bucket, const void *key,
                                                     size_t key_length,
                                                     struct catena_upload_id upload);
/* Its asynchronous form; see struct catena_result. */
CATENA_API enum catena_status catena_multipart_abort_async(struct catena_client *client,
                                                           const char *bucket, const void *key,
                                                           size_t key_length,
                                                           struct catena_upload_id upload,
                                                           catena_callback callback, void *context);

/* Uploads that go on, ordered by key, then by id. Start after (key, id): id {0, 0} = after all
 * uploads of the key (or of the common prefix). limit 0 = 1,000, here and for parts. */
struct catena_upload_item {
    char *key; /* key_length bytes, then a NUL */
    size_t key_length;
    struct catena_upload_id upload;
    uint64_t created_ms;
    void *meta;
    size_t meta_length;
    bool is_prefix;
};
struct catena_upload_list {
    struct catena_upload_item *items;
    size_t count;
    bool truncated;
};
CATENA_API enum catena_status
catena_multipart_list(struct catena_client *client, const char *bucket, const void *prefix,
                      size_t prefix_length, const void *after_key, size_t after_key_length,
                      struct catena_upload_id after_upload, const char *delimiter, uint32_t limit,
                      struct catena_upload_list *ret_list);
CATENA_API void catena_upload_list_release(struct catena_upload_list *list);

/* The parts of a published object, as they were chosen: number, size, checksum and meta (offset is
 * the sum of the sizes before). Count 0 for an object that was put in one piece. info as by
 * catena_stat. */
CATENA_API enum catena_status catena_object_parts(struct catena_client *client, const char *bucket,
                                                  const void *key, size_t key_length,
                                                  struct catena_parts *ret_parts,
                                                  struct catena_info *ret_info);

#ifdef __cplusplus
}
#endif

#include "catena_access.h"      /* access keys, quotas, configurations of buckets */
#include "catena_append.h"      /* records that many add to one object */
#include "catena_attributes.h"  /* content type, S3 metadata, tags; copies */
#include "catena_cluster.h"     /* the cluster's state; administration */
#include "catena_coding.h"      /* erasure coding */
#include "catena_damage.h"      /* which objects are corrupt */
#include "catena_import.h"      /* versions that come from another store */
#include "catena_lock.h"        /* locks with leases and fencing tokens */
#include "catena_rescue.h"      /* copies that are set aside after a chain was restarted */
#include "catena_retention.h"   /* versions that nobody can remove */
#include "catena_rewrap.h"      /* moving encrypted versions to another key */
#include "catena_snapshot.h"    /* read-only states of whole buckets */
#include "catena_stage.h"       /* the routine that every copy goes through */
#include "catena_transaction.h" /* several keys at one instant; renames */
#include "catena_versions.h"    /* buckets that keep what is overwritten and deleted */
#include "catena_watch.h"       /* the changes of a bucket */

#endif
