#include "base/store/recover/kv_levels.h"

#include "base/store/recover/kv_sst.h"

struct graph {
    struct kv_listed_table *tables;
    size_t count;
    struct edge {
        size_t older;
        size_t newer;
    } * edges;
    size_t edge_count;
    size_t *waits_for; /* of each table: so many older ones have no level yet */
    bool *is_placed;
};

static bool overlap(const struct kv_listed_table *a, const struct kv_listed_table *b)
{
    return a->family_id == b->family_id &&
           slice_compare(kv_user_key(buf_slice(a->smallest)), kv_user_key(buf_slice(b->largest))) <=
               0 &&
           slice_compare(kv_user_key(buf_slice(b->smallest)), kv_user_key(buf_slice(a->largest))) <=
               0;
}

/* As kv_sst_compare_ages. */
static enum err compare_ages(const char *directory, const struct kv_listed_table *a,
                             const struct kv_listed_table *b, int *ret_age)
{
    *ret_age =
        (a->smallest_sequence > b->largest_sequence) - (a->largest_sequence < b->smallest_sequence);
    if (*ret_age != 0 || a->is_deleted || b->is_deleted)
        return ERR_OK;
    struct kv_file files[2];
    struct kv_sst ssts[2];
    enum err err = ERR_OK;
    for (unsigned i = 0; i < 2; i++) {
        char name[KV_NAME_BYTES];
        const struct kv_listed_table *table = i == 0 ? a : b;
        enum err read_err = kv_file_read(directory, kv_table_name(table->number, name), &files[i]);
        err = err == ERR_OK ? read_err : err;
        kv_sst_parse(buf_slice(files[i].bytes), table, &ssts[i]);
    }
    *ret_age = kv_sst_compare_ages(&ssts[0], &ssts[1]);
    for (unsigned i = 0; i < 2; i++) {
        kv_sst_release(&ssts[i]);
        buf_unref(files[i].bytes);
    }
    return err;
}

static enum err find_edges(const char *directory, struct graph *graph)
{
    enum err err = ERR_OK;
    for (size_t a = 0; a < graph->count; a++) {
        for (size_t b = 0; b < a && err == ERR_OK; b++) {
            int age = 0;
            if (overlap(&graph->tables[a], &graph->tables[b]))
                err = compare_ages(directory, &graph->tables[a], &graph->tables[b], &age);
            if (age == 0)
                continue;
            struct edge edge = age > 0 ? (struct edge){b, a} : (struct edge){a, b};
            graph->edges = mem_realloc(graph->edges, (graph->edge_count + 1) * sizeof edge);
            graph->edges[graph->edge_count++] = edge;
            graph->waits_for[edge.newer]++;
        }
    }
    return err;
}

/* Of those that wait for the fewest, which is none, the one with the oldest record. */
static size_t choose_next(const struct graph *graph)
{
    size_t best = graph->count;
    for (size_t i = 0; i < graph->count; i++) {
        if (graph->is_placed[i])
            continue;
        if (best == graph->count || graph->waits_for[i] < graph->waits_for[best] ||
            (graph->waits_for[i] == graph->waits_for[best] &&
             graph->tables[i].smallest_sequence < graph->tables[best].smallest_sequence))
            best = i;
    }
    return best;
}

/* As low as it can lie above all that it overlaps. */
static void place(struct graph *graph, size_t index)
{
    struct kv_listed_table *table = &graph->tables[index];
    uint64_t sequence = table->largest_sequence;
    table->level = KV_LEVEL_LAST;
    for (size_t i = 0; i < graph->count; i++) {
        const struct kv_listed_table *other = &graph->tables[i];
        if (!graph->is_placed[i] || other->family_id != table->family_id)
            continue;
        if (other->level <= table->level && overlap(table, other))
            table->level = other->level == 0 ? 0 : other->level - 1;
        if (other->level == 0 && other->largest_sequence >= sequence)
            sequence = other->largest_sequence + 1;
    }
    if (table->level == 0)
        table->smallest_sequence = table->largest_sequence = sequence;
    graph->is_placed[index] = true;
    for (size_t i = 0; i < graph->edge_count; i++)
        graph->waits_for[graph->edges[i].newer] -= graph->edges[i].older == index ? 1 : 0;
}

enum err kv_levels_assign(const char *directory, struct kv_listed_table *tables, size_t count)
{
    struct graph graph = {.tables = tables,
                          .count = count,
                          .waits_for = mem_calloc(count + 1, sizeof(size_t)),
                          .is_placed = mem_calloc(count + 1, sizeof(bool))};
    enum err err = find_edges(directory, &graph);
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        place(&graph, choose_next(&graph));
    mem_free(graph.edges);
    mem_free(graph.waits_for);
    mem_free(graph.is_placed);
    return err;
}
