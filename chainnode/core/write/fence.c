#include "chainnode/core/write/fence.h"

#include "chainnode/core/objects/object.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/write/admission.h"
#include "wire/claims.h"

enum { FENCE_BYTES = 16 };

/* The token that counts, by the newest accepted row; none if there is none. */
static enum err token_in(struct cn_core *core, const struct cn_chain *chain, enum cn_space space,
                         uint64_t bucket, struct slice lock, struct origin *ret_token)
{
    struct cn_object_state row;
    enum err err = cn_object_state(core, chain, cn_in_space(space, bucket), lock, UINT64_MAX, &row);
    struct slice value = buf_slice(row.payload);
    struct wire_claim first;
    *ret_token = (struct origin){0};
    if (space == CN_SPACE_FENCES && value.length == FENCE_BYTES)
        *ret_token = (struct origin){bytes_get_u64(value.data), bytes_get_u64(value.data + 8)};
    if (space == CN_SPACE_LOCKS && wire_claim_next(&value, &first) &&
        (first.flags & WIRE_CLAIM_SHARED) == 0)
        *ret_token = first.token;
    cn_object_state_release(&row);
    (void)cn_check_read(core, err);
    return err;
}

enum err cn_fence_check(struct cn_core *core, const struct cn_chain *chain,
                        const struct cn_admission *admission)
{
    if (admission->lock.length == 0 || PLANTED(R57_FENCE_IGNORED))
        return ERR_OK;
    enum cn_space space =
        slice_equal(admission->lock, admission->update.key) ? CN_SPACE_LOCKS : CN_SPACE_FENCES;
    struct origin token;
    enum err err = token_in(core, chain, space, admission->update.bucket, admission->lock, &token);
    if (err != ERR_OK)
        return err;
    return !origin_is_none(token) && origin_compare(token, admission->fence) == 0 ? ERR_OK
                                                                                  : ERR_FENCED;
}

/* A late FENCE may raise an old token where a newer holder has come and gone. Nobody uses it: its
 * sender renews the lease before it acts, and learns that it has none. */
void cn_fence_order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                    const struct wire_lock *request)
{
    struct origin token;
    if (token_in(core, chain, CN_SPACE_FENCES, request->bucket, request->key, &token) != ERR_OK)
        return;
    bool is_raised = request->step == WIRE_LOCK_FENCE;
    if (origin_compare(token, request->token) > 0) {
        admission->update.outcome = is_raised ? ERR_FENCED : ERR_OK;
        cn_admit(core, chain, admission);
        return;
    }
    uint8_t value[FENCE_BYTES];
    bytes_put_u64(value, request->token.epoch);
    bytes_put_u64(value + 8, request->token.lsn);
    cn_admit_row(core, chain, admission, CN_SPACE_FENCES,
                 slice_of(value, is_raised ? sizeof value : 0));
}
