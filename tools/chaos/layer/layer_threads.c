/* Loaded into a daemon before everything else (LD_PRELOAD): a host that has no threads left.
 * RLIMIT_NPROC would count the processes of all hosts, and does not bind root. */
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>

#include "tools/chaos/layer/layer.h"

LAYER int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                         void *argument)
{
    int (*real)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);
    if (atomic_load(&layer_control->has_no_threads) != 0)
        return EAGAIN;
    *(void **)&real = dlsym(RTLD_NEXT, "pthread_create");
    return real(thread, attributes, run, argument);
}
