#include "chainnode/core/format/work.h"

#include "base/hash.h"
#include "base/planted.h"
#include "chainnode/core/format/chunk_record.h"

/* How many bytes of a data fragment are not padding. */
static size_t used_bytes(const struct wire_stub *stub, size_t number)
{
    size_t length = wire_fragment_bytes(stub);
    size_t rest = number * length < stub->size ? stub->size - (number * length) : 0;
    return rest < length ? rest : length;
}

static void release(struct buf *fragments[BOUND_FRAGMENTS])
{
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        buf_unref(fragments[i]);
}

/* Computes the missing data fragments, and the missing ones in [first, end). */
static void fill(const struct wire_stub *stub, struct buf **fragments, unsigned first, unsigned end)
{
    const uint8_t *known[BOUND_FRAGMENTS] = {0};
    uint8_t *wanted[BOUND_FRAGMENTS] = {0};
    for (unsigned i = 0; i < erasure_width(stub->shape); i++) {
        if (fragments[i] != NULL) {
            known[i] = fragments[i]->data;
        } else if (i < stub->shape.data || (i >= first && i < end)) {
            fragments[i] = buf_new(wire_fragment_bytes(stub));
            wanted[i] = fragments[i]->data;
        }
    }
    erasure_compute(stub->shape, known, wanted, wire_fragment_bytes(stub));
}

static bool matches_writer(const struct wire_stub *stub, struct buf *const *fragments)
{
    struct checksum_stream *stream = checksum_stream_new();
    for (unsigned i = 0; i < stub->shape.data; i++)
        checksum_stream_update(stream, slice_of(fragments[i]->data, used_bytes(stub, i)));
    bool is_equal = checksum_stream_value(stream) == stub->checksum;
    checksum_stream_free(stream);
    return is_equal;
}

/* ---- encoding ---- */

static struct buf *cut(const struct wire_stub *stub, struct buf *chunk, size_t number)
{
    size_t length = wire_fragment_bytes(stub);
    size_t used = used_bytes(stub, number);
    if (used == length)
        return buf_view(chunk, number * length, length);
    struct buf *padded = buf_new(length);
    if (used > 0)
        memcpy(padded->data, chunk->data + (number * length), used);
    memset(padded->data + used, 0, length - used);
    return padded;
}

/* Whether the k fragments below `end` decode to the writer's chunk. */
static bool decodes_from(const struct cn_work *work, unsigned end)
{
    struct buf *fragments[BOUND_FRAGMENTS] = {0};
    for (unsigned i = end - work->stub.shape.data; i < end; i++)
        fragments[i] = buf_ref(work->fragments[i]);
    fill(&work->stub, fragments, 0, 0);
    bool is_equal = matches_writer(&work->stub, fragments);
    release(fragments);
    return is_equal;
}

static enum err encode(struct cn_work *work, const struct kv *kv)
{
    struct wire_stub *stub = &work->stub;
    const struct cn_chunk_name name = {work->chain, stub->stripe.upload, stub->stripe.index};
    struct buf *chunk = NULL;
    enum err err = cn_chunk_read_bytes(kv, name, &chunk, &stub->checksum);
    if (err != ERR_OK)
        return err;
    stub->size = (uint32_t)chunk->length;
    for (unsigned i = 0; i < stub->shape.data; i++)
        work->fragments[i] = cut(stub, chunk, i);
    buf_unref(chunk);

    unsigned width = erasure_width(stub->shape);
    fill(stub, work->fragments, 0, width);
    /* Before the proof, so that a bit that flips in memory fails one or the other. */
    for (unsigned i = 0; i < width; i++)
        stub->checksums[i] = checksum_bytes(buf_slice(work->fragments[i]));
    wire_stub_seal(stub);
    for (unsigned end = width; end > stub->shape.data; end -= stub->shape.data)
        if (!decodes_from(work, end))
            return ERR_INTERNAL;
    return ERR_OK;
}

/* ---- decoding ---- */

static enum err decode(struct cn_work *work)
{
    const struct wire_stub *stub = &work->stub;
    fill(stub, work->fragments, 0, 0);
    work->bytes = buf_new(stub->size);
    for (size_t i = 0, at = 0; at < stub->size; at += used_bytes(stub, i++))
        memcpy(work->bytes->data + at, work->fragments[i]->data, used_bytes(stub, i));
    return checksum_bytes(buf_slice(work->bytes)) == stub->checksum ? ERR_OK : ERR_CORRUPT;
}

static enum err rebuild(struct cn_work *work)
{
    struct wire_stub *stub = &work->stub;
    unsigned number = wire_fragment_number(&stub->stripe, erasure_width(stub->shape), work->slot);
    fill(stub, work->fragments, number, number + 1);
    if (PLANTED(R106_WRONG_BYTES_REBUILT)) {
        work->bytes = buf_ref(work->fragments[number == 0 ? 1 : 0]);
        stub->checksums[number] = checksum_bytes(buf_slice(work->bytes));
        return ERR_OK;
    }
    work->bytes = buf_ref(work->fragments[number]);
    bool is_right = matches_writer(stub, work->fragments) &&
                    wire_fragment_verify(stub, work->slot, buf_slice(work->bytes));
    return is_right ? ERR_OK : ERR_CORRUPT;
}

void cn_work_run(struct cn_work *work, const struct kv *kv)
{
    const struct cn_fragment_name name = {work->stub.stripe, work->slot};
    switch (work->kind) {
    case CN_WORK_ENCODE:
        work->err = encode(work, kv);
        break;
    case CN_WORK_DECODE:
        work->err = decode(work);
        break;
    case CN_WORK_REBUILD:
        work->err = rebuild(work);
        break;
    case CN_WORK_READ:
        work->err = cn_fragment_read(kv, &name, &work->stub, &work->bytes);
        break;
    case CN_WORK_SCAN:
        work->scan.run(work->scan.context, kv);
        break;
    }
}

void cn_work_free(struct cn_work *work)
{
    if (work == NULL)
        return;
    if (work->kind == CN_WORK_SCAN)
        work->scan.release(work->scan.context);
    release(work->fragments);
    buf_unref(work->bytes);
    mem_free(work);
}
