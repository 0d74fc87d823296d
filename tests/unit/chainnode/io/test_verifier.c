/* The thread that reads for proofs and for the scrub, over the store of a small chain. */
#include "chainnode/io/verifier.h"

#include <errno.h>
#include <sched.h>
#include <semaphore.h>
#include <time.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/lib/kv_memory.h"
#include "tests/lib/temp_directory.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/unit/base/suite.h"

enum { CHAINS = 3, WAIT_SECONDS = 60 };

static struct world *world;
static char directory[256];
static struct verifier *verifier;
static struct verifier_options options;
static sem_t woken;
static atomic_uint opened;

/* One thread at a time may read this store: here only the verifier's does, while it runs. */
static void *open_view(void *context, bool has_values, struct kv *ret_kv)
{
    (void)has_values;
    (void)context;
    atomic_fetch_add(&opened, 1);
    *ret_kv = world->nodes[1].kv;
    return world;
}

static void close_view(void *context, void *view)
{
    (void)context;
    ck_assert_ptr_eq(view, world);
}

static uint64_t users_bytes(void *context)
{
    (void)context;
    return 0;
}

static void wake(void *context)
{
    (void)context;
    (void)sem_post(&woken);
}

static void set_up(void)
{
    world = world_new(1, CHAINS);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        world_row_push(world, chain, "1", 0);
        world_run(world);
        world_put(world, chain, "a", "value");
        world_stage(world, chain, "big", 7, 0, "01234567");
        world_run(world);
        world_publish(world, chain, "big", 7, 1, 8, 8);
        world_run(world);
    }
    temp_directory_make(directory, sizeof directory);
    (void)sem_init(&woken, 0, 0);
    atomic_store(&opened, 0);
    options = (struct verifier_options){
        .cluster = {.bytes = {1, 2, 3}}, /* of the world */
        .directory = directory,
        .scrub = {.asked_rate = 1 << 30, .every_ms = 1000000000},
        .open = open_view,
        .close = close_view,
        .users_bytes = users_bytes,
        .wake = wake,
    };
    verifier = verifier_new(&options);
}

static void tear_down(void)
{
    verifier_free(verifier);
    (void)sem_destroy(&woken);
    temp_directory_remove(directory);
    world_free(world);
}

static struct verifier_done next_done(void)
{
    struct verifier_done done;
    struct timespec until;
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += WAIT_SECONDS;
    while (!verifier_take(verifier, &done))
        ck_assert(sem_timedwait(&woken, &until) == 0 || errno == EINTR);
    return done;
}

static void order(uint64_t number, uint64_t rate)
{
    const struct wire_beat_reply reply = {.scrub_order = number, .scrub_rate = rate};
    verifier_order(verifier, &reply);
}

static struct wire_scrub told(void)
{
    struct wire_scrub scrub;
    verifier_tell(verifier, &scrub);
    return scrub;
}

/* Reads the results of a pass as the loop does. */
static void finish_pass(void)
{
    while (told().state == WIRE_SCRUB_RUNNING) {
        struct verifier_done done;
        if (!verifier_take(verifier, &done)) {
            (void)sched_yield();
            continue;
        }
        verifier_judge(verifier, &done, true);
        verifier_done_release(&done);
    }
}

START_TEST(a_proof_sees_what_was_emitted_before_it)
{
    verifier_submit(verifier, 10, 0, CN_DEPTH_OBJECTS, 3);
    verifier_submit(verifier, 11, 1, CN_DEPTH_ALL, 5);
    verifier_stored(verifier, 4);
    struct verifier_done done = next_done();
    ck_assert_uint_eq(done.token, 10);
    ck_assert_int_eq(done.err, ERR_OK);
    ck_assert(done.verified->has_chain && !done.verified->has_values);
    verifier_done_release(&done);
    ck_assert_uint_eq(atomic_load(&opened), 1);
    verifier_stored(verifier, 5);
    done = next_done();
    ck_assert_uint_eq(done.token, 11);
    ck_assert_uint_eq(done.verified->chunks, 1);
    verifier_done_release(&done);
}
END_TEST

START_TEST(a_pass_reads_every_chain)
{
    order(5, 0);
    ck_assert_uint_eq(told().state, WIRE_SCRUB_RUNNING);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        struct verifier_done done = next_done();
        ck_assert_uint_eq(done.token, 0);
        ck_assert_uint_eq(done.chain, chain);
        ck_assert(cn_verified_is_whole(done.verified));
        verifier_judge(verifier, &done, true);
        verifier_done_release(&done);
    }
    finish_pass();
    struct wire_scrub scrub = told();
    ck_assert_uint_eq(scrub.order, 5);
    ck_assert_uint_eq(scrub.damaged, 0);
    ck_assert_uint_gt(scrub.last_bytes, 0);
    ck_assert_uint_gt(scrub.last_ended_ms, 0);
}
END_TEST

START_TEST(damage_is_found_and_told_until_it_is_repaired)
{
    uint8_t key[CN_CHUNK_KEY_BYTES];
    cn_chunk_key(1, (struct id128){0, 7}, 0, key);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, slice_of(key, sizeof key)));
    order(5, 0);
    finish_pass();
    struct wire_scrub scrub = told();
    ck_assert_uint_eq(scrub.damaged, 1);
    ck_assert_uint_eq(scrub.damages[0].chain, 1);
    ck_assert(slice_equal(
        scrub.damages[0].text,
        slice_of_text("chunk 0 of upload 00000000000000000000000000000007 cannot be read")));
    uint32_t chains[SCRUB_DAMAGES];
    ck_assert_uint_eq(verifier_damaged(verifier, chains), 1);

    /* Taken out, and another copy comes. */
    verifier_replica(verifier, 1, &(struct scrub_replica){.is_joining = true});
    struct kv_batch *batch = kv_batch_new();
    uint8_t value[16];
    bytes_put_u64(value, checksum_bytes(slice_of_text("01234567")));
    memcpy(value + 8, "01234567", 8);
    kv_batch_put(batch, CN_FAMILY_CHUNKS, slice_of(key, sizeof key), slice_of(value, 16), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    verifier_replica(verifier, 1, &(struct scrub_replica){.is_serving = true});
    struct verifier_done done = next_done();
    ck_assert_uint_eq(done.chain, 1);
    verifier_judge(verifier, &done, true);
    verifier_done_release(&done);
    ck_assert_uint_eq(told().damaged, 0);
    ck_assert_uint_gt(told().damages[0].repaired_ms, 0);
}
END_TEST

START_TEST(damage_in_a_stale_replica_is_reported)
{
    uint8_t key[CN_CHUNK_KEY_BYTES];
    cn_chunk_key(0, (struct id128){0, 7}, 0, key);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, slice_of(key, sizeof key)));
    verifier_ask(verifier, 0);
    struct verifier_done done = next_done();
    ck_assert(!cn_verified_is_whole(done.verified));
    verifier_judge(verifier, &done, false);
    ck_assert(told().damages_count == 1 && told().damages[0].repaired_ms == 0);
    ck_assert_uint_eq(told().damaged, 0);
    verifier_replica(verifier, 0, &(struct scrub_replica){.is_joining = true});
    ck_assert_uint_eq(told().damaged, 1);
    verifier_done_release(&done);
}
END_TEST

START_TEST(a_half_copied_replica_is_damaged_by_what_is_corrupt_and_not_by_what_it_lacks)
{
    static struct cn_verified half = {.has_chain = true, .has_values = true, .is_syncing = true};
    const struct verifier_done done = {.verified = &half};
    half.chunks_missing = 1;
    verifier_judge(verifier, &done, true);
    ck_assert_uint_eq(told().damaged, 0);
    half.damaged = half.damaged_chunks = 1;
    verifier_judge(verifier, &done, true);
    ck_assert_uint_eq(told().damaged, 1);
}
END_TEST

START_TEST(a_corrupt_chunk_of_a_deleted_object_is_no_damage)
{
    uint8_t key[CN_CHUNK_KEY_BYTES];
    cn_chunk_key(1, (struct id128){0, 7}, 0, key);
    world_delete(world, 1, "big");
    world_advance(world, 200000);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, slice_of(key, sizeof key)));
    order(5, 0);
    finish_pass();
    ck_assert_uint_eq(told().damages_count, 0);
}
END_TEST

static atomic_bool is_corrupt_on_disk;

/* A block that is corrupt on disk reads well for as long as it is cached (test_kv_rotten.c). */
static void drop_cache(void *context)
{
    (void)context;
    struct world_node *node = &world->nodes[1];
    uint8_t chain[4];
    if (!atomic_exchange(&is_corrupt_on_disk, false))
        return;
    bytes_put_u32(chain, 1);
    struct kv_scan records = kv_scan_begin(&node->kv, CN_FAMILY_OBJECTS,
                                           slice_of(chain, sizeof chain), slice_of(NULL, 0));
    ck_assert(kv_scan_next(&records));
    struct buf *key = buf_copy(records.key);
    ck_assert_int_eq(kv_scan_end(&records), ERR_OK);
    ck_assert(kv_memory_damage(node->store, CN_FAMILY_OBJECTS, buf_slice(key)));
    buf_unref(key);
}

/* R39: either result lets the masters remove the other replicas. */
START_TEST(no_replica_is_verified_from_the_cache)
{
    bool is_scrub = _i == 1;
    verifier_free(verifier);
    options.drop_cache = drop_cache;
    verifier = verifier_new(&options);
    order(5, 1); /* at this rate the pass waits after chain 0 */
    struct verifier_done done = next_done();
    verifier_done_release(&done);
    if (is_scrub)
        verifier_free(verifier);
    atomic_store(&is_corrupt_on_disk, true);
    if (is_scrub)
        verifier = verifier_new(&options);
    else
        verifier_submit(verifier, 10, 1, CN_DEPTH_OBJECTS, 0);
    done = next_done();
    ck_assert_uint_eq(done.chain, 1);
    ck_assert(!cn_verified_has_records(done.verified));
    verifier_done_release(&done);
}
END_TEST

static struct kv_rest swept_rest(struct kv_iterator *iterator)
{
    (void)iterator;
    return (struct kv_rest){.bytes = 1};
}

/* D83: the damage may be newer than the sweep. */
START_TEST(a_scan_that_skips_swept_values_clears_no_damage)
{
    static struct kv_ops ops;
    ops = *world->nodes[1].kv.ops;
    ops.iterator_rest = swept_rest;
    world->nodes[1].kv.ops = &ops;
    verifier_damage_known(verifier, 1, "chunks fail their checksum");
    order(5, 0);
    finish_pass();
    ck_assert_uint_eq(told().damaged, 1);
}
END_TEST

static atomic_bool is_failing;
static const struct kv_ops *real_ops;

static enum err failing_get(void *context, unsigned family, struct slice key,
                            struct buf **ret_value)
{
    struct cn_key state = cn_key_state(1);
    *ret_value = NULL;
    return atomic_load(&is_failing) && slice_equal(key, cn_key_slice(&state))
               ? ERR_IO
               : real_ops->get(context, family, key, ret_value);
}

static void *failing_open(void *context, bool has_values, struct kv *ret_kv)
{
    return atomic_load(&is_failing) ? NULL : open_view(context, has_values, ret_kv);
}

/* One chain fails, or the list of chains. */
START_TEST(what_cannot_be_read_is_unverified_until_it_can)
{
    static struct kv_ops ops;
    verifier_free(verifier);
    real_ops = world->nodes[1].kv.ops;
    ops = *real_ops;
    ops.get = failing_get;
    world->nodes[1].kv.ops = &ops;
    options.open = _i == 0 ? open_view : failing_open;
    options.scrub.retry_ms = 1;
    atomic_store(&is_failing, true);
    verifier = verifier_new(&options);
    order(5, 0);
    finish_pass();
    struct wire_scrub scrub = told();
    ck_assert_uint_eq(scrub.damaged, 0);
    ck_assert_uint_eq(scrub.damages_count, 1);
    ck_assert_uint_eq(scrub.damages[0].repair, WIRE_REPAIR_UNVERIFIED);
    atomic_store(&is_failing, false);
    while (told().damages_count > 0) {
        struct verifier_done done;
        if (verifier_take(verifier, &done))
            verifier_done_release(&done);
        (void)sched_yield();
    }
}
END_TEST

/* At a byte per second the pass would take minutes. */
START_TEST(it_stops_at_once_and_goes_on_after_a_restart)
{
    order(6, 1);
    struct verifier_done done = next_done();
    verifier_judge(verifier, &done, true);
    verifier_done_release(&done);
    time_t begun = time(NULL);
    verifier_free(verifier);
    ck_assert_int_lt(time(NULL) - begun, WAIT_SECONDS);
    verifier = verifier_new(&options);
    done = next_done(); /* it may read one chain before it has to wait */
    ck_assert_uint_eq(done.chain, 1);
    verifier_judge(verifier, &done, true);
    verifier_done_release(&done);
    struct wire_scrub scrub = told();
    ck_assert_uint_eq(scrub.state, WIRE_SCRUB_RUNNING);
    ck_assert_uint_eq(scrub.order, 6);
    ck_assert_uint_eq(scrub.chains_done, 2);
}
END_TEST

static atomic_uint walks_ended;
static atomic_uint times_asked;
static atomic_bool is_saved;

static void walk_ended(void *context, enum err err)
{
    (void)context;
    (void)err;
    atomic_fetch_add(&walks_ended, 1);
}

static bool are_saved(void *context)
{
    (void)context;
    atomic_fetch_add(&times_asked, 1);
    return atomic_load(&is_saved);
}

START_TEST(a_restart_repeats_the_walk_over_fragments_unless_its_findings_are_durable)
{
    verifier_free(verifier);
    options.fragments = (struct fragment_findings){.ended = walk_ended, .are_saved = are_saved};
    verifier = verifier_new(&options);
    order(5, 0);
    while (told().state == WIRE_SCRUB_RUNNING && atomic_load(&times_asked) < 2) {
        struct verifier_done done;
        if (verifier_take(verifier, &done))
            verifier_done_release(&done);
        (void)sched_yield();
    }
    verifier_free(verifier);
    atomic_store(&is_saved, true);
    verifier = verifier_new(&options);
    finish_pass();
    ck_assert_uint_eq(atomic_load(&walks_ended), 2);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("verifier");
    TCase *tcase = tcase_create("verifier");
    tcase_set_timeout(tcase, 180);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_proof_sees_what_was_emitted_before_it);
    tcase_add_test(tcase, a_pass_reads_every_chain);
    tcase_add_test(tcase, damage_is_found_and_told_until_it_is_repaired);
    tcase_add_test(tcase, damage_in_a_stale_replica_is_reported);
    tcase_add_test(tcase,
                   a_half_copied_replica_is_damaged_by_what_is_corrupt_and_not_by_what_it_lacks);
    tcase_add_test(tcase, a_corrupt_chunk_of_a_deleted_object_is_no_damage);
    tcase_add_test(tcase, it_stops_at_once_and_goes_on_after_a_restart);
    tcase_add_loop_test(tcase, no_replica_is_verified_from_the_cache, 0, 2);
    tcase_add_test(tcase, a_scan_that_skips_swept_values_clears_no_damage);
    tcase_add_loop_test(tcase, what_cannot_be_read_is_unverified_until_it_can, 0, 2);
    tcase_add_test(tcase,
                   a_restart_repeats_the_walk_over_fragments_unless_its_findings_are_durable);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
