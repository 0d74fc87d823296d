/* Requests that name a snapshot by its alias (D117).
 *
 * A bucket of that exact name always wins. Otherwise the alias is replaced by the snapshot's bucket
 * before anything is authorized, so that grants and policies only ever see that bucket. */
#ifndef CATENA_TOOLS_GATEWAY_AUTH_SNAPSHOTS_H
#define CATENA_TOOLS_GATEWAY_AUTH_SNAPSHOTS_H

#include "tools/gateway/state/gateway.h"

/* Whether the request's bucket, or the source of its copy, has the form of an alias. Any thread. */
bool s3_may_name_snapshot(const struct s3 *s3);
/* Sets route.snapshot and source_snapshot. For signed writes and operations on the bucket, the
 * alias of a snapshot that does not exist is an ordinary bucket name. Workers only. */
enum s3_error s3_resolve_aliases(struct s3 *s3);
/* Refuses what no right allows on a snapshot: writes and anonymous requests. */
enum s3_error s3_check_snapshot_use(const struct s3 *s3, const char **ret_detail);
/* The snapshot that the request reads, creates or deletes. NULL: none, or the name is invalid. */
const char *s3_snapshot_name(const struct s3 *s3);

#endif
