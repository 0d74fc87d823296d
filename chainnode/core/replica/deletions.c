#include "chainnode/core/replica/deletions.h"

#include "chainnode/core/format/stored_deletion.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/map.h"
#include "wire/generation.h"

/* ---- a new map ---- */

void cn_deletions_load(struct cn_core *core)
{
    CN_DELETIONS(core)->first_ids = cn_stored_first_ids(&core->kv);
}

static void forget_below(struct cn_deletions *all, uint64_t version)
{
    for (unsigned kind = 0; kind < WIRE_DELETION_KINDS; kind++) {
        struct map before = all->by_id[kind];
        map_init(&all->by_id[kind]);
        size_t cursor = 0;
        for (struct wire_deletion *record; (record = map_next(&before, &cursor, NULL)) != NULL;) {
            if (record->version < version)
                mem_free(record);
            else
                (void)map_put(&all->by_id[kind], record->id, record);
        }
        map_release(&before);
    }
}

void cn_deletions_free(struct cn_core *core)
{
    forget_below(CN_DELETIONS(core), UINT64_MAX);
}

static void forget_stored(struct cn_core *core, uint64_t version)
{
    forget_below(CN_DELETIONS(core), version);
    cn_stored_deletions_delete(cn_stored_map_batch(core), version);
}

static void install_page(struct cn_core *core, const struct wire_config *page)
{
    for (uint32_t i = 0; i < page->deletions_count; i++) {
        if (page->deletions[i].kind >= WIRE_DELETION_KINDS ||
            page->deletions[i].version == UINT64_MAX)
            continue;
        struct wire_deletion *record = mem_alloc(sizeof *record);
        *record = page->deletions[i];
        mem_free(map_put(&CN_DELETIONS(core)->by_id[record->kind], record->id, record));
        cn_stored_deletion_put(cn_stored_map_batch(core), record);
        CN_CATALOG(core)->deletions += record->kind == WIRE_DELETED_SNAPSHOT;
        if (record->kind == WIRE_DELETED_BUCKET)
            core->next_uploads_us = core->now_us;
    }
}

void cn_deletions_install(struct cn_core *core, const struct wire_config *last)
{
    struct cn_deletions *all = CN_DELETIONS(core);
    /* They never rise: masters that have lost their state must not make absence count again. */
    if (last->first_ids.index != 0 &&
        (all->first_ids.index == 0 || last->first_ids.index < all->first_ids.index)) {
        all->first_ids = last->first_ids;
        cn_stored_first_ids_put(cn_stored_map_batch(core), all->first_ids);
    }
    if (all->first_ids.index == 0)
        return;
    if (last->from_version == 0)
        forget_stored(core, UINT64_MAX);
    for (uint32_t i = 0; i < core->pages_count; i++)
        install_page(core, &core->pages[i].u.config);
    install_page(core, last);
    if (last->deletions_floor > all->floor && last->deletions_floor < last->version)
        forget_stored(core, last->deletions_floor + 1);
    all->floor = last->deletions_floor;
}

/* ---- questions ---- */

bool cn_map_covers(const struct cn_core *core, uint64_t id)
{
    const struct cn_catalog *catalog = CN_CATALOG(core);
    return id <= core->map_version &&
           (!wire_is_in_gap(catalog->gaps, catalog->gaps_count, core->map_version, id) ||
            PLANTED(R91_UNKNOWN_IS_DELETED));
}

bool cn_is_deleted(const struct cn_core *core, enum wire_deletion_kind kind, uint64_t id)
{
    PRE(kind != WIRE_DELETED_HISTORY);
    const struct cn_deletions *all = CN_DELETIONS(core);
    if (map_get(&all->by_id[kind], id) != NULL)
        return true;
    uint64_t first = kind == WIRE_DELETED_BUCKET ? all->first_ids.bucket : all->first_ids.index;
    if (first != 0 && id >= first && !PLANTED(R149_ABSENT_IS_DELETED))
        return false;
    return kind == WIRE_DELETED_BUCKET || cn_map_covers(core, id) ||
           (kind == WIRE_DELETED_GROUP && PLANTED(R114_UNKNOWN_IS_RETIRED));
}

bool cn_bucket_is_deleted(const struct cn_core *core, uint64_t bucket)
{
    return cn_bucket(core, bucket) == NULL && cn_is_deleted(core, WIRE_DELETED_BUCKET, bucket);
}

bool cn_history_is_discarded(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_row *row = &chain->row;
    const struct wire_deletion *record =
        map_get(&CN_DELETIONS(core)->by_id[WIRE_DELETED_HISTORY], chain->id);
    return record != NULL && row->restarts_count > 0 &&
           (record->epoch >= row->restarts[row->restarts_count - 1].epoch ||
            PLANTED(R151_ORDER_COVERS_LATER));
}
