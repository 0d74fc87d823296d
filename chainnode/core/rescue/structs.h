/* The state of rescue/: the work on stale copies after chain-restart-from. */
#ifndef CATENA_CHAINNODE_CORE_RESCUE_STRUCTS_H
#define CATENA_CHAINNODE_CORE_RESCUE_STRUCTS_H

#include "base/map.h"
#include "chainnode/core/types/cn_rows.h"

/* The one stale copy that is being split, set aside or discarded (R62). */
struct cn_rescue_job {
    enum { CN_JOB_NONE, CN_JOB_SPLIT, CN_JOB_SET_ASIDE, CN_JOB_DISCARD } kind;
    enum {
        CN_JOB_BEGIN,
        CN_JOB_DELETE,
        CN_JOB_RECORDS,
        CN_JOB_CHUNKS,
        CN_JOB_END,
        CN_JOB_DONE
    } phase;
    uint32_t from;           /* the chain whose records are read */
    uint32_t to;             /* the chain or set-aside copy that is written */
    uint32_t splits;         /* SPLIT: of `to` when the job began */
    bool is_incomplete;      /* some records or chunks were missing or unreadable */
    struct content_sum seen; /* SPLIT: of all records of `from` that were read */
    unsigned step;           /* index in the order of families */
    struct cn_key cursor;    /* the first key that the phase has not finished */
    uint32_t upload; /* CHUNKS: this many uploads of the record at the cursor are finished */
    uint32_t chunk;  /* CHUNKS: the next chunk of the next upload */
    uint64_t token;  /* the job goes on when this batch is stored */
    uint64_t due_us;
};

struct cn_rescue {
    struct cn_rescue_job job;
    struct map set_aside; /* number -> struct cn_set_aside */
    bool is_look_due;     /* a row or a stale copy has changed */
    bool has_dirty;       /* the record of some set-aside copy has to be written */
    uint32_t waiting;     /* stale copies that will be set aside */
};

#endif
