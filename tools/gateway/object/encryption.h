/* Whose key encrypts what a request stores, and opens what it reads: that of the gateway's file
 * (SSE-S3) or one that came with the request (SSE-C). The form is that of tools/shared/seal.h. */
#ifndef CATENA_TOOLS_GATEWAY_ENCRYPTION_H
#define CATENA_TOOLS_GATEWAY_ENCRYPTION_H

#include "tools/gateway/state/gateway.h"

/* ---- keys of the file ---- */
/* Replaces them all; the ring becomes the gateway's. */
void gateway_ring_replace(struct gateway *gateway, struct key_ring *ring);

/* ---- what is asked for ---- */
/* The headers, for any operation. */
enum s3_error encryption_read(struct s3 *s3, const char **ret_detail);
/* Is everything known that storing a new object needs? Does not block. False: encryption_settle. */
bool encryption_is_settled(struct s3 *s3);
/* Looks at the bucket's default, unless a header says more; AccessDenied if the bucket blocks the
 * request's type of encryption. Workers. */
enum s3_error encryption_settle(struct s3 *s3, const char **ret_detail);

/* Could a bucket's default be fulfilled here? Workers. */
enum s3_error encryption_check(struct s3 *s3, const char **ret_detail);

/* ---- storing: after encryption_settle ---- */
/* A data key of its own, wrapped as the request asks for. */
enum s3_error encryption_make_key(struct s3 *s3, struct sealed *ret_sealed,
                                  uint8_t ret_key[SEAL_KEY_BYTES], const char **ret_detail);
/* What goes into the sink from now on is encrypted, if that is asked for. */
enum s3_error encryption_begin(struct s3 *s3, const char **ret_detail);
/* The same for a part, as the upload's metadata says. Workers. */
enum s3_error encryption_begin_part(struct s3 *s3, const struct gw_meta *upload,
                                    const char **ret_detail);

/* ---- reading ---- */
enum encryption_side { ENCRYPTION_OBJECT, ENCRYPTION_SOURCE /* of a copy */ };
/* The data key. key NULL: only whether the request may see the object at all: what a customer's key
 * encrypts is shown to nobody without it. Also refuses a customer's key for an object that needs
 * none. */
enum s3_error encryption_find_key(struct s3 *s3, const struct gw_meta *meta,
                                  enum encryption_side side, uint8_t *key, const char **ret_detail);

/* A checksum tells whether a guess at the bytes is right: those of what a customer's key encrypts
 * are for who has the key. meta: of an object, or an upload. */
bool encryption_shows_checksums(const struct s3 *s3, const struct gw_meta *meta);

/* x-amz-server-side-encryption or its like, as the object is stored. */
void s3_add_encryption(struct s3 *s3, const struct gw_meta *meta);

#endif
