/* The order: the parts, each SST file, then the rewrite of the damaged ones. */
#include "base/store/check/kv_check.h"

#include <limits.h>
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/check/kv_check_parts.h"
#include "base/store/check/kv_check_table.h"
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/rocksdb/kv_rocksdb_cursor.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_headroom.h"
#include "base/text.h"

/* The first compaction may only move a file to another level. */
enum { COMPACTIONS_MAX = 3 };

_Static_assert(KV_FAMILIES_MAX < 32, "a bit for each family, and one for the settings");

enum state {
    STATE_UNVERIFIED,
    STATE_INTACT, /* or no longer needed */
    STATE_REWRITTEN,
    STATE_DAMAGED,
    STATE_UNREADABLE, /* a damaged SST file whose records the process cannot read either */
};

struct item {
    enum state state;
    enum err found;   /* by the verification */
    enum err refusal; /* why it was not rewritten */
};

struct kv_check {
    struct kv_store *store;
    struct item parts[KV_CHECK_PARTS];
    struct kv_tables tables;
    struct item *items; /* one for each of `tables`; NULL until they are listed */
    size_t next_part;
    size_t next_table;
    struct kv_check_table *table; /* the check of that one, once it has begun */
    bool is_done;
};

struct kv_check *kv_check_new(struct kv_store *store)
{
    struct kv_check *check = mem_calloc(1, sizeof *check);
    check->store = store;
    return check;
}

void kv_check_free(struct kv_check *check)
{
    if (check == NULL)
        return;
    kv_check_table_free(check->table);
    if (check->items != NULL)
        kv_tables_release(&check->tables);
    mem_free(check->items);
    mem_free(check);
}

bool kv_check_is_done(const struct kv_check *check)
{
    return check->is_done;
}

static struct item item_of(enum err found)
{
    bool is_damaged = found == ERR_CORRUPT || found == ERR_NOT_FOUND;
    return (struct item){.state = found == ERR_OK ? STATE_INTACT
                                  : is_damaged    ? STATE_DAMAGED
                                                  : STATE_UNVERIFIED,
                         .found = found};
}

/* ---- verifying ---- */

static void check_part(struct kv_store *store, const struct kv_check_part *part, struct item *item,
                       uint64_t *bytes)
{
    if (item->state == STATE_INTACT)
        return;
    struct item now = item_of(part->verify(store, bytes));
    if (now.state != STATE_UNVERIFIED || item->state != STATE_DAMAGED)
        *item = now;
    if (now.state != STATE_DAMAGED)
        return;
    item->refusal = part->rewrite(store);
    if (item->refusal == ERR_OK)
        item->refusal = part->verify(store, bytes);
    if (item->refusal == ERR_OK)
        item->state = STATE_REWRITTEN;
}

static bool is_live(struct kv_store *store, const struct kv_table *table)
{
    struct kv_tables live;
    kv_tables_list(store->db, &live);
    bool is_listed = false;
    for (size_t i = 0; i < live.count; i++)
        is_listed = is_listed || strcmp(live.items[i].name, table->name) == 0;
    kv_tables_release(&live);
    return is_listed;
}

static void verify_table(struct kv_check *check, size_t bytes_max, uint64_t *bytes)
{
    const struct kv_table *table = &check->tables.items[check->next_table];
    struct item *item = &check->items[check->next_table];
    if (item->state == STATE_UNVERIFIED) {
        char path[PATH_MAX];
        bool is_done = false;
        text_format(path, sizeof path, "%s%s", kv_rocksdb_directory(check->store->db), table->name);
        if (check->table == NULL)
            check->table = kv_check_table_new(path, table->bytes);
        enum err err = kv_check_table_step(check->table, bytes_max, bytes, &is_done);
        if (err == ERR_OK && !is_done)
            return;
        kv_check_table_free(check->table);
        check->table = NULL;
        *item = item_of(err);
    }
    if (item->state != STATE_INTACT && !is_live(check->store, table))
        item->state = STATE_INTACT;
    check->next_table++;
}

/* ---- rewriting SST files ---- */

/* Reads the file's key range as a compaction would: through the open reader and the caches. */
static enum err read_range(struct kv_store *store, const struct kv_table *table)
{
    struct kv_rocksdb_cursor cursor;
    struct buf *end = kv_table_end(table);
    kv_rocksdb_cursor_open(&cursor, store->db, NULL, table->family, buf_slice(end), false);
    kv_rocksdb_cursor_seek(&cursor, table->first);
    while (kv_rocksdb_cursor_has_record(&cursor))
        kv_rocksdb_cursor_next(&cursor);
    enum err err = kv_rocksdb_cursor_err(&cursor, ERR_IO, NULL, 0);
    kv_rocksdb_cursor_close(&cursor);
    buf_unref(end);
    return err;
}

static bool claim_space(struct kv_store *store, const struct kv_table *table)
{
    /* The settings are a few small records. */
    return table->family == store->family_count
               ? kv_headroom_claim(store->headroom, 2 * table->bytes)
               : kv_headroom_claim(store->headroom,
                                   kv_headroom_compaction_bytes(store->headroom, table->family));
}

static uint32_t unreadable_families(const struct kv_check *check)
{
    uint32_t families = 0;
    for (size_t i = 0; i < check->tables.count; i++)
        if (check->items[i].state == STATE_UNREADABLE)
            families |= UINT32_C(1) << check->tables.items[i].family;
    return families;
}

static enum err compact(struct kv_store *store, const struct kv_table *table)
{
    for (unsigned i = 0; is_live(store, table); i++) {
        if (i == COMPACTIONS_MAX)
            return ERR_BUSY;
        if (!claim_space(store, table))
            return ERR_NO_SPACE;
        kv_journal_compact(store->journal, table->family, table->first, table->last,
                           KV_ROCKSDB_COMPACT_CONCURRENTLY);
    }
    return ERR_OK;
}

/* After a compaction has met a corrupt block, RocksDB takes no more writes. So none is begun in a
 * family until all its files are known to be readable. Returns why one is not. */
static enum err obstacle_in(const struct kv_check *check, unsigned family)
{
    if ((unreadable_families(check) >> family & 1) != 0)
        return ERR_CORRUPT;
    for (size_t i = 0; i < check->tables.count; i++) {
        const struct item *item = &check->items[i];
        if (check->tables.items[i].family != family)
            continue;
        if (item->state == STATE_UNVERIFIED)
            return ERR_NOT_READY;
        if (item->state == STATE_DAMAGED && item->refusal != ERR_OK)
            return item->refusal;
    }
    return ERR_OK;
}

static void rewrite_tables(struct kv_check *check)
{
    const struct kv_table *tables = check->tables.items;
    kv_headroom_check(check->store->headroom);
    for (size_t i = 0; i < check->tables.count; i++) {
        struct item *item = &check->items[i];
        if (item->state != STATE_DAMAGED)
            continue;
        item->refusal = read_range(check->store, &tables[i]);
        if (item->refusal == ERR_CORRUPT)
            item->state = STATE_UNREADABLE;
    }
    enum err obstacles[KV_FAMILIES_MAX + 1];
    for (unsigned family = 0; family < ARRAY_COUNT(obstacles); family++)
        obstacles[family] = obstacle_in(check, family);
    for (size_t i = 0; i < check->tables.count; i++) {
        struct item *item = &check->items[i];
        if (item->state != STATE_DAMAGED || item->refusal != ERR_OK)
            continue;
        item->refusal = obstacles[tables[i].family];
        if (item->refusal == ERR_OK)
            item->refusal = compact(check->store, &tables[i]);
        if (item->refusal == ERR_OK)
            item->state = STATE_REWRITTEN;
        else if (item->refusal == ERR_CORRUPT)
            item->state = STATE_UNREADABLE;
    }
}

uint64_t kv_check_step(struct kv_check *check, size_t bytes_max)
{
    PRE(!check->is_done);
    uint64_t bytes = 0;
    if (check->next_part < KV_CHECK_PARTS) {
        size_t i = check->next_part++;
        check_part(check->store, &kv_check_parts[i], &check->parts[i], &bytes);
    } else if (check->items == NULL) {
        kv_tables_list(check->store->db, &check->tables);
        check->items = mem_calloc(check->tables.count + 1, sizeof *check->items);
    } else if (check->next_table < check->tables.count) {
        verify_table(check, bytes_max, &bytes);
    } else {
        rewrite_tables(check);
        check->is_done = true;
    }
    return bytes;
}

/* ---- the result ---- */

static void add_item(struct kv_check_result *result, const char *name, const struct item *item)
{
    if (item->state == STATE_INTACT)
        return;
    struct kv_check_files *files = item->state == STATE_UNVERIFIED  ? &result->unverified
                                   : item->state == STATE_REWRITTEN ? &result->rewritten
                                                                    : &result->damaged;
    const char *what = item->found == ERR_NOT_FOUND ? "missing" : "corrupt";
    if (files->count++ > 0)
        return;
    if (item->state == STATE_UNVERIFIED)
        text_format(files->text, sizeof files->text, "%s: %s", name, err_text(item->found));
    else if (item->state == STATE_DAMAGED)
        text_format(files->text, sizeof files->text, "%s is %s and cannot be rewritten: %s", name,
                    what, err_text(item->refusal));
    else
        text_format(files->text, sizeof files->text, "%s %s %s", name,
                    item->state == STATE_REWRITTEN ? "was" : "is", what);
}

struct kv_check_result kv_check_result(const struct kv_check *check)
{
    PRE(check->is_done);
    struct kv_check_result result = {.unreadable_families = unreadable_families(check)};
    for (size_t i = 0; i < KV_CHECK_PARTS; i++)
        add_item(&result, kv_check_parts[i].name, &check->parts[i]);
    for (size_t i = 0; i < check->tables.count; i++) {
        char name[KV_CHECK_TEXT_BYTES];
        text_format(name, sizeof name, "the SST file %s", check->tables.items[i].name + 1);
        add_item(&result, name, &check->items[i]);
    }
    return result;
}

void kv_check_again(struct kv_check *check)
{
    PRE(check->is_done);
    for (size_t i = 0; i < KV_CHECK_PARTS + check->tables.count; i++) {
        struct item *item =
            i < KV_CHECK_PARTS ? &check->parts[i] : &check->items[i - KV_CHECK_PARTS];
        if (item->state == STATE_REWRITTEN)
            item->state = STATE_INTACT;
    }
    check->next_part = 0;
    check->next_table = 0;
    check->is_done = false;
}
