#include "config_master/core/admin/bucket/heads.h"

#include "base/planted.h"
#include "config_master/core/admin/context.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/live.h"

enum { HEADS_WAIT_US = 20000000 };

void cm_heads_await(struct cm_core *core, struct cm_request *request,
                    const struct cm_answer *answer)
{
    request->phase = CM_PHASE_HEADS;
    request->bucket = answer->value;
    request->marked_version = answer->version;
    request->deadline_us = core->now_us + HEADS_WAIT_US;
    core->admin->heads_due = true;
}

/* The map version that the head of this chain has acknowledged; 0 if it cannot speak for the chain.
 * While a removal is decided the head may have left already: it holds nothing that is undecided any
 * more, but its successor does. And a head counts only once it has entered the row that made it
 * one: before that it does not hold its version back for what it inherited. */
static uint64_t head_version(const struct cm_core *core, const struct cm_chain *chain)
{
    struct wire_member head = chain->active.members[0];
    const struct cm_live *live = map_get(&core->lives, head.node);
    bool is_known = live != NULL && live->beat_us != 0 && live->was_alive &&
                    live->incarnation == head.incarnation;
    if (!is_known || chain->has_decided || live->map_version < chain->active.version)
        return 0;
    return live->map_version;
}

/* The lowest map version that the heads of all chains have installed; 0 if one is unknown. */
uint64_t cm_heads_version(const struct cm_core *core)
{
    uint64_t lowest = UINT64_MAX;
    uint32_t count = PLANTED(R37_HEADS_NOT_ASKED) ? 0 : core->state->chain_count;
    for (uint32_t i = 0; i < count && lowest > 0; i++) {
        uint64_t version = head_version(core, &core->state->chains[i]);
        lowest = version < lowest ? version : lowest;
    }
    return lowest;
}

/* The answer shows the bucket as it is now. Its history may have been dropped and begun anew since
 * the request: a watcher must not hear of that one before the heads keep it (R56). */
void cm_heads_answer_if_known(struct cm_core *core, struct cm_request *request,
                              uint64_t known_version)
{
    const struct cm_bucket *bucket = cm_state_bucket(core->state, cm_request_name(request));
    if (bucket == NULL || bucket->id != request->bucket)
        cm_request_reply(core, request, ERR_NO_BUCKET, 0, 0, "the bucket was deleted meanwhile");
    else if (known_version >= request->marked_version && known_version >= bucket->history)
        cm_request_answer_bucket(core, request, bucket);
}
