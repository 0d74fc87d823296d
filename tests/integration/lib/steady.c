/* A steady load on a cluster that runs already, judged as a history:
 *
 *   steady BUCKET    masters: CATENA_MASTERS
 *
 * Puts, conditional puts and gets until standard input says something or ends; meanwhile a line for
 * every hundred operations. Ends with status 0 only if every operation succeeded and nothing was
 * violated. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/integration/lib/workload.h"

static size_t operations(struct workload *workload)
{
    (void)pthread_mutex_lock(&workload->history.lock);
    size_t count = workload->history.count;
    (void)pthread_mutex_unlock(&workload->history.lock);
    return count;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        (void)fprintf(stderr, "usage: steady BUCKET\n");
        return 2;
    }
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.timeout_ms = 60000;
    struct catena_client *client = NULL;
    if (catena_open(&options, &client) != CATENA_OK)
        test_fail("catena_open: %s", catena_error_text());
    struct workload workload;
    workload_start(&workload, client, argv[1]);
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    for (size_t told = 0; poll(&input, 1, 20) == 0;)
        for (size_t count = operations(&workload); told + 100 <= count; told += 100) {
            (void)printf("%zu operations\n", told + 100);
            (void)fflush(stdout);
        }
    workload_finish(&workload);
    workload_release(&workload);
    catena_close(client);
    return EXIT_SUCCESS;
}
