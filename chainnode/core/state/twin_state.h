/* What of a chain's rows its twin has already (R50). */
#ifndef CATENA_CHAINNODE_CORE_TWIN_STATE_H
#define CATENA_CHAINNODE_CORE_TWIN_STATE_H

#include "chainnode/core/types/cn_internal.h"

/* The upper half of a chain's range as a chain of its own, before it is one (R50). */
struct cn_twin {
    struct cn_chain *half;
    uint64_t begun_lsn; /* chunks of entries up to this one may be in the old chain alone */
    bool is_swept;      /* what an earlier attempt has left is gone */
    unsigned step;      /* what is copied: the families before this one, and of it the keys up to */
    struct cn_key cursor;
    bool has_value;          /* chunks of the row at the cursor are being copied: */
    uint32_t value;          /* of so many uploads that it names all are there, */
    struct cn_key chunk;     /* and of the next one those before this key */
    struct list_node taken;  /* uploads that restores have moved behind the cursor (R178) */
    struct content_sum seen; /* of all rows of the chain that were passed, the lower half's too */
    bool is_following;       /* the entry that is written is one of the upper half */
    bool is_whole;
    uint64_t whole_token; /* of the first batch that said so, 0: none yet */
    uint64_t token;       /* of the newest batch with something of it */
    uint64_t told;        /* hash that the masters were told, */
    uint64_t told_epoch;  /* and the frozen epoch in which */
    uint32_t failures;    /* of these epochs: as many ended without a split */
    uint64_t due_us;
    uint64_t stream;   /* its number for cn_read_ahead */
    uint64_t batches;  /* written so far: its progress, for the masters */
    uint64_t again_us; /* not 0: rows were missing, and then it is begun anew */
};

/* The families in which rows are copied; CN_FAMILY_COUNT after the last. */
unsigned cn_twin_family(unsigned step);
/* `key` as the old chain has it. */
bool cn_twin_has(const struct cn_twin *twin, unsigned family, struct slice key);
/* Does a row of the entry that is being written belong to the upper half too? */
bool cn_twin_gets(const struct cn_twin *twin, unsigned family, struct slice key);

#endif
