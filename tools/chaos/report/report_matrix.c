/* Each kind of fault against each workload: the verdict, and the longest wait. */
#include <string.h>

#include "base/buf.h"
#include "tools/chaos/report/report.h"

enum { LINE_COLUMNS = 120, CELL_COLUMNS = 6, NOTICED_US = 1000000, LONG_US = 5000000 };

static int cell_width(const struct verdict_group *group)
{
    int length = (int)strlen(group->name);
    return length < CELL_COLUMNS ? CELL_COLUMNS : length;
}

static void append_row(const struct verdict *verdict, const struct report_rounds *rounds,
                       uint32_t from, uint32_t to, struct text *out)
{
    for (uint32_t g = from; g < to; g++) {
        int width = cell_width(&verdict->groups[g]);
        if (rounds->is_broken[g] || rounds->longest_us[g] == 0)
            text_append(out, " %*s", width, rounds->is_broken[g] ? "BROKEN" : "-");
        else
            text_append(out, " %*.1f", width, (double)rounds->longest_us[g] / 1e6);
    }
    text_append(out, "\n");
}

/* In as many tables as it takes for the lines to fit. */
void report_matrix_text(const struct verdict *verdict, const struct faults *faults,
                        struct text *out)
{
    uint32_t count = 0;
    struct report_rounds *rounds = report_rounds(verdict, faults, &count);
    int names = report_name_width(faults);
    text_append(out, "\nFaults and workloads: the longest wait for an answer in seconds, or where "
                     "a promise was first seen BROKEN");
    for (uint32_t from = 0, to = 0; from < verdict->groups_count; from = to) {
        int left = LINE_COLUMNS - names;
        text_append(out, "\n%-*s", names, "fault");
        for (; to < verdict->groups_count && cell_width(&verdict->groups[to]) < left; to++) {
            text_append(out, " %*s", cell_width(&verdict->groups[to]), verdict->groups[to].name);
            left -= cell_width(&verdict->groups[to]) + 1;
        }
        text_append(out, "\n");
        for (uint32_t i = 0; i < count; i++) {
            text_append(out, "%-*s", names, rounds[i].name);
            append_row(verdict, &rounds[i], from, to, out);
        }
    }
    mem_free(rounds);
}

static void append_cell(const struct report_rounds *rounds, uint32_t group, struct text *out)
{
    uint64_t us = rounds->longest_us[group];
    const char *shade = us >= LONG_US      ? " class=\"long\""
                        : us >= NOTICED_US ? " class=\"noticed\""
                                           : "";
    if (rounds->is_broken[group])
        text_append(out, "<td class=\"broken\">broken</td>");
    else if (us == 0)
        text_append(out, "<td>&ndash;</td>");
    else
        text_append(out, "<td%s>%.1f</td>", shade, (double)us / 1e6);
}

void report_matrix_html(const struct verdict *verdict, const struct faults *faults,
                        struct text *out)
{
    uint32_t count = 0;
    struct report_rounds *rounds = report_rounds(verdict, faults, &count);
    text_append(out,
                "<h2>Faults and workloads</h2>\n<p>The longest wait for an answer, in seconds; "
                "shaded from one second and from five. A broken promise stands where it was first "
                "seen.</p>\n<div class=\"wide\"><table class=\"matrix\">\n<tr><th>fault");
    for (uint32_t g = 0; g < verdict->groups_count; g++) {
        text_append(out, "<th><span>");
        report_escape(out, verdict->groups[g].name);
        text_append(out, "</span>");
    }
    text_append(out, "</tr>\n");
    for (uint32_t i = 0; i < count; i++) {
        text_append(out, "<tr><td>");
        report_escape(out, rounds[i].name);
        text_append(out, "</td>");
        for (uint32_t g = 0; g < verdict->groups_count; g++)
            append_cell(&rounds[i], g, out);
        text_append(out, "</tr>\n");
    }
    text_append(out, "</table></div>\n");
    mem_free(rounds);
}
