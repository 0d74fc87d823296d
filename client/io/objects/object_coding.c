/* Which coding groups hold an object. Its record does not say, so the chain is asked for one byte
 * of each chunk, and answers with a stub if that chunk is coded (R103). */
#include "base/contract.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/manifest.h"
#include "wire/stripe.h"

struct survey {
    struct catena_client *client;
    uint32_t chain;
    uint32_t timeout_ms;
    uint64_t passed; /* chunks in earlier parts */
    struct catena_object_coding coding;
};

static struct catena_object_group *group_of(struct catena_object_coding *coding, uint64_t id)
{
    for (size_t i = 0; i < coding->group_count; i++)
        if (coding->groups[i].id == id)
            return &coding->groups[i];
    coding->groups =
        mem_realloc(coding->groups, (coding->group_count + 1) * sizeof *coding->groups);
    coding->groups[coding->group_count] = (struct catena_object_group){.id = id};
    return &coding->groups[coding->group_count++];
}

static void take_stub(struct wait *wait, const struct call_end *end)
{
    struct catena_object_coding *coding = wait->context;
    const struct wire_coded_chunk *coded = end->result->coded;
    struct wire_stub stub;
    if (coded == NULL || !wire_stub_parse(coded->stub, &stub))
        return;
    struct catena_object_group *group = group_of(coding, stub.stripe.group);
    PRE(coded->holders_count <= ARRAY_COUNT(group->nodes));
    group->shape = (struct catena_shape){stub.shape.data, stub.shape.parity};
    for (uint32_t i = 0; i < coded->holders_count; i++)
        group->nodes[i] = coded->holders[i].node;
    group->chunks++;
    coding->chunks_coded++;
}

static enum catena_status examine_chunk(struct survey *survey, const struct wire_part *part,
                                        uint32_t index)
{
    uint64_t rest = part->size - ((uint64_t)index * part->chunk_bytes);
    struct wait wait;
    wait_init(&wait, survey->client);
    wait.take = take_stub;
    wait.context = &survey->coding;
    wait.call.submit = (struct cl_submit){
        .kind = CL_OP_CHUNK,
        .only_asks = true,
        .chain = survey->chain,
        .upload = part->upload,
        .index = index,
        .range = {.length = 1},
        .size = rest < part->chunk_bytes ? rest : part->chunk_bytes,
        .deadline_us = deadline_after(survey->client, survey->timeout_ms),
    };
    enum catena_status status =
        wait_run(&wait) == ERR_NOT_FOUND
            ? fail_text(CATENA_NO_KEY, "the object was replaced or deleted meanwhile; try again")
            : wait_status(&wait);
    wait_release(&wait);
    survey->coding.chunks_examined++;
    return status;
}

static enum catena_status examine_part(struct survey *survey, const struct wire_part *part)
{
    uint64_t stride = ((survey->coding.chunks - 1) / CATENA_CODING_CHUNKS_EXAMINED_MAX) + 1;
    enum catena_status status = CATENA_OK;
    for (uint64_t index = (survey->coding.chunks_examined * stride) - survey->passed;
         index < part->chunk_count && status == CATENA_OK; index += stride)
        status = examine_chunk(survey, part, (uint32_t)index);
    survey->passed += part->chunk_count;
    return status;
}

/* The core has checked the manifest. */
static enum catena_status examine_object(struct survey *survey, const struct cl_result *object,
                                         struct slice payload)
{
    struct wire_part part = {.upload = object->upload,
                             .chunk_count = object->chunk_count,
                             .chunk_bytes = object->chunk_bytes,
                             .size = object->size};
    survey->chain = object->chain;
    if (object->part_count == 0) {
        survey->coding.chunks = part.chunk_count;
        return examine_part(survey, &part);
    }
    struct wire_manifest manifest = wire_manifest_of(payload);
    while (wire_manifest_next(&manifest, &part) == ERR_OK)
        survey->coding.chunks += part.chunk_count;
    enum catena_status status = CATENA_OK;
    manifest = wire_manifest_of(payload);
    while (status == CATENA_OK && wire_manifest_next(&manifest, &part) == ERR_OK)
        status = examine_part(survey, &part);
    return status;
}

enum catena_status catena_object_coding_get(struct catena_client *client, const char *bucket,
                                            const void *key, size_t key_length,
                                            const struct catena_op_options *options,
                                            struct catena_object_coding *ret_coding)
{
    if (ret_coding == NULL)
        return fail_text(CATENA_INVALID, "ret_coding must not be NULL");
    struct target target;
    enum catena_status status =
        target_begin(client, bucket, key, key_length, options, true, &target);
    if (status != CATENA_OK)
        return status;
    struct survey survey = {.client = client, .timeout_ms = target.options.timeout_ms};
    struct wait wait;
    wait_init(&wait, client);
    target_prepare(&wait, &target, CL_OP_GET);
    wait.call.submit.knows_sealed = true; /* no byte reaches the caller */
    (void)wait_run(&wait);
    status = wait_status(&wait);
    if (status == CATENA_OK)
        status = examine_object(&survey, &wait.result, buf_slice(wait.payload));
    wait_release(&wait);
    target_end(client, &target);
    if (status == CATENA_OK)
        *ret_coding = survey.coding;
    else
        mem_free(survey.coding.groups);
    return status;
}
