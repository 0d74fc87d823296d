/* Buckets that keep versions, in the masters (D47). */
#include <check.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/features.h"
#include "base/text.h"
#include "tests/unit/config_master/core/world.h"

static struct world world;
static uint64_t conn;

static void begin(uint32_t features)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = features},
    };
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, 3, 4);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_CREATE, 0, 0, "photos", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void setup(void)
{
    begin(FEATURES_KNOWN);
}

static void teardown(void)
{
    world_release(&world);
}

static enum err set(uint64_t versioning, const char *bucket, uint64_t nonce)
{
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_VERSIONING, versioning, 0, bucket, nonce);
    world_run(&world, 300000);
    return world_reply_err(&world);
}

static unsigned told(void)
{
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_GET, 0, 0, "photos", 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    return world.last_reply.u.admin_reply.buckets[0].versioning;
}

START_TEST(it_is_switched_on_and_suspended)
{
    ck_assert_uint_eq(told(), WIRE_VERSIONING_OFF);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 0), ERR_OK);
    ck_assert_uint_eq(told(), WIRE_VERSIONING_ON);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 0), ERR_OK);
    ck_assert_int_eq(set(WIRE_VERSIONING_SUSPENDED, "photos", 0), ERR_OK);
    ck_assert_uint_eq(told(), WIRE_VERSIONING_SUSPENDED);
    ck_assert_int_eq(set(WIRE_VERSIONING_OFF, "photos", 0), ERR_INVALID);
    ck_assert_int_eq(set(7, "photos", 0), ERR_INVALID);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "none", 0), ERR_NO_BUCKET);
}
END_TEST

/* Whoever writes after the answer, finds it done. */
START_TEST(the_answer_waits_for_the_heads)
{
    uint32_t head = world_row(&world, 0)->members[0].node;
    world_node(&world, head)->is_mute = true;
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0, "photos", 80);
    world_run(&world, 150000);
    ck_assert_int_eq(world.last_reply.type, WIRE_NONE);
    world_node(&world, head)->is_mute = false;
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 80), ERR_OK); /* repeated */
}
END_TEST

/* It would take a bucket whose objects were all overwritten or deleted for empty. */
START_TEST(who_knows_no_versions_deletes_no_such_bucket)
{
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 0), ERR_OK);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_DELETE, 0, 0, "photos", 0);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_UNSUPPORTED);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_DELETE, 0, 1, "photos", 0);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_int_eq(set(WIRE_VERSIONING_SUSPENDED, "photos", 0), ERR_BUCKET_DELETING);
}
END_TEST

START_TEST(a_snapshot_has_it)
{
    teardown();
    begin(FEATURES_TERM_IDS - 1); /* from that level on, every snapshot has a newer form */
    const struct cm_state *state = cm_core_state(world.core);
    struct buf *before = cm_state_snapshot(state);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 0), ERR_OK);
    struct buf *bytes = cm_state_snapshot(state);
    ck_assert_uint_ne(before->data[0], bytes->data[0]); /* the former releases read the former */
    struct cm_state *restored;
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state->cluster, state->applied, &restored),
                     ERR_OK);
    ck_assert_int_eq(cm_state_bucket(restored, slice_of_text("photos"))->versioning,
                     WIRE_VERSIONING_ON);
    struct buf *again = cm_state_snapshot(restored);
    ck_assert(slice_equal(buf_slice(again), buf_slice(bytes)));
    cm_state_free(restored);
    buf_unref(again);
    buf_unref(bytes);
    buf_unref(before);
}
END_TEST

START_TEST(older_servers_are_waited_for)
{
    teardown();
    begin(FEATURES_VERSIONS - 1);
    ck_assert_int_eq(set(WIRE_VERSIONING_ON, "photos", 0), ERR_UNSUPPORTED);
    ck_assert_uint_eq(told(), WIRE_VERSIONING_OFF);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_versioning");
    TCase *tcase = tcase_create("versioning");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, it_is_switched_on_and_suspended);
    tcase_add_test(tcase, the_answer_waits_for_the_heads);
    tcase_add_test(tcase, who_knows_no_versions_deletes_no_such_bucket);
    tcase_add_test(tcase, a_snapshot_has_it);
    tcase_add_test(tcase, older_servers_are_waited_for);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
