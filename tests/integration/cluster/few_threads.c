/* Loaded into a program (LD_PRELOAD): it may have THREADS_MOST threads at a time. RLIMIT_NPROC
 * would count other processes of the user too, and does not bind root. */
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>

__attribute__((visibility("default"))) int pthread_create(pthread_t *thread,
                                                          const pthread_attr_t *attributes,
                                                          void *(*run)(void *), void *argument)
{
    int (*real)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);
    const char *most = getenv("THREADS_MOST");
    struct stat tasks; /* a link for each thread, and two of every directory */
    if (most != NULL && stat("/proc/self/task", &tasks) == 0 &&
        tasks.st_nlink - 2 >= strtoul(most, NULL, 10))
        return EAGAIN;
    *(void **)&real = dlsym(RTLD_NEXT, "pthread_create");
    return real(thread, attributes, run, argument);
}
