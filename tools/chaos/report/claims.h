/* Whether what servers write into their logs about damage is true: somebody has to have done it. */
#ifndef CATENA_TOOLS_CHAOS_CLAIMS_H
#define CATENA_TOOLS_CHAOS_CLAIMS_H

#include "tools/chaos/workload/history_file.h"

/* One line of the log of `host` ("node-2"). False: it names damage to a host to which none of these
 * faults can have done it. */
bool claim_is_true(const char *line, const char *host, const struct faults *faults);
/* A whole log. *why is appended the first line that is not true. */
bool claims_are_true(const char *path, const char *host, const struct faults *faults,
                     struct text *why);

#endif
