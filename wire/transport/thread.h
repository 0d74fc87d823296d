/* The transport's own threads. */
#ifndef CATENA_WIRE_TRANSPORT_THREAD_H
#define CATENA_WIRE_TRANSPORT_THREAD_H

#include <pthread.h>
#include <stdbool.h>

/* A library's thread: signals are for the program's own. First thing in a thread. */
void thread_ignores_signals(void);
/* Starts a thread that nobody joins. False: the system has none left. */
bool thread_detach(void *(*run)(void *argument), void *argument);

#endif
