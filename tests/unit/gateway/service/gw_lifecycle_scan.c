/* What lifecycle scans list and delete. This file stands in for the client library: it has one
 * bucket whose keys are numbers of six digits. */
#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tools/gateway/batch/batch.h"
#include "tools/gateway/lifecycle/lifecycle_scan.h"
#include "tools/gateway/text/encode.h"

#define RULE(filter, action)                                                                       \
    "<Rule><Filter>" filter "</Filter><Status>Enabled</Status>" action "</Rule>"
#define PREFIX(text) "<Prefix>" text "</Prefix>"
#define DAYS(n) "<Expiration><Days>" #n "</Days></Expiration>"
#define MARKERS                                                                                    \
    "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
#define KEEP_TWO                                                                                   \
    "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</"  \
    "NewerNoncurrentVersions></NoncurrentVersionExpiration>"
#define ABORT                                                                                      \
    "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></"               \
    "AbortIncompleteMultipartUpload>"
#define DAY_MS GW_LIFECYCLE_DAY_MS
#define HOUR_MS (DAY_MS / 24)
#define START_MS (20000 * DAY_MS + HOUR_MS / 2)

enum { PAGE = LIFECYCLE_PAGE_ENTRIES, LARGE = LIFECYCLE_SMALL_ENTRIES + PAGE, DIGITS = 6 };
enum { STEP_MS = 1000, PAGES_PER_SAVE = LIFECYCLE_SAVE_US / 1000 / STEP_MS };

/* The same entries serve as objects, versions and uploads. An entry's version is its index + 1. */
static struct entry {
    char key[DIGITS + 1];
    uint64_t mtime_ms;
    bool is_marker;
    bool is_deleted;
} entries[LARGE];

static struct {
    size_t count;
    size_t deleted;
    bool is_versioned;
    bool ends_at_deletion;
    bool is_busy;    /* asynchronous calls are refused */
    size_t gathered; /* deletions are answered when so many wait; 0: each immediately */
    size_t waiting_count;
    struct {
        catena_callback callback;
        void *context;
        enum catena_status status;
    } waiting[BATCH_WINDOW];
    size_t round_trips;
    size_t reported;
    enum catena_status list_status;
    enum catena_status delete_status;
    struct catena_cluster cluster;
    struct text config;
    uint64_t config_version;
} fake;
static struct lifecycle_context gateway;

/* ---- the client library ---- */

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters): the signatures are the library's */

/* Fills `found` with up to PAGE + 1 indexes. after_version 0: after all entries of the key. */
static size_t find_page(struct slice prefix, struct slice after, uint64_t after_version,
                        size_t *found)
{
    size_t at = 0;
    for (size_t end = fake.count; at < end;) {
        size_t middle = (at + end) / 2;
        int order = slice_compare(slice_of(entries[middle].key, DIGITS), after);
        if (order > 0 || (order == 0 && after_version != 0 && middle >= after_version))
            end = middle;
        else
            at = middle + 1;
    }
    size_t count = 0;
    for (; at < fake.count && count <= PAGE; at++)
        if (!entries[at].is_deleted && slice_starts_with(slice_of(entries[at].key, DIGITS), prefix))
            found[count++] = at;
    return count;
}

enum catena_status catena_list(struct catena_client *client, const char *bucket, const void *prefix,
                               size_t prefix_length, const void *start_after,
                               size_t start_after_length, const char *delimiter, uint32_t limit,
                               struct catena_list *ret_list)
{
    size_t found[PAGE + 1];
    if (fake.list_status != CATENA_OK)
        return fake.list_status;
    size_t count = find_page(slice_of(prefix, prefix_length),
                             slice_of(start_after, start_after_length), 0, found);
    *ret_list = (struct catena_list){.items = gw_zalloc(PAGE * sizeof *ret_list->items),
                                     .truncated = count > PAGE};
    for (size_t i = 0; i < count && i < PAGE; i++)
        ret_list->items[ret_list->count++] =
            (struct catena_list_item){.key = entries[found[i]].key,
                                      .key_length = DIGITS,
                                      .version.lsn = found[i] + 1,
                                      .mtime_ms = entries[found[i]].mtime_ms};
    return CATENA_OK;
}

enum catena_status catena_list_with_meta(struct catena_client *client, const char *bucket,
                                         const void *prefix, size_t prefix_length,
                                         const void *start_after, size_t start_after_length,
                                         const char *delimiter, uint32_t limit,
                                         struct catena_list *ret_list)
{
    return catena_list(client, bucket, prefix, prefix_length, start_after, start_after_length,
                       delimiter, limit, ret_list);
}

enum catena_status catena_versions_list(struct catena_client *client, const char *bucket,
                                        const struct catena_versions_options *options,
                                        struct catena_versions *ret_versions)
{
    size_t found[PAGE + 1];
    size_t count = find_page(slice_of(options->prefix, options->prefix_length),
                             slice_of(options->after_key, options->after_key_length),
                             options->after_place.lsn, found);
    *ret_versions = (struct catena_versions){.items = gw_zalloc(PAGE * sizeof *ret_versions->items),
                                             .truncated = count > PAGE};
    for (size_t i = 0; i < count && i < PAGE; i++) {
        struct entry *entry = &entries[found[i]];
        ret_versions->items[ret_versions->count++] = (struct catena_version_item){
            .key = entry->key,
            .key_length = DIGITS,
            .version.lsn = found[i] + 1,
            .place.lsn = found[i] + 1,
            .mtime_ms = entry->mtime_ms,
            .is_marker = entry->is_marker,
            .is_newest = entry == entries || strcmp(entry[-1].key, entry->key) != 0,
        };
    }
    return CATENA_OK;
}

enum catena_status catena_multipart_list(struct catena_client *client, const char *bucket,
                                         const void *prefix, size_t prefix_length,
                                         const void *after_key, size_t after_key_length,
                                         struct catena_upload_id after_upload,
                                         const char *delimiter, uint32_t limit,
                                         struct catena_upload_list *ret_list)
{
    size_t found[PAGE + 1];
    size_t count = find_page(slice_of(prefix, prefix_length), slice_of(after_key, after_key_length),
                             after_upload.low, found);
    *ret_list = (struct catena_upload_list){.items = gw_zalloc(PAGE * sizeof *ret_list->items),
                                            .truncated = count > PAGE};
    for (size_t i = 0; i < count && i < PAGE; i++)
        ret_list->items[ret_list->count++] =
            (struct catena_upload_item){.key = entries[found[i]].key,
                                        .key_length = DIGITS,
                                        .upload.low = found[i] + 1,
                                        .created_ms = entries[found[i]].mtime_ms};
    return CATENA_OK;
}

void catena_list_release(struct catena_list *list)
{
    free(list->items);
}

void catena_versions_release(struct catena_versions *versions)
{
    free(versions->items);
}

void catena_upload_list_release(struct catena_upload_list *list)
{
    free(list->items);
}

static enum catena_status delete_entry(const void *key, uint64_t version)
{
    struct entry *entry = &entries[version - 1];
    if (entry->is_deleted || memcmp(entry->key, key, DIGITS) != 0)
        ck_abort_msg("a wrong deletion of %s", entry->key);
    entry->is_deleted = fake.delete_status == CATENA_OK;
    fake.deleted += entry->is_deleted;
    gateway.is_ending = fake.ends_at_deletion;
    return fake.delete_status;
}

static enum catena_status delete_version(const void *key, const struct catena_op_options *options)
{
    ck_assert_int_eq(options->condition, CATENA_IF_VERSION);
    ck_assert_uint_eq(options->cause, CATENA_CAUSE_LIFECYCLE);
    return delete_entry(key, options->version.lsn);
}

/* Answers those that wait together, the last one first. */
static enum catena_status answer(enum catena_status status, catena_callback callback, void *context)
{
    fake.waiting[fake.waiting_count].callback = callback;
    fake.waiting[fake.waiting_count].context = context;
    fake.waiting[fake.waiting_count].status = status;
    if (++fake.waiting_count < fake.gathered)
        return CATENA_OK;
    fake.round_trips++;
    while (fake.waiting_count > 0) {
        size_t i = --fake.waiting_count;
        const struct catena_result result = {.status = fake.waiting[i].status};
        fake.waiting[i].callback(fake.waiting[i].context, &result);
    }
    return CATENA_OK;
}

enum catena_status catena_delete_async(struct catena_client *client, const char *bucket,
                                       const void *key, size_t key_length,
                                       const struct catena_op_options *options,
                                       catena_callback callback, void *context)
{
    return fake.is_busy ? CATENA_BUSY : answer(delete_version(key, options), callback, context);
}

enum catena_status catena_multipart_abort_async(struct catena_client *client, const char *bucket,
                                                const void *key, size_t key_length,
                                                struct catena_upload_id upload,
                                                catena_callback callback, void *context)
{
    return fake.is_busy ? CATENA_BUSY : answer(delete_entry(key, upload.low), callback, context);
}

struct catena_version catena_info_id(const struct catena_info *info, bool *ret_is_marker)
{
    *ret_is_marker = false;
    return (struct catena_version){0};
}

void catena_info_release(struct catena_info *info)
{
}

enum catena_status catena_delete(struct catena_client *client, const char *bucket, const void *key,
                                 size_t key_length, const struct catena_op_options *options,
                                 struct catena_info *ret_info)
{
    fake.round_trips++;
    return delete_version(key, options);
}

enum catena_status catena_multipart_abort(struct catena_client *client, const char *bucket,
                                          const void *key, size_t key_length,
                                          struct catena_upload_id upload)
{
    fake.round_trips++;
    return delete_entry(key, upload.low);
}

enum catena_status catena_bucket_versioning_get(struct catena_client *client, const char *bucket,
                                                enum catena_versioning *ret_versioning)
{
    *ret_versioning = fake.is_versioned ? CATENA_VERSIONING_ON : CATENA_VERSIONING_OFF;
    return CATENA_OK;
}

enum catena_status catena_bucket_config_get(struct catena_client *client, const char *bucket,
                                            void **ret_document, size_t *ret_length,
                                            uint64_t *ret_version)
{
    *ret_document =
        memcpy(gw_zalloc(fake.config.length + 1), text_cstr(&fake.config), fake.config.length);
    *ret_length = fake.config.length;
    *ret_version = fake.config_version;
    return CATENA_OK;
}

enum catena_status catena_bucket_config_put(struct catena_client *client, const char *bucket,
                                            const void *document, size_t length, uint64_t version,
                                            uint64_t *ret_version)
{
    text_clear(&fake.config);
    text_append_bytes(&fake.config, slice_of(document, length));
    fake.config_version++;
    if (ret_version != NULL)
        *ret_version = fake.config_version;
    return CATENA_OK;
}

enum catena_status catena_cluster_get(struct catena_client *client,
                                      struct catena_cluster **ret_cluster)
{
    *ret_cluster = &fake.cluster;
    return CATENA_OK;
}

void catena_cluster_free(struct catena_cluster *cluster)
{
}

const char *catena_status_text(enum catena_status status)
{
    return "failed";
}

static void report(struct lifecycle_context *context, const struct lifecycle_deletion *deletion)
{
    fake.reported += deletion->status == CATENA_OK;
}

/* NOLINTEND(misc-unused-parameters) */

/* ---- the gateway ---- */

static void set_section(enum gw_section section, const char *text)
{
    ck_assert_int_eq(
        gw_bucket_config_change(NULL, "b", section, text, text == NULL ? 0 : strlen(text)),
        CATENA_OK);
}

static void set_rules(const char *rules)
{
    char document[1024];
    set_section(GW_SECTION_LIFECYCLE,
                text_format(document, sizeof document,
                            "<LifecycleConfiguration>%s</LifecycleConfiguration>", rules));
}

static void set_up(size_t count, size_t per_key, const char *rules)
{
    text_release(&fake.config);
    memset(&fake, 0, sizeof fake);
    fake.count = count;
    fake.cluster.features = FEATURES_KNOWN;
    gateway = (struct lifecycle_context){
        .day_ms = DAY_MS, .interval_us = HOUR_MS * 1000, .wall_ms = START_MS, .report = report};
    for (size_t i = 0; i < count; i++) {
        entries[i] = (struct entry){.mtime_ms = START_MS};
        (void)text_format(entries[i].key, sizeof entries[i].key, "%06zu", i / per_key);
    }
    set_rules(rules);
}

static void advance(uint64_t ms)
{
    gateway.wall_ms += ms;
    gateway.now_us += ms * 1000;
}

static struct lifecycle_scan *open_scan(void)
{
    struct gw_bucket_config *config = NULL;
    ck_assert_int_eq(gw_bucket_config_fetch(NULL, "b", &config), CATENA_OK);
    struct lifecycle_scan *scan = lifecycle_scan_new(&gateway, "b", config);
    gw_bucket_config_drop(config);
    return scan;
}

/* Returns how many entries were listed, as do the next three. */
static uint64_t run(struct lifecycle_scan *scan, unsigned steps)
{
    uint64_t before = gateway.listed;
    for (unsigned i = 0; i < steps && lifecycle_scan_due_us(scan) != UINT64_MAX; i++) {
        if (lifecycle_scan_due_us(scan) <= gateway.now_us)
            lifecycle_scan_step(scan);
        advance(STEP_MS);
    }
    return gateway.listed - before;
}

static uint64_t finish(struct lifecycle_scan *scan)
{
    uint64_t listed = run(scan, 5000);
    ck_assert_uint_eq(lifecycle_scan_due_us(scan), UINT64_MAX);
    lifecycle_scan_free(scan);
    return listed;
}

static uint64_t pass(void)
{
    return finish(open_scan());
}

static uint64_t hourly_passes(unsigned hours)
{
    uint64_t listed = 0;
    for (unsigned i = 0; i < hours; i++) {
        uint64_t next_ms = gateway.wall_ms + HOUR_MS;
        listed += pass();
        advance(next_ms - gateway.wall_ms);
    }
    return listed;
}

static void shut_down(struct lifecycle_scan *scan)
{
    ck_assert(lifecycle_scan_hand_over(scan));
    lifecycle_scan_free(scan);
}

/* ---- what is listed, and when ---- */

START_TEST(only_the_prefixes_of_an_action_are_listed)
{
    set_up(LARGE, 1,
           RULE(PREFIX("1000"), DAYS(1)) RULE(PREFIX("00005"), DAYS(1))
               RULE(PREFIX("0000"), DAYS(9)) RULE(PREFIX("050000"), DAYS(1)) RULE("", MARKERS));
    advance(2 * DAY_MS);
    ck_assert_uint_eq(pass(), 100 + 100 + 1);
    ck_assert_uint_eq(fake.deleted, 100 + 10 + 1);
}
END_TEST

START_TEST(a_small_bucket_is_scanned_in_every_pass_and_stores_nothing)
{
    set_up(2500, 1, RULE("", DAYS(30)));
    ck_assert_uint_eq(hourly_passes(2), 5000);
    ck_assert_uint_eq(fake.config_version, 1);
}
END_TEST

START_TEST(a_large_bucket_rests_until_its_oldest_object_is_due)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    entries[777].mtime_ms -= 28 * DAY_MS;
    ck_assert_uint_eq(hourly_passes(3 * 24), LARGE);
    ck_assert_uint_eq(fake.deleted, 0);
    ck_assert_uint_eq(hourly_passes(1), LARGE);
    ck_assert(entries[777].is_deleted);
    ck_assert_uint_eq(hourly_passes(LIFECYCLE_REST_DAYS_MAX * 24 - 1), 0);
    ck_assert_uint_eq(hourly_passes(1), LARGE - 1);
}
END_TEST

START_TEST(an_object_written_after_a_scan_expires_on_time)
{
    set_up(LARGE, 1, RULE("", DAYS(30)) RULE(PREFIX("000005"), DAYS(2)));
    entries[5].is_deleted = true;
    hourly_passes(1);
    entries[5].is_deleted = false;
    hourly_passes(3 * 24);
    ck_assert(entries[5].is_deleted);
}
END_TEST

START_TEST(tags_versions_and_failed_deletions_need_a_scan_a_day)
{
    set_up(LARGE, 1, RULE("<Tag><Key>a</Key><Value>b</Value></Tag>", DAYS(30)));
    ck_assert_uint_eq(hourly_passes(48), 2ULL * LARGE);
    set_up(LARGE, 1, RULE("", DAYS(30)));
    fake.is_versioned = true;
    ck_assert_uint_eq(hourly_passes(48) / LARGE, 4); /* objects and versions */
    set_up(LARGE, 1, RULE("", DAYS(30)));
    entries[0].mtime_ms = 0;
    fake.delete_status = CATENA_TIMEOUT;
    ck_assert_uint_eq(hourly_passes(48), 2ULL * LARGE);
}
END_TEST

START_TEST(new_rules_a_wrong_clock_or_unreadable_progress_end_the_rest)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    ck_assert_uint_eq(hourly_passes(2), LARGE);
    set_rules(RULE("", DAYS(29)));
    ck_assert_uint_eq(hourly_passes(2), LARGE);
    gateway.wall_ms -= 100 * DAY_MS;
    ck_assert_uint_eq(hourly_passes(2), LARGE);
    set_section(GW_SECTION_LIFECYCLE_SCAN, "\1\3");
    ck_assert_uint_eq(hourly_passes(2), LARGE);
}
END_TEST

START_TEST(nothing_is_stored_below_the_feature_level)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    fake.cluster.features = FEATURES_LIFECYCLE_SCANS - 1;
    ck_assert_uint_eq(hourly_passes(2), 2ULL * LARGE);
    ck_assert_uint_eq(fake.config_version, 1);
}
END_TEST

/* ---- cost ---- */

/* Objects, noncurrent versions, delete markers and uploads: `due` of each. */
static void expect_round_trips(size_t due, bool is_busy, size_t round_trips)
{
    static const char *const rules[] = {RULE("", DAYS(1)), RULE("", KEEP_TWO), RULE("", MARKERS),
                                        RULE("", ABORT)};
    for (size_t kind = 0; kind < 4; kind++) {
        size_t count = kind == 1 ? due + 3 : due;
        set_up(count, kind == 1 ? count : 1, rules[kind]);
        fake.is_versioned = kind == 1 || kind == 2;
        fake.is_busy = is_busy;
        fake.gathered = BATCH_WINDOW;
        for (size_t i = 0; i < count; i++)
            entries[i].is_marker = kind == 2;
        advance(2 * DAY_MS);
        pass();
        ck_assert_uint_eq(fake.deleted, due);
        ck_assert_uint_eq(fake.reported, due);
        ck_assert_uint_eq(fake.round_trips, round_trips);
    }
}

START_TEST(deletions_share_round_trips)
{
    expect_round_trips(BATCH_WINDOW, false, 1);
    expect_round_trips(10UL * BATCH_WINDOW, false, 10);
}
END_TEST

START_TEST(a_full_library_slows_deletions_and_loses_none)
{
    expect_round_trips(100, true, 100);
}
END_TEST

/* ---- interruptions ---- */

START_TEST(a_scan_resumes_after_a_shutdown_and_after_a_crash)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    for (size_t i = 0; i < LARGE; i += PAGE)
        entries[i].mtime_ms = 0;
    struct lifecycle_scan *scan = open_scan();
    run(scan, 25);
    shut_down(scan);
    scan = open_scan();
    ck_assert_uint_eq(run(scan, 25), 25ULL * PAGE);
    lifecycle_scan_free(scan);
    ck_assert_uint_le(pass(), LARGE - (50 - PAGES_PER_SAVE) * PAGE);
    ck_assert_uint_eq(fake.deleted, LARGE / PAGE);
}
END_TEST

START_TEST(of_two_gateways_one_scans)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    struct lifecycle_scan *scans[] = {open_scan(), open_scan()};
    for (unsigned i = 0; i < 400; i++)
        run(scans[i % 2], 1);
    ck_assert_uint_eq(finish(scans[0]) + finish(scans[1]), 0);
    ck_assert_uint_ge(gateway.listed, LARGE);
    ck_assert_uint_le(gateway.listed, LARGE + PAGES_PER_SAVE * PAGE);
}
END_TEST

START_TEST(a_rule_that_is_deleted_stops_deleting)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    entries[LARGE - 1].mtime_ms = 0;
    struct lifecycle_scan *scan = open_scan();
    run(scan, 25);
    set_section(GW_SECTION_LIFECYCLE, NULL);
    ck_assert_uint_eq(finish(scan), 0);
    ck_assert_uint_eq(fake.deleted, 0);
    ck_assert_uint_eq(fake.config.length, 1); /* no section is left */
}
END_TEST

START_TEST(rules_that_change_during_a_scan_reach_all_keys)
{
    set_up(LARGE, 1, RULE("", DAYS(30)));
    entries[0].mtime_ms = entries[LARGE - 1].mtime_ms = START_MS - 15 * DAY_MS;
    struct lifecycle_scan *scan = open_scan();
    run(scan, 25);
    set_rules(RULE("", DAYS(10)));
    ck_assert_uint_eq(finish(scan), LARGE - 25 * PAGE);
    ck_assert_uint_eq(fake.deleted, 1);
    pass();
    ck_assert_uint_eq(fake.deleted, 2);
}
END_TEST

START_TEST(a_failed_listing_is_retried_in_place_but_not_for_ever)
{
    set_up(5000, 1, RULE("", DAYS(30) ABORT));
    struct lifecycle_scan *scan = open_scan();
    run(scan, 2);
    fake.list_status = CATENA_TIMEOUT;
    ck_assert_uint_eq(run(scan, 100), 0);
    ck_assert_uint_eq(gateway.failures, 10);
    fake.list_status = CATENA_OK;
    ck_assert_uint_eq(finish(scan), 3000 + 5000);
    fake.list_status = CATENA_CORRUPT;
    ck_assert_uint_eq(pass(), 5000); /* the uploads */
}
END_TEST

START_TEST(the_newest_versions_are_kept_wherever_a_page_ends)
{
    static const size_t versions[] = {1, 3, 7, PAGE - 1, PAGE, PAGE + 1, 2500};
    for (size_t k = 0; k < sizeof versions / sizeof versions[0]; k++) {
        set_up(5000, versions[k], RULE("", KEEP_TWO));
        fake.is_versioned = true;
        advance(2 * DAY_MS);
        ck_assert_uint_le(pass(), 2 * fake.count);
        for (size_t i = 0; i < fake.count; i++)
            if (entries[i].is_deleted != (i % versions[k] > 2))
                ck_abort_msg("entry %zu with %zu versions for each key", i, versions[k]);
    }
}
END_TEST

START_TEST(a_shutdown_removes_no_marker_that_hides_a_version)
{
    set_up(3, 1, RULE("", MARKERS));
    fake.is_versioned = fake.ends_at_deletion = true;
    entries[2] = entries[1];
    entries[0].is_marker = entries[1].is_marker = true;
    struct lifecycle_scan *scan = open_scan();
    run(scan, 1);
    shut_down(scan);
    ck_assert(entries[0].is_deleted && !entries[1].is_deleted);
}
END_TEST

START_TEST(a_scan_resumes_among_the_uploads_of_one_key)
{
    set_up(2500, 2500, RULE("", ABORT));
    entries[PAGE].mtime_ms = 0;
    struct lifecycle_scan *scan = open_scan();
    run(scan, 1);
    shut_down(scan);
    ck_assert_uint_eq(pass(), 2500 - PAGE);
    ck_assert(entries[PAGE].is_deleted);
}
END_TEST

SUITE_MAIN("gw_lifecycle_scan", only_the_prefixes_of_an_action_are_listed,
           a_small_bucket_is_scanned_in_every_pass_and_stores_nothing,
           a_large_bucket_rests_until_its_oldest_object_is_due,
           an_object_written_after_a_scan_expires_on_time,
           tags_versions_and_failed_deletions_need_a_scan_a_day,
           new_rules_a_wrong_clock_or_unreadable_progress_end_the_rest,
           nothing_is_stored_below_the_feature_level, deletions_share_round_trips,
           a_full_library_slows_deletions_and_loses_none,
           a_scan_resumes_after_a_shutdown_and_after_a_crash, of_two_gateways_one_scans,
           a_rule_that_is_deleted_stops_deleting, rules_that_change_during_a_scan_reach_all_keys,
           a_failed_listing_is_retried_in_place_but_not_for_ever,
           the_newest_versions_are_kept_wherever_a_page_ends,
           a_shutdown_removes_no_marker_that_hides_a_version,
           a_scan_resumes_among_the_uploads_of_one_key)
