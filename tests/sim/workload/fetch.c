#include "tests/sim/workload/fetch.h"

#include <string.h>

#include "base/buf.h"
#include "base/contract.h"

static void finish(struct fetcher *fetcher, enum err err)
{
    struct buf *bytes = fetcher->bytes;
    buf_unref(fetcher->manifest);
    fetcher->done(fetcher, err, buf_slice(bytes));
    buf_unref(bytes);
}

static void take_bytes(struct fetcher *fetcher, struct slice more)
{
    INVARIANT(fetcher->bytes->length + more.length <= fetcher->size); /* the core has checked */
    if (more.length > 0) {
        memcpy(fetcher->bytes->data + fetcher->bytes->length, more.data, more.length);
    }
    fetcher->bytes->length += more.length;
}

static void read_on(struct fetcher *fetcher);

static void chunk_read(void *self, const struct cl_effect *effect)
{
    if (effect->result.err != ERR_OK) {
        finish(self, effect->result.err);
        return;
    }
    take_bytes(self, buf_slice(effect->message.payload));
    read_on(self);
}

static void read_on(struct fetcher *fetcher)
{
    struct wire_part *part = &fetcher->part;
    while (fetcher->chunk == part->chunk_count) {
        if (wire_manifest_next(&fetcher->parts, part) != ERR_OK) {
            finish(fetcher, ERR_OK);
            return;
        }
        fetcher->chunk = 0;
        take_bytes(fetcher, part->tail);
    }
    uint64_t left = part->size - (uint64_t)fetcher->chunk * part->chunk_bytes;
    const struct cl_submit submit = {.kind = CL_OP_CHUNK,
                                     .chain = fetcher->chain,
                                     .upload = part->upload,
                                     .index = fetcher->chunk++,
                                     .size = left < part->chunk_bytes ? left : part->chunk_bytes};
    actor_submit(&fetcher->actor, &submit, chunk_read);
}

void fetch(struct fetcher *fetcher, const struct cl_effect *found, fetch_done *done)
{
    const struct cl_result *object = &found->result;
    fetcher->done = done;
    fetcher->chain = object->chain;
    fetcher->size = object->size;
    fetcher->bytes = buf_new(object->size);
    fetcher->bytes->length = 0;
    fetcher->chunk = 0;
    fetcher->part = (struct wire_part){.upload = object->upload,
                                       .chunk_count = object->chunk_count,
                                       .chunk_bytes = object->chunk_bytes,
                                       .size = object->size};
    fetcher->manifest = NULL;
    if (object->part_count != 0) {
        fetcher->manifest = buf_ref(found->message.payload);
    } else {
        take_bytes(fetcher, buf_slice(found->message.payload));
    }
    fetcher->parts = wire_manifest_of(buf_slice(fetcher->manifest));
    read_on(fetcher);
}
