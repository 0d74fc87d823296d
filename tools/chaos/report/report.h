/* Parts of the report that the text and the page share. */
#ifndef CATENA_TOOLS_CHAOS_REPORT_H
#define CATENA_TOOLS_CHAOS_REPORT_H

#include "tools/chaos/report/verdict.h"

/* All rounds of one kind of fault. */
struct report_rounds {
    const char *name;
    uint32_t count;
    uint32_t never; /* rounds after which the store did not get whole */
    /* Of reads, of writes, and until all was whole again. */
    uint64_t median_us[3];
    uint64_t worst_us[3];
    /* By group: the longest wait of all rounds, and whether a promise was broken in one. */
    uint64_t longest_us[VERDICT_GROUPS];
    bool is_broken[VERDICT_GROUPS];
};
/* By name, in the order in which each first happened. Free with mem_free(). */
struct report_rounds *report_rounds(const struct verdict *verdict, const struct faults *faults,
                                    uint32_t *ret_count);

/* What each judgement is about, as a promise; NULL: it is none, or nobody tried it. */
const char *report_promise(const struct verdict *verdict, enum judgement judgement);

/* Faults over the waits of clients: as lines of characters, and as a picture (SVG). */
void report_timeline_text(const struct verdict *verdict, const struct faults *faults,
                          struct text *out);
void report_timeline_svg(const struct verdict *verdict, const struct faults *faults,
                         struct text *out);
/* A row for each kind of fault, a column for each workload. */
void report_matrix_text(const struct verdict *verdict, const struct faults *faults,
                        struct text *out);
void report_matrix_html(const struct verdict *verdict, const struct faults *faults,
                        struct text *out);
/* Appends "NAME, NAME (why); NAME (why)" for what was skipped, or else for what was not tried.
 * False if there is nothing. */
bool report_omissions(const struct faults *faults, bool is_skipped, struct text *out);
/* Of the longest name of a fault. */
int report_name_width(const struct faults *faults);
void report_escape(struct text *out, const char *text);

#endif
