/* One supervised daemon: it is started, restarted with a growing delay, and stopped. Its output is
 * relayed to standard error, with its name in each line. The caller serializes all calls. */
#ifndef CATENA_TOOLS_CATENA_SERVER_CHILD_H
#define CATENA_TOOLS_CATENA_SERVER_CHILD_H

#include "tools/catena/common/spawn.h"
#include "tools/catena/common/words.h"
#include "tools/catena/local_cluster/local_cluster.h"

enum { CHILD_LINE_BYTES = 4096, CHILD_SILENCE_MAX_MS = 60000 };

struct child {
    /* What the caller wants. */
    enum local_role role;
    char name[24];          /* "node-3" */
    struct words arguments; /* for the next start */
    bool is_wanted;
    bool has_lost_disk;       /* of a node: its stop is not to pass for maintenance */
    uint32_t restarts_wanted; /* a change restarts the process */

    /* The running process. */
    struct spawned process;
    bool is_ready;
    char announcement[256];   /* the start of the line with which it said so */
    uint64_t serving_ms;      /* when it last wrote "serving" (--ready-repeat); 0: never */
    uint64_t silence_seen_ms; /* when its silence was last counted; 0: it answers */
    uint64_t silent_ms;       /* how long that has lasted, without this process's own pauses */
    uint32_t restarts_done;
    uint64_t started_ms;
    uint64_t kill_ms;  /* it has got SIGTERM, and gets SIGKILL then; 0: it has not */
    struct text line;  /* output since the last line feed */
    struct text error; /* the last error message since a process was ready */

    /* Earlier processes. */
    bool was_ready;
    int exit_status;   /* of the last one; -1 after a signal */
    uint32_t failures; /* unexpected exits since one last ran for a while */
    uint64_t failures_total;
    uint64_t next_start_ms;
};

void child_init(struct child *child, enum local_role role);
/* Starts, stops or kills the process as needed, and returns when to call again at the latest. The
 * process is killed when the calling thread ends. */
uint64_t child_tend(struct child *child, uint64_t now_ms, uint32_t stop_timeout_ms);
/* The outcome of a probe. After CHILD_SILENCE_MAX_MS without an answer or a line on its ready
 * descriptor, child_tend() kills the process. */
void child_note_probe(struct child *child, bool is_answered, uint64_t now_ms);
/* If the process has got SIGTERM, the next child_tend() kills it. */
void child_hurry(struct child *child, uint64_t now_ms);
/* Call these when the descriptor is readable. */
void child_read_output(struct child *child);
void child_read_ready(struct child *child, uint64_t now_ms);
void child_exited(struct child *child, int wait_status, uint64_t now_ms);
/* The last error that the process has printed, or where to look. Valid until the child changes. */
const char *child_failure(const struct child *child);
void child_release(struct child *child);

#endif
