/* The copies that this node has set aside (R62), in memory and as records "a/" + number of family
 * META. Their objects lie in OBJECTS under cn_key_multi(number, bucket, key, update that made the
 * value), so the versions of a key come oldest first; their chunks lie in CHUNKS under the number.
 * From feature level 10 on, `rest` is stored like a replica checksum, under "s/" + number.
 */
#ifndef CATENA_CHAINNODE_CORE_SET_ASIDE_TABLE_H
#define CATENA_CHAINNODE_CORE_SET_ASIDE_TABLE_H

#include "chainnode/core/types/cn_internal.h"

struct cn_set_aside {
    struct wire_copy copy;  /* WIRE_COPY_UNREADABLE is not stored: each start tries again */
    uint32_t splits;        /* of its chain when it was set aside */
    bool is_dirty;          /* an operator's order has changed it */
    bool is_undeletable;    /* discarded, but some of its records can be neither read nor deleted */
    uint64_t walk_conn;     /* the newest connection on which an operator has listed its objects */
    uint64_t outdated_conn; /* walk_conn when a chain last dropped data; 0: none */
    struct {                /* an operator's DISCARD that waits for the masters' order (R147) */
        uint64_t conn;
        uint64_t request;
        uint64_t until_us; /* 0: there is none */
    } discard;
    /* MOVING: the checksum of the records that have not left the stale replica (R38). */
    struct content_sum rest;
    bool has_rest;
    /* UNREADABLE only because of chunks, so `copy.locked` is exact. Not stored. */
    bool has_all_records;
    /* A copy of leftovers, of which the replica of chain `source` could not read all. Not stored.
     */
    bool is_stuck;
    uint32_t source;
};

enum err cn_set_aside_load(struct cn_core *core);
/* The stored entry. ERR_NOT_FOUND: there is none, and *ret_aside is as it was. */
enum err cn_set_aside_stored_get(const struct kv *kv, uint32_t number,
                                 struct cn_set_aside *ret_aside);
void cn_set_aside_release(struct cn_core *core);
/* A new entry with an unused number. */
struct cn_set_aside *cn_set_aside_add(struct cn_core *core);
void cn_set_aside_put(struct cn_set_aside *aside, struct kv_batch *batch);
/* Deletes its record and frees it. */
void cn_set_aside_remove(struct cn_core *core, struct cn_set_aside *aside, struct kv_batch *batch);
/* The one that the chain's stale copy is being moved to; NULL: there is none. */
struct cn_set_aside *cn_set_aside_moving(const struct cn_core *core, uint32_t chain);
/* A copy keeps this replica's leftovers because some could not be read (rescue/leftovers.h). With
 * `heir`, only a copy for that chain's newest restart counts. */
bool cn_set_aside_is_stuck(const struct cn_core *core, const struct cn_chain *source,
                           const struct cn_chain *heir);
/* A job is still copying leftovers to it (rescue/leftovers.h), or its last batch is not stored. */
bool cn_set_aside_is_unfinished(const struct cn_core *core, const struct cn_set_aside *aside);
struct wire_set_aside cn_set_aside_summary(const struct cn_core *core);

#endif
