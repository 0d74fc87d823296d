/* Reading ahead: in the order of the log, ahead of the reader, and not much further. */
#include "base/store/kv_read_ahead.h"

#include <limits.h>
#include <sched.h>
#include <stdatomic.h>

#include "tests/unit/base/suite.h"
#include "tests/unit/store/values_store.h"

/* One record in SPACING has its value in the log. */
enum { BATCH = 4096, BATCHES = 6, SPACING = 512, PER_BATCH = BATCH / SPACING, READERS = 40 };

static atomic_uint loads;
static atomic_uint allowed_loads = UINT_MAX;
static atomic_uint steps_back;
static unsigned early_requests; /* made before any load */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __wrap_value_log_prefetch(struct value_log *log, const struct value_pointer *at,
                               size_t length);
void __real_value_log_prefetch(struct value_log *log, const struct value_pointer *at,
                               size_t length);

void __wrap_value_log_prefetch(struct value_log *log, const struct value_pointer *at, size_t length)
{
    static uint64_t last;
    uint64_t position = at->segment * SEGMENT_BYTES + at->offset;
    while (loads >= allowed_loads)
        (void)sched_yield();
    __real_value_log_prefetch(log, at, length);
    steps_back += position < last;
    last = position;
    loads++;
}

void __wrap_value_log_request_run(struct value_log *log, const struct value_pointer *pointers,
                                  size_t count, size_t key_length);

void __wrap_value_log_request_run(struct value_log *log, const struct value_pointer *pointers,
                                  size_t count, size_t key_length)
{
    (void)log;
    (void)pointers;
    (void)key_length;
    early_requests += loads == 0 ? (unsigned)count : 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The log has the values in the reverse order of their keys. */
static struct kv_store *filled(unsigned records)
{
    new_directory();
    struct kv_store *store = must_open();
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = records; i-- > 0;)
        batch_put(batch, i, 1, i % SPACING == 0 ? VALUE_BYTES : 16);
    must_write(store, batch, false);
    return store;
}

static bool is_ready(struct kv_read_ahead *ahead, uint64_t id, unsigned number)
{
    char key[32];
    return kv_read_ahead_is_ready(ahead, id, CHUNKS, key_of(number, key), slice_of(NULL, 0),
                                  slice_of(NULL, 0));
}

static void finish(struct kv_read_ahead *ahead, struct kv_store *store)
{
    kv_read_ahead_free(ahead);
    kv_store_close(store);
    remove_directory();
}

START_TEST(each_value_is_loaded_once_before_the_reader_comes_to_it)
{
    struct kv_store *store = filled(BATCHES * BATCH);
    struct kv_read_ahead *ahead = kv_read_ahead_new(store);
    for (unsigned batch = 0; batch + 1 < BATCHES; batch++) {
        while (!is_ready(ahead, 1, batch * BATCH))
            (void)sched_yield();
        ck_assert_uint_ge(loads, (batch + 2ULL) * PER_BATCH);
        ck_assert_uint_le(loads, (batch + 3ULL) * PER_BATCH);
    }
    ck_assert_uint_eq(loads, (uint64_t)BATCHES * PER_BATCH);
    ck_assert_uint_lt(steps_back, BATCHES);
    finish(ahead, store);
}
END_TEST

START_TEST(a_range_is_ready_once_its_own_batch_is_loaded)
{
    char from[32];
    char to[32];
    struct kv_store *store = filled(BATCHES * BATCH);
    struct kv_read_ahead *ahead = kv_read_ahead_new(store);
    allowed_loads = PER_BATCH;
    while (!kv_read_ahead_is_ready(ahead, 1, CHUNKS, key_of(0, from), key_of(BATCH, to),
                                   slice_of(NULL, 0)))
        (void)sched_yield();
    ck_assert_uint_eq(loads, PER_BATCH);
    ck_assert(!kv_read_ahead_is_ready(ahead, 1, CHUNKS, key_of(0, from), key_of(BATCH + 1, to),
                                      slice_of(NULL, 0)));
    allowed_loads = UINT_MAX;
    finish(ahead, store);
}
END_TEST

START_TEST(more_readers_than_slots_all_get_their_turn)
{
    struct kv_store *store = filled(10);
    struct kv_read_ahead *ahead = kv_read_ahead_new(store);
    for (uint64_t waiting = (1ULL << READERS) - 1; waiting != 0; (void)sched_yield())
        for (unsigned i = 0; i < READERS; i++)
            if (is_ready(ahead, i + 1, 0))
                waiting &= ~(1ULL << i);
    finish(ahead, store);
}
END_TEST

START_TEST(wanted_values_are_requested_together_and_loaded_in_the_order_of_the_log)
{
    char key[32];
    struct kv_store *store = filled(BATCH);
    struct kv_batch *batches[] = {kv_batch_new(), kv_batch_new()};
    for (unsigned i = 0; i < PER_BATCH; i++)
        kv_batch_want_value(batches[i % 2], CHUNKS, key_of(i * SPACING, key));
    kv_batch_want_value(batches[0], CHUNKS, key_of(1, key));     /* in its record */
    kv_batch_want_value(batches[0], CHUNKS, key_of(BATCH, key)); /* absent */
    kv_batch_want_head(batches[1], CHUNKS, key_of(0, key));
    kv_read_ahead_wanted(store, (const struct kv_batch *const *)batches, 2);
    ck_assert_uint_eq(early_requests, PER_BATCH);
    ck_assert_uint_eq(loads, PER_BATCH);
    ck_assert_uint_eq(steps_back, 0);
    kv_batch_free(batches[0]);
    kv_batch_free(batches[1]);
    finish(NULL, store);
}
END_TEST

static struct kv_batch *wanting_all_values(void)
{
    char key[32];
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < PER_BATCH; i++)
        kv_batch_want_value(batch, CHUNKS, key_of(i * SPACING, key));
    kv_batch_want_value(batch, CHUNKS, key_of(BATCH, key)); /* absent */
    return batch;
}

START_TEST(a_list_of_keys_is_ready_once_its_last_value_is_loaded)
{
    struct kv_store *store = filled(BATCH);
    struct kv_read_ahead *ahead = kv_read_ahead_new(store);
    ck_assert(kv_read_ahead_has_values(ahead, 1, NULL));
    allowed_loads = PER_BATCH - 1;
    ck_assert(!kv_read_ahead_has_values(ahead, 1, wanting_all_values()));
    while (loads < PER_BATCH - 1)
        (void)sched_yield();
    ck_assert(!kv_read_ahead_has_values(ahead, 1, NULL));
    ck_assert(kv_read_ahead_has_values(ahead, 2, NULL));
    allowed_loads = UINT_MAX;
    while (!kv_read_ahead_has_values(ahead, 1, NULL))
        (void)sched_yield();
    ck_assert_uint_eq(loads, PER_BATCH);
    ck_assert_uint_eq(steps_back, 0);
    ck_assert_uint_eq(early_requests, 0);
    finish(ahead, store);
}
END_TEST

START_TEST(readers_beyond_the_slots_read_their_lists_themselves)
{
    struct kv_store *store = filled(BATCH);
    struct kv_read_ahead *ahead = kv_read_ahead_new(store);
    allowed_loads = 0;
    ck_assert(!kv_read_ahead_has_values(ahead, 1, wanting_all_values()));
    for (unsigned id = 2; id < READERS; id++)
        (void)kv_read_ahead_has_values(ahead, id, wanting_all_values());
    ck_assert(kv_read_ahead_has_values(ahead, READERS, wanting_all_values()));
    ck_assert(!kv_read_ahead_has_values(ahead, 1, NULL));
    allowed_loads = UINT_MAX;
    finish(ahead, store);
}
END_TEST

SUITE_MAIN("kv_read_ahead", each_value_is_loaded_once_before_the_reader_comes_to_it,
           a_range_is_ready_once_its_own_batch_is_loaded,
           more_readers_than_slots_all_get_their_turn,
           wanted_values_are_requested_together_and_loaded_in_the_order_of_the_log,
           a_list_of_keys_is_ready_once_its_last_value_is_loaded,
           readers_beyond_the_slots_read_their_lists_themselves)
