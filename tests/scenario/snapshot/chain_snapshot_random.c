/* Random writes and restores, with snapshots taken and deleted, during resyncs, catch-ups, splits
 * and power cuts. Each snapshot must go on showing what the bucket showed when it was taken, and no
 * record or chunk may be left over. SNAPSHOT_SEED and SNAPSHOT_SEEDS select other runs. */
#include "tests/scenario/snapshot/snapshots.h"
#include "wire/version_id.h"

#include <stdlib.h>

enum { KEYS = 8, SLOTS = 4, FILLERS = 24, EVENTS = 6 };

static struct taken {
    uint64_t id; /* 0: the slot is free */
    struct text shown;
} taken[SLOTS];
static struct origin made[KEYS][4]; /* recent updates, some of which made a version */
static unsigned long seed;

static unsigned below(unsigned count)
{
    return (unsigned)prng_below(&world->prng, count);
}

static void describe(uint64_t snapshot, struct text *out)
{
    struct wire_list list = {.snapshot = snapshot,
                             .want_meta = true,
                             .limit = 1 + below(9),
                             .prefix = slice_of_text("k")};
    text_init(out);
    text_append(out, "%s | ", show_by(list));
    list.versions = true;
    text_append(out, "%s", show_by(list));
    world_forget_replies(world);
}

static void check_snapshots(void)
{
    for (unsigned i = 0; i < SLOTS; i++) {
        struct text now;
        if (taken[i].id == 0)
            continue;
        describe(taken[i].id, &now);
        ck_assert_msg(strcmp(text_cstr(&now), text_cstr(&taken[i].shown)) == 0,
                      "seed %lu:\n%.1500s\nwas\n%.1500s", seed, text_cstr(&now),
                      text_cstr(&taken[i].shown));
        text_release(&now);
    }
}

static void take_or_delete(struct taken *slot)
{
    if (slot->id == 0) {
        slot->id = take_snapshot();
        describe(CURRENT, &slot->shown);
        return;
    }
    unlist_snapshot(slot->id);
    text_release(&slot->shown);
    slot->id = 0;
}

/* Sends a write without waiting for it. Some are refused, such as an append to a version. */
static void write_something(void)
{
    char key[8];
    char value[600];
    unsigned index = below(KEYS);
    uint32_t chain = world_chain_of(world, text_format(key, sizeof key, "k%u", index));
    struct origin id = below(4) == 0 ? WIRE_ID_NULL : made[index][below(4)];
    uint64_t number = world->next_request + 1;
    text_format(value, sizeof value, "%-*u", below(2) == 0 ? 1 : 550, (unsigned)number);
    struct wire_put request = {.step = below(3) == 0 ? WIRE_PUT_APPEND : WIRE_PUT_VALUE};
    switch (below(12)) {
    case 0:
        send_delete(key, (struct wire_delete){0});
        break;
    case 1:
    case 2:
        send_delete(key, (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = id});
        return;
    case 3:
        world_restamp(world, chain, key, value, false);
        return;
    case 4:
        request = (struct wire_put){
            .step = WIRE_PUT_AMEND, .multi = {id.epoch, id.lsn}, .meta = slice_of_text(value)};
        send_put(key, slice_of(NULL, 0), request);
        return;
    case 5:
        world_open(world, chain, key, number);
        world_part(world, chain, key, number, 1, number << 32, value);
        world_complete(world, chain, key, number, (const uint32_t[]){1, 0});
        break;
    case 6:
        send_put(key, slice_of_text(value), request);
        break;
    case 7:
    case 8:
    case 9:
        send_restore(key, taken[below(SLOTS)].id);
        break;
    default:
        send_chunked(key, value, request);
    }
    made[index][below(4)] = world_view(world, world_head(world, chain), chain).applied;
}

/* These spread the objects, the versions and the kept records over several ranges of a resync. */
static void put_fillers(void)
{
    static const uint8_t value[BOUND_INLINE_BYTES];
    char key[8];
    for (unsigned i = 0; i < FILLERS; i++)
        send_put(text_format(key, sizeof key, "z%u", i), slice_of(value, sizeof value),
                 (struct wire_put){0});
    world_run(world);
}

static void work(unsigned steps)
{
    for (unsigned step = 0; step < steps; step++) {
        write_something();
        for (unsigned moves = below(8); moves > 0; moves--) {
            (void)world_step_message(world);
            world_complete_store(world, 1 + below(3));
            world_flush(world);
        }
        if (below(12) == 0)
            take_or_delete(&taken[below(SLOTS)]);
        if (below(10) == 0)
            world_advance(world, below(60000));
    }
}

static void set_members(const char *members, uint32_t joiner)
{
    for (uint32_t chain = 0; chain < world->chains; chain++)
        world_row_push(world, chain, members, joiner);
    world_run(world);
}

/* The head loses its power and returns as the tail. Its disk is slow while it joins. */
static void replace_head(void)
{
    char members[4];
    uint32_t node = world_head(world, 0);
    uint32_t other = world_tail(world, 0);
    world_crash(world, node, below(3));
    set_members(text_format(members, sizeof members, "%u", other), 0);
    work(15);
    if (below(3) == 0)
        kv_memory_wipe(world->nodes[node].store);
    world->are_resyncs_full = below(2) == 0;
    world_restart(world, node);
    world_advance(world, 200000);
    world->nodes[node].are_stores_held = true;
    set_members(members, node);
    work(40);
    world->nodes[node].are_stores_held = false;
    for (uint32_t chain = 0; chain < world->chains; chain++) {
        for (unsigned i = 0; i < 100 && !world->rows[chain].is_synced; i++)
            world_advance(world, 50000);
        ck_assert_msg(world->rows[chain].is_synced, "seed %lu: %s", seed,
                      text_cstr(&world->alarms));
    }
    set_members(text_format(members, sizeof members, "%u%u", other, node), 0);
}

static void split(void)
{
    uint32_t parent = world_parent(world);
    uint32_t child = world_prepare(world);
    work(30);
    ck_assert(world_wait_prepared(world));
    world_freeze(world, parent, true);
    world_advance(world, 300000);
    ck_assert(world_may_split(world));
    world_split(world);
    world->seq[child] = world->seq[parent];
    world_push_all(world);
    world_run(world);
}

static void live(void)
{
    prng_init(&world->prng, seed);
    memset(made, 0, sizeof made);
    world->judged_every = 16;
    world->nodes[1].are_stores_late = below(2) == 0;
    world->nodes[2].are_stores_late = below(2) == 0;
    put_fillers();
    for (unsigned event = 0; event < EVENTS; event++) {
        world->session++;
        memset(world->seq, 0, sizeof world->seq);
        world->are_disks_broken = true; /* sums are checked after each event only */
        work(15);
        if (below(4) == 0) {
            world->versioning = below(2) == 0 ? WIRE_VERSIONING_ON : WIRE_VERSIONING_SUSPENDED;
            push_map();
        }
        if (event == 1)
            put_fillers();
        if (below(4) == 0)
            split();
        else
            replace_head();
        world_advance(world, below(3000000));
        check_snapshots();
        world->are_disks_broken = false;
        world_check_sums(world);
    }
    for (unsigned i = 0; i < SLOTS; i++)
        if (taken[i].id != 0)
            take_or_delete(&taken[i]);
    world_advance(world, 15000000);
    ck_assert_msg(count_kept(1) == 0, "seed %lu", seed);
    assert_whole();
}

static unsigned long setting(const char *name, unsigned long otherwise)
{
    const char *text = getenv(name);
    return text == NULL ? otherwise : strtoul(text, NULL, 10);
}

START_TEST(snapshots_never_change)
{
    seed = setting("SNAPSHOT_SEED", 1);
    for (unsigned long left = setting("SNAPSHOT_SEEDS", 8); left > 0; left--, seed++) {
        world_free(world);
        world = world_new(2, 1);
        reconfigure("12");
        snapshots_set_up();
        live();
    }
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        snapshots_never_change,
    };
    return fixture_run("chain_snapshot_random", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
