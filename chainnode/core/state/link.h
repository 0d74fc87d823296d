/* What the driver's connections show of other nodes: whether they are heard, and whether what this
 * node sends has to queue (R117, R118). Without CN_EVENT_LINK nothing is heard and nothing queues.
 */
#ifndef CATENA_CHAINNODE_CORE_STATE_LINK_H
#define CATENA_CHAINNODE_CORE_STATE_LINK_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_link(struct cn_core *core, const struct cn_event *event);

/* How long ago a byte arrived from that node; UINT64_MAX: never. */
uint64_t cn_link_heard_ago_us(const struct cn_core *core, uint32_t node);
/* How long ago the connection to that node was moving, but behind; UINT64_MAX: never. */
uint64_t cn_link_behind_ago_us(const struct cn_core *core, uint32_t node);
/* One of this node's connections, to a server or a client, was behind in the last second. */
bool cn_is_loaded(const struct cn_core *core);

/* Clients have used this node in the last seconds: on a full link, their requests are that far
 * apart. */
bool cn_has_had_clients(const struct cn_core *core);

/* R118. A range of a resync, or a stripe of a rebuild, took that long. If the links are the limit
 * and the node has clients, this sets core->rest_until_us, so that the links are idle in between.
 */
void cn_link_note_transfer(struct cn_core *core, uint64_t took_us);
/* The node has clients, and its links are full or would be without those rests. */
bool cn_links_are_contended(const struct cn_core *core);

/* A neighbour asks again for the entries after `lsn`. False: they were sent again already, and may
 * still be queued. Each message that is ahead of them in the queue makes the neighbour ask. */
bool cn_link_may_resend(const struct cn_core *core, uint32_t node, struct cn_resend *last,
                        uint64_t lsn);

/* Whether a request to that node, or its answer, may still be in the queue of a full link (R121).
 * It is then neither repeated nor given up, and looked at again after CN_LINK_LOOK_US. Node 0: any
 * node. Messages between nodes can be dropped, so this ends CN_QUEUED_US after `sent_us`. */
enum { CN_LINK_LOOK_US = 200000, CN_QUEUED_US = 30000000 };
bool cn_link_may_hold(const struct cn_core *core, uint32_t node, uint64_t sent_us);

#endif
