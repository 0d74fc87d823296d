/* PutObject with x-amz-write-offset-bytes. The offset is compared with an object that was just
 * read, and the record carries that object's version: of many writers at one offset one wins. */
#ifndef CATENA_TOOLS_GATEWAY_APPEND_H
#define CATENA_TOOLS_GATEWAY_APPEND_H

#include "tools/gateway/state/gateway.h"

/* The header, into s3->is_append and s3->append_offset. */
enum s3_error append_read(struct s3 *s3, const char **ret_detail);
/* Before the first byte, and after encryption_settle: what goes into the sink is a record. */
enum s3_error append_begin(struct s3 *s3, const char **ret_detail);
/* As s3_commit. meta: of the request; it becomes that of the whole object. Workers only. */
bool append_commit(struct s3 *s3, struct gw_meta *meta, struct catena_info *ret_info);

#endif
