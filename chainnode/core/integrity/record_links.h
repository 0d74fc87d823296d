/* Records that belong together, of which a replica has given up one, or has only an older
 * state of it (R64):
 *
 *   a key's newest version and its copy under the key itself   the older one is written again
 *   a removed version and the one that restored it             the removed one is deleted
 *   a part and its multipart upload                            the part is deleted
 *   an open upload or a part, and a later owner of its chunks  the earlier owner is deleted
 *   a change and the ledger that covers it                     the change is deleted */
#ifndef CATENA_CHAINNODE_CORE_RECORD_LINKS_H
#define CATENA_CHAINNODE_CORE_RECORD_LINKS_H

#include "base/kv.h"

/* Whether this intact record lacks its counterpart. If so, and `batch` is not NULL, adds the write
 * that mends it. False if the counterpart cannot be read. */
bool cn_record_link_mend(const struct kv *kv, unsigned family, struct slice key, struct slice value,
                         struct kv_batch *batch);

#endif
