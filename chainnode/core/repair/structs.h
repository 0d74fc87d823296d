/* The state of repair/: the repairs in progress (R59, R60). */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_STRUCTS_H
#define CATENA_CHAINNODE_CORE_REPAIR_STRUCTS_H

#include "chainnode/core/resync/structs.h"

/* A head works on the chain's open losses. */
struct cn_loss_work {
    uint32_t next;      /* the index of the loss for which nodes are asked next */
    uint64_t due_us;    /* they are not asked before, unless the map changes */
    uint64_t round_map; /* the map version when they were asked for the first one */
    struct map needed;  /* the nodes that have offered records since then */
    bool is_giving_up;  /* an operator has ordered it, and the scan for lone records runs */
    unsigned family;    /* where that scan goes on */
    struct buf *cursor;
};

/* The keys of lost ranges that this node has found in its value log (logged_names.h). */
struct cn_logged_names {
    uint64_t due_us;
    struct buf *record; /* owned; NULL: it was not read yet */
    bool is_searching;
};

struct cn_repair {
    struct cn_logged_names names;
    struct map lost_stripes;          /* what holders cannot rebuild (lost_stripes.h) */
    struct cn_record_repair *records; /* the one repair of records that runs, or NULL */
    uint64_t chunks_repaired;
    uint64_t records_repaired;
};

struct cn_core_repair {
    struct cn_core_resync below;
    struct cn_repair repair;
};
#define CN_REPAIR(core) (&CN_CORE_FLOOR(repair, core)->repair)

struct cn_chain_repair {
    struct cn_chain_resync below;
    struct cn_loss_work loss_work;
};
#define CN_LOSS_WORK(chain) (&CN_CHAIN_FLOOR(repair, chain)->loss_work)

#endif
