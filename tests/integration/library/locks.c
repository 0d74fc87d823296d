/* Locks. Leases are long wherever their end is not the subject: the machine may be busy. */
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/io/call.h"
#include "client/io/client.h"
#include "tests/integration/library/harness.h"

enum { KEYS = 24 /* some in each chain */ };

#define OPTIONS(...)                                                                               \
    (&(struct catena_lock_options){.struct_size = sizeof(struct catena_lock_options), __VA_ARGS__})
#define LASTING(...) OPTIONS(.ttl_ms = 10 * PATIENCE_MS, __VA_ARGS__)

static size_t count_claims(struct scene *scene, const char *key)
{
    struct catena_claim *claims;
    size_t count;
    OK(catena_lock_claims(AT(scene, key), &claims, &count));
    free(claims);
    return count;
}

static enum catena_status put_with(struct scene *scene, const char *key,
                                   const struct catena_fence *fence)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.fence = fence;
    return catena_put(AT(scene, key), "x", 1, &options, NULL);
}

static void put_everywhere(struct scene *scene, const struct catena_fence *fence,
                           enum catena_status expected)
{
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k%u", i);
        FAILS(expected, "", put_with(scene, key, fence));
    }
}

static void a_held_lock_says_who_has_it(struct scene *scene)
{
    struct catena_lock *lock, *other;
    struct catena_claim *claims;
    size_t count;
    OK(catena_lock_acquire(AT(scene, "l"), LASTING(.note = "the backup"), &lock));
    CHECK(catena_lock_is_held(lock));
    FAILS(CATENA_HELD, "held by the backup", catena_lock_acquire(AT(scene, "l"), NULL, &other));
    FAILS(CATENA_HELD, "wait longer",
          catena_lock_acquire(AT(scene, "l"), LASTING(.wait_ms = 50), &other));
    EVENTUALLY(count_claims(scene, "l") == 1);
    OK(catena_lock_claims(AT(scene, "l"), &claims, &count));
    CHECK(version_compare(claims[0].token, catena_lock_fence(lock)->token) == 0);
    free(claims);
    FAILS(CATENA_NO_KEY, "", catena_stat(AT(scene, "l"), NULL, NULL));
    OK(catena_lock_release(lock));
    CHECK(count_claims(scene, "l") == 0);
}

static void bad_locks_are_refused(struct scene *scene)
{
    struct catena_lock *lock;
    char note[CATENA_LOCK_NOTE_MAX + 2] = "";
    memset(note, 'n', sizeof note - 1);
    FAILS(CATENA_INVALID, "100 ms",
          catena_lock_acquire(AT(scene, "l"), OPTIONS(.ttl_ms = 99), &lock));
    FAILS(CATENA_INVALID, "64 bytes",
          catena_lock_acquire(AT(scene, "l"), OPTIONS(.note = note), &lock));
    FAILS(CATENA_INVALID, "shared",
          catena_lock_acquire(AT(scene, "l"), OPTIONS(.is_shared = true, .is_ephemeral = true),
                              &lock));
    FAILS(CATENA_INVALID, "key", catena_lock_acquire(AT(scene, ""), NULL, &lock));
    FAILS(CATENA_NO_BUCKET, "lock nowhere/l",
          catena_lock_acquire(scene->client, "nowhere", "l", 1, NULL, &lock));
    FAILS(CATENA_INVALID, "token", put_with(scene, "l", &(struct catena_fence){"l", 1, {0, 0}}));
}

struct waiter {
    pthread_t thread;
    struct scene *scene;
    atomic_bool is_cancelled;
    enum catena_status status;
    struct catena_version token;
};

static bool waiter_is_cancelled(void *context)
{
    return ((struct waiter *)context)->is_cancelled;
}

static void *wait_in_line(void *context)
{
    struct waiter *waiter = context;
    struct catena_lock *lock;
    waiter->status =
        catena_lock_acquire(AT(waiter->scene, "l"),
                            LASTING(.wait_ms = CATENA_WAIT_FOREVER,
                                    .is_cancelled = waiter_is_cancelled, .context = waiter),
                            &lock);
    if (waiter->status == CATENA_OK) {
        waiter->token = catena_lock_fence(lock)->token;
        OK(catena_lock_release(lock));
    }
    return NULL;
}

static void waiters_follow_shared_holders_in_order(struct scene *scene)
{
    struct catena_lock *readers[3];
    struct waiter waiters[4];
    for (unsigned i = 0; i < 2; i++)
        OK(catena_lock_acquire(AT(scene, "l"), LASTING(.is_shared = true), &readers[i]));
    FAILS(CATENA_FENCED, "", put_with(scene, "l", catena_lock_fence(readers[0])));
    for (unsigned i = 0; i < 4; i++) {
        waiters[i] = (struct waiter){.scene = scene};
        CHECK(pthread_create(&waiters[i].thread, NULL, wait_in_line, &waiters[i]) == 0);
        EVENTUALLY(count_claims(scene, "l") == 3 + i);
    }
    FAILS(CATENA_HELD, "and 1 more (4 waiting)",
          catena_lock_acquire(AT(scene, "l"), LASTING(.is_shared = true), &readers[2]));
    waiters[1].is_cancelled = true;
    EVENTUALLY(count_claims(scene, "l") == 5);
    OK(catena_lock_release(readers[0]));
    OK(catena_lock_release(readers[1]));
    for (unsigned i = 0; i < 4; i++) {
        (void)pthread_join(waiters[i].thread, NULL);
        CHECK(waiters[i].status == (i == 1 ? CATENA_CANCELLED : CATENA_OK));
    }
    CHECK(version_compare(waiters[0].token, waiters[2].token) < 0);
    CHECK(version_compare(waiters[2].token, waiters[3].token) < 0);
}

static void a_full_queue_is_waited_for(struct scene *scene)
{
    struct catena_lock *readers[BOUND_LOCK_CLAIMS];
    struct catena_lock *other;
    for (unsigned i = 0; i < BOUND_LOCK_CLAIMS; i++)
        OK(catena_lock_acquire(AT(scene, "l"), LASTING(.is_shared = true), &readers[i]));
    struct waiter waiter = {.scene = scene};
    CHECK(pthread_create(&waiter.thread, NULL, wait_in_line, &waiter) == 0);
    FAILS(CATENA_HELD, "and 255 more",
          catena_lock_acquire(AT(scene, "l"), LASTING(.wait_ms = 50), &other));
    for (unsigned i = 0; i < BOUND_LOCK_CLAIMS; i++)
        OK(catena_lock_release(readers[i]));
    (void)pthread_join(waiter.thread, NULL);
    CHECK(waiter.status == CATENA_OK);
}

static void a_token_guards_its_key_until_the_release(struct scene *scene)
{
    static const char large[100000];
    struct catena_lock *lock;
    struct catena_put_stream *stream;
    OK(catena_lock_acquire(AT(scene, "l"), LASTING(.is_ephemeral = true), &lock));
    struct catena_fence fence = {"l", 1, catena_lock_fence(lock)->token};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.fence = &fence;
    OK(put_with(scene, "l", &fence));
    FAILS(CATENA_FENCED, "whole bucket", put_with(scene, "other", &fence));
    OK(catena_put_stream_open(AT(scene, "l"), NULL, &stream));
    OK(catena_put_stream_write(stream, large, sizeof large));
    OK(catena_put_stream_set_options(stream, &options));
    OK(catena_lock_release(lock));
    FAILS(CATENA_FENCED, "out of date", catena_put_stream_commit(stream, NULL));
    FAILS(CATENA_NO_KEY, "", catena_stat(AT(scene, "l"), NULL, NULL));
    OK(put_with(scene, "l", NULL));
    FAILS(CATENA_FENCED, "delete", catena_delete(AT(scene, "l"), &options, NULL));
    FAILS(CATENA_FENCED, "append", catena_append(AT(scene, "l"), "x", 1, &options, NULL, NULL));
    FAILS(CATENA_FENCED, "restamp", catena_restamp(AT(scene, "l"), false, &options, NULL));
}

static void put_under_lock(struct scene *scene, void *lock, unsigned worker, unsigned round)
{
    char key[32];
    (void)snprintf(key, sizeof key, "k%u-%u", worker, round);
    OK(put_with(scene, key, catena_lock_fence(lock)));
}

static void a_holder_keeps_its_lock_and_its_fences(struct scene *scene)
{
    struct catena_lock *lock;
    uint32_t ttl_ms = scene->has_failures ? 10000 : PATIENCE_MS;
    OK(catena_lock_acquire(AT(scene, "l"), OPTIONS(.ttl_ms = ttl_ms, .guards_bucket = true),
                           &lock));
    struct catena_fence fence = {"l", 1, catena_lock_fence(lock)->token};
    struct race race = {
        .workers = 8, .step = put_under_lock, .context = lock, .key = "l", .role = "head"};
    (void)race_run(scene, &race);
    OK(catena_lock_release(lock));
    put_everywhere(scene, &fence, CATENA_FENCED);
}

/* A busy machine may lose a short lease; without renewals none is outlived. */
static void a_lease_is_renewed(struct scene *scene)
{
    for (uint32_t ttl_ms = 250;; ttl_ms *= 2) {
        CHECK(ttl_ms < PATIENCE_MS / 4);
        struct catena_lock *lock, *other = NULL;
        if (catena_lock_acquire(AT(scene, "l"), OPTIONS(.ttl_ms = ttl_ms, .wait_ms = PATIENCE_MS),
                                &lock) != CATENA_OK)
            continue;
        enum catena_status status =
            catena_lock_acquire(AT(scene, "l"), LASTING(.wait_ms = 2 * ttl_ms), &other);
        CHECK(status == CATENA_HELD || !catena_lock_is_held(lock));
        OK(catena_lock_release(other));
        if (catena_lock_release(lock) == CATENA_OK)
            return;
    }
}

static void count_loss(void *context)
{
    ++*(atomic_uint *)context;
}

int paused_holder_main(const char *masters, const char *bucket)
{
    struct cluster cluster = {0};
    (void)snprintf(cluster.masters, sizeof cluster.masters, "%s", masters);
    struct scene scene = {.client = cluster_client(&cluster, PATIENCE_MS)};
    (void)snprintf(scene.bucket, sizeof scene.bucket, "%s", bucket);
    atomic_uint losses = 0;
    struct catena_lock *lock;
    const struct catena_lock_options *options =
        OPTIONS(.ttl_ms = 1000, .wait_ms = PATIENCE_MS, .guards_bucket = true, .lost = count_loss,
                .context = &losses);
    EVENTUALLY(catena_lock_acquire(AT(&scene, "l"), options, &lock) == CATENA_OK);
    (void)raise(SIGSTOP);
    CHECK(!catena_lock_is_held(lock));
    put_everywhere(&scene, catena_lock_fence(lock), CATENA_FENCED);
    EVENTUALLY(losses > 0);
    FAILS(CATENA_FENCED, "had ended", catena_lock_release(lock));
    CHECK(losses == 1);
    catena_close(scene.client);
    return 0;
}

static void follow_paused_holder(struct scene *scene, bool is_shared)
{
    char program[] = "/proc/self/exe", role[] = "--holder";
    char *arguments[] = {program, role, scene->cluster->masters, scene->bucket, NULL};
    pid_t holder;
    int status;
    struct catena_lock *lock;
    CHECK(posix_spawn(&holder, program, NULL, NULL, arguments, environ) == 0);
    CHECK(waitpid(holder, &status, WUNTRACED) == holder && WIFSTOPPED(status));
    enum catena_status taken = catena_lock_acquire(
        AT(scene, "l"),
        LASTING(.is_shared = is_shared, .wait_ms = PATIENCE_MS, .guards_bucket = true), &lock);
    (void)kill(holder, SIGCONT);
    OK(taken);
    CHECK(waitpid(holder, &status, 0) == holder && status == 0);
    if (!is_shared) /* its release took nothing of ours */
        put_everywhere(scene, catena_lock_fence(lock), CATENA_OK);
    OK(catena_lock_release(lock));
}

static void a_paused_holder_cannot_write(struct scene *scene)
{
    follow_paused_holder(scene, false);
}

static void a_paused_holder_cannot_write_under_a_reader(struct scene *scene)
{
    follow_paused_holder(scene, true);
}

/* No public call makes such a fence. */
static void a_made_up_fence_does_not_block_the_lock(struct scene *scene)
{
    struct catena_lock *lock;
    struct wait wait;
    wait_init(&wait, scene->client);
    wait.call.submit = (struct cl_submit){
        .kind = CL_OP_FENCE,
        .lock_step = WIRE_LOCK_FENCE,
        .bucket = slice_of_text(scene->bucket),
        .key = slice_of_text("l"),
        .fence = {.epoch = 1000000, .lsn = 1},
        .deadline_us = deadline_after(scene->client, 0),
    };
    OK(wait_finish(&wait));
    OK(catena_lock_acquire(AT(scene, "l"), LASTING(.guards_bucket = true), &lock));
    put_everywhere(scene, catena_lock_fence(lock), CATENA_OK);
    struct catena_fence made_up = {.key = "l", .key_length = 1, .token = {1000000, 1}};
    put_everywhere(scene, &made_up, CATENA_FENCED);
    OK(catena_lock_release(lock));
}

static unsigned read_counter(struct scene *scene)
{
    void *value;
    size_t length;
    unsigned counter;
    OK(catena_get(AT(scene, "counter"), NULL, &value, &length, NULL));
    memcpy(&counter, value, sizeof counter);
    free(value);
    return counter;
}

static void raise_counter(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    (void)context, (void)worker, (void)round;
    struct catena_lock *lock;
    OK(catena_lock_acquire(AT(scene, "l"),
                           LASTING(.wait_ms = CATENA_WAIT_FOREVER, .guards_bucket = true), &lock));
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.fence = catena_lock_fence(lock);
    unsigned counter = read_counter(scene) + 1;
    OK(catena_put(AT(scene, "counter"), &counter, sizeof counter, &options, NULL));
    OK(catena_lock_release(lock));
}

static void a_counter_under_a_lock_is_exact(struct scene *scene)
{
    unsigned zero = 0;
    OK(catena_put(AT(scene, "counter"), &zero, sizeof zero, NULL, NULL));
    struct race race = {
        .workers = scene->has_failures ? 16 : 4, .step = raise_counter, .key = "l", .role = "head"};
    unsigned steps = race_run(scene, &race);
    CHECK(read_counter(scene) == steps);
}

const struct test_case lock_cases[] = {
    CASE(a_held_lock_says_who_has_it),
    CASE(bad_locks_are_refused),
    CASE(waiters_follow_shared_holders_in_order),
    CASE(a_full_queue_is_waited_for),
    CASE(a_token_guards_its_key_until_the_release),
    CASE(a_lease_is_renewed),
    CASE(a_paused_holder_cannot_write),
    CASE(a_paused_holder_cannot_write_under_a_reader),
    CASE(a_made_up_fence_does_not_block_the_lock),
    CASE_WITH_FAILURES(a_counter_under_a_lock_is_exact),
    CASE_WITH_FAILURES(a_holder_keeps_its_lock_and_its_fences),
    {0},
};
