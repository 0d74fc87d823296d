/* A directed graph with labelled edges, in which to look for a cycle. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_GRAPH_H
#define CATENA_TOOLS_CHAOS_HISTORY_GRAPH_H

#include <stdint.h>

struct graph_edge {
    uint32_t from;
    uint32_t to;
    uint32_t kind; /* kind and key are the caller's label */
    uint32_t key;
    uint32_t next; /* the next edge with the same `from`, or 0 */
};

struct graph {
    uint32_t vertex_count;
    uint32_t *first;          /* the first edge from each vertex, or 0 */
    struct graph_edge *edges; /* numbered from 1 */
    uint32_t edge_count;
    uint32_t edge_capacity;
};

void graph_init(struct graph *graph, uint32_t vertex_count);
void graph_release(struct graph *graph);
void graph_add(struct graph *graph, uint32_t from, uint32_t to, uint32_t kind, uint32_t key);
/* Returns the edges of a cycle in order, which the caller frees, or NULL if there is none. The
 * cycle is a shortest one through its first vertex. Takes linear time. */
struct graph_edge *graph_find_cycle(const struct graph *graph, uint32_t *ret_length);

#endif
