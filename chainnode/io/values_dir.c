#include "chainnode/io/values_dir.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/store/space/kv_ballast.h"
#include "base/system/directory_lock.h"
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/io/families.h"

enum { LINE_BYTES = 128, LABEL_BYTES = 2 * LINE_BYTES + PATH_MAX };

/* What one of the two files says. */
struct label {
    bool is_there;
    bool is_ours;
    uint64_t starts;
    char values_dir[PATH_MAX];
};

struct layout {
    const struct identity *identity;
    char owner[LINE_BYTES]; /* how our labels begin */
    char store[PATH_MAX];
    char inside[PATH_MAX]; /* DIR/store/values */
    char values_dir[PATH_MAX];
    char outside[PATH_MAX]; /* VALUES/values */
    struct label own;       /* DIR/values-dir */
    char *text;
    size_t text_size;
};

#define REFUSE(layout, ...)                                                                        \
    (text_format((layout)->text, (layout)->text_size, __VA_ARGS__), (enum err)ERR_NOT_OURS)

static const char *join(const char *directory, const char *name, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", directory, name);
}

static enum err explain(const struct layout *layout, enum err err, const char *action,
                        const char *path)
{
    if (err != ERR_OK)
        text_format(layout->text, layout->text_size,
                    "--values-dir: cannot %s %.200s: %s. Check that its disk is mounted and "
                    "writable for this user (systemd: ReadWritePaths=)",
                    action, path, err_text(err));
    return err;
}

static bool is_same_directory(const char *a, const char *b)
{
    struct stat left;
    struct stat right;
    return stat(a, &left) == 0 && stat(b, &right) == 0 && left.st_dev == right.st_dev &&
           left.st_ino == right.st_ino;
}

static bool is_link(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
}

/* True also if the directory cannot be read. */
static bool has_segments(const char *directory)
{
    DIR *names = opendir(directory);
    if (names == NULL)
        return errno != ENOENT;
    bool is_found = false;
    errno = 0;
    for (const struct dirent *entry; !is_found && (entry = readdir(names)) != NULL;)
        is_found = strstr(entry->d_name, ".seg") != NULL;
    is_found = is_found || errno != 0;
    (void)closedir(names);
    return is_found;
}

static bool has_records(const struct layout *layout)
{
    char path[PATH_MAX];
    return access(join(layout->store, "CURRENT", path), F_OK) == 0;
}

/* ---- labels ---- */

static bool copy_label(void *text, struct slice contents)
{
    text_format(text, LABEL_BYTES, "%.*s", (int)contents.length, (const char *)contents.data);
    return true;
}

/* A label without an intact copy is there, but not ours. */
static enum err read_label(const struct layout *layout, const char *directory, const char *name,
                           struct label *ret_label)
{
    char path[PATH_MAX];
    char text[LABEL_BYTES] = "";
    enum err err =
        small_file_load(join(directory, name, path), sizeof text - 1, copy_label, text, NULL);
    *ret_label = (struct label){.is_there = err != ERR_NOT_FOUND};
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND || err == ERR_CORRUPT ? ERR_OK
                                                          : explain(layout, err, "read", path);
    ret_label->is_ours = strncmp(text, layout->owner, strlen(layout->owner)) == 0;
    if (ret_label->is_ours)
        ret_label->starts = strtoull(text + strlen(layout->owner), NULL, 10);
    const char *end = strchr(text, '\n');
    if (end != NULL)
        text_format(ret_label->values_dir, PATH_MAX, "%.*s", (int)strcspn(end + 1, "\n"), end + 1);
    return ERR_OK;
}

static enum err write_label(const struct layout *layout, const char *directory, const char *name)
{
    char path[PATH_MAX];
    struct text text;
    text_init(&text);
    text_append(&text, "%s%llu\n%s\n", layout->owner, (unsigned long long)layout->own.starts,
                layout->values_dir);
    small_file_add_checksum(&text);
    struct slice contents = slice_of(text.data, text.length);
    enum err err =
        families_write_file(layout->identity->directory, join(directory, name, path), contents);
    if (err == ERR_OK && directory != layout->inside) /* that one is about to move */
        err = small_file_store(path, contents, SMALL_FILE_TWICE);
    text_release(&text);
    return explain(layout, err, "write", path);
}

/* The node's own label first: it is never behind that of its values. */
static enum err count_start(struct layout *layout)
{
    layout->own.starts++;
    enum err err = write_label(layout, layout->identity->directory, "values-dir");
    if (err != ERR_OK)
        return err;
    err = write_label(layout, layout->outside, "owner");
    return err == ERR_NO_SPACE ? ERR_OK : err; /* a node has to start on a full disk */
}

/* ---- with the option ---- */

static enum err refuse_both(const struct layout *layout)
{
    return REFUSE(layout,
                  "both %.150s and %.150s hold values. If you are moving them, finish the move; "
                  "then remove the source",
                  layout->inside, layout->outside);
}

/* The labels come first, so that the node recognizes the values wherever it finds them next. */
static enum err move_out(struct layout *layout)
{
    enum err err = write_label(layout, layout->inside, "owner");
    if (err == ERR_OK)
        err = write_label(layout, layout->identity->directory, "values-dir");
    if (err != ERR_OK || is_same_directory(layout->inside, layout->outside))
        return err;
    char source[PATH_MAX];
    if (realpath(layout->inside, source) == NULL)
        return explain(layout, err_of_errno(errno), "find", layout->inside);
    if (!is_link(layout->inside) && rename(source, layout->outside) == 0)
        return explain(layout, file_sync_directory_of(layout->outside), "sync", layout->values_dir);
    return REFUSE(layout,
                  "the values of this node are not in --values-dir yet. While the node is stopped, "
                  "move the directory %.150s into %.150s (docs/guides/capacity.md, \"Values on a "
                  "hard disk\")",
                  source, layout->values_dir);
}

/* The values directory has no label. */
static enum err adopt(struct layout *layout)
{
    if (has_segments(layout->inside))
        return move_out(layout);
    if (has_segments(layout->outside))
        return REFUSE(layout,
                      "%.200s holds values, but no file \"owner\". Only if they are this node's, "
                      "create that file with the line: %s0",
                      layout->outside, layout->owner);
    bool is_first_use = layout->own.is_there
                            ? !is_link(layout->inside) && access(layout->inside, F_OK) == 0
                            : !has_records(layout) || access(layout->inside, F_OK) == 0;
    if (!is_first_use)
        return REFUSE(
            layout,
            "the values of this node are not in %.150s: mount their disk, or correct --values-dir. "
            "If that disk is lost, move %.150s aside and start with a new directory; keep the old "
            "one until catena status --check passes",
            layout->values_dir, layout->identity->directory);
    enum err err = explain(layout, directory_make(layout->outside), "create", layout->outside);
    return err == ERR_OK ? write_label(layout, layout->outside, "owner") : err;
}

static enum err check_owner(const struct layout *layout, const struct label *label)
{
    const char *directory = layout->identity->directory;
    /* Either file may just be corrupt, so this advises no removal. */
    if (layout->own.is_there && (!label->is_ours || !layout->own.is_ours))
        return REFUSE(
            layout,
            "%.150s/owner does not match %.150s/values-dir: mount the right disk, or correct "
            "--values-dir. If one of the files is corrupt, copy the other over it",
            layout->outside, directory);
    if (!label->is_ours)
        return REFUSE(
            layout,
            "%.130s belongs to another node or data directory than %.130s (see its file "
            "\"owner\"). Check that both disks are mounted. If the data directory was "
            "replaced, move these values aside, and keep them until catena status --check passes",
            layout->outside, directory);
    if (label->starts > layout->own.starts ||
        (!has_records(layout) && has_segments(layout->outside)))
        return REFUSE(
            layout,
            "%.150s is an older or incomplete copy of the data directory that last used "
            "%.150s. Start with the current one, or move both aside and keep them until catena "
            "status --check passes",
            directory, layout->outside);
    if (has_segments(layout->inside) && !is_same_directory(layout->inside, layout->outside))
        return refuse_both(layout);
    return ERR_OK;
}

/* In place of another link, or of a directory without segments. */
static enum err make_link(const struct layout *layout)
{
    static const char *const leftovers[] = {"owner", "owner.copy", "catena.lock"};
    char path[PATH_MAX];
    if (is_same_directory(layout->inside, layout->outside))
        return ERR_OK;
    for (size_t i = 0; i < ARRAY_COUNT(leftovers) && !is_link(layout->inside); i++)
        (void)unlink(join(layout->inside, leftovers[i], path));
    if (!is_link(layout->inside))
        kv_ballast_remove(layout->inside);
    enum err err = directory_make(layout->store);
    if (err == ERR_OK && ((remove(layout->inside) != 0 && errno != ENOENT) ||
                          symlink(layout->outside, layout->inside) != 0))
        err = err_of_errno(errno);
    if (err == ERR_OK)
        err = file_sync_directory_of(layout->inside);
    return explain(layout, err, "create the link", layout->inside);
}

static void warn_if_not_mounted(const struct layout *layout)
{
    struct stat values;
    struct stat root;
    if (stat(layout->outside, &values) == 0 && stat("/", &root) == 0 &&
        values.st_dev == root.st_dev)
        log_warning("values_on_root_file_system", "dir=%s", layout->values_dir);
}

static enum err open_outside(struct layout *layout, const char *values_dir,
                             struct directory_lock **ret_lock)
{
    struct label label;
    char store[PATH_MAX];
    if (realpath(values_dir, layout->values_dir) == NULL)
        return explain(layout, err_of_errno(errno), "use", values_dir);
    /* A rebuild renames the store, and its copies have names that begin the same. */
    if (realpath(layout->store, store) != NULL &&
        strncmp(layout->values_dir, store, strlen(store)) == 0)
        return REFUSE(layout, "--values-dir must be outside of %.200s", layout->store);
    if (access(join(layout->values_dir, "CURRENT", store), F_OK) == 0)
        return REFUSE(layout, "--values-dir %.200s is another store: choose an empty directory",
                      layout->values_dir);
    if (errno == ENOTDIR)
        return REFUSE(layout, "--values-dir %.200s is a file: choose an empty directory",
                      layout->values_dir);
    (void)join(layout->values_dir, "values", layout->outside);
    enum err err = read_label(layout, layout->outside, "owner", &label);
    if (err == ERR_OK && !label.is_there)
        err = adopt(layout);
    if (err == ERR_OK)
        err = directory_lock_take(layout->outside, ret_lock, layout->text, layout->text_size);
    if (err == ERR_OK) /* again, now that no other process can change it */
        err = read_label(layout, layout->outside, "owner", &label);
    if (err == ERR_OK)
        err = check_owner(layout, &label);
    if (err == ERR_OK)
        err = count_start(layout);
    if (err != ERR_OK)
        return err;
    warn_if_not_mounted(layout);
    return make_link(layout);
}

/* ---- without it ---- */

/* The option was in use. It may be dropped once the values are back in the data directory. */
static enum err open_inside(struct layout *layout)
{
    char path[PATH_MAX];
    struct label label = {0};
    (void)join(layout->own.values_dir, "values", layout->outside);
    enum err err =
        is_link(layout->inside) ? ERR_OK : read_label(layout, layout->inside, "owner", &label);
    if (err != ERR_OK)
        return err;
    /* An older release that dropped the option has removed the label, but not its copy. */
    (void)join(layout->identity->directory, "values-dir", path);
    bool was_dropped = access(path, F_OK) != 0 && errno == ENOENT && !is_link(layout->inside) &&
                       (label.is_ours || has_segments(layout->inside));
    if (!was_dropped && (!label.is_ours || label.starts > layout->own.starts))
        return REFUSE(
            layout, "the values of %.150s are in another directory: start with --values-dir %.200s",
            layout->identity->directory, layout->own.values_dir);
    if (!was_dropped && has_segments(layout->outside))
        return refuse_both(layout);
    small_file_remove(path);
    return ERR_OK;
}

enum err values_dir_open(const struct identity *identity, const char *values_dir,
                         struct directory_lock **ret_lock, char *ret_text, size_t text_size)
{
    struct layout layout = {.identity = identity, .text = ret_text, .text_size = text_size};
    char disk[UUID_TEXT_SIZE];
    *ret_lock = NULL;
    text_format(layout.owner, sizeof layout.owner, "node=%u disk=%s starts=", identity->id,
                uuid_format(&identity->disk, disk));
    (void)join(join(identity->directory, "store", layout.store), "values", layout.inside);
    enum err err = read_label(&layout, identity->directory, "values-dir", &layout.own);
    if (err != ERR_OK)
        return err;
    if (values_dir[0] != '\0')
        return open_outside(&layout, values_dir, ret_lock);
    return layout.own.is_there ? open_inside(&layout) : ERR_OK;
}
