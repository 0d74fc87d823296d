#include "tools/catena/common/walk.h"

#include <stdlib.h>
#include <string.h>

enum { PAGE_ITEMS = 1000 };

typedef enum catena_status (*list_function)(struct catena_client *client, const char *bucket,
                                            const void *prefix, size_t prefix_length,
                                            const void *start_after, size_t start_after_length,
                                            const char *delimiter, uint32_t limit,
                                            struct catena_list *ret_list);

static enum catena_status walk(struct cli *cli, const struct name *name, list_function list_keys,
                               bool (*visit)(void *context, const struct catena_list_item *item),
                               void *context, uint64_t *listed_bytes)
{
    char after[NAME_KEY_BYTES_MAX];
    size_t after_length = 0;
    bool goes_on = true;
    while (goes_on && !interrupt_seen()) {
        struct catena_list list = {0};
        enum catena_status status =
            list_keys(cli->client, name->bucket, name->key, name->key_length, after, after_length,
                      NULL, PAGE_ITEMS, &list);
        if (status != CATENA_OK)
            return status;
        for (size_t i = 0; i < list.count && listed_bytes != NULL; i++)
            *listed_bytes += list.items[i].size;
        for (size_t i = 0; i < list.count && goes_on && !interrupt_seen(); i++)
            goes_on = visit(context, &list.items[i]);
        if (list.count > 0) {
            const struct catena_list_item *last = &list.items[list.count - 1];
            after_length = last->key_length;
            memcpy(after, last->key, after_length);
        }
        goes_on = goes_on && list.truncated && list.count > 0;
        catena_list_release(&list);
    }
    return CATENA_OK;
}

enum catena_status walk_keys(struct cli *cli, const struct name *name,
                             bool (*visit)(void *context, const struct catena_list_item *item),
                             void *context)
{
    return walk(cli, name, catena_list, visit, context, NULL);
}

enum catena_status walk_keys_with_meta(struct cli *cli, const struct name *name,
                                       bool (*visit)(void *context,
                                                     const struct catena_list_item *item),
                                       void *context)
{
    return walk(cli, name, catena_list_with_meta, visit, context, NULL);
}

struct tree {
    const struct name *name;
    const struct filter *filter;
    bool (*visit)(void *context, const struct catena_list_item *item);
    void *context;
    uint64_t found;
    /* Markers that are not selected, each below the one before. They are visited after all if
     * something below them is selected. Their keys and metadata are copies. */
    struct catena_list_item *held;
    size_t held_count;
};

static void hold(struct tree *tree, const struct catena_list_item *item)
{
    tree->held = cli_realloc(tree->held, (tree->held_count + 1) * sizeof *tree->held);
    struct catena_list_item *held = &tree->held[tree->held_count++];
    *held = *item;
    held->key = memcpy(cli_alloc(item->key_length + 1), item->key, item->key_length + 1);
    held->meta = cli_alloc(item->meta_length);
    if (item->meta_length > 0)
        memcpy(held->meta, item->meta, item->meta_length);
}

/* Drops the markers that are not above the key. */
static void drop_held(struct tree *tree, const char *key)
{
    for (; tree->held_count > 0; tree->held_count--) {
        struct catena_list_item *last = &tree->held[tree->held_count - 1];
        if (strncmp(key, last->key, last->key_length) == 0)
            break;
        free(last->key);
        free(last->meta);
    }
}

static bool visit_selected(void *context, const struct catena_list_item *item)
{
    struct tree *tree = context;
    bool goes_on = true;
    if (name_is_journal(tree->name, slice_of(item->key, item->key_length)))
        return true;
    tree->found++;
    drop_held(tree, item->key);
    if (!filter_selects(tree->filter, item->key + tree->name->key_length)) {
        if (item->key[item->key_length - 1] == '/')
            hold(tree, item);
        return true;
    }
    for (size_t i = 0; i < tree->held_count && goes_on; i++)
        goes_on = tree->visit(tree->context, &tree->held[i]);
    drop_held(tree, "");
    return goes_on && tree->visit(tree->context, item);
}

enum catena_status walk_tree(struct cli *cli, const struct name *name, const struct filter *filter,
                             bool (*visit)(void *context, const struct catena_list_item *item),
                             void *context, uint64_t *ret_found, uint64_t *listed_bytes)
{
    struct tree tree = {.name = name, .filter = filter, .visit = visit, .context = context};
    enum catena_status status =
        walk(cli, name, catena_list_with_meta, visit_selected, &tree, listed_bytes);
    drop_held(&tree, "");
    free(tree.held);
    *ret_found = tree.found;
    return status;
}
