#include "tests/sim/check/check_snapshots.h"

#include <stdlib.h>
#include <string.h>

#include "wire/version_id.h"

static struct slice copy_of(struct slice bytes)
{
    if (bytes.length == 0) {
        return slice_of_text("");
    }
    return slice_of(memcpy(topic_alloc(bytes.length), bytes.data, bytes.length), bytes.length);
}

void view_add(struct view *view, const struct wire_list_item *item)
{
    if (view->count == view->capacity) {
        view->capacity = 2 * view->capacity + 8;
        struct wire_list_item *items = topic_alloc(view->capacity * sizeof *items);
        for (uint32_t i = 0; i < view->count; i++) {
            items[i] = view->items[i];
        }
        view->items = items;
    }
    struct wire_list_item *copy = &view->items[view->count++];
    *copy = *item;
    copy->key = copy_of(item->key);
    copy->meta = copy_of(item->meta);
    copy->source_id = copy_of(item->source_id);
}

const struct wire_list_item *view_find(const struct view *view, struct slice key)
{
    for (uint32_t i = 0; i < view->count; i++) {
        if (slice_equal(view->items[i].key, key)) {
            return &view->items[i];
        }
    }
    return NULL;
}

static void fail(const struct view *view, const struct wire_list_item *item, const char *problem)
{
    world_fail(topic_world(), "%s (%llu to %llu): %.*s, version %llu.%llu, %s", view->name,
               (unsigned long long)view->from_us, (unsigned long long)view->until_us,
               (int)item->key.length, (const char *)item->key.data,
               (unsigned long long)item->version.epoch, (unsigned long long)item->version.lsn,
               problem);
}

/* The order of a listing. */
static int compare_places(const struct wire_list_item *a, const struct wire_list_item *b)
{
    int order = slice_compare(a->key, b->key);
    return order != 0
               ? order
               : origin_compare(wire_id_turned_back(b->multi), wire_id_turned_back(a->multi));
}

static bool have_same_content(const struct wire_list_item *a, const struct wire_list_item *b)
{
    return a->size == b->size && a->checksum == b->checksum && a->mtime_ms == b->mtime_ms &&
           slice_equal(a->meta, b->meta);
}

void views_expect_equal(const struct view *first, const struct view *again)
{
    for (uint32_t i = 0; i < first->count && i < again->count; i++) {
        const struct wire_list_item *a = &first->items[i];
        const struct wire_list_item *b = &again->items[i];
        if (compare_places(a, b) != 0 || origin_compare(a->version, b->version) != 0 ||
            !have_same_content(a, b) || a->version_kind != b->version_kind ||
            !slice_equal(a->source_id, b->source_id)) {
            fail(first, a, "was listed where something else is now");
        }
    }
    if (first->count > again->count) {
        fail(first, &first->items[again->count], "is no longer listed");
    } else if (first->count < again->count) {
        fail(first, &again->items[first->count], "was not listed before");
    }
}

static bool is_object(const struct wire_list_item *item)
{
    return item != NULL && (item->version_kind & WIRE_VERSION_MARKER) == 0;
}

void views_expect_newest(const struct view *objects, const struct view *versions)
{
    for (uint32_t i = 0; i < objects->count; i++) {
        const struct wire_list_item *newest = view_find(versions, objects->items[i].key);
        if (!is_object(newest) || !have_same_content(newest, &objects->items[i])) {
            fail(objects, &objects->items[i], "is not the newest of its versions");
        }
    }
    for (uint32_t i = 0; i < versions->count; i++) {
        const struct wire_list_item *item = &versions->items[i];
        bool is_first = i == 0 || !slice_equal(item->key, item[-1].key);
        if (is_first != ((item->version_kind & WIRE_VERSION_NEWEST) != 0)) {
            fail(versions, item, "is wrong about being the newest");
        } else if (is_first && is_object(item) && view_find(objects, item->key) == NULL) {
            fail(versions, item, "is the newest version, but no object");
        }
    }
}

void view_expect_read(const struct view *view, struct slice key, const struct wire_list_item *item,
                      const struct cl_result *read)
{
    const struct wire_list_item found = {.key = key,
                                         .size = read->size,
                                         .version = read->version,
                                         .mtime_ms = read->mtime_ms,
                                         .checksum = read->checksum,
                                         .meta = read->meta};
    if (read->err == ERR_OK && !(is_object(item) && have_same_content(item, &found))) {
        fail(view, &found, "can be read, but is not listed like that");
    } else if (read->err != ERR_OK && is_object(item)) {
        fail(view, item, "is listed, but a GET does not find it");
    }
}

static int compare_for_search(const void *a, const void *b)
{
    return compare_places(a, b);
}

static const struct wire_list_item *find_place(const struct view *view,
                                               const struct wire_list_item *item)
{
    return view->count == 0
               ? NULL
               : bsearch(item, view->items, view->count, sizeof *item, compare_for_search);
}

static void follow_item(const struct view *views, const struct view *start,
                        const struct wire_list_item *item)
{
    const struct view *first_without = NULL;
    const struct view *last_with = start;
    for (const struct view *view = views; view != NULL; view = view->next) {
        if (view->from_us < start->until_us ||
            restarted_between(place_of(view->name, item->key), start->from_us, view->until_us)) {
            continue;
        }
        const struct wire_list_item *later = find_place(view, item);
        int order = later == NULL ? 1 : origin_compare(later->version, item->version);
        if (order < 0) {
            fail(view, later, "is older than what was listed before");
        } else if (order == 0 && !have_same_content(later, item)) {
            fail(view, later, "had other content before");
        } else if (order == 0 && view->from_us > last_with->from_us) {
            last_with = view;
        } else if (order > 0 &&
                   (first_without == NULL || view->until_us < first_without->until_us)) {
            first_without = view;
        }
    }
    if (first_without != NULL && first_without->until_us <= last_with->from_us) {
        char problem[256];
        fail(first_without, item,
             text_format(problem, sizeof problem, "is missing, but %s had it before and %s after",
                         start->name, last_with->name));
    }
}

void views_expect_one_history(const struct view *views)
{
    for (const struct view *view = views; view != NULL; view = view->next) {
        for (uint32_t i = 0; i < view->count; i++) {
            follow_item(views, view, &view->items[i]);
        }
    }
}
