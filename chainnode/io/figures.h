/* What a node tells whoever watches it: health and figures for Prometheus, on the port of
 * --admin-listen (base/daemon/admin_port.h).
 *
 * The loop leaves a copy of what it knows once a second; of chains it looks at some in each batch,
 * so that no batch takes longer for it. The port's thread prints that copy and never asks the loop
 * or the disk, so it also tells of a node whose loop is held up. */
#ifndef CATENA_CHAINNODE_IO_FIGURES_H
#define CATENA_CHAINNODE_IO_FIGURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct node;
struct figures;

/* Opens the port, if one is wanted, before anything else is there: a node that starts says so. */
enum err node_figures_open(struct node *node, char *ret_text, size_t text_size);
/* Writer, readers and verifier are there, and the loop begins. */
void node_figures_begin(struct figures *figures);
/* Once in each batch of the loop. */
void node_figures_look(struct figures *figures);
/* When the loop has to come by again. */
uint64_t node_figures_due_us(const struct figures *figures);
/* Before the parts of the node go. NULL is allowed here and above, for a node without the port. */
void node_figures_close(struct figures *figures);
/* Logs the counters when the node stops, with or without the port. */
void node_figures_log(struct node *node);

#endif
