#include "chainnode/core/coding/stripe_check.h"

#include "chainnode/core/chunks/release.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/holder/slots.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/state.h"

enum { STRIPE_US = 1000 }; /* a node checks at most one stripe in this time */

void cn_stripe_check_begin(struct cn_core *core)
{
    if (core->coder == NULL || core->groups.by_id.count == 0 || PLANTED(R213_STRIPES_NOT_CHECKED))
        return;
    cn_holder(core)->counts.unsaved += !core->coder->check.is_running;
    core->coder->check = (struct cn_stripe_check){.is_running = true};
}

/* Moves `name` forward to a chunk that a CODED record covers. False: the chain has no more. An
 * error ends the chain too, because the scrub has just reported what cannot be read. */
static bool seek_coded(const struct cn_core *core, struct cn_chunk_name *name, bool *ret_is_ours)
{
    const struct cn_chain *chain = cn_chain_get(core, name->chain);
    if (chain == NULL || !cn_is_head(chain))
        return false;
    struct cn_attempt run = {.upload = name->upload, .end = name->index + 1};
    struct cn_key from = cn_key_attempt(chain->id, CN_CODING_CODED, &run);
    struct cn_key to = cn_key_coding(chain->id, CN_CODING_CODED + 1);
    struct kv_scan records =
        kv_scan_begin(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool is_found = cn_attempts_next(&records, &run);
    *ret_is_ours = is_found && cn_coder_may_use(core, chain, records.key);
    kv_scan_abandon(&records);
    if (is_found && (!id128_equal(run.upload, name->upload) || run.first > name->index))
        *name = (struct cn_chunk_name){chain->id, run.upload, run.first};
    return is_found;
}

static void take_next(struct cn_core *core, struct cn_stripe_check *check)
{
    struct cn_chunk_name *name = &check->next;
    bool is_ours = false;
    while (name->chain < core->chain_count && !seek_coded(core, name, &is_ours))
        *name = (struct cn_chunk_name){.chain = name->chain + 1};
    check->is_running = name->chain < core->chain_count;
    cn_holder(core)->counts.unsaved -= !check->is_running;
    check->request =
        (struct cn_holder_request){.number = cn_request_new(core), .sent_us = core->now_us};
    /* A chunk that has its bytes again needs no fragments (R101, R102), nor does a deleted one. */
    if (is_ours && cn_chunk_form_of(&core->kv, *name, &check->stub) == CN_CHUNK_STUB &&
        !cn_is_released(core, name->chain, name->upload))
        check->request.awaited = (1U << erasure_width(check->stub.shape)) - 1;
    name->index++;
}

static void ask(struct cn_core *core, struct cn_stripe_check *check, const struct wire_group *group)
{
    for (uint32_t i = 0; i < group->slots_count; i++) {
        const struct wire_group_slot *slot = &group->slots[i];
        const struct wire_fragment_put put = {
            .request = check->request.number, .stripe = check->stub.stripe, .slot = (uint8_t)i};
        if (!slot->is_complete || !cn_holder_is_alive(core, slot->node, &slot->disk))
            check->request.awaited &= ~(1U << i);
        if ((check->request.awaited & 1U << i) != 0)
            cn_send_any(core, slot->node,
                        &(struct wire_message){.type = WIRE_FRAGMENT_PUT, .u.fragment_put = put});
    }
}

void cn_stripe_check_step(struct cn_core *core)
{
    struct cn_stripe_check *check = &core->coder->check;
    struct cn_holder_request *request = &check->request;
    if (check->is_running && request->awaited == 0 && request->sent_us + STRIPE_US <= core->now_us)
        take_next(core, check);
    const struct wire_group *group =
        request->awaited == 0 ? NULL : cn_group(core, check->stub.stripe.group);
    if (group == NULL)
        request->awaited = 0;
    else if (cn_holder_request_poll(core, group, request, UINT32_MAX, 0) == ERR_OK)
        ask(core, check, group);
    if (check->is_running && request->awaited == 0)
        cn_coder_wake(core, request->sent_us + STRIPE_US);
}

/* One holder that has its fragment is enough, because the others compare their names with it. */
void cn_stripe_check_receive(struct cn_core *core, const struct wire_fragment_done *done)
{
    core->coder->check.request.awaited &= done->err == ERR_EXISTS ? 0 : ~(1U << done->slot);
}
