#include "chainnode/core/transaction/notice.h"

#include "base/features.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/structs.h"
#include "placement/placement.h"

enum { CONNECT_US = 20000 }; /* the first message to a node waits this long for the connection */

struct notice {
    struct list_node node;
    const struct cn_chain *from;
    uint64_t epoch;
    uint64_t lsn;
    uint64_t connect_until_us;
    struct wire_resolve message;
    struct wire_txn_weight *weights; /* those of the message; mostly NULL */
    uint8_t home_key[];
};

/* 0: not known. */
static uint32_t head_of(const struct cn_core *core, uint32_t id)
{
    const struct cn_chain *chain = cn_chain_get(core, id);
    return chain == NULL || chain->row.members_count == 0 ? 0 : chain->row.members[0].node;
}

void cn_notice_add(struct cn_core *core, const struct cn_chain *from, uint64_t lsn,
                   enum wire_resolve_kind kind, const struct cn_txn_name *name, uint32_t to_chain)
{
    struct notice *notice = mem_calloc(1, sizeof *notice + name->home_key.length);
    if (name->home_key.length > 0)
        memcpy(notice->home_key, name->home_key.data, name->home_key.length);
    notice->from = from;
    notice->epoch = from->epoch;
    notice->lsn = lsn;
    notice->message = (struct wire_resolve){
        .kind = (uint8_t)kind,
        .chain = to_chain,
        .from_chain = from->id,
        .from_splits = from->row.splits,
        .from_restart = core->features >= FEATURES_TXN_RESTARTS ? cn_restart_epoch(from) : 0,
        .id = name->id,
        .home_bucket = name->home_bucket,
        .home_key = slice_of(notice->home_key, name->home_key.length),
        .session = name->session,
        .commit_seq = name->commit_seq,
        .session_owner = name->session_owner,
    };
    list_append(&CN_TXN_WORK(core)->notices, &notice->node);
    core->txns.is_active = true;
    const struct cn_peer *peer = cn_peer(core, head_of(core, to_chain));
    if (peer != NULL && !peer->is_wanted) {
        cn_donor_connect(core, peer->node);
        notice->connect_until_us = core->now_us + CONNECT_US;
    }
}

void cn_notice_add_weights(struct cn_core *core, const struct cn_chain *from,
                           const struct cn_txn_name *name, uint32_t to_chain,
                           const struct wire_txn_weight *weights, uint32_t count)
{
    cn_notice_add(core, from, 0, WIRE_RESOLVE_WEIGHED, name, to_chain);
    if (count == 0)
        return;
    struct notice *notice = CONTAINER_OF(CN_TXN_WORK(core)->notices.previous, struct notice, node);
    notice->weights = memcpy(mem_alloc(count * sizeof *weights), weights, count * sizeof *weights);
    notice->message.weights = notice->weights;
    notice->message.weights_count = count;
}

static void notice_free(struct notice *notice)
{
    mem_free(notice->weights);
    list_remove(&notice->node);
    mem_free(notice);
}

/* False: it has to wait. */
static bool deliver(struct cn_core *core, const struct notice *notice, cn_resolve_receiver *receive)
{
    if (notice->from->committed < notice->lsn)
        return false;
    uint32_t head = head_of(core, notice->message.chain);
    if (head == core->options.node) {
        receive(core, &notice->message);
        core->txns.has_news = true;
        return true;
    }
    const struct cn_peer *peer = cn_peer(core, head);
    if (peer == NULL)
        return true; /* it is lost like any other message */
    if (!peer->is_up && core->now_us < notice->connect_until_us)
        return false;
    struct wire_resolve *message = &cn_send_node(core, head, WIRE_RESOLVE)->u.resolve;
    *message = notice->message;
    message->home_key = cn_arena_keep(core, message->home_key);
    size_t bytes = message->weights_count * sizeof *message->weights;
    if (bytes > 0)
        message->weights = memcpy(cn_arena_alloc(core, bytes), notice->weights, bytes);
    return true;
}

void cn_notices_send(struct cn_core *core, cn_resolve_receiver *receive)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->notices) {
        struct notice *notice = CONTAINER_OF(node, struct notice, node);
        const struct cn_chain *from = notice->from;
        bool is_void =
            core->is_dead || from->epoch != notice->epoch || !cn_is_head(from) || from->is_halted;
        if (is_void || deliver(core, notice, receive))
            notice_free(notice);
    }
}

void cn_notices_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_TXN_WORK(core)->notices)
        notice_free(CONTAINER_OF(node, struct notice, node));
}
