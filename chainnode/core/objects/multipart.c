#include "chainnode/core/objects/multipart.h"

#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/skip_corrupt.h"

static struct cn_key upload_key(const struct cn_chain *chain, const struct cn_multi_name *name)
{
    return cn_key_multi(chain->id, name->bucket, name->key, name->id);
}

static bool does_end(const struct cn_entry *entry)
{
    return cn_update_has(&entry->update, CN_ENDS_MULTIPART);
}

/* Every accepted part proves that the upload was open then: the newest entry tells. */
enum err cn_multi_is_open(struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_multi_name *name, bool *ret_open)
{
    const struct cn_entry *entry = cn_index_multi(core, chain, name, UINT64_MAX);
    if (entry != NULL) {
        *ret_open = !does_end(entry);
        return ERR_OK;
    }
    struct cn_key key = upload_key(chain, name);
    struct buf *value;
    enum err err = kv_get(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value);
    *ret_open = err == ERR_OK && value != NULL;
    buf_unref(value);
    return err;
}

enum err cn_multi_opened(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_multi_name *name, uint64_t limit,
                         struct origin *ret_version)
{
    const struct cn_entry *entry = cn_index_multi(core, chain, name, limit);
    for (; entry != NULL && !does_end(entry); entry = cn_index_multi_before(entry)) {
        if (entry->update.kind == WIRE_ENTRY_OPEN) {
            *ret_version = entry->update.origin;
            return ERR_OK;
        }
    }
    if (entry != NULL)
        return ERR_NOT_FOUND;
    struct cn_key key = upload_key(chain, name);
    struct buf *value = NULL;
    enum err err =
        cn_skip_corrupt(core, kv_get(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value));
    if (err != ERR_OK || value == NULL)
        return err == ERR_OK ? ERR_NOT_FOUND : err;
    struct cn_multi_row row;
    err = cn_multi_row_decode(buf_slice(value), &row) ? ERR_OK : ERR_CORRUPT;
    buf_unref(value);
    if (err == ERR_OK)
        *ret_version = row.version;
    return err;
}

enum err cn_part_state(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_multi_name *name, uint32_t number, uint64_t limit,
                       struct cn_part *ret_part)
{
    const struct cn_entry *entry = cn_index_multi(core, chain, name, limit);
    for (; entry != NULL; entry = cn_index_multi_before(entry)) {
        if (does_end(entry))
            return ERR_NOT_FOUND;
        if (entry->update.kind == WIRE_ENTRY_PART && entry->update.part.item.number == number) {
            *ret_part = cn_part_of(&entry->update);
            return ERR_OK;
        }
    }
    struct cn_key key = cn_key_part(chain->id, name->bucket, name->key, name->id, number);
    struct buf *value = NULL;
    enum err err =
        cn_skip_corrupt(core, kv_get(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value));
    if (err != ERR_OK || value == NULL)
        return err == ERR_OK ? ERR_NOT_FOUND : err;
    err = cn_part_row_decode(buf_slice(value), ret_part) ? ERR_OK : ERR_CORRUPT;
    if (err == ERR_OK)
        ret_part->part.meta = cn_arena_keep(core, ret_part->part.meta);
    buf_unref(value);
    return err;
}

static void parts_add(struct cn_parts *parts, uint32_t number, const struct cn_part *part)
{
    parts->items[number] = part;
    if (number > parts->highest)
        parts->highest = number;
}

static void parts_keep(struct cn_core *core, struct cn_parts *parts, const struct cn_part *part)
{
    struct cn_part *kept = cn_arena_alloc(core, sizeof *kept);
    *kept = *part;
    kept->part.meta = cn_arena_keep(core, part->part.meta);
    parts_add(parts, part->part.number, kept);
}

/* A scan ends at corruption. The parts behind it would outlive their upload, and their chunks. */
static enum err collect_by_key(struct cn_core *core, const struct cn_chain *chain,
                               const struct cn_multi_name *name, struct cn_parts *parts)
{
    for (uint32_t number = 1; number <= BOUND_PARTS; number++) {
        struct cn_part part;
        if (parts->items[number] != NULL)
            continue;
        enum err err = cn_part_state(core, chain, name, number, 0, &part);
        if (err == ERR_OK)
            parts_keep(core, parts, &part);
        else if (err != ERR_NOT_FOUND && err != ERR_CORRUPT)
            return err;
    }
    return ERR_OK;
}

/* The parts in rows that nothing newer in memory has replaced. */
static enum err collect_rows(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_multi_name *name, struct cn_parts *parts)
{
    struct cn_key from = cn_key_part(chain->id, name->bucket, name->key, name->id, 0);
    struct cn_key to = cn_key_part(chain->id, name->bucket, name->key, name->id, UINT32_MAX);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&rows)) {
        struct cn_part part;
        if (!cn_part_row_decode(rows.value, &part)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        if (parts->items[part.part.number] == NULL)
            parts_keep(core, parts, &part);
    }
    enum err err = kv_scan_end(&rows);
    if (err == ERR_OK || cn_skip_corrupt(core, err) != ERR_OK)
        return err;
    return collect_by_key(core, chain, name, parts);
}

enum err cn_parts_collect(struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_multi_name *name, uint64_t limit,
                          struct cn_parts **ret_parts)
{
    struct cn_parts *parts = cn_arena_alloc(core, sizeof *parts);
    memset(parts, 0, sizeof *parts);
    *ret_parts = parts;
    const struct cn_entry *entry = cn_index_multi(core, chain, name, limit);
    for (; entry != NULL; entry = cn_index_multi_before(entry)) {
        if (does_end(entry))
            return ERR_OK; /* what was before it is gone */
        if (entry->update.kind != WIRE_ENTRY_PART ||
            parts->items[entry->update.part.item.number] != NULL)
            continue;
        struct cn_part *part = cn_arena_alloc(core, sizeof *part);
        *part = cn_part_of(&entry->update);
        parts_add(parts, entry->update.part.item.number, part);
    }
    return collect_rows(core, chain, name, parts);
}

struct buf *cn_manifest_of_parts(const struct cn_parts *parts, struct slice choices, uint32_t count,
                                 uint64_t *ret_size)
{
    struct buf *manifest = buf_new((size_t)count * WIRE_PART_BYTES_MAX);
    size_t used = 0;
    *ret_size = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct wire_choice choice = wire_choice_at(choices, i);
        const struct cn_part *part = parts->items[choice.number];
        bool is_any = origin_is_none(choice.version) || PLANTED(D18_OTHER_VERSION);
        if (part == NULL || (!is_any && origin_compare(part->version, choice.version) != 0)) {
            buf_unref(manifest);
            return NULL;
        }
        used += wire_part_encode(&part->part, manifest->data + used);
        *ret_size += part->part.size;
    }
    struct buf *exact = buf_copy(slice_of(manifest->data, used));
    buf_unref(manifest);
    return exact;
}
