#include "base/store/space/kv_space.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/prng.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/system/host.h"
#include "base/text.h"

enum {
    WATCHED_MAX = 2, /* a node's directory, and that of its values */
    STAT_BLOCK_BYTES = 512,
    SLACK_BYTES = 1 << 20, /* of a limit, for the file system's own blocks */
    COUNT_PAUSE_US = 50,   /* for each file; looking at one takes about 2 us */

    FIRST_PROBE_BYTES = 256 << 10,
    BISECTIONS = 3,        /* so a measurement is at most an eighth too low */
    RAISE_BYTES = 1 << 20, /* a smaller raise is not looked for */
    REACH_RESERVES = 4,
    MEASURE_SHARE = 2, /* of what statvfs shows as free: others see a probe while it lasts */
    CLOSE_RESERVES = 2,
    RECHECK_US = 3000000,
    RECHECK_BYTES_PER_US = 4, /* large probes are rare, because an SSD discards what they free */
    LIMIT_TEXT_BYTES = 32,

    /* With less free space than so many times its size, a file is not preallocated: flushes and
     * deletions need what is left. */
    PREALLOCATE_FREE_TIMES = 4,
    SIZING_FILES = 16, /* a segment is at most 1/64 of the disk, so 1/4 of the largest file */
};

#define REACH_BYTES ((uint64_t)KV_SPACE_REACH_GIB << 30)
#define UNKNOWN_DISK_BYTES (1ULL << 40)

struct disk {
    dev_t device;
    char roots[WATCHED_MAX][PATH_MAX]; /* probes go to the first */
    unsigned root_count;
    char limit_path[PATH_MAX];
    uint64_t sized_bytes; /* the disk's size at the store's start; 0 if it had a limit then */
    _Atomic uint64_t reserve_bytes;
    _Atomic uint64_t tried_bytes; /* the largest file that was preallocated only as a probe */

    pthread_mutex_t probing; /* taken before `counting` */
    uint64_t recheck_us;
    pthread_mutex_t counting;
    _Atomic uint64_t count_again_us;

    _Atomic bool has_limit;
    _Atomic uint64_t limit_bytes; /* that the roots can hold */
    _Atomic uint64_t used_bytes;  /* by the roots; only kept up with a limit */
};

static struct disk disks[WATCHED_MAX];
static unsigned disk_count;

/* NULL if the file system is not watched. */
static struct disk *disk_of(const char *directory)
{
    struct stat status;
    if (disk_count == 0 || stat(directory, &status) != 0)
        return NULL;
    for (unsigned i = 0; i < disk_count; i++)
        if (disks[i].device == status.st_dev)
            return &disks[i];
    return NULL;
}

/* NULL if it has no limit. That is the usual case, and costs no system call. */
static struct disk *limited_disk_of(const char *directory)
{
    bool is_any = false;
    for (unsigned i = 0; i < disk_count; i++)
        is_any = is_any || disks[i].has_limit;
    struct disk *disk = is_any ? disk_of(directory) : NULL;
    return disk != NULL && disk->has_limit ? disk : NULL;
}

static uint64_t left_bytes(const struct disk *disk)
{
    return u64_excess(disk->limit_bytes, disk->used_bytes);
}

static uint64_t shown_free_bytes(const struct disk *disk)
{
    uint64_t total = 0;
    uint64_t available = 0;
    return host_disk_space(disk->roots[0], &total, &available) == ERR_OK ? available : 0;
}

/* ---- counting ---- */

/* If a directory cannot be read, the last count stands. */
static void count(struct disk *disk)
{
    char *roots[WATCHED_MAX + 1] = {0};
    for (unsigned i = 0; i < disk->root_count; i++)
        roots[i] = disk->roots[i];
    (void)pthread_mutex_lock(&disk->counting);
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_XDEV, NULL);
    bool is_complete = walk != NULL;
    uint64_t bytes = 0;
    uint64_t files = 0;
    for (FTSENT *entry = NULL; is_complete && (entry = fts_read(walk)) != NULL; files++) {
        const struct stat *status = entry->fts_statp;
        if (entry->fts_info == FTS_F && status->st_nlink > 0) /* a clone has hard links */
            bytes += (uint64_t)status->st_blocks * STAT_BLOCK_BYTES / status->st_nlink;
        is_complete = entry->fts_info != FTS_DNR || err_of_errno(entry->fts_errno) != ERR_SHORTAGE;
    }
    if (walk != NULL)
        (void)fts_close(walk);
    if (is_complete)
        disk->used_bytes = bytes;
    disk->count_again_us = clock_monotonic_us() + files * COUNT_PAUSE_US;
    (void)pthread_mutex_unlock(&disk->counting);
}

void kv_space_changed(bool is_urgent)
{
    for (unsigned i = 0; i < disk_count; i++)
        if (disks[i].has_limit && (is_urgent || clock_monotonic_us() >= disks[i].count_again_us))
            count(&disks[i]);
}

/* ---- the limit's file ---- */

/* 0: there is none. It has no checksum: a refusal corrects a number that is too high, and a check
 * one that is too low. */
static uint64_t saved_limit(const struct disk *disk)
{
    char text[LIMIT_TEXT_BYTES] = "";
    struct buf *file = NULL;
    if (file_read(disk->limit_path, sizeof text - 1, &file) == ERR_OK)
        memcpy(text, file->data, file->length);
    buf_unref(file);
    return strtoull(text, NULL, 10);
}

/* Right after a refusal there may be no space for the file. The next check tries again. */
static void save_limit(const struct disk *disk)
{
    char text[LIMIT_TEXT_BYTES];
    uint64_t bytes = disk->limit_bytes;
    uint64_t saved = saved_limit(disk);
    text_format(text, sizeof text, "%llu\n", (unsigned long long)bytes);
    if (u64_excess(saved, bytes) + u64_excess(bytes, saved) >= SLACK_BYTES)
        (void)file_write(disk->limit_path, slice_of_text(text));
}

/* ---- probing; all with `probing` ---- */

static int open_nameless(const char *directory)
{
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0 || errno != EOPNOTSUPP)
        return fd;
    char path[PATH_MAX];
    text_format(path, sizeof path, "%s/probe", directory);
    fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)unlink(path);
    return fd;
}

static int allocate(int fd, uint64_t bytes)
{
    return fallocate(fd, 0, 0, (off_t)bytes) == 0 ? 0 : errno;
}

/* A thin volume grants every fallocate, and refuses only data. Random data, which nothing can
 * compress. */
static int write_through(int fd, uint64_t bytes)
{
    struct prng prng;
    prng_init(&prng, random_seed());
    uint64_t *words = mem_alloc(bytes);
    for (size_t i = 0; i < bytes / sizeof *words; i++)
        words[i] = prng_next(&prng);
    ssize_t written = write(fd, words, bytes);
    int number = written < 0 || fdatasync(fd) != 0 ? errno : 0;
    mem_free(words);
    return number == 0 && (uint64_t)written < bytes ? ENOSPC : number;
}

/* `take` returns 0 or an errno. Any other error than a lack of space says nothing about space. */
static bool is_refused(const struct disk *disk, int (*take)(int fd, uint64_t bytes), uint64_t bytes)
{
    int fd = open_nameless(disk->roots[0]);
    if (fd < 0)
        return err_of_errno(errno) == ERR_NO_SPACE;
    int number = take(fd, bytes);
    (void)!ftruncate(fd, 0); /* XFS would free the blocks some time after the close */
    close(fd);
    return err_of_errno(number) == ERR_NO_SPACE;
}

static uint64_t probe_bytes_max(const struct disk *disk)
{
    uint64_t bytes = u64_min(disk->reserve_bytes, UINT64_MAX / REACH_RESERVES) * REACH_RESERVES;
    return u64_min(bytes > REACH_BYTES ? bytes : REACH_BYTES,
                   shown_free_bytes(disk) / MEASURE_SHARE);
}

/* From below, because a refusal costs btrfs a commit, and a success costs nothing. */
static void measure(struct disk *disk)
{
    uint64_t bytes_max = probe_bytes_max(disk);
    disk->recheck_us = clock_monotonic_us() + RECHECK_US;
    if (bytes_max < FIRST_PROBE_BYTES)
        return; /* statvfs shows the disk as full itself */
    count(disk);
    uint64_t used_bytes = disk->used_bytes;
    uint64_t granted = 0;
    uint64_t asked = FIRST_PROBE_BYTES;
    while (granted < bytes_max &&
           !is_refused(disk, granted == 0 ? write_through : allocate, asked)) {
        granted = asked;
        asked = u64_min(2 * asked, bytes_max);
    }
    if (granted == bytes_max) {
        disk->has_limit = false;
        (void)unlink(disk->limit_path);
        return;
    }
    for (unsigned i = 0; i < BISECTIONS && granted > 0; i++) {
        uint64_t middle = granted + (asked - granted) / 2;
        if (is_refused(disk, allocate, middle))
            asked = middle;
        else
            granted = middle;
    }
    if (shown_free_bytes(disk) < asked)
        return; /* another program has filled the disk meanwhile */
    disk->limit_bytes = used_bytes + granted;
    disk->has_limit = true;
    save_limit(disk);
}

/* ---- for the store and its owner ---- */

void kv_space_watch(const char *directory, const char *limit_path)
{
    struct stat status;
    uint64_t total = 0;
    uint64_t available = 0;
    if (stat(directory, &status) != 0 || host_disk_space(directory, &total, &available) != ERR_OK)
        return; /* the caller is about to find that out */
    struct disk *disk = disk_of(directory);
    if (disk == NULL) {
        if (disk_count == WATCHED_MAX)
            return; /* something else was mounted there since the first time */
        disk = &disks[disk_count++];
        disk->device = status.st_dev;
        text_format(disk->limit_path, PATH_MAX, "%s", limit_path);
        disk->limit_bytes = saved_limit(disk);
        disk->has_limit = disk->limit_bytes > 0;
        int failed = pthread_mutex_init(&disk->probing, NULL);
        failed |= pthread_mutex_init(&disk->counting, NULL);
        PRE(failed == 0);
    }
    disk->sized_bytes = disk->has_limit ? 0 : total;
    for (unsigned i = 0; i < disk->root_count; i++)
        if (strcmp(disk->roots[i], directory) == 0)
            return;
    PRE(disk->root_count < WATCHED_MAX);
    text_format(disk->roots[disk->root_count++], PATH_MAX, "%s", directory);
    kv_space_changed(true);
}

void kv_space_set_reserve(const char *directory, uint64_t bytes)
{
    struct disk *disk = limited_disk_of(directory);
    if (disk != NULL)
        disk->reserve_bytes = bytes;
}

enum err kv_space_get(const char *directory, uint64_t *ret_total, uint64_t *ret_free)
{
    enum err err = host_disk_space(directory, ret_total, ret_free);
    const struct disk *disk = err == ERR_OK ? limited_disk_of(directory) : NULL;
    if (disk != NULL) {
        /* Not 0, which would mean that the size is not known. */
        *ret_total = u64_min(*ret_total, disk->limit_bytes + FIRST_PROBE_BYTES);
        *ret_free = u64_min(*ret_free, u64_excess(left_bytes(disk), SLACK_BYTES));
    }
    return err;
}

uint64_t kv_space_free_bytes(const char *directory)
{
    uint64_t total = 0;
    uint64_t available = 0;
    return kv_space_get(directory, &total, &available) == ERR_OK && total > 0 ? available
                                                                              : UINT64_MAX / 2;
}

uint64_t kv_space_file_bytes_max(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_FSIZE, &limit) == 0 ? limit.rlim_cur : UINT64_MAX;
}

uint64_t kv_space_sizing_bytes(const char *directory)
{
    uint64_t total = 0;
    uint64_t available = 0;
    if (kv_space_get(directory, &total, &available) != ERR_OK || total == 0)
        total = UNKNOWN_DISK_BYTES;
    uint64_t file_bytes = kv_space_file_bytes_max();
    return file_bytes < total / SIZING_FILES ? file_bytes * SIZING_FILES : total;
}

bool kv_space_is_oversized(void)
{
    for (unsigned i = 0; i < WATCHED_MAX; i++)
        if (disks[i].has_limit &&
            disks[i].limit_bytes < u64_min(REACH_BYTES, disks[i].sized_bytes / 2))
            return true;
    return false;
}

/* btrfs writes a page into reserved space only once, and its next version far away. An append
 * changes the last page, so each would cost two seeks, and as many at every later read. */
static bool suits_preallocation(int fd)
{
    struct statfs system;
    return fstatfs(fd, &system) != 0 || (uint32_t)system.f_type != BTRFS_SUPER_MAGIC;
}

/* The first file of a size is allocated on any file system, to find a quota that is smaller. A file
 * that had grown to most of a quota could never be collected. */
static bool is_first_of_size(const char *directory, uint64_t bytes)
{
    struct disk *disk = disk_of(directory);
    if (disk == NULL || bytes <= disk->tried_bytes)
        return false;
    disk->tried_bytes = bytes;
    return true;
}

/* Not posix_fallocate, which writes every block where the file system cannot allocate. */
void kv_space_preallocate(const char *directory, int fd, uint64_t bytes)
{
    if (bytes == 0 || kv_space_free_bytes(directory) / PREALLOCATE_FREE_TIMES < bytes)
        return;
    bool is_kept = suits_preallocation(fd);
    if (!is_kept && !is_first_of_size(directory, bytes))
        return;
    int number = allocate(fd, bytes);
    if (number != 0 || !is_kept)
        (void)!ftruncate(fd, 0); /* a failed call may have got a part */
    if (err_of_errno(number) == ERR_NO_SPACE)
        kv_space_refused(directory);
}

uint64_t kv_space_shared_bytes(const char *directory)
{
    return limited_disk_of(directory) == NULL ? 0 : KV_SPACE_SHARED_BYTES;
}

void kv_space_refused(const char *directory)
{
    struct disk *disk = disk_of(directory);
    if (disk == NULL)
        return;
    (void)pthread_mutex_lock(&disk->probing);
    measure(disk);
    (void)pthread_mutex_unlock(&disk->probing);
}

/* Both probes are far from what should be left: one that just fits leaves nothing to others. */
static bool is_limit_wrong(const struct disk *disk)
{
    uint64_t left = left_bytes(disk);
    uint64_t more = u64_min(left + left / 2 + RAISE_BYTES, probe_bytes_max(disk));
    return is_refused(disk, allocate, u64_min(left, more) / 2) || !is_refused(disk, allocate, more);
}

void kv_space_recheck(const char *directory, bool is_urgent)
{
    struct disk *disk = limited_disk_of(directory);
    if (disk == NULL)
        return;
    (void)pthread_mutex_lock(&disk->probing);
    uint64_t left = left_bytes(disk);
    bool is_due = u64_excess(left, SLACK_BYTES) / CLOSE_RESERVES <= disk->reserve_bytes &&
                  clock_monotonic_us() >= disk->recheck_us;
    if (is_due)
        disk->recheck_us = clock_monotonic_us() + RECHECK_US + left / RECHECK_BYTES_PER_US;
    if (is_urgent || (is_due && is_limit_wrong(disk)))
        measure(disk);
    else if (is_due)
        save_limit(disk);
    (void)pthread_mutex_unlock(&disk->probing);
}
