#include "chainnode/core/objects/coding_queue.h"

#include "chainnode/core/replica/group_map.h"
#include "placement/placement.h"

enum { APPEND_STEP_BYTES = CN_RUN_CHUNKS_MAX * WIRE_GROWN_CHUNK_BYTES };

struct cn_queueing cn_queueing_of_value(const struct cn_core *core, uint64_t bucket,
                                        struct slice key, const struct cn_value *value,
                                        struct slice payload, uint64_t mtime_ms)
{
    struct cn_queueing queueing = {
        .bucket = bucket,
        .key = key,
        /* An import may bring a time in the future. */
        .written_ms = mtime_ms != 0 && mtime_ms < core->wall_ms ? mtime_ms : core->wall_ms,
        .object_bytes = value->size,
    };
    if (value->part_count != 0)
        queueing.manifest = wire_manifest_of(payload);
    else if (!id128_is_none(value->upload))
        queueing.single = (struct wire_part){.upload = value->upload,
                                             .chunk_count = value->chunk_count,
                                             .chunk_bytes = value->chunk_bytes,
                                             .size = value->size};
    return queueing;
}

/* Small appends are queued together, whenever the object's size passes a multiple of the step. */
static bool narrow_to_append(const struct cn_update *update, uint64_t min_bytes,
                             struct cn_queueing *queueing)
{
    uint64_t before = update->answer.append_offset;
    uint64_t passed = before - (before % APPEND_STEP_BYTES);
    if (before < min_bytes)
        return true;
    if (passed > 0) /* the inline suffix of that time has become a chunk since */
        queueing->skipped_bytes = passed - WIRE_GROWN_CHUNK_BYTES;
    return !id128_is_none(update->put.append.record) ||
           queueing->object_bytes - passed >= APPEND_STEP_BYTES;
}

bool cn_queueing_of_put(const struct cn_core *core, const struct cn_admission *admission,
                        struct cn_queueing *ret_queueing)
{
    const struct cn_update *update = &admission->update;
    struct wire_coding_policy policy = cn_coding_policy(core, update->bucket);
    bool is_wanted = policy.k != 0 && update->put.value.size >= policy.min_bytes;
    /* A head of an older release may have coded the parts, where no pass looks (R97). A restore
     * may move chunks behind a pass (R178), also coded ones that the policy no longer covers. */
    bool may_be_coded =
        (admission->change == WIRE_CHANGE_COMPLETED || cn_update_takes_over(update)) &&
        policy.version != 0 && core->groups.by_id.count > 0;
    if (!(is_wanted || may_be_coded) || update->outcome != ERR_OK || admission->has_no_effect ||
        admission->change == WIRE_CHANGE_RESTAMPED || admission->change == WIRE_CHANGE_PROTECTED)
        return false;
    if (PLANTED(R178_NOT_QUEUED) && cn_update_takes_over(update))
        return false;
    *ret_queueing = cn_queueing_of_value(core, update->bucket, update->key, &update->put.value,
                                         buf_slice(admission->payload), admission->mtime_ms);
    return update->answer.kind != CN_ANSWER_APPEND_OFFSET ||
           narrow_to_append(update, policy.min_bytes, ret_queueing);
}

static bool next_span(struct cn_queueing *queueing, struct cn_span *ret_span)
{
    for (;;) {
        struct wire_part part = queueing->single;
        queueing->single.chunk_count = 0;
        if (part.chunk_count == 0 && wire_manifest_next(&queueing->manifest, &part) != ERR_OK)
            return false;
        uint64_t skipped =
            queueing->skipped_bytes < part.size ? queueing->skipped_bytes : part.size;
        queueing->skipped_bytes -= skipped;
        if (skipped == part.size || part.chunk_count == 0 || part.chunk_bytes == 0)
            continue;
        *ret_span = (struct cn_span){
            .upload = part.upload,
            .first = (uint32_t)(skipped / part.chunk_bytes),
            .end = part.chunk_count,
            .chunk_bytes = part.chunk_bytes,
            .last_bytes = (uint32_t)((part.size - 1) % part.chunk_bytes) + 1,
        };
        return true;
    }
}

struct buf *cn_queueing_next(struct cn_queueing *queueing, uint32_t chain, struct cn_key *ret_key)
{
    struct cn_span span;
    if (!next_span(queueing, &span))
        return NULL;
    struct cn_queued queued = {.bucket = queueing->bucket,
                               .written_ms = queueing->written_ms,
                               .upload = span.upload,
                               .first = span.first,
                               .owner = pl_key_hash(queueing->bucket, queueing->key)};
    uint8_t spans[CN_QUEUED_SPANS_MAX * CN_SPAN_BYTES];
    size_t used = 0;
    do {
        cn_span_encode(&span, spans + used);
        used += CN_SPAN_BYTES;
        queued.bytes += cn_span_bytes(&span, span.end);
    } while (used < sizeof spans && next_span(queueing, &span));
    *ret_key = cn_key_queued(chain, &queued);
    return cn_coding_value_encode(&(struct cn_coding_value){.object_bytes = queueing->object_bytes,
                                                            .key = queueing->key,
                                                            .items = slice_of(spans, used)});
}

uint64_t cn_queued_horizon_ms(const struct cn_core *core, uint64_t bucket)
{
    return core->wall_ms + ((uint64_t)cn_coding_policy(core, bucket).after_s * 1000);
}

uint64_t cn_queued_wait_ms(const struct cn_core *core, const struct cn_queued *queued)
{
    struct wire_coding_policy policy = cn_coding_policy(core, queued->bucket);
    uint64_t due_ms = queued->written_ms + ((uint64_t)policy.after_s * 1000);
    bool is_due = policy.k == 0 || due_ms <= core->wall_ms ||
                  queued->written_ms >= cn_queued_horizon_ms(core, queued->bucket);
    return is_due ? 0 : due_ms - core->wall_ms;
}
