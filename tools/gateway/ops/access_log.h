/* What the logs get of a request: a line of the access log, one of the audit log (audit.h). */
#ifndef CATENA_TOOLS_GATEWAY_ACCESS_LOG_H
#define CATENA_TOOLS_GATEWAY_ACCESS_LOG_H

#include "tools/gateway/batch/batch.h"
#include "tools/gateway/state/gateway.h"

void s3_log_access(const struct s3 *s3, unsigned status, uint64_t duration_us);
void s3_audit(const struct s3 *s3, unsigned status, uint64_t duration_us);
/* What became of one of many objects. */
void s3_audit_object(const struct s3 *s3, const struct batch_item *item, enum s3_error error);

#endif
