/* Fills the store of a stopped node with the tiny objects of catena-bench, far faster than puts
 * could. For tools/bench/scale.
 *
 * It writes the records, replica checksums and counts that puts would have left, through the
 * node's codec and store. It writes in key order, so RocksDB never has to merge its files. The node
 * must be the only replica of every chain, and no chain may have taken a write. */
#include <stdio.h>
#include <stdlib.h>

#include "base/hash.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/io/families.h"
#include "placement/placement.h"
#include "tools/bench/values.h"

enum {
    VALUE_BYTES = 16,
    OBJECTS_MAX = 100000000,
    BATCH_RECORDS = 4096,
    CACHE_BYTES = 1 << 20,
    /* Gives SST files of about the size that compaction writes. The buffer holds one. */
    TABLE_RECORDS = 480000,
    WRITE_BUFFER_BYTES = 80 << 20,
    COUNTS_ID = 1,
};

struct loader {
    struct kv_store *store;
    struct values values;
    uint64_t seed;
    uint64_t bucket;
    uint32_t objects;
    size_t unflushed_records;
    uint8_t *chain_of; /* by the number of the key */
    char text[512];
};

static void require(bool holds, const char *problem)
{
    if (holds)
        return;
    (void)fprintf(stderr, "bulk_load: %s\n", problem);
    exit(1);
}

/* Also lets the store finish its background work, so that the node finds none. */
static void flush(struct loader *loader)
{
    enum err err = ERR_OK;
    for (bool has_more = true; has_more && err == ERR_OK;)
        err = kv_store_collect(loader->store, WRITE_BUFFER_BYTES, &has_more, loader->text,
                               sizeof loader->text);
    if (err == ERR_OK)
        err = kv_store_flush(loader->store, loader->text, sizeof loader->text);
    require(err == ERR_OK, loader->text);
    loader->unflushed_records = 0;
}

static void write_batch(struct loader *loader, struct kv_batch *batch)
{
    enum err err = kv_store_write(loader->store, batch, false, loader->text, sizeof loader->text);
    require(err == ERR_OK, loader->text);
    loader->unflushed_records += batch->count;
    kv_batch_free(batch);
    if (loader->unflushed_records >= TABLE_RECORDS)
        flush(loader);
}

static struct cn_state_row read_state(struct loader *loader, uint32_t chain)
{
    struct kv kv = kv_store_interface(loader->store);
    struct cn_key key = cn_key_state(chain);
    struct cn_state_row state = {0};
    struct buf *value;
    require(kv_get(&kv, CN_FAMILY_META, cn_key_slice(&key), &value) == ERR_OK && value != NULL &&
                cn_state_row_decode(buf_slice(value), &state),
            "the node lacks a chain");
    buf_unref(value);
    require(state.committed.lsn == 0, "the store is not empty");
    return state;
}

/* Returns the object's share of the replica checksum. */
static struct content_sum add_object(struct loader *loader, struct kv_batch *batch, uint32_t number,
                                     struct origin version)
{
    char name[VALUES_NAME_SIZE];
    uint8_t value[VALUE_BYTES];
    size_t length = values_name(VALUE_BYTES, number, name);
    values_make(&loader->values, number, number, value);
    struct buf *payload = buf_copy(slice_of(value, sizeof value));
    struct cn_key key =
        cn_key_object(loader->chain_of[number], loader->bucket, slice_of(name, length));
    const struct cn_row_facts facts = {version, checksum_bytes(buf_slice(payload)), VALUE_BYTES};
    cn_inline_row_put(batch, &key, &facts, payload);
    buf_unref(payload);
    return content_sum_of(loader->seed, CN_FAMILY_OBJECTS, cn_key_slice(&key), version.epoch,
                          version.lsn, facts.checksum);
}

static void load_chain(struct loader *loader, uint32_t chain)
{
    struct cn_state_row state = read_state(loader, chain);
    struct cn_sum_row sum = {.epoch = state.epoch, .counts = COUNTS_ID};
    struct kv_batch *batch = kv_batch_new();
    for (uint32_t number = 0; number < loader->objects; number++) {
        if (loader->chain_of[number] != chain)
            continue;
        sum.at = (struct origin){.epoch = state.epoch, .lsn = sum.at.lsn + 1};
        struct content_sum share = add_object(loader, batch, number, sum.at);
        content_sum_add(&sum.sum, &share);
        if (batch->count == BATCH_RECORDS) {
            write_batch(loader, batch);
            batch = kv_batch_new();
        }
    }
    const struct cn_count_row count = {.counts = COUNTS_ID,
                                       .rows = sum.sum.rows,
                                       .lsn = sum.at.lsn,
                                       .bytes = sum.sum.rows * VALUE_BYTES};
    require(count.rows > 0, "there are too few objects to give one to every chain");
    state.committed = sum.at;
    cn_state_row_put(batch, chain, &state);
    cn_sum_row_put(batch, chain, &sum);
    cn_count_row_put(batch, chain, loader->bucket, &count);
    write_batch(loader, batch);
}

static void load(struct loader *loader)
{
    struct kv kv = kv_store_interface(loader->store);
    uint32_t chains = 0;
    require(cn_disk_chains_count(&kv, &chains) == ERR_OK && chains > 0 && chains <= UINT8_MAX,
            "the node must have 1 to 255 chains");
    loader->chain_of = mem_alloc(loader->objects);
    for (uint32_t number = 0; number < loader->objects; number++) {
        char name[VALUES_NAME_SIZE];
        size_t length = values_name(VALUE_BYTES, number, name);
        loader->chain_of[number] = (uint8_t)pl_hash(loader->bucket, slice_of(name, length), chains);
    }
    for (uint32_t chain = 0; chain < chains; chain++)
        load_chain(loader, chain);
    mem_free(loader->chain_of);
}

int main(int argc, char **argv)
{
    struct loader loader = {0};
    struct uuid cluster;
    require(argc == 5 && uuid_parse(argv[2], &cluster),
            "usage: bulk_load NODE_DIRECTORY CLUSTER_UUID BUCKET_ID OBJECTS");
    uint64_t objects = strtoull(argv[4], NULL, 10);
    require(objects > 0 && objects <= OBJECTS_MAX, "OBJECTS must be 1 to 100000000");
    loader.objects = (uint32_t)objects;
    loader.seed = content_sum_seed(&cluster);
    loader.bucket = strtoull(argv[3], NULL, 10);

    struct families families;
    families_layout(argv[1], CACHE_BYTES, 0, &families);
    families.options.create = false;
    families.options.journal = true;
    families.options.upgrade = true;
    families.families[CN_FAMILY_OBJECTS].read_soon = false;
    families.families[CN_FAMILY_OBJECTS].write_buffer_bytes = WRITE_BUFFER_BYTES;
    enum err err = kv_store_open(&families.options, &loader.store, loader.text, sizeof loader.text);
    require(err == ERR_OK, loader.text);
    flush(&loader);
    values_init(&loader.values, VALUE_BYTES);
    load(&loader);
    values_release(&loader.values);
    flush(&loader);
    kv_store_close(loader.store);
    return 0;
}
