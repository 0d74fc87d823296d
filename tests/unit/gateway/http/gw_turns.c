#include "tools/gateway/http/turns.h"

#include <stdint.h>
#include <string.h>

#include "tests/unit/base/suite.h"

enum { SECOND = 1000000, NOW = 100 * SECOND, UPLOADS = 100, PIECE = 256 << 10, MIB = 1 << 20 };

static struct gw_turns *turns;
static struct gw_turn uploads[UPLOADS];
static bool is_refused;
static bool are_patient; /* otherwise all clients want a refusal */

static void add(int number, struct gw_turn turn, uint64_t now_us)
{
    turn.bytes = PIECE;
    turn.wants_refusal = !are_patient;
    uploads[number] = turn;
    gw_turns_add(turns, &turn, &uploads[number], now_us);
}

static void add_part(int number, uint64_t now_us)
{
    add(number, (struct gw_turn){.begun_us = now_us, .left_bytes = 8 * MIB - PIECE}, now_us);
}

static int begin(uint64_t now_us)
{
    const struct gw_turn *upload = gw_turns_take(turns, now_us, &is_refused);
    return upload == NULL ? -1 : (int)(upload - uploads);
}

static int take(uint64_t now_us)
{
    int number = begin(now_us);
    if (number >= 0)
        gw_turns_end(turns, &uploads[number], now_us, now_us);
    return number;
}

static void add_next_piece(int number, uint64_t now_us)
{
    uploads[number].taken_bytes += PIECE;
    uploads[number].left_bytes -= PIECE;
    add(number, uploads[number], now_us);
}

START_TEST(keys_and_addresses_take_turns)
{
    unsigned served[3] = {0};
    turns = gw_turns_new();
    for (int i = 0; i < 50; i++) /* many of one key from one address */
        add(i, (struct gw_turn){.address = 1, .key = 11, .begun_us = 1}, NOW);
    for (int i = 50; i < 98; i++) /* one key from many addresses */
        add(i, (struct gw_turn){.address = 100 + (uint64_t)i, .key = 12, .begun_us = 2}, NOW);
    add(98, (struct gw_turn){.address = 3, .key = 13, .begun_us = NOW}, NOW);
    for (int i = 0; i < 30; i++) {
        int number = take(NOW);
        served[number < 50 ? 0 : number < 98 ? 1 : 2]++;
        if (number == 98)
            add(98, uploads[98], NOW);
    }
    for (int i = 0; i < 3; i++)
        ck_assert_uint_eq(served[i], 10);
    gw_turns_free(turns);
}
END_TEST

START_TEST(behind_one_address_keys_take_turns)
{
    turns = gw_turns_new();
    for (int i = 0; i < 10; i++)
        add(i, (struct gw_turn){.address = 1, .key = 11, .begun_us = 1}, NOW);
    ck_assert_int_lt(take(NOW), 10);
    add(10, (struct gw_turn){.address = 1, .key = 12, .begun_us = NOW}, NOW);
    ck_assert_int_eq(take(NOW), 10);
    gw_turns_free(turns);
}
END_TEST

START_TEST(places_go_to_different_objects_first)
{
    turns = gw_turns_new();
    for (int i = 0; i < 4; i++)
        add(i,
            (struct gw_turn){.object = i < 3 ? 7 : 8,
                             .begun_us = NOW - 4 + (uint64_t)i,
                             .left_bytes = 8 * MIB - PIECE},
            NOW);
    ck_assert_int_eq(take(NOW), 0);
    ck_assert_int_eq(take(NOW), 3);
    ck_assert_int_eq(take(NOW), -1);
    add_next_piece(3, NOW);
    ck_assert_int_eq(begin(NOW), 3);
    ck_assert_int_eq(begin(NOW + SECOND), 1);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_place_waits_for_the_next_piece_but_not_for_a_slow_client)
{
    turns = gw_turns_new();
    for (int i = 0; i < 3; i++)
        add_part(i, NOW - 3 + (uint64_t)i);
    ck_assert_int_eq(take(NOW), 0);
    ck_assert_int_eq(take(NOW), 1);
    ck_assert_int_eq(take(NOW), -1);
    add_next_piece(0, NOW + 1000);
    ck_assert_int_eq(begin(NOW + 1000), 0);
    ck_assert_int_eq(begin(NOW + SECOND), 2);
    gw_turns_free(turns);
}
END_TEST

START_TEST(short_uploads_do_not_cost_their_key_its_turn_for_a_place)
{
    turns = gw_turns_new();
    for (int i = 0; i < 3; i++)
        add(i, (struct gw_turn){.address = 1, .key = 1, .left_bytes = 8ULL * MIB}, NOW);
    ck_assert(take(NOW) >= 0 && begin(NOW) >= 0);
    add(3, (struct gw_turn){.address = 2, .key = 2, .begun_us = NOW, .left_bytes = 8ULL * MIB},
        NOW);
    add(4, (struct gw_turn){.address = 2, .key = 2, .begun_us = NOW}, NOW);
    ck_assert_int_eq(take(NOW), 4);
    ck_assert_int_eq(begin(NOW + SECOND), 3);
    gw_turns_free(turns);
}
END_TEST

START_TEST(an_upload_that_lost_its_place_at_once_has_not_begun)
{
    turns = gw_turns_new();
    for (int i = 0; i < 4; i++)
        add(i,
            (struct gw_turn){.begun_us = NOW + (uint64_t)i,
                             .taken_bytes = i == 3 ? 3ULL * MIB : PIECE,
                             .left_bytes = 4ULL * MIB},
            NOW);
    ck_assert(begin(NOW) == 0 && begin(NOW) == 1);
    uint64_t now_us = NOW;
    for (; now_us < NOW + GW_TURN_PATIENCE_US; now_us += SECOND / 2) {
        gw_turns_end(turns, &uploads[0], NOW - 1, now_us); /* the places make progress */
        int number = begin(now_us);
        ck_assert_int_eq(number, now_us == NOW + GW_TURN_PATIENCE_US / 2 ? 3 : -1);
        ck_assert(!is_refused);
    }
    ck_assert_int_eq(begin(now_us + 2), 2);
    ck_assert(is_refused);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_short_upload_that_found_no_worker_is_refused_too)
{
    turns = gw_turns_new();
    add(0, (struct gw_turn){.begun_us = NOW}, NOW);
    ck_assert_int_eq(take(NOW + GW_TURN_PATIENCE_US), 0);
    ck_assert(is_refused);
    gw_turns_free(turns);
}
END_TEST

START_TEST(uploads_that_are_stuck_hold_up_no_short_one_and_others_only_briefly)
{
    turns = gw_turns_new();
    for (int i = 0; i < 5; i++)
        add_part(i, NOW - 5 + (uint64_t)i);
    ck_assert_int_eq(begin(NOW), 0);
    ck_assert_int_eq(begin(NOW), 1);
    add(5, (struct gw_turn){.begun_us = NOW, .left_bytes = PIECE}, NOW);
    ck_assert_int_eq(begin(NOW), 5);
    ck_assert_int_eq(begin(NOW + SECOND), -1);
    ck_assert_int_eq(begin(NOW + 4 * SECOND), 2);
    ck_assert_int_eq(begin(NOW + 4 * SECOND), -1);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_patient_upload_is_not_refused_but_read_slowly_and_keeps_its_rank)
{
    uint64_t now_us = NOW;
    turns = gw_turns_new();
    are_patient = true;
    for (int i = 0; i < 4; i++)
        add(i, (struct gw_turn){.begun_us = NOW - 4 + (uint64_t)i, .left_bytes = 100ULL * MIB},
            NOW);
    add_part(4, NOW);
    ck_assert(begin(NOW) == 0 && begin(NOW) == 1);
    for (; now_us <= NOW + 135ULL * SECOND; now_us += SECOND) {
        gw_turns_end(turns, &uploads[0], NOW - 1, now_us); /* the places make progress */
        for (int number; (number = take(now_us)) >= 0; add_next_piece(number, now_us))
            ck_assert(!is_refused && now_us >= NOW + 35ULL * SECOND);
    }
    ck_assert_uint_eq(uploads[2].taken_bytes, 13ULL * PIECE);
    ck_assert_uint_eq(uploads[3].taken_bytes, 13ULL * PIECE);
    ck_assert_uint_eq(uploads[4].taken_bytes, 0); /* its client may have sent all */
    gw_turns_end(turns, &uploads[1], NOW, now_us);
    ck_assert_int_eq(begin(now_us + SECOND), 2);
    ck_assert_int_eq(begin(now_us + SECOND), -1);
    are_patient = false;
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_retry_ends_only_the_earlier_attempts_of_its_own_request)
{
    const struct gw_turn first = {.key = 1, .call = 7, .begun_us = NOW, .left_bytes = 8ULL * MIB};
    struct gw_turn others[] = {first, first, first, first};
    others[0].key = 2;
    others[1].call = 8;
    others[2].retries = 1;
    others[3].retries = 1; /* this one arrives last */
    turns = gw_turns_new();
    add(4, first, NOW);
    ck_assert_int_eq(begin(NOW), 4);
    add(5, first, NOW);
    for (int i = 0; i < 4; i++)
        add(i, others[i], NOW);
    add_next_piece(4, NOW);
    unsigned refused = 0;
    for (int number; (number = begin(NOW)) >= 0;)
        refused |= (unsigned)is_refused << number;
    ck_assert_uint_eq(refused, 1U << 4 | 1U << 5);

    add(5, (struct gw_turn){.begun_us = NOW},
        NOW); /* a new upload, at the same address in memory */
    ck_assert(begin(NOW) == 5 && !is_refused);
    gw_turns_free(turns);
}
END_TEST

/* Clients that each send one body after the other and repeat what is refused, to a cluster that
 * stores one piece after the other. */
struct crowd {
    int line[UPLOADS];
    uint64_t taken_us[UPLOADS];
    int length;
    unsigned ended[UPLOADS];
    int longest_line;
    uint32_t most_retries;
    uint64_t longest_us; /* until an upload began or was refused */
};

static void respond(struct crowd *crowd, int number, uint32_t retries, uint64_t now_us)
{
    struct gw_turn last = uploads[number];
    if (retries > crowd->most_retries)
        crowd->most_retries = retries;
    add(number,
        (struct gw_turn){.begun_us = now_us,
                         .left_bytes = last.taken_bytes + last.left_bytes,
                         .retries = retries},
        now_us);
}

static void run_crowd(struct crowd *crowd, int clients, uint64_t piece_us)
{
    for (uint64_t now_us = NOW, step = 0; step < 5000; step++, now_us += piece_us) {
        for (int i = 0; step == 0 && i < clients; i++)
            add_part(i, now_us);
        for (int number; (number = begin(now_us)) >= 0;) {
            crowd->taken_us[number] = now_us;
            if (uploads[number].taken_bytes == 0 &&
                now_us - uploads[number].begun_us > crowd->longest_us)
                crowd->longest_us = now_us - uploads[number].begun_us;
            if (is_refused) {
                ck_assert_uint_eq(uploads[number].taken_bytes, 0);
                gw_turns_end(turns, &uploads[number], now_us, now_us);
                respond(crowd, number, uploads[number].retries + 1, now_us);
            } else {
                crowd->line[crowd->length++] = number;
            }
        }
        ck_assert_int_gt(crowd->length, 0);
        if (crowd->length > crowd->longest_line)
            crowd->longest_line = crowd->length;
        int first = crowd->line[0];
        memmove(crowd->line, crowd->line + 1, (size_t)--crowd->length * sizeof first);
        gw_turns_end(turns, &uploads[first], crowd->taken_us[first], now_us + piece_us);
        crowd->ended[first] += uploads[first].left_bytes == 0;
        if (uploads[first].left_bytes == 0)
            respond(crowd, first, 0, now_us + piece_us);
        else
            add_next_piece(first, now_us + piece_us);
    }
}

/* The aws command has ten parts in flight, and three attempts of 60 s for each. */
START_TEST(one_application_on_a_slow_link_gets_every_part_through)
{
    struct crowd crowd = {0};
    turns = gw_turns_new();
    run_crowd(&crowd, 10, 450000);
    ck_assert_uint_lt(crowd.most_retries, 3);
    ck_assert_uint_lt(crowd.longest_us, 50ULL * SECOND);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_crowd_is_begun_or_refused_in_time)
{
    struct crowd crowd = {0};
    turns = gw_turns_new();
    run_crowd(&crowd, UPLOADS, 250000);
    ck_assert_uint_lt(crowd.longest_us, 50ULL * SECOND);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_patient_crowd_is_served_without_a_refusal)
{
    struct crowd crowd = {0};
    turns = gw_turns_new();
    are_patient = true;
    run_crowd(&crowd, 50, 100000);
    are_patient = false;
    ck_assert_uint_eq(crowd.most_retries, 0);
    for (int i = 0; i < 50; i++)
        ck_assert_uint_gt(crowd.ended[i], 0);
    gw_turns_free(turns);
}
END_TEST

START_TEST(a_fast_cluster_serves_all_at_once)
{
    struct crowd crowd = {0};
    turns = gw_turns_new();
    run_crowd(&crowd, 50, 1000);
    ck_assert_int_eq(crowd.longest_line, 50);
    ck_assert_uint_eq(crowd.most_retries, 0);
    gw_turns_free(turns);
}
END_TEST

START_TEST(endless_uploads_give_way_and_are_not_refused)
{
    struct crowd crowd = {0};
    turns = gw_turns_new();
    for (int i = 1; i < 4; i++)
        add(i,
            (struct gw_turn){
                .begun_us = 1, .taken_bytes = 3ULL * MIB, .left_bytes = UINT64_MAX / 2},
            NOW);
    run_crowd(&crowd, 1, 250000);
    ck_assert_uint_gt(crowd.ended[0], 10);
    for (int i = 1; i < 4; i++)
        ck_assert_uint_gt(uploads[i].taken_bytes, 100ULL * MIB);
    gw_turns_free(turns);
}
END_TEST

SUITE_MAIN("turns", short_uploads_do_not_cost_their_key_its_turn_for_a_place,
           an_upload_that_lost_its_place_at_once_has_not_begun,
           a_short_upload_that_found_no_worker_is_refused_too, keys_and_addresses_take_turns,
           behind_one_address_keys_take_turns, places_go_to_different_objects_first,
           a_place_waits_for_the_next_piece_but_not_for_a_slow_client,
           uploads_that_are_stuck_hold_up_no_short_one_and_others_only_briefly,
           one_application_on_a_slow_link_gets_every_part_through,
           a_patient_upload_is_not_refused_but_read_slowly_and_keeps_its_rank,
           a_retry_ends_only_the_earlier_attempts_of_its_own_request,
           a_patient_crowd_is_served_without_a_refusal, a_crowd_is_begun_or_refused_in_time,
           a_fast_cluster_serves_all_at_once, endless_uploads_give_way_and_are_not_refused)
