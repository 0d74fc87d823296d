/* Random histories of writes, departures, lost blocks, returns and resyncs, against a model.
 *
 * No read is ever wrong. When all nodes run, an object is unreadable only if its current record is
 * on no disk, or if a stale replica that the chain does not overwrite has records that nothing
 * confirms. After the operator's order every key can be read and written. */
#include <stdlib.h>

#include "chainnode/core/format/rows_codec.h"
#include "tests/scenario/losses/losses.h"

enum { SEEDS = 40, STEPS = 60, NODES = 4, VALUE_BYTES = 16 };

static char values[OBJECTS][VALUE_BYTES]; /* "": deleted */
static char members[NODES + 1];
static struct prng prng;

static unsigned draw(unsigned below)
{
    return (unsigned)prng_below(&prng, below);
}

static bool is_member(uint32_t node)
{
    return strchr(members, (int)('0' + node)) != NULL;
}

static void write_one(unsigned step)
{
    unsigned object = draw(OBJECTS);
    char value[VALUE_BYTES] = "";
    if (draw(2) == 0)
        text_format(value, sizeof value, "value-%u", step);
    uint64_t request = value[0] == '\0' ? world_delete(world, 0, key_of(object))
                                        : world_put(world, 0, key_of(object), value);
    world_run(world);
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    if (reply->type == WIRE_UPDATED)
        memcpy(values[object], value, sizeof value);
}

/* False: the read fails because records are lost. */
static bool read_one(unsigned object)
{
    uint64_t request = world_get(world, 0, key_of(object));
    const struct wire_message *reply = world_reply(world, request);
    ck_assert_ptr_nonnull(reply);
    if (reply->type == WIRE_REFUSED && reply->u.refused.err == ERR_CORRUPT)
        return false;
    if (values[object][0] == '\0')
        assert_refused(world, request, ERR_NO_KEY);
    else
        assert_value(world, request, values[object]);
    return true;
}

static void leave(void)
{
    size_t count = strlen(members);
    if (count == 1)
        return;
    size_t index = draw((unsigned)count);
    if (draw(2) == 0)
        stop_node((uint32_t)(members[index] - '0'));
    memmove(members + index, members + index + 1, count - index);
    reconfigure(members);
}

/* As the masters would: a stale replica is overwritten only if the head does not need it. */
static void try_to_join(void)
{
    uint32_t node = 1 + draw(NODES);
    if (is_member(node) || strlen(members) == 3)
        return;
    if (world->nodes[node].core == NULL)
        return_node(node);
    settle();
    uint32_t head = world->nodes[world_head(world, 0)].flags[0];
    if ((head & WIRE_REPORT_ROTTEN) != 0 ||
        ((head & WIRE_REPORT_SEEKS) != 0 && world_rows(world, node, CN_FAMILY_OBJECTS, 0) > 0 &&
         (world->nodes[node].flags[0] & WIRE_REPORT_SPARE) == 0))
        return;
    members[strlen(members)] = (char)('0' + node);
    join(node, members);
}

/* Every replica loses a block, and the head starts the chain alone (R33). A write that it has not
 * heard to be committed takes effect then. */
static void lose_some(unsigned step)
{
    uint32_t head = world_head(world, 0);
    unsigned pending = draw(OBJECTS);
    if (strlen(members) > 1 && draw(2) == 0 && read_one(pending)) {
        uint64_t before = world_view(world, head, 0).applied.lsn;
        char value[VALUE_BYTES];
        world->is_link_cut[members[1] - '0'][head] = true;
        world_put(world, 0, key_of(pending), text_format(value, sizeof value, "value-%u", step));
        world_run(world);
        if (world_view(world, head, 0).applied.lsn > before)
            memcpy(values[pending], value, sizeof value);
    }
    for (const char *node = members; *node != '\0'; node++) {
        unsigned first = draw(OBJECTS);
        lose_block((uint32_t)(*node - '0'), record_key(first), record_key(first + 1 + draw(15)));
    }
    memset(world->is_link_cut, 0, sizeof world->is_link_cut);
    memset(members + 1, 0, sizeof members - 1);
    reconfigure(members);
    settle();
}

static bool is_on_a_disk(unsigned object)
{
    struct cn_key key = record_key(object);
    bool is_found = false;
    for (uint32_t node = 1; node <= NODES && !is_found; node++) {
        struct buf *record;
        struct cn_object_row row;
        ck_assert_int_eq(
            kv_get(&world->nodes[node].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record), ERR_OK);
        is_found = record != NULL && cn_object_row_decode(buf_slice(record), &row) &&
                   slice_equal(slice_of(record->data + row.value_offset, row.size),
                               slice_of_text(values[object]));
        buf_unref(record);
    }
    return is_found;
}

static bool has_unconfirmed_donor(void)
{
    bool is_found = false;
    for (uint32_t node = 1; node <= NODES; node++)
        is_found =
            is_found || (!is_member(node) && world_rows(world, node, CN_FAMILY_OBJECTS, 0) > 0 &&
                         (world->nodes[node].flags[0] & WIRE_REPORT_SPARE) == 0);
    return is_found;
}

static void heal_and_give_up(void)
{
    for (uint32_t node = 1; node <= NODES; node++)
        if (world->nodes[node].core == NULL)
            return_node(node);
    settle();
    for (unsigned object = 0; object < OBJECTS; object++) {
        if (read_one(object) || values[object][0] == '\0')
            continue;
        ck_assert_msg(!is_on_a_disk(object) || has_unconfirmed_donor(), "%s is not restored: %s",
                      key_of(object), text_cstr(&world->alarms));
        values[object][0] = '\0';
    }
    ck_assert_int_eq(give_up(), ERR_OK);
    settle();
    for (unsigned object = 0; object < OBJECTS; object++) {
        ck_assert(read_one(object));
        expect(world_put(world, 0, key_of(object), "last"), ERR_OK);
    }
    for (const char *node = members; *node != '\0'; node++) {
        world_scrub(world, (uint32_t)(*node - '0'), 0);
        world_advance(world, 300000);
        ck_assert_uint_eq(damage_flags((uint32_t)(*node - '0')), 0);
    }
}

START_TEST(no_read_is_wrong_and_what_a_disk_has_returns)
{
    prng_init(&prng, (uint64_t)_i);
    world = world_new(NODES, 1);
    reconfigure("12");
    losses_set_up();
    text_format(members, sizeof members, "123");
    for (unsigned object = 0; object < OBJECTS; object++)
        text_format(values[object], VALUE_BYTES, "first");
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned choice = draw(12);
        if (choice < 2)
            leave();
        else if (choice == 2)
            try_to_join();
        else if (choice == 3)
            lose_some(step);
        else
            write_one(step);
        for (unsigned i = 0; i < 4; i++)
            (void)read_one(draw(OBJECTS));
    }
    heal_and_give_up();
    world_free(world);
}
END_TEST

/* CATENA_TEST_SEEDS runs more histories than the default. */
int main(void)
{
    const char *seeds = getenv("CATENA_TEST_SEEDS");
    Suite *suite = suite_create("chain_lost_random");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 120);
    tcase_add_loop_test(all, no_read_is_wrong_and_what_a_disk_has_returns, 0,
                        seeds != NULL ? (int)strtol(seeds, NULL, 10) : SEEDS);
    suite_add_tcase(suite, all);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
