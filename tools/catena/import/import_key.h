/* Brings one key of the target up to date, and reports each of its versions. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_KEY_H
#define CATENA_TOOLS_CATENA_IMPORT_KEY_H

#include "tools/catena/import/import.h"

/* A history without versions stands for a key that the source did not list. */
void import_key(struct import_worker *worker, struct import_history *history);
/* The same as a task of the pool. */
void import_key_task(void *history);
/* Reports how the work on the worker's key has failed, if it has. source_id may be NULL. */
void import_key_conclude(struct import_worker *worker, const char *source_id,
                         enum import_result result);
/* With --delete, import_key() only notes what the source has lost. This removes it all, if the
 * guard (D202) agrees. total: the versions in the target. Main thread, with the pool drained. */
void import_removals_finish(struct import_worker *worker, uint64_t total);
/* Why Catena cannot store a key, or NULL. */
const char *import_key_problem(struct slice key);

#endif
