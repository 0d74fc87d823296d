/* The certificates of the cluster's own servers: which ones they use, and which servers are locked
 * out by theirs (D61). Not replicated: a locked-out server keeps dialing every master, so a new
 * leader knows at once. The list of revoked certificates is in trust.h. */
#ifndef CATENA_CONFIG_MASTER_CORE_CERTIFICATES_H
#define CATENA_CONFIG_MASTER_CORE_CERTIFICATES_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* CM_EVENT_REJECTED. */
void cm_certificates_rejected(struct cm_core *core, const struct cm_rejection *rejection);
/* Puts the serial numbers that servers use into the answer to STATUS. */
void cm_certificates_status(const struct cm_core *core, struct wire_message *message);
/* Appends an alarm for each of the first few servers whose certificate keeps them from serving. */
void cm_certificates_print(const struct cm_core *core, struct text *text);
/* Whether that node runs and is rejected because its certificate has expired or was revoked. */
bool cm_certificates_lock_out(const struct cm_core *core, uint32_t node);

#endif
