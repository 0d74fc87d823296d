#include "tools/catena/server/mounts.h"

#include <fcntl.h>
#include <glob.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/catena/common/cli.h"

/* ---- paths ---- */

char *path_resolve(const char *path)
{
    char *resolved = realpath(path, NULL);
    if (resolved != NULL)
        return resolved;
    size_t end = strlen(path);
    while (end > 0 && path[end - 1] == '/')
        end--;
    size_t start = end;
    while (start > 0 && path[start - 1] != '/')
        start--;
    if (end == 0 || strcmp(path, ".") == 0)
        return cli_format("%s", path);
    char *parent = start == 0 ? cli_format(".") : cli_format("%.*s", (int)start, path);
    char *above = path_resolve(parent);
    resolved = cli_format("%s/%.*s", strcmp(above, "/") == 0 ? "" : above, (int)(end - start),
                          path + start);
    free(above);
    free(parent);
    return resolved;
}

/* "" for the root, so that paths can be joined. */
static const char *as_prefix(const char *path)
{
    return strcmp(path, "/") == 0 ? "" : path;
}

bool path_is_within(const char *inner, const char *outer)
{
    size_t length = strlen(as_prefix(outer));
    return strncmp(inner, outer, length) == 0 && (inner[length] == '\0' || inner[length] == '/');
}

/* The rest of the file's first line that begins with `key`, without the blanks around it. */
static bool read_line(const char *file, const char *key, struct text *ret_value)
{
    char *line = NULL;
    size_t size = 0;
    bool is_found = false;
    FILE *stream = fopen(file, "re");
    if (stream == NULL)
        return false;
    while (!is_found && getline(&line, &size, stream) > 0)
        is_found = strncmp(line, key, strlen(key)) == 0;
    text_clear(ret_value);
    if (is_found) {
        const char *value = line + strlen(key) + strspn(line + strlen(key), " \t");
        size_t length = strlen(value);
        while (length > 0 && strchr(" \t\r\n", value[length - 1]) != NULL)
            length--;
        text_append(ret_value, "%.*s", (int)length, value);
    }
    free(line);
    (void)fclose(stream);
    return is_found;
}

/* ---- /proc/self/mountinfo ---- */

struct mount_line {
    struct mount mount;
    unsigned long parent;
    char root[PATH_MAX]; /* the directory of the file system that is shown */
};

/* The kernel writes blanks and backslashes as \ooo. */
static void unescape(const char *field, char out[PATH_MAX])
{
    size_t length = 0;
    while (*field != '\0' && length + 1 < PATH_MAX) {
        bool is_octal = field[0] == '\\' && strspn(field + 1, "01234567") >= 3;
        out[length++] =
            (char)(is_octal ? (field[1] - '0') * 64 + (field[2] - '0') * 8 + (field[3] - '0')
                            : field[0]);
        field += is_octal ? 4 : 1;
    }
    out[length] = '\0';
}

static bool shows_subvolume(const char *options, const char *root)
{
    const char *value = strstr(options, ",subvol=");
    if (value == NULL)
        return false;
    value += strlen(",subvol=");
    return strcspn(value, ",") == strlen(root) && strncmp(value, root, strlen(root)) == 0;
}

/* After the id: PARENT DEVICE ROOT POINT OPTIONS TAG... - TYPE SOURCE OPTIONS */
static bool parse_mount(const struct words *fields, struct mount_line *ret_line)
{
    struct mount *mount = &ret_line->mount;
    size_t dash = 5;
    while (dash < fields->count && strcmp(fields->items[dash], "-") != 0)
        dash++;
    if (dash + 2 >= fields->count)
        return false;
    ret_line->parent = strtoul(fields->items[0], NULL, 10);
    text_format(mount->device, sizeof mount->device, "%s", fields->items[1]);
    unescape(fields->items[2], ret_line->root);
    unescape(fields->items[3], mount->point);
    text_format(mount->type, sizeof mount->type, "%s", fields->items[dash + 1]);
    unescape(fields->items[dash + 2], mount->source);
    mount->is_whole = strcmp(ret_line->root, "/") == 0 ||
                      shows_subvolume(fields->items[fields->count - 1], fields->items[2]);
    return true;
}

static bool read_mount(unsigned long id, struct mount_line *ret_line)
{
    char key[32];
    struct text line = {0};
    struct words fields = {0};
    if (read_line("/proc/self/mountinfo", text_format(key, sizeof key, "%lu ", id), &line))
        words_split(&fields, text_cstr(&line), " ");
    bool is_valid = parse_mount(&fields, ret_line);
    words_release(&fields);
    text_release(&line);
    return is_valid;
}

/* The kernel knows which of several mounts on one path is on top. */
static bool find_mount_id(const char *path, unsigned long *ret_id)
{
    char name[PATH_MAX];
    struct text value = {0};
    int fd = open(text_format(name, sizeof name, "%s", path), O_PATH | O_CLOEXEC);
    for (char *slash; fd < 0 && (slash = strrchr(name, '/')) != NULL;) {
        *slash = '\0';
        fd = open(name[0] == '\0' ? "/" : name, O_PATH | O_CLOEXEC);
    }
    if (fd < 0)
        return false;
    bool is_found =
        read_line(text_format(name, sizeof name, "/proc/self/fdinfo/%d", fd), "mnt_id:", &value);
    *ret_id = strtoul(text_cstr(&value), NULL, 10);
    text_release(&value);
    (void)close(fd);
    return is_found;
}

static bool is_bound_onto_itself(const struct mount_line *line, const struct mount_line *parent)
{
    char beneath[2 * PATH_MAX];
    if (strcmp(line->mount.device, parent->mount.device) != 0 ||
        !path_is_within(line->mount.point, parent->mount.point))
        return false;
    text_format(beneath, sizeof beneath, "%s%s", as_prefix(parent->root),
                as_prefix(line->mount.point) + strlen(as_prefix(parent->mount.point)));
    return strcmp(as_prefix(line->root), beneath) == 0;
}

bool mount_find(const char *path, struct mount *ret_mount)
{
    struct mount_line line;
    struct mount_line parent;
    unsigned long id = 0;
    if (!find_mount_id(path, &id) || !read_mount(id, &line))
        return false;
    while (line.parent != id && read_mount(line.parent, &parent) &&
           is_bound_onto_itself(&line, &parent)) {
        id = line.parent;
        line = parent;
    }
    *ret_mount = line.mount;
    return true;
}

/* ---- what should be mounted ---- */

bool mount_is_gone(const char *point, bool was_whole, const struct mount *current)
{
    if (strcmp(current->point, point) == 0)
        return was_whole && !current->is_whole;
    return point[0] != '\0' && path_is_within(point, current->point);
}

static void add_fstab(struct words *points)
{
    char buffer[2 * PATH_MAX];
    struct mntent entry;
    FILE *table = setmntent("/etc/fstab", "re");
    if (table == NULL)
        return;
    while (getmntent_r(table, &entry, buffer, sizeof buffer) != NULL)
        if (strcmp(entry.mnt_fsname, entry.mnt_dir) != 0)
            words_add(points, "%s", entry.mnt_dir);
    (void)endmntent(table);
}

/* Not the distribution's units, some of which are only offers, such as tmp.mount. */
static void add_mount_units(struct words *points)
{
    glob_t units = {0};
    struct text where = {0};
    (void)glob("/{etc,run}/systemd/system/*.mount", GLOB_BRACE, NULL, &units);
    for (size_t i = 0; i < units.gl_pathc; i++)
        if (read_line(units.gl_pathv[i], "Where=", &where))
            words_add(points, "%s", text_cstr(&where));
    text_release(&where);
    globfree(&units);
}

bool mount_is_pending(const char *path, const struct mount *current, char ret_point[PATH_MAX])
{
    struct words points = {0};
    bool is_pending = false;
    add_fstab(&points);
    add_mount_units(&points);
    for (size_t i = 0; i < points.count && !is_pending; i++) {
        if (points.items[i][0] != '/')
            continue;
        char *point = path_resolve(points.items[i]);
        is_pending = path_is_within(path, point) && !path_is_within(current->point, point);
        text_format(ret_point, PATH_MAX, "%s", point);
        free(point);
    }
    words_release(&points);
    return is_pending;
}
