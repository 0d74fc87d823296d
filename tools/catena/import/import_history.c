#include "tools/catena/import/import_history.h"

#include <stdlib.h>

#include "tools/catena/common/cli.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

bool import_version_is_null(const struct import_version *version)
{
    return strcmp(version->id, "null") == 0;
}

struct import_history *import_history_new(struct slice key)
{
    struct import_history *history = gw_zalloc(sizeof *history);
    text_append_bytes(&history->key, key);
    return history;
}

struct slice import_history_key(const struct import_history *history)
{
    return slice_of(history->key.data, history->key.length);
}

void import_histories_free(struct import_history *list)
{
    while (list != NULL) {
        struct import_history *next = list->next;
        for (size_t i = 0; i < list->count; i++) {
            free(list->versions[i].id);
            free(list->versions[i].etag);
        }
        free(list->versions);
        text_release(&list->key);
        free(list);
        list = next;
    }
}

struct import_history *import_histories_take(struct import_history **list)
{
    struct import_history *first = *list;
    *list = first->next;
    first->next = NULL;
    return first;
}

struct import_history *import_histories_pick(struct import_history *list, struct slice key)
{
    struct import_history **at = &list;
    while (*at != NULL && !slice_equal(import_history_key(*at), key))
        at = &(*at)->next;
    struct import_history *found = *at != NULL ? import_histories_take(at) : NULL;
    import_histories_free(list);
    return found;
}

struct listed {
    const struct s3_entry *entry;
    struct slice key;
    uint64_t mtime_ms;
};

static int by_key_then_position(const void *a, const void *b)
{
    const struct listed *left = a;
    const struct listed *right = b;
    int order = slice_compare(left->key, right->key);
    return order != 0 ? order : (left->entry > right->entry) - (left->entry < right->entry);
}

static struct listed *sort_page(const struct s3_listing *page)
{
    struct listed *all = gw_zalloc((page->count + 1) * sizeof *all);
    for (size_t i = 0; i < page->count; i++) {
        const struct s3_entry *entry = &page->entries[i];
        uint64_t ms = 0;
        all[i] =
            (struct listed){.entry = entry, .key = slice_of(entry->key.data, entry->key.length)};
        if (gw_iso_time_parse(text_cstr(&entry->modified), &ms))
            all[i].mtime_ms = ms > 0 ? ms : 1;
    }
    qsort(all, page->count, sizeof *all, by_key_then_position);
    return all;
}

/* Some servers list all versions of a page apart from all its delete markers. */
static bool may_be_grouped_by_kind(const struct s3_listing *page)
{
    size_t changes = 0;
    for (size_t i = 1; i < page->count; i++)
        changes += page->entries[i].is_marker != page->entries[i - 1].is_marker;
    return changes == 1;
}

/* IsLatest decides only the first place: SeaweedFS also sets it on an old null version. */
static bool is_newer(const struct listed *a, const struct listed *b, bool is_first)
{
    if (is_first && a->entry->is_latest != b->entry->is_latest)
        return a->entry->is_latest;
    return a->mtime_ms > b->mtime_ms;
}

static void append(struct import_history *history, const struct listed *listed)
{
    const struct s3_entry *entry = listed->entry;
    history->versions[history->count++] = (struct import_version){
        .id = gw_copy(text_cstr(&entry->version_id)),
        .etag = gw_copy(text_cstr(&entry->etag)),
        .size = entry->size,
        .mtime_ms = listed->mtime_ms,
        .is_marker = entry->is_marker,
        .is_latest = entry->is_latest,
    };
}

/* Appends the entries of one key, newest first. The server's order counts, because times need not
 * rise. They only decide how two separate groups interleave. */
static void extend(struct import_history *history, const struct listed *entries, size_t count,
                   bool is_grouped)
{
    size_t split = is_grouped ? 0 : count;
    while (split < count && entries[split].entry->is_marker == entries[0].entry->is_marker)
        split++;
    history->versions =
        cli_realloc(history->versions, (history->count + count) * sizeof *history->versions);
    for (size_t first = 0, second = split; first < split || second < count;) {
        bool takes_second =
            first == split ||
            (second < count && is_newer(&entries[second], &entries[first], history->count == 0));
        append(history, &entries[takes_second ? second++ : first++]);
    }
}

/* SeaweedFS lists the null version as the oldest, and as the latest, whenever it was written. One
 * that was written while versioning was suspended is moved up to where its time puts it. */
static void place_null_version(struct import_history *history)
{
    struct import_version *versions = history->versions;
    if (history->count < 2 || !import_version_is_null(&versions[0]) || !versions[0].is_latest)
        return;
    struct import_version null = versions[0];
    bool is_only_latest = !versions[history->count - 1].is_latest;
    size_t at = 0;
    for (; at + 1 < history->count && !versions[at + 1].is_latest &&
           versions[at + 1].mtime_ms < null.mtime_ms + is_only_latest;
         at++)
        versions[at] = versions[at + 1];
    versions[at] = null;
}

/* Moves the first history of *from to *end, oldest version first. Returns the new end. */
static struct import_history **complete(struct import_history **from, struct import_history **end)
{
    struct import_history *history = import_histories_take(from);
    for (size_t i = 0; i < history->count / 2; i++) {
        struct import_version newer = history->versions[i];
        history->versions[i] = history->versions[history->count - 1 - i];
        history->versions[history->count - 1 - i] = newer;
    }
    place_null_version(history);
    *end = history;
    return &history->next;
}

struct import_history *import_histories_add(struct import_history **open,
                                            const struct s3_listing *page)
{
    struct import_history *done = NULL;
    struct import_history **done_end = &done;
    struct import_history **at = open;
    struct listed *all = sort_page(page);
    bool is_grouped = may_be_grouped_by_kind(page);
    for (size_t begin = 0, end = 0; begin < page->count; begin = end) {
        struct slice key = all[begin].key;
        while (end < page->count && slice_equal(all[end].key, key))
            end++;
        while (*at != NULL && slice_compare(import_history_key(*at), key) < 0)
            done_end = complete(at, done_end);
        if (*at == NULL || !slice_equal(import_history_key(*at), key)) {
            struct import_history *history = import_history_new(key);
            history->next = *at;
            *at = history;
        }
        extend(*at, all + begin, end - begin, is_grouped);
        at = &(*at)->next;
    }
    while (page->count > 0 && *at != NULL)
        done_end = complete(at, done_end);
    while (page->is_done && *open != NULL)
        done_end = complete(open, done_end);
    free(all);
    return done;
}
