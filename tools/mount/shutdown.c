#include "tools/mount/shutdown.h"

#include <semaphore.h>
#include <signal.h>

#include "base/contract.h"
#include "base/daemon/daemon.h"
#include "tools/mount/files/file_lock.h"

enum { WAKE_EVERY_NS = 10000000 };

static sem_t signalled;
static atomic_int caught_signal;
static pthread_t loop_thread;
static bool has_loop_ended; /* guarded by the mutex of the file system */

static void on_signal(int number)
{
    int saved = errno;
    caught_signal = number;
    (void)sem_post(&signalled);
    errno = saved;
}

void shutdown_catch_signals(void)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
    (void)sem_init(&signalled, 0, 0);
    loop_thread = pthread_self();
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        struct sigaction old;
        /* Without SA_RESTART, because only an interrupted wait makes the loop look at its flag. */
        if (sigaction(numbers[i], NULL, &old) == 0 && old.sa_handler != SIG_IGN)
            (void)sigaction(numbers[i], &(struct sigaction){.sa_handler = on_signal}, NULL);
    }
    daemon_ignore_write_signals();
}

void *shutdown_at_signal(void *context)
{
    struct fs *fs = context;
    while (sem_wait(&signalled) != 0)
        continue;
    fs_enter(fs);
    file_lock_stop_dropping_pages(fs);
    fuse_session_exit(fs->session);
    /* The loop misses a signal that comes between its look at the flag and its wait. */
    while (!has_loop_ended) {
        (void)pthread_kill(loop_thread, caught_signal);
        fs_leave(fs);
        (void)nanosleep(&(struct timespec){.tv_nsec = WAKE_EVERY_NS}, NULL);
        fs_enter(fs);
    }
    fs_leave(fs);
    return NULL;
}

void shutdown_note_loop_ended(void)
{
    has_loop_ended = true;
}
