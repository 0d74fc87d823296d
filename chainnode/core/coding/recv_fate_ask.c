#include "chainnode/core/coding/recv_fate_ask.h"

#include "chainnode/core/chunks/release.h"
#include "chainnode/core/coding/cleanup.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/fragment/fate_ask.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/repair/lost_stripes.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"

/* ERR_OK: the store has this record of the stripe's attempt. */
static enum err find_record(const struct cn_core *core, const struct cn_chain *chain,
                            enum cn_coding_kind kind, const struct wire_stripe *stripe)
{
    struct kv_scan records = cn_attempts_scan(
        &core->kv, kind, (struct cn_chunk_name){chain->id, stripe->upload, stripe->index});
    struct cn_attempt attempt;
    bool is_found = false;
    while (!is_found && cn_attempts_next(&records, &attempt) &&
           attempt.end - stripe->index <= CN_RUN_CHUNKS_MAX)
        is_found = origin_compare(attempt.begun, stripe->attempt) == 0;
    enum err err = kv_scan_end(&records);
    return err == ERR_OK && !is_found ? ERR_NOT_FOUND : err;
}

/* Whether the attempt is being worked on, or has an entry that the store may not show yet. */
static bool is_in_flight(const struct cn_chain *chain, struct origin begun)
{
    for (uint64_t lsn = chain->settled.lsn + 1; lsn <= chain->applied.lsn; lsn++) {
        const struct cn_update *update = &cn_entry_at(chain, lsn)->update;
        if (cn_space_of(update->bucket) != CN_SPACE_CODING)
            continue;
        struct cn_key key = cn_key_object(chain->id, update->bucket, update->key);
        struct cn_attempt attempt;
        if (cn_attempt_key_decode(cn_key_slice(&key), &attempt) &&
            origin_compare(attempt.begun, begun) == 0)
            return true;
    }
    return cn_coder_is_running(chain, begun);
}

/* A scan can miss records without an error, so the chunks have to agree that nothing needs it. */
static enum wire_fate_kind fate_without_record(const struct cn_core *core,
                                               const struct cn_chain *chain,
                                               const struct wire_stripe *stripe)
{
    enum err err = cn_stubs_name_attempt(&core->kv, chain->id, stripe);
    if (err == ERR_OK)
        return cn_may_be_released(core, chain->id, stripe->upload) ? WIRE_FATE_PENDING
                                                                   : WIRE_FATE_LIVE;
    if (err != ERR_NOT_FOUND || chain->proof.is_rotten || cn_losses_are_open(chain))
        return WIRE_FATE_PENDING;
    /* A record may have no stubs: a split does not copy those of a released upload. */
    if (cn_attempt_may_have_record(&core->kv, chain->id, stripe))
        return WIRE_FATE_PENDING;
    if (cn_is_restarted_since(chain, stripe->attempt) && !PLANTED(R100_RESTART_IGNORED))
        return cn_history_is_discarded(core, chain) ? WIRE_FATE_DEAD : WIRE_FATE_UNKNOWN;
    /* A head that was deposed knows nothing of its successors' attempts. */
    return origin_compare(stripe->attempt, chain->settled) > 0 ? WIRE_FATE_PENDING : WIRE_FATE_DEAD;
}

static enum wire_fate_kind fate_of(const struct cn_core *core, const struct cn_chain *chain,
                                   const struct wire_stripe *stripe)
{
    static const struct {
        enum cn_coding_kind kind;
        enum wire_fate_kind fate;
    } by_precedence[] = {{CN_CODING_DEAD, WIRE_FATE_DEAD},
                         {CN_CODING_CODED, WIRE_FATE_LIVE},
                         {CN_CODING_BEGUN, WIRE_FATE_PENDING}};
    if (PLANTED(R100_CLEANUP_GUESSES))
        return cn_stubs_name_attempt(&core->kv, chain->id, stripe) == ERR_OK ? WIRE_FATE_LIVE
                                                                             : WIRE_FATE_DEAD;
    if (!cn_coder_may_read(core, chain))
        return WIRE_FATE_PENDING;
    if (is_in_flight(chain, stripe->attempt))
        return WIRE_FATE_PENDING;
    for (unsigned i = 0; i < ARRAY_COUNT(by_precedence); i++) {
        enum err err = find_record(core, chain, by_precedence[i].kind, stripe);
        if (err != ERR_NOT_FOUND)
            return err == ERR_OK ? by_precedence[i].fate : WIRE_FATE_PENDING;
    }
    return fate_without_record(core, chain, stripe);
}

/* After a restart the holders ask about every older attempt (R151), so no scan is needed. */
static bool clean_up_if_lone(struct cn_core *core, struct cn_chain *chain,
                             const struct wire_stripe *stripe)
{
    const struct cn_chunk_name name = {chain->id, stripe->upload, stripe->index};
    struct cn_attempt_record coded = {0};
    bool is_lone = cn_is_restarted_since(chain, stripe->attempt) &&
                   cn_attempt_find(&core->kv, CN_CODING_CODED, name, &coded) == ERR_OK &&
                   origin_compare(coded.attempt.begun, stripe->attempt) == 0 &&
                   cn_cleanup_lone_record(core, chain, &coded);
    buf_unref(coded.backing);
    return is_lone;
}

void cn_recv_fate_ask(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fate_ask *ask = &event->message->u.fate_ask;
    struct cn_chain *chain = cn_chain_of_stripe(core, &ask->stripe);
    /* The chain's configuration may know of a split that the map lacks. */
    if (chain == NULL || !cn_is_head(chain) || ask->stripe.index >= BOUND_CHUNKS ||
        pl_hashed_chain_after(ask->stripe.owner, cn_chains_founded(core), chain->row.splits) !=
            chain->id)
        return;
    enum wire_fate_kind fate = fate_of(core, chain, &ask->stripe);
    if (fate == WIRE_FATE_LIVE && clean_up_if_lone(core, chain, &ask->stripe))
        fate = WIRE_FATE_PENDING;
    if (fate == WIRE_FATE_DEAD && cn_may_be_set_aside(core, chain, ask->stripe.attempt))
        fate = WIRE_FATE_UNKNOWN;
    cn_lost_stripe_note(core, &ask->stripe, ask->is_lost && fate != WIRE_FATE_DEAD, ask->awaited);
    const struct wire_message answer = {
        .type = WIRE_FATE,
        .u.fate = {.request = ask->request, .stripe = ask->stripe, .fate = (uint8_t)fate}};
    cn_send_any(core, event->node, &answer);
}
