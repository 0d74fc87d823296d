/* The library in the children of fork().
 *
 *   library_forks shared BUSY_FORKS    linked with libcatena.so: children open clients of their own
 *   library_forks static               linked with libcatena.a: they are refused */
#include <dlfcn.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/wait.h>

#include "tests/integration/library/expect.h"

enum { HANG_S = 120, LARGE_BYTES = 300000, OPENERS = 2 };

static const char bucket[] = "forks";
static char large[LARGE_BYTES];

/* What the parent has in use when it forks. */
static struct {
    struct catena_client *client;
    struct catena_put_stream *put;
    struct catena_get_stream *get;
    struct catena_watch *watch;
    struct catena_lock *lock;
} parent;

static void in_child(void (*work)(void))
{
    int status = 0;
    pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        (void)alarm(HANG_S);
        work();
        exit(0); /* with the exit handlers of all libraries */
    }
    CHECK(waitpid(pid, &status, 0) == pid);
    CHECK(!WIFSIGNALED(status));
    CHECK(WEXITSTATUS(status) == 0);
}

static struct catena_client *open_client(void)
{
    struct catena_client *client;
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.timeout_ms = HANG_S * 1000;
    OK(catena_open(&options, &client));
    return client;
}

static void never_called(void *context, const struct catena_result *result)
{
    (void)context;
    (void)result;
    CHECK(false);
}

#define REFUSED(call) FAILS(CATENA_INVALID, "fork()", call)

static void use_inherited_client(void)
{
    struct catena_client *client = parent.client;
    struct catena_list list;
    struct catena_cluster *cluster;
    struct catena_lock *lock;
    void *value;
    size_t length;
    REFUSED(catena_put(client, bucket, KEY("inherited"), "v", 1, NULL, NULL));
    REFUSED(catena_get(client, bucket, KEY("large"), NULL, &value, &length, NULL));
    REFUSED(catena_append(client, bucket, KEY("inherited"), "v", 1, NULL, NULL, NULL));
    REFUSED(catena_tags_set(client, bucket, KEY("large"), NULL, 0, NULL, NULL));
    REFUSED(catena_list(client, bucket, NULL, 0, NULL, 0, NULL, 10, &list));
    REFUSED(catena_bucket_create(client, "inherited"));
    REFUSED(catena_cluster_get(client, &cluster));
    REFUSED(catena_lock_acquire(client, bucket, KEY("other"), NULL, &lock));
    catena_batch_begin(client);
    REFUSED(catena_put_async(client, bucket, KEY("inherited"), "v", 1, NULL, never_called, NULL));
    REFUSED(catena_delete_async(client, bucket, KEY("large"), NULL, never_called, NULL));
    catena_batch_end(client);
}

static void use_and_close_inherited(void)
{
    const struct catena_change *changes;
    char byte;
    size_t count;
    use_inherited_client();
    REFUSED(catena_put_stream_write(parent.put, "v", 1));
    REFUSED(catena_put_stream_commit(parent.put, NULL));
    REFUSED(catena_get_stream_read(parent.get, &byte, 1, &count));
    CHECK(catena_get_stream_is_ready(parent.get));
    REFUSED(catena_watch_next(parent.watch, CATENA_WAIT_FOREVER, &changes, &count));
    CHECK(!catena_lock_is_held(parent.lock));
    REFUSED(catena_lock_release(parent.lock));
    catena_put_stream_abort(parent.put);
    catena_get_stream_close(parent.get);
    catena_watch_close(parent.watch);
    catena_close(parent.client);
}

static void check_large(struct catena_client *client, const char *key)
{
    void *value;
    size_t length;
    OK(catena_get(client, bucket, KEY(key), NULL, &value, &length, NULL));
    CHECK(length == sizeof large && memcmp(value, large, length) == 0);
    free(value);
}

static void use_own_client(void)
{
    struct catena_client *client = open_client();
    OK(catena_put(client, bucket, KEY("child"), large, sizeof large, NULL, NULL));
    check_large(client, "child");
    catena_close(client);
}

static void use_own_client_around_a_fork(void)
{
    struct catena_client *client = open_client();
    use_inherited_client(); /* it stays refused after nng has started again */
    in_child(use_own_client);
    check_large(client, "child");
    catena_close(client);
}

/* The handler runs after any that OpenSSL registers, as the threads of an open client may. */
static void use_own_client_during_exit(void)
{
    CHECK(atexit(use_own_client) == 0);
    use_own_client();
}

static void be_refused(void)
{
    struct catena_client *client;
    for (int attempt = 0; attempt < 2; attempt++)
        FAILS(CATENA_UNSUPPORTED, "fork before", catena_open(NULL, &client));
}

static void begin_in_parent(void)
{
    struct catena_lock_options how = CATENA_LOCK_OPTIONS_INIT;
    struct catena_client *client = parent.client = open_client();
    how.ttl_ms = HANG_S * 1000;
    OK(catena_put(client, bucket, KEY("large"), large, sizeof large, NULL, NULL));
    OK(catena_watch_open(client, bucket, KEY("streamed"), NULL, &parent.watch));
    OK(catena_lock_acquire(client, bucket, KEY("lock"), &how, &parent.lock));
    OK(catena_get_stream_open(client, bucket, KEY("large"), 0, UINT64_MAX, NULL, &parent.get,
                              NULL));
    OK(catena_put_stream_open(client, bucket, KEY("streamed"), NULL, &parent.put));
    OK(catena_put_stream_write(parent.put, large, sizeof large));
}

static void finish_in_parent(void)
{
    const struct catena_change *changes;
    char byte;
    size_t count;
    FAILS(CATENA_NO_KEY, "", catena_stat(parent.client, bucket, KEY("inherited"), NULL, NULL));
    OK(catena_put_stream_commit(parent.put, NULL));
    check_large(parent.client, "streamed");
    OK(catena_get_stream_read(parent.get, &byte, 1, &count));
    CHECK(count == 1 && byte == large[0]);
    OK(catena_watch_next(parent.watch, 0, &changes, &count));
    CHECK(count == 1);
    OK(catena_lock_release(parent.lock));
    catena_get_stream_close(parent.get);
    catena_watch_close(parent.watch);
    catena_close(parent.client);
}

static atomic_bool is_over;

static void *open_until_over(void *unused)
{
    while (!is_over)
        catena_close(open_client());
    return unused;
}

static void open_and_leave(void)
{
    (void)open_client();
}

/* The other threads are inside nng, OpenSSL and getaddrinfo() most of the time. */
static void fork_while_others_connect(unsigned long forks)
{
    pthread_t threads[OPENERS];
    for (int i = 0; i < OPENERS; i++)
        CHECK(pthread_create(&threads[i], NULL, open_until_over, NULL) == 0);
    for (unsigned long i = 0; i < forks; i++)
        in_child(open_and_leave);
    is_over = true;
    for (int i = 0; i < OPENERS; i++)
        CHECK(pthread_join(threads[i], NULL) == 0);
}

int main(int count, char **arguments)
{
    bool is_shared = count == 3 && strcmp(arguments[1], "shared") == 0;
    for (size_t i = 0; i < sizeof large; i++)
        large[i] = (char)(1 + i % 101);
    in_child(use_own_client); /* a fork before the first client is always fine */
    in_child(use_own_client_during_exit);
    begin_in_parent();
    in_child(use_and_close_inherited);
    in_child(is_shared ? use_own_client_around_a_fork : be_refused);
    finish_in_parent();
    in_child(is_shared ? use_own_client : be_refused);
    if (!is_shared)
        return 0;
    fork_while_others_connect(strtoul(arguments[2], NULL, 10));
    CHECK(dlopen("libnng.so.1", RTLD_NOW) != NULL); /* now it cannot be unloaded */
    in_child(be_refused);
    return 0;
}
