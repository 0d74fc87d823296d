/* A server that deals with one chunk after the other: how long its line becomes. */
#include "client/core/flow.h"

#include "tests/unit/base/suite.h"

enum { CHUNK = 1 << 20, MOST = 16 << 20, LINE_MAX = 64, SECOND = 1000000 };

struct server {
    struct flow flow;
    uint64_t now_us;
    uint64_t sent_us[LINE_MAX]; /* a ring */
    unsigned first;
    unsigned length;
};

/* Fills the window at every moment, and lets the server answer for so long. Returns how many chunks
 * it answered. */
static unsigned serve(struct server *server, uint64_t for_us, uint64_t chunk_us, uint64_t far_us)
{
    uint64_t until_us = server->now_us + for_us;
    unsigned answered = 0;
    while (server->now_us < until_us) {
        while (flow_has_room(&server->flow, (uint64_t)server->length * CHUNK, CHUNK)) {
            ck_assert_uint_lt(server->length, LINE_MAX);
            server->sent_us[(server->first + server->length++) % LINE_MAX] = server->now_us;
        }
        uint64_t sent_us = server->sent_us[server->first];
        uint64_t earliest_us = sent_us + far_us + chunk_us;
        server->now_us += chunk_us;
        if (server->now_us < earliest_us)
            server->now_us = earliest_us;
        server->first = (server->first + 1) % LINE_MAX;
        server->length--;
        flow_answered(&server->flow, server->now_us, sent_us, CHUNK, true);
        answered++;
    }
    return answered;
}

START_TEST(a_slow_server_has_a_short_line)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, SECOND, 14000, 0);
    ck_assert_uint_le(server.length, 3);
    ck_assert_uint_ge(serve(&server, 10ull * SECOND, 14000, 0), 10 * SECOND / 14000);
    ck_assert_uint_le(server.length, 3);
    ck_assert_uint_ge(server.flow.window_bytes, FLOW_LEAST_BYTES);
}
END_TEST

START_TEST(a_fast_server_gets_more)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, SECOND, 1000, 0);
    ck_assert_uint_eq(server.flow.window_bytes, MOST);
}
END_TEST

/* 100 ms away: what is right for one nearby would leave it idle most of the time. */
START_TEST(a_server_far_away_is_kept_busy)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, 30ull * SECOND, 1000, 100000);
    ck_assert_uint_ge(server.flow.window_bytes, MOST / 2);
}
END_TEST

START_TEST(what_was_short_once_is_forgotten)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, SECOND, 1000, 0);
    (void)serve(&server, 60ull * SECOND, 1000, 100000); /* the server moved */
    ck_assert_uint_ge(server.flow.window_bytes, MOST / 2);
}
END_TEST

/* A full link: every time that is measured includes the queue. */
START_TEST(a_standing_queue_does_not_grow)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, 600ull * SECOND, 2500000, 0);
    ck_assert_uint_le(server.length, 2);
}
END_TEST

START_TEST(an_overloaded_server_gets_one_chunk_at_a_time)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, 100ull * SECOND, 4000000, 0);
    ck_assert(flow_has_room(&server.flow, 0, CHUNK) && !flow_has_room(&server.flow, CHUNK, CHUNK));
    (void)serve(&server, SECOND, 1000, 0);
    ck_assert(flow_has_room(&server.flow, CHUNK, CHUNK));
}
END_TEST

START_TEST(two_chunks_may_always_leave)
{
    struct flow flow;
    flow_init(&flow, CHUNK / 2);
    ck_assert(flow_has_room(&flow, 0, CHUNK));
    ck_assert(flow_has_room(&flow, CHUNK, CHUNK));
    ck_assert(!flow_has_room(&flow, CHUNK + 1, CHUNK));
}
END_TEST

SUITE_MAIN("cl_flow", a_slow_server_has_a_short_line, a_fast_server_gets_more,
           a_server_far_away_is_kept_busy, what_was_short_once_is_forgotten,
           a_standing_queue_does_not_grow, an_overloaded_server_gets_one_chunk_at_a_time,
           two_chunks_may_always_leave)
