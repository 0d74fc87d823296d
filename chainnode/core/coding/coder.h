/* The state of a node that codes the chains it heads, and what all files of coding/ ask of it. */
#ifndef CATENA_CHAINNODE_CORE_CODING_CODER_H
#define CATENA_CHAINNODE_CORE_CODING_CODER_H

#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/chunk_form.h"
#include "chainnode/core/types/cn_internal.h"

enum {
    CN_CODING_TASKS_MAX = 4, /* of a node; a chain has at most one */
    CN_TASK_STRIPES_MAX = 4, /* in flight */
    CN_DELETIONS_MAX = 64,   /* of a node, in flight */
    /* Work is counted in records read, and bounds the time of one step. */
    CN_CODING_ROUND_WORK = 1024,
    CN_SEEK_WORK = 16,
};

/* A walk over one kind of record that is repeated while something is left to do. */
struct cn_coding_walk {
    struct cn_key cursor; /* empty between two walks */
    uint64_t begun_lsn;   /* the last walk has seen what was applied up to here */
    uint64_t begun_ms;    /* by the wall clock */
    uint64_t again_us;    /* when the next walk begins even if no record has changed */
    uint64_t retry_us;    /* the pause after a walk with a failure; it doubles */
    bool has_failed;
};

/* The buckets of a queue take turns, so a walk makes laps until none has had to yield. */
struct cn_queue_turns {
    uint64_t bucket;    /* whose turn it is; 0: nobody's */
    uint64_t end_us;    /* of that turn */
    uint64_t newest_ms; /* that bucket's later writes wait until its queue is begun again */
    bool has_yielded;   /* some bucket has, in this lap */
    struct map places;  /* bucket -> where its next turn begins; owned (task.c) */
};

/* The counts of a chain, as they were last read (report.h). */
struct cn_coding_figures {
    struct cn_coding_count *counts; /* owned */
    uint32_t count;
    bool is_known;
    uint64_t read_lsn;
    uint64_t stale_us;       /* when more of the queue falls due */
    uint64_t missed_version; /* of a policy `off` whose bucket has coded chunks but no queue */
};

struct cn_coding_head {
    struct list_node link; /* in cn_coder.heads */
    struct cn_chain *chain;
    struct cn_coding_task *task; /* owned or NULL */
    uint64_t passed_version;     /* existing objects are queued for the policies up to this one */
    uint64_t pass_version;       /* the newest policy when `pass_lsn` was set */
    uint64_t pass_lsn;           /* the pass goes on when this entry is settled */
    uint64_t complete_us;        /* when the pass last seemed to have missed nothing */
    unsigned repeats;            /* of the pass, because it had */
    bool has_pass_verified; /* the pass has asked to verify the replica for its current bucket */
    struct cn_coding_walk queue;
    struct cn_queue_turns turns;
    struct cn_coding_walk cleanup;
    uint64_t ended_lsn;     /* the last entry before which an attempt has ended */
    uint64_t pushed_lsn;    /* DEAD records up to here were sent to the holders that were alive */
    uint64_t challenge;     /* the masters' newest one at the last report */
    uint64_t challenge_lsn; /* the last entry at the first report that echoed it */
    struct cn_coding_figures figures;
};

/* A request to the holders of a group, repeated until all have confirmed it. */
struct cn_holder_request {
    uint64_t number;  /* 0: none */
    uint32_t awaited; /* a bit for each slot */
    uint32_t tries;
    uint64_t sent_us; /* for the last time */
    uint64_t due_us;
};

/* A chunk that is being coded or decoded. */
struct cn_task_stripe {
    struct cn_holder_request request; /* without a number, this struct is free */
    uint32_t index;
    uint64_t begun_us;
    struct wire_stub stub;
    struct buf *fragments[BOUND_FRAGMENTS]; /* coding: owned; NULL until they are computed */
    struct cn_stripe_fetch *fetch;          /* decoding: owned */
};

enum cn_task_phase { CN_TASK_PLANNING, CN_TASK_CODING, CN_TASK_DECODING };

/* The work on one QUEUED record. */
struct cn_coding_task {
    struct list_node link; /* in cn_coder.tasks */
    struct cn_chain *chain;
    struct cn_queued queued;
    struct buf *record;           /* owned */
    struct cn_coding_value value; /* of `record`; its items are the spans after `span` */
    struct cn_span span;          /* what is left of the current one */
    struct wire_coding_policy policy;
    enum cn_task_phase phase;
    uint64_t wait_lsn; /* it goes on when this entry is settled */
    uint64_t ready_us; /* when it last did not have to wait for its chain */
    bool has_skipped;  /* a chunk has to be tried again later, so the record stays */
    bool is_confirmed; /* the record is not that of a lost completion */

    /* The run that is being coded or decoded. */
    struct cn_attempt attempt;
    bool has_record;   /* decoding: the run has a CODED record */
    uint64_t deferred; /* decoding: a bit for each chunk whose bytes the head has already */
    uint64_t group_epoch;
    struct buf *stubs; /* owned: the items of its CODED record */
    uint32_t next;     /* the first chunk that has not been begun */
    uint32_t left;     /* chunks that are not done */
    enum err err;      /* not ERR_OK: the run has failed */
    struct cn_task_stripe stripes[CN_TASK_STRIPES_MAX];
};

/* The fragments of a dead attempt are being deleted. */
struct cn_deletion {
    struct cn_coding_head *head; /* NULL: this struct is free */
    struct cn_attempt attempt;
    struct cn_holder_request request;
    uint64_t group_epoch;
    bool is_partial; /* a holder is away, so the DEAD record stays */
};

struct cn_stripe_check {
    bool is_running;
    struct cn_chunk_name next; /* the chunk that is examined once `request` is answered */
    struct wire_stub stub;     /* of the stripe that `request` names */
    struct cn_holder_request request;
};

struct cn_coder {
    struct list_node heads; /* the one that has waited longest for a turn comes first */
    struct list_node tasks;
    uint32_t tasks_count;
    struct cn_deletion deletions[CN_DELETIONS_MAX];
    uint32_t deletions_count;
    struct cn_stripe_check check;
    uint64_t policy_version; /* the highest in the map */
    uint64_t round_us;       /* when the heads look for work next */
    unsigned work;           /* of the current step */
    uint32_t encodings;      /* on other threads, including those of tasks that have ended */
    uint64_t flying_bytes;   /* of the stripes in flight */
    uint64_t rate;           /* the setting with which `resume_us` was computed */
    uint64_t resume_us;      /* the throttle lets no stripe begin before */
    uint64_t put_latency_us; /* moving average: from a stripe's beginning to its confirmation */
    uint64_t position;       /* rises with all progress */
};

/* Whether this node heads the chain, and its records are complete and include all it inherited. */
bool cn_coder_may_read(const struct cn_core *core, const struct cn_chain *chain);
bool cn_coder_may_order(const struct cn_core *core, const struct cn_chain *chain);
/* The same, and this step has time left. */
bool cn_coder_may_work(const struct cn_core *core, const struct cn_chain *chain);
/* Whether the chain has this stored record after its splits, and no entry is changing it. */
bool cn_coder_may_use(const struct cn_core *core, const struct cn_chain *chain, struct slice key);
bool cn_coder_is_running(const struct cn_chain *chain, struct origin attempt);
bool cn_chain_is_full(const struct cn_core *core, const struct cn_chain *chain);
/* Whether a restart since the attempt began may have left a set-aside copy that shares it. */
bool cn_may_be_set_aside(const struct cn_core *core, const struct cn_chain *chain,
                         struct origin attempt);
void cn_coder_wake(struct cn_core *core, uint64_t due_us);

/* Orders a record of the attempt; without a value, its deletion. */
void cn_attempt_order(struct cn_core *core, struct cn_chain *chain, enum cn_coding_kind kind,
                      const struct cn_attempt *attempt, const struct cn_coding_value *value);
/* Replaces the attempt's record of this kind by a DEAD one. */
void cn_attempt_kill(struct cn_core *core, struct cn_chain *chain, enum cn_coding_kind kind,
                     const struct cn_attempt *attempt);
void cn_attempt_trace(const struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_attempt *attempt, const char *what);

/* ERR_OK: send it now. ERR_BUSY: wait. ERR_TIMEOUT: it was sent `tries_max` times in vain. An
 * answer gets at least `least_us`. */
enum err cn_holder_request_poll(struct cn_core *core, const struct wire_group *group,
                                struct cn_holder_request *request, uint32_t tries_max,
                                uint64_t least_us);

/* Whether the walk is under way. It begins at `kind` if its time has come, or if it has not seen
 * the entry `changed_lsn`. */
bool cn_walk_resume(const struct cn_core *core, const struct cn_chain *chain,
                    struct cn_coding_walk *walk, enum cn_coding_kind kind, uint64_t changed_lsn);
/* Moves the cursor past the key of a coding record. */
void cn_walk_pass(struct cn_coding_walk *walk, struct slice key);
void cn_walk_fail(const struct cn_core *core, struct cn_coding_walk *walk);
void cn_walk_again_at(struct cn_coding_walk *walk, uint64_t again_us);

#endif
