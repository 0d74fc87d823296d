/* Nodes send their shares of a page, and the page is full and exact however the entries are spread
 * (R18). */
#include "base/text.h"
#include "tests/scenario/listing/cluster.h"
#include "tests/unit/base/suite.h"

enum { NODES = 10, CHAINS = 40, PAGE = 100 };

enum kind { OBJECTS, VERSIONS, UPLOADS };

static struct cluster *new_cluster(enum kind kind)
{
    return cluster_new(NODES, CHAINS, kind == VERSIONS ? WIRE_VERSIONING_ON : WIRE_VERSIONING_OFF);
}

static const char *key_of(unsigned number)
{
    static char key[CLUSTER_KEY_BYTES];
    return text_format(key, sizeof key, "%05u", number);
}

static void add(struct cluster *cluster, enum kind kind, unsigned key, unsigned entries)
{
    for (unsigned i = 0; i < entries; i++) {
        if (kind == UPLOADS)
            cluster_open_upload(cluster, key_of(key));
        else
            cluster_put(cluster, key_of(key));
    }
}

static struct cl_submit listing_of(enum kind kind, uint32_t limit)
{
    return (struct cl_submit){
        .limit = limit, .versions = kind == VERSIONS, .uploads = kind == UPLOADS};
}

static void assert_shares_are_enough(enum kind kind)
{
    struct cluster *cluster = new_cluster(kind);
    for (unsigned key = 0; key < 4 * PAGE; key++)
        add(cluster, kind, key, 1);
    const struct cluster_page *page = cluster_list(cluster, listing_of(kind, PAGE));
    ck_assert_uint_eq(page->count, PAGE);
    ck_assert(page->is_truncated);
    for (unsigned i = 0; i < PAGE; i++)
        ck_assert_str_eq(page->keys[i], key_of(i));
    ck_assert_uint_eq(page->cost.requests, NODES);
    ck_assert_uint_le(page->cost.entries_asked, NODES * PAGE * 3 / 10);
    cluster_free(cluster);
}

START_TEST(a_node_is_asked_for_its_share_of_objects)
{
    assert_shares_are_enough(OBJECTS);
}
END_TEST

START_TEST(a_node_is_asked_for_its_share_of_versions)
{
    assert_shares_are_enough(VERSIONS);
}
END_TEST

START_TEST(a_node_is_asked_for_its_share_of_uploads)
{
    assert_shares_are_enough(UPLOADS);
}
END_TEST

START_TEST(only_the_node_of_a_key_with_many_versions_is_asked_again)
{
    struct cluster *cluster = new_cluster(VERSIONS);
    for (unsigned key = 0; key < PAGE; key++)
        add(cluster, VERSIONS, key, key == 5 ? 2 * PAGE : 1);
    const struct cluster_page *page = cluster_list(cluster, listing_of(VERSIONS, PAGE));
    ck_assert_uint_eq(page->count, PAGE);
    for (unsigned i = 0; i < PAGE; i++)
        ck_assert_str_eq(page->keys[i], key_of(i < 5 ? i : 5));
    ck_assert_uint_eq(page->cost.requests, NODES + 1);
    ck_assert_uint_le(page->cost.entries_asked, NODES * PAGE * 4 / 10);
    cluster_free(cluster);
}
END_TEST

/* Every node has most of the groups, so its share of the entries says little. */
START_TEST(common_prefixes_fill_a_page_in_two_rounds)
{
    struct cluster *cluster = new_cluster(OBJECTS);
    char key[CLUSTER_KEY_BYTES];
    for (unsigned i = 0; i < 30 * 20; i++)
        cluster_put(cluster, text_format(key, sizeof key, "%02u/%u", i / 20, i));
    const struct cluster_page *page =
        cluster_list(cluster, (struct cl_submit){.limit = 25, .delimiter = slice_of_text("/")});
    ck_assert_uint_eq(page->count, 25);
    ck_assert(page->is_truncated);
    for (unsigned i = 0; i < page->count; i++)
        ck_assert_str_eq(page->keys[i], text_format(key, sizeof key, "%02u/", i));
    ck_assert_uint_gt(page->cost.requests, NODES);
    ck_assert_uint_le(page->cost.requests, NODES + NODES);
    cluster_free(cluster);
}
END_TEST

/* Most keys have few entries, and some have more than a node's share. */
static unsigned entries_of(unsigned key)
{
    return key % 13 == 3 ? 20 + key : key % 3;
}

static void assert_pages_are_exact(struct cluster *cluster, enum kind kind, unsigned keys,
                                   uint32_t limit)
{
    unsigned left = 0;
    for (unsigned key = 0; key < keys; key++)
        left += entries_of(key);
    struct cl_submit list = listing_of(kind, limit);
    char last_key[CLUSTER_KEY_BYTES];
    unsigned key = 0;
    unsigned seen = 0; /* entries of that key */
    while (left > 0) {
        const struct cluster_page *page = cluster_list(cluster, list);
        ck_assert_uint_eq(page->count, left < limit ? left : limit);
        left -= page->count;
        ck_assert(page->is_truncated == (left > 0));
        for (uint32_t i = 0; i < page->count; i++, seen++) {
            for (; seen == entries_of(key); seen = 0)
                key++;
            ck_assert_str_eq(page->keys[i], key_of(key));
            ck_assert(seen == 0 || id128_compare(page->ids[i], list.after_multi) > 0);
            list.after_multi = page->ids[i];
        }
        list.start_after = slice_of_text(text_format(last_key, sizeof last_key, "%s", key_of(key)));
    }
}

START_TEST(pages_are_full_and_exact_however_entries_are_spread)
{
    enum { KEYS = 60 };
    static const uint32_t limits[] = {7, 20, 64, 150, BOUND_LIST_ITEMS};
    for (enum kind kind = VERSIONS; kind <= UPLOADS; kind++) {
        struct cluster *cluster = new_cluster(kind);
        for (unsigned key = 0; key < KEYS; key++)
            add(cluster, kind, key, entries_of(key));
        for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++)
            assert_pages_are_exact(cluster, kind, KEYS, limits[i]);
        cluster_free(cluster);
    }
}
END_TEST

static const struct cluster_page *list_folders(struct cluster *cluster, unsigned folders,
                                               unsigned objects)
{
    char key[CLUSTER_KEY_BYTES];
    for (unsigned i = 0; i < folders * objects; i++)
        cluster_put(cluster, text_format(key, sizeof key, "%05u/%u", i % folders, i / folders));
    const struct cluster_page *page =
        cluster_list(cluster, (struct cl_submit){.delimiter = slice_of_text("/")});
    ck_assert_uint_eq(page->count, folders);
    for (unsigned i = 0; i < folders; i++)
        ck_assert_str_eq(page->keys[i], text_format(key, sizeof key, "%05u/", i));
    return page;
}

START_TEST(small_folders_are_passed_without_seeks)
{
    struct cluster *cluster = cluster_new(1, CHAINS, WIRE_VERSIONING_OFF);
    ck_assert_uint_le(list_folders(cluster, 50, 20)->cost.seeks, 10);
    cluster_free(cluster);
}
END_TEST

START_TEST(large_folders_take_one_seek_in_each_chain)
{
    struct cluster *cluster = cluster_new(1, 2, WIRE_VERSIONING_OFF);
    ck_assert_uint_eq(list_folders(cluster, 20, 50)->cost.seeks, 40);
    cluster_free(cluster);
}
END_TEST

SUITE_MAIN("listing_pages", small_folders_are_passed_without_seeks,
           large_folders_take_one_seek_in_each_chain, a_node_is_asked_for_its_share_of_objects,
           a_node_is_asked_for_its_share_of_versions, a_node_is_asked_for_its_share_of_uploads,
           only_the_node_of_a_key_with_many_versions_is_asked_again,
           common_prefixes_fill_a_page_in_two_rounds,
           pages_are_full_and_exact_however_entries_are_spread)
