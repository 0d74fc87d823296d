/* Which chains a store has rows of, for readers beside the core. */
#ifndef CATENA_CHAINNODE_CORE_DISK_CHAINS_H
#define CATENA_CHAINNODE_CORE_DISK_CHAINS_H

#include "base/kv.h"

/* The first chain from that number on; *ret_found false: there is none. Errors as iterator_err. */
enum err cn_disk_chain_next(const struct kv *kv, uint32_t from, uint32_t *ret_chain,
                            bool *ret_found);
enum err cn_disk_chains_count(const struct kv *kv, uint32_t *ret_count);

/* Set-aside copies (R62) are stored like chains with numbers from this one on. They have no state
 * record, so the functions above do not find them. */
#define CN_SET_ASIDE_FIRST UINT32_C(0x40000000)

#endif
