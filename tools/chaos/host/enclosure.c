#include "tools/chaos/host/enclosure.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STATUS_SIGNALLED = 128 };

static bool write_file(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool is_written = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);
    if (fd >= 0)
        (void)close(fd);
    return is_written;
}

/* In a new user namespace: who started this is root there, and only there. */
static bool become_root(unsigned user, unsigned group)
{
    char line[64];
    (void)text_format(line, sizeof line, "0 %u 1", user);
    if (!write_file("/proc/self/uid_map", line) || !write_file("/proc/self/setgroups", "deny"))
        return false;
    (void)text_format(line, sizeof line, "0 %u 1", group);
    return write_file("/proc/self/gid_map", line);
}

/* Says one byte when everything is in place; none: errno follows. */
static void enter(bool is_user, unsigned user, unsigned group, int report, int parent)
{
    bool is_in = prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && (!is_user || become_root(user, group)) &&
                 mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
                 mount("proc", "/proc", "proc", 0, NULL) == 0;
    int error = is_in ? 0 : errno;
    /* The parent may have died before the first line took effect: its end of the pipe is closed. */
    struct pollfd watch = {.fd = parent, .events = POLLIN};
    if (write(report, &error, sizeof error) != (ssize_t)sizeof error || !is_in ||
        poll(&watch, 1, 0) != 0)
        _exit(1);
    (void)close(report);
}

static int wait_for(pid_t child, const sigset_t *watched)
{
    for (;;) {
        int status = 0;
        pid_t ended = waitpid(child, &status, WNOHANG);
        if (ended == child)
            return WIFSIGNALED(status) ? STATUS_SIGNALLED + WTERMSIG(status) : WEXITSTATUS(status);
        int number = sigwaitinfo(watched, NULL);
        if (number == SIGTERM || number == SIGINT || number == SIGHUP)
            (void)kill(child, SIGTERM);
    }
}

/* 0, or why there is no such child. */
static int try_run(bool is_user, int (*inside)(void *context), void *context, int *ret_status)
{
    int report[2];
    int life[2];
    sigset_t watched;
    sigset_t former;
    if (pipe2(report, O_CLOEXEC) != 0 || pipe2(life, O_CLOEXEC) != 0)
        return errno;
    (void)sigemptyset(&watched);
    const int signals[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        (void)sigaddset(&watched, signals[i]);
    (void)sigprocmask(SIG_BLOCK, &watched, &former);
    unsigned user = getuid();
    unsigned group = getgid();
    unsigned long flags = CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | SIGCHLD;
    (void)fflush(NULL);
    long child = syscall(SYS_clone, flags | (is_user ? CLONE_NEWUSER : 0), 0, 0, 0, 0);
    int error = child < 0 ? errno : 0;
    if (child == 0) {
        (void)close(life[1]);
        enter(is_user, user, group, report[1], life[0]);
        (void)sigprocmask(SIG_SETMASK, &former, NULL);
        exit(inside(context));
    }
    (void)close(report[1]);
    (void)close(life[0]);
    if (child > 0 && read(report[0], &error, sizeof error) != (ssize_t)sizeof error)
        error = ECHILD;
    if (child > 0) {
        int status = wait_for((pid_t)child, &watched);
        if (error == 0)
            *ret_status = status;
    }
    (void)close(report[0]);
    (void)close(life[1]);
    (void)sigprocmask(SIG_SETMASK, &former, NULL);
    return error;
}

bool enclosure_run(int (*inside)(void *context), void *context, int *ret_status, struct text *why)
{
    int error = geteuid() == 0 ? try_run(false, inside, context, ret_status) : EPERM;
    if (error == EPERM)
        error = try_run(true, inside, context, ret_status);
    if (error != 0)
        text_append(why, "namespaces are not allowed here (%s)", strerror(error));
    return error == 0;
}
