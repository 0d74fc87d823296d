#include "base/daemon/daemon.h"

#include <errno.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/system/allowance.h"

static bool has_reloaded(struct daemon_stop *stop)
{
    (void)pthread_mutex_lock(&stop->mutex);
    bool can_reload = stop->reload != NULL;
    if (can_reload)
        stop->reload(stop->reload_context);
    (void)pthread_mutex_unlock(&stop->mutex);
    return can_reload;
}

/* By itself, glibc gives back only the end of its heap, so a process would keep its peak (D271). */
static int await_signal(const sigset_t *signals)
{
    const struct timespec trim_period = {.tv_sec = 60};
    for (;;) {
        int number = sigtimedwait(signals, NULL, &trim_period);
        if (number > 0)
            return number;
        if (errno == EAGAIN)
            (void)malloc_trim(0);
    }
}

static void *run(void *argument)
{
    struct daemon_stop *stop = argument;
    int number = 0;
    do {
        number = await_signal(&stop->signals);
    } while (number == SIGHUP && has_reloaded(stop));
    atomic_store(stop->asked, true);
    (void)pthread_mutex_lock(&stop->mutex);
    if (stop->wake != NULL)
        stop->wake(stop->context);
    (void)pthread_mutex_unlock(&stop->mutex);
    return NULL;
}

void daemon_stop_start(struct daemon_stop *stop, atomic_bool *asked)
{
    stop->asked = asked;
    stop->wake = NULL;
    stop->context = NULL;
    stop->reload = NULL;
    (void)sigemptyset(&stop->signals);
    (void)sigaddset(&stop->signals, SIGTERM);
    (void)sigaddset(&stop->signals, SIGINT);
    (void)sigaddset(&stop->signals, SIGHUP);
    int failed = pthread_sigmask(SIG_BLOCK, &stop->signals, NULL);
    daemon_ignore_write_signals();
    failed |= pthread_mutex_init(&stop->mutex, NULL);
    failed |= pthread_create(&stop->thread, NULL, run, stop);
    PRE(failed == 0);
}

void daemon_stop_attach(struct daemon_stop *stop, void (*wake)(void *context), void *context)
{
    (void)pthread_mutex_lock(&stop->mutex);
    stop->wake = wake;
    stop->context = context;
    (void)pthread_mutex_unlock(&stop->mutex);
}

void daemon_stop_reload(struct daemon_stop *stop, void (*reload)(void *context), void *context)
{
    (void)pthread_mutex_lock(&stop->mutex);
    stop->reload = isatty(STDERR_FILENO) == 1 ? NULL : reload;
    stop->reload_context = context;
    (void)pthread_mutex_unlock(&stop->mutex);
}

void daemon_stop_end(struct daemon_stop *stop)
{
    (void)pthread_kill(stop->thread, SIGTERM);
    (void)pthread_join(stop->thread, NULL);
    (void)pthread_mutex_destroy(&stop->mutex);
}

uint32_t daemon_connections_bound(uint32_t wanted, uint32_t kept)
{
    enum { FEW = 16 };
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return wanted;
    rlim_t room = limit.rlim_cur / 2 > kept ? limit.rlim_cur - kept : limit.rlim_cur / 2;
    rlim_t bound = room > 2 * FEW ? (room - FEW) / 5 * 4 : FEW;
    return bound < wanted ? (uint32_t)bound : wanted;
}

uint32_t daemon_arenas_bound(void)
{
    enum { PROCESSORS_PER_ARENA = 4 };
    uint32_t arenas = allowance_cpus() / PROCESSORS_PER_ARENA;
    arenas = arenas > 1 ? arenas : 1;
    (void)mallopt(M_ARENA_MAX, (int)arenas);
    return arenas;
}

void daemon_ignore_write_signals(void)
{
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    (void)sigaction(SIGPIPE, &ignore, NULL);
    (void)sigaction(SIGXFSZ, &ignore, NULL);
}

void daemon_files_limit_raise(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}
