#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "tools/chaos/report/report.h"

static int compare_us(const void *left, const void *right)
{
    const uint64_t *a = left;
    const uint64_t *b = right;
    return *a < *b ? -1 : *a > *b;
}

static void measure(struct report_rounds *rounds, const struct verdict *verdict,
                    const struct faults *faults)
{
    uint64_t *us[3];
    uint32_t counts[3] = {0};
    for (size_t kind = 0; kind < 3; kind++)
        us[kind] = mem_calloc(faults->count, sizeof(uint64_t));
    for (uint32_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->items[i];
        if (strcmp(fault->name, rounds->name) != 0)
            continue;
        rounds->count++;
        for (uint32_t g = 0; g < verdict->groups_count; g++) {
            rounds->is_broken[g] |= verdict->outages[i].is_broken[g];
            if (verdict->outages[i].longest_us[g] > rounds->longest_us[g])
                rounds->longest_us[g] = verdict->outages[i].longest_us[g];
        }
        us[0][counts[0]++] = verdict->outages[i].read_us;
        us[1][counts[1]++] = verdict->outages[i].write_us;
        if (fault->whole_us == 0)
            rounds->never++;
        else
            us[2][counts[2]++] = fault->whole_us - fault->end_us;
    }
    for (size_t kind = 0; kind < 3; kind++) {
        if (counts[kind] > 0) {
            qsort(us[kind], counts[kind], sizeof(uint64_t), compare_us);
            rounds->median_us[kind] = us[kind][(counts[kind] - 1) / 2];
            rounds->worst_us[kind] = us[kind][counts[kind] - 1];
        }
        mem_free(us[kind]);
    }
}

struct report_rounds *report_rounds(const struct verdict *verdict, const struct faults *faults,
                                    uint32_t *ret_count)
{
    struct report_rounds *all = mem_calloc(faults->count + 1u, sizeof *all);
    uint32_t count = 0;
    for (uint32_t i = 0; i < faults->count; i++) {
        uint32_t at = 0;
        while (at < count && strcmp(all[at].name, faults->items[i].name) != 0)
            at++;
        if (at < count)
            continue;
        all[count].name = faults->items[i].name;
        measure(&all[count++], verdict, faults);
    }
    *ret_count = count;
    return all;
}
