/* Keys of kept records (R89): former records of objects and versions that a snapshot still needs.
 * They lie in the family OBJECTS, after everything else of their chain.
 *
 *     chain, cn_kept_bucket(), 0, the name with every byte one higher, 0, ended
 *     chain, cn_kept_bucket(), 1, the rest of the version's key,          ended
 *
 * So they sort like the keys that they had, and then by the position of the entry that ended them.
 */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_KEPT_KEY_H
#define CATENA_CHAINNODE_CORE_FORMAT_KEPT_KEY_H

#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/spaces.h"

/* `current` is the key of an object or a version. */
struct cn_key cn_key_kept(struct slice current, struct origin ended);
/* The place among the kept records that `bound` has among those of `range`, which is a bucket or
 * its shadow. A bound beyond that range stands for its end. */
struct cn_key cn_key_kept_bound(uint64_t range, struct slice bound);
/* The reverse of cn_key_kept. False: it is not the key of a kept record. */
bool cn_kept_key_decode(struct slice key, struct cn_key *ret_current, struct origin *ret_ended);

#define CN_ENDED_LAST ((struct origin){UINT64_MAX, UINT64_MAX})

#endif
