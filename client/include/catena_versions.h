/* libcatena: buckets that keep versions of their objects. Part of catena.h. */
#ifndef CATENA_CATENA_VERSIONS_H
#define CATENA_CATENA_VERSIONS_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A bucket can keep what is overwritten and deleted. Then each put, completed upload and deletion
 * makes a version with an id of its own; a deletion puts a *delete marker* above the others. What
 * was stored before, or while versioning is suspended, is the *null version* of its key, of which
 * there is one at most. Deleting a version by its id deletes it for good. Readers, conditions and
 * listings that name no version mean the newest, as ever. Needs feature level 4
 * (CATENA_UNSUPPORTED). */
enum catena_versioning {
    CATENA_VERSIONING_OFF,
    CATENA_VERSIONING_ON,
    CATENA_VERSIONING_SUSPENDED, /* updates replace the null version; others stay */
};
/* ON or SUSPENDED: it is never off again. Whatever is written after the call has returned, by
 * anybody, is written so. */
CATENA_API enum catena_status catena_bucket_versioning_set(struct catena_client *client,
                                                           const char *bucket,
                                                           enum catena_versioning versioning);
CATENA_API enum catena_status catena_bucket_versioning_get(struct catena_client *client,
                                                           const char *bucket,
                                                           enum catena_versioning *ret_versioning);

/* The id of the null version. */
#define CATENA_ID_NULL ((struct catena_version){.lsn = 1})
enum { CATENA_ID_TEXT_SIZE = 33 };
/* 32 hex digits, of which newer versions of a key have greater ones, or "null". Returns text. */
CATENA_API char *catena_id_format(struct catena_version id, char *text);
CATENA_API bool catena_id_parse(const char *text, struct catena_version *ret_id);

/* All versions and delete markers, by key and then the newest first; complete or an error. Start
 * after (key, place): place {0, 0} = after all versions of the key (or of the common prefix). */
struct catena_version_item {
    char *key; /* key_length bytes, then a NUL */
    size_t key_length;
    struct catena_version id;
    struct catena_version place; /* among the versions of its key, also of the null version */
    uint64_t size;
    struct catena_version version; /* as catena_info.version of this version */
    uint64_t mtime_ms;
    uint64_t checksum;
    uint32_t part_count;
    bool is_prefix; /* a group folded by the delimiter */
    bool is_marker;
    bool is_newest; /* of its key */
    void *meta;     /* want_meta */
    size_t meta_length;
};
struct catena_versions {
    struct catena_version_item *items;
    size_t count;
    bool truncated;
};
struct catena_versions_options {
    size_t struct_size;
    const void *prefix;
    size_t prefix_length;
    const void *after_key;
    size_t after_key_length;
    struct catena_version after_place;
    const char *delimiter;
    uint32_t limit; /* 0 = 1,000 */
    bool want_meta;
};
#define CATENA_VERSIONS_OPTIONS_INIT                                                               \
    {                                                                                              \
        .struct_size = sizeof(struct catena_versions_options)                                      \
    }
CATENA_API enum catena_status catena_versions_list(struct catena_client *client, const char *bucket,
                                                   const struct catena_versions_options *options,
                                                   struct catena_versions *ret_versions);
/* The newest `limit` (0 = 1,000) versions and delete markers of one key. It asks
 * only that key's chain. truncated: there may be older ones. A missing key has none. */
CATENA_API enum catena_status catena_key_versions(struct catena_client *client, const char *bucket,
                                                  const void *key, size_t key_length,
                                                  uint32_t limit, bool want_meta,
                                                  struct catena_versions *ret_versions);
CATENA_API void catena_versions_release(struct catena_versions *versions);

/* catena_object_parts() of options->id, or whatever else catena_stat() knows. */
CATENA_API enum catena_status catena_version_parts(struct catena_client *client, const char *bucket,
                                                   const void *key, size_t key_length,
                                                   const struct catena_op_options *options,
                                                   struct catena_parts *ret_parts,
                                                   struct catena_info *ret_info);

/* Selects consecutive parts of an object: those that hold the bytes [first, first + length) of its
 * content, which is the plaintext if it is encrypted. With `by_number`: at most `length` of the
 * parts that are numbered `first` or higher. */
struct catena_part_selection {
    bool by_number;
    uint64_t first;
    uint64_t length;
};
/* Where the first selected part begins. The two differ only in an encrypted object. */
struct catena_part_offset {
    uint64_t stored;
    uint64_t content;
};
/* As catena_version_parts(), but only the selected parts are fetched. ret_offset may be NULL. */
CATENA_API enum catena_status
catena_select_parts(struct catena_client *client, const char *bucket, const void *key,
                    size_t key_length, struct catena_part_selection selection,
                    const struct catena_op_options *options, struct catena_parts *ret_parts,
                    struct catena_part_offset *ret_offset, struct catena_info *ret_info);

#ifdef __cplusplus
}
#endif

#endif
