/* An operation: its fields, what kind it is, and whether it is ready or waits.
 *
 * Whatever may end a wait calls op_wake(), which only queues the operation. The ready queue is run
 * at the end of the step (events/advance.h), so no operation advances in the middle of another
 * one's work. */
#ifndef CATENA_CLIENT_CORE_STATE_OP_H
#define CATENA_CLIENT_CORE_STATE_OP_H

#include "base/contract.h"
#include "base/text.h"
#include "client/core/state/state.h"

enum {
    CL_INTERNAL_US =
        10000000, /* a session or bucket look-up is begun anew after this long in vain */
};

enum op_state {
    OP_READY,          /* in the ready queue */
    OP_WAIT_MAP,       /* no map, no chains or no row */
    OP_WAIT_BUCKET,    /* the bucket's id is being asked */
    OP_WAIT_SESSION,   /* a session is being opened */
    OP_WAIT_LANE,      /* the window of outcomes of (session, chain) is full */
    OP_WAIT_ORDER,     /* an earlier chunk of the upload goes first */
    OP_WAIT_WINDOW,    /* enough bytes are under way to or from target */
    OP_WAIT_PEER,      /* target is not connected; 0 = any master (LIST, CHUNK: any node) */
    OP_WAIT_BACKOFF,   /* until next_us */
    OP_WAIT_ANSWER,    /* sent; late at next_us */
    OP_WAIT_CHAINS,    /* for its steps in single chains; a TXN_STEP: for the other steps */
    OP_WAIT_FRAGMENTS, /* CHUNK: for its fetches, until next_us */
    OP_WAIT_TIME,      /* TIMER, HOLD */
    OP_ENDED,
};

/* Why the core itself submitted an operation. */
enum op_internal {
    OP_NOT_INTERNAL,
    OP_INTERNAL_SESSION,
    OP_INTERNAL_BUCKET,
    OP_INTERNAL_FENCE,
    OP_INTERNAL_STEP,
    OP_INTERNAL_FRAGMENT,
};

/* BUCKET_DELETE's phases (R37); other kinds stay in PHASE_ONLY. */
enum op_phase { PHASE_ONLY, PHASE_MARK, PHASE_LOOK, PHASE_FINISH, PHASE_REVERT };

/* One copy of one message, answered or lost once. */
struct request {
    uint64_t id;
    struct op *op;
    struct peer *peer;
    uint64_t epoch; /* of the row it was routed by */
    uint32_t part;  /* tells the different messages of one operation apart */
    bool is_answered;
    bool is_overdue;       /* it may have been dropped, so its server may get another copy */
    struct window *window; /* that it has a share of, or NULL */
    uint64_t window_bytes;
    uint64_t sent_us;
    struct list_node by_op;
    struct list_node by_peer;
};

struct op {
    struct cl_submit in; /* slices point into `memory` */
    char *memory;
    enum op_internal internal;
    enum op_phase phase;
    enum op_state state;
    struct list_node node;  /* core->ops, in submission order */
    struct list_node ready; /* core->ready */
    struct list_node requests;
    uint64_t submitted_us;
    uint64_t next_us;
    uint32_t target;    /* peer waited for or asked last; 0 = none */
    uint32_t reader;    /* the member above the tail that is asked; 0 = the tail */
    bool wants_tail;    /* that one could not answer */
    uint32_t attempts;  /* copies sent, all in all */
    uint32_t unsettled; /* copies whose fate is not known: not surely refused */
    uint32_t failures;  /* in a row, for the backoff */
    uint32_t looks;     /* how often an answer was found late */
    uint32_t resends;   /* how often a request was found overdue */
    uint32_t checks;    /* NO_BUCKET */
    uint32_t tries;     /* CHUNK: rounds begun anew; GET: corrupt answers */
    /* CHUNK: bit i is member i of the row of chunk_epoch */
    uint64_t chunk_epoch;
    uint32_t asked;      /* in this round */
    uint32_t damaged;    /* it said so, or its bytes did not match */
    uint32_t absent;     /* it does not have it */
    bool has_asked_rows; /* of all chains that may have it: this is its second search */
    bool is_unpaid;      /* the coming retry costs a token of the budget */
    uint32_t chain;
    bool is_routed;
    uint64_t bucket_id;
    uint64_t bucket_version;
    uint64_t snapshot_id; /* what in.bucket names besides the bucket; 0: no snapshot */
    uint64_t nonce;
    bool has_lost_copy; /* a copy with this nonce lost its connection, or its leader lost office */
    struct lane *lane;
    struct list_node lane_node;
    uint64_t seq; /* 0 = none */
    struct upload *upload;
    struct list_node upload_node;
    bool is_behind_gap; /* STAGE: an earlier chunk has failed since this one was sent */
    struct list_node window_node;
    bool has_turn;        /* the window was opened for it */
    bool has_waited;      /* for its turn: the time it may take begins when it leaves */
    uint64_t patience_us; /* the time it may take */
    struct list_scan *scan;
    struct stripe *stripe;       /* CHUNK: owned, if it is coded. FRAGMENT: NULL once abandoned */
    struct wire_cursor *cursors; /* CHANGES: in.cursors, with the epochs of the last copy */
    struct op *fence;            /* OP_INTERNAL_FENCE: whose step it is; NULL: that has ended */
    uint32_t steps_begun;        /* FENCE: one for each chain below this */
    uint32_t steps_open;
    struct group *group;   /* of a transaction or multi-get, and of its steps */
    struct txn_body *body; /* TXN_STEP */
    enum err verdict; /* BUCKET_DELETE: what to report after REVERT; FENCE: the first failure; PUT:
                         that of a chunk which it followed */
    enum err last_err;
    bool is_refused;   /* last_reason is the refusal that has ended it */
    bool has_words;    /* last_reason quotes more than the error's own sentence */
    bool is_explained; /* last_reason is the whole explanation of the failure */
    struct text last_reason;
    struct cl_reason reason; /* last_reason as a code */
    char *text;              /* of the failure, once ended */
};

/* The request whose answer is awaited; NULL: none is in flight. */
static inline struct request *op_newest_request(const struct op *op)
{
    struct list_node *last = list_last(&op->requests);
    return last == NULL ? NULL : CONTAINER_OF(last, struct request, by_op);
}

/* It is sent to the head of its chain. */
static inline bool op_is_update(const struct op *op)
{
    return op->in.kind == CL_OP_PUT || op->in.kind == CL_OP_DELETE || op->in.kind == CL_OP_STAGE ||
           op->in.kind == CL_OP_ABORT || op->in.kind == CL_OP_LOCK || op->in.kind == CL_OP_TXN_STEP;
}

/* It carries a session and a sequence number, so that it runs at most once. STAGE and ABORT are
 * idempotent by (upload, index) and carry none (D4). Nor does a RENEW, which may wait, and would
 * hold up the window of all other updates of its chain. */
static inline bool op_has_session(const struct op *op)
{
    return op->in.kind == CL_OP_PUT || op->in.kind == CL_OP_DELETE ||
           (op->in.kind == CL_OP_LOCK && op->in.lock_step != WIRE_LOCK_RENEW) ||
           (op->in.kind == CL_OP_TXN_STEP && op->in.txn_step <= WIRE_TXN_ABORT);
}

/* A read of one key or of the parts of one upload (R13, R19). */
static inline bool op_is_read(const struct op *op)
{
    return op->in.kind == CL_OP_GET || op->in.kind == CL_OP_STAT || op->in.kind == CL_OP_PARTS_LIST;
}

/* An update or a read of one key. */
static inline bool op_is_keyed(const struct op *op)
{
    return op_is_update(op) || op_is_read(op);
}

/* Its next requests are LISTs to the tails of all chains. */
static inline bool op_asks_list(const struct op *op)
{
    return op->in.kind == CL_OP_LIST || op->phase == PHASE_LOOK;
}

/* Its next request goes to the leading master. */
static inline bool op_asks_leader(const struct op *op)
{
    return op->in.kind == CL_OP_ADMIN || op->in.kind == CL_OP_BUCKET_CREATE ||
           (op->in.kind == CL_OP_BUCKET_DELETE && op->phase != PHASE_LOOK);
}

/* It concerns several keys, and works through steps (group.h). */
static inline bool op_has_members(const struct op *op)
{
    return op->in.kind == CL_OP_TRANSACTION || op->in.kind == CL_OP_MULTI_GET;
}

static inline bool op_waits_for_server(const struct op *op)
{
    return op->state == OP_WAIT_PEER || op->state == OP_WAIT_BUCKET || op->state == OP_WAIT_SESSION;
}

/* Its request to the leader makes a lasting change. */
bool op_changes_masters(const struct op *op);
/* Parts, completing, and what drops or lists an upload: UPLOAD_GONE is about that one. */
bool op_names_multi(const struct op *op);
/* The oldest map with which a server knows the bucket as this operation does. */
uint64_t op_map_version(const struct cl_core *core, const struct op *op);
/* Initializes the fields by which every request about one key is routed. */
#define OP_ADDRESS(core, op, row_epoch)                                                            \
    .chain = (op)->chain, .epoch = (row_epoch), .map_version = op_map_version(core, op),           \
    .bucket = (op)->bucket_id, .key = (op)->in.key
/* How much longer the server may hold back its answer to a long poll. */
uint32_t op_wait_ms(const struct cl_core *core, const struct op *op);
/* The copy has a reference to the payload. Returns the memory that its slices point into. */
char *op_copy_submit(const struct cl_submit *submit, struct cl_submit *ret_copy);
/* Copies what was submitted, and queues the operation as ready. outcome/finish.h frees it. */
struct op *op_new(struct cl_core *core, const struct cl_submit *submit);
/* The same for an operation that the core needs itself. It ends without a DONE effect. */
struct op *op_start_internal(struct cl_core *core, enum op_internal internal,
                             const struct cl_submit *submit);
/* Queues it as ready, unless it is ready or has ended. */
void op_wake(struct cl_core *core, struct op *op);
/* Takes it out of the ready queue and of its window's queue, and clears its timer. */
void op_wait(struct op *op, enum op_state state);
/* Records its latest obstacle, for the error text if it fails. */
void op_note_reason(struct op *op, enum err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
