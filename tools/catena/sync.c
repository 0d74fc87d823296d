#include "tools/catena/sync.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/catena/nested.h"
#include "tools/catena/update.h"
#include "tools/catena/walk.h"

bool sync_add(void *context, const struct catena_list_item *item)
{
    struct sync *sync = context;
    const char *path = item->key + sync->prefix_length;
    if (!name_is_path(path, item->key_length - sync->prefix_length) || nested_is_file(path))
        return true; /* no file has such a name, so it isn't ours to remove */
    if (sync->count == sync->capacity) {
        sync->capacity = sync->capacity == 0 ? 1024 : sync->capacity * 2;
        sync->objects = cli_realloc(sync->objects, sync->capacity * sizeof *sync->objects);
    }
    sync->objects[sync->count++] = (struct sync_object){
        .key = cli_format("%s", item->key),
        .version = item->version,
        .content = content_of(item),
    };
    return true;
}

enum catena_status sync_begin(struct sync *sync, struct cli *cli, const struct name *name)
{
    sync->cli = cli;
    sync->bucket = name->bucket;
    sync->prefix_length = name->key_length;
    return walk_keys_with_meta(cli, name, sync_add, sync);
}

void sync_release(struct sync *sync)
{
    for (size_t i = 0; i < sync->count; i++)
        free(sync->objects[i].key);
    free(sync->objects);
}

/* Where the keys begin that are not before this one: they come in the order of their bytes. */
static size_t first_from(const struct sync *sync, const char *key)
{
    size_t low = 0;
    size_t high = sync->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(sync->objects[middle].key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct sync_object *find(const struct sync *sync, const char *key)
{
    size_t at = first_from(sync, key);
    return at < sync->count && strcmp(sync->objects[at].key, key) == 0 ? &sync->objects[at] : NULL;
}

void sync_keep(struct sync *sync, const char *key)
{
    struct sync_object *object = find(sync, key);
    char *below = cli_format("%s/", key);
    size_t length = strlen(below);
    if (object != NULL)
        object->is_wanted = true;
    for (size_t i = first_from(sync, below);
         i < sync->count && strncmp(sync->objects[i].key, below, length) == 0; i++)
        sync->objects[i].is_wanted = true;
    free(below);
}

bool sync_has_object(struct sync *sync, const char *key, int fd)
{
    struct sync_object *object = find(sync, key);
    if (object == NULL)
        return false;
    object->is_wanted = true;
    bool is_same = content_is_same(&object->content, fd, CONTENT_FROM_FILE) ||
                   content_is_same_log(&object->content, fd, sync->cli, sync->bucket, key);
    sync->unchanged += is_same;
    return is_same;
}

bool sync_has_directory(struct sync *sync, const char *key)
{
    struct sync_object *object = find(sync, key);
    if (object != NULL)
        object->is_wanted = true;
    return object != NULL;
}

bool sync_is_encrypted(const struct sync *sync, const char *key)
{
    const struct sync_object *object = find(sync, key);
    return object != NULL && object->content.is_sealed;
}

bool sync_has_file(struct sync *sync, const struct catena_list_item *item, const char *path)
{
    struct content content = content_of(item);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return false;
    bool is_same = content_is_same(&content, fd, CONTENT_FROM_OBJECT);
    (void)close(fd);
    sync->unchanged += is_same;
    return is_same;
}

bool sync_wants_any(const struct sync *sync)
{
    for (size_t i = 0; i < sync->count; i++)
        if (sync->objects[i].is_wanted)
            return true;
    return false;
}

/* Bytes under the name of a directory: no file could have them. */
static bool is_nobodys(const struct sync_object *object)
{
    return object->key[strlen(object->key) - 1] == '/' && content_size(&object->content) > 0;
}

enum cli_exit sync_remove_others(const struct sync *sync, struct cli *cli, const struct name *name,
                                 uint64_t *ret_removed)
{
    *ret_removed = 0;
    for (size_t i = 0; i < sync->count; i++) {
        const struct sync_object *object = &sync->objects[i];
        struct catena_op_options unchanged =
            update_options(cli, name->bucket, slice_of_text(object->key), NULL);
        if (object->is_wanted || is_nobodys(object) || sync_only_tells(sync, "remove", object->key))
            continue;
        if (interrupt_seen())
            return cli_error(cli, CLI_INTERRUPTED, "interrupted: not all that has no file is gone");
        unchanged.condition = CATENA_IF_VERSION;
        unchanged.version = object->version;
        unchanged.protection = NULL; /* --retain is for what is stored */
        enum catena_status status = catena_delete(cli->client, name->bucket, object->key,
                                                  strlen(object->key), &unchanged, NULL);
        if (status == CATENA_CONDITION_FAILED)
            cli_note(cli, "%s/%s was changed meanwhile and stays", name->bucket, object->key);
        else if (status != CATENA_OK && status != CATENA_NO_KEY)
            return cli_status_error(cli, status, NULL, "cannot remove %s/%s", name->bucket,
                                    object->key);
        else
            ++*ret_removed;
    }
    return CLI_OK;
}

bool sync_only_tells(const struct sync *sync, const char *verb, const char *what)
{
    if (!sync->is_dry_run)
        return false;
    (void)printf("%s ", verb);
    name_print(stdout, what, strlen(what));
    (void)printf("\n");
    return true;
}
