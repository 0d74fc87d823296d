#include "tools/catena/import/import_cursor.h"

#include "tools/catena/import/import_origin.h"

static enum catena_status fetch(struct import_cursor *cursor)
{
    const struct import_bucket *bucket = cursor->worker->bucket;
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    struct catena_versions next = {0};
    options.prefix = bucket->below.data;
    options.prefix_length = bucket->below.length;
    options.want_meta = cursor->wants_meta;
    if (cursor->page.count > 0) {
        const struct catena_version_item *last = &cursor->page.items[cursor->page.count - 1];
        options.after_key = last->key;
        options.after_key_length = last->key_length;
        options.after_place = last->place;
    }
    enum catena_status status =
        catena_versions_list(import_client(cursor->worker), bucket->name, &options, &next);
    if (status == CATENA_OK) {
        catena_versions_release(&cursor->page);
        cursor->page = next;
        cursor->at = 0;
        cursor->has_begun = true;
    }
    return status;
}

const struct catena_version_item *import_cursor_take(struct import_cursor *cursor,
                                                     const struct import_history *last)
{
    bool has_more = cursor->has_begun ? cursor->page.truncated : cursor->worker->bucket->exists;
    cursor->status = cursor->at == cursor->page.count && has_more ? fetch(cursor) : CATENA_OK;
    if (cursor->at == cursor->page.count)
        return NULL;
    const struct catena_version_item *item = &cursor->page.items[cursor->at];
    if (last != NULL &&
        slice_compare(slice_of(item->key, item->key_length), import_history_key(last)) > 0)
        return NULL;
    cursor->at++;
    return item;
}

void import_cursor_release(struct import_cursor *cursor)
{
    catena_versions_release(&cursor->page);
}

enum catena_status import_cursor_find_others(struct import_worker *worker, bool *ret_has_others)
{
    struct import_cursor cursor = {.worker = worker};
    const struct catena_version_item *item = import_cursor_take(&cursor, NULL);
    while (item != NULL && import_copy_is_ours(worker->bucket->id_prefix, item))
        item = import_cursor_take(&cursor, NULL);
    *ret_has_others = item != NULL;
    import_cursor_release(&cursor);
    return cursor.status;
}
