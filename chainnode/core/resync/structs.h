/* The state of resync/: what a joiner has announced, the pace of resyncs, and stale replicas. */
#ifndef CATENA_CHAINNODE_CORE_RESYNC_STRUCTS_H
#define CATENA_CHAINNODE_CORE_RESYNC_STRUCTS_H

#include "chainnode/core/read/structs.h"

/* What a joining replica has announced (R66). */
struct cn_return {
    enum wire_resync_reason reason;
    uint64_t position; /* the LSN of its records */
    uint64_t pending;  /* the LSN of the last entry on its disk */
    bool is_final;     /* a full resync was chosen, and later announcements do not change that */
    bool is_waiting;   /* the answer waits until the inherited entries are applied */
};

/* What the resyncs that a node is the source of have in common (sync_pace.h). */
struct cn_pace {
    uint64_t rate;        /* bytes per second; 0: no limit */
    uint64_t reserved_us; /* the ranges read so far use up the rate until this time */
    uint64_t due_us;      /* the earliest `resume_us` of a chain; 0: none waits */
    uint64_t read_at_us;  /* the core's time during the last read */
    uint64_t read_us;     /* how long all reads at that time have taken */
};

/* The copy of a chain that was left and that is being deleted (R44). */
struct cn_old_copy {
    uint32_t asked; /* the masters were asked for this one last */
    uint32_t chain;
    bool is_given_up; /* by the masters; false: none is */
    bool is_marked;   /* as half a copy, on disk */
    unsigned step;    /* cn_sync_family */
    struct cn_key cursor;
    uint64_t due_us;
};

/* A stale replica, as a donor for the chain's head. */
struct cn_stale_donor {
    struct origin replay_to; /* the head has asked for the records as of this entry */
    bool wants_replay;       /* the pending entries up to it have yet to be applied */
    uint64_t spare_epoch;    /* the head of this epoch has found nothing here that it may need */
};

struct cn_core_resync {
    struct cn_core_read below;
    struct cn_pace pace;
    struct cn_old_copy old_copy;
};
#define CN_PACE(core) (&CN_CORE_FLOOR(resync, core)->pace)
#define CN_OLD_COPY(core) (&CN_CORE_FLOOR(resync, core)->old_copy)

struct cn_chain_resync {
    struct cn_chain_objects below;
    struct cn_return joiner; /* at the tail, in this epoch */
    struct cn_stale_donor donor;
};
#define CN_RETURN(chain) (&CN_CHAIN_FLOOR(resync, chain)->joiner)
#define CN_STALE_DONOR(chain) (&CN_CHAIN_FLOOR(resync, chain)->donor)

#endif
