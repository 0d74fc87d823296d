/* What the workers of one client process have in common, whichever way they reach the store: the
 * history, values that nobody else writes, the pace, and the end. Any thread may call.
 *
 * The process may be killed between any two instructions. So an update is noted before it is sent,
 * and the next life puts it into the history as one without an answer. */
#ifndef CATENA_TOOLS_CHAOS_CREW_H
#define CATENA_TOOLS_CHAOS_CREW_H

#include "tools/chaos/workload/history_file.h"
#include "tools/chaos/workload/progress.h"

enum { CREW_CLIENTS_MAX = 16 };

struct crew {
    struct history_writer history;
    struct progress *progress;
    uint64_t seed;
    uint32_t number; /* of this process among those of the history, below CREW_CLIENTS_MAX */
    uint32_t pace;   /* percent of the usual rate */
    uint32_t workers;
    atomic_bool is_stopping;
};

/* Before the first worker: what a former life left open goes into the history. */
void crew_inherit(struct crew *crew);
/* The number of one more worker, in the whole history. From now on the run waits for it to be
 * answered. Only by the thread that starts them, at most PROGRESS_WORKERS times. */
uint32_t crew_hire(struct crew *crew);
/* No two calls of a run give the same. */
uint32_t crew_next_value(struct crew *crew);

/* Right before an operation is sent: sets record->call_us and record->worker. */
void crew_call(struct crew *crew, uint32_t worker, const char *key, struct record *record);
/* Its end: now, unless record->return_us is set. */
void crew_return(struct crew *crew, const char *key, struct record *record);
/* Its end, if it surely did not happen and is not worth a line. */
void crew_forget(struct crew *crew, uint32_t worker);
/* A list that was answered to its end, now. */
void crew_list(struct crew *crew, struct history_list *list);

/* Each of these ends early when the load does. */
/* Before each step: waits for as long as the run holds the clients. */
void crew_park(const struct crew *crew, uint32_t worker);
void crew_rest(const struct crew *crew, uint64_t us);
/* Between two steps: `us` at the usual pace. At a lower one it is longer, unless the run waits for
 * this worker: the time until all is whole would be that of the pause. */
void crew_pause(const struct crew *crew, uint32_t worker, uint64_t us);
/* Pauses until a beat of the clock that all clients share, and returns its number. */
uint64_t crew_beat(const struct crew *crew, uint32_t worker, uint64_t beat_us);
/* A number that all clients share for half a minute. Keys that are named after it do not gather
 * updates without an answer for hours, each of which would excuse more. */
unsigned crew_season(void);

#endif
