#include "base/store/recover/kv_mend_tables.h"

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/recover/kv_levels.h"
#include "base/store/recover/kv_sst.h"

/* ---- families ---- */

/* family_count: it is none of the caller's. */
static unsigned family_named(const struct kv_assembly *assembly, const char *name)
{
    unsigned family = 0;
    while (family < assembly->options.family_count &&
           strcmp(assembly->options.families[family].name, name) != 0)
        family++;
    return family;
}

/* RocksDB has numbered them in the order in which they were made. */
static void need_family(struct kv_manifest *manifest, const char *name)
{
    uint32_t id = 0;
    while (kv_manifest_family(manifest, id) != NULL)
        id++;
    if (kv_manifest_family_named(manifest, name) == NULL)
        kv_manifest_add_family(manifest, id, slice_of_text(name));
}

static enum err complete_families(struct kv_assembly *assembly)
{
    struct kv_manifest *manifest = &assembly->manifest;
    for (unsigned i = 1; i < manifest->family_count; i++) {
        const char *name = manifest->families[i].name;
        if (family_named(assembly, name) == assembly->options.family_count &&
            strcmp(name, KV_JOURNAL_MARKER) != 0 && strcmp(name, KV_ROCKSDB_UPGRADE_MARKER) != 0)
            return ERR_NOT_OURS;
    }
    for (unsigned i = 0; i < assembly->options.family_count; i++)
        need_family(manifest, assembly->options.families[i].name);
    if (assembly->has_journal)
        need_family(manifest, KV_JOURNAL_MARKER);
    return ERR_OK;
}

/* ---- one file ---- */

/* A journal has the short-lived records, and no read sees those of the SST files. */
static void add_losses(struct kv_assembly *assembly, const struct kv_sst *sst)
{
    unsigned family = family_named(assembly, sst->family_name);
    if (family == assembly->options.family_count ||
        (assembly->has_journal && assembly->options.families[family].short_lived))
        return;
    for (size_t i = 0; i < sst->part_count; i++) {
        if (!sst->parts[i].is_hole)
            continue;
        struct kv_lost_range range = {.family = family, .is_blind = !sst->is_frame_intact};
        kv_sst_hole_range(sst, i, &range.from, &range.to);
        kv_losses_add(&assembly->losses, range);
    }
}

static enum err write_table(struct kv_assembly *assembly, const struct kv_sst *sst, bool for_view,
                            struct kv_listed_table *table)
{
    char name[KV_NAME_BYTES];
    struct text file;
    text_init(&file);
    kv_sst_write(sst, for_view, &file);
    table->number = assembly->manifest.next_number++;
    table->bytes = file.length;
    enum err err = kv_file_write(for_view ? assembly->view_directory : assembly->directory,
                                 kv_table_name(table->number, name), kv_output_slice(&file));
    text_release(&file);
    return err;
}

/* The view keeps the file itself if it can, for the sake of its filter. */
static enum err mend_table(struct kv_assembly *assembly, const struct kv_sst *sst, const char *name,
                           struct kv_listed_table *table, struct kv_listed_table *in_view)
{
    enum err err = ERR_OK;
    add_losses(assembly, sst);
    table->is_deleted = sst->entry_count + sst->tombstone_count == 0;
    if (!table->is_deleted)
        err = write_table(assembly, sst, false, table);
    if (sst->hole_count == 0)
        *in_view = *table;
    if (err != ERR_OK || sst->hole_count == 0)
        return err;
    err = kv_directory_make(assembly->view_directory);
    if (err != ERR_OK)
        return err;
    return sst->is_frame_intact ? kv_file_share(assembly->source.directory, name,
                                                assembly->view_directory, KV_LINK_SYMBOLIC)
                                : write_table(assembly, sst, true, in_view);
}

static struct kv_listed_table *add_table(struct kv_mended_tables *tables, const struct kv_sst *sst,
                                         uint64_t number)
{
    size_t bytes = (tables->count + 1) * sizeof *tables->items;
    tables->items = mem_realloc(tables->items, bytes);
    tables->view_items = mem_realloc(tables->view_items, bytes);
    struct kv_listed_table *table = &tables->items[tables->count];
    *table = sst->listed;
    table->number = number;
    table->bytes = sst->file.length;
    (void)buf_ref(table->smallest);
    (void)buf_ref(table->largest);
    tables->view_items[tables->count++] = *table;
    return table;
}

/* A file of no known family is of no use. Mostly it is one that a crash has left unfinished. */
static enum err take_table(struct kv_assembly *assembly, uint64_t number,
                           struct kv_mended_tables *tables)
{
    char name[KV_NAME_BYTES];
    struct kv_manifest *manifest = &assembly->manifest;
    const struct kv_listed_table *listed = map_get(&manifest->tables, number);
    struct kv_file file;
    struct kv_sst sst;
    enum err err = kv_source_read(&assembly->source, kv_table_name(number, name), &file);
    kv_sst_parse(buf_slice(file.bytes), listed, &sst);
    if (sst.family_name[0] != '\0')
        kv_manifest_add_family(manifest, sst.listed.family_id, slice_of_text(sst.family_name));
    const struct kv_listed_family *family = listed != NULL || sst.family_name[0] != '\0'
                                                ? kv_manifest_family(manifest, sst.listed.family_id)
                                                : NULL;
    bool is_intact = sst.is_frame_intact && sst.hole_count == 0 && !file.has_bad_blocks;
    if (!is_intact)
        kv_assembly_note(assembly, name, file.is_missing ? "is missing" : "is corrupt");
    if (err == ERR_OK && family != NULL) {
        memcpy(sst.family_name, family->name, sizeof sst.family_name);
        assembly->has_settings = assembly->has_settings || family->id == 0;
        if (sst.listed.largest_sequence > manifest->last_sequence)
            manifest->last_sequence = sst.listed.largest_sequence;
        struct kv_listed_table *table = add_table(tables, &sst, number);
        err = is_intact
                  ? kv_file_share(assembly->source.directory, name, assembly->directory,
                                  assembly->link)
                  : mend_table(assembly, &sst, name, table, &tables->view_items[tables->count - 1]);
    }
    kv_sst_release(&sst);
    buf_unref(file.bytes);
    return err;
}

/* ---- all of them ---- */

static enum err take_listed(struct kv_assembly *assembly, struct kv_mended_tables *tables)
{
    size_t cursor = 0;
    enum err err = ERR_OK;
    for (const struct kv_listed_table *table;
         err == ERR_OK && (table = map_next(&assembly->manifest.tables, &cursor, NULL)) != NULL;)
        err = table->is_deleted ? ERR_OK : take_table(assembly, table->number, tables);
    return err;
}

static enum err take_present(struct kv_assembly *assembly, struct kv_mended_tables *tables)
{
    const struct kv_numbers *present = &assembly->source.tables;
    enum err err = ERR_OK;
    for (size_t i = 0; i < present->count && err == ERR_OK; i++) {
        const struct kv_listed_table *listed =
            map_get(&assembly->manifest.tables, present->items[i]);
        if (listed == NULL || !listed->is_deleted)
            err = take_table(assembly, present->items[i], tables);
    }
    if (err == ERR_OK)
        err = kv_levels_assign(assembly->directory, tables->items, tables->count);
    for (size_t i = 0; i < tables->count; i++) {
        const struct kv_listed_table *table = &tables->items[i];
        tables->view_items[i].level = table->level;
        tables->view_items[i].smallest_sequence = table->smallest_sequence;
        tables->view_items[i].largest_sequence = table->largest_sequence;
        if (table->largest_sequence > assembly->manifest.last_sequence)
            assembly->manifest.last_sequence = table->largest_sequence;
    }
    return err;
}

enum err kv_mend_tables(struct kv_assembly *assembly, struct kv_mended_tables *ret_tables)
{
    *ret_tables = (struct kv_mended_tables){0};
    enum err err = assembly->losses.is_guess ? take_present(assembly, ret_tables)
                                             : take_listed(assembly, ret_tables);
    return err == ERR_OK ? complete_families(assembly) : err;
}

void kv_mended_tables_release(struct kv_mended_tables *tables)
{
    for (size_t i = 0; i < tables->count; i++) {
        buf_unref(tables->items[i].smallest);
        buf_unref(tables->items[i].largest);
    }
    mem_free(tables->items);
    mem_free(tables->view_items);
}
