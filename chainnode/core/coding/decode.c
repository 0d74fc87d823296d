#include "chainnode/core/coding/decode.h"

#include "base/hash.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/coding/run.h"
#include "chainnode/core/fragment/fetch.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/write/admission.h"

/* A replica that is away has stubs, and the chain may yet be restarted from it (R62). */
bool cn_decode_is_possible(const struct cn_core *core, const struct cn_chain *chain)
{
    return chain->row.members_count >= chain->row.replicas && !cn_chain_is_full(core, chain);
}

static uint64_t bit_of(uint32_t index)
{
    return UINT64_C(1) << (index % CN_RUN_CHUNKS_MAX);
}

void cn_decode_begin(struct cn_core *core, struct cn_coding_task *task,
                     const struct cn_attempt_record *coded)
{
    task->attempt = coded->attempt;
    task->has_record = coded->backing != NULL;
    task->deferred = 0;
    struct cn_chunk_name name = {task->chain->id, task->attempt.upload, task->attempt.first};
    for (; name.index < task->attempt.end; name.index++) {
        struct wire_stub stub;
        if (cn_chunk_form_of(&core->kv, name, &stub) == CN_CHUNK_BYTES)
            task->deferred |= bit_of(name.index);
        core->coder->work++;
    }
    cn_attempt_trace(core, task->chain, &task->attempt, "is being decoded");
    cn_run_begin(task, CN_TASK_DECODING, buf_copy(coded->value.items));
}

/* From here on, repairs no longer take stubs from the record (R101). */
static void flag_record(struct cn_core *core, const struct cn_coding_task *task)
{
    const struct cn_coding_value value = {
        .is_decoding = true, .key = task->value.key, .items = buf_slice(task->stubs)};
    cn_attempt_order(core, task->chain, CN_CODING_CODED, &task->attempt, &value);
}

/* Without fragments, the head may still have the bytes: from an earlier try, or by R101. */
static bool take_own_bytes(const struct cn_core *core, struct cn_chunk_name name,
                           struct cn_stripe_fetch *fetch)
{
    struct buf *bytes;
    uint64_t checksum;
    if (cn_chunk_read_bytes(&core->kv, name, &bytes, &checksum) != ERR_OK)
        return false;
    buf_unref(fetch->bytes);
    fetch->bytes = bytes;
    return true;
}

static enum err store_chunk(struct cn_core *core, struct cn_coding_task *task,
                            struct cn_task_stripe *stripe)
{
    const struct wire_chunk_id id = {task->attempt.upload, stripe->index};
    const struct cn_chunk_name name = {task->chain->id, id.upload, id.index};
    if (stripe->fetch->err != ERR_OK && !take_own_bytes(core, name, stripe->fetch))
        return stripe->fetch->err;
    if (cn_may_be_released(core, task->chain->id, id.upload))
        return ERR_UPLOAD_GONE;
    struct slice bytes = buf_slice(stripe->fetch->bytes);
    uint8_t table[WIRE_BLOCK_TABLE_BYTES_MAX];
    struct cn_admission decoded = {
        .update = {.kind = WIRE_ENTRY_DECODED,
                   .bucket = task->attempt.bucket,
                   .key = task->value.key,
                   .stage = {.upload = id.upload,
                             .index = id.index,
                             .checksum = stripe->stub.checksum}},
        .payload = stripe->fetch->bytes,
    };
    /* R67: the table is built first, so the check below vouches for the bytes that it describes. */
    decoded.update.stage.block_table =
        wire_block_table_build(id, bytes, stripe->stub.checksum, core->options.block_bytes, table);
    if (checksum_bytes(bytes) != stripe->stub.checksum)
        return ERR_CORRUPT;
    if (task->has_record && task->left == task->attempt.end - task->attempt.first)
        flag_record(core, task);
    if (task->left > 1 || !PLANTED(R102_DEAD_BEFORE_DECODED))
        cn_admit(core, task->chain, &decoded);
    cn_run_stripe_done(core, task, stripe);
    if (task->left == (uint32_t)__builtin_popcountll(task->deferred))
        task->next = task->attempt.first; /* the second pass begins */
    return ERR_OK;
}

/* Another replica may have a stub where the head has bytes, so those chunks are written too. They
 * wait for all others, or a lost stripe would have them rewritten on every retry. */
static struct cn_task_stripe *next_stripe(struct cn_core *core, struct cn_coding_task *task)
{
    bool is_second_pass = task->left <= (uint32_t)__builtin_popcountll(task->deferred);
    while (task->next < task->attempt.end &&
           ((task->deferred & bit_of(task->next)) != 0) != is_second_pass)
        task->next++;
    return cn_run_next_stripe(core, task);
}

enum err cn_decode_step(struct cn_core *core, struct cn_coding_task *task)
{
    if (!cn_decode_is_possible(core, task->chain))
        return ERR_NO_SPACE;
    struct cn_task_stripe *stripe;
    while ((stripe = next_stripe(core, task)) != NULL) {
        if (cn_coded_stub(&task->attempt, buf_slice(task->stubs), stripe->index, &stripe->stub)
                .length == 0)
            return ERR_CORRUPT;
        stripe->fetch = cn_stripe_fetch_new(core, &stripe->stub.stripe, CN_WHOLE_CHUNK);
    }
    for (unsigned i = 0; i < CN_TASK_STRIPES_MAX && cn_coder_may_order(core, task->chain); i++) {
        stripe = &task->stripes[i];
        enum err err = stripe->fetch != NULL && stripe->fetch->is_done
                           ? store_chunk(core, task, stripe)
                           : ERR_OK;
        if (err != ERR_OK)
            return err;
    }
    if (task->left > 0)
        return ERR_BUSY;
    struct cn_key decoded = cn_key_decoded(task->chain->id);
    cn_admit_coding_record(core, task->chain, cn_key_slice(&decoded),
                           cn_coding_value_encode(&(struct cn_coding_value){0}));
    /* The log orders this after the chunks, and holders hear of it only once it is committed. */
    if (task->has_record)
        cn_attempt_kill(core, task->chain, CN_CODING_CODED, &task->attempt);
    return ERR_OK;
}
