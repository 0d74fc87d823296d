/* The scans that a fuzzed node core has asked for, as a list of works. */
#ifndef CATENA_TESTS_FUZZ_SCAN_WORKS_H
#define CATENA_TESTS_FUZZ_SCAN_WORKS_H

#include "chainnode/core/format/work.h"

/* Takes the effect's work if it is a scan. */
static inline void scan_works_take(struct list_node *works, struct cn_effect *effect)
{
    if (effect->work->kind != CN_WORK_SCAN)
        return;
    list_append(works, &effect->work->link);
    effect->work = NULL;
}

/* Runs the oldest, and returns it for the caller to report and free. NULL: there is none. */
static inline struct cn_work *scan_works_run(struct list_node *works, struct kv kv)
{
    if (list_is_empty(works))
        return NULL;
    struct cn_work *work = CONTAINER_OF(list_first(works), struct cn_work, link);
    list_remove(&work->link);
    cn_work_run(work, &kv);
    return work;
}

#endif
