/* What the work pool, the chunk readers, the scrub and the core call about coded chunks. The
 * context is the struct node. */
#ifndef CATENA_CHAINNODE_IO_CODING_CALLBACKS_H
#define CATENA_CHAINNODE_IO_CODING_CALLBACKS_H

#include "chainnode/core/format/work.h"

void node_work_done(void *context, struct cn_work *work);
void node_chunk_is_coded(void *context, uint64_t conn, const struct wire_chunk_get *get);
void node_fragment_is_corrupt(void *context, const struct cn_fragment_name *name, enum err err);
void node_fragments_scrubbed(void *context, enum err err);
bool node_findings_are_saved(void *context);
void node_log_slot(void *context, uint64_t group, unsigned slot, const char *what, uint64_t bytes);

#endif
