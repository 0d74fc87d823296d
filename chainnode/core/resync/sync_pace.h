/* When the source of a resync may read its next range (D84). Pacing never changes which records
 * are sent.
 *
 * - All resyncs of a node share the cluster's setting `repair-rate`. Each range reserves its time
 *   after the earlier reservations, so the chains take turns and none of them looks stuck.
 * - While the node serves clients, a chain has one range in flight instead of a full window, so
 *   that a request queues behind little resync data.
 * - While it serves clients and its links are full, all its resyncs together, catch-ups included,
 *   add no range once 1.5 MiB are in flight, and rest between ranges (R118).
 * - A range whose values the joiner lacks waits until the driver has read them ahead.
 * - So does a catch-up, once one of its reads has been slow.
 * - A read that waits for the disk anyway ends after 20 ms, with a shorter message. Then the
 *   clients are served, and the node's other resyncs get their turn (D269). */
#ifndef CATENA_CHAINNODE_CORE_SYNC_PACE_H
#define CATENA_CHAINNODE_CORE_SYNC_PACE_H

#include "chainnode/core/resync/structs.h"

/* Bytes per second; 0: no limit. A new rate cancels the reservations made at the old one. */
void cn_pace_set_rate(struct cn_core *core, uint64_t rate);

/* A client's request or update has arrived. */
static inline void cn_pace_note_client(struct cn_core *core)
{
    core->client_us = core->now_us;
}

/* The chain waits for its turn, or for the acknowledgement of a range. */
bool cn_pace_holds(const struct cn_core *core, const struct cn_chain *chain);
/* The joiner has acknowledged a range; before the source's state is changed. */
void cn_pace_acked(struct cn_core *core, const struct cn_chain *chain);
/* True: the links are full or the disk is slow. The chain is touched when it should ask again. */
bool cn_pace_yields(struct cn_core *core, struct cn_chain *chain);
/* As cn_read_ahead, for a stream that goes on to the end of the chain. */
bool cn_pace_is_read_ahead(const struct cn_core *core, const struct cn_chain *chain,
                           uint64_t stream, unsigned family, struct slice from, struct slice to);
/* As cn_read_ahead. If not, the chain is touched when it should ask again. */
bool cn_pace_has_values(struct cn_core *core, struct cn_chain *chain, struct kv_batch *wanted);
/* Whether the range [from, to) may be read now. If not, the chain is touched when it should ask
 * again. */
bool cn_pace_allows(struct cn_core *core, struct cn_chain *chain, unsigned family,
                    struct slice from, struct slice to);
/* After the reads for one message, which began with cn_read_until_us. */
void cn_pace_end_read(struct cn_core *core, struct cn_chain *chain, uint64_t until_us);
/* A range of that size was read for the joiner. */
void cn_pace_sent(struct cn_core *core, struct cn_chain *chain, uint64_t bytes);

/* For the table of jobs. */
static inline uint64_t cn_pace_due_us(const struct cn_core *core)
{
    return CN_PACE(core)->due_us == 0 ? UINT64_MAX : CN_PACE(core)->due_us;
}
void cn_pace_tick(struct cn_core *core);

#endif
