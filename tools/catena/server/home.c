#include "tools/catena/server/home.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/system/directory_lock.h"
#include "base/system/file.h"
#include "tools/catena/peers/host_files.h"
#include "tools/catena/server/tree.h"

/* A copy of the master. It is complete if the volume files name its directory as the home. */
#define MOVING "master.moving"

/* With two, each disk would need the other one to start the master. */
enum { MOVE_DISKS_MIN = 3, QUOTED_SIZE = 512 };

static const char *path_in(const struct volume *volume, const char *name, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", volume->directory, name);
}

static const char *quoted(const char *path, char text[QUOTED_SIZE])
{
    return log_quote(slice_of_text(path), text, QUOTED_SIZE);
}

static bool rename_in(const struct volume *volume, const char *from, const char *to,
                      struct text *error)
{
    char source[PATH_MAX];
    char target[PATH_MAX];
    enum err err = rename(path_in(volume, from, source), path_in(volume, to, target)) == 0
                       ? file_sync_directory_of(target)
                       : err_of_errno(errno);
    return err == ERR_OK ||
           fail_because(error, "cannot rename %s to %s: %s", source, to, err_text(err));
}

static bool set_outdated_aside(const struct volume *volume, struct text *error)
{
    return host_master_retire(volume->directory) ||
           fail_because(error, "cannot move the outdated %s/master aside: move it yourself",
                        volume->directory);
}

/* `count` if no directory in service holds that node. */
static size_t find_node(const struct volumes *volumes, uint32_t node)
{
    size_t i = 0;
    while (i < volumes->count && (node == 0 || volumes->items[i].record.node != node))
        i++;
    return i;
}

const struct volume *home_absent(const struct volumes *volumes)
{
    const struct volume *unknown = NULL;
    if (volumes->home_node == 0 || find_node(volumes, volumes->home_node) < volumes->count)
        return NULL;
    for (size_t i = volumes->count; i < volumes->own; i++) {
        const struct volume *volume = &volumes->items[i];
        struct inventory_entry entry;
        (void)inventory_find(&volumes->inventory, volume->directory, &entry);
        uint32_t node = volume->record.node != 0 ? volume->record.node : entry.node;
        if (node == volumes->home_node)
            return volume;
        if (node == 0 || find_node(volumes, node) < volumes->count) /* paths may have changed */
            unknown = volume;
    }
    return unknown;
}

/* ---- choosing it ---- */

/* A read-only directory counts too. */
static void adopt_newest_record(struct volumes *volumes)
{
    for (size_t i = 0; i < volumes->listed; i++) {
        const struct volume_record *record = &volumes->items[i].record;
        if (record->node != 0 &&
            (volumes->home_node == 0 || record->generation > volumes->generation)) {
            volumes->home_node = record->home_node;
            volumes->generation = record->generation;
        }
    }
}

/* The present successor stays. `count` if every directory has an outdated master. */
static size_t find_successor(const struct volumes *volumes)
{
    size_t found = volumes->count;
    for (size_t i = 0; i < volumes->count; i++)
        if (!volume_has_master(&volumes->items[i]) &&
            (found == volumes->count || volumes->items[i].slot == volumes->home_slot))
            found = i;
    return found;
}

static bool store_records(struct volumes *volumes, struct text *error)
{
    for (size_t i = 0; i < volumes->count; i++) {
        struct volume_record record = volumes->items[i].record;
        record.home_node = volumes->home_node;
        record.generation = volumes->generation;
        if (record.node != 0 && !volume_store(&volumes->items[i], &record, true, error))
            return false;
    }
    return true;
}

/* R165: every directory names the new home before a master can start in it. */
static bool finish_move(struct volumes *volumes, struct text *error)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < volumes->count; i++) {
        const struct volume *volume = &volumes->items[i];
        if (!volume_has(volume, MOVING))
            continue;
        if (volume->record.node != volumes->home_node || volume_has_master(volume))
            tree_remove(path_in(volume, MOVING, path));
        else if (!store_records(volumes, error) || !rename_in(volume, MOVING, "master", error))
            return false;
    }
    return true;
}

bool home_choose(struct volumes *volumes, struct text *error)
{
    adopt_newest_record(volumes);
    volumes->home = find_node(volumes, volumes->home_node);
    if (volumes->home == volumes->count)
        volumes->home = find_successor(volumes);
    if (volumes->home == volumes->count) {
        volumes->home = 0;
        if (!volumes->options.has_other_hosts && home_absent(volumes) == NULL)
            return fail_because(error,
                                "%s/master is outdated: add the directory of node %u, which has "
                                "the current master, or move the outdated one away",
                                volumes->items[0].directory, volumes->home_node);
        if (!set_outdated_aside(&volumes->items[0], error))
            return false;
    }
    size_t slot = volumes->items[volumes->home].slot;
    volumes->home_changes += volumes->home_slot != volumes->listed && volumes->home_slot != slot;
    volumes->home_slot = slot;
    return finish_move(volumes, error);
}

/* ---- the only master ---- */

bool home_is_in_doubt(const struct volumes *volumes)
{
    for (size_t i = 0; i < volumes->listed; i++)
        if (i != volumes->home && volumes->items[i].record.node != 0)
            return false;
    return volumes->own >= MOVE_DISKS_MIN && volumes->count < volumes->own &&
           volume_has_master(&volumes->items[volumes->home]);
}

/* False if the master still runs, or cannot be read. */
static bool copy_master(const struct volume *from, const struct volume *to)
{
    char source[PATH_MAX];
    char target[PATH_MAX];
    char text[QUOTED_SIZE];
    struct directory_lock *lock = NULL;
    enum err err = directory_lock_share(path_in(from, "master", source), &lock);
    if (err == ERR_OK || err == ERR_NOT_FOUND) {
        tree_remove(path_in(to, MOVING, target));
        err = tree_copy(source, target);
        if (err != ERR_OK)
            tree_remove(target);
    }
    directory_lock_free(lock);
    if (err != ERR_OK && err != ERR_BUSY)
        log_warning("master_not_moved", "directory=%s error=\"%s\"", quoted(source, text),
                    err_text(err));
    return err == ERR_OK;
}

enum volumes_change home_move(struct volumes *volumes, struct text *error)
{
    char from[QUOTED_SIZE];
    char to[QUOTED_SIZE];
    const struct volume *former = home_absent(volumes);
    const struct volume *target = &volumes->items[volumes->home];
    for (size_t i = 0; i < volumes->count && target->record.node == 0; i++)
        target = &volumes->items[i];
    if (former == NULL || former->record.node != volumes->home_node || !volume_has_master(former) ||
        volumes->own < MOVE_DISKS_MIN || volumes->count + 1 < volumes->own ||
        !copy_master(former, target))
        return VOLUMES_SAME;
    if (!set_outdated_aside(target, error))
        return VOLUMES_FAILED;
    volumes->home_node = target->record.node;
    volumes->generation++;
    if (!home_choose(volumes, error))
        return VOLUMES_FAILED;
    log_warning("master_moved", "from=%s to=%s", quoted(former->directory, from),
                quoted(target->directory, to));
    return VOLUMES_CHANGED;
}
