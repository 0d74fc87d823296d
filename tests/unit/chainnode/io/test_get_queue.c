/* R124, R125: loads run in parallel, and the requests behind them are bounded. */
#include "chainnode/io/get_queue.h"

#include <semaphore.h>

#include "base/buf.h"
#include "tests/unit/base/suite.h"

static const uint64_t late_us = READ_WAIT_MS * 1000ULL;
static sem_t begun;
static sem_t may_end;
static sem_t ended;
static struct get_queue *queue;

static void load(void *context, struct kv_load *loads)
{
    (void)context;
    (void)loads;
    (void)sem_post(&begun);
    (void)sem_wait(&may_end);
}

static void loaded(void *context)
{
    (void)context;
    (void)sem_post(&ended);
}

static enum err push(uint64_t conn, uint64_t since_us, uint32_t loads_count)
{
    struct waiting_get *get = mem_calloc(1, sizeof *get);
    *get = (struct waiting_get){
        .conn = conn, .since_us = since_us, .message.type = WIRE_GET, .loads_count = loads_count};
    enum err err = get_queue_push(queue, get);
    if (err != ERR_OK)
        waiting_get_free(get);
    return err;
}

static void expect_taken(uint64_t now_us, uint64_t conn, uint32_t loads_count)
{
    struct waiting_get *get = get_queue_take(queue, now_us);
    ck_assert_ptr_nonnull(get);
    ck_assert_uint_eq(get->conn, conn);
    ck_assert_uint_eq(get->loads_count, loads_count);
    waiting_get_free(get);
}

/* Each thread is inside a load for connection 1. */
static void hold_all_threads(void)
{
    ck_assert(sem_init(&begun, 0, 0) == 0 && sem_init(&may_end, 0, 0) == 0 &&
              sem_init(&ended, 0, 0) == 0);
    queue = get_queue_new(&(struct get_queue_options){.load = load, .loaded = loaded});
    ck_assert_uint_eq(get_queue_waited_us(queue), 0);
    for (unsigned i = 0; i < GET_THREADS; i++) {
        ck_assert_int_eq(push(1, 0, 0), ERR_OK);
        (void)sem_wait(&begun);
    }
}

static void end_all(void)
{
    for (unsigned i = get_queue_count(queue); i > 0; i--)
        (void)sem_post(&may_end);
    get_queue_free(queue);
}

START_TEST(a_request_is_given_back_when_its_load_has_run)
{
    hold_all_threads();
    ck_assert_ptr_null(get_queue_take(queue, late_us));
    while (get_queue_waited_us(queue) == 0)
        ;
    (void)sem_post(&may_end);
    (void)sem_wait(&ended);
    expect_taken(0, 1, 1);
    ck_assert_uint_eq(get_queue_count(queue), GET_THREADS - 1);
    end_all();
}
END_TEST

START_TEST(only_a_request_without_a_load_runs_out_of_time)
{
    hold_all_threads();
    ck_assert(push(2, 0, 1) == ERR_OK && push(3, 10, 0) == ERR_OK && push(4, 20, 0) == ERR_OK);
    ck_assert_ptr_null(get_queue_take(queue, late_us + 9));
    expect_taken(late_us + 10, 3, 0);
    ck_assert_ptr_null(get_queue_take(queue, late_us + 10));
    end_all();
}
END_TEST

START_TEST(a_closed_connection_makes_room_in_a_full_queue)
{
    hold_all_threads();
    ck_assert_int_eq(push(2, 0, 0), ERR_OK);
    while (get_queue_count(queue) < GET_QUEUE_MAX)
        ck_assert_int_eq(push(3, 0, get_queue_count(queue) % 2), ERR_OK);
    ck_assert_int_eq(push(4, 0, 0), ERR_BUSY);
    get_queue_forget(queue, 3);
    ck_assert_uint_eq(get_queue_count(queue), GET_THREADS + 1);
    ck_assert_int_eq(push(4, 0, 0), ERR_OK);
    expect_taken(late_us, 2, 0);
    expect_taken(late_us, 4, 0);
    end_all();
}
END_TEST

SUITE_MAIN("get_queue", a_request_is_given_back_when_its_load_has_run,
           only_a_request_without_a_load_runs_out_of_time,
           a_closed_connection_makes_room_in_a_full_queue)
