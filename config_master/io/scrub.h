/* The master's scrub of its own directory: after the start, every hour, and when the leader orders
 * one. It runs on the writer thread, between writes; the loop reports the result to the server.
 * A store whose folder is gone is scrubbed within a second, and so written again. A master whose
 * whole directory is gone halts (R131). */
#ifndef CATENA_CONFIG_MASTER_IO_SCRUB_H
#define CATENA_CONFIG_MASTER_IO_SCRUB_H

#include "base/err.h"

struct master;

/* Before the writer thread starts, and after it has ended. */
void master_scrub_begin(struct master *master);
void master_scrub_end(struct master *master);
/* For the loop, in each batch. */
void master_scrub_look(struct master *master);
/* For the writer thread, when it is idle. An error counts as a failed write. */
enum err master_scrub_run(struct master *master);

#endif
