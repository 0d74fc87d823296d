/* What an import prints, and its report file. Lines are written as they occur, so that nothing
 * accumulates in memory. Any thread. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_REPORT_H
#define CATENA_TOOLS_CATENA_IMPORT_REPORT_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/slice.h"
#include "tools/catena/common/progress.h"

enum import_event {
    IMPORT_IMPORTED,
    IMPORT_PRESENT, /* an earlier run imported it */
    IMPORT_UPDATED, /* its metadata or protection, by --recheck */
    IMPORT_DELETED,
    IMPORT_STALE, /* the source no longer has it, and it stays */
    IMPORT_NOTE,
    IMPORT_PROBLEM,
    IMPORT_EVENTS,
};

struct import_line {
    enum import_event event;
    const char *bucket;
    struct slice key;         /* empty: it is about the bucket */
    const char *source_id;    /* the version id at the source, or NULL */
    struct catena_version id; /* in the target; zeros: none */
    bool is_marker;
    uint64_t size;
    const char *verified; /* "checksum", "etag" or "size"; NULL: no bytes were copied */
    const char *text;     /* of a note or problem */
};

struct import_report {
    struct cli *cli;
    atomic_uint_fast64_t received_bytes;
    pthread_mutex_t lock; /* of all below, and of the standard streams */
    FILE *file;
    struct progress progress;
    uint64_t logged_ms;
    uint64_t counts[IMPORT_EVENTS];
    uint64_t bytes;
    uint64_t unverified;
};

/* Prints the error. After CLI_OK, call import_report_finish(). */
enum cli_exit import_report_open(struct import_report *report, struct cli *cli);
void import_report_add(struct import_report *report, const struct import_line *line);
/* Draws the progress line on a terminal, and otherwise prints one now and then. */
void import_report_progress(struct import_report *report, const char *bucket);
/* Prints the summary. exit: why the run stopped early, or CLI_OK. Returns the exit status. */
enum cli_exit import_report_finish(struct import_report *report, enum cli_exit exit);

#endif
