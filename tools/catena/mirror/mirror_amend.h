/* Carries later changes of a version to its copy: metadata, tags, retention and legal hold. Any
 * thread.
 *
 * The copy keeps its own wrapped data keys. Otherwise a mirror could undo a rekey of the target,
 * whose old key is gone by then. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_AMEND_H
#define CATENA_TOOLS_CATENA_MIRROR_AMEND_H

#include "tools/catena/mirror/mirror_origin.h"
#include "tools/catena/mirror/mirror_source.h"

struct mirror_amend_options {
    bool is_dry_run;
    bool keeps_locks; /* never release a hold or shorten a retention */
};

/* copy: a version of the target that has a match. MIRROR_SAME: nothing differed. */
struct mirror_result mirror_amend(const struct mirror_source *source, struct mirror_destination to,
                                  const struct history_version *copy,
                                  struct mirror_amend_options options);

#endif
