#include "tests/scenario/chain/lib/world_misses.h"

#include "base/contract.h"

enum { MISSES_MAX = 16 };

struct result {
    bool is_known;
    enum err err;
    struct buf *value;
    struct kv_rest rest;
};

struct cold_store {
    const struct kv_memory *memory;
    const struct kv *store;
    struct kv_memory *clone; /* for ranges that are read again; NULL until then */
    unsigned loaded;         /* so many reads of a try are answered */
    unsigned reads;
    bool has_missed;
    struct result results[MISSES_MAX];
};

static bool misses(struct cold_store *cold)
{
    if (cold->reads++ >= cold->loaded && cold->loaded < MISSES_MAX)
        cold->has_missed = true;
    return cold->has_missed;
}

/* `ret_rest` is NULL for a whole value. */
static enum err cold_get_head(void *context, unsigned family, struct slice key,
                              struct buf **ret_value, struct kv_rest *ret_rest)
{
    struct cold_store *cold = context;
    if (misses(cold))
        return ERR_NOT_READY;
    struct result once = {0};
    struct result *result = cold->reads <= MISSES_MAX ? &cold->results[cold->reads - 1] : &once;
    if (!result->is_known)
        result->err = ret_rest == NULL
                          ? kv_get(cold->store, family, key, &result->value)
                          : kv_get_head(cold->store, family, key, &result->value, &result->rest);
    result->is_known = true;
    *ret_value = buf_ref(result->value);
    if (ret_rest != NULL)
        *ret_rest = result->rest;
    buf_unref(once.value);
    return result->err;
}

static enum err cold_get(void *context, unsigned family, struct slice key, struct buf **ret_value)
{
    return cold_get_head(context, family, key, ret_value, NULL);
}

/* The store that has the next range, which is empty after a miss. */
static struct kv range_source(struct cold_store *cold, struct slice from, struct slice *to)
{
    if (misses(cold))
        *to = from;
    else if (cold->reads >= cold->loaded)
        return *cold->store;
    if (cold->clone == NULL)
        cold->clone = kv_memory_clone(cold->memory);
    return (struct kv){.ops = cold->store->ops,
                       .context = kv_memory_interface(cold->clone).context};
}

static struct kv_iterator *cold_iterate(void *context, unsigned family, struct slice from,
                                        struct slice to)
{
    const struct kv kv = range_source(context, from, &to);
    return kv_iterate(&kv, family, from, to);
}

static struct kv_iterator *cold_iterate_heads(void *context, unsigned family, struct slice from,
                                              struct slice to)
{
    const struct kv kv = range_source(context, from, &to);
    return kv_iterate_heads(&kv, family, from, to);
}

void world_step_with_misses(struct cn_core *core, const struct kv_memory *memory,
                            const struct kv *store, const struct cn_event *event,
                            struct cn_effects *effects)
{
    struct cold_store cold = {.memory = memory, .store = store, .has_missed = true};
    struct kv_ops ops = *store->ops;
    ops.get = cold_get;
    ops.get_head = cold_get_head;
    ops.iterate = cold_iterate;
    ops.iterate_keys = cold_iterate_heads;
    ops.iterate_heads = cold_iterate_heads;
    const struct kv kv = {.ops = &ops, .context = &cold};
    for (uint64_t before = 0; cold.has_missed; cold.loaded++) {
        /* From the second try on: the first also sets the core's clock. */
        uint64_t fingerprint = cold.loaded == 0 ? 0 : cn_core_fingerprint(core, 0);
        INVARIANT(effects->count == 0 && (cold.loaded < 2 || fingerprint == before));
        before = fingerprint;
        cold.reads = 0;
        cold.has_missed = false;
        cn_core_try_get(core, event, &kv, &cold.has_missed, effects);
    }
    for (unsigned i = 0; i < MISSES_MAX; i++)
        buf_unref(cold.results[i].value);
    if (cold.clone != NULL)
        kv_memory_free(cold.clone);
}
