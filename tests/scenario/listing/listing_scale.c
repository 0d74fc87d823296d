/* What listings cost with 1,000 nodes. It prints the figures of README.md in this folder. */
#include <stdio.h>

#include "base/text.h"
#include "tests/scenario/listing/cluster.h"
#include "tests/unit/base/suite.h"

enum { NODES = 1000, CHAINS = 10000, FEW = 10, MANY = 30000, PAGE = BOUND_LIST_ITEMS };

static const char *key_of(unsigned number)
{
    static char key[CLUSTER_KEY_BYTES];
    return text_format(key, sizeof key, "photos/%013u", number);
}

static struct cluster_cost measure(struct cluster *cluster, const char *what, struct cl_submit list,
                                   uint32_t count, unsigned last_key)
{
    const struct cluster_page *page = cluster_list(cluster, list);
    struct cluster_cost cost = page->cost;
    printf("| %s | %llu | %llu | %llu | %llu | %llu | %llu |\n", what,
           (unsigned long long)cost.requests, (unsigned long long)cost.entries_asked,
           (unsigned long long)cost.entries_sent, (unsigned long long)cost.bytes / 1000,
           (unsigned long long)cost.scans, (unsigned long long)cost.lookups);
    (void)fflush(stdout);
    ck_assert_uint_eq(page->count, count);
    ck_assert_str_eq(page->keys[count - 1], key_of(last_key));
    return cost;
}

static void assert_cost(struct cluster_cost cost, uint64_t requests_max, uint64_t scans_max)
{
    ck_assert_uint_ge(cost.requests, NODES); /* R18 */
    ck_assert_uint_le(cost.requests, requests_max);
    ck_assert_uint_le(cost.entries_asked, 10 * (uint64_t)NODES);
    ck_assert_uint_le(cost.bytes, 1000000);
    ck_assert_uint_le(cost.scans, scans_max);
    ck_assert_uint_eq(cost.lookups, 0);
}

START_TEST(a_listing_costs_each_of_1000_nodes_a_few_entries)
{
    struct cluster *cluster = cluster_new(NODES, CHAINS, WIRE_VERSIONING_ON);
    const struct cl_submit objects = {.limit = PAGE};
    const struct cl_submit versions = {.limit = PAGE, .versions = true};
    const struct cl_submit uploads = {.limit = PAGE, .uploads = true};
    printf("| listing | requests | entries asked for | entries sent | kB | scans | lookups |\n");
    for (unsigned key = 0; key < FEW; key++)
        cluster_put(cluster, key_of(key));
    assert_cost(measure(cluster, "a bucket of 10 objects", objects, FEW, FEW - 1), NODES, FEW);

    for (unsigned key = FEW; key < MANY; key++)
        cluster_put(cluster, key_of(key));
    for (unsigned key = 0; key < MANY; key++)
        cluster_open_upload(cluster, key_of(key));
    const struct cl_submit ten = {.limit = FEW};
    assert_cost(measure(cluster, "10 of 30,000 objects", ten, FEW, FEW - 1), NODES, CHAINS);
    assert_cost(measure(cluster, "1,000 of 30,000 objects", objects, PAGE, PAGE - 1), NODES,
                CHAINS);
    assert_cost(measure(cluster, "1,000 of 30,000 uploads", uploads, PAGE, PAGE - 1), NODES,
                CHAINS);
    assert_cost(measure(cluster, "1,000 of 30,000 versions", versions, PAGE, PAGE - 1), NODES,
                2 * (uint64_t)CHAINS);

    for (unsigned i = 0; i < PAGE; i++)
        cluster_put(cluster, key_of(0));
    assert_cost(measure(cluster, "1,000 versions of one key", versions, PAGE, 0), NODES + 1,
                2 * (uint64_t)CHAINS);
    cluster_free(cluster);
}
END_TEST

SUITE_MAIN("listing_scale", a_listing_costs_each_of_1000_nodes_a_few_entries)
