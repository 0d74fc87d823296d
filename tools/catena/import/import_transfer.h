/* Copies one version or delete marker of the worker's key. It becomes visible only after it was
 * verified, in one step with its time, tags, protection and source id. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_TRANSFER_H
#define CATENA_TOOLS_CATENA_IMPORT_TRANSFER_H

#include "tools/catena/import/import.h"

/* *place: that of the key's newest version in the target, which is the condition of the write; then
 * that of the new one. Sets line->id and line->verified. A dry run does nothing. */
enum import_result import_transfer(struct import_worker *worker,
                                   const struct import_version *version,
                                   struct catena_version *place, struct import_line *line);

#endif
