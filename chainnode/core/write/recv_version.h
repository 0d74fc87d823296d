/* What updates do in a bucket with versions (D47), decided at the head like every outcome (R10). */
#ifndef CATENA_CHAINNODE_CORE_RECV_VERSION_H
#define CATENA_CHAINNODE_CORE_RECV_VERSION_H

#include "chainnode/core/objects/structs.h"

/* Of enum wire_put_step: it changes what goes with a value, and makes no new version. */
bool cn_step_keeps_value(unsigned step);
/* What a new value or a delete marker is: WIRE_VERSION_*; 0 without versioning. */
uint8_t cn_version_kind(const struct cn_core *core, uint64_t bucket);
/* The same for this update: an import chooses whether it is the null version (R73). */
uint8_t cn_new_version_kind(const struct cn_core *core, const struct cn_admission *admission);
/* cn_quota_admits for a new value, or a chunk of one: what stays as an older version frees nothing.
 */
bool cn_version_has_room(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_admission *admission, const struct cn_object_state *newest);
/* An object of before versioning becomes its key's null version, by an entry of its own: whatever
 * follows finds one form only. The next entry has to be that of `admission` (R185). */
void cn_keep_null_version(struct cn_core *core, struct cn_chain *chain,
                          struct cn_admission *admission, const struct cn_object_state *newest);
/* Of a PUT that was decided: which version it makes or changes. */
void cn_version_of_put(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                       unsigned step, const struct cn_object_state *newest);
/* Other metadata for the version `id`. *ret_older: what the entry points at, the caller's. */
enum err cn_decide_amend(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_admission *admission, struct origin id, bool keep_mtime,
                         const struct cn_object_state *newest, struct cn_object_state *ret_older);
/* Takes the fields of a deletion with WIRE_CONDITION_THAT (wire/version_id.h). */
void cn_removal_begin(struct cn_admission *admission, struct origin match, struct id128 multi);
/* The version `match` goes for good, if it is as the client has seen it. *ret_next: what the entry
 * points at, the caller's. ERR_BUSY is no outcome: the client asks again. */
enum err cn_decide_removal(struct cn_core *core, struct cn_chain *chain,
                           struct cn_admission *admission, struct cn_object_state *ret_next);

#endif
