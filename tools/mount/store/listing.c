#include "tools/mount/store/listing.h"

#include <stdlib.h>

#include "base/daemon/log.h"
#include "base/system/clock.h"

static struct listing_entry entry_of(struct slice name, bool is_directory)
{
    struct listing_entry entry = {.name = mem_calloc(name.length + 1, 1),
                                  .is_directory = is_directory};
    memcpy(entry.name, name.data, name.length);
    return entry;
}

static void entries_free(struct listing_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free(entries[i].name);
        object_release(&entries[i].object);
    }
    mem_free(entries);
}

void listing_release(struct listing *listing)
{
    entries_free(listing->own, listing->own_count);
    entries_free(listing->page, listing->page_count);
    *listing = (struct listing){0};
}

void listing_add_own(struct listing *listing, const char *name, bool is_directory)
{
    listing->own = mem_realloc(listing->own, (listing->own_count + 1) * sizeof *listing->own);
    listing->own[listing->own_count++] = entry_of(slice_of_text(name), is_directory);
}

static bool is_own(const struct listing *listing, struct slice name)
{
    for (size_t i = 0; i < listing->own_count; i++)
        if (slice_equal(name, slice_of_text(listing->own[i].name)))
            return true;
    return false;
}

static int compare_to_item(const void *key, const void *element)
{
    const struct catena_list_item *item = element;
    return slice_compare(path_slice(key), slice_of(item->key, item->key_length));
}

/* Is a file's name that of a directory too? Any number of keys lie between `a` and `a/`, so the
 * page may not tell. */
static int check_hidden(struct store *store, const struct catena_list *list,
                        const struct path *path, bool *ret_is_hidden)
{
    struct path prefix;
    struct store_directory directory;
    if (!path_prefix(path, &prefix))
        return 0;
    if (!list->truncated || compare_to_item(&prefix, &list->items[list->count - 1]) <= 0) {
        *ret_is_hidden = bsearch(&prefix, list->items, list->count, sizeof *list->items,
                                 compare_to_item) != NULL;
        return 0;
    }
    int error = store_find_directory(store, path, &directory);
    *ret_is_hidden = directory.exists;
    object_release(&directory.marker);
    return error;
}

static int take_page(struct listing *listing, struct store *store, const struct path *directory,
                     size_t prefix_length, const struct catena_list *list)
{
    bool has_told = false;
    listing->page = mem_alloc(list->count * sizeof *listing->page);
    for (size_t i = 0; i < list->count; i++) {
        const struct catena_list_item *item = &list->items[i];
        struct slice rest = slice_of(item->key + prefix_length, item->key_length - prefix_length);
        struct slice name = slice_of(rest.data, rest.length - item->is_prefix);
        struct path path = *directory;
        char quoted[512];
        int problem = path_descend(&path, name);
        bool is_hidden = problem != 0;
        int error = is_hidden || item->is_prefix ? 0 : check_hidden(store, list, &path, &is_hidden);
        if (error != 0)
            return error;
        listing->after.length = 0;
        (void)path_append(&listing->after, rest);
        if (is_hidden && problem != EPERM && !has_told) {
            log_warning("key_is_no_file_name", "key=%s",
                        log_quote(slice_of(item->key, item->key_length), quoted, sizeof quoted));
            has_told = true;
        }
        if (is_hidden || is_own(listing, name))
            continue;
        struct listing_entry *entry = &listing->page[listing->page_count++];
        *entry = entry_of(name, item->is_prefix);
        if (!item->is_prefix)
            entry->object = object_of_item(item);
    }
    listing->is_last_page = !list->truncated;
    return 0;
}

static void drop_page(struct listing *listing)
{
    entries_free(listing->page, listing->page_count);
    listing->passed += listing->page_count;
    listing->page = NULL;
    listing->page_count = 0;
}

static int next_page(struct listing *listing, struct store *store, const struct path *directory)
{
    struct path prefix;
    struct catena_list list = {0};
    if (!path_prefix(directory, &prefix))
        return ENAMETOOLONG;
    struct path after = prefix;
    if (!path_append(&after, path_slice(&listing->after)))
        return ENAMETOOLONG;
    drop_page(listing);
    listing->asked_us = clock_boot_us();
    int error =
        store_list(store, path_slice(&prefix), path_slice(&after), "/", BOUND_LIST_ITEMS, &list);
    if (error == 0)
        error = take_page(listing, store, directory, prefix.length, &list);
    catena_list_release(&list);
    return error;
}

int listing_seek(struct listing *listing, struct store *store, const struct path *directory,
                 uint64_t index)
{
    uint64_t wanted = index > listing->own_count ? index - listing->own_count : 0;
    int error = 0;
    if (wanted < listing->passed) {
        drop_page(listing);
        *listing = (struct listing){.own = listing->own, .own_count = listing->own_count};
    }
    while (error == 0 && !listing->is_last_page && wanted >= listing->passed + listing->page_count)
        error = next_page(listing, store, directory);
    return error;
}

const struct listing_entry *listing_at(const struct listing *listing, uint64_t index)
{
    if (index < listing->own_count)
        return &listing->own[index];
    index -= listing->own_count;
    return index >= listing->passed && index - listing->passed < listing->page_count
               ? &listing->page[index - listing->passed]
               : NULL;
}
