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
    uint64_t disk_wait_us; /* what its answers report */
};

static void answer(struct flow *flow, uint64_t now_us, uint64_t sent_us, uint64_t disk_wait_us)
{
    flow_answered(
        flow, now_us,
        &(struct flow_answer){
            .sent_us = sent_us, .bytes = CHUNK, .disk_wait_us = disk_wait_us, .is_full = true});
}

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
        answer(&server->flow, server->now_us, sent_us, server->disk_wait_us);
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

/* Growing by a chunk in each round trip would take twelve of them. */
START_TEST(a_long_link_is_filled_in_three_round_trips)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, 3ULL * 61000, 1000, 60000);
    ck_assert_uint_eq(server.flow.window_bytes, MOST);
}
END_TEST

/* One stream that gets a turn every chunk_us. Returns its window after 200 chunks. */
static uint64_t stream_window(uint64_t chunk_us, uint32_t far_us, uint64_t most_bytes)
{
    struct flow_stream stream = {0};
    struct flow_mark marks[LINE_MAX];
    uint64_t now_us = SECOND;
    for (uint64_t sent = 0, done = 0; done < 200; done++) {
        while ((sent - done + 1) * CHUNK <= flow_stream_bytes(&stream, CHUNK, most_bytes))
            marks[sent++ % LINE_MAX] = (struct flow_mark){now_us, stream.moved_bytes};
        struct flow_mark mark = marks[done % LINE_MAX];
        now_us += chunk_us;
        if (now_us < mark.since_us + far_us)
            now_us = mark.since_us + far_us;
        flow_stream_moved(&stream, mark, now_us, CHUNK, far_us);
    }
    return flow_stream_bytes(&stream, CHUNK, most_bytes);
}

START_TEST(a_stream_takes_three_times_what_its_share_of_the_link_holds)
{
    ck_assert_uint_eq(stream_window(1000, 60000, MOST), MOST);
    ck_assert_uint_eq(stream_window(1000, 60000, 2ULL * CHUNK), 2ULL * CHUNK);
    ck_assert_uint_eq((stream_window(12000, 60000, MOST) + (CHUNK / 2)) / CHUNK, 15);
    ck_assert_uint_eq(stream_window(100000, 60000, MOST), FLOW_FIRST_BYTES); /* one of many */
    ck_assert_uint_eq(stream_window(2500, 3000, MOST), FLOW_FIRST_BYTES);    /* nearby */
}
END_TEST

START_TEST(single_late_answers_of_a_far_server_are_no_queue)
{
    struct server server = {.now_us = SECOND};
    flow_init(&server.flow, MOST);
    (void)serve(&server, SECOND, 1000, 60000);
    answer(&server.flow, server.now_us + 1000, server.now_us - 150000, 0);
    ck_assert_uint_eq(server.flow.window_bytes, MOST);
    (void)serve(&server, 5ULL * SECOND, 30000, 60000); /* the link holds three chunks now */
    ck_assert_uint_le(server.length, 6);
}
END_TEST

enum { FIXED_US = 30000, TRANSFER_US = 6000, DISK_WAIT_US = 250000, CLIENTS_MAX = 8 };

struct disk_load {
    unsigned chunks;         /* that were stored */
    uint64_t two_commits_us; /* the longest time of two commits in a row, after the first second */
};

/* A hard disk for five seconds. Each commit takes all chunks that waited when the one before it
 * ended. So those that are sent for its answers wait for the next but one. */
static struct disk_load load_disk(unsigned clients, uint64_t disk_wait_us)
{
    struct flow flows[CLIENTS_MAX];
    unsigned counts[2][CLIENTS_MAX] = {0};
    uint64_t sent_us[2] = {SECOND, SECOND};
    uint64_t now_us = SECOND;
    uint64_t previous_us = 0;
    struct disk_load load = {0};
    for (unsigned c = 0; c < clients; c++) {
        flow_init(&flows[c], MOST);
        flows[c].window_bytes = FLOW_LEAST_BYTES;
        counts[0][c] = counts[1][c] = 1;
    }
    for (unsigned turn = 0; now_us < 6ULL * SECOND; turn = 1 - turn) {
        uint64_t took_us = FIXED_US;
        for (unsigned c = 0; c < clients; c++)
            took_us += (uint64_t)counts[turn][c] * TRANSFER_US;
        now_us += took_us;
        if (now_us > 2ULL * SECOND && previous_us + took_us > load.two_commits_us)
            load.two_commits_us = previous_us + took_us;
        previous_us = took_us;
        for (unsigned c = 0; c < clients; c++) {
            unsigned *count = &counts[turn][c];
            for (load.chunks += *count; *count > 0; (*count)--)
                answer(&flows[c], now_us, sent_us[turn], disk_wait_us);
            while (
                flow_has_room(&flows[c], (uint64_t)(*count + counts[1 - turn][c]) * CHUNK, CHUNK))
                (*count)++;
        }
        sent_us[turn] = now_us;
    }
    return load;
}

START_TEST(a_disk_spends_most_of_its_time_on_transfers)
{
    ck_assert_uint_gt(load_disk(1, DISK_WAIT_US).chunks * TRANSFER_US, 5 * SECOND * 2 / 3);
    /* A node of an older release reports nothing. */
    ck_assert_uint_lt(load_disk(1, 0).chunks * TRANSFER_US, 5 * SECOND / 3);
}
END_TEST

START_TEST(many_clients_together_keep_the_commits_of_a_disk_short)
{
    for (unsigned clients = 1; clients <= CLIENTS_MAX; clients++) {
        struct disk_load load = load_disk(clients, DISK_WAIT_US);
        ck_assert_uint_gt(load.chunks * TRANSFER_US, 5 * SECOND * 2 / 3);
        ck_assert_uint_lt(load.two_commits_us, 2ULL * DISK_WAIT_US);
    }
}
END_TEST

/* 5 MB/s: a round of 64 MiB would keep a new upload waiting for 13 s. */
START_TEST(a_round_at_a_crawling_disk_is_short)
{
    struct server server = {.now_us = SECOND, .disk_wait_us = 400000};
    flow_init(&server.flow, MOST);
    server.flow.window_bytes = FLOW_LEAST_BYTES;
    (void)serve(&server, 8ULL * SECOND, 200000, 0);
    ck_assert_int_eq(server.flow.limit, FLOW_DISK);
    ck_assert_uint_lt(flow_round_bytes(&server.flow),
                      16ULL * CHUNK); /* the window probes a third */
}
END_TEST

/* The link and one commit take almost as long as the disk wait for such small commits. */
START_TEST(a_hard_disk_far_away_is_kept_busy)
{
    struct server server = {.now_us = SECOND, .disk_wait_us = 4ULL * (FIXED_US + TRANSFER_US)};
    flow_init(&server.flow, MOST);
    server.flow.window_bytes = FLOW_LEAST_BYTES;
    (void)serve(&server, SECOND, TRANSFER_US, 105000 + FIXED_US);
    ck_assert_uint_ge(server.flow.window_bytes, MOST);
}
END_TEST

START_TEST(the_queue_of_a_shared_link_is_not_blamed_on_the_disk)
{
    struct flow flow;
    flow_init(&flow, MOST);
    answer(&flow, SECOND + 50000, SECOND, DISK_WAIT_US);
    uint64_t before = flow.window_bytes;
    const struct flow_answer shared = {
        .sent_us = SECOND, .bytes = CHUNK, .disk_wait_us = DISK_WAIT_US, .shares_slow_link = true};
    flow_answered(&flow, SECOND + 400000, &shared);
    ck_assert_uint_eq(flow.window_bytes, before);
}
END_TEST

/* 25 Mbit/s. The disk makes a commit for each chunk, and reports the time of four. */
START_TEST(a_slow_link_in_front_of_a_hard_disk_has_a_short_line)
{
    struct server server = {.now_us = SECOND, .disk_wait_us = 4ULL * (FIXED_US + TRANSFER_US)};
    flow_init(&server.flow, MOST);
    (void)serve(&server, 8ULL * SECOND, 335000, FIXED_US);
    ck_assert_int_eq(server.flow.limit, FLOW_LINK);
    ck_assert_uint_le(server.length, 2);
}
END_TEST

SUITE_MAIN("cl_flow", a_hard_disk_far_away_is_kept_busy,
           the_queue_of_a_shared_link_is_not_blamed_on_the_disk,
           a_round_at_a_crawling_disk_is_short, a_disk_spends_most_of_its_time_on_transfers,
           many_clients_together_keep_the_commits_of_a_disk_short,
           a_slow_link_in_front_of_a_hard_disk_has_a_short_line,
           single_late_answers_of_a_far_server_are_no_queue,
           a_long_link_is_filled_in_three_round_trips,
           a_stream_takes_three_times_what_its_share_of_the_link_holds,
           a_slow_server_has_a_short_line, a_fast_server_gets_more, a_server_far_away_is_kept_busy,
           what_was_short_once_is_forgotten, a_standing_queue_does_not_grow,
           an_overloaded_server_gets_one_chunk_at_a_time, two_chunks_may_always_leave)
