#include "tools/chaos/host/host.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/text.h"
#include "tools/chaos/host/disk.h"

extern char **environ;

enum { NO_EXEC = 127 };

static char *copy_text(const char *text)
{
    size_t size = strlen(text) + 1;
    char *copy = mem_alloc(size);
    memcpy(copy, text, size);
    return copy;
}

static void free_command(struct host *host)
{
    for (size_t i = 0; host->argv != NULL && host->argv[i] != NULL; i++)
        mem_free(host->argv[i]);
    mem_free(host->argv);
    host->argv = NULL;
}

void host_set_command(struct host *host, const char *const *arguments)
{
    size_t count = 0;
    free_command(host);
    while (arguments[count] != NULL)
        count++;
    host->argv = mem_calloc(count + 3, sizeof(char *));
    for (size_t i = 0; i < count; i++)
        host->argv[i] = copy_text(arguments[i]);
    if (host->certificate[0] != '\0') {
        host->argv[count] = copy_text("--certificate");
        host->argv[count + 1] = copy_text(host->certificate);
    }
}

void host_set_program(struct host *host, const char *program)
{
    mem_free(host->argv[0]);
    host->argv[0] = copy_text(program);
}

/* After fork in a process with threads: async-signal-safe calls only. */
static _Noreturn void become(const struct host *host, const struct network *network, int log,
                             char *const *environment)
{
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    /* Ctrl-C is for who runs the test: that ends the hosts when it has written its report. */
    (void)setsid();
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && network_enter(network, host->index) &&
        dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0)
        (void)execve(host->argv[0], host->argv, environment);
    _exit(NO_EXEC);
}

bool host_start(struct host *host, const struct network *network, const char *layer,
                struct text *why)
{
    char preload[HOST_PATH_BYTES + 16];
    char control[HOST_PATH_BYTES + 32];
    char number[32];
    size_t count = 0;
    while (environ[count] != NULL)
        count++;
    char **environment = mem_calloc(count + 4, sizeof(char *));
    for (count = 0; environ[count] != NULL; count++)
        environment[count] = environ[count];
    if (layer != NULL) {
        (void)text_format(preload, sizeof preload, "LD_PRELOAD=%s", layer);
        (void)text_format(control, sizeof control, "CATENA_CHAOS_DISK=%s.disk", host->dir);
        (void)text_format(number, sizeof number, "CATENA_CHAOS_HOST=%u",
                          network->proxy == NULL ? 0 : host->index + 1);
        environment[count++] = preload;
        environment[count++] = control;
        environment[count++] = number;
    }
    environment[count] = NULL;
    char path[HOST_PATH_BYTES + 8];
    (void)text_format(path, sizeof path, "%s.log", host->dir);
    int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    pid_t child = log < 0 ? -1 : fork();
    if (child == 0)
        become(host, network, log, environment);
    mem_free(environment);
    if (log >= 0)
        (void)close(log);
    if (child < 0) {
        text_append(why, "%s cannot be started: %s", host->name, strerror(errno));
        return false;
    }
    host->pid = child;
    host->is_expected_to_end = false;
    host->starts++;
    return true;
}

/* The node says so in its directory: "ready role=node id=1 incarnation=1 pid=12 supervisor=11 ...".
 * The line is of a former life if the supervisor is another one. */
static pid_t worker_of(const struct host *host)
{
    char path[HOST_PATH_BYTES + 8];
    char line[512] = "";
    (void)text_format(path, sizeof path, "%s/ready", host->dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    ssize_t length = read(fd, line, sizeof line - 1);
    (void)close(fd);
    const char *worker = length > 0 ? strstr(line, " pid=") : NULL;
    const char *supervisor = length > 0 ? strstr(line, " supervisor=") : NULL;
    if (worker == NULL || supervisor == NULL || strtol(supervisor + 12, NULL, 10) != host->pid)
        return 0;
    return (pid_t)strtol(worker + 5, NULL, 10);
}

pid_t host_worker(const struct host *host)
{
    return host->pid == 0 || host->kind != HOST_NODE ? host->pid : worker_of(host);
}

void host_signal(struct host *host, int number)
{
    if (host->is_server) {
        host_signal_tree(host, number);
        return;
    }
    pid_t worker = host_worker(host);
    if (host->pid > 0)
        (void)kill(host->pid, number);
    if (worker > 0 && worker != host->pid)
        (void)kill(worker, number);
}

bool host_note_end(struct host *host, int status)
{
    host->pid = 0;
    host->status = status;
    return !host->is_expected_to_end && !host->has_bad_disk;
}

void host_release(struct host *host)
{
    disk_close(host->disk);
    free_command(host);
}
