/* Corruption, between the core, the chunk readers and the scrub's report.
 *
 * Readers hand the chunks that they cannot verify to the core, which repairs them and answers the
 * client. What the core knows of its repairs goes into the damage that status shows. */
#ifndef CATENA_CHAINNODE_IO_CORRUPTION_H
#define CATENA_CHAINNODE_IO_CORRUPTION_H

#include "chainnode/io/node.h"

void corruption_init(struct corruption *corruption);
/* From a reader's thread. False: the queue is full, and the reader answers the client itself. */
bool corruption_post(struct node *node, uint64_t conn, const struct wire_chunk_get *get);
/* The rest is for the thread that has the turn. Steps the core with what was posted. */
void corruption_step(struct node *node);
/* Opens or closes a chain's damage by the result of a scan. Call it before the core gets that
 * result, because the core then forgets that records were given up. */
void corruption_judge(struct node *node, const struct verifier_done *done);
/* Brings the damage that status shows up to date with the core. */
void corruption_report(struct node *node);

#endif
