/* Work that the core hands to another thread: reading, encoding and decoding stripes, and scans.
 *
 * The driver takes the work from a CN_EFFECT_WORK, calls cn_work_run on any thread, steps the core
 * with CN_EVENT_WORKED, and frees it. Works may end in any order. The core bounds their number. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_WORK_H
#define CATENA_CHAINNODE_CORE_FORMAT_WORK_H

#include "base/list.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/fragment_record.h"

enum cn_work_kind {
    /* Reads a chunk of `chain`, encodes it, and proves every parity fragment by decoding. It takes
     * stub.stripe without the digest, and stub.shape. It returns the rest of the stub, and all
     * `fragments`. Errors: those of cn_chunk_read, or ERR_INTERNAL if the proof fails. */
    CN_WORK_ENCODE,
    /* From the stub and at least k `fragments`, returns the chunk in `bytes`. ERR_CORRUPT: it does
     * not match the writer's checksum. */
    CN_WORK_DECODE,
    /* The same, but returns the fragment of `slot`, which also has to match the stub (R106). */
    CN_WORK_REBUILD,
    /* Reads the fragment of stub.stripe in `slot`, as cn_fragment_read does. */
    CN_WORK_READ,
    /* Runs one slice of `scan`. A client waits for it, so it must not queue behind the others. */
    CN_WORK_SCAN,
};

struct cn_work_scan {
    void *context;
    void (*run)(void *context, const struct kv *kv);
    /* Called by cn_work_free, which must not run concurrently with a step of the core. It may close
     * iterators, so the store has to be open. */
    void (*release)(void *context);
};

struct cn_work {
    enum cn_work_kind kind;
    uint32_t chain;
    uint8_t slot;
    struct wire_stub stub;
    struct buf *fragments[BOUND_FRAGMENTS]; /* by number; owned or NULL */
    struct buf *bytes;                      /* owned or NULL */
    struct cn_work_scan scan;
    enum err err;

    /* The core's own. `done` handles CN_EVENT_WORKED, and takes references to what it keeps. */
    void (*done)(struct cn_core *core, const struct cn_work *work);
    uint64_t token;
    uint32_t node;

    struct list_node link; /* the driver's own */
};

void cn_work_run(struct cn_work *work, const struct kv *kv);
/* NULL is allowed. */
void cn_work_free(struct cn_work *work);

#endif
