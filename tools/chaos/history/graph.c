#include "tools/chaos/history/graph.h"

#include "base/buf.h"
#include "base/contract.h"

#define NO_VERTEX UINT32_MAX

enum visit { UNVISITED, ON_PATH, FINISHED };

struct frame {
    uint32_t vertex;
    uint32_t edge; /* the next one to follow, or 0 */
};

void graph_init(struct graph *graph, uint32_t vertex_count)
{
    *graph = (struct graph){.vertex_count = vertex_count,
                            .first = mem_calloc(vertex_count, sizeof *graph->first)};
}

void graph_release(struct graph *graph)
{
    mem_free(graph->first);
    mem_free(graph->edges);
}

void graph_add(struct graph *graph, uint32_t from, uint32_t to, uint32_t kind, uint32_t key)
{
    PRE(from < graph->vertex_count && to < graph->vertex_count);
    uint32_t number = ++graph->edge_count;
    if (number >= graph->edge_capacity) {
        PRE(number < UINT32_MAX / 2);
        graph->edge_capacity = 2 * number;
        graph->edges = mem_realloc(graph->edges, graph->edge_capacity * sizeof *graph->edges);
    }
    graph->edges[number] = (struct graph_edge){from, to, kind, key, graph->first[from]};
    graph->first[from] = number;
}

/* Depth first, with a stack of its own: a path can be as long as the history. */
static uint32_t search_from(const struct graph *graph, uint32_t root, uint8_t *visits,
                            struct frame *path)
{
    uint32_t depth = 0;
    path[depth++] = (struct frame){root, graph->first[root]};
    visits[root] = ON_PATH;
    while (depth > 0) {
        struct frame *top = &path[depth - 1];
        if (top->edge == 0) {
            visits[top->vertex] = FINISHED;
            depth--;
            continue;
        }
        uint32_t to = graph->edges[top->edge].to;
        top->edge = graph->edges[top->edge].next;
        if (visits[to] == ON_PATH) {
            return to;
        }
        if (visits[to] == UNVISITED) {
            visits[to] = ON_PATH;
            path[depth++] = (struct frame){to, graph->first[to]};
        }
    }
    return NO_VERTEX;
}

static uint32_t vertex_on_cycle(const struct graph *graph)
{
    uint8_t *visits = mem_calloc(graph->vertex_count, sizeof *visits);
    struct frame *path = mem_calloc(graph->vertex_count, sizeof *path);
    uint32_t found = NO_VERTEX;
    for (uint32_t root = 0; root < graph->vertex_count && found == NO_VERTEX; root++) {
        if (visits[root] == UNVISITED) {
            found = search_from(graph, root, visits, path);
        }
    }
    mem_free(path);
    mem_free(visits);
    return found;
}

/* Breadth first, until `start` is reached again. Returns the edge that reached each vertex. */
static uint32_t *shortest_paths(const struct graph *graph, uint32_t start)
{
    uint32_t *reached_by = mem_calloc(graph->vertex_count, sizeof *reached_by);
    uint32_t *queue = mem_calloc((size_t)graph->vertex_count + 1, sizeof *queue);
    uint32_t count = 0;
    queue[count++] = start;
    for (uint32_t at = 0; reached_by[start] == 0; at++) {
        INVARIANT(at < count);
        for (uint32_t edge = graph->first[queue[at]]; edge != 0; edge = graph->edges[edge].next) {
            uint32_t to = graph->edges[edge].to;
            if (reached_by[to] == 0) {
                reached_by[to] = edge;
                queue[count++] = to;
            }
        }
    }
    mem_free(queue);
    return reached_by;
}

struct graph_edge *graph_find_cycle(const struct graph *graph, uint32_t *ret_length)
{
    uint32_t start = vertex_on_cycle(graph);
    if (start == NO_VERTEX) {
        return NULL;
    }
    uint32_t *reached_by = shortest_paths(graph, start);
    uint32_t length = 0;
    uint32_t vertex = start;
    do {
        vertex = graph->edges[reached_by[vertex]].from;
        length++;
    } while (vertex != start);
    struct graph_edge *cycle = mem_calloc(length, sizeof *cycle);
    for (uint32_t i = length; i > 0; i--) {
        cycle[i - 1] = graph->edges[reached_by[vertex]];
        vertex = cycle[i - 1].from;
    }
    mem_free(reached_by);
    *ret_length = length;
    return cycle;
}
