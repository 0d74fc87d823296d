/* The holders of coding groups (R110). */
#include "base/prng.h"
#include "placement/groups.h"
#include "tests/unit/base/suite.h"

enum { LOAD = 1 << 30, NODES_MAX = 32 };

static struct pl_holders holders;

/* One node for each letter of `hosts`. The other two are NULL, or have a letter or digit each. */
static void set_up(const char *hosts, const char *zones, const char *weights)
{
    struct pl_node nodes[NODES_MAX] = {{0}};
    char paths[NODES_MAX][3];
    uint32_t count = 0;
    for (; hosts[count] != '\0'; count++) {
        nodes[count] =
            (struct pl_node){.id = count + 1,
                             .host = (uint8_t)hosts[count],
                             .weight = weights == NULL ? 1 : (uint32_t)(weights[count] - '0')};
        if (zones == NULL)
            continue;
        paths[count][0] = 'r';
        paths[count][1] = '/';
        paths[count][2] = zones[count];
        nodes[count].zone = slice_of(paths[count], 3);
    }
    pl_holders_init(&holders, nodes, count);
    for (uint32_t i = 0; i < count; i++)
        holders.items[i].is_eligible = true;
}

static struct pl_group place(uint32_t k, uint32_t m, uint64_t seed)
{
    struct pl_group group = {.m = m};
    ck_assert(pl_group_fill(&holders, &group, k + m, LOAD, seed));
    for (uint32_t i = 0; i < group.count; i++)
        holders.items[group.members[i]->id - 1].load += LOAD;
    return group;
}

START_TEST(each_host_carries_up_to_m_slots)
{
    struct prng prng;
    prng_init(&prng, 1);
    for (int round = 0; round < 200; round++) {
        char hosts[17] = "ab";
        uint32_t disks[6] = {1, 1};
        uint32_t m = 1 + (uint32_t)prng_below(&prng, 4);
        uint32_t width = 2;
        for (uint64_t i = 2, count = 2 + prng_below(&prng, 15); i < count; i++) {
            uint64_t host = prng_below(&prng, 6);
            hosts[i] = (char)('a' + host);
            width += ++disks[host] <= m;
        }
        set_up(hosts, NULL, NULL);
        ck_assert_uint_eq(pl_group_width_max(&holders, m), width);
    }
}
END_TEST

START_TEST(tolerance_counts_the_largest_hosts_first)
{
    const struct {
        const char *hosts;
        uint32_t k, m, tolerated;
    } cases[] = {
        {"aaaaaa", 4, 2, 0},    {"aabbcc", 4, 2, 1}, {"aabcde", 4, 2, 1},
        {"aaaabcdef", 4, 2, 2}, {"aabcde", 3, 3, 2}, {"aabbccddeeffgghh", 12, 4, 2},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        set_up(cases[i].hosts, NULL, NULL);
        struct pl_group group = place(cases[i].k, cases[i].m, i);
        ck_assert_uint_eq(pl_group_hosts_tolerated(&group), cases[i].tolerated);
    }
}
END_TEST

START_TEST(a_small_zone_gets_the_slots_that_surviving_a_zone_needs)
{
    set_up("aabcdefghi", "xxyyyyzzzz", NULL);
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct pl_group group = place(4, 2, seed);
        ck_assert_uint_eq(pl_group_zones_tolerated(&group), 1);
    }
    set_up("abcdef", "xxxxxx", NULL);
    ck_assert(!holders.has_zones);
}
END_TEST

START_TEST(slots_follow_the_weights)
{
    set_up("abcdefghi", NULL, "111122220");
    for (uint64_t seed = 0; seed < 40; seed++)
        (void)place(2, 1, seed);
    for (uint32_t i = 0; i < holders.count; i++)
        ck_assert_uint_eq(holders.items[i].load / LOAD, (uint64_t)10 * holders.items[i].weight);
}
END_TEST

START_TEST(a_node_shares_groups_with_most_others)
{
    set_up("abcdefghijklmnopqrstuvwx", NULL, NULL);
    uint32_t partners = 0;
    for (uint64_t seed = 0; seed < 64; seed++) {
        struct pl_group group = place(4, 2, seed);
        uint32_t members = 0;
        for (uint32_t i = 0; i < group.count; i++)
            members |= 1U << group.members[i]->id;
        partners |= (members & 2) != 0 ? members : 0;
    }
    ck_assert_int_ge(__builtin_popcount(partners), 20);
}
END_TEST

SUITE_MAIN("placement_groups", each_host_carries_up_to_m_slots,
           tolerance_counts_the_largest_hosts_first,
           a_small_zone_gets_the_slots_that_surviving_a_zone_needs, slots_follow_the_weights,
           a_node_shares_groups_with_most_others)
