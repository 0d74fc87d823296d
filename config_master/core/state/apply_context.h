/* What the apply functions of all command items share. An apply function is deterministic and
 * cannot fail: an item that no longer fits the state has no effect. Administrative items also
 * fill an answer, whose err is ERR_OK at first. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_APPLY_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_STATE_APPLY_CONTEXT_H

#include "config_master/core/state/cm_state.h"

enum cm_snapshot_change {
    CM_SNAPSHOT_BEGUN,
    CM_SNAPSHOT_CREATED,
    CM_SNAPSHOT_CALLED_OFF,
    CM_SNAPSHOT_RENEWED, /* called off, and begun again with its `version` as the id */
    CM_SNAPSHOT_LOCKED,
    CM_SNAPSHOT_DELETED,
    CM_SNAPSHOT_EXPIRED, /* deleted by its schedule */
    CM_SNAPSHOT_ADOPTED, /* from a node that missed a restore of the masters */
};

/* What a command did, told while it is applied: for traces and for the leader's books. */
struct cm_observer {
    /* kind 0: an initial row. */
    void (*on_row)(void *context, uint32_t chain, unsigned change_kind);
    void (*on_node)(void *context, uint32_t node, bool is_registered); /* newly */
    void (*on_link)(void *context, uint32_t link);                     /* position in bad_links */
    void (*on_setting)(void *context);
    void (*on_features)(void *context);
    void (*on_drain)(void *context, uint32_t node);
    void (*on_maintenance)(void *context, uint32_t node);
    void (*on_return)(void *context, uint32_t node);    /* cm_node.expected has risen */
    void (*on_placement)(void *context, uint32_t node); /* its host or weight has changed */
    void (*on_bucket)(void *context, uint64_t bucket);
    void (*on_chains)(void *context); /* there are more, or are to be */
    void (*on_snapshot)(void *context, const struct cm_bucket *bucket,
                        const struct cm_snapshot *snapshot, enum cm_snapshot_change change);
    /* `before` is NULL if the group is added. */
    void (*on_group)(void *context, const struct cm_group *before, const struct cm_group *after);
    void *context;
};

struct cm_apply {
    struct cm_state *state;
    uint64_t index;
    const struct cm_observer *observer; /* may be NULL */
};

/* Each of these tells the observer. */
void cm_apply_on_row(struct cm_apply *apply, uint32_t chain, unsigned change_kind);
void cm_apply_on_node(struct cm_apply *apply, uint32_t node, bool is_registered);
void cm_apply_on_placement(struct cm_apply *apply, uint32_t node);
void cm_apply_on_bucket(struct cm_apply *apply, uint64_t bucket);
void cm_apply_on_chains(struct cm_apply *apply);
/* answer->err and its text. */
void cm_answer_refuse(struct cm_answer *answer, enum err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* NULL, with the refusal in the answer: there is none, or it is being deleted. */
struct cm_bucket *cm_apply_active_bucket(struct cm_apply *apply, struct slice name,
                                         struct cm_answer *answer);

#endif
