/* Buckets that keep versions (D47). */
#include <stdio.h>
#include <stdlib.h>

#include "tests/lib/chunk_census.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/scenario/chain/lib/world_split.h"
#include "wire/version_id.h"

static struct world *world;

static void set_versioning(uint8_t versioning)
{
    world->versioning = versioning;
    world->version++;
    world_push_all(world);
    world_run(world);
}

static void set_up(void)
{
    world = world_new(4, 1);
    world_row_push(world, 0, "12", 0);
    world_run(world);
    world_advance(world, 200000);
}

static void tear_down(void)
{
    world_free(world);
}

/* ---- clients ---- */

static uint64_t get_version(const char *key, struct origin id)
{
    uint32_t chain = world->chains > 1 ? world_chain_of(world, key) : 0;
    struct wire_message message = {.type = WIRE_GET};
    message.u.get = (struct wire_get){.request = ++world->next_request,
                                      .chain = chain,
                                      .epoch = world->rows[chain].epoch,
                                      .map_version = world->version,
                                      .bucket = WORLD_BUCKET,
                                      .key = slice_of_text(key),
                                      .want_value = true,
                                      .id = id};
    world_client(world, world_tail(world, chain), 1, &message);
    return world->next_request;
}

/* seen: the `version` that it must have; none: any. */
static uint64_t remove_seen(const char *key, struct origin id, struct origin seen, bool if_older)
{
    struct wire_message message = {.type = WIRE_DELETE};
    message.u.delete = (struct wire_delete){.request = ++world->next_request,
                                            .epoch = world->rows[0].epoch,
                                            .map_version = world->version,
                                            .session = world->session,
                                            .seq = ++world->seq[0],
                                            .bucket = WORLD_BUCKET,
                                            .key = slice_of_text(key),
                                            .condition = WIRE_CONDITION_THAT,
                                            .match = id,
                                            .multi = {seen.epoch, seen.lsn}};
    if (if_older)
        message.u.delete.multi.low |= WIRE_IF_OLDER_BIT;
    world_client(world, world_head(world, 0), 1, &message);
    return world->next_request;
}

static uint64_t remove_version(const char *key, struct origin id)
{
    return remove_seen(key, id, (struct origin){0}, false);
}

static struct origin seen(const char *key, struct origin id)
{
    uint64_t request = get_version(key, id);
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_int_eq(reply->type, WIRE_OBJECT);
    return reply->u.object.version;
}

static struct origin id_of(uint64_t request)
{
    assert_outcome(world, request, ERR_OK);
    return updated(world, request)->current;
}

static struct origin put(const char *key, const char *value)
{
    uint64_t request = world_put(world, 0, key, value);
    world_run(world);
    return id_of(request);
}

static const struct wire_listed *list(struct wire_list what)
{
    what.versions = true;
    uint64_t request = world_list_by(world, world_tail(world, 0), what);
    world_advance(world, 100000);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    ck_assert_int_eq(reply->type, WIRE_LISTED);
    return &reply->u.listed;
}

/* "a*2 a1" for two versions of a, the newest of them with two bytes; X: a marker, n: the null one.
 */
static const char *listed(void)
{
    static char text[256];
    size_t used = 0;
    world_run(world);
    const struct wire_listed *all = list((struct wire_list){.limit = 1000});
    text[0] = '\0';
    for (uint32_t i = 0; i < all->items_count; i++) {
        const struct wire_list_item *item = &all->items[i];
        unsigned kind = item->version_kind;
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%.*s%s%s", i > 0 ? " " : "",
                                 (int)item->key.length, (const char *)item->key.data,
                                 (kind & WIRE_VERSION_NEWEST) != 0 ? "*" : "",
                                 (kind & WIRE_VERSION_NULL) != 0 ? "n" : "");
        if ((kind & WIRE_VERSION_MARKER) != 0)
            used += (size_t)snprintf(text + used, sizeof text - used, "X");
        else
            used += (size_t)snprintf(text + used, sizeof text - used, "%u", (unsigned)item->size);
    }
    return text;
}

static void assert_whole(void)
{
    for (uint32_t node = 1; node <= WORLD_NODES; node++) {
        struct text fault;
        if (world->nodes[node].core == NULL)
            continue;
        text_init(&fault);
        for (uint32_t chain = 0; chain < world->chains; chain++)
            if (!chunk_census(&world->nodes[node].kv, chain, &fault))
                ck_abort_msg("node %u, chain %u: %s", node, chain, text_cstr(&fault));
        text_release(&fault);
    }
}

/* ---- one key ---- */

START_TEST(each_put_and_deletion_is_a_version)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    struct origin second = put("a", "22");
    uint64_t deletion = world_delete(world, 0, "a");
    world_run(world);
    ck_assert(wire_id_is_marker(id_of(deletion)));
    assert_refused(world, world_get(world, 0, "a"), ERR_NO_KEY);
    assert_value(world, get_version("a", first), "1"); /* from memory, */
    world_advance(world, 500000);
    assert_value(world, get_version("a", second), "22"); /* and from rows */
    assert_refused(world, get_version("a", WIRE_ID_NULL), ERR_NO_KEY);
    ck_assert_str_eq(listed(), "a*X a2 a1");
    const struct wire_message *told = world_reply(world, get_version("a", WIRE_ID_NEWEST));
    ck_assert_int_eq(told->type, WIRE_OBJECT);
    ck_assert(wire_id_is_marker(told->u.object.id));
    ck_assert_int_eq(origin_compare(told->u.object.id, id_of(deletion)), 0);
    world_delete(world, 0, "never");
    ck_assert_str_eq(listed(), "a*X a2 a1 never*X");
    ck_assert(world_same_rows(world, 0, 1, 2));
}
END_TEST

START_TEST(an_object_of_before_is_the_null_version)
{
    world_put(world, 0, "a", "old");
    world_run(world);
    set_versioning(WIRE_VERSIONING_ON);
    ck_assert_str_eq(listed(), "a*n3");
    assert_value(world, get_version("a", WIRE_ID_NULL), "old");
    const struct wire_message *told = world_reply(world, get_version("a", WIRE_ID_NEWEST));
    ck_assert_int_eq(origin_compare(told->u.object.id, WIRE_ID_NULL), 0);
    put("a", "1");
    assert_value(world, get_version("a", WIRE_ID_NULL), "old");
    ck_assert_str_eq(listed(), "a*1 an3");
    world_put(world, 0, "b", "12345");
    world_delete(world, 0, "b");
    ck_assert_str_eq(listed(), "a*1 an3 b*X b5");
    set_versioning(WIRE_VERSIONING_SUSPENDED);
    put("a", "22");
    ck_assert_str_eq(listed(), "a*n2 a1 b*X b5");
    world_delete(world, 0, "a");
    ck_assert_str_eq(listed(), "a*nX a1 b*X b5");
}
END_TEST

START_TEST(a_removal_shows_the_version_below)
{
    world_put(world, 0, "a", "old");
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    struct origin second = put("a", "22");
    uint64_t deletion = world_delete(world, 0, "a");
    world_run(world);
    uint64_t back = remove_version("a", wire_id_of(id_of(deletion)));
    uint64_t early = remove_version("a", second); /* nothing of this is in rows yet */
    world_run(world);
    assert_outcome(world, back, ERR_OK);
    assert_outcome(world, early, ERR_OK);
    assert_value(world, world_get(world, 0, "a"), "1");
    world_advance(world, 500000);
    assert_value(world, world_get(world, 0, "a"), "1");
    remove_version("a", first);
    world_advance(world, 500000);
    assert_value(world, world_get(world, 0, "a"), "old");
    ck_assert_str_eq(listed(), "a*n3");
    uint64_t none = remove_version("a", first);
    remove_version("a", WIRE_ID_NULL);
    world_run(world);
    assert_outcome(world, none, ERR_NO_KEY);
    assert_refused(world, world_get(world, 0, "a"), ERR_NO_KEY);
    ck_assert_str_eq(listed(), "");
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), 0);
}
END_TEST

START_TEST(an_older_version_goes_without_a_trace)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    put("a", "22");
    uint64_t removal = remove_version("a", first);
    world_run(world);
    assert_outcome(world, removal, ERR_OK);
    assert_value(world, world_get(world, 0, "a"), "22");
    assert_refused(world, get_version("a", first), ERR_NO_KEY);
    ck_assert_str_eq(listed(), "a*2");
}
END_TEST

START_TEST(chunks_go_with_their_version)
{
    world_stage(world, 0, "big", 70, 0, "aaaa");
    world_publish(world, 0, "big", 70, 1, 4, 4);
    set_versioning(WIRE_VERSIONING_ON);
    world_stage(world, 0, "big", 71, 0, "bbbb");
    uint64_t second = world_publish(world, 0, "big", 71, 1, 4, 4);
    world_stage(world, 0, "big", 72, 0, "cccc");
    world_publish(world, 0, "big", 72, 1, 4, 4);
    world_advance(world, 5000000);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_CHUNKS, 0), 3);
    remove_version("big", id_of(second));
    world_advance(world, 5000000);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_CHUNKS, 0), 2);
    ck_assert_uint_eq(world_reply(world, get_version("big", WIRE_ID_NULL))->u.object.upload.low,
                      70);
    assert_whole();
}
END_TEST

START_TEST(metadata_of_one_version)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    struct origin second = put("a", "22");
    struct wire_put amend = {.key = slice_of_text("a"),
                             .step = WIRE_PUT_AMEND,
                             .multi = {first.epoch, first.lsn},
                             .meta = slice_of_text("older")};
    uint64_t older = world_send_put(world, 0, amend, NULL);
    uint64_t newest = world_restamp(world, 0, "a", "newest", false);
    world_advance(world, 500000);
    ck_assert_int_eq(origin_compare(id_of(older), first), 0);
    ck_assert_int_eq(origin_compare(id_of(newest), second), 0);
    const struct wire_message *reply = world_reply(world, get_version("a", first));
    ck_assert(slice_equal(reply->u.object.meta, slice_of_text("older")));
    ck_assert(slice_equal(buf_slice(reply->payload), slice_of_text("1")));
    reply = world_reply(world, world_get(world, 0, "a"));
    ck_assert(slice_equal(reply->u.object.meta, slice_of_text("newest")));
    ck_assert_str_eq(listed(), "a*2 a1");
    amend.multi.low = 4711;
    uint64_t none = world_send_put(world, 0, amend, NULL);
    world_run(world);
    assert_outcome(world, none, ERR_NO_KEY);
}
END_TEST

/* What the null version is may change between a look and the removal. */
START_TEST(a_version_is_removed_only_as_it_was_seen)
{
    world_put(world, 0, "a", "old");
    world_put(world, 0, "b", "old");
    world_run(world);
    set_versioning(WIRE_VERSIONING_SUSPENDED);
    struct origin old = seen("a", WIRE_ID_NULL);
    uint64_t plain = remove_seen("b", WIRE_ID_NULL, old, false);
    uint64_t same = remove_seen("b", WIRE_ID_NULL, seen("b", WIRE_ID_NULL), false);
    put("a", "1");
    struct origin first = seen("a", WIRE_ID_NULL);
    uint64_t early = remove_seen("a", WIRE_ID_NULL, old, false);
    put("a", "22");
    uint64_t late = remove_seen("a", WIRE_ID_NULL, first, false);
    world_run(world);
    assert_outcome(world, plain, ERR_CONDITION);
    assert_outcome(world, same, ERR_OK);
    assert_outcome(world, early, ERR_CONDITION);
    assert_outcome(world, late, ERR_CONDITION);
    ck_assert_str_eq(listed(), "a*n2");
    uint64_t now = remove_seen("a", WIRE_ID_NULL, seen("a", WIRE_ID_NULL), false);
    world_run(world);
    assert_outcome(world, now, ERR_OK);
    ck_assert_str_eq(listed(), "");
}
END_TEST

START_TEST(a_version_that_is_the_newest_again_is_not_removed_as_an_older_one)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    struct origin version = seen("a", first);
    uint64_t deletion = world_delete(world, 0, "a");
    world_run(world);
    struct origin marker = wire_id_of(id_of(deletion));
    struct origin second = put("a", "22");
    remove_version("a", second);
    uint64_t hidden = remove_seen("a", marker, marker, true);
    remove_version("a", marker);
    uint64_t shown = remove_seen("a", first, version, true);
    world_run(world);
    assert_outcome(world, hidden, ERR_CONDITION);
    assert_outcome(world, shown, ERR_CONDITION);
    ck_assert_str_eq(listed(), "a*1");
    put("a", "22");
    uint64_t older = remove_seen("a", first, version, true);
    world_run(world);
    assert_outcome(world, older, ERR_OK);
    ck_assert_str_eq(listed(), "a*2");
}
END_TEST

/* Its own row is older than the one that shows it again: both say the same. */
START_TEST(a_version_that_is_back_is_known_by_either_row)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    uint64_t deletion = world_delete(world, 0, "a");
    world_run(world);
    remove_version("a", wire_id_of(id_of(deletion)));
    world_run(world);
    struct origin own = seen("a", first);
    struct origin shown = seen("a", (struct origin){0});
    ck_assert_int_ne(origin_compare(own, shown), 0);
    struct wire_put amend = {.key = slice_of_text("a"),
                             .step = WIRE_PUT_AMEND,
                             .multi = {first.epoch, first.lsn},
                             .condition = WIRE_CONDITION_MATCH,
                             .match = own,
                             .meta = slice_of_text("tags")};
    uint64_t tagged = world_send_put(world, 0, amend, NULL);
    uint64_t stale = world_send_put(world, 0, amend, NULL);
    world_run(world);
    assert_outcome(world, tagged, ERR_OK);
    assert_outcome(world, stale, ERR_CONDITION);
    const struct wire_message *reply = world_reply(world, world_get(world, 0, "a"));
    ck_assert(slice_equal(reply->u.object.meta, slice_of_text("tags")));
    put("a", "22");
    remove_version("a", seen("a", (struct origin){0}));
    world_run(world);
    uint64_t removal = remove_seen("a", first, seen("a", (struct origin){0}), false);
    world_run(world);
    assert_outcome(world, removal, ERR_OK);
    ck_assert_str_eq(listed(), "");
}
END_TEST

/* R37 */
START_TEST(a_marker_on_its_way_delays_the_map_that_deletes_the_bucket)
{
    set_versioning(WIRE_VERSIONING_ON);
    world->nodes[2].are_stores_held = true;
    uint64_t deletion = world_delete(world, 0, "a");
    world_run(world);
    world->bucket_state = WIRE_BUCKET_DELETING;
    uint64_t version = ++world->version;
    world_push_all(world);
    world_advance(world, 300000);
    ck_assert_uint_lt(world->nodes[1].map_version, version);
    world->nodes[2].are_stores_held = false;
    world_advance(world, 300000);
    assert_outcome(world, deletion, ERR_OK);
    ck_assert_uint_eq(world->nodes[1].map_version, version);
}
END_TEST

START_TEST(a_bucket_that_is_deleted_takes_no_marker)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    world->bucket_state = WIRE_BUCKET_DELETING;
    world->version++;
    world_push_all(world);
    world_run(world);
    uint64_t deletion = world_delete(world, 0, "a");
    uint64_t removal = remove_version("a", first);
    world_run(world);
    assert_refused(world, deletion, ERR_BUCKET_DELETING);
    assert_outcome(world, removal, ERR_OK);
}
END_TEST

/* ---- listings ---- */

START_TEST(pages_go_on_behind_a_version)
{
    world_put(world, 0, "a", "old");
    set_versioning(WIRE_VERSIONING_ON);
    for (unsigned i = 0; i < 5; i++) {
        put("a", "value");
        put("b/1", "value");
        put("b/2", "value");
    }
    struct wire_list page = {.limit = 2};
    char after[8] = "";
    unsigned seen = 0;
    bool is_more = true;
    while (is_more) {
        const struct wire_listed *part = list(page);
        ck_assert_uint_le(part->items_count, 2);
        for (uint32_t i = 0; i < part->items_count; i++, seen++)
            ck_assert_int_eq((part->items[i].version_kind & WIRE_VERSION_NEWEST) != 0,
                             seen == 0 || seen == 6 || seen == 11);
        const struct wire_list_item *last = &part->items[part->items_count - 1];
        (void)snprintf(after, sizeof after, "%.*s", (int)last->key.length,
                       (const char *)last->key.data);
        page.start_after = slice_of_text(after);
        page.after_id = last->multi;
        is_more = part->truncated;
    }
    ck_assert_uint_eq(seen, 16);
    ck_assert_uint_eq(list((struct wire_list){.prefix = slice_of_text("b/2")})->items_count, 5);
    const struct wire_listed *folded = list((struct wire_list){.delimiter = slice_of_text("/")});
    ck_assert_uint_eq(folded->items_count, 7);
    ck_assert(slice_equal(folded->items[6].key, slice_of_text("b/")));
}
END_TEST

/* ---- joins, restarts, splits ---- */

static bool loses_acceptance(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ACK || message->message.u.sync_ack.sync == 0;
}

static bool loses_marks(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_MARK;
}

/* The copy begins, and its source reads no row before the joiner has accepted it. */
static void begin_to_join(void)
{
    world_advance(world, 300000);
    world->filter = loses_acceptance;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
}

/* The joiner has all rows first, and then applies the entries that made them. */
static void end_joining(size_t chunks)
{
    world_advance(world, 300000);
    world->filter = loses_marks;
    world_advance(world, 1000000);
    world->filter = NULL;
    for (unsigned i = 0; i < 200 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    ck_assert(world->rows[0].is_synced);
    world_row_push(world, 0, "123", 0);
    world_advance(world, 5000000); /* beyond the grace */
    for (uint32_t node = 1; node <= 3; node++)
        ck_assert_uint_eq(world_rows(world, node, CN_FAMILY_CHUNKS, 0), chunks);
    ck_assert(world_same_rows(world, 0, 2, 3));
    ck_assert_str_eq(text_cstr(&world->alarms), "");
    assert_whole();
}

START_TEST(a_joiner_leaves_newer_null_versions_alone)
{
    set_versioning(WIRE_VERSIONING_SUSPENDED);
    world_stage(world, 0, "big", 71, 0, "aaaa");
    world_stage(world, 0, "big", 72, 0, "bbbb");
    begin_to_join();
    world_publish(world, 0, "big", 71, 1, 4, 4);
    world_publish(world, 0, "big", 72, 1, 4, 4);
    end_joining(1);
    ck_assert_uint_eq(world_reply(world, world_get(world, 0, "big"))->u.object.upload.low, 72);
}
END_TEST

/* The put of before versioning comes live, and what is copied shows a newer version already. */
START_TEST(a_joiner_keeps_what_became_the_null_version)
{
    world_stage(world, 0, "big", 71, 0, "aaaa");
    world_stage(world, 0, "big", 72, 0, "bbbb");
    begin_to_join();
    world_publish(world, 0, "big", 71, 1, 4, 4);
    world_run(world);
    world->filter = loses_acceptance;
    set_versioning(WIRE_VERSIONING_ON);
    world_publish(world, 0, "big", 72, 1, 4, 4);
    end_joining(2);
    ck_assert_uint_eq(world_reply(world, get_version("big", WIRE_ID_NULL))->u.object.upload.low,
                      71);
}
END_TEST

START_TEST(versions_survive_the_head)
{
    set_versioning(WIRE_VERSIONING_ON);
    struct origin first = put("a", "1");
    world->nodes[2].are_stores_held = true;
    world_delete(world, 0, "a");
    remove_version("a", first);
    world_run(world);
    world_crash(world, 1, 0);
    world->nodes[2].are_stores_held = false;
    world_row_push(world, 0, "2", 0);
    world_advance(world, 1000000);
    ck_assert_str_eq(listed(), "a*X");
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2);
    world_row_push(world, 0, "2", 0);
    world_advance(world, 1000000);
    ck_assert_str_eq(listed(), "a*X");
}
END_TEST

/* ---- the first write to an object from before versioning (R185) ---- */

static bool loses_write(struct world *unused, const struct world_message *message, void *context)
{
    (void)unused;
    (void)context;
    return message->message.type != WIRE_FORWARD || message->message.u.forward.session == 0;
}

static struct origin put_before_versioning(void)
{
    world_put(world, 0, "a", "old");
    world_run(world);
    set_versioning(WIRE_VERSIONING_ON);
    return seen("a", WIRE_ID_NEWEST);
}

static void fail_over(void)
{
    world_run(world);
    world_crash(world, 1, 0);
    world->filter = NULL;
    world_row_push(world, 0, "2", 0);
    world_advance(world, 1000000);
}

static void assert_unchanged(struct origin old)
{
    ck_assert_int_eq(origin_compare(seen("a", WIRE_ID_NEWEST), old), 0);
    uint64_t request = world_put_at(world, 2, 0, world->session, ++world->seq[0], "a", "1",
                                    WIRE_CONDITION_MATCH, old);
    world_run(world);
    assert_outcome(world, request, ERR_OK);
    ck_assert_str_eq(listed(), "a*1 an3");
}

START_TEST(a_lost_write_leaves_the_version_of_an_old_object)
{
    struct origin old = put_before_versioning();
    world->filter = loses_write;
    if (_i == 0)
        world_put(world, 0, "a", "22");
    else if (_i == 1)
        world_delete(world, 0, "a");
    else
        remove_version("a", WIRE_ID_NULL);
    fail_over();
    assert_unchanged(old);
}
END_TEST

START_TEST(a_lost_write_that_is_queued_for_coding_leaves_it_too)
{
    world->coding = (struct wire_coding_policy){.version = 1, .k = 2, .m = 1};
    struct origin old = put_before_versioning();
    world_stage(world, 0, "a", 71, 0, "aaaa");
    world_run(world);
    world->filter = loses_write;
    world_publish(world, 0, "a", 71, 1, 4, 4);
    fail_over();
    assert_unchanged(old);
}
END_TEST

START_TEST(a_delayed_write_shows_no_version_in_between)
{
    struct origin old = put_before_versioning();
    world->filter = loses_write;
    uint64_t request = world_put(world, 0, "a", "22");
    world_run(world);
    ck_assert_int_eq(origin_compare(seen("a", WIRE_ID_NEWEST), old), 0);
    world->filter = NULL;
    world_await_reply(world, request, 1000000);
    assert_outcome(world, request, ERR_OK);
    ck_assert_str_eq(listed(), "a*2 an3");
}
END_TEST

/* The mark stands for that of an older release, which appends the first entry alone. */
START_TEST(a_null_version_that_ends_the_log_of_the_predecessor_is_appended)
{
    put_before_versioning();
    struct origin last = world_view(world, 2, 0).applied;
    world->filter = loses_write;
    world_put(world, 0, "a", "22");
    world_run(world);
    last.lsn++;
    struct wire_message mark = {.type = WIRE_MARK,
                                .u.mark = {.epoch = world->rows[0].epoch, .applied = last}};
    world_event(world, 2,
                &(struct cn_event){.kind = CN_EVENT_RECEIVE_NODE,
                                   .node = 1,
                                   .incarnation = world->nodes[1].incarnation,
                                   .message = &mark});
    ck_assert_uint_eq(world_view(world, 2, 0).applied.lsn, last.lsn);
}
END_TEST

/* ---- splits ---- */

static void set_up_split(void)
{
    world = world_new(3, 1);
    world_row_push(world, 0, "123", 0);
    world_run(world);
    world_advance(world, 200000);
}

/* All versions of a key go with it. */
START_TEST(a_split_takes_all_versions_of_a_key_along)
{
    enum { KEYS = 40 };
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k-%u", i);
        world_stage(world, 0, key, 100 + i, 0, "aaaa");
        world_publish(world, 0, key, 100 + i, 1, 4, 4);
        world_run(world);
    }
    set_versioning(WIRE_VERSIONING_ON);
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k-%u", i);
        put(key, "newer");
        if (i % 3 == 0)
            world_delete(world, 0, key);
        world_run(world);
    }
    ck_assert(world_split_now(world));
    world_advance(world, 10000000); /* the old rows go, and chunks after their grace */
    assert_whole();
    size_t rows = 0;
    for (uint32_t chain = 0; chain < 2; chain++)
        rows += world_rows(world, 1, CN_FAMILY_OBJECTS, chain);
    ck_assert_uint_eq(rows, 3 * KEYS); /* shown or a marker, newer, null */
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k-%u", i);
        const struct wire_message *old = world_reply(world, get_version(key, WIRE_ID_NULL));
        ck_assert_int_eq(old->type, WIRE_OBJECT);
        ck_assert_uint_eq(old->u.object.upload.low, 100 + i);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_versions");
    TCase *one = tcase_create("one");
    tcase_add_checked_fixture(one, set_up, tear_down);
    tcase_add_test(one, each_put_and_deletion_is_a_version);
    tcase_add_test(one, an_object_of_before_is_the_null_version);
    tcase_add_test(one, a_removal_shows_the_version_below);
    tcase_add_test(one, an_older_version_goes_without_a_trace);
    tcase_add_test(one, chunks_go_with_their_version);
    tcase_add_test(one, metadata_of_one_version);
    tcase_add_test(one, a_version_is_removed_only_as_it_was_seen);
    tcase_add_test(one, a_version_that_is_the_newest_again_is_not_removed_as_an_older_one);
    tcase_add_test(one, a_version_that_is_back_is_known_by_either_row);
    tcase_add_test(one, a_marker_on_its_way_delays_the_map_that_deletes_the_bucket);
    tcase_add_test(one, a_bucket_that_is_deleted_takes_no_marker);
    tcase_add_test(one, pages_go_on_behind_a_version);
    tcase_add_test(one, a_joiner_leaves_newer_null_versions_alone);
    tcase_add_test(one, a_joiner_keeps_what_became_the_null_version);
    tcase_add_test(one, versions_survive_the_head);
    tcase_add_loop_test(one, a_lost_write_leaves_the_version_of_an_old_object, 0, 3);
    tcase_add_test(one, a_lost_write_that_is_queued_for_coding_leaves_it_too);
    tcase_add_test(one, a_delayed_write_shows_no_version_in_between);
    tcase_add_test(one, a_null_version_that_ends_the_log_of_the_predecessor_is_appended);
    suite_add_tcase(suite, one);
    TCase *split = tcase_create("split");
    tcase_add_checked_fixture(split, set_up_split, tear_down);
    tcase_add_test(split, a_split_takes_all_versions_of_a_key_along);
    suite_add_tcase(suite, split);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
