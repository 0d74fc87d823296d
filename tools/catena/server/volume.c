#include "tools/catena/server/volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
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
#include "tools/catena/server/mounts.h"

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

bool volume_has(const struct volume *volume, const char *name)
{
    return contains(volume->directory, name);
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

static enum err load_record(struct volume *volume)
{
    char path[PATH_MAX];
    enum err err = small_file_load(path_in(volume->directory, "volume", path), RECORD_SIZE,
                                   parse_record, &volume->record, NULL);
    if (err != ERR_OK)
        volume->record = (struct volume_record){0};
    return err;
}

static bool read_record(struct volume *volume, struct text *error)
{
    enum err err = load_record(volume);
    if (err == ERR_CORRUPT)
        return fail_because(error,
                            "%s/volume is corrupt and has no intact copy, or is from a newer "
                            "release: repair it (see docs/guides/server.md), or start without this "
                            "directory",
                            volume->directory);
    return err == ERR_OK || err == ERR_NOT_FOUND ||
           fail_because(error, "cannot read %s/volume as user %u: %s", volume->directory, geteuid(),
                        err_text(err));
}

void volume_read(struct volume *volume)
{
    free(volume->directory);
    free(volume->values_directory);
    volume->directory = path_resolve(volume->name);
    volume->values_directory =
        volume->values_name == NULL ? NULL : path_resolve(volume->values_name);
    if (volume->values_directory != NULL &&
        strcmp(volume->values_directory, volume->directory) == 0) {
        free(volume->values_directory);
        volume->values_directory = NULL;
    }
    (void)load_record(volume);
    struct inventory inventory = inventory_read(volume->directory);
    volume->sequence = inventory_sequence(&inventory);
    inventory_release(&inventory);
}

bool volume_store(struct volume *volume, const struct volume_record *record, bool is_required,
                  struct text *error)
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

/* ---- admission ---- */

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
                            "restore that file (see docs/guides/server.md)",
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

/* An error of the disk does not show that the file is absent. */
static bool may_contain(const char *directory, const char *name)
{
    return contains(directory, name) || (errno != ENOENT && errno != ENOTDIR && errno != EACCES);
}

static bool lacks_record(const char *directory)
{
    return !may_contain(directory, "volume") &&
           !may_contain(directory, "volume" SMALL_FILE_COPY_SUFFIX);
}

static bool is_dangling_link(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && stat(path, &status) != 0 && errno == ENOENT;
}

/* For a directory without its data (D182). */
static bool check_is_mounted(const char *directory, const struct inventory *inventory,
                             struct text *why)
{
    char point[PATH_MAX];
    struct mount mount;
    struct inventory_entry former;
    if (!mount_find(directory, &mount))
        return true;
    if (mount_is_pending(directory, &mount, point))
        return fail_because(why,
                            "%s is not mounted, although fstab or a mount unit names it: mount it, "
                            "or start without %s",
                            point, directory);
    (void)inventory_find(inventory, directory, &former);
    return !mount_is_gone(former.mount_point, former.is_whole, &mount) ||
           fail_because(why, "%s is not mounted: mount its disk or a new one, or start without %s",
                        former.mount_point, directory);
}

static enum volume_state make_directory(const char *directory, struct text *why)
{
    enum err err = directory_make(directory);
    if (err == ERR_OK)
        return VOLUME_IN_SERVICE;
    char *above = cli_format("%s", directory);
    for (char *slash; !is_dangling_link(above) && (slash = strrchr(above, '/')) != NULL;)
        *slash = '\0';
    enum volume_state state = err == ERR_EXISTS ? VOLUME_REFUSED : VOLUME_FAILED;
    if (is_dangling_link(above)) {
        text_append(why, "the link %s leads nowhere: mount its disk, or start without it", above);
        state = VOLUME_MISSING;
    } else if (err == ERR_EXISTS) {
        text_append(why,
                    "%s is not a directory, or lies below a file: name a directory, such as the "
                    "mount point of a disk",
                    directory);
    } else {
        text_append(why, "cannot create the directory \"%s\" as user %u: %s", directory, geteuid(),
                    err_text(err));
    }
    free(above);
    return state;
}

static bool refuse_write(const char *directory, const char *reason, struct text *why)
{
    return fail_because(why,
                        "cannot write to %s: %s; repair its disk, or start without it; if you "
                        "replace the disk, keep the old one",
                        directory, reason);
}

static bool check_access(const char *directory, struct text *why)
{
    if (access(directory, R_OK | W_OK | X_OK) == 0)
        return true;
    if (errno == EACCES)
        return fail_because(why, "user %u may not write to %s: run chown -R %u:%u on it", geteuid(),
                            directory, geteuid(), getegid());
    return refuse_write(directory, strerror(errno), why);
}

/* A file system that has given up may still call itself writable. A node starts on a full disk,
 * but a new one cannot. */
static bool try_write(const char *directory, bool may_be_full, struct text *why)
{
    char path[PATH_MAX];
    enum err err = file_write(path_in(directory, ".catena-probe", path), slice_of_text("probe\n"));
    (void)unlink(path);
    return err == ERR_OK || (err == ERR_NO_SPACE && may_be_full) ||
           refuse_write(directory, err_text(err), why);
}

/* Whether the values are the right ones is for the node to say. */
static enum volume_state admit_values(const struct volume *volume,
                                      const struct inventory *inventory, struct text *why)
{
    const char *directory = volume->values_directory;
    bool has_values = may_contain(directory, "values/owner");
    if (!has_values && !check_is_mounted(directory, inventory, why))
        return VOLUME_MISSING;
    if (has_values && volume->record.node == 0) {
        text_append(why,
                    "%s is new, but %s holds the values of a node: mount the right disks, or move "
                    "%s/values aside",
                    volume->directory, directory, directory);
        return VOLUME_FAILED;
    }
    enum volume_state state = make_directory(directory, why);
    if (state != VOLUME_IN_SERVICE)
        return state;
    return check_access(directory, why) && try_write(directory, has_values, why) ? VOLUME_IN_SERVICE
                                                                                 : VOLUME_FAILED;
}

static enum volume_state admit(struct volume *volume, const struct inventory *inventory,
                               struct text *why)
{
    char text[PATH_MAX + 256] = "the path of a directory is too long";
    const char *directory = volume->directory;
    bool is_new = lacks_record(directory);
    if (is_new && !check_is_mounted(directory, inventory, why))
        return VOLUME_MISSING;
    enum volume_state state = is_new ? make_directory(directory, why) : VOLUME_IN_SERVICE;
    if (state != VOLUME_IN_SERVICE)
        return state;
    if (!check_access(directory, why))
        return VOLUME_FAILED;
    if (is_new && !check_is_empty(directory, why))
        return contains(directory, "node/identity") ? VOLUME_FAILED : VOLUME_REFUSED;
    enum err err = directory_lock_take(directory, &volume->lock, text, sizeof text);
    if (err != ERR_OK) {
        text_append(why, "%s", text);
        return err == ERR_BUSY || err == ERR_INVALID ? VOLUME_REFUSED : VOLUME_FAILED;
    }
    if (!read_record(volume, why) || !try_write(directory, !is_new, why))
        return VOLUME_FAILED;
    return volume->values_directory == NULL ? VOLUME_IN_SERVICE
                                            : admit_values(volume, inventory, why);
}

void volume_admit(struct volume *volume, const struct inventory *inventory)
{
    struct text why = {0};
    struct stat status = {0};
    volume->state = admit(volume, inventory, &why);
    if (volume->state != VOLUME_IN_SERVICE) {
        volume_withdraw(volume, volume->state, text_cstr(&why));
    } else {
        (void)stat(volume->directory, &status);
        volume->device = status.st_dev;
        volume->inode = status.st_ino;
        volume->was_empty = volume->record.node == 0;
        volume->is_verified = false;
    }
    text_release(&why);
}

/* ---- in service ---- */

bool volume_is_in_place(const struct volume *volume)
{
    struct stat status;
    if (stat(volume->directory, &status) != 0)
        return errno != ENOENT;
    return status.st_dev == volume->device && status.st_ino == volume->inode;
}

static bool works(const char *directory, bool is_suspect, struct text *why)
{
    return check_access(directory, why) && (!is_suspect || try_write(directory, true, why));
}

/* Idle processes do not notice that their file system has shut down, and access() does not. */
static bool refuses_opening(const char *directory)
{
    char path[PATH_MAX];
    int fd = open(path_in(directory, "volume", path), O_RDONLY | O_CLOEXEC);
    if (fd >= 0)
        (void)close(fd);
    return fd < 0 && errno == EIO;
}

bool volume_still_works(const struct volume *volume, bool is_suspect, struct text *why)
{
    const char *values = volume->values_directory;
    if (!volume_is_in_place(volume))
        return fail_because(why, "%s was unmounted or moved while it was in use: mount its disk",
                            volume->directory);
    if (!works(volume->directory, is_suspect || refuses_opening(volume->directory), why))
        return false;
    return values == NULL || works(values, is_suspect && contains(values, "values/owner"), why);
}

bool volume_was_emptied(const struct volume *volume)
{
    return volume->is_verified && !volume->is_outdated && lacks_record(volume->directory) &&
           volume_is_in_place(volume);
}

bool volume_lock_again(struct volume *volume, struct text *why)
{
    char text[PATH_MAX + 256] = "";
    directory_lock_free(volume->lock);
    volume->lock = NULL;
    return directory_lock_take(volume->directory, &volume->lock, text, sizeof text) == ERR_OK ||
           fail_because(why, "%s", text);
}

void volume_withdraw(struct volume *volume, enum volume_state state, const char *problem)
{
    directory_lock_free(volume->lock);
    volume->lock = NULL;
    volume->state = state;
    text_clear(&volume->problem);
    text_append(&volume->problem, "%s", problem);
}

void volume_release(struct volume *volume)
{
    directory_lock_free(volume->lock);
    free(volume->directory);
    free(volume->values_directory);
    text_release(&volume->problem);
}
