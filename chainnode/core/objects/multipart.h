/* Multipart uploads (D18): their newest state, as decided by what is in memory before what is in
 * the rows. */
#ifndef CATENA_CHAINNODE_CORE_MULTIPART_H
#define CATENA_CHAINNODE_CORE_MULTIPART_H

#include "chainnode/core/types/cn_internal.h"

enum err cn_multi_is_open(struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_multi_name *name, bool *ret_open);
/* When the upload was opened, after every entry with lsn <= limit; or ERR_NOT_FOUND. */
enum err cn_multi_opened(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_multi_name *name, uint64_t limit,
                         struct origin *ret_version);
/* The part with this number, after every entry with lsn <= limit; or ERR_NOT_FOUND. */
enum err cn_part_state(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_multi_name *name, uint32_t number, uint64_t limit,
                       struct cn_part *ret_part);
enum err cn_parts_collect(struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_multi_name *name, uint64_t limit,
                          struct cn_parts **ret_parts);
/* The chosen parts as the object will name them; NULL: one is not there, or not in that version. */
struct buf *cn_manifest_of_parts(const struct cn_parts *parts, struct slice choices, uint32_t count,
                                 uint64_t *ret_size);

#endif
