/* Imports at the head: puts and deletions that bring their own time and a source id (R73). */
#ifndef CATENA_CHAINNODE_CORE_WRITE_IMPORT_H
#define CATENA_CHAINNODE_CORE_WRITE_IMPORT_H

#include "chainnode/core/objects/structs.h"

/* Turns the admission into an import. It borrows `source_id`, which is not empty. */
void cn_import_begin(struct cn_admission *admission, struct slice source_id, uint64_t mtime_ms,
                     bool is_null);
/* Call it once the bucket is known to exist. False: the client has been refused. */
bool cn_import_admits(struct cn_core *core, const struct cn_admission *admission);
/* ERR_CONDITION unless the key's newest accepted version or delete marker is the one that the
 * import names. ERR_BUSY is no outcome: the client has to be refused, and tries again. Any other
 * error has stopped the core. */
enum err cn_import_condition(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_admission *admission);

#endif
