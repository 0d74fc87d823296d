#include "tools/chaos/workload/own_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EXIT_USAGE = 2, EXIT_NO_EXEC = 127 };

/* Of the calling thread alone. Its root and working directory become its own too. */
static bool leave_mount_namespace(void)
{
    return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

static void *try_mounting(void *ret_obstacle)
{
    const char **obstacle = ret_obstacle;
    char options[96];
    int device = open("/dev/fuse", O_RDWR | O_CLOEXEC);
    (void)text_format(options, sizeof options, "fd=%d,rootmode=40000,user_id=%u,group_id=%u",
                      device, getuid(), getgid());
    if (device < 0)
        *obstacle = "FUSE is missing: /dev/fuse cannot be opened";
    else if (!leave_mount_namespace())
        *obstacle = "it needs root, or --network namespaces, for a mount namespace";
    else if (mount("catena-chaos", "/dev", "fuse", MS_NOSUID | MS_NODEV, options) != 0)
        *obstacle = "FUSE file systems cannot be mounted here";
    else
        *obstacle = NULL;
    if (device >= 0)
        (void)close(device);
    return NULL;
}

/* In a thread, whose namespace ends with it. */
const char *own_mount_obstacle(void)
{
    const char *obstacle = "no thread can be started";
    pthread_t thread;
    if (pthread_create(&thread, NULL, try_mounting, &obstacle) == 0)
        (void)pthread_join(thread, NULL);
    return obstacle;
}

static bool make_place(struct own_mount *own, const struct load_options *options)
{
    char directory[PATH_MAX];
    (void)text_format(own->base, sizeof own->base, "%s.mount-%u", options->history,
                      options->number);
    (void)text_format(directory, sizeof directory, "%s/files", own->base);
    if (!leave_mount_namespace() || (mkdir(own->base, 0700) != 0 && errno != EEXIST) ||
        mount("catena-chaos", own->base, "tmpfs", MS_NOSUID | MS_NODEV, "mode=700") != 0 ||
        mkdir(directory, 0700) != 0)
        return false;
    memcpy(own->directory, directory, sizeof directory);
    return true;
}

/* Its log goes where the client's does. */
static pid_t spawn(const struct own_mount *own, const struct load_options *options)
{
    char program[PATH_MAX];
    char timeout[32];
    (void)text_format(program, sizeof program, "%s/catena-mount", options->bin);
    (void)text_format(timeout, sizeof timeout, "--timeout=%dms", LOAD_TIMEOUT_MS);
    /* No promise may depend on announcements of changes. */
    const char *const arguments[] = {program,          "--foreground", "--no-watch",  "--masters",
                                     options->masters, timeout,        "--cache-dir", own->base,
                                     load_bucket,      own->directory, NULL};
    pid_t parent = getpid();
    pid_t child = fork();
    if (child != 0)
        return child;
    /* After fork in a process with threads: async-signal-safe calls only. */
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)setsid(); /* Ctrl-C is for the client, which then unmounts */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent)
        (void)execv(program, (char *const *)(uintptr_t)arguments);
    _exit(EXIT_NO_EXEC);
}

static void note_end(struct own_mount *own, int status, struct text *why)
{
    if (WIFSIGNALED(status))
        text_append(why, "catena-mount ended with signal %d", WTERMSIG(status));
    else if (own->is_mounted || WEXITSTATUS(status) == EXIT_USAGE ||
             WEXITSTATUS(status) == EXIT_NO_EXEC)
        text_append(why, "catena-mount ended with status %d", WEXITSTATUS(status));
    (void)umount2(own->directory, MNT_DETACH);
    own->pid = 0;
    own->is_mounted = false;
}

bool own_mount_poll(struct own_mount *own, const struct load_options *options, struct text *why)
{
    struct statfs kind;
    int status = 0;
    if (own->pid != 0 && waitpid(own->pid, &status, WNOHANG) == own->pid) {
        note_end(own, status, why);
        return false;
    }
    if (own->pid == 0) {
        pid_t child =
            own->directory[0] != '\0' || make_place(own, options) ? spawn(own, options) : -1;
        if (child < 0)
            text_append(why, "catena-mount cannot be started in %s: %s", own->base,
                        strerror(errno));
        own->pid = child < 0 ? 0 : child;
        return false;
    }
    if (!own->is_mounted)
        own->is_mounted = statfs(own->directory, &kind) == 0 && kind.f_type == FUSE_SUPER_MAGIC;
    return own->is_mounted;
}

void own_mount_end(struct own_mount *own)
{
    if (own->pid != 0) {
        (void)kill(own->pid, SIGTERM);
        while (waitpid(own->pid, NULL, 0) < 0 && errno == EINTR)
            ;
    }
    if (own->base[0] != '\0') {
        (void)umount2(own->base, MNT_DETACH);
        (void)rmdir(own->base);
    }
    *own = (struct own_mount){0};
}
