/* Which member of its chain answers a read of one key (R17), or of a chunk (R180).
 *
 * The tail, as long as it has not had many more of this client's reads than the others: each key
 * stays in the caches of one node, and no key that is being updated is asked for in vain. What
 * tails have had more than others (a key that everybody reads, roles that are spread badly) goes to
 * the others, to one after the other for a while: many requests in one write, and many answers,
 * cost half as much as the same ones spread over all members.
 *
 * They answer like the tail, or they refuse at once, and then the tail is asked. While the tail
 * cannot be reached or is silent, the others are asked first.
 *
 * Chunks come from this host if it has a replica. They count as reads by their size. */
#ifndef CATENA_CLIENT_CORE_ROUTING_READER_H
#define CATENA_CLIENT_CORE_ROUTING_READER_H

#include "client/core/state/op.h"

/* Replicas other than the tail may answer this operation. */
bool reader_is_free(const struct op *op);
/* Sets op->reader. The configuration of the operation's chain must be known. */
void reader_choose(struct cl_core *core, struct op *op);
/* Counts a read that is sent to the node. */
void reader_count(struct cl_core *core, struct peer *peer);
/* The node that was asked did not answer the read. True: it was not the tail, so ask the tail. */
bool reader_failed(struct cl_core *core, struct op *op, enum err err);

/* Whether `other` should be asked for a chunk rather than `later`, which is nearer to the tail. */
bool reader_is_better(const struct cl_core *core, const struct cl_row *row,
                      const struct peer *other, const struct peer *later);
void reader_count_chunk(struct cl_core *core, struct peer *peer, const struct op *op);
/* The replica that was preferred to the tail does not answer: other chunks avoid it for a while. */
void reader_chunk_is_late(struct cl_core *core, struct op *op);

#endif
