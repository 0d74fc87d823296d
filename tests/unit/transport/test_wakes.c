/* Which thread does the work of sending: a thread that is woken for nothing costs more than the
 * message. The linker hands the accounting of what was sent to us (--wrap). */
#include <stdatomic.h>
#include <stdlib.h>

#include "tests/unit/transport/harness.h"
#include "wire/transport/frame.h"

enum { MESSAGES = 100 };

static _Thread_local bool is_owner;
static atomic_uint sent_by_owner;
static atomic_uint sent_by_others;

void __real_frame_writer_sent(struct frame_writer *writer, size_t bytes);
void __wrap_frame_writer_sent(struct frame_writer *writer, size_t bytes);

void __wrap_frame_writer_sent(struct frame_writer *writer, size_t bytes)
{
    if (is_owner)
        atomic_fetch_add(&sent_by_owner, 1u);
    else
        atomic_fetch_add(&sent_by_others, 1u);
    __real_frame_writer_sent(writer, bytes);
}

static void send_one(struct transport *transport, uint64_t conn, struct buf *payload)
{
    const struct wire_message message = {.type = WIRE_GET, .u.get.request = 1, .payload = payload};
    ck_assert(transport_send(transport, conn, &message));
    transport_flush(transport);
}

static void take_one(struct transport *transport, size_t payload_bytes)
{
    struct transport_event event = harness_expect(transport, TRANSPORT_MESSAGE);
    ck_assert_uint_eq(buf_slice(event.message.payload).length, payload_bytes);
    wire_message_release(&event.message);
}

START_TEST(a_small_message_leaves_without_another_thread)
{
    char address[64];
    struct transport_options options = harness_options();
    struct transport *server = harness_listening(&options, address);
    struct transport *client = transport_new(&options);
    uint64_t near;
    uint64_t far;
    harness_connect(client, server, address, &near, &far);
    send_one(client, near, NULL); /* behind the hellos, which may still be on their way */
    take_one(server, 0);
    is_owner = true;
    atomic_store(&sent_by_owner, 0u);
    atomic_store(&sent_by_others, 0u);
    for (unsigned i = 0; i < MESSAGES; i++) {
        send_one(client, near, NULL);
        take_one(server, 0);
    }
    ck_assert_uint_eq(atomic_load(&sent_by_owner), MESSAGES);
    ck_assert_uint_le(atomic_load(&sent_by_others), 4); /* hellos, each second */
    transport_free(client);
    transport_free(server);
}
END_TEST

/* More than the kernel takes at once: the rest goes when the peer has read. */
START_TEST(a_large_message_does_not_hold_its_sender)
{
    char address[64];
    struct transport_options options = harness_options();
    struct transport *server = harness_listening(&options, address);
    struct transport *client = transport_new(&options);
    uint64_t near;
    uint64_t far;
    harness_connect(client, server, address, &near, &far);
    is_owner = true;
    size_t bytes = options.frame_payload_bytes_max;
    struct buf *payload = buf_new(bytes);
    memset(payload->data, 7, bytes);
    for (unsigned i = 0; i < MESSAGES / 10; i++)
        send_one(client, near, payload);
    for (unsigned i = 0; i < MESSAGES / 10; i++)
        take_one(server, bytes);
    buf_unref(payload);
    ck_assert_uint_gt(atomic_load(&sent_by_others), 0);
    transport_free(client);
    transport_free(server);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("wakes");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_small_message_leaves_without_another_thread);
    tcase_add_test(tcase, a_large_message_does_not_hold_its_sender);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
