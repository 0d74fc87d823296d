#include <stdlib.h>

#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/mirror/mirror_barrier.h"
#include "tools/catena/mirror/mirror_headers.h"

enum { KEYS = 4, STEPS = 20000 };

struct key {
    unsigned source; /* numbers of changes */
    unsigned read;
    unsigned target;
    unsigned marked;
    struct mirror_job *job;
};

START_TEST(mark_is_reached_only_when_earlier_changes_are_copied)
{
    struct key keys[KEYS] = {0};
    struct mirror_queue queue;
    struct prng prng;
    unsigned marks_while_busy = 0;
    prng_init(&prng, 1);
    mirror_queue_init(&queue);
    for (int step = 0; step < STEPS; step++) {
        uint8_t name = (uint8_t)prng_below(&prng, KEYS);
        struct key *key = &keys[name];
        struct mirror_job *job = NULL;
        uint64_t action = prng_below(&prng, 5);
        if (action == 0) {
            key->source++;
            mirror_queue_add(&queue, slice_of(&name, 1), (struct catena_version){1, key->source});
        } else if (action == 1 && (job = mirror_queue_take(&queue)) != NULL) {
            key = &keys[job->key.data[0]];
            ck_assert_ptr_null(key->job);
            ck_assert_uint_eq(job->changed.lsn, key->target + 1);
            key->job = job;
            key->read = key->source;
        } else if (action == 2 && key->job != NULL) {
            mirror_queue_retry(&queue, key->job);
            key->job = NULL;
        } else if (key->job != NULL) {
            key->target = key->read;
            mirror_queue_finish(&queue, key->job, MIRROR_FAILURE_NONE);
            key->job = NULL;
        }
        if (!mirror_queue_is_at_mark(&queue))
            continue;
        for (key = keys; key < keys + KEYS; key++) {
            ck_assert_uint_ge(key->target, key->marked);
            key->marked = key->source;
        }
        marks_while_busy += queue.count > 0;
        mirror_queue_mark(&queue);
    }
    ck_assert_uint_gt(marks_while_busy, 100);
    mirror_queue_release(&queue);
}
END_TEST

START_TEST(failure_counts_until_the_key_succeeds_with_all_its_changes)
{
    struct mirror_queue queue;
    mirror_queue_init(&queue);
    mirror_queue_add(&queue, slice_of_text("a"), (struct catena_version){1, 1});
    mirror_queue_finish(&queue, mirror_queue_take(&queue), MIRROR_FAILURE_COPY);
    mirror_queue_mark(&queue);
    ck_assert(mirror_queue_is_at_mark(&queue) && mirror_queue_take(&queue) == NULL);
    mirror_queue_add(&queue, slice_of_text("a"), (struct catena_version){1, 2});
    struct mirror_job *job = mirror_queue_take(&queue);
    ck_assert(job->changed.lsn == 1 && mirror_queue_given_up(&queue) == 1);
    mirror_queue_finish(&queue, job, MIRROR_FAILURE_NONE);
    ck_assert(queue.count == 0 && mirror_queue_given_up(&queue) == 0);
    mirror_queue_release(&queue);
}
END_TEST

START_TEST(only_deletions_that_were_held_at_the_seal_are_released)
{
    const struct mirror_deletion sealed = {.key = slice_of_text("a"), .id = {1, 1}};
    const struct mirror_deletion later = {.key = slice_of_text("a"), .id = {1, 2}};
    const struct mirror_deletion rewritten = {.key = slice_of_text("b")};
    struct mirror_queue queue;
    struct mirror_barrier barrier;
    mirror_queue_init(&queue);
    mirror_barrier_init(&barrier);
    ck_assert(!mirror_barrier_passes(&barrier, sealed) &&
              !mirror_barrier_passes(&barrier, rewritten));
    mirror_barrier_seal(&barrier);
    mirror_barrier_forget(&barrier, rewritten.key);
    ck_assert(!mirror_barrier_passes(&barrier, sealed) && !mirror_barrier_passes(&barrier, later) &&
              !mirror_barrier_passes(&barrier, rewritten));
    ck_assert_uint_eq(mirror_barrier_removals(&barrier), 1);
    mirror_barrier_lift(&barrier, &queue);
    ck_assert(mirror_barrier_passes(&barrier, sealed) && queue.count == 1);
    ck_assert(!mirror_barrier_passes(&barrier, later) &&
              !mirror_barrier_passes(&barrier, rewritten));
    mirror_barrier_lower(&barrier);
    ck_assert_uint_eq(barrier.count, 2);
    mirror_barrier_release(&barrier);
    mirror_queue_release(&queue);
}
END_TEST

/* How many headers an object with that user metadata gets; -1: it is refused. */
static int headers_for(struct slice value)
{
    uint8_t meta[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    struct mirror_headers headers;
    gw_records_begin(&writer, meta);
    gw_records_put(&writer, GW_RECORD_USER, slice_of("a", 2), value);
    char *problem = mirror_headers_make(slice_of(meta, writer.length), 1, &headers);
    int count = problem != NULL ? -1 : (int)headers.count;
    free(problem);
    mirror_headers_release(&headers);
    return count;
}

START_TEST(metadata_cannot_end_its_line)
{
    ck_assert_int_eq(headers_for(slice_of_text("b\r\nc: d")), -1);
}
END_TEST

START_TEST(stamp_yields_to_the_users_metadata)
{
    char value[GW_USER_META_BYTES_MAX - 1];
    memset(value, 'x', sizeof value);
    ck_assert_int_eq(headers_for(slice_of(value, 100)), 2);
    ck_assert_int_eq(headers_for(slice_of(value, sizeof value)), 1);
}
END_TEST

SUITE_MAIN("cli_mirror_core", mark_is_reached_only_when_earlier_changes_are_copied,
           failure_counts_until_the_key_succeeds_with_all_its_changes,
           only_deletions_that_were_held_at_the_seal_are_released, metadata_cannot_end_its_line,
           stamp_yields_to_the_users_metadata)
