/* What has changed in the tables of access keys and buckets (R129). */
#include "base/buf.h"
#include "base/bytes.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

static struct world world;
static uint64_t conn;
static uint64_t next_nonce = 900; /* a new leader of the world would draw the same ones again */
static struct cm_change_position position;

static void begin(void)
{
    world_init(&world);
    world_start(&world, 3, 4);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    position = (struct cm_change_position){0};
}

static const struct wire_admin_reply *reply(void)
{
    return &world.last_reply.u.admin_reply;
}

/* Takes the payload. */
static void change(enum wire_admin_op op, const char *name, uint64_t a, struct buf *payload)
{
    world_admin_payload(&world, conn, op, a, 0, name, next_nonce++, payload);
    buf_unref(payload);
    world_run(&world, 300000);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static void change_key(enum wire_admin_op op, const char *id, const char *secret)
{
    const struct wire_access_key record = {.secret = slice_of_text(secret)};
    struct buf *payload = buf_new(wire_access_key_size(&record));
    (void)wire_access_key_put(&record, payload->data);
    change(op, id, 0, payload);
}

static void configure(const char *bucket, size_t length)
{
    struct buf *document = buf_new(length);
    memset(document->data, 'x', length);
    uint64_t version =
        cm_state_bucket(cm_core_state(world.core), slice_of_text(bucket))->config_version;
    change(WIRE_ADMIN_BUCKET_CONFIG_PUT, bucket, version, document);
}

static void print_entries(enum wire_admin_op op, struct text *text)
{
    struct slice rest = buf_slice(world.last_reply.payload);
    struct wire_access_key key;
    while (op == WIRE_ADMIN_KEY_CHANGES && rest.length > 0) {
        ck_assert(wire_access_key_take(&rest, &key));
        text_append(text, " %.*s=", (int)key.id.length, (const char *)key.id.data);
        text_append_bytes(text, key.secret);
    }
    for (uint32_t i = 0; i < reply()->buckets_count; i++) {
        const struct wire_bucket_info *info = &reply()->buckets[i];
        size_t length = bytes_get_u32(rest.data + sizeof(uint64_t));
        text_append(text, " %.*s=%zu%s", (int)info->name.length, (const char *)info->name.data,
                    length, info->state == WIRE_BUCKET_GONE ? ",gone" : "");
        length += WIRE_BUCKET_CHANGE_HEAD_BYTES;
        rest = slice_of(rest.data + length, rest.length - length);
    }
    ck_assert_uint_eq(rest.length, 0);
}

/* Asks from `position`, and advances it. */
static void expect(enum wire_admin_op op, const char *after, const char *expected)
{
    struct text text;
    world_admin(&world, conn, op, position.index, position.stamp, after, next_nonce++);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    text_init(&text);
    text_append(&text, reply()->is_listing ? "all:" : "changed:");
    print_entries(op, &text);
    text_append(&text, "%s", reply()->truncated ? " ..." : "");
    ck_assert_str_eq(text_cstr(&text), expected);
    text_release(&text);
    position = (struct cm_change_position){reply()->change_index, reply()->change_stamp};
}

START_TEST(only_changed_keys_are_sent_and_each_once)
{
    begin();
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all:");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed:");
    change_key(WIRE_ADMIN_KEY_CREATE, "one", "secret-1");
    change_key(WIRE_ADMIN_KEY_CREATE, "two", "secret-2");
    change_key(WIRE_ADMIN_KEY_CREATE, "other", "secret-3");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed: one=secret-1 two=secret-2 other=secret-3");
    change_key(WIRE_ADMIN_KEY_ROTATE, "one", "secret-4");
    change(WIRE_ADMIN_KEY_REVOKE, "two", 0, NULL);
    change_key(WIRE_ADMIN_KEY_ROTATE, "one", "secret-5");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed: two= one=secret-5");
    change(WIRE_ADMIN_BUCKET_CREATE, "photos", 0, NULL);
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed:");
    world_release(&world);
}
END_TEST

START_TEST(changed_buckets_come_with_their_configurations_in_pages)
{
    begin();
    change(WIRE_ADMIN_BUCKET_CREATE, "one", 0, NULL);
    change(WIRE_ADMIN_BUCKET_CREATE, "two", 0, NULL);
    expect(WIRE_ADMIN_BUCKET_CHANGES, "", "all: one=0 two=0");
    configure("two", 7);
    expect(WIRE_ADMIN_BUCKET_CHANGES, "", "changed: two=7");
    change(WIRE_ADMIN_BUCKET_DELETE, "two", 0, NULL);
    change(WIRE_ADMIN_BUCKET_DELETE, "two", 1, NULL);
    expect(WIRE_ADMIN_BUCKET_CHANGES, "", "changed: two=0,gone");
    struct text expected;
    text_init(&expected);
    text_append(&expected, "changed:");
    for (int i = 0; i < 9; i++) {
        char name[16];
        change(WIRE_ADMIN_BUCKET_CREATE, text_format(name, sizeof name, "big%d", i), 0, NULL);
        configure(name, 60000);
        text_append(&expected, i < 8 ? " big%d=60000" : " ...", i);
    }
    expect(WIRE_ADMIN_BUCKET_CHANGES, "", text_cstr(&expected));
    expect(WIRE_ADMIN_BUCKET_CHANGES, "", "changed: big8=60000");
    position = (struct cm_change_position){0};
    expect(WIRE_ADMIN_BUCKET_CHANGES, "big7", "all: big8=60000 one=0");
    text_release(&expected);
    world_release(&world);
}
END_TEST

START_TEST(a_new_leader_knows_the_position_and_a_snapshot_does_not)
{
    begin();
    change_key(WIRE_ADMIN_KEY_CREATE, "one", "secret-1");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all: one=secret-1");
    change_key(WIRE_ADMIN_KEY_CREATE, "two", "secret-2");
    world_take_over(&world);
    world_become_leader(&world);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed: two=secret-2");
    change(WIRE_ADMIN_KEY_REVOKE, "one", 0, NULL);
    struct buf *snapshot = cm_state_snapshot(cm_core_state(world.core));
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_RESTORE, .index = world.index, .data = snapshot});
    buf_unref(snapshot);
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all: two=secret-2");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "changed:");
    world_release(&world);
}
END_TEST

START_TEST(a_position_of_another_history_gets_the_whole_table)
{
    begin();
    change_key(WIRE_ADMIN_KEY_CREATE, "one", "secret-1");
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all: one=secret-1");
    struct cm_change_position other = position;
    world_release(&world);
    begin();
    change_key(WIRE_ADMIN_KEY_CREATE, "two", "secret-2");
    position = other;
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all: two=secret-2");
    ck_assert_uint_eq(position.index, other.index);
    world_release(&world);
}
END_TEST

START_TEST(nothing_is_answered_before_the_leadership_is_confirmed)
{
    begin();
    expect(WIRE_ADMIN_KEY_CHANGES, "", "all:");
    world.holds_reads = true;
    world_admin(&world, conn, WIRE_ADMIN_KEY_CHANGES, position.index, position.stamp, "", 0);
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_CHANGES, 0, 0, "", 0);
    ck_assert_uint_eq(world.reads_count, 2);
    world_release(&world);
}
END_TEST

START_TEST(the_log_denies_positions_after_which_it_has_lost_a_change)
{
    struct cm_change_log log = {0};
    uint32_t next = 0;
    cm_change_log_reset(&log, 0);
    cm_change_log_add(&log, slice_of_text("first"), 1);
    struct cm_change_position first = cm_change_log_position(&log, log.count);
    uint64_t index = 2;
    while (index <= 2 * (uint64_t)CM_CHANGES_KEPT)
        cm_change_log_add(&log, slice_of_text("busy"), index++);
    ck_assert(cm_change_log_find(&log, first, &next) && next == 1);
    cm_change_log_add(&log, slice_of_text("busy"), index++);
    ck_assert(!cm_change_log_find(&log, first, &next));
    struct cm_change_position last = cm_change_log_position(&log, log.count);
    cm_change_log_add(&log, slice_of_text("both"), index);
    cm_change_log_add(&log, slice_of_text("both"), index);
    ck_assert(cm_change_log_find(&log, last, &next) && next == log.count - 1);
    cm_change_log_add(&log, slice_of_text("at-once"), index);
    ck_assert(!cm_change_log_find(&log, last, &next));
    cm_change_log_reset(&log, 0);
}
END_TEST

SUITE_MAIN("cm_changes", only_changed_keys_are_sent_and_each_once,
           changed_buckets_come_with_their_configurations_in_pages,
           a_new_leader_knows_the_position_and_a_snapshot_does_not,
           a_position_of_another_history_gets_the_whole_table,
           nothing_is_answered_before_the_leadership_is_confirmed,
           the_log_denies_positions_after_which_it_has_lost_a_change)
