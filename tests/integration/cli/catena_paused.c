/* Linked into a copy of `catena` that stops itself with SIGSTOP before it commits its N-th stream,
 * where N is $PAUSE_AT_COMMIT. The test can then kill it, or change the bucket under it. */
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>

#include "client/include/catena.h"

/* The names are those of the linker's --wrap. */
__typeof__(catena_put_stream_commit) __real_catena_put_stream_commit,
    __wrap_catena_put_stream_commit;

/* Commits run one at a time, so exactly N - 1 are done at the stop. */
enum catena_status __wrap_catena_put_stream_commit(struct catena_put_stream *stream,
                                                   struct catena_info *ret_info)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static unsigned long commits;
    const char *pause_at = getenv("PAUSE_AT_COMMIT");
    (void)pthread_mutex_lock(&mutex);
    if (pause_at != NULL && ++commits == strtoul(pause_at, NULL, 10))
        (void)raise(SIGSTOP);
    enum catena_status status = __real_catena_put_stream_commit(stream, ret_info);
    (void)pthread_mutex_unlock(&mutex);
    return status;
}
