/* What every daemon does with its process: ends on SIGTERM, SIGINT and SIGHUP by setting a flag and
 * waking its loop, survives failed writes, takes all the file descriptors that it may have. A
 * daemon that can read its options again does that on SIGHUP instead. */
#ifndef CATENA_BASE_DAEMON_DAEMON_H
#define CATENA_BASE_DAEMON_DAEMON_H

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct daemon_stop {
    atomic_bool *asked;
    pthread_mutex_t mutex; /* the loop that is woken comes and goes */
    void (*wake)(void *context);
    void *context;
    void (*reload)(void *context);
    void *reload_context;
    pthread_t thread;
    sigset_t signals;
};

/* Call it before any other thread is started: they inherit the blocked signals. The first signal
 * sets *asked and wakes; later ones change nothing. Until then, the signals' thread gives the free
 * pages of the heap back to the kernel once a minute. */
void daemon_stop_start(struct daemon_stop *stop, atomic_bool *asked);
/* From now on a signal calls wake(context), on the signals' thread. NULL: nothing to wake; after
 * that no call is running any more. A signal that came before is in *asked. */
void daemon_stop_attach(struct daemon_stop *stop, void (*wake)(void *context), void *context);
/* From now on SIGHUP calls reload(context), on the signals' thread, and stops nothing; except in a
 * process that writes to a terminal: there it says that the terminal is gone. NULL: it stops again,
 * and no call is running any more. */
void daemon_stop_reload(struct daemon_stop *stop, void (*reload)(void *context), void *context);
void daemon_stop_end(struct daemon_stop *stop);

/* Few arenas of malloc. One thread allocates and another frees: with an arena for each, all of them
 * would hold what one could use again. Before any other thread is started. Returns how many. */
uint32_t daemon_arenas_bound(void);
/* A write to a closed pipe or socket, or beyond the limit on file size, fails with an error and
 * does not kill the process. Call it before the first line is logged. */
void daemon_ignore_write_signals(void);
/* The soft limit of open files becomes the hard one. */
void daemon_files_limit_raise(void);
/* How many of the wanted connections may be accepted so that `kept` descriptors, or half of them
 * where there are few, are left for files and for connections that this process opens itself. It
 * counts a quarter more, which are accepted only to be told that there is no place. */
uint32_t daemon_connections_bound(uint32_t wanted, uint32_t kept);

#endif
