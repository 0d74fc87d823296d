#include "wire/transport/thread.h"

#include <signal.h>

#include "base/contract.h"

void thread_ignores_signals(void)
{
    sigset_t all;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, NULL);
}

bool thread_detach(void *(*run)(void *argument), void *argument)
{
    pthread_attr_t attributes;
    pthread_t thread;
    int failed = pthread_attr_init(&attributes);
    failed |= pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    INVARIANT(failed == 0);
    failed = pthread_create(&thread, &attributes, run, argument);
    (void)pthread_attr_destroy(&attributes);
    return failed == 0;
}
