#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { TRIES = 8 };

/* The node goes on writing and deleting meanwhile: what it gave back is taken too. */
static void fill(int fd)
{
    off_t at = lseek(fd, 0, SEEK_END);
    struct statvfs info;
    for (int i = 0; i < TRIES && fstatvfs(fd, &info) == 0 && info.f_bavail > 0; i++) {
        off_t bytes = (off_t)(info.f_bavail * info.f_frsize);
        if (fallocate(fd, 0, at, bytes) == 0)
            at += bytes;
    }
}

static void run(struct rig *rig)
{
    struct host *node = rig->small;
    char path[HOST_PATH_BYTES + 16];
    (void)text_format(path, sizeof path, "%s/ballast", node->dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    node->is_expected_to_end = true;
    node->has_bad_disk = true;
    for (int second = 0; second <= 5; second++) {
        if (fd >= 0)
            fill(fd);
        if (second < 5 && !rig_wait(rig, 1000000))
            break;
    }
    rig_expect_told(rig, node);
    (void)unlink(path);
    if (fd >= 0)
        (void)close(fd);
    rig_say(rig, "%s%s", node->name, node->pid > 0 ? "" : ", which ended");
}

const struct nemesis nemesis_disk_full = {
    .name = "disk-full",
    .harm = "something else takes the last byte of a node's disk for five seconds",
    .survival =
        "reads go on; the node refuses puts to its chains, or ends with a message and they go on "
        "without it; when there is space again it comes back",
    .read_ms = 1500,
    .write_ms = 6000,
    .whole_ms = 40000,
    .lasts_ms = 5000,
    .needs = NEEDS_SMALL_DISK,
    .run = run,
};
