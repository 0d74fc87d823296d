/* Requests about a bucket to the leading master. */
#ifndef CATENA_CLIENT_IO_BUCKET_H
#define CATENA_CLIENT_IO_BUCKET_H

#include "client/io/client.h"

/* One call about a bucket to the leading master; `submit` has admin_op and its arguments.
 * *ret_info (may be NULL): the bucket as the answer shows it, without its name. */
enum catena_status bucket_ask(struct catena_client *client, const char *bucket,
                              struct cl_submit submit, struct wire_bucket_info *ret_info);
/* For a call that makes several requests: if *bucket names a snapshot, points it at the pinned
 * name, which is written to `pinned`. */
enum catena_status bucket_pin(struct catena_client *client, const char **bucket,
                              char pinned[CATENA_SNAPSHOT_PINNED_SIZE]);

#endif
