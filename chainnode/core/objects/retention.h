/* Object lock (R54): what protects a version, and what that forbids. The head and every other
 * member judge an entry by the same function, and by the time that the entry carries (R55). */
#ifndef CATENA_CHAINNODE_CORE_RETENTION_H
#define CATENA_CHAINNODE_CORE_RETENTION_H

#include "chainnode/core/objects/structs.h"

/* At the head, before an update is decided: gives it the time. False: it was refused. `put` is NULL
 * for a deletion. */
bool cn_retention_admits(struct cn_core *core, struct cn_admission *admission, bool bypass,
                         const struct wire_put *put);
/* Of a PUT that was decided: what protects its version afterwards. */
void cn_retention_assign(const struct cn_core *core, struct cn_update *update,
                         const struct wire_put *put);
/* Last of all at the head: turns an entry that is forbidden into the outcome PROTECTED. False: the
 * retention is just ending, so the client was told to try again; nothing is to be ordered. */
bool cn_retention_judge(struct cn_core *core, const struct cn_chain *chain,
                        struct cn_admission *admission);
/* At another member, of the entry that comes next. False: its head had to refuse it, and the chain
 * is halted; or the disk has failed. */
bool cn_retention_confirms(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update);

#endif
