#include "tools/catena/server/volumes.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/hash.h"
#include "base/system/directory_entry.h"
#include "base/system/directory_lock.h"
#include "base/system/file.h"
#include "tools/catena/common/cli.h"
#include "tools/catena/common/json_member.h"
#include "tools/catena/common/server_socket.h"

enum { RECORD_FORMAT = 1, RECORD_SIZE = 4096, QUOTED_SIZE = 512 };

static const char *path_in(const char *directory, const char *name, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", directory, name);
}

static bool contains(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return access(path_in(directory, name, path), F_OK) == 0;
}

static const char *quoted(const struct volume *volume, char text[QUOTED_SIZE])
{
    return log_quote(slice_of_text(volume->directory), text, QUOTED_SIZE);
}

bool volume_has_master(const struct volume *volume)
{
    return contains(volume->directory, "master/identity") ||
           contains(volume->directory, "master/identity" SMALL_FILE_COPY_SUFFIX);
}

/* ---- the volume file ---- */

/* Of the members in which a flipped bit can give another valid value. */
static uint32_t record_checksum(const struct volume_record *record)
{
    char cluster[UUID_TEXT_SIZE];
    char text[RECORD_SIZE];
    text_format(text, sizeof text, "%s %u %u %u", uuid_format(&record->cluster, cluster),
                record->node, record->home_node, record->generation);
    return (uint32_t)checksum_bytes(slice_of_text(text));
}

static const char *format_record(const struct volume_record *record, char text[RECORD_SIZE])
{
    char cluster[UUID_TEXT_SIZE];
    return text_format(text, RECORD_SIZE,
                       "{\"format\": %d, \"cluster\": \"%s\", \"node\": %u, \"home_node\": %u, "
                       "\"generation\": %u, \"served\": %s, \"checksum\": %u}\n",
                       RECORD_FORMAT, uuid_format(&record->cluster, cluster), record->node,
                       record->home_node, record->generation, record->has_served ? "true" : "false",
                       record_checksum(record));
}

static bool parse_number(const cJSON *object, const char *key, uint32_t *ret_number)
{
    uint64_t number = 0;
    bool is_valid = json_member_number(object, key, UINT32_MAX, &number);
    *ret_number = (uint32_t)number;
    return is_valid;
}

static bool parse_record(void *context, struct slice contents)
{
    struct volume_record *record = context;
    uint32_t checksum = 0;
    char *text = cli_format("%.*s", (int)contents.length, (const char *)contents.data);
    cJSON *object = json_parse(text);
    const char *cluster = json_member_text(object, "cluster");
    uint32_t format = 0;
    bool is_valid = parse_number(object, "format", &format) && format == RECORD_FORMAT &&
                    cluster != NULL && uuid_parse(cluster, &record->cluster) &&
                    parse_number(object, "node", &record->node) && record->node != 0 &&
                    parse_number(object, "home_node", &record->home_node) &&
                    parse_number(object, "generation", &record->generation) &&
                    cJSON_IsBool(json_member(object, "served"));
    if (is_valid && json_member(object, "checksum") != NULL) /* older releases write none */
        is_valid =
            parse_number(object, "checksum", &checksum) && checksum == record_checksum(record);
    record->has_served = cJSON_IsTrue(json_member(object, "served"));
    cJSON_Delete(object);
    free(text);
    return is_valid;
}

static bool read_record(struct volume *volume, struct text *error)
{
    char path[PATH_MAX];
    enum err err = small_file_load(path_in(volume->directory, "volume", path), RECORD_SIZE,
                                   parse_record, &volume->record, NULL);
    if (err == ERR_CORRUPT)
        return fail_because(error,
                            "%s is corrupt and has no intact copy, or is from a newer release: "
                            "repair it (see docs/server.md), or start without this directory",
                            path);
    return err == ERR_OK || err == ERR_NOT_FOUND ||
           fail_because(error, "cannot read %s as user %u: %s", path, geteuid(), err_text(err));
}

/* ---- one directory ---- */

/* Not from the file system, and not from a first start that was interrupted. */
static int is_foreign(const struct dirent *entry)
{
    static const char *const harmless[] = {"catena.lock", "host", "volume.new", SERVER_SOCKET_NAME};
    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++)
        if (strcmp(entry->d_name, harmless[i]) == 0)
            return false;
    return entry->d_name[0] != '.' && !directory_entry_is_builtin(entry->d_name);
}

static bool check_is_empty(const char *directory, struct text *error)
{
    struct dirent **entries = NULL;
    if (contains(directory, "cluster.json"))
        return fail_because(error, "%s holds a local cluster: start it with catena up --dir %s",
                            directory, directory);
    if (contains(directory, "node/identity"))
        return fail_because(error,
                            "%s holds a node but no file `volume`: run it with catena-node, or "
                            "restore that file (see docs/server.md)",
                            directory);
    int count = scandir(directory, &entries, is_foreign, alphasort);
    if (count < 0)
        return fail_because(error, "cannot list %s: %s", directory, strerror(errno));
    if (count > 0)
        text_append(error, "%s holds other files, such as %s: choose an empty directory", directory,
                    entries[0]->d_name);
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free(entries);
    return count == 0;
}

static bool resolve(struct volume *volume, const char *directory, struct text *error)
{
    enum err err = directory[0] == '\0' ? ERR_INVALID : directory_make(directory);
    if (err == ERR_EXISTS)
        return fail_because(error,
                            "%s is not a directory, or lies below a file: name a directory, such "
                            "as the mount point of a disk",
                            directory);
    if (err != ERR_OK)
        return fail_because(error, "cannot create the directory \"%s\" as user %u: %s", directory,
                            geteuid(), err_text(err));
    volume->directory = realpath(directory, NULL);
    if (volume->directory != NULL && access(directory, R_OK | W_OK | X_OK) == 0)
        return true;
    if (errno == EACCES)
        return fail_because(error, "user %u may not write to %s: run chown -R %u:%u on it",
                            geteuid(), directory, geteuid(), getegid());
    return fail_because(error, "cannot write to %s: %s; repair the volume, or start without it",
                        directory, strerror(errno));
}

static bool lock_and_read(struct volume *volume, struct text *error)
{
    char text[PATH_MAX + 256] = "the path of a directory is too long";
    if (!contains(volume->directory, "volume") &&
        !contains(volume->directory, "volume" SMALL_FILE_COPY_SUFFIX) &&
        !check_is_empty(volume->directory, error))
        return false;
    if (directory_lock_take(volume->directory, &volume->lock, text, sizeof text) != ERR_OK)
        return fail_because(error, "%s", text);
    return read_record(volume, error);
}

/* ---- pairs of directories ---- */

static bool is_within(const char *inner, const char *outer)
{
    size_t length = strlen(outer);
    return strncmp(inner, outer, length) == 0 && (inner[length] == '\0' || inner[length] == '/');
}

static bool check_distinct(const struct volume *a, const struct volume *b, struct text *error)
{
    if (!is_within(a->directory, b->directory) && !is_within(b->directory, a->directory))
        return true;
    return fail_because(error, "%s and %s overlap: name each disk once", a->directory,
                        b->directory);
}

/* A name that directories of one file system share, and those of one disk's partitions. */
static const char *disk_of(const struct volume *volume, char disk[PATH_MAX])
{
    char link[64];
    struct stat status;
    if (stat(volume->directory, &status) != 0)
        return volume->directory;
    text_format(link, sizeof link, "/sys/dev/block/%u:%u", major(status.st_dev),
                minor(status.st_dev));
    if (realpath(link, disk) == NULL)
        return text_format(disk, PATH_MAX, "%s", link);
    if (contains(disk, "partition"))
        *strrchr(disk, '/') = '\0';
    return disk;
}

static bool check_disks(const struct volume *a, const struct volume *b, struct text *error)
{
    char one[PATH_MAX];
    char other[PATH_MAX];
    if (strcmp(disk_of(a, one), disk_of(b, other)) != 0)
        return true;
    if (a->record.node == 0 || b->record.node == 0)
        return fail_because(error,
                            "%s and %s are on the same disk, so their replicas would be lost "
                            "together. Is a disk not mounted? Name one directory per disk, or use "
                            "--allow-same-disk for a test",
                            a->directory, b->directory);
    log_warning("same_disk", "directory=%s other=%s", quoted(a, one), quoted(b, other));
    return true;
}

static bool check_records(const struct volume *a, const struct volume *b, struct text *error)
{
    char one[UUID_TEXT_SIZE];
    char other[UUID_TEXT_SIZE];
    if (a->record.node == 0 || b->record.node == 0)
        return true;
    if (!uuid_equal(&a->record.cluster, &b->record.cluster))
        return fail_because(error,
                            "%s belongs to cluster %s, but %s to cluster %s: name the directories "
                            "of only one cluster",
                            a->directory, uuid_format(&a->record.cluster, one), b->directory,
                            uuid_format(&b->record.cluster, other));
    if (a->record.node == b->record.node)
        return fail_because(error, "%s and %s both hold node %u: leave out the older copy",
                            a->directory, b->directory, a->record.node);
    return true;
}

static bool check_pairs(const struct volumes *volumes,
                        bool (*check)(const struct volume *, const struct volume *, struct text *),
                        struct text *error)
{
    for (size_t i = 0; i < volumes->count; i++)
        for (size_t j = i + 1; j < volumes->count; j++)
            if (!check(&volumes->items[i], &volumes->items[j], error))
                return false;
    return true;
}

/* ---- all directories ---- */

static bool find_home(struct volumes *volumes, struct text *error)
{
    struct volume_record newest = {0};
    for (size_t i = 0; i < volumes->count; i++) {
        const struct volume_record *record = &volumes->items[i].record;
        volumes->has_served = volumes->has_served || record->has_served;
        if (record->node != 0 && (newest.node == 0 || record->generation > newest.generation))
            newest = *record;
    }
    volumes->cluster = newest.cluster;
    volumes->home_node = newest.home_node;
    volumes->generation = newest.generation;
    for (volumes->home = 0; volumes->home < volumes->count; volumes->home++)
        if (newest.home_node != 0 && volumes->items[volumes->home].record.node == newest.home_node)
            return true;
    for (volumes->home = 0; volumes->home < volumes->count; volumes->home++)
        if (!volume_has_master(&volumes->items[volumes->home]))
            return true;
    return fail_because(error,
                        "%s/master is outdated: add the directory of node %u, which has the "
                        "current master, or move the outdated one away",
                        volumes->items[0].directory, newest.home_node);
}

bool volumes_open(struct volumes *volumes, const struct words *directories, bool allows_same_disk,
                  struct text *error)
{
    *volumes = (struct volumes){.count = directories->count};
    for (size_t i = 0; i < volumes->count; i++)
        if (!resolve(&volumes->items[i], directories->items[i], error))
            return false;
    if (!check_pairs(volumes, check_distinct, error))
        return false;
    for (size_t i = 0; i < volumes->count; i++)
        if (!lock_and_read(&volumes->items[i], error))
            return false;
    return check_pairs(volumes, check_records, error) &&
           (allows_same_disk || check_pairs(volumes, check_disks, error)) &&
           find_home(volumes, error);
}

/* A directory in service may keep an outdated file, like one that was left out. At worst it lets a
 * former home start a master that the others have removed. A restore removes no master, so there
 * only these files keep the former one from serving again. */
static bool is_record_required(const struct volumes *volumes, size_t index,
                               const struct peers_plan *plan)
{
    return index == volumes->home || !volumes->items[index].record.has_served || plan->is_restoring;
}

static bool store_record(struct volume *volume, const struct volume_record *record,
                         bool is_required, struct text *error)
{
    char text[RECORD_SIZE];
    char stored[RECORD_SIZE];
    char path[PATH_MAX];
    bool is_same = strcmp(format_record(record, text), format_record(&volume->record, stored)) == 0;
    if (is_same && volume->is_verified)
        return true;
    volume->is_verified = true;
    enum err err = small_file_store(path_in(volume->directory, "volume", path), slice_of_text(text),
                                    SMALL_FILE_TWICE);
    if (err != ERR_OK && is_required && !is_same)
        return fail_because(error, "cannot write %s: %s; repair the volume, or start without it",
                            path, err_text(err));
    if (err != ERR_OK && !volume->is_outdated)
        log_warning("directory_not_updated", "directory=%s error=\"%s\"", quoted(volume, text),
                    err_text(err));
    volume->is_outdated = err != ERR_OK;
    if (volume->is_outdated)
        return true;
    if (volume->record.node == 0)
        log_info("directory_added", "directory=%s node=%u", quoted(volume, text), record->node);
    volume->record = *record;
    return true;
}

bool volumes_store(struct volumes *volumes, const struct peers_plan *plan, struct text *error)
{
    const struct volume *home = &volumes->items[volumes->home];
    uint32_t home_node = plan->nodes[volumes->home].id;
    if (home_node == 0)
        home_node = home->record.node;
    /* An absent home may return until a master is about to start in its successor. */
    if (plan->master.id != 0 && home_node != volumes->home_node) {
        volumes->home_node = home_node;
        volumes->generation++;
    }
    struct volume_record record = {
        .cluster = plan->cluster,
        .home_node = volumes->home_node,
        .generation = volumes->generation,
        .has_served = volumes->has_served,
    };
    for (size_t i = 0; i < volumes->count; i++) {
        record.node = plan->nodes[i].id != 0 ? plan->nodes[i].id : volumes->items[i].record.node;
        if (record.node != 0 &&
            !store_record(&volumes->items[i], &record, is_record_required(volumes, i, plan), error))
            return false;
    }
    return true;
}

void volumes_close(struct volumes *volumes)
{
    small_files_forget();
    for (size_t i = 0; i < volumes->count; i++) {
        directory_lock_free(volumes->items[i].lock);
        free(volumes->items[i].directory);
    }
    volumes->count = 0;
}
