/* Names and clocks of dials, on the real network of this host. The linker puts __wrap_getaddrinfo
 * in the place of getaddrinfo for the transport, and this program's clock_gettime comes before the
 * C library's also for nng. */
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "harness.h"

/* ---- a clock that people set ---- */

static atomic_long set_back_s;

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *now)
{
    int failed = (int)syscall(SYS_clock_gettime, clock, now);
    if (clock == CLOCK_REALTIME)
        now->tv_sec -= atomic_load(&set_back_s);
    return failed;
}

/* ---- a name server with bad days ---- */

int __real_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **ret_found);
int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **ret_found);

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool is_slow;
static const char *moved_to;
static atomic_uint asked;

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **ret_found)
{
    if (host == NULL || (host[0] >= '0' && host[0] <= '9'))
        return __real_getaddrinfo(host, service, hints, ret_found); /* a static nng */
    atomic_fetch_add(&asked, 1);
    pthread_mutex_lock(&lock);
    while (is_slow && strncmp(host, "slow", 4) == 0)
        pthread_cond_wait(&changed, &lock);
    const char *moved = moved_to;
    pthread_mutex_unlock(&lock);
    if (strcmp(host, "good.test") == 0)
        return __real_getaddrinfo("127.0.0.1", service, hints, ret_found);
    if (strcmp(host, "moves.test") == 0)
        return __real_getaddrinfo(moved, service, hints, ret_found);
    if (strcmp(host, "two.test") != 0)
        return EAI_NONAME;
    struct addrinfo *second;
    int failed = __real_getaddrinfo("127.0.0.2", service, hints, ret_found);
    ck_assert_int_eq(failed, 0);
    ck_assert_int_eq(__real_getaddrinfo("127.0.0.1", service, hints, &second), 0);
    (*ret_found)->ai_next = second;
    return 0;
}

static struct transport *server;
static struct transport *client;
static char address[64];
static const char *port;

static void setup(void)
{
    struct transport_options options = harness_options();
    server = harness_listening(&options, address);
    client = transport_new(&options);
    port = strrchr(address, ':');
}

static void teardown(void)
{
    transport_free(client);
    transport_free(server);
}

static void dial(const char *host, uint64_t tag, uint32_t timeout_ms)
{
    char whole[100];
    transport_dial(client, text_format(whole, sizeof whole, "%s%s", host, port), tag, timeout_ms);
}

static void expect_open(uint64_t tag)
{
    struct transport_event event = harness_expect(client, TRANSPORT_OPENED);
    ck_assert_uint_eq(event.tag, tag);
    wire_message_release(&event.message);
}

START_TEST(names_that_do_not_resolve_delay_nobody)
{
    char name[32];
    is_slow = true;
    for (uint64_t i = 0; i < 50; i++)
        dial(text_format(name, sizeof name, "slow%u.test", (unsigned)i), i, 20000);
    double began = harness_seconds();
    dial("good.test", 100, 20000);
    expect_open(100);
    dial("127.0.0.1", 101, 20000);
    expect_open(101);
    ck_assert(harness_seconds() - began < 10);
    dial("slow0.test", 102, 100);
    struct transport_event event = harness_expect(client, TRANSPORT_FAILED);
    ck_assert_uint_eq(event.tag, 102);
    ck_assert_int_eq(event.err, ERR_TIMEOUT);
    ck_assert_ptr_nonnull(strstr(event.text, "slow0.test"));
    pthread_mutex_lock(&lock);
    is_slow = false;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&lock);
    for (unsigned i = 0; i < 50; i++) {
        event = harness_expect(client, TRANSPORT_FAILED);
        ck_assert_ptr_nonnull(strstr(event.text, "does not resolve"));
    }
}
END_TEST

START_TEST(every_address_of_a_name_is_tried)
{
    dial("two.test", 1, 20000); /* nobody listens at the first address */
    expect_open(1);
}
END_TEST

START_TEST(refused_means_by_every_address)
{
    int fd = harness_raw_listen(address);
    close(fd);
    dial("two.test", 1, 20000);
    struct transport_event event = harness_expect(client, TRANSPORT_FAILED);
    ck_assert(event.refused);
    ck_assert_int_eq(event.err, ERR_UNREACHABLE);
}
END_TEST

START_TEST(host_that_moved_is_found_by_redialing)
{
    moved_to = "127.0.0.3";
    dial("moves.test", 1, 20000);
    (void)harness_expect(client, TRANSPORT_FAILED);
    pthread_mutex_lock(&lock);
    moved_to = "127.0.0.1";
    pthread_mutex_unlock(&lock);
    double deadline = harness_seconds() + DEADLINE_S;
    struct transport_event event = {.kind = TRANSPORT_FAILED};
    while (event.kind == TRANSPORT_FAILED) {
        ck_assert_msg(harness_seconds() < deadline, "the old address stays for ever");
        dial("moves.test", 2, 20000);
        event = harness_next(client);
    }
    ck_assert_int_eq(event.kind, TRANSPORT_OPENED);
    wire_message_release(&event.message);
}
END_TEST

START_TEST(numbers_ask_no_name_server)
{
    dial("127.0.0.1", 1, 20000);
    expect_open(1);
    ck_assert_uint_eq(atomic_load(&asked), 0);
}
END_TEST

START_TEST(limits_hold_when_the_wall_clock_is_set_back)
{
    int listening = harness_raw_listen(address);
    dial("127.0.0.1", 1, 500);
    int fd = harness_raw_accept(listening);
    struct wire_message hello;
    harness_raw_receive(fd, &hello); /* the client is waiting for ours by now */
    wire_message_release(&hello);
    double began = harness_seconds();
    atomic_store(&set_back_s, 3600);
    struct transport_event event = harness_expect(client, TRANSPORT_FAILED);
    ck_assert_int_eq(event.err, ERR_TIMEOUT);
    ck_assert(harness_seconds() - began < 5);
    close(fd);
    close(listening);
}
END_TEST

START_TEST(silent_peer_is_given_up_and_an_idle_one_is_not)
{
    /* The one peer promises to say something every second and does not; the other has nothing to
     * say either, but is there. */
    dial("127.0.0.1", 1, 20000);
    expect_open(1);
    int listening = harness_raw_listen(address);
    transport_dial(client, address, 2, 20000);
    int fd = harness_raw_accept(listening);
    const struct wire_message hello = {.type = WIRE_HELLO,
                                       .u.hello = {.wire_version = WIRE_VERSION, .quiet_ms = 1000}};
    harness_raw_send_message(fd, &hello);
    double began = harness_seconds();
    expect_open(2);
    struct transport_event event = harness_expect(client, TRANSPORT_CLOSED);
    ck_assert_uint_eq(event.tag, 2);
    ck_assert_int_eq(event.err, ERR_TIMEOUT);
    ck_assert_ptr_nonnull(strstr(event.text, "stopped responding"));
    ck_assert(harness_seconds() - began > 2.5);
    harness_expect_nothing(client);
    close(fd);
    close(listening);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("dial");
    TCase *tcase = tcase_create("dial");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, names_that_do_not_resolve_delay_nobody);
    tcase_add_test(tcase, every_address_of_a_name_is_tried);
    tcase_add_test(tcase, refused_means_by_every_address);
    tcase_add_test(tcase, host_that_moved_is_found_by_redialing);
    tcase_add_test(tcase, numbers_ask_no_name_server);
    tcase_add_test(tcase, limits_hold_when_the_wall_clock_is_set_back);
    tcase_add_test(tcase, silent_peer_is_given_up_and_an_idle_one_is_not);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
