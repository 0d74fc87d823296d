#include "chainnode/io/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/daemon/log.h"
#include "base/daemon/ready.h"
#include "chainnode/io/obituary.h"

enum { OBITUARY_TIMEOUT_US = 3000000, SIGNAL_STATUS_BASE = 128 };
/* Of a worker that is dead and that somebody else waited for: as if it had exited with 1. */
enum { WAIT_STATUS_UNKNOWN = 1 << 8 };

static _Noreturn void worker_enter(const struct node_settings *settings, supervisor_worker *worker,
                                   int report_fd, pid_t supervisor, const sigset_t *mask)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) {
        log_error("supervisor_pdeathsig", "error=\"%s\"", strerror(errno));
        _exit(1);
    }
    /* The supervisor may have died before the line above took effect. */
    if (getppid() != supervisor)
        _exit(1);
    /* One that comes before the worker can reload must not end it. */
    sigset_t own = *mask;
    (void)sigaddset(&own, SIGHUP);
    (void)sigprocmask(SIG_SETMASK, &own, NULL);
    exit(worker(settings, report_fd, (uint32_t)supervisor));
}

/* A worker reports just before it says that it is ready. Until then the supervisor keeps --ready-fd
 * open, for the worker of its next start. */
static void follow_readiness(const struct node_settings *settings, int report_fd)
{
    int bytes = 0;
    if (ioctl(report_fd, FIONREAD, &bytes) != 0 || bytes > 0)
        ready_let_go(settings->own.ready_fd);
}

/* Until the worker is dead. Returns its wait status. SIGUSR1 stops it as failed. */
static int wait_for_worker(const struct node_settings *settings, pid_t worker, int report_fd,
                           const sigset_t *watched, bool has_terminal, bool *has_failed)
{
    for (;;) {
        int status;
        pid_t dead = waitpid(worker, &status, WNOHANG);
        int number = errno;
        follow_readiness(settings, report_fd);
        if (dead == worker)
            return status;
        if (dead < 0 && number == ECHILD)
            return WAIT_STATUS_UNKNOWN;
        number = sigwaitinfo(watched, NULL);
        if (number == SIGHUP && !has_terminal) {
            (void)kill(worker, SIGHUP); /* it reads the options again */
            (void)log_reopen();
            node_settings_follow(settings); /* or masters would refuse the obituary */
        } else if (number > 0 && number != SIGCHLD) {
            *has_failed |= number == SIGUSR1;
            log_info("stop_asked", "signal=%d worker=%d", number, (int)worker);
            (void)kill(worker, SIGTERM);
        }
    }
}

static int exit_status(int wait_status)
{
    return WIFSIGNALED(wait_status) ? SIGNAL_STATUS_BASE + WTERMSIG(wait_status)
                                    : WEXITSTATUS(wait_status);
}

static void log_death(pid_t worker, int wait_status)
{
    if (WIFSIGNALED(wait_status))
        log_error("worker_killed", "pid=%d signal=%d name=\"%s\"", (int)worker,
                  WTERMSIG(wait_status), strsignal(WTERMSIG(wait_status)));
    else
        log_info("worker_exited", "pid=%d status=%d", (int)worker, WEXITSTATUS(wait_status));
}

static int supervise(const struct node_settings *settings, pid_t worker, int report_fd,
                     const sigset_t *watched, bool has_terminal)
{
    bool has_failed = false;
    int wait_status =
        wait_for_worker(settings, worker, report_fd, watched, has_terminal, &has_failed);
    log_death(worker, wait_status);
    struct worker_report report;
    /* The pipe does not block; no report: the worker died before a master had taken it. */
    if (read(report_fd, &report, sizeof report) == (ssize_t)sizeof report) {
        /* A worker ends with 0 only if it was told to stop, and nothing has failed. */
        bool is_clean_stop = exit_status(wait_status) == 0 && !has_failed;
        bool confirmed = obituary_send(settings, &report, is_clean_stop, OBITUARY_TIMEOUT_US);
        log_info("obituary", "incarnation=%llu confirmed=%s",
                 (unsigned long long)report.incarnation, confirmed ? "true" : "false");
    }
    return exit_status(wait_status);
}

int supervisor_run(const struct node_settings *settings, supervisor_worker *worker)
{
    sigset_t watched;
    sigset_t former;
    (void)sigemptyset(&watched);
    (void)sigaddset(&watched, SIGTERM);
    (void)sigaddset(&watched, SIGINT);
    (void)sigaddset(&watched, SIGHUP);
    (void)sigaddset(&watched, SIGUSR1);
    (void)sigaddset(&watched, SIGCHLD);
    /* Blocked before the fork, so that no signal is lost between it and the first wait. */
    (void)sigprocmask(SIG_BLOCK, &watched, &former);
    /* Ignored, as whoever started us may have left it, the kernel would wait for the worker. */
    const struct sigaction by_default = {.sa_handler = SIG_DFL};
    (void)sigaction(SIGCHLD, &by_default, NULL);
    int report[2];
    if (pipe2(report, O_CLOEXEC | O_NONBLOCK) != 0) {
        log_error("supervisor_pipe", "error=\"%s\"", strerror(errno));
        return 1;
    }
    pid_t supervisor = getpid();
    /* The report wakes the supervisor as the worker's death does. */
    (void)fcntl(report[0], F_SETOWN, supervisor);
    (void)fcntl(report[0], F_SETSIG, SIGCHLD);
    (void)fcntl(report[0], F_SETFL, O_NONBLOCK | O_ASYNC);
    pid_t child = fork();
    if (child < 0) {
        log_error("supervisor_fork", "error=\"%s\"", strerror(errno));
        return 1;
    }
    if (child == 0) {
        (void)close(report[0]);
        worker_enter(settings, worker, report[1], supervisor, &former);
    }
    (void)close(report[1]);
    /* As in the worker (daemon_stop_reload): a terminal that is gone ends both. */
    int status = supervise(settings, child, report[0], &watched, isatty(STDERR_FILENO) == 1);
    (void)close(report[0]);
    (void)sigprocmask(SIG_SETMASK, &former, NULL); /* another program may follow in this process */
    return status;
}
