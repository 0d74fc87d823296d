/* What the head does to the wraps of an encrypted version's data key (R74). The metadata that these
 * functions make lies in the core's arena. ERR_TOO_LARGE: it would exceed its limit. */
#ifndef CATENA_CHAINNODE_CORE_WRITE_REWRAP_H
#define CATENA_CHAINNODE_CORE_WRITE_REWRAP_H

#include "chainnode/core/objects/structs.h"

/* The version's metadata with `wrap`: added if the version is locked at `time_ms`, and otherwise in
 * place of all its wraps. ERR_INVALID: it is not encrypted under a gateway's key. */
enum err cn_rewrap(struct cn_core *core, const struct cn_object_state *version, uint64_t time_ms,
                   struct slice wrap, struct slice *ret_meta);
/* R175, for the metadata of a new version or upload. False: it was refused. */
bool cn_wraps_admit(struct cn_core *core, const struct cn_admission *admission, struct slice meta);
/* The same for the wrap that a re-wrap brings. */
bool cn_rewrap_admit(struct cn_core *core, const struct cn_admission *admission, struct slice wrap);
/* Gives `meta`, which a client wants the version to have, the version's added wraps. */
enum err cn_keep_wraps(struct cn_core *core, const struct cn_object_state *version,
                       struct slice *meta);

#endif
