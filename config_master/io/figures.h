/* What a master tells whoever watches it: health and figures for Prometheus, on the port of
 * --admin-listen (base/daemon/admin_port.h). Every master tells of itself; the leading one also of
 * the cluster, so that each figure of it is there once.
 *
 * The loop leaves a copy of what it knows once a second. It looks at some chains in each batch, and
 * asks the server every few seconds what `catena status` would ask. The port's thread prints that
 * copy and never waits for the loop or the disk. */
#ifndef CATENA_CONFIG_MASTER_IO_FIGURES_H
#define CATENA_CONFIG_MASTER_IO_FIGURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct master;
struct figures;

/* Opens the port, if one is wanted, before anything else is there: a master that starts says so. */
enum err master_figures_open(struct master *master, char *ret_text, size_t text_size);
/* The loop begins. */
void master_figures_begin(struct figures *figures);
/* Once in each batch of the loop. */
void master_figures_look(struct figures *figures);
/* When the loop has to come by again. */
uint64_t master_figures_due_us(const struct figures *figures);
/* Before the parts of the master go. NULL is allowed here and above: a master without the port. */
void master_figures_close(struct figures *figures);

#endif
