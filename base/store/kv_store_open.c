/* Opening a store: each layer gets its part of the options, and is stacked on those below it. */
#include "base/contract.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_ranges.h"
#include "base/store/kv_store_internal.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values.h"
#include "base/system/file.h"
#include "base/text.h"

enum { CACHE_BYTES_DEFAULT = 32 << 20, WAL_BYTES_DEFAULT = 128 << 20 };

static uint64_t or_default(uint64_t value, uint64_t otherwise)
{
    return value == 0 ? otherwise : value;
}

/* RocksDB would make it too, but not sync its name. */
static enum err make_directory(const char *path, char *ret_text, size_t text_size)
{
    enum err err = directory_make(path);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot make the directory %.200s: %s", path,
                    err_text(err));
    return err == ERR_IO ? ERR_DISK_LOST : err;
}

static enum kv_journal_policy policy_of(const struct kv_store_family *family)
{
    PRE(family->short_lived + family->often_replaced + family->read_soon +
            (family->external_min_bytes > 0) <=
        1);
    PRE(!family->often_replaced || !family->single_deletes);
    PRE(family->vital == NULL || family->often_replaced);
    if (family->short_lived)
        return KV_JOURNAL_SHORT_LIVED;
    if (family->often_replaced)
        return KV_JOURNAL_OFTEN_REPLACED;
    return family->read_soon ? KV_JOURNAL_READ_SOON : KV_JOURNAL_PLAIN;
}

/* The journal layer and the headroom are made first, because they decide some of RocksDB's options.
 */
static enum err open_database(struct kv_store *store, const struct kv_store_options *options,
                              char *ret_text, size_t text_size)
{
    struct kv_rocksdb_family families[KV_FAMILIES_MAX];
    struct kv_journal_options journal = {.system = options->journal_system};
    for (unsigned i = 0; i < options->family_count; i++) {
        const struct kv_store_family *family = &options->families[i];
        families[i] = (struct kv_rocksdb_family){
            .name = family->name,
            .bloom_bits = family->bloom_bits,
            .write_buffer_bytes = family->write_buffer_bytes,
            .place_key_bytes = family->place_key_bytes,
            .single_deletes = family->single_deletes,
        };
        journal.policies[i] = policy_of(family);
        journal.vital[i] = family->vital;
    }
    struct kv_rocksdb_options db = {
        .directory = options->directory,
        .families = families,
        .family_count = options->family_count,
        .create = options->create,
        .read_only = options->read_only,
        .cache_bytes = or_default(options->cache_bytes, CACHE_BYTES_DEFAULT),
        .open_files_max = options->open_files_max,
        .has_witness = options->has_witness,
    };
    store->journal = kv_journal_new(&journal, &db);
    store->headroom = kv_headroom_new(&db, or_default(options->wal_bytes_max, WAL_BYTES_DEFAULT),
                                      options->never_compacts);
    return kv_rocksdb_open(&db, &store->db, ret_text, text_size);
}

static void open_reclaim(struct kv_store *store, const struct kv_store_options *options)
{
    struct kv_reclaim_options reclaim = {.never_compacts = options->never_compacts};
    for (unsigned i = 0; i < options->family_count; i++)
        reclaim.is_reclaimed[i] = options->families[i].reclaimed;
    store->reclaim = kv_reclaim_new(&reclaim, store->db, store->headroom, store->journal);
}

static enum err open_values(struct kv_store *store, const struct kv_store_options *options,
                            char *ret_text, size_t text_size)
{
    struct kv_values_options values = {
        .segment_bytes = options->segment_bytes,
        .system = options->system,
        .read_only_log = options->read_values,
        .db = store->db,
        .headroom = store->headroom,
        .journal = store->journal,
        .reclaim = store->reclaim,
    };
    for (unsigned i = 0; i < options->family_count; i++) {
        values.external_min_bytes[i] = options->families[i].external_min_bytes;
        if (options->families[i].holds_counts) {
            values.has_counts_family = true;
            values.counts_family = i;
        }
        values.head_bytes[i] = options->families[i].head_bytes;
        values.has_heirs[i] = options->families[i].has_heirs;
    }
    return kv_values_open(&values, &store->values, ret_text, text_size);
}

static enum err open_layers(struct kv_store *store, const struct kv_store_options *options,
                            char *ret_text, size_t text_size)
{
    enum err err = open_database(store, options, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    kv_headroom_attach(store->headroom, store->db);
    err = kv_journal_open(store->journal, store->db, store->headroom, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    open_reclaim(store, options);
    bool is_for_service = !options->read_only && !options->is_clone;
    err = kv_ranges_open(store, is_for_service, ret_text, text_size);
    if (err == ERR_OK && (is_for_service || options->read_values != NULL))
        err = open_values(store, options, ret_text, text_size);
    if (err == ERR_OK && options->journal && !options->read_only)
        err = kv_journal_begin(store->journal, ret_text, text_size);
    if (err == ERR_OK && options->upgrade && store->values != NULL)
        err = kv_values_upgrade(store->values, ret_text, text_size);
    return err;
}

enum err kv_store_open(const struct kv_store_options *options, struct kv_store **ret_store,
                       char *ret_text, size_t text_size)
{
    PRE(options->family_count > 0 && options->family_count <= KV_FAMILIES_MAX);
    struct kv_store *store = mem_calloc(1, sizeof *store);
    store->family_count = options->family_count;
    store->newest = (struct kv_store_reads){.store = store, .has_values = true};
    int failed = pthread_mutex_init(&store->writing, NULL);
    PRE(failed == 0);
    enum err err =
        options->create ? make_directory(options->directory, ret_text, text_size) : ERR_OK;
    if (err == ERR_OK)
        err = open_layers(store, options, ret_text, text_size);
    if (err != ERR_OK) {
        kv_store_close(store);
        return err;
    }
    if (!options->read_only)
        kv_headroom_check(store->headroom);
    if (store->values != NULL)
        kv_values_report_lost(store->values, ret_text, text_size);
    *ret_store = store;
    return ERR_OK;
}

/* No layer writes anything when it is closed. */
void kv_store_close(struct kv_store *store)
{
    if (store == NULL)
        return;
    kv_values_close(store->values);
    kv_reclaim_free(store->reclaim);
    kv_journal_free(store->journal);
    kv_headroom_free(store->headroom);
    kv_rocksdb_close(store->db);
    (void)pthread_mutex_destroy(&store->writing);
    mem_free(store);
}
