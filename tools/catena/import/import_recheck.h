/* --recheck: catches up on what a listing does not show, namely the metadata, tags, retention and
 * legal hold of a version that is already imported. It never weakens a lock. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_RECHECK_H
#define CATENA_TOOLS_CATENA_IMPORT_RECHECK_H

#include "tools/catena/import/import.h"
#include "tools/catena/import/import_origin.h"

/* *place and line: as for import_transfer(). Sets line->event if anything was changed. */
enum import_result import_recheck(struct import_worker *worker,
                                  const struct import_version *version,
                                  const struct catena_version_item *copy,
                                  struct catena_version *place, struct import_line *line);

#endif
