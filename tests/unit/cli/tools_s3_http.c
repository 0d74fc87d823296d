/* The HTTP client without waiting, against a socket of the test that answers in chosen pieces. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/buf.h"
#include "tests/unit/base/suite.h"
#include "tools/shared/s3_http.h"

enum { WAIT_MS = 60000, LARGE_BYTES = 32 << 20 };

static const char request[] = "GET / HTTP/1.1\r\n\r\n";
static struct http_server server = {.host = "127.0.0.1", .timeout_ms = WAIT_MS};
static struct http http;
static struct http_answer answer;
static int peer;

static void open_both(void)
{
    int one = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, length), 0);
    ck_assert_int_eq(listen(listener, 1), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &length), 0);
    text_format(server.port, sizeof server.port, "%u", ntohs(address.sin_port));
    ck_assert(http_open_polled(&http, &server));
    peer = accept(listener, NULL, NULL);
    ck_assert_int_eq(setsockopt(peer, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one), 0);
    (void)close(listener);
    http_answer_init(&answer);
}

static void close_both(void)
{
    http_release(&http);
    http_answer_release(&answer);
    (void)close(peer);
}

static void ask(void)
{
    char bytes[sizeof request - 1];
    http_begin(&http, slice_of_text(request), slice_of(NULL, 0));
    ck_assert_int_eq(http_send_some(&http), HTTP_DONE);
    ck_assert_int_eq(recv(peer, bytes, sizeof bytes, MSG_WAITALL), sizeof bytes);
}

static enum http_progress receive(bool keeps_body)
{
    ck_assert_int_eq(poll(&(struct pollfd){.fd = http.fd, .events = POLLIN}, 1, WAIT_MS), 1);
    return http_receive_some(&http, &answer, keeps_body);
}

/* Returns what the last piece brings; after each earlier one the client must wait. */
static enum http_progress reply(const char *text, size_t piece_bytes, bool keeps_body)
{
    enum http_progress progress = HTTP_WAITS;
    for (size_t at = 0, length = strlen(text); at < length; at += piece_bytes) {
        size_t bytes = length - at < piece_bytes ? length - at : piece_bytes;
        ck_assert_int_eq(progress, HTTP_WAITS);
        ck_assert_int_eq(send(peer, text + at, bytes, 0), (ssize_t)bytes);
        progress = receive(keeps_body);
    }
    return progress;
}

START_TEST(an_answer_is_the_same_in_pieces_of_any_size)
{
    static const char *const answers[] = {
        "HTTP/1.1 200 OK\r\nETag: \"a\"\r\nContent-Length: 11\r\n\r\nhello world",
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n"
        "etag: \"a\"\r\n\r\n5\r\nhello\r\n6\r\n world\r\n0\r\nTrailer: 1\r\n\r\n"};
    open_both();
    for (size_t i = 0; i < 2; i++) {
        for (size_t piece_bytes = 1; piece_bytes <= strlen(answers[i]); piece_bytes++) {
            bool keeps_body = piece_bytes % 2 == 1;
            ask();
            ck_assert_int_eq(reply(answers[i], piece_bytes, keeps_body), HTTP_DONE);
            ck_assert_uint_eq(answer.status, 200);
            ck_assert_str_eq(answer.etag, "\"a\"");
            ck_assert_uint_eq(answer.body_bytes, 11);
            ck_assert_str_eq(text_cstr(&answer.body), keeps_body ? "hello world" : "");
        }
    }
    close_both();
}
END_TEST

START_TEST(only_a_body_without_a_length_may_end_with_the_connection)
{
    static const char *const answers[] = {"HTTP/1.1 200 OK\r\n\r\nhello",
                                          "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nhello"};
    for (size_t i = 0; i < 2; i++) {
        open_both();
        ask();
        ck_assert_int_eq(reply(answers[i], 1, true), HTTP_WAITS);
        ck_assert_int_eq(shutdown(peer, SHUT_WR), 0);
        ck_assert_int_eq(receive(true), i == 0 ? HTTP_DONE : HTTP_BROKEN);
        http_begin(&http, slice_of_text(request), slice_of(NULL, 0));
        ck_assert_int_eq(http_send_some(&http), HTTP_BROKEN);
        close_both();
    }
}
END_TEST

START_TEST(a_large_request_goes_on_where_it_stopped_and_its_refusal_keeps_the_connection)
{
    const size_t total = strlen(request) + LARGE_BYTES;
    uint8_t *body = mem_alloc(LARGE_BYTES);
    uint8_t *got = mem_alloc(total);
    for (size_t i = 0; i < LARGE_BYTES; i++)
        body[i] = (uint8_t)(i % 251);
    open_both();
    http_begin(&http, slice_of_text(request), slice_of(body, LARGE_BYTES));
    ck_assert_int_eq(http_send_some(&http), HTTP_WAITS);
    for (size_t at = 0; at < total;) {
        ssize_t bytes = recv(peer, got + at, total - at, 0);
        ck_assert_int_gt(bytes, 0);
        at += (size_t)bytes;
        ck_assert_int_ne(http_send_some(&http), HTTP_BROKEN);
    }
    ck_assert(memcmp(got + strlen(request), body, LARGE_BYTES) == 0);
    ck_assert_int_eq(reply("HTTP/1.1 503 Slow Down\r\nContent-Length: 0\r\n\r\n", 99, false),
                     HTTP_DONE);
    ask();
    close_both();
    mem_free(body);
    mem_free(got);
}
END_TEST

START_TEST(an_answer_before_the_end_of_the_request_ends_the_connection)
{
    uint8_t *body = mem_calloc(1, LARGE_BYTES);
    open_both();
    http_begin(&http, slice_of_text(request), slice_of(body, LARGE_BYTES));
    ck_assert_int_eq(http_send_some(&http), HTTP_WAITS);
    ck_assert_int_eq(reply("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n", 99, false),
                     HTTP_DONE);
    ck_assert_uint_eq(answer.status, 403);
    ck_assert_int_eq(http.fd, -1);
    close_both();
    mem_free(body);
}
END_TEST

SUITE_MAIN("tools_s3_http", an_answer_is_the_same_in_pieces_of_any_size,
           only_a_body_without_a_length_may_end_with_the_connection,
           a_large_request_goes_on_where_it_stopped_and_its_refusal_keeps_the_connection,
           an_answer_before_the_end_of_the_request_ends_the_connection)
