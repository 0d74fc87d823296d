#include "tools/chaos/host/place.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/directory_entry.h"
#include "tools/chaos/host/command.h"

static const char prefix[] = "catena-chaos-";
static const char lock_name[] = "running";

static void remove_tree(const char *path)
{
    struct text why;
    const char *const arguments[] = {"rm", "-rf", "--", path, NULL};
    text_init(&why);
    if (!command_run(arguments, NULL, &why))
        (void)fprintf(stderr, "catena-chaos: %s\n", text_cstr(&why));
    text_release(&why);
}

void place_path(const struct place *place, const char *name, char *path, size_t size)
{
    (void)text_format(path, size, "%s/%s", place->dir, name);
}

/* Removed if it is ours, has a lock, and nobody holds that. */
static void remove_if_left(const char *dir)
{
    char path[HOST_PATH_BYTES + 300];
    struct stat info;
    (void)text_format(path, sizeof path, "%s/%s", dir, lock_name);
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return;
    if (fstat(fd, &info) == 0 && info.st_uid == geteuid() && flock(fd, LOCK_EX | LOCK_NB) == 0)
        remove_tree(dir);
    (void)close(fd);
}

static void remove_leftovers(const char *base)
{
    DIR *directory = opendir(base);
    struct dirent *entry;
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        char path[HOST_PATH_BYTES + 260];
        if (strncmp(entry->d_name, prefix, sizeof prefix - 1) != 0)
            continue;
        (void)text_format(path, sizeof path, "%s/%s", base, entry->d_name);
        remove_if_left(path);
    }
    if (directory != NULL)
        (void)closedir(directory);
}

static bool is_empty(const char *dir)
{
    DIR *directory = opendir(dir);
    struct dirent *entry = NULL;
    bool is_found = false;
    while (directory != NULL && (entry = readdir(directory)) != NULL)
        is_found = is_found || !directory_entry_is_builtin(entry->d_name);
    if (directory != NULL)
        (void)closedir(directory);
    return !is_found;
}

static bool make_directory(struct place *place, const char *dir, struct text *why)
{
    const char *base = getenv("TMPDIR");
    base = base == NULL || *base == '\0' ? "/tmp" : base;
    if (strlen(dir) >= sizeof place->dir - 32 || strlen(base) >= sizeof place->dir - 32) {
        text_append(why, "the name of the directory is too long");
        return false;
    }
    if (*dir == '\0') {
        remove_leftovers(base);
        (void)text_format(place->dir, sizeof place->dir, "%s/%sXXXXXX", base, prefix);
        if (mkdtemp(place->dir) != NULL)
            return true;
    } else if (mkdir(dir, 0777) == 0 || errno == EEXIST) {
        char *absolute = realpath(dir, NULL);
        (void)text_format(place->dir, sizeof place->dir, "%s", absolute == NULL ? dir : absolute);
        free(absolute);
        if (is_empty(place->dir))
            return true;
        text_append(why, "%s is not empty: name a new directory", place->dir);
        return false;
    }
    text_append(why, "%s cannot be made: %s", *dir == '\0' ? place->dir : dir, strerror(errno));
    return false;
}

bool place_open(struct place *place, const char *dir, struct text *why)
{
    char path[HOST_PATH_BYTES];
    if (!make_directory(place, dir, why))
        return false;
    place_path(place, lock_name, path, sizeof path);
    place->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (place->lock < 0 || flock(place->lock, LOCK_EX | LOCK_NB) != 0) {
        text_append(why, "%s cannot be locked: %s", path, strerror(errno));
        return false;
    }
    place_path(place, "hosts", path, sizeof path);
    if (mkdir(path, 0777) != 0) {
        text_append(why, "%s cannot be made: %s", path, strerror(errno));
        return false;
    }
    return true;
}

bool place_write(const struct place *place, const char *name, const struct text *content)
{
    char path[HOST_PATH_BYTES];
    place_path(place, name, path, sizeof path);
    FILE *file = fopen(path, "we");
    bool is_written =
        file != NULL && fwrite(content->data, 1, content->length, file) == content->length;
    return file != NULL && fclose(file) == 0 && is_written;
}

void place_close(struct place *place, bool is_good)
{
    char path[HOST_PATH_BYTES];
    if (is_good) {
        place_path(place, "hosts", path, sizeof path);
        remove_tree(path);
    }
    place_path(place, lock_name, path, sizeof path);
    (void)unlink(path);
    (void)close(place->lock);
}
