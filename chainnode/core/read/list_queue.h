/* The listings of a node from their arrival to their answer, and the scans that serve them (R122).
 * It decides which listing gets the next scan and which can share one. Whether a listing may be
 * scanned or answered is up to list.c. */
#ifndef CATENA_CHAINNODE_CORE_READ_LIST_QUEUE_H
#define CATENA_CHAINNODE_CORE_READ_LIST_QUEUE_H

#include "chainnode/core/read/list_task.h"

enum cn_list_state {
    CN_LIST_SETTLING, /* what was committed at its arrival is not yet in the store (D2) */
    CN_LIST_QUEUED,   /* it waits for a scan */
    CN_LIST_BEHIND, /* `task` scans for an equal listing, but may miss writes that this one needs */
    CN_LIST_SERVED, /* the result of `task` is its answer */
};

struct cn_list {
    struct list_node node;
    enum cn_list_state state;
    uint64_t conn;
    uint64_t since_us;           /* when it began to settle or to be queued */
    struct wire_message message; /* LIST or PARTS_LIST */
    const struct wire_chain_at *chains;
    uint32_t chains_count;
    struct wire_chain_at one;  /* the chain of a PARTS_LIST */
    uint64_t *targets;         /* lsn for each chain */
    uint32_t settled_count;    /* the first so many chains have reached their targets */
    struct cn_list_task *task; /* a reference, or NULL */
};

/* Whether the connection may have one more listing. */
bool cn_list_queue_has_room(const struct cn_core *core, uint64_t conn);
struct cn_list *cn_list_new(struct cn_core *core, const struct cn_event *event);
/* A scan that serves no other listing ends after its current slice. */
void cn_list_free(struct cn_core *core, struct cn_list *list);
/* Frees all listings and scans. */
void cn_list_queue_release(struct cn_core *core);

/* The listing has settled. */
void cn_list_queue_add(struct cn_core *core, struct cn_list *list);
/* The queued listing whose scan can begin now, or NULL. */
struct cn_list *cn_list_queue_next(const struct cn_core *core);
/* Begins that scan, for all queued listings that are equal. The node may read its chains. */
void cn_list_queue_start(struct cn_core *core, struct cn_list *list);

#endif
