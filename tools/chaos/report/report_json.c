/* The report for programs. */
#include <string.h>

#include "tools/chaos/report/report.h"

static void append_string(struct text *out, const char *before, const char *text)
{
    text_append(out, "%s\"", before);
    text_append_json(out, slice_of_text(text));
    text_append(out, "\"");
}

/* Returns how many there are. */
static uint32_t append_omissions(const struct faults *faults, bool is_skipped, struct text *out)
{
    uint32_t count = 0;
    text_append(out, ",\"%s\":[", is_skipped ? "skipped" : "not_tried");
    for (uint32_t i = 0; i < faults->omissions_count; i++) {
        const struct omission *omission = &faults->omissions[i];
        if (omission->is_skipped != is_skipped)
            continue;
        append_string(out, count++ == 0 ? "{\"name\":" : ",{\"name\":", omission->name);
        append_string(out, ",\"kind\":", omission->is_workload ? "workload" : "fault");
        append_string(out, ",\"why\":", omission->why);
        text_append(out, "}");
    }
    text_append(out, "]");
    return count;
}

static void append_broken(const struct verdict *verdict, struct text *out)
{
    const char *first = text_cstr(&verdict->whys);
    text_append(out, ",\"broken\":[");
    for (const char *line = first; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        text_append(out, line == first ? "\"" : ",\"");
        text_append_json(out, slice_of(line, length));
        text_append(out, "\"");
        line += length + (line[length] == '\n');
    }
    text_append(out, "]");
}

/* The cells of one row that were reached. */
static void append_row(const char *before, const char *name, const uint64_t *row, struct text *out)
{
    const char *separator = "";
    text_append(out, "%s\"%s\":{", before, name);
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++) {
        if (row[event] == 0)
            continue;
        text_append(out, "%s\"%s\":%llu", separator, coverage_event_name(event),
                    (unsigned long long)row[event]);
        separator = ",";
    }
    text_append(out, "}");
}

static void append_coverage(const struct coverage *coverage, struct text *out)
{
    for (enum coverage_feature row = 0; row < COVERAGE_FEATURES; row++)
        append_row(row == 0 ? ",\"features\":{" : ",", coverage_feature_name(row),
                   coverage->features[row], out);
    for (enum coverage_event row = 0; row < COVERAGE_EVENTS; row++)
        append_row(row == 0 ? "},\"events\":{" : ",", coverage_event_name(row),
                   coverage->pairs[row], out);
    text_append(out, "}");
}

void report_json(const struct verdict *verdict, const struct faults *faults, struct text *out)
{
    struct text sentence;
    unsigned long long operations = verdict->operations;
    text_init(&sentence);
    report_sentence(verdict, faults, &sentence);
    append_string(out, "{\"sentence\":", text_cstr(&sentence));
    text_release(&sentence);
    text_append(out, ",\"operations\":%llu,\"faults\":%u", operations, faults->count);
    append_broken(verdict, out);
    bool is_incomplete = append_omissions(faults, true, out) > 0;
    (void)append_omissions(faults, false, out);
    append_string(out, ",\"verdict\":",
                  !verdict_is_good(verdict) ? "broken"
                  : is_incomplete           ? "incomplete"
                                            : "held");
    append_coverage(&verdict->coverage, out);
    append_string(out, ",\"repeat\":", faults->repeat);
    text_append(out, "}\n");
}
