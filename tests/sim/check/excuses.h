/* Counts where an oracle accepts what it would otherwise fail, and where the simulated operator
 * helps. tests/sim/excuses.md says what each excuse means, and what justifies it. Counting draws no
 * random number and writes no line of the trace. */
#ifndef CATENA_TESTS_SIM_CHECK_EXCUSES_H
#define CATENA_TESTS_SIM_CHECK_EXCUSES_H

#include <stdbool.h>

#include "base/text.h"

#define EXCUSE_LIST(X)                                                                             \
    X(RESTART)                                                                                     \
    X(RESTART_UNDONE)                                                                              \
    X(RESTART_FORGOTTEN)                                                                           \
    X(RESTART_FENCE)                                                                               \
    X(RESTART_TRANSACTION)                                                                         \
    X(RESTART_SNAPSHOT)                                                                            \
    X(RESTART_WATCH)                                                                               \
    X(UNDATED_WATCH)                                                                               \
    X(MIXED_RECORDS)                                                                               \
    X(TORN_OLD_LEVEL)                                                                              \
    X(TORN_NO_BUCKET)                                                                              \
    X(STALE_HISTORY)                                                                               \
    X(WIPED_LAST_COPY)                                                                             \
    X(WIPED_LAST_RECORD)                                                                           \
    X(HIDDEN_OBJECT)                                                                               \
    X(INCOMPLETE_RESTART)                                                                          \
    X(OUTDATED_STUB)                                                                               \
    X(DELETED_DONOR)                                                                               \
    X(UNREADABLE_CHUNK)                                                                            \
    X(CHUNKS_UNCHECKED)                                                                            \
    X(CODING_UNCHECKED)                                                                            \
    X(FRAGMENTS_LEFT)                                                                              \
    X(PLACEHOLDER_RUN)                                                                             \
    X(UNREFERENCED_CHUNK)                                                                          \
    X(SLOW_READS)                                                                                  \
    X(OWNERLESS_CHUNK)                                                                             \
    X(LATE_DISK_LOSS)                                                                              \
    X(UNKNOWN_DAMAGE)                                                                              \
    X(OWN_DAMAGE)                                                                                  \
    X(HARMED_FRAGMENT)                                                                             \
    X(RESTART_AFTER_ORDER)                                                                         \
    X(EARLY_LEFTOVER)                                                                              \
    X(IMPLIED_ORDER)                                                                               \
    X(UNUSED_CHILD)                                                                                \
    X(COPIED_AGAIN)                                                                                \
    X(PLACEHOLDER_AGAIN)                                                                           \
    X(DELETED_IN_PARENT)                                                                           \
    X(RECORD_IN_LOG)                                                                               \
    X(KEPT_IN_LOG)                                                                                 \
    X(PRESERVED_CHUNK)                                                                             \
    X(SHORT_LISTING)                                                                               \
    X(STOP_AT_FAILED_READ)                                                                         \
    X(STOP_AT_CORRUPT_RECORD)                                                                      \
    X(STOP_AT_UNREADABLE)                                                                          \
    X(STOP_TO_REBUILD)                                                                             \
    X(CORRUPT_SNAPSHOT)                                                                            \
    X(COUNT_IN_DOUBT)                                                                              \
    X(CORRUPT_QUOTA)                                                                               \
    X(RESTORED_SETTINGS)                                                                           \
    X(RESTORED_BUCKET)                                                                             \
    X(ROLLED_BACK_ANSWER)                                                                          \
    X(MASTER_CLOCK)                                                                                \
    X(NODE_CLOCK)                                                                                  \
    X(DROPPED_FEED)                                                                                \
    X(QUOTA_AFTER_START)                                                                           \
    X(FULL_DISK_DELETE)                                                                            \
    X(SMALL_APPENDS)                                                                               \
    X(JOINER_UNFIT)                                                                                \
    X(FULL_DISK_STAYS)                                                                             \
    X(FULL_DISK_WAIT)                                                                              \
    X(LOST_DISK_SLOT)                                                                              \
    X(RESTART_REPEATED)                                                                            \
    X(RESTART_TAINTED)                                                                             \
    X(UNREADABLE_COPY)                                                                             \
    X(RESTORE_REPEATED)                                                                            \
    X(BLANK_MASTER)                                                                                \
    X(LATE_DRAIN)                                                                                  \
    X(LATE_REMOVAL)                                                                                \
    X(UNFIT_SHAPE)

#define EXCUSE_ENUMERATOR(name) EXCUSE_##name,
enum excuse { EXCUSE_LIST(EXCUSE_ENUMERATOR) EXCUSE_COUNT };

/* Before each world. */
void excuses_init(void);

void excuse_use(enum excuse excuse);
/* Uses the excuse if it applies, and returns `applies`. Ask last, when only the excuse keeps the
 * world from failing. */
bool excused(enum excuse excuse, bool applies);

/* Appends the names of those that the world has used, with commas between them. */
void excuses_print(struct text *names);

#endif
