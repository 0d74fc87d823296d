/* Admission by the time that writes wait (R119): how many bytes the heads of this node may have
 * uncommitted. The limit follows commits, so it covers every link, disk and CPU of the chains. */
#ifndef CATENA_CHAINNODE_CORE_STATE_WRITE_WINDOW_H
#define CATENA_CHAINNODE_CORE_STATE_WRITE_WINDOW_H

#include "chainnode/core/types/cn_internal.h"

enum { CN_SLOW_CHAIN_PENDING_BYTES = 48 << 20 };

static inline bool cn_write_window_fits(const struct cn_core *core, uint64_t value_bytes)
{
    const struct cn_write_window *window = &core->write_window;
    return core->now_us >= window->until_us || value_bytes == 0 ||
           window->bytes + value_bytes <= window->limit_bytes;
}

/* R194: how long a chunk may wait for the slowest disk from this replica to the tail. */
static inline uint32_t cn_disk_wait_us(const struct cn_core *core, const struct cn_chain *chain)
{
    uint32_t below_us = chain->successor.disk_wait_us;
    return core->disk_wait_us > below_us ? core->disk_wait_us : below_us;
}

/* R195: at a slow disk, a client's whole window of two commits waits at the head. It may all be for
 * one chain, and must leave room for small writes. */
static inline uint64_t cn_chain_pending_bytes_max(const struct cn_core *core,
                                                  const struct cn_chain *chain)
{
    return cn_disk_wait_us(core, chain) > CN_SLOW_DISK_US ? CN_SLOW_CHAIN_PENDING_BYTES
                                                          : BOUND_CHAIN_PENDING_BYTES;
}

/* A head has ordered the entry. */
static inline void cn_write_window_add(struct cn_core *core, struct cn_entry *entry)
{
    core->write_window.bytes += entry->bytes;
    entry->ordered_us = core->now_us;
    entry->window_bytes = core->write_window.bytes;
}

/* For entries whose window_bytes is not 0: one is committed, or dropped before that. */
void cn_write_window_committed(struct cn_core *core, struct cn_entry *entry);
void cn_write_window_dropped(struct cn_core *core, struct cn_entry *entry);

#endif
