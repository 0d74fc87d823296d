/* The layer under a real process: what its disk keeps of a power cut, what its clocks say. The
 * program starts itself again with the layer loaded. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "tools/chaos/host/disk.h"

static struct host host = {.name = "node-1"};

static void path_of(const char *name, char *path, size_t size)
{
    (void)text_format(path, size, "%s/%s", host.dir, name);
}

/* Runs this program as `what` on the host's disk; its exit status. */
static int on_host(const char *what)
{
    pid_t child = fork();
    if (child == 0) {
        char control[HOST_PATH_BYTES + 8];
        (void)text_format(control, sizeof control, "%s.disk", host.dir);
        (void)setenv("LD_PRELOAD", CHAOS_LAYER, 1);
        (void)setenv("CATENA_CHAOS_DISK", control, 1);
        (void)execl("/proc/self/exe", "chaos_disk", what, host.dir, (char *)NULL);
        _exit(127);
    }
    int status = 0;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static int write_bytes(int fd, const char *bytes)
{
    return write(fd, bytes, strlen(bytes)) == (ssize_t)strlen(bytes) ? 0 : 1;
}

/* ---- what runs on the host ---- */
static int half_synced(void)
{
    char path[HOST_PATH_BYTES + 16];
    path_of("half", path, sizeof path);
    int fd = open(path, O_WRONLY | O_CREAT, 0666);
    int bad = write_bytes(fd, "synced") | fsync(fd) | write_bytes(fd, " and lost");
    path_of("none", path, sizeof path);
    fd = open(path, O_WRONLY | O_CREAT, 0666);
    return bad | write_bytes(fd, "lost");
}

static int reserved(void)
{
    char path[HOST_PATH_BYTES + 16];
    path_of("reserved", path, sizeof path);
    int fd = open(path, O_RDWR | O_CREAT, 0666);
    int bad = ftruncate(fd, 100) | (pwrite(fd, "kept", 4, 0) != 4) | fdatasync(fd);
    return bad | (pwrite(fd, "lost", 4, 4) != 4);
}

static int failing_sync(void)
{
    char path[HOST_PATH_BYTES + 16];
    path_of("failing", path, sizeof path);
    int fd = open(path, O_WRONLY | O_CREAT, 0666);
    int bad = write_bytes(fd, "lost");
    bad |= fsync(fd) == 0 || errno != EIO; /* the one that fails */
    return bad;
}

static _Atomic int syncer_stat = -1;

static void *sync_descriptor(void *fd)
{
    syncer_stat = open("/proc/thread-self/stat", O_RDONLY);
    return fdatasync(*(int *)fd) == 0 ? NULL : fd;
}

/* Also true once that thread has ended. */
static bool syncer_sleeps(void)
{
    char stat[64] = "";
    return syncer_stat >= 0 &&
           (pread(syncer_stat, stat, sizeof stat - 1, 0) <= 0 || strstr(stat, ") S ") != NULL);
}

/* A slow sync begins before an append, and ends after that append's own sync. */
static int overtaken_sync(void)
{
    char path[HOST_PATH_BYTES + 16];
    struct disk_control *control = disk_open(&host);
    pthread_t thread;
    void *failure = NULL;
    path_of("half", path, sizeof path);
    int fd = open(path, O_WRONLY | O_CREAT, 0666);
    int other = open(path, O_RDONLY);
    int bad = write_bytes(fd, "synced");
    atomic_store(&control->slow_us, 300000);
    if (pthread_create(&thread, NULL, sync_descriptor, &other) != 0)
        return 1;
    while (!syncer_sleeps())
        (void)sched_yield();
    atomic_store(&control->slow_us, 0);
    bad |= write_bytes(fd, " twice");
    bad |= fsync(fd);
    bad |= pthread_join(thread, &failure);
    return bad | (failure != NULL);
}

static long long true_us(clockid_t id)
{
    struct timespec now;
    return syscall(SYS_clock_gettime, id, &now) == 0
               ? (long long)now.tv_sec * 1000000 + now.tv_nsec / 1000
               : 0;
}

/* A day ahead, and at double speed; a wait until some time ends when it should all the same. */
static int wrong_clocks(void)
{
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t condition;
    pthread_condattr_t attributes;
    struct timespec until;
    long long ahead_us = (long long)clock_wall_ms() * 1000 - true_us(CLOCK_REALTIME);
    int bad = ahead_us < 86300000000 || ahead_us > 86500000000;
    long long began_us = true_us(CLOCK_MONOTONIC);
    uint64_t began_there_us = clock_monotonic_us();
    bad |= pthread_condattr_init(&attributes);
    bad |= pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    bad |= pthread_cond_init(&condition, &attributes);
    bad |= clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += 100000000;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    (void)pthread_mutex_lock(&mutex);
    while (!bad && pthread_cond_timedwait(&condition, &mutex, &until) != ETIMEDOUT)
        ;
    long long lasted_us = true_us(CLOCK_MONOTONIC) - began_us;
    long long lasted_there_us = (long long)(clock_monotonic_us() - began_there_us);
    return bad | (lasted_us < 50000) | (lasted_there_us < lasted_us * 19 / 10) |
           (lasted_there_us > lasted_us * 21 / 10 + 1000);
}

/* ---- and what is left ---- */
static void expect_content(const char *name, const char *bytes, size_t length)
{
    char path[HOST_PATH_BYTES + 16];
    char found[128] = "";
    path_of(name, path, sizeof path);
    int fd = open(path, O_RDONLY);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(read(fd, found, sizeof found), (ssize_t)length);
    ck_assert_mem_eq(found, bytes, length);
    (void)close(fd);
}

static void begin(void)
{
    (void)text_format(host.dir, sizeof host.dir, "/tmp/chaos-disk-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(host.dir));
    host.disk = disk_open(&host);
    ck_assert_ptr_nonnull(host.disk);
}

static void end(void)
{
    const char *const names[] = {"/half", "/none", "/reserved", "/failing", ".disk", ""};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[HOST_PATH_BYTES + 16];
        (void)text_format(path, sizeof path, "%s%s", host.dir, names[i]);
        (void)remove(path);
    }
    disk_close(host.disk);
}

static void cut_power(void)
{
    struct text why;
    text_init(&why);
    ck_assert_msg(disk_forget(&host, host.disk, NULL, &why), "%s", text_cstr(&why));
    text_release(&why);
}

START_TEST(a_power_cut_keeps_what_was_synced)
{
    ck_assert_int_eq(on_host("half-synced"), 0);
    expect_content("half", "synced and lost", 15);
    cut_power();
    expect_content("half", "synced", 6);
    expect_content("none", "", 0);
}

START_TEST(a_sync_that_ends_late_takes_nothing_back)
{
    ck_assert_int_eq(on_host("overtaken-sync"), 0);
    cut_power();
    expect_content("half", "synced twice", 12);
}

START_TEST(reserved_space_is_empty_after_a_power_cut)
{
    char wanted[100] = "kept";
    ck_assert_int_eq(on_host("reserved"), 0);
    cut_power();
    expect_content("reserved", wanted, sizeof wanted);
}

START_TEST(a_torn_write_keeps_what_was_synced_and_any_part_of_the_rest)
{
    enum { ROUNDS = 200 };
    char path[HOST_PATH_BYTES + 16];
    bool is_seen[5] = {false};
    struct prng prng;
    struct text why;
    prng_init(&prng, 1);
    text_init(&why);
    ck_assert_int_eq(on_host("reserved"), 0);
    path_of("reserved", path, sizeof path);
    int fd = open(path, O_RDWR);
    for (int i = 0; i < ROUNDS; i++) {
        char found[101] = "";
        ck_assert_int_eq(pwrite(fd, "lost", 4, 4), 4);
        ck_assert(disk_forget(&host, host.disk, &prng, &why));
        ck_assert_int_eq(pread(fd, found, sizeof found, 0), 100);
        ck_assert_uint_ge(strlen(found), 4);
        ck_assert_mem_eq(found, "keptlost", strlen(found));
        is_seen[strlen(found) - 4] = true;
    }
    ck_assert(is_seen[0] && (is_seen[1] || is_seen[2] || is_seen[3]) && is_seen[4]);
    (void)close(fd);
    text_release(&why);
}

START_TEST(a_failed_sync_syncs_nothing)
{
    atomic_store(&host.disk->syncs_to_fail, 1);
    ck_assert_int_eq(on_host("failing-sync"), 0);
    cut_power();
    expect_content("failing", "", 0);
}

START_TEST(clocks_are_wrong_when_they_are_told_to_be)
{
    ck_assert_int_eq(on_host("wrong-clocks"), 1);
    atomic_store(&host.disk->clock.wall_ahead_us, 86400000000);
    clock_control_set_rate(&host.disk->clock, (long long)clock_monotonic_us() - 1000000, 1000000);
    ck_assert_int_eq(on_host("wrong-clocks"), 0);
}

int main(int argc, char **argv)
{
    if (argc == 3) {
        (void)text_format(host.dir, sizeof host.dir, "%s", argv[2]);
        return strcmp(argv[1], "half-synced") == 0      ? half_synced()
               : strcmp(argv[1], "reserved") == 0       ? reserved()
               : strcmp(argv[1], "overtaken-sync") == 0 ? overtaken_sync()
               : strcmp(argv[1], "wrong-clocks") == 0   ? wrong_clocks()
                                                        : failing_sync();
    }
    Suite *suite = suite_create("chaos_disk");
    TCase *tcase = tcase_create("disks");
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, a_power_cut_keeps_what_was_synced);
    tcase_add_test(tcase, a_sync_that_ends_late_takes_nothing_back);
    tcase_add_test(tcase, reserved_space_is_empty_after_a_power_cut);
    tcase_add_test(tcase, a_torn_write_keeps_what_was_synced_and_any_part_of_the_rest);
    tcase_add_test(tcase, a_failed_sync_syncs_nothing);
    tcase_add_test(tcase, clocks_are_wrong_when_they_are_told_to_be);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
