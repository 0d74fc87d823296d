/* catena-mount: checks everything that can be wrong, mounts, and only then leaves the terminal. */
#include <limits.h>
#include <mntent.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/system/file.h"
#include "tools/mount/move/move.h"
#include "tools/mount/session.h"
#include "tools/shared/bucket_document.h"

/* As those of catena. */
enum { EXIT_NOT_FOUND = 3, EXIT_UNREACHABLE = 6 };
/* For all transfers together. */
enum { TRANSFER_BYTES_MAX = 256 * 1024 * 1024 };

struct mount {
    struct mount_options options;
    struct fs fs;
    char pinned_bucket[CATENA_SNAPSHOT_PINNED_SIZE];
    char directory[PATH_MAX];
    char cache_directory[PATH_MAX];
    int log_fd;   /* -1: standard error */
    int ready_fd; /* to the process that waits at the terminal; -1: there is none */
};

static _Noreturn void fail(int status, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void fail(int status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)fputs("catena-mount: ", stderr);
    (void)vfprintf(stderr, format, arguments);
    (void)fputc('\n', stderr);
    va_end(arguments);
    _exit(status);
}

static bool has_mount(const char *directory)
{
    bool is_found = false;
    FILE *table = setmntent("/proc/self/mounts", "re");
    if (table == NULL)
        return false;
    for (const struct mntent *row; !is_found && (row = getmntent(table)) != NULL;)
        is_found =
            strcmp(row->mnt_dir, directory) == 0 && strcmp(row->mnt_type, "fuse.catena-mount") == 0;
    (void)endmntent(table);
    return is_found;
}

static bool has_same_files(const struct mount_options *options, const char *source)
{
    struct path top = {0};
    struct slice rest = slice_of_text(source);
    bool is_same = slice_equal(path_next_name(&rest), slice_of_text(options->bucket));
    while (is_same && rest.length > 0)
        is_same = path_descend(&top, path_next_name(&rest)) == 0;
    return is_same && (path_is_within(&top, &options->top) || path_is_within(&options->top, &top));
}

/* Two mounts are two devices to mv, so it removes the target before it opens the source. The kernel
 * refuses its rename without asking either mount: all that they see is an ordinary unlink. */
static void warn_of_second_mount(const struct mount_options *options)
{
    FILE *table = setmntent("/proc/self/mounts", "re");
    if (table == NULL)
        return;
    for (const struct mntent *row; (row = getmntent(table)) != NULL;) {
        if (strcmp(row->mnt_type, "fuse.catena-mount") != 0 ||
            (options->is_read_only && hasmntopt(row, "ro") != NULL) ||
            !has_same_files(options, row->mnt_fsname))
            continue;
        (void)fprintf(
            stderr,
            "catena-mount: warning: %s is mounted on %s too. If that is the same cluster, "
            "mv or cp of a file onto itself from one mount to the other can destroy it. "
            "mount --bind gives a second path without that risk\n",
            row->mnt_fsname, row->mnt_dir);
        break;
    }
    (void)endmntent(table);
}

static void check_directory(struct mount *mount)
{
    const char *name = mount->options.directory;
    struct stat status;
    struct statvfs space; /* never from the kernel's cache, so a dead mount shows */
    if (statvfs(name, &space) != 0 || stat(name, &status) != 0 ||
        realpath(name, mount->directory) == NULL) {
        if (errno == ENOTCONN)
            fail(EXIT_FAILURE,
                 "%s is a mount whose program has ended: remove it with fusermount3 -uz %s", name,
                 name);
        fail(errno == ENOENT ? EXIT_NOT_FOUND : EXIT_FAILURE, "cannot mount on %s: %s", name,
             strerror(errno));
    }
    if (!S_ISDIR(status.st_mode))
        fail(EXIT_FAILURE, "cannot mount on %s: it is not a directory", name);
    if (has_mount(mount->directory))
        fail(EXIT_FAILURE, "a bucket is mounted on %s already: fusermount3 -u %s unmounts it", name,
             name);
}

static const char *default_cache_directory(char *out)
{
    const char *caches = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    if (caches != NULL && caches[0] == '/')
        return text_format(out, PATH_MAX, "%s/catena", caches);
    if (home == NULL || home[0] == '\0') {
        const struct passwd *user = getpwuid(getuid());
        if (user == NULL)
            fail(ARGS_EXIT_USAGE, "this user has no home for the cache: name one with --cache-dir");
        home = user->pw_dir;
    }
    return text_format(out, PATH_MAX, "%s/.cache/catena", home);
}

static uint64_t raise_descriptors(void)
{
    struct rlimit limit = {0};
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    struct rlimit raised = {.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
    return setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
}

static void open_cache(struct mount *mount)
{
    char usual[PATH_MAX];
    const char *name = mount->options.cache_directory;
    if (name == NULL)
        name = default_cache_directory(usual);
    if (directory_make(name) != ERR_OK || realpath(name, mount->cache_directory) == NULL)
        fail(EXIT_FAILURE, "cannot make the cache directory %s: name another with --cache-dir",
             name);
    size_t length = strlen(mount->directory);
    if (strncmp(mount->cache_directory, mount->directory, length) == 0 &&
        (length == 1 || strchr("/", mount->cache_directory[length]) != NULL))
        fail(ARGS_EXIT_USAGE,
             "the cache directory %s would be inside the mount: name another with --cache-dir",
             name);
    int error = cache_init(&mount->fs.cache, mount->cache_directory, mount->options.cache_bytes,
                           raise_descriptors() / 2);
    if (error != 0)
        fail(EXIT_FAILURE, "cannot cache files in %s: %s; name another directory with --cache-dir",
             name, strerror(error));
}

static void open_log(struct mount *mount)
{
    char usual[PATH_MAX];
    const char *name = mount->options.log;
    if (name == NULL && mount->options.is_foreground)
        return;
    if (name == NULL)
        name = text_format(usual, sizeof usual, "%s/%s.log", mount->cache_directory,
                           mount->options.bucket);
    mount->log_fd = open(name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (mount->log_fd < 0)
        fail(EXIT_FAILURE, "cannot write the log %s: %s; name another with --log", name,
             strerror(errno));
}

/* Before the library has threads. The parent ends when the child has mounted, or as the child does.
 */
static void go_on_in_child(struct mount *mount)
{
    int ends[2];
    pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (child < 0)
        fail(EXIT_FAILURE, "cannot go to the background: %s", strerror(errno));
    (void)close(ends[child == 0 ? 0 : 1]);
    mount->ready_fd = ends[1];
    if (child == 0)
        return;
    char byte = 0;
    int status = 0;
    if (read(ends[0], &byte, 1) == 1)
        _exit(EXIT_SUCCESS);
    _exit(waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status)
                                                                   : EXIT_FAILURE);
}

static void leave_terminal(struct mount *mount)
{
    if (mount->ready_fd < 0)
        return;
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    (void)setsid();
    (void)dup2(null, STDIN_FILENO);
    (void)dup2(null, STDOUT_FILENO);
    (void)close(null);
    if (chdir("/") != 0 || write(mount->ready_fd, "", 1) != 1)
        fuse_session_exit(mount->fs.session); /* who asked for the mount has given up */
    (void)close(mount->ready_fd);
}

static void check_status(const struct mount *mount, enum catena_status status)
{
    const char *bucket = mount->options.bucket;
    if (status == CATENA_NO_BUCKET && mount->options.is_snapshot)
        fail(EXIT_NOT_FOUND, "there is no snapshot %s: catena snapshot ls lists them", bucket);
    if (status == CATENA_NO_BUCKET)
        fail(EXIT_NOT_FOUND, "there is no bucket %s: catena mb %s makes it", bucket, bucket);
    if (status != CATENA_OK && status != CATENA_NO_KEY)
        fail(status == CATENA_UNREACHABLE || status == CATENA_TIMEOUT ? EXIT_UNREACHABLE
             : status == CATENA_INVALID                               ? ARGS_EXIT_USAGE
                                                                      : EXIT_FAILURE,
             "cannot mount %s: %s", bucket, catena_error_text());
}

/* The library reads a renewed certificate again, when the working directory is another. */
static const char *certificate_of(const struct mount_options *options, char *out)
{
    char here[PATH_MAX];
    const char *name =
        options->certificate != NULL ? options->certificate : getenv("CATENA_CERTIFICATE");
    if (name == NULL || name[0] == '\0' || name[0] == '/' || getcwd(here, sizeof here) == NULL)
        return name;
    return text_format(out, PATH_MAX, "%s/%s", here, name);
}

static void open_store(struct mount *mount)
{
    char certificate[PATH_MAX];
    struct store *store = &mount->fs.store;
    struct catena_options options = CATENA_OPTIONS_INIT;
    store->bucket = mount->pinned_bucket;
    store->timeout_ms = (uint32_t)(mount->options.timeout_us / 1000);
    store->guesses_content_type = !mount->options.has_no_content_guess;
    options.masters = mount->options.masters;
    options.certificate = certificate_of(&mount->options, certificate);
    options.timeout_ms = store->timeout_ms;
    options.memory_bytes = TRANSFER_BYTES_MAX;
    options.knows_encrypted = true; /* to list and remove them; they are never opened */
    check_status(mount, catena_open(&options, &store->client));
    check_status(mount,
                 catena_snapshot_pin(store->client, mount->options.bucket, mount->pinned_bucket));
    check_status(mount,
                 catena_stat(store->client, store->bucket, PATH_OWN, strlen(PATH_OWN), NULL, NULL));
}

/* Its owner counts on that, and a mount has no key. */
static void refuse_encrypting_bucket(const struct mount *mount)
{
    const struct store *store = &mount->fs.store;
    struct gw_bucket_config *config = NULL;
    enum catena_status status = gw_bucket_config_fetch(store->client, store->bucket, &config);
    if (status == CATENA_CORRUPT) /* the document is no gateway's */
        return;
    check_status(mount, status);
    if (gw_bucket_config_section(config, GW_SECTION_ENCRYPTION).data != NULL)
        fail(EXIT_FAILURE,
             "gateways encrypt what is put into %s, and a mount would not: mount it with "
             "--read-only, or use another bucket",
             store->bucket);
    gw_bucket_config_drop(config);
}

/* Not refused, because it is the only way to reach keys below the name of an object. */
static void warn_of_file_as_prefix(struct mount *mount)
{
    const struct mount_options *options = &mount->options;
    struct object object = {0};
    if (options->top.length > 0 &&
        store_stat(&mount->fs.store, path_slice(&options->top), &object) == 0 && object.exists)
        (void)fprintf(stderr,
                      "catena-mount: warning: %s is a file. This mount shows only keys below that "
                      "name; to see the file, mount the directory that it is in\n",
                      options->source);
    object_release(&object);
}

static void open_fs(struct mount *mount)
{
    const struct mount_options *options = &mount->options;
    struct fs *fs = &mount->fs;
    fs->defaults = (struct file_defaults){options->uid, options->gid, options->umask};
    fs->lock_ttl_ms = (uint32_t)(options->lock_ttl_us / 1000);
    fs->is_write_behind = options->is_write_behind;
    fs->has_local_mmap = options->has_local_mmap;
    fs->has_local_locks = options->is_snapshot;
    fs_init(fs, &options->top);
    if (!options->is_read_only) {
        refuse_encrypting_bucket(mount);
        (void)move_recover(&fs->store, &options->top, 0); /* logs, and is tried again later */
    }
    if (!session_mount(fs, options, mount->directory))
        fail(EXIT_FAILURE,
             "cannot mount on %s: mounting needs access to /dev/fuse and the package fuse3, and "
             "for users other than root the right to write to the directory%s",
             options->directory,
             options->allows_others ? " and user_allow_other in /etc/fuse.conf" : "");
}

int main(int argc, char **argv)
{
    static struct mount mount = {.log_fd = -1, .ready_fd = -1};
    struct text text = {0};
    char quoted[512];
    enum args_outcome outcome = mount_options_parse(argc, argv, &mount.options, &text);
    if (outcome != ARGS_RUN) {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s%s", text_cstr(&text),
                      outcome == ARGS_HELP ? "" : "\n");
        text_release(&text);
        return outcome == ARGS_HELP ? EXIT_SUCCESS : ARGS_EXIT_USAGE;
    }
    check_directory(&mount);
    open_cache(&mount);
    if (!mount.options.is_foreground)
        go_on_in_child(&mount);
    open_store(&mount);
    open_log(&mount);
    warn_of_second_mount(&mount.options);
    warn_of_file_as_prefix(&mount);
    open_fs(&mount);
    if (mount.log_fd >= 0)
        (void)dup2(mount.log_fd, STDERR_FILENO);
    (void)log_quote(slice_of_text(mount.directory), quoted, sizeof quoted);
    log_info("mounted", "bucket=%s directory=%s pid=%d", mount.options.bucket, quoted, getpid());
    leave_terminal(&mount); /* the command returns now, and a script may read the pid at once */
    bool is_good = session_serve(&mount.fs, &mount.options);
    log_info("unmounted", "directory=%s", quoted);
    _exit(is_good ? EXIT_SUCCESS : EXIT_FAILURE);
}
