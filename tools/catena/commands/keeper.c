#include "tools/catena/commands/keeper.h"

#include <errno.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/text.h"

enum { STATUS_CANNOT_RUN = 126, STATUS_NOT_FOUND = 127, STATUS_SIGNAL = 128, LOOK_MS = 10 };

static int shell_status(int status)
{
    return WIFSIGNALED(status) ? STATUS_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

/* ---- the keeper's process ---- */

struct kept {
    pid_t command; /* 0: it has ended */
    int status;
    bool is_broken_off; /* by a signal: its children are not meant to go on */
};

struct pids {
    pid_t *items;
    size_t count;
};

static void add_children(struct pids *pids, pid_t parent)
{
    char pattern[64];
    char *word = NULL;
    size_t size = 0;
    glob_t threads;
    if (glob(text_format(pattern, sizeof pattern, "/proc/%d/task/*/children", parent), 0, NULL,
             &threads) != 0)
        return;
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        FILE *file = fopen(threads.gl_pathv[i], "re");
        if (file == NULL)
            continue;
        while (getdelim(&word, &size, ' ', file) > 0) {
            pid_t child = (pid_t)strtol(word, NULL, 10);
            if (child <= 0) /* kill() would take it for a group */
                continue;
            pids->items = cli_realloc(pids->items, (pids->count + 1) * sizeof *pids->items);
            pids->items[pids->count++] = child;
        }
        (void)fclose(file);
    }
    free(word);
    globfree(&threads);
}

/* In a namespace of processes that has not mounted its own, the numbers of /proc mean others. */
static bool proc_is_ours(void)
{
    char self[16] = "";
    return readlink("/proc/self", self, sizeof self - 1) > 0 && strtol(self, NULL, 10) == getpid();
}

/* Parents first: a shell that saw its child end would go on with its next line. False: nobody got
 * it. */
static bool signal_all(const struct kept *kept, int number)
{
    struct pids pids = {0};
    if (proc_is_ours())
        add_children(&pids, getpid());
    for (size_t i = 0; i < pids.count; i++)
        add_children(&pids, pids.items[i]);
    bool is_sent = kept->command != 0 && kill(kept->command, number) == 0;
    for (size_t i = 0; i < pids.count; i++)
        if (pids.items[i] != kept->command && kill(pids.items[i], number) == 0)
            is_sent = true;
    free(pids.items);
    return is_sent;
}

/* False: no child is left. */
static bool reap(struct kept *kept)
{
    int status = 0;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        if (pid == kept->command) {
            kept->command = 0;
            kept->status = shell_status(status);
            kept->is_broken_off |= WIFSIGNALED(status);
        }
    return pid == 0;
}

static void end_all(struct kept *kept, uint32_t grace_ms)
{
    uint64_t until_us = clock_boot_us() + grace_ms * 1000ull;
    (void)signal_all(kept, SIGTERM);
    while (reap(kept) && (clock_boot_us() < until_us || signal_all(kept, SIGKILL)))
        (void)poll(NULL, 0, LOOK_MS);
}

static _Noreturn void cannot_run(const struct cli *cli, const char *program)
{
    int why = errno;
    (void)cli_error(cli, CLI_FAILED, "cannot run %s: %s", program, strerror(why));
    _exit(why == ENOENT ? STATUS_NOT_FOUND : STATUS_CANNOT_RUN);
}

static pid_t start_command(const struct cli *cli, char *const *command, const sigset_t *mask)
{
    pid_t keeper = getpid();
    pid_t pid = fork();
    if (pid > 0)
        return pid;
    /* For the case that the keeper is killed too. */
    if (pid == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == keeper) {
        (void)sigprocmask(SIG_SETMASK, mask, NULL);
        (void)execvp(command[0], command);
    }
    cannot_run(cli, command[0]);
}

/* False: the command is not wanted any more. */
static bool await_start(int socket)
{
    ssize_t length = recv(socket, NULL, 0, MSG_PEEK | MSG_TRUNC);
    if (length <= 0)
        return false;
    char *variable = cli_alloc((size_t)length);
    return recv(socket, variable, (size_t)length, 0) == length && putenv(variable) == 0;
}

static int keep(int socket, const struct cli *cli, char *const *command, uint32_t grace_ms)
{
    sigset_t set;
    sigset_t before;
    /* What is sent to the whole group, or to all that are called catena, is not for the keeper. */
    (void)sigfillset(&set);
    (void)sigprocmask(SIG_SETMASK, &set, &before);
    (void)prctl(PR_SET_NAME, "lock-keeper");
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (!await_start(socket))
        return STATUS_CANNOT_RUN;
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGCHLD);
    int children = signalfd(-1, &set, SFD_CLOEXEC);
    if (children < 0)
        cannot_run(cli, command[0]);
    struct kept kept = {.command = start_command(cli, command, &before), .status = CLI_FAILED};
    while (reap(&kept) && kept.command != 0) {
        struct pollfd ready[] = {{.fd = children, .events = POLLIN},
                                 {.fd = socket, .events = POLLIN}};
        struct signalfd_siginfo ended;
        int number = 0;
        if (poll(ready, 2, -1) <= 0)
            continue;
        if (ready[1].revents == 0 && read(children, &ended, sizeof ended) > 0)
            continue;
        if (recv(socket, &number, sizeof number, 0) <= 0)
            break;
        kept.is_broken_off |= number != SIGUSR1 && number != SIGUSR2;
        (void)kill(kept.command, number);
    }
    if (kept.command != 0 || kept.is_broken_off)
        end_all(&kept, grace_ms);
    return kept.status;
}

/* ---- ours ---- */

bool keeper_open(struct keeper *keeper, const struct cli *cli, char *const *command,
                 uint32_t grace_ms)
{
    int ends[2];
    /* If our parent has left it ignored, no status could be waited for. */
    const struct sigaction usual = {.sa_handler = SIG_DFL};
    (void)sigaction(SIGCHLD, &usual, NULL);
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return false;
    *keeper = (struct keeper){.pid = fork(), .socket = ends[0]};
    if (keeper->pid <= 0)
        (void)close(ends[0]);
    if (keeper->pid == 0)
        _exit(keep(ends[1], cli, command, grace_ms));
    (void)close(ends[1]);
    return keeper->pid > 0;
}

void keeper_start(const struct keeper *keeper, const char *variable)
{
    if (send(keeper->socket, variable, strlen(variable) + 1, MSG_NOSIGNAL) < 0)
        (void)shutdown(keeper->socket, SHUT_WR); /* or both would wait for ever */
}

void keeper_signal(const struct keeper *keeper, int number)
{
    (void)send(keeper->socket, &number, sizeof number, MSG_NOSIGNAL | MSG_DONTWAIT);
}

bool keeper_has_ended(const struct keeper *keeper, int wait_ms)
{
    struct pollfd closed = {.fd = keeper->socket, .events = POLLIN};
    return poll(&closed, 1, wait_ms) > 0;
}

int keeper_close(struct keeper *keeper)
{
    int status = 0;
    (void)close(keeper->socket);
    while (waitpid(keeper->pid, &status, 0) < 0)
        if (errno != EINTR)
            return CLI_FAILED;
    return shell_status(status);
}
