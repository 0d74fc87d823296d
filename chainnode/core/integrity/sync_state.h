/* The end of a copy at its source. */
#ifndef CATENA_CHAINNODE_CORE_SYNC_STATE_H
#define CATENA_CHAINNODE_CORE_SYNC_STATE_H

#include "chainnode/core/format/key_list.h"
#include "chainnode/core/types/cn_internal.h"

/* The progress of a catch-up at its source (catch_up_source.h). */
struct cn_catch_up {
    struct cn_key_reader keys; /* reads `list` */
    struct cn_key range_from;  /* the rest of the key range that is being packed */
    struct cn_key range_to;    /* empty: there is none */
    struct cn_key purge;       /* not empty: this PURGE record is deleted after the range */
    unsigned range_family;
    uint32_t reads;      /* for the current message */
    struct buf *list;    /* the log record or the doubts that are being packed, or NULL */
    struct buf *doubts;  /* NULL once they are begun */
    uint64_t lsn;        /* entries up to here are packed */
    uint64_t wanted_lsn; /* the values of entries up to here have been read ahead */
    bool is_slow;        /* the last message ended early, at an entry beyond those */
    uint64_t round_end;
    uint64_t round_entries;
    uint32_t rounds;
    uint32_t slow_rounds;
    struct map sent; /* 128-bit hashes of the keys that this round has packed */
    uint8_t *items;  /* packed, and not sent yet */
    size_t length;
    size_t capacity;
};

/* The joining replica's newest inventory, at the source (sync_inventory.h). */
struct cn_inventory {
    struct cn_key from;
    struct cn_key end;
    struct map fingerprints; /* a set */
    uint64_t number;         /* of the request */
    uint64_t asked_us;
    unsigned family;
    unsigned repeats;
    bool is_asked; /* the answer has not arrived */
};

void cn_source_end(struct cn_chain *chain);
/* Rotten: the copy ends, and none begins. */
void cn_source_stop(struct cn_core *core, struct cn_chain *chain);

#endif
