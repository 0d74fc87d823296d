/* What a gateway remembers of buckets and asks for again, with masters that are in this file. */
#include <poll.h>
#include <stdatomic.h>

#include "base/buf.h"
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

static _Atomic enum catena_status changes_status = CATENA_UNSUPPORTED;
static atomic_uint asked_changes;
static atomic_uint version_there = 1;
static void (*while_asked)(void); /* once, between the answer and its arrival */

/* The position is the version of the only bucket. */
enum catena_status catena_bucket_changes_get(struct catena_client *client,
                                             struct catena_table_position since,
                                             struct catena_bucket_changes *ret_changes)
{
    (void)client;
    enum catena_status status = changes_status;
    uint64_t version = version_there;
    atomic_fetch_add(&asked_changes, 1);
    if (status != CATENA_OK)
        return status;
    *ret_changes = (struct catena_bucket_changes){.position = {version, 1},
                                                  .is_whole = since.stamp == 0,
                                                  .items = mem_alloc(sizeof *ret_changes->items),
                                                  .count = since.index != version};
    ret_changes->items[0] =
        (struct catena_bucket_change){.bucket.name = "there", .version = version};
    void (*action)(void) = while_asked;
    if (action != NULL) {
        while_asked = NULL;
        action();
    }
    return CATENA_OK;
}

void catena_bucket_changes_release(struct catena_bucket_changes *changes)
{
    free(changes->items);
}

enum catena_status catena_bucket_list(struct catena_client *client,
                                      struct catena_bucket **ret_buckets, size_t *ret_count)
{
    (void)client;
    *ret_buckets = mem_alloc(sizeof **ret_buckets);
    **ret_buckets = (struct catena_bucket){.name = "there"};
    *ret_count = 1;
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
    gateway.buckets = gw_bucket_table_new(NULL);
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
    gw_bucket_table_free(gateway.buckets);
}
END_TEST

/* Until a pass that began after this call has ended. */
static void await_pass(void)
{
    unsigned wanted = atomic_load(&asked_changes) + 2;
    uint64_t until_us = clock_monotonic_us() + 30000000;
    while (atomic_load(&asked_changes) < wanted && clock_monotonic_us() < until_us)
        (void)poll(NULL, 0, 10);
    ck_assert_uint_ge(atomic_load(&asked_changes), wanted);
}

static uint64_t version_loaded(struct gateway *gateway, uint64_t max_age_us)
{
    struct gw_bucket_config *config = NULL;
    ck_assert_int_eq(gw_bucket_config_load(gateway, "there", max_age_us, &config), CATENA_OK);
    uint64_t version = gw_bucket_config_version(config);
    gw_bucket_config_drop(config);
    return version;
}

START_TEST(an_answer_about_changes_renews_buckets_and_silence_does_not)
{
    static struct gateway gateway;
    unsigned before = atomic_load(&asked_there);
    gateway.bucket_configs = gw_bucket_configs_new();
    gateway.buckets = gw_bucket_table_new(NULL);
    ck_assert_uint_eq(version_loaded(&gateway, UINT64_MAX), 1);
    changes_status = CATENA_OK;
    version_there = 2;
    ck_assert(gw_bucket_configs_start(&gateway));
    await_pass();
    changes_status = CATENA_TIMEOUT;
    ck_assert_uint_eq(version_loaded(&gateway, UINT64_MAX), 2);
    ck_assert_uint_eq(atomic_load(&asked_there), before + 1);
    uint64_t silent_since_us = clock_monotonic_us();
    await_pass();
    gw_bucket_configs_stop(&gateway);
    (void)version_loaded(&gateway, clock_monotonic_us() - silent_since_us);
    ck_assert_uint_eq(atomic_load(&asked_there), before + 2);
    gw_bucket_configs_free(gateway.bucket_configs);
    gw_bucket_table_free(gateway.buckets);
}
END_TEST

static struct gw_bucket_table *shared_table;

static void overtake(void)
{
    version_there++;
    ck_assert_int_eq(gw_bucket_table_follow(shared_table), CATENA_OK);
}

START_TEST(a_late_answer_does_not_undo_a_newer_one)
{
    shared_table = gw_bucket_table_new(NULL);
    changes_status = CATENA_OK;
    while_asked = overtake;
    ck_assert_int_eq(gw_bucket_table_follow(shared_table), CATENA_OK);
    struct gw_bucket_config *config = gw_bucket_table_peek(shared_table, "there", NULL);
    ck_assert_uint_eq(gw_bucket_config_version(config), version_there);
    gw_bucket_config_drop(config);
    gw_bucket_table_free(shared_table);
}
END_TEST

START_TEST(with_older_masters_the_table_has_names_and_no_stale_configurations)
{
    struct gw_bucket_table *table = gw_bucket_table_new(NULL);
    changes_status = CATENA_OK;
    ck_assert_int_eq(gw_bucket_table_sync(table), CATENA_OK);
    changes_status = CATENA_UNSUPPORTED;
    ck_assert_int_eq(gw_bucket_table_sync(table), CATENA_OK);
    ck_assert(gw_bucket_table_has(table, "there", UINT64_MAX));
    ck_assert_ptr_null(gw_bucket_table_peek(table, "there", NULL));
    changes_status = CATENA_OK;
    ck_assert_int_eq(gw_bucket_table_sync(table), CATENA_OK);
    struct gw_bucket_config *config = gw_bucket_table_peek(table, "there", NULL);
    ck_assert_ptr_nonnull(config);
    gw_bucket_config_drop(config);
    gw_bucket_table_free(table);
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
           a_full_cache_remembers_each_new_name,
           an_answer_about_changes_renews_buckets_and_silence_does_not,
           a_late_answer_does_not_undo_a_newer_one,
           with_older_masters_the_table_has_names_and_no_stale_configurations)
