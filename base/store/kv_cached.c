#include "base/store/kv_cached.h"

#include <sys/resource.h>

#include "base/contract.h"
#include "base/store/kv_store_internal.h"
#include "base/store/value_layer/kv_values.h"
#include "base/store/value_layer/kv_values_row.h"
#include "base/system/clock.h"

enum { SLOW_US = 250 }; /* many times what a read from the page cache takes */

enum miss_kind { MISS_HEAD, MISS_RECORD, MISS_VALUE, MISS_RANGE };

struct timing {
    uint64_t ended_us; /* 0: there was no such read */
    bool is_slow;
    bool has_used_device;
};

struct kv_load {
    struct kv_load *earlier;
    enum miss_kind kind;
    unsigned family;
    struct buf *key;
    struct buf *to; /* of a range */

    /* The record as it was stored, if it points into the value log, and what was found there. */
    struct buf *row;
    struct buf *value;
    enum err value_err;

    struct timing record_timing;
    struct timing value_timing;
};

/* ---- whether the page cache is trusted ---- */

/* Since this thread last asked. */
static bool has_used_device(void)
{
    static _Thread_local long blocks;
    struct rusage usage;
    if (getrusage(RUSAGE_THREAD, &usage) != 0)
        return true;
    bool has_grown = usage.ru_inblock != blocks;
    blocks = usage.ru_inblock;
    return has_grown;
}

static struct timing timing_since(uint64_t begun_us)
{
    struct timing timing = {.ended_us = clock_monotonic_us()};
    timing.is_slow = timing.ended_us - begun_us >= SLOW_US;
    timing.has_used_device = timing.is_slow && has_used_device();
    return timing;
}

/* One slow read may have lost the CPU. Not every file system counts what it reads from a device,
 * so two in a row have waited in any case. */
static void trust_note(struct kv_trust *trust, struct timing timing)
{
    if (timing.has_used_device || (timing.is_slow && trust->was_slow))
        *trust = (struct kv_trust){.waited_us = timing.ended_us};
    trust->was_slow = timing.is_slow;
}

static void trust_note_load(struct kv_trust *trust, struct timing timing)
{
    if (timing.ended_us == 0)
        return;
    trust_note(trust, timing);
    if (!timing.is_slow && ++trust->quick_count >= KV_QUICK_READS &&
        timing.ended_us >= trust->waited_us + KV_QUIET_US)
        trust->is_trusted = true;
}

void kv_cached_note_load(struct kv_cached *cached, const struct kv_load *loads)
{
    if (loads->kind != MISS_VALUE) /* else RocksDB's cache had the record */
        trust_note_load(&cached->records, loads->record_timing);
    trust_note_load(&cached->values, loads->value_timing);
}

/* ---- loads ---- */

static void load_range(struct kv_store *store, struct kv_load *load)
{
    const struct kv kv = kv_store_interface(store);
    uint64_t begun_us = clock_monotonic_us();
    struct kv_scan scan =
        kv_scan_heads(&kv, load->family, buf_slice(load->key), buf_slice(load->to));
    (void)kv_scan_next(&scan);
    if (kv_scan_end(&scan) == ERR_OK)
        load->record_timing = timing_since(begun_us);
}

/* If the record cannot be read, the next try meets the error itself. */
static void load_record(struct kv_store *store, struct kv_load *load)
{
    struct slice key = buf_slice(load->key);
    struct buf *row = NULL;
    struct kv_values_record record;
    uint64_t begun_us = clock_monotonic_us();
    if (kv_journal_get(store->journal, NULL, load->family, key, &row) == ERR_OK)
        load->record_timing = timing_since(begun_us);
    if (row != NULL && load->kind != MISS_HEAD && kv_values_reads(store->values, load->family) &&
        kv_values_points(store->values, load->family, key, buf_slice(row), &record)) {
        begun_us = clock_monotonic_us();
        load->row = buf_ref(row);
        load->value_err =
            kv_values_follow(store->values, load->family, key, row, VALUE_WAIT, &load->value);
        load->value_timing = timing_since(begun_us);
    }
    buf_unref(row);
}

void kv_load_run(struct kv_store *store, struct kv_load *loads)
{
    if (loads->kind == MISS_RANGE) {
        load_range(store, loads);
        return;
    }
    struct value_reader reader;
    value_log_enter(kv_values_log(store->values), &reader);
    load_record(store, loads);
    value_log_leave(kv_values_log(store->values), &reader);
}

void kv_loads_free(struct kv_load *loads)
{
    while (loads != NULL) {
        struct kv_load *earlier = loads->earlier;
        buf_unref(loads->key);
        buf_unref(loads->to);
        buf_unref(loads->row);
        buf_unref(loads->value);
        mem_free(loads);
        loads = earlier;
    }
}

static const struct kv_load *find_load(const struct kv_cached *cached, bool is_range,
                                       unsigned family, struct slice key)
{
    const struct kv_load *load = cached->loads;
    while (load != NULL && ((load->kind == MISS_RANGE) != is_range || load->family != family ||
                            !slice_equal(buf_slice(load->key), key)))
        load = load->earlier;
    return load;
}

static enum err miss(struct kv_cached *cached, enum miss_kind kind, unsigned family,
                     struct slice key)
{
    cached->has_missed = true;
    cached->miss = mem_alloc(sizeof *cached->miss);
    *cached->miss = (struct kv_load){.kind = kind, .family = family, .key = buf_copy(key)};
    return ERR_NOT_READY;
}

struct kv_load *kv_cached_take_miss(struct kv_cached *cached, struct kv_load *loads)
{
    struct kv_load *load = cached->miss;
    PRE(load != NULL);
    cached->miss = NULL;
    load->earlier = loads;
    return load;
}

/* ---- the interface ---- */

static enum err get_row(struct kv_cached *cached, enum miss_kind kind, unsigned family,
                        struct slice key, struct buf **ret_row)
{
    struct kv_journal *journal = cached->store->journal;
    PRE(family < cached->store->family_count);
    if (cached->has_missed)
        return ERR_NOT_READY;
    if (!cached->records.is_trusted) {
        if (kv_journal_get_cached(journal, family, key, ret_row))
            return ERR_OK;
        if (find_load(cached, false, family, key) == NULL)
            return miss(cached, kind, family, key);
    }
    uint64_t begun_us = clock_monotonic_us();
    enum err err = kv_journal_get(journal, NULL, family, key, ret_row);
    trust_note(&cached->records, timing_since(begun_us));
    return err;
}

static enum err get_value(struct kv_cached *cached, unsigned family, struct slice key,
                          struct buf *row, struct buf **ret_value)
{
    struct kv_values *values = cached->store->values;
    const struct kv_load *load = find_load(cached, false, family, key);
    /* A record names its value by place and checksum, so the same record has the same value. */
    if (load != NULL && load->row != NULL && slice_equal(buf_slice(load->row), buf_slice(row))) {
        *ret_value = buf_ref(load->value);
        return load->value_err;
    }
    enum err err = kv_values_follow(values, family, key, row,
                                    cached->is_disk_busy ? VALUE_LOOK : VALUE_TRY, ret_value);
    if (err == ERR_UNSUPPORTED && cached->values.is_trusted) {
        uint64_t begun_us = clock_monotonic_us();
        err = kv_values_follow(values, family, key, row, VALUE_WAIT, ret_value);
        trust_note(&cached->values, timing_since(begun_us));
    }
    return err == ERR_UNSUPPORTED || err == ERR_NOT_READY ? miss(cached, MISS_VALUE, family, key)
                                                          : err;
}

static enum err cached_get(void *context, unsigned family, struct slice key, struct buf **ret_value)
{
    struct kv_cached *cached = context;
    struct kv_values *values = cached->store->values;
    if (!kv_values_reads(values, family))
        return get_row(cached, MISS_RECORD, family, key, ret_value);
    struct value_log *log = kv_values_log(values);
    struct value_reader reader;
    struct buf *row = NULL;
    value_log_enter(log, &reader);
    enum err err = get_row(cached, MISS_RECORD, family, key, &row);
    if (row != NULL)
        err = get_value(cached, family, key, row, ret_value);
    value_log_leave(log, &reader);
    buf_unref(row);
    return err;
}

static enum err cached_get_head(void *context, unsigned family, struct slice key,
                                struct buf **ret_head, struct kv_rest *ret_rest)
{
    struct kv_cached *cached = context;
    enum err err = get_row(cached, MISS_HEAD, family, key, ret_head);
    return err == ERR_OK ? kv_store_cut_to_head(cached->store, family, ret_head, ret_rest) : err;
}

/* The end of the range that is read instead: after a miss it is empty, and touches no file. */
static struct slice check_range(struct kv_cached *cached, unsigned family, struct slice *from,
                                struct slice to)
{
    if (!cached->has_missed && !cached->records.is_trusted &&
        find_load(cached, true, family, *from) == NULL &&
        !kv_rocksdb_seek_is_cached(cached->store->db, family, *from, to)) {
        (void)miss(cached, MISS_RANGE, family, *from);
        cached->miss->to = buf_copy(to);
    }
    if (!cached->has_missed)
        return to;
    *from = slice_of_text("-");
    return *from;
}

static struct kv_iterator *cached_iterate(void *context, unsigned family, struct slice from,
                                          struct slice to)
{
    struct kv_cached *cached = context;
    const struct kv kv = kv_store_interface(cached->store);
    to = check_range(cached, family, &from, to);
    return kv_iterate(&kv, family, from, to);
}

static struct kv_iterator *cached_iterate_heads(void *context, unsigned family, struct slice from,
                                                struct slice to)
{
    struct kv_cached *cached = context;
    const struct kv kv = kv_store_interface(cached->store);
    to = check_range(cached, family, &from, to);
    return kv_iterate_heads(&kv, family, from, to);
}

static bool cached_walk_log(void *context, struct kv_log_walk *walk)
{
    const struct kv kv = kv_store_interface(((struct kv_cached *)context)->store);
    return kv.ops->walk_log(kv.context, walk);
}

void kv_cached_init(struct kv_cached *cached, struct kv_store *store)
{
    PRE(store->values != NULL);
    const struct kv_ops *ops = kv_store_interface(store).ops;
    *cached = (struct kv_cached){
        .kv = {.ops = &cached->ops, .context = cached},
        .ops = {.get = cached_get,
                .get_head = cached_get_head,
                .iterate = cached_iterate,
                .iterate_keys = cached_iterate_heads,
                .iterate_heads = cached_iterate_heads,
                .iterator_next = ops->iterator_next,
                .iterator_seek = ops->iterator_seek,
                .iterator_err = ops->iterator_err,
                .iterator_pass_damaged = ops->iterator_pass_damaged,
                .iterator_corrupt_block = ops->iterator_corrupt_block,
                .iterator_rest = ops->iterator_rest,
                .walk_log = cached_walk_log,
                .iterator_free = ops->iterator_free},
        .store = store,
    };
}
