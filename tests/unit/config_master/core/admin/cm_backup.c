/* BACKUP: one state, whatever changes while it is fetched. */
#include <check.h>
#include <stdlib.h>

#include "base/backup.h"
#include "config_master/core/state/cm_state.h"
#include "tests/unit/config_master/core/world.h"
#include "wire/access_key.h"

static struct world world;
static uint64_t conn;

static void setup(void)
{
    world_init(&world);
    world_start(&world, 3, 4);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
}

static void teardown(void)
{
    world_release(&world);
}

static void create_bucket(const char *name)
{
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_CREATE, 0, 0, name, 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void configure_bucket(const char *name, size_t length)
{
    struct buf *document = buf_new(length);
    memset(document->data, 'x', length);
    world_admin_payload(&world, conn, WIRE_ADMIN_BUCKET_CONFIG_PUT, 0, 0, name, 0, document);
    buf_unref(document);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void create_key(const char *id, const char *secret)
{
    const struct wire_access_key key = {.secret = slice_of_text(secret)};
    struct buf *payload = buf_new(wire_access_key_size(&key));
    (void)wire_access_key_put(&key, payload->data);
    world_admin_payload(&world, conn, WIRE_ADMIN_KEY_CREATE, 0, 0, id, 0, payload);
    buf_unref(payload);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static enum err fetch(uint64_t offset, uint64_t id)
{
    world_admin(&world, conn, WIRE_ADMIN_BACKUP, offset, id, "", 0);
    return world_reply_err(&world);
}

/* Appends the last answer's piece; returns whether more follow. */
static bool take(uint8_t *file, size_t *length)
{
    struct slice piece = buf_slice(world.last_reply.payload);
    ck_assert_uint_gt(piece.length, 0);
    memcpy(file + *length, piece.data, piece.length);
    *length += piece.length;
    return world.last_reply.u.admin_reply.truncated;
}

static bool has_text(struct slice in, const char *text)
{
    return memmem(in.data, in.length, text, strlen(text)) != NULL;
}

/* More than one piece. */
static void make_large(void)
{
    static const char *const names[] = {"one", "two",   "three", "four", "five",
                                        "six", "seven", "eight", "nine"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        create_bucket(names[i]);
        configure_bucket(names[i], BOUND_BUCKET_CONFIG_OLD);
    }
}

START_TEST(pieces_are_of_one_state)
{
    static uint8_t file[4000000];
    size_t length = 0;
    struct backup backup;
    make_large();
    create_key("AKIA1", "known-to-few");
    struct buf *state = cm_state_snapshot(cm_core_state(world.core));
    ck_assert_int_eq(fetch(0, 7), ERR_OK);
    ck_assert(take(file, &length));
    create_key("AKIA2", "came-too-late");
    do
        ck_assert_int_eq(fetch(length, 7), ERR_OK);
    while (take(file, &length));
    ck_assert_int_eq(backup_open(slice_of(file, length), &backup), ERR_OK);
    ck_assert(slice_equal(backup.state, buf_slice(state)));
    ck_assert(uuid_equal(&backup.cluster, &world.options.cluster));
    ck_assert(has_text(backup.state, "known-to-few"));
    ck_assert(has_text(backup.description, "\"AKIA1\""));
    ck_assert(has_text(backup.description, "\"nine\""));
    ck_assert(!has_text(backup.description, "known-to-few"));
    buf_unref(state);
}
END_TEST

START_TEST(a_second_reader_waits_for_the_first_or_its_end)
{
    make_large();
    ck_assert_int_eq(fetch(0, 7), ERR_OK);
    ck_assert(world.last_reply.u.admin_reply.truncated);
    ck_assert_int_eq(fetch(0, 8), ERR_BUSY);
    ck_assert_int_eq(fetch(0, 7), ERR_OK); /* the answer was lost */
    world_run(&world, 6000000);
    ck_assert_int_eq(fetch(0, 8), ERR_OK);
    ck_assert_int_eq(fetch(buf_slice(world.last_reply.payload).length, 7), ERR_CONDITION);
}
END_TEST

START_TEST(another_leader_has_no_half_of_it)
{
    make_large();
    ck_assert_int_eq(fetch(0, 7), ERR_OK);
    size_t length = buf_slice(world.last_reply.payload).length;
    world_lose_leader(&world);
    world_become_leader(&world);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_int_eq(fetch(length, 7), ERR_CONDITION);
    ck_assert_int_eq(fetch(0, 7), ERR_OK);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_backup");
    TCase *tcase = tcase_create("backup");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, pieces_are_of_one_state);
    tcase_add_test(tcase, a_second_reader_waits_for_the_first_or_its_end);
    tcase_add_test(tcase, another_leader_has_no_half_of_it);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
