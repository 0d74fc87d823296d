/* What a history says in the end: one verdict for each promise, and the outage of each fault. */
#ifndef CATENA_TOOLS_CHAOS_VERDICT_H
#define CATENA_TOOLS_CHAOS_VERDICT_H

#include "base/text.h"
#include "tools/chaos/workload/history_file.h"

enum {
    VERDICT_GROUPS = 32, /* the last one takes what does not fit */
    VERDICT_WHYS_MAX = 10,
    VERDICT_WHOLE_PATIENCE = 6, /* times the limit: the machine may be busy */
};

struct outage {
    uint64_t read_us; /* of the registers: how long one client got no answer */
    uint64_t write_us;
    uint64_t longest_us[VERDICT_GROUPS]; /* the longest wait in each group */
    bool is_broken[VERDICT_GROUPS];      /* it was first seen before the next fault began */
    bool is_any_broken;                  /* also a promise of no workload */
    uint64_t read_limit_us;              /* 0: none */
    uint64_t write_limit_us;
    uint64_t whole_limit_us;
};

/* The keys of one workload: those whose names begin with the same word before a "-". */
struct verdict_group {
    char name[16];
    uint32_t keys;
    uint32_t bad; /* keys */
    uint64_t operations;
    uint64_t unknown; /* updates without an answer */
    uint64_t failed;
};

struct verdict {
    const struct book *book; /* that was judged; the caller's */
    struct verdict_group groups[VERDICT_GROUPS];
    uint32_t groups_count;
    uint64_t operations;            /* of all groups */
    uint32_t faults_of[JUDGEMENTS]; /* keys by judgement */
    uint64_t rows;                  /* compared between replicas; 0: they were not */
    struct outage *outages;         /* one for each fault */
    struct coverage coverage; /* the cells of the table of features and events that were reached */
    bool is_judged[PROMISES];
    uint32_t broken[PROMISES]; /* how often */
    struct text whys;          /* sentences, one a line */
};

/* Sorts the book. `trouble`: what went wrong that no client can tell, or "". */
void verdict_make(struct verdict *verdict, struct book *book, const struct faults *faults,
                  const char *trouble);
void verdict_release(struct verdict *verdict);
/* Every promise was kept. */
bool verdict_is_good(const struct verdict *verdict);

/* For people, and as a page of its own, while the book is there. `sentence` is the verdict in one.
 */
void report_sentence(const struct verdict *verdict, const struct faults *faults, struct text *out);
void report_text(const struct verdict *verdict, const struct faults *faults, struct text *out);
void report_html(const struct verdict *verdict, const struct faults *faults, struct text *out);
/* For programs: one JSON object (docs/internals/chaos.md). */
void report_json(const struct verdict *verdict, const struct faults *faults, struct text *out);

#endif
