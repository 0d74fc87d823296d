/* Object lock in the requests that write, read and delete objects. The chains enforce it (R54);
 * the gateway decides who may ask for what, and words the refusals. */
#ifndef CATENA_TOOLS_GATEWAY_PROTECTION_H
#define CATENA_TOOLS_GATEWAY_PROTECTION_H

#include "tools/gateway/state/gateway.h"

/* The headers of an operation that makes an object, into s3->lock. */
enum s3_error protection_read(struct s3 *s3, const char **ret_detail);
/* Of s3->lock, by this host's clock. */
enum s3_error protection_check_date(const struct s3 *s3, const char **ret_detail);
/* What an upload was created with, as it can be given at its completion. */
struct catena_protection protection_remaining(struct catena_protection protection);
/* Headers of GET and HEAD, for those who may know. Does not block. */
void s3_add_protection(struct s3 *s3, const struct catena_info *info, const struct gw_tags *tags);

/* ---- workers only ---- */

/* Of the request's bucket. A cluster that knows no object lock yet has it off. */
enum catena_status protection_of_bucket(const struct s3 *s3, struct catena_object_lock *ret_lock);
/* False: the bucket has no object lock, and the request is answered. */
bool protection_require(struct s3 *s3);
/* Answers a write with s3->lock that the library has called CATENA_INVALID. */
void protection_fail_invalid(struct s3 *s3);
/* The request asks to bypass governance mode, and may for this version. Who may not goes on
 * without: tools send the header with every deletion, also where nothing is retained. */
bool protection_is_bypassed(struct s3 *s3, struct slice key, struct catena_version id);

#endif
