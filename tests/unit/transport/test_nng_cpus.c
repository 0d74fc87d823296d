/* Each test is a new process, in which nng has not started. A host with one CPU proves nothing. */
#include <glob.h>
#include <sched.h>
#include <unistd.h>

#include "tests/unit/base/suite.h"
#include "tests/unit/transport/harness.h"
#include "wire/transport/thread_room.h"

static size_t count_threads(void)
{
    glob_t tasks;
    ck_assert_int_eq(glob("/proc/self/task/*", 0, NULL, &tasks), 0);
    size_t count = tasks.gl_pathc;
    globfree(&tasks);
    return count;
}

static void allow_one_cpu(void)
{
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
}

START_TEST(nng_starts_threads_for_the_allowed_cpus)
{
    /* Two CPUs get three more. nng 1.5.2 has a timer thread, and 1.11 has none. */
    enum { FOR_ONE_CPU = 9, TIMER = 1, OF_SANITIZER = 1 };
    long online = sysconf(_SC_NPROCESSORS_ONLN);
    allow_one_cpu();
    size_t before = count_threads();
    thread_room_start_nng();
    ck_assert_uint_ge(count_threads() - before, FOR_ONE_CPU);
    ck_assert_uint_le(count_threads() - before, FOR_ONE_CPU + TIMER + OF_SANITIZER);
    ck_assert_int_eq(sysconf(_SC_NPROCESSORS_ONLN), online);
}
END_TEST

START_TEST(a_transport_works_with_one_cpu_and_few_threads)
{
    enum { FOR_TWO_CPUS = 13, KEEPERS = 2 };
    char address[64];
    uint64_t from = 0;
    uint64_t to = 0;
    allow_one_cpu();
    size_t before = count_threads();
    struct transport_options options = harness_options();
    struct transport *server = harness_listening(&options, address);
    struct transport *client = transport_new(&options);
    harness_connect(client, server, address, &from, &to);
    ck_assert_uint_lt(count_threads() - before, FOR_TWO_CPUS + KEEPERS);
    transport_free(client);
    transport_free(server);
}
END_TEST

SUITE_MAIN("nng_cpus", nng_starts_threads_for_the_allowed_cpus,
           a_transport_works_with_one_cpu_and_few_threads)
