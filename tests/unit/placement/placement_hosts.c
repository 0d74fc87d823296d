/* Random clusters of unequal hosts and disks (R71, R72). */
#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/placement/placement_fixture.h"

enum { NODES_MAX = 12, CHAINS_MAX = 48, STEPS = 16, ROUNDS_MAX = 200, CLUSTERS = 500 };

struct cluster {
    uint64_t seed;
    struct prng prng;
    struct pl_node nodes[NODES_MAX];
    uint32_t count;
    uint32_t hosts;
    uint32_t replicas;
    uint32_t chains;
    uint32_t members[CHAINS_MAX * BOUND_CHAIN_MEMBERS];
    uint32_t limits[NODES_MAX];
};

static uint32_t draw(struct cluster *c, uint32_t low, uint32_t high)
{
    return (uint32_t)prng_between(&c->prng, low, high);
}

static void draw_nodes(struct cluster *c)
{
    c->hosts = draw(c, 1, c->count < 5 ? c->count : 5);
    for (uint32_t i = 0; i < c->count; i++) {
        c->nodes[i] = (struct pl_node){.id = i + 1, .weight = draw(c, 1, 300)};
        c->nodes[i].host = i < c->hosts ? i + 1 : draw(c, 1, c->hosts);
        c->limits[i] = 2 * CHAINS_MAX;
    }
}

static void generate(struct cluster *c, uint64_t seed)
{
    c->seed = seed;
    prng_init(&c->prng, seed);
    c->replicas = draw(c, 1, 4);
    c->count = draw(c, c->replicas, NODES_MAX);
    c->chains = draw(c, 1, CHAINS_MAX);
    draw_nodes(c);
    pl_generate(c->nodes, c->count, c->replicas, c->chains, c->members);
}

static void expect(const struct cluster *c, bool holds, const char *otherwise)
{
    if (!holds)
        ck_abort_msg("seed %llu: %s", (unsigned long long)c->seed, otherwise);
}

static uint32_t held_by(const struct cluster *c, uint32_t id)
{
    uint32_t held = 0;
    for (uint32_t i = 0; i < c->chains * c->replicas; i++)
        held += c->members[i] == id ? 1 : 0;
    return held;
}

static uint32_t hosts_of(const struct cluster *c, uint32_t chain)
{
    unsigned seen = 0;
    for (uint32_t i = 0; i < c->replicas; i++)
        seen |= 1U << c->nodes[c->members[chain * c->replicas + i] - 1].host;
    return (uint32_t)__builtin_popcount(seen);
}

static void expect_spread(const struct cluster *c)
{
    uint32_t wanted = c->hosts > 1 ? 2 : 1;
    if (c->hosts >= c->replicas)
        wanted = c->replicas;
    expect(c, fixture_rows_are_sound(c->members, c->chains, c->replicas, c->replicas, c->count),
           "a row is malformed");
    for (uint32_t i = 0; i < c->chains; i++)
        expect(c, hosts_of(c, i) >= wanted, "a chain is on too few hosts");
}

static void apply(struct cluster *c, const struct pl_step *step)
{
    uint32_t before = hosts_of(c, step->chain);
    uint32_t *row = &c->members[(size_t)step->chain * c->replicas];
    for (uint32_t i = 0; i < c->replicas; i++)
        row[i] = row[i] == step->from ? step->to : row[i];
    expect(c, held_by(c, step->to) <= c->limits[step->to - 1], "a move overfills its target");
    expect(c, before == 1 || hosts_of(c, step->chain) > 1, "a move puts a chain on one host");
}

/* As under a master, only some steps of each plan are done before the next. Returns the moves. */
static uint32_t rebalance(struct cluster *c)
{
    uint64_t chain_bytes[CHAINS_MAX];
    uint64_t spare_bytes[NODES_MAX];
    const struct pl_space space = {
        .members_max = c->limits, .spare_bytes = spare_bytes, .chain_bytes = chain_bytes};
    for (uint32_t i = 0; i < CHAINS_MAX; i++)
        chain_bytes[i] = 1;
    for (uint32_t round = 0, moves = 0;; round++) {
        expect(c, round < ROUNDS_MAX, "rebalancing does not end");
        for (uint32_t i = 0; i < c->count; i++)
            spare_bytes[i] =
                c->limits[i] > held_by(c, i + 1) ? c->limits[i] - held_by(c, i + 1) : 0;
        struct pl_step steps[STEPS];
        uint32_t least = 0;
        uint32_t count = pl_moves(c->nodes, c->count, c->replicas, c->chains, c->members, &space,
                                  steps, STEPS, &least);
        if (count == 0)
            return moves;
        for (uint32_t i = 0, done = draw(c, 1, count); i < done; i++, moves++)
            apply(c, &steps[i]);
    }
}

START_TEST(a_new_map_is_spread_and_needs_no_moves)
{
    for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
        struct cluster c;
        generate(&c, seed);
        expect_spread(&c);
        expect(&c, rebalance(&c) == 0, "a new map is rebalanced");
    }
}
END_TEST

START_TEST(any_map_becomes_spread)
{
    for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
        struct cluster c;
        generate(&c, seed);
        draw_nodes(&c);
        rebalance(&c);
        expect_spread(&c);
    }
}
END_TEST

START_TEST(rebalancing_ends_and_overfills_no_disk)
{
    for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
        struct cluster c;
        generate(&c, seed);
        draw_nodes(&c);
        for (uint32_t i = 0; i < c.count; i++)
            c.limits[i] = draw(&c, 0, c.chains);
        rebalance(&c);
    }
}
END_TEST

START_TEST(capacity_is_limited_by_the_hosts_that_every_chain_needs)
{
    struct pl_node nodes[4];
    const uint64_t bytes[] = {900, 900, 900, 100};
    for (uint32_t i = 0; i < 4; i++)
        nodes[i] = (struct pl_node){.id = i + 1, .weight = 1, .host = 1};
    ck_assert_uint_eq(pl_capacity(nodes, 4, 3, bytes), 933);
    nodes[3].host = 2;
    ck_assert_uint_eq(pl_capacity(nodes, 4, 3, bytes), 100);
    nodes[2].host = 3;
    ck_assert_uint_eq(pl_capacity(nodes, 4, 2, bytes), 1000);
}
END_TEST

SUITE_MAIN("placement_hosts", a_new_map_is_spread_and_needs_no_moves, any_map_becomes_spread,
           rebalancing_ends_and_overfills_no_disk,
           capacity_is_limited_by_the_hosts_that_every_chain_needs)
