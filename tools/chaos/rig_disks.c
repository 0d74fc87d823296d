/* Disks that are copied, exchanged, emptied and spoilt. */
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/chaos/command.h"
#include "tools/chaos/rig.h"

static void run(struct rig *rig, const char *const *arguments)
{
    struct text why;
    text_init(&why);
    if (!rig->is_broken && !command_run(arguments, NULL, &why))
        rig_give_up(rig, text_cstr(&why));
    text_release(&why);
}

/* A directory may be a file system of its own: its content goes, not itself. */
static void empty(struct rig *rig, const char *dir)
{
    const char *const arguments[] = {"find", dir, "-mindepth", "1", "-delete", NULL};
    run(rig, arguments);
}

void rig_copy_disk(struct rig *rig, const char *from, const char *to)
{
    char content[HOST_PATH_BYTES + 8];
    (void)text_format(content, sizeof content, "%s/.", from);
    const char *const arguments[] = {"cp", "-a", "--reflink=auto", "--", content, to, NULL};
    if (mkdir(to, 0777) != 0 && errno != EEXIST)
        rig_give_up(rig, "no directory for the copy of a disk can be made");
    empty(rig, to);
    run(rig, arguments);
}

void rig_wipe_disk(struct rig *rig, const struct host *host)
{
    empty(rig, host->dir);
}

void rig_take_away(struct rig *rig, struct host *host)
{
    host->is_taken_away = true;
    rig_kill(rig, host);
    rig_wipe_disk(rig, host);
}

void rig_swap_disks(struct rig *rig, const struct host *one, const struct host *other)
{
    char aside[HOST_PATH_BYTES + 8];
    (void)text_format(aside, sizeof aside, "%s/aside", rig->dir);
    rig_copy_disk(rig, one->dir, aside);
    rig_copy_disk(rig, other->dir, one->dir);
    rig_copy_disk(rig, aside, other->dir);
    empty(rig, aside);
}

/* Each byte of the disk has the same chance: of the walk, the one in whose file it falls. */
static uint64_t walk(const char *dir, uint64_t until, char *ret_name)
{
    char root[HOST_PATH_BYTES];
    uint64_t bytes = 0;
    (void)text_format(root, sizeof root, "%s", dir);
    char *roots[] = {root, NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *entry;
    while (tree != NULL && bytes <= until && (entry = fts_read(tree)) != NULL) {
        if (entry->fts_info != FTS_F || entry->fts_statp->st_size <= 0)
            continue;
        bytes += (uint64_t)entry->fts_statp->st_size;
        (void)text_format(ret_name, HOST_PATH_BYTES, "%s", entry->fts_path);
    }
    if (tree != NULL)
        (void)fts_close(tree);
    return bytes;
}

static bool spoil(const char *path, uint64_t at, uint8_t change)
{
    uint8_t byte = 0;
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    bool is_done = fd >= 0 && pread(fd, &byte, 1, (off_t)at) == 1;
    byte ^= change;
    is_done = is_done && pwrite(fd, &byte, 1, (off_t)at) == 1;
    if (fd >= 0)
        (void)close(fd);
    return is_done;
}

bool rig_rot_disk(struct rig *rig, const struct host *host, char *ret_name)
{
    struct stat info;
    uint64_t bytes = walk(host->dir, UINT64_MAX, ret_name);
    if (bytes == 0 || walk(host->dir, prng_below(&rig->prng, bytes), ret_name) == 0 ||
        stat(ret_name, &info) != 0 || info.st_size <= 0)
        return false;
    return spoil(ret_name, prng_below(&rig->prng, (uint64_t)info.st_size),
                 (uint8_t)(1 + prng_below(&rig->prng, 255)));
}
