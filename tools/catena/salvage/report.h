/* What a salvage prints: a line for each thing that needs attention, as it is found, and a summary.
 * With --json they are one document. */
#ifndef CATENA_TOOLS_CATENA_SALVAGE_REPORT_H
#define CATENA_TOOLS_CATENA_SALVAGE_REPORT_H

#include "chainnode/salvage/types.h"
#include "tools/catena/common/progress.h"
#include "tools/shared/json.h"

enum report_kind {
    REPORT_MISSING,  /* a piece of the object is lost */
    REPORT_OUTDATED, /* it may have been replaced or deleted */
    REPORT_FAILED,   /* it could not be decrypted or written */
    REPORT_MOVED,    /* its file is not BUCKET/KEY */
    REPORT_KINDS
};

/* An object by name. Nothing is owned. */
struct report_name {
    const char *bucket;
    const char *snapshot; /* or NULL */
    struct slice key;
    const char *version; /* or NULL */
};

struct report {
    struct cli *cli;
    struct json json;
    struct progress progress;
    char title[48];
    uint64_t files;
    uint64_t bytes;
    uint64_t unchanged;
    uint64_t read_bytes; /* for the progress bar */
    uint64_t gaps;
    uint64_t counts[REPORT_KINDS];
};

void report_begin(struct report *report, struct cli *cli);
/* `step` counts from 1. */
void report_step(struct report *report, const char *what, size_t step, size_t steps);
void report_read(struct report *report, uint64_t bytes);
/* `path` is NULL, or that of the object's file below the target. */
void report_object(struct report *report, enum report_kind kind, const struct report_name *name,
                   const char *path, const char *reason);
void report_gap(struct report *report, const struct salvage_gap *gap);
/* Prints the summary, and returns the exit status that the findings call for. */
enum cli_exit report_end(struct report *report, bool is_finished);

#endif
