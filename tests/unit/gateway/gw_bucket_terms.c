/* What a gateway remembers of buckets and asks for again, with masters that are in this file. */
#include <poll.h>
#include <stdatomic.h>

#include "base/system/clock.h"
#include "tests/unit/base/suite.h"
#include "tools/gateway/state/gateway.h"
#include "tools/gateway/state/keys_refresh.h"

static atomic_uint asked_there;
static atomic_uint asked_missing;
static atomic_uint asked_large;

static struct slice large; /* the configuration of buckets whose names begin so */

enum catena_status gw_bucket_config_fetch(struct catena_client *client, const char *bucket,
                                          struct gw_bucket_config **ret_config)
{
    (void)client;
    if (strncmp(bucket, "large", 5) == 0) {
        atomic_fetch_add(&asked_large, 1);
        ck_assert(gw_bucket_config_parse(large, 1, ret_config));
        return CATENA_OK;
    }
    bool is_there = strcmp(bucket, "there") == 0;
    atomic_fetch_add(is_there ? &asked_there : &asked_missing, 1);
    if (!is_there)
        return CATENA_NO_BUCKET;
    ck_assert(gw_bucket_config_parse(slice_of(NULL, 0), 1, ret_config));
    return CATENA_OK;
}

enum catena_status gw_bucket_config_change(struct catena_client *client, const char *bucket,
                                           enum gw_section section, const void *bytes,
                                           size_t length)
{
    (void)client, (void)bucket, (void)section, (void)bytes, (void)length;
    return CATENA_OK;
}

enum catena_status gw_bucket_config_edit(struct catena_client *client, const char *bucket,
                                         gw_config_editor editor, void *context)
{
    (void)client, (void)bucket, (void)editor, (void)context;
    return CATENA_OK;
}

bool gw_masters_answer(struct gateway *gateway)
{
    (void)gateway;
    return true;
}

/* Strangers choose names that don't exist: each would cost the masters a question a second. */
START_TEST(buckets_in_use_are_asked_for_again_if_they_exist)
{
    static struct gateway gateway;
    struct gw_bucket_terms *terms = NULL;
    gateway.bucket_configs = gw_bucket_configs_new();
    ck_assert_int_eq(gw_bucket_terms_load(&gateway, "missing", &terms), CATENA_NO_BUCKET);
    ck_assert_int_eq(gw_bucket_terms_load(&gateway, "there", &terms), CATENA_OK);
    ck_assert_ptr_null(terms);
    ck_assert(gw_bucket_configs_start(&gateway));
    uint64_t until_us = clock_monotonic_us() + 30000000;
    while (atomic_load(&asked_there) < 3 && clock_monotonic_us() < until_us) /* a whole pass */
        (void)poll(NULL, 0, 10);
    gw_bucket_configs_stop(&gateway);
    ck_assert_uint_ge(atomic_load(&asked_there), 3);
    ck_assert_uint_eq(atomic_load(&asked_missing), 1);
    gw_bucket_configs_free(gateway.bucket_configs);
}
END_TEST

/* Whether the masters are asked for it. */
static bool is_asked_for(struct gateway *gateway, unsigned number)
{
    struct gw_bucket_config *config = NULL;
    char bucket[32];
    unsigned before = atomic_load(&asked_large);
    (void)text_format(bucket, sizeof bucket, "large-%u", number);
    ck_assert_int_eq(gw_bucket_config_load(gateway, bucket, UINT64_MAX, &config), CATENA_OK);
    gw_bucket_config_drop(config);
    return atomic_load(&asked_large) > before;
}

START_TEST(the_least_recently_used_are_forgotten_when_all_take_too_much)
{
    enum { BUCKETS = 400, TAGS = 300 * 1024 };
    static struct gateway gateway;
    struct gw_bucket_config *empty = NULL;
    struct text tags;
    struct text document;
    text_init(&tags);
    text_init(&document);
    while (tags.length < TAGS)
        text_append(&tags, "%1024s", "");
    ck_assert(gw_bucket_config_parse(slice_of(NULL, 0), 1, &empty));
    gw_bucket_config_write(empty, GW_SECTION_TAGS, slice_of(tags.data, tags.length), &document);
    large = slice_of(document.data, document.length);
    gateway.bucket_configs = gw_bucket_configs_new();
    for (unsigned i = 0; i < BUCKETS; i++) {
        ck_assert(is_asked_for(&gateway, i));
        ck_assert(!is_asked_for(&gateway, 0)); /* in use all the time */
    }
    ck_assert(!is_asked_for(&gateway, BUCKETS - 1));
    ck_assert(!is_asked_for(&gateway, BUCKETS - 100));
    ck_assert(is_asked_for(&gateway, 1));
    gw_bucket_configs_free(gateway.bucket_configs);
    gw_bucket_config_drop(empty);
    text_release(&document);
    text_release(&tags);
}
END_TEST

START_TEST(a_full_cache_remembers_each_new_name)
{
    enum { NAMES = 40000 };
    static struct gateway gateway;
    unsigned before = atomic_load(&asked_missing);
    gateway.bucket_configs = gw_bucket_configs_new();
    for (unsigned i = 0; i < 2 * NAMES; i++) {
        struct gw_bucket_config *config = NULL;
        char bucket[32];
        (void)text_format(bucket, sizeof bucket, "missing-%u", i / 2);
        (void)gw_bucket_config_load(&gateway, bucket, UINT64_MAX, &config);
    }
    ck_assert_uint_eq(atomic_load(&asked_missing) - before, NAMES);
    gw_bucket_configs_free(gateway.bucket_configs);
}
END_TEST

SUITE_MAIN("gw_bucket_terms", buckets_in_use_are_asked_for_again_if_they_exist,
           the_least_recently_used_are_forgotten_when_all_take_too_much,
           a_full_cache_remembers_each_new_name)
