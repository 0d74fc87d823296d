#include "base/store/kv_store.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/kv_store_internal.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/file.h"
#include "base/text.h"

enum {
    CACHE_BYTES_DEFAULT = 32 << 20,
    RECENT_SHARE = 4,           /* of the cache */
    RECENT_BYTES_MAX = 1 << 30, /* one allocation, which the kernel must not refuse */
    WRITE_BUFFER_BYTES_DEFAULT = 16 << 20,
    WAL_BYTES_DEFAULT = 128 << 20,
    OPEN_FILES_DEFAULT = 512,
    OPEN_FILES_MIN = 20, /* of RocksDB */
    BLOCK_BYTES = 16 << 10,
    INFO_LOG_BYTES = 1 << 20,
    SYNC_CHUNK_BYTES = 1 << 20,
    JOURNAL_ARENA_BYTES = 256 << 10,
    MEMORY_FILTER_BYTES = 256 << 10,
    CHECKSUM_XXH3 = 4,    /* rocksdb::ChecksumType */
    INFO_LEVEL_FATAL = 4, /* rocksdb::InfoLogLevel */
};

enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size)
{
    if (message == NULL)
        return ERR_OK;
    enum err err = kv_rocksdb_err(message, fallback);
    if (ret_text != NULL && text_size > 0)
        text_format(ret_text, text_size, "%s", message);
    rocksdb_free(message);
    return err;
}

static uint64_t or_default(uint64_t value, uint64_t otherwise)
{
    return value == 0 ? otherwise : value;
}

/* ---- options ---- */

static void set_table_options(rocksdb_options_t *options, const struct kv_store *store,
                              const struct kv_store_family *family)
{
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(table, store->cache);
    rocksdb_block_based_options_set_block_size(table, BLOCK_BYTES);
    rocksdb_block_based_options_set_format_version(table, 5);
    rocksdb_block_based_options_set_checksum(table, CHECKSUM_XXH3);
    /* Indexes and filters count against the cache too: that is what bounds the memory. */
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks_with_high_priority(table, 1);
    rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);
    if (family->bloom_bits > 0)
        rocksdb_block_based_options_set_filter_policy(
            table, rocksdb_filterpolicy_create_bloom_full((double)family->bloom_bits));
    rocksdb_options_set_block_based_table_factory(options, table);
    rocksdb_block_based_options_destroy(table);
}

/* For what the C interface has no call for; takes the options and returns others. */
static rocksdb_options_t *with_text(rocksdb_options_t *options, const char *text)
{
    rocksdb_options_t *result = rocksdb_options_create();
    char *message = NULL;
    rocksdb_get_options_from_string(options, text, result, &message);
    PRE(message == NULL);
    rocksdb_options_destroy(options);
    return result;
}

/* RocksDB remembers the place of the last row for each beginning of keys, and searches from there.
 */
static rocksdb_options_t *with_places(rocksdb_options_t *options, unsigned key_bytes)
{
    char text[80];
    return with_text(options,
                     text_format(text, sizeof text,
                                 "memtable_insert_with_hint_prefix_extractor=fixed:%u", key_bytes));
}

/* Most updates ask first for a row that is not there. With a filter RocksDB says so without a
 * search in its memory. It takes the filter's size as a share of the buffer's, which a journal
 * makes huge: the share is made for that, and without a journal the filter is next to nothing. */
static rocksdb_options_t *with_memory_filter(rocksdb_options_t *options)
{
    rocksdb_options_set_memtable_prefix_bloom_size_ratio(
        options, (double)MEMORY_FILTER_BYTES / (double)KV_JOURNAL_BUFFER_BYTES);
    return with_text(options, "memtable_whole_key_filtering=true");
}

static rocksdb_options_t *family_options(const struct kv_store *store,
                                         const struct kv_store_family *family)
{
    rocksdb_options_t *options = rocksdb_options_create();
    set_table_options(options, store, family);
    rocksdb_options_set_write_buffer_size(
        options, store->journal_family_is_there
                     ? KV_JOURNAL_BUFFER_BYTES
                     : or_default(family->write_buffer_bytes, WRITE_BUFFER_BYTES_DEFAULT));
    if (store->journal_family_is_there)
        rocksdb_options_set_arena_block_size(options, JOURNAL_ARENA_BYTES);
    rocksdb_options_set_max_write_buffer_number(options, 2);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 1);
    kv_headroom_set_options(store->headroom, options);
    rocksdb_options_set_compression(options, family->compress ? rocksdb_lz4_compression
                                                              : rocksdb_no_compression);
    if (family->bloom_bits > 0)
        options = with_memory_filter(options);
    return family->place_key_bytes == 0 ? options : with_places(options, family->place_key_bytes);
}

/* After an error that it thinks is passing, RocksDB writes again by itself, from a thread of its
 * own: we never do. (For a full disk it cannot be turned off: then it waits for room and writes out
 * what it holds, so a process that was refused a write leaves at once.) */
static rocksdb_options_t *never_resumed(rocksdb_options_t *options)
{
    return with_text(options, "max_bgerror_resume_count=0;avoid_flush_during_shutdown=true");
}

/* Table readers keep their files open. The rest of the process needs descriptors too, and RocksDB
 * itself for what it writes: when a flush finds none it gives the database up for good. */
static int open_files_max(const struct kv_store_options *given)
{
    int wanted = given->open_files_max == 0 ? OPEN_FILES_DEFAULT : given->open_files_max;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur / 4 >= (rlim_t)wanted)
        return wanted;
    int share = (int)(limit.rlim_cur / 4);
    return share < OPEN_FILES_MIN ? OPEN_FILES_MIN : share;
}

static rocksdb_options_t *database_options(const struct kv_store_options *given)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, given->create);
    rocksdb_options_set_create_missing_column_families(options, 1);
    rocksdb_options_set_paranoid_checks(options, 1);
    rocksdb_options_set_max_open_files(options, open_files_max(given));
    rocksdb_options_set_max_background_jobs(options, 2);
    rocksdb_options_set_bytes_per_sync(options, SYNC_CHUNK_BYTES);
    /* A log torn by a power cut ends the replay at its last whole record: every synced write lies
     * before it. */
    rocksdb_options_set_wal_recovery_mode(options, rocksdb_point_in_time_recovery);
    /* Its own log is a file on the same disk, and a line of it that cannot be written makes the
     * next one abort the process (7.8 with assertions, as packaged). Errors are returned to us
     * anyway. */
    rocksdb_options_set_info_log_level(options, INFO_LEVEL_FATAL);
    rocksdb_options_set_max_log_file_size(options, INFO_LOG_BYTES);
    rocksdb_options_set_keep_log_file_num(options, 2);
    rocksdb_options_set_stats_dump_period_sec(options, 0);
    rocksdb_options_set_stats_persist_period_sec(options, 0);
    return never_resumed(options);
}

/* ---- open, close ---- */

/* RocksDB would make it too, but not sync its name. */
static enum err make_directory(const char *path, char *ret_text, size_t text_size)
{
    enum err err = directory_make(path);
    if (err != ERR_OK && ret_text != NULL)
        text_format(ret_text, text_size, "cannot make the directory %.200s: %s", path,
                    err_text(err));
    return err == ERR_IO ? ERR_DISK_LOST : err;
}

static enum err open_database(struct kv_store *store, const struct kv_store_options *given,
                              char *ret_text, size_t text_size)
{
    const struct kv_store_family plain = {.name = "default", .write_buffer_bytes = 1 << 20};
    const struct kv_store_family journal = {.name = KV_JOURNAL_FAMILY};
    const char *names[KV_FAMILIES_MAX + 2];
    rocksdb_options_t *options[KV_FAMILIES_MAX + 2];
    rocksdb_column_family_handle_t *handles[KV_FAMILIES_MAX + 2];
    unsigned count = given->family_count + (store->journal_family_is_there ? 2 : 1);
    for (unsigned i = 0; i < count; i++) {
        const struct kv_store_family *family = i == 0                    ? &plain
                                               : i > given->family_count ? &journal
                                                                         : &given->families[i - 1];
        names[i] = family->name;
        options[i] = family_options(store, family);
        if (given->is_clone) /* RocksDB would seek past many old versions of a key */
            rocksdb_options_set_max_sequential_skip_in_iterations(options[i], UINT64_MAX / 2);
    }
    rocksdb_options_t *database = database_options(given);
    kv_headroom_set_database_options(store->headroom, database,
                                     or_default(given->wal_bytes_max, WAL_BYTES_DEFAULT));
    char *message = NULL;
    if (given->read_only)
        store->db = rocksdb_open_for_read_only_column_families(
            database, given->directory, (int)count, names,
            (const rocksdb_options_t *const *)options, handles, 0, &message);
    else
        store->db = rocksdb_open_column_families(database, given->directory, (int)count, names,
                                                 (const rocksdb_options_t *const *)options, handles,
                                                 &message);
    rocksdb_options_destroy(database);
    for (unsigned i = 0; i < count; i++)
        rocksdb_options_destroy(options[i]);
    if (message != NULL)
        return kv_rocksdb_take_err(message, kv_rocksdb_err_of_opening(message), ret_text,
                                   text_size);
    store->default_family = handles[0];
    for (unsigned i = 1; i <= given->family_count; i++) {
        store->families[i - 1] = handles[i];
        store->family_ids[i - 1] = rocksdb_column_family_handle_get_id(handles[i]);
    }
    if (store->journal_family_is_there)
        store->journal_family = handles[count - 1];
    return ERR_OK;
}

/* Opening tells what is wrong with a store that cannot say. */
static bool lists_journal(const char *directory)
{
    rocksdb_options_t *options = rocksdb_options_create();
    char *message = NULL;
    size_t count = 0;
    char **names = rocksdb_list_column_families(options, directory, &count, &message);
    bool is_listed = false;
    for (size_t i = 0; message == NULL && i < count; i++)
        is_listed = is_listed || strcmp(names[i], KV_JOURNAL_FAMILY) == 0;
    rocksdb_list_column_families_destroy(names, count); /* after an error too: none */
    rocksdb_free(message);
    rocksdb_options_destroy(options);
    return is_listed;
}

static char *copy_text(const char *text)
{
    size_t length = strlen(text) + 1;
    return memcpy(mem_alloc(length), text, length);
}

static void note_families(struct kv_store *store, const struct kv_store_options *options)
{
    store->family_count = options->family_count;
    for (unsigned i = 0; i < options->family_count; i++) {
        const struct kv_store_family *family = &options->families[i];
        PRE(!family->short_lived || family->external_min_bytes == 0);
        PRE(!family->often_replaced ||
            (!family->short_lived && !family->single_deletes && family->external_min_bytes == 0));
        PRE(!family->read_soon ||
            (!family->short_lived && !family->often_replaced && family->external_min_bytes == 0));
        store->family_names[i] = copy_text(family->name);
        store->is_reclaimed[i] = family->reclaimed;
        store->is_read_soon[i] = family->read_soon;
        store->is_often_replaced[i] = family->often_replaced;
        store->has_single_deletes[i] = family->single_deletes;
        store->is_short_lived[i] = family->short_lived;
        store->table_bytes_max +=
            or_default(family->write_buffer_bytes, WRITE_BUFFER_BYTES_DEFAULT);
    }
}

static void make_caches(struct kv_store *store, const struct kv_store_options *options)
{
    uint64_t bytes = or_default(options->cache_bytes, CACHE_BYTES_DEFAULT);
    uint64_t recent_bytes = 0;
    for (unsigned i = 0; i < store->family_count && !options->read_only; i++)
        if (store->is_read_soon[i])
            recent_bytes = bytes / RECENT_SHARE;
    if (recent_bytes > RECENT_BYTES_MAX)
        recent_bytes = RECENT_BYTES_MAX;
    if (recent_bytes > 0)
        store->recent = kv_recent_new(recent_bytes);
    store->cache_bytes = bytes - recent_bytes;
    store->cache = rocksdb_cache_create_lru(store->cache_bytes);
}

/* RocksDB has no read option that bypasses the cache. */
void kv_store_drop_cache(struct kv_store *store)
{
    rocksdb_cache_set_capacity(store->cache, 0);
    rocksdb_cache_set_capacity(store->cache, store->cache_bytes);
}

enum err kv_store_open(const struct kv_store_options *options, struct kv_store **ret_store,
                       char *ret_text, size_t text_size)
{
    PRE(options->family_count > 0 && options->family_count <= KV_FAMILIES_MAX);
    struct kv_store *store = mem_calloc(1, sizeof *store);
    store->witness_fd = -1;
    note_families(store, options);
    store->directory = copy_text(options->directory);
    store->journal_system = options->journal_system;
    store->journal_family_is_there = lists_journal(options->directory);
    make_caches(store, options);
    store->read_options = rocksdb_readoptions_create();
    store->synced = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(store->synced, 1);
    store->unsynced = rocksdb_writeoptions_create();
    store->unlogged = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(store->unlogged, 1);
    store->batch = rocksdb_writebatch_create();
    enum err err =
        options->create ? make_directory(options->directory, ret_text, text_size) : ERR_OK;
    store->headroom = kv_headroom_new(options->directory, options->never_compacts);
    store->never_compacts = options->never_compacts;
    store->reclaim = kv_reclaim_new();
    if (err == ERR_OK)
        err = kv_files_check(store, ret_text, text_size);
    if (err == ERR_OK)
        err = open_database(store, options, ret_text, text_size);
    if (err == ERR_OK && options->has_witness && !options->read_only)
        err = kv_witness_open(store, ret_text, text_size);
    if (err == ERR_OK && store->journal_family_is_there)
        err = kv_journal_open(store, options->read_only, ret_text, text_size);
    if (err == ERR_OK)
        err = kv_ranges_open(store, options, ret_text, text_size);
    if (err == ERR_OK && !options->read_only && !options->is_clone)
        err = kv_values_open(store, options, ret_text, text_size);
    if (err == ERR_OK && options->journal && !options->read_only)
        err = kv_store_begin_journal(store, ret_text, text_size);
    if (err != ERR_OK) {
        kv_store_close(store);
        return err;
    }
    if (!options->read_only)
        kv_headroom_check(store);
    if (store->values != NULL)
        value_log_tell_lost(store->values->log, ret_text, text_size);
    *ret_store = store;
    return ERR_OK;
}

void kv_store_close(struct kv_store *store)
{
    if (store == NULL)
        return;
    if (store->db != NULL) {
        for (unsigned i = 0; i < store->family_count; i++)
            rocksdb_column_family_handle_destroy(store->families[i]);
        rocksdb_column_family_handle_destroy(store->default_family);
        if (store->journal_family != NULL)
            rocksdb_column_family_handle_destroy(store->journal_family);
        rocksdb_cancel_all_background_work(store->db, 1);
        rocksdb_close(store->db);
    }
    kv_values_close(store->values);
    kv_journal_close(store);
    kv_witness_close(store);
    rocksdb_writebatch_destroy(store->batch);
    rocksdb_readoptions_destroy(store->read_options);
    rocksdb_writeoptions_destroy(store->synced);
    rocksdb_writeoptions_destroy(store->unsynced);
    rocksdb_writeoptions_destroy(store->unlogged);
    rocksdb_cache_destroy(store->cache);
    kv_recent_free(store->recent);
    kv_headroom_free(store->headroom);
    kv_reclaim_free(store->reclaim);
    for (unsigned i = 0; i < store->family_count; i++)
        mem_free(store->family_names[i]);
    mem_free(store->directory);
    mem_free(store);
}

struct kv kv_store_interface(struct kv_store *store)
{
    return (struct kv){.ops = &kv_store_ops, .context = store};
}
