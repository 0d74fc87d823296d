/* libcatena: records that many writers add to one object. Part of catena.h. Needs feature level 5
 * (CATENA_UNSUPPORTED). */
#ifndef CATENA_CATENA_APPEND_H
#define CATENA_CATENA_APPEND_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Adds a record of at least one byte to the end of an object, which is made if there is none: once
 * and whole, whoever else appends. *ret_offset (may be NULL): where it begins. Conditions, tokens
 * and fences are those of a put, and options->meta replaces the metadata as there. Without it the
 * object keeps its own, less S3's digests of the bytes. The object is read like any other.
 *
 * CATENA_UNSUPPORTED in a bucket with versions, and for an encrypted object. CATENA_TOO_LARGE: the
 * object has CATENA_PARTS_MAX parts; each record of more than 64 KiB takes up to two. ret_info:
 * version, and the size with the record. */
CATENA_API enum catena_status catena_append(struct catena_client *client, const char *bucket,
                                            const void *key, size_t key_length, const void *record,
                                            size_t record_length,
                                            const struct catena_op_options *options,
                                            uint64_t *ret_offset, struct catena_info *ret_info);
/* A stream whose commit appends all that was written as one record. It ends at ret_info->size of
 * the commit. */
CATENA_API enum catena_status catena_append_stream_open(struct catena_client *client,
                                                        const char *bucket, const void *key,
                                                        size_t key_length,
                                                        const struct catena_op_options *options,
                                                        struct catena_put_stream **ret_stream);
/* Of a get or stat: records were appended. Then info->upload stays the same until the object is
 * replaced, and its parts mean nothing to users. */
CATENA_API bool catena_info_is_appended(const struct catena_info *info);

#ifdef __cplusplus
}
#endif

#endif
