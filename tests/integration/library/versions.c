/* Versions: protected ones, and many writers of one key. */
#include "tests/integration/library/harness.h"

#define YEAR_2100_MS UINT64_C(4102444800000)
#define DAY_MS UINT64_C(86400000)

static void switch_on(struct scene *scene, enum catena_retention mode, uint32_t days)
{
    struct catena_object_lock lock = {.is_on = true, .mode = mode, .days = days};
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    OK(catena_bucket_object_lock_set(scene->client, scene->bucket, &lock));
}

/* Returns options that name the new version. */
static struct catena_op_options put_version(struct scene *scene, size_t size,
                                            const struct catena_protection *protection)
{
    static const char value[100000];
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info;
    options.protection = protection;
    OK(catena_put(AT(scene, "k"), value, size, &options, &info));
    options.protection = NULL;
    options.id = catena_info_id(&info, NULL);
    catena_info_release(&info);
    return options;
}

static struct catena_protection protection_of(struct scene *scene,
                                              const struct catena_op_options *version)
{
    struct catena_info info, copy;
    OK(catena_stat(AT(scene, "k"), version, &info));
    catena_info_copy(&info, &copy);
    catena_info_release(&info);
    struct catena_protection protection = catena_info_protection(&copy);
    catena_info_release(&copy);
    return protection;
}

static void object_lock_needs_versions_for_good(struct scene *scene)
{
    struct catena_object_lock lock = {.is_on = true};
    OK(catena_put(AT(scene, "k"), "x", 1, NULL, NULL));
    FAILS(CATENA_INVALID, "object lock", catena_legal_hold_set(AT(scene, "k"), true, NULL, NULL));
    FAILS(CATENA_CONDITION_FAILED, "version",
          catena_bucket_object_lock_set(scene->client, scene->bucket, &lock));
    lock.days = 1;
    FAILS(CATENA_INVALID, "a mode",
          catena_bucket_object_lock_set(scene->client, scene->bucket, &lock));
    switch_on(scene, CATENA_RETENTION_GOVERNANCE, 2);
    OK(catena_bucket_object_lock_get(scene->client, scene->bucket, &lock));
    CHECK(lock.is_on && lock.mode == CATENA_RETENTION_GOVERNANCE && lock.days == 2);
    FAILS(CATENA_CONDITION_FAILED, "lock",
          catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_SUSPENDED));
    OK(catena_legal_hold_set(AT(scene, "k"), true, NULL, NULL)); /* of the null version */
    CHECK(protection_of(scene, NULL).legal_hold);
}

static uint64_t committed_time_ms(struct scene *scene)
{
    struct catena_cluster *map;
    OK(catena_cluster_get(scene->client, &map));
    uint64_t time_ms = map->time_ms;
    catena_cluster_free(map);
    return time_ms;
}

static void governance_yields_to_a_bypass_and_a_hold_does_not(struct scene *scene)
{
    uint64_t time_ms;
    switch_on(scene, CATENA_RETENTION_GOVERNANCE, 2);
    EVENTUALLY((time_ms = committed_time_ms(scene)) != 0);
    struct catena_op_options version = put_version(scene, 1, NULL);
    OK(catena_legal_hold_set(AT(scene, "k"), true, &version, NULL));
    struct catena_protection protection = protection_of(scene, &version);
    CHECK(protection.mode == CATENA_RETENTION_GOVERNANCE && protection.legal_hold);
    CHECK(protection.until_ms > time_ms + DAY_MS && protection.until_ms < time_ms + 3 * DAY_MS);
    version.bypass_governance = true;
    FAILS(CATENA_PROTECTED, "legal hold", catena_delete(AT(scene, "k"), &version, NULL));
    version.bypass_governance = false;
    OK(catena_legal_hold_set(AT(scene, "k"), false, &version, NULL));
    FAILS(CATENA_PROTECTED, "governance", catena_delete(AT(scene, "k"), &version, NULL));
    FAILS(CATENA_PROTECTED, "bypass",
          catena_retention_set(AT(scene, "k"), CATENA_RETENTION_NONE, 0, &version, NULL));
    version.bypass_governance = true;
    OK(catena_retention_set(AT(scene, "k"), protection.mode, time_ms + DAY_MS, &version, NULL));
    OK(catena_delete(AT(scene, "k"), &version, NULL));
    OK(catena_bucket_delete(scene->client, scene->bucket));
}

static void compliance_is_only_extended(struct scene *scene)
{
    const enum catena_retention mode = CATENA_RETENTION_COMPLIANCE;
    switch_on(scene, CATENA_RETENTION_NONE, 0);
    struct catena_op_options version = put_version(
        scene, 100000, &(struct catena_protection){.mode = mode, .until_ms = YEAR_2100_MS});
    OK(catena_delete(AT(scene, "k"), NULL, NULL));
    version.bypass_governance = true;
    FAILS(CATENA_PROTECTED, "compliance mode until 2100-01-01T00:00:00Z",
          catena_delete(AT(scene, "k"), &version, NULL));
    FAILS(CATENA_PROTECTED, "",
          catena_retention_set(AT(scene, "k"), mode, YEAR_2100_MS - 1, &version, NULL));
    FAILS(CATENA_INVALID, "", catena_retention_set(AT(scene, "k"), mode, 1000, &version, NULL));
    FAILS(CATENA_INVALID, "a date", catena_retention_set(AT(scene, "k"), mode, 0, &version, NULL));
    OK(catena_retention_set(AT(scene, "k"), mode, YEAR_2100_MS + 1, &version, NULL));
    CHECK(protection_of(scene, &version).until_ms == YEAR_2100_MS + 1);
    FAILS(CATENA_BUCKET_NOT_EMPTY, "", catena_bucket_delete(scene->client, scene->bucket));
}

/* ---- writers and deleters of one key ---- */

struct made {
    struct catena_version id;
    uint64_t began_us;
    uint64_t ended_us;
    uint32_t value;
    bool is_marker;
    bool is_removed;
};

struct ledger {
    struct made made[WORKERS_MAX * ROUNDS_MAX];
    atomic_uint count;
};

/* A third of the steps put a delete marker; each fifth removes again what it has made. */
static void write_or_delete(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    struct ledger *ledger = context;
    struct catena_info info;
    struct made made = {.began_us = now_us(), .value = ledger->count++};
    if ((worker + round) % 3 == 0)
        OK(catena_delete(AT(scene, "k"), NULL, &info));
    else
        OK(catena_put(AT(scene, "k"), &made.value, sizeof made.value, NULL, &info));
    made.ended_us = now_us();
    made.id = catena_info_id(&info, &made.is_marker);
    catena_info_release(&info);
    made.is_removed = (worker + round) % 5 == 0;
    if (made.is_removed) {
        struct catena_op_options version = CATENA_OP_OPTIONS_INIT;
        version.id = made.id;
        OK(catena_delete(AT(scene, "k"), &version, NULL));
    }
    ledger->made[made.value] = made;
}

static int compare_ids(const void *a, const void *b)
{
    return version_compare(((const struct made *)a)->id, ((const struct made *)b)->id);
}

static void expect_value(struct scene *scene, const struct made *made)
{
    struct catena_op_options version = CATENA_OP_OPTIONS_INIT;
    version.id = made->id;
    void *value;
    size_t length;
    OK(catena_get(AT(scene, "k"), &version, &value, &length, NULL));
    CHECK(length == sizeof made->value && memcmp(value, &made->value, length) == 0);
    free(value);
}

static void expect_listed(struct scene *scene, const struct ledger *ledger)
{
    struct catena_versions_options options = CATENA_VERSIONS_OPTIONS_INIT;
    options.limit = 2 * ledger->count;
    struct catena_versions versions;
    OK(catena_versions_list(scene->client, scene->bucket, &options, &versions));
    size_t left = versions.count; /* the newest comes first */
    for (const struct made *made = ledger->made; made < ledger->made + ledger->count; made++) {
        if (made->is_removed)
            continue;
        CHECK(left > 0);
        const struct catena_version_item *item = &versions.items[--left];
        CHECK(version_compare(item->id, made->id) == 0 && item->is_marker == made->is_marker);
        CHECK(item->is_newest == (left == 0));
        if (!made->is_marker)
            expect_value(scene, made);
    }
    CHECK(left == 0);
    catena_versions_release(&versions);
}

static void expect_told(struct catena_watch *watch, const struct ledger *ledger)
{
    const struct catena_change *changes;
    size_t count, told = 0;
    do {
        OK(catena_watch_next(watch, 0, &changes, &count));
        for (size_t i = 0; i < count; i++)
            if (changes[i].kind != CATENA_CHANGE_REMOVED)
                CHECK(told < ledger->count &&
                      version_compare(changes[i].id, ledger->made[told++].id) == 0);
    } while (count > 0);
    CHECK(told == ledger->count);
}

/* One order: that of the ids, of real time, of the listing and of the history. */
static void every_acknowledged_version_is_there_once_in_one_order(struct scene *scene)
{
    static struct ledger ledger;
    struct catena_watch *watch;
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    OK(catena_watch_open(AT(scene, ""), NULL, &watch));
    struct race race = {
        .workers = 32, .step = write_or_delete, .context = &ledger, .key = "k", .role = "head"};
    (void)race_run(scene, &race);
    qsort(ledger.made, ledger.count, sizeof *ledger.made, compare_ids);
    uint64_t began_us = 0;
    for (const struct made *made = ledger.made; made < ledger.made + ledger.count; made++) {
        CHECK(made == ledger.made || compare_ids(made - 1, made) < 0);
        CHECK(made->ended_us >= began_us);
        began_us = made->began_us > began_us ? made->began_us : began_us;
    }
    expect_listed(scene, &ledger);
    expect_told(watch, &ledger);
    catena_watch_close(watch);
}

const struct test_case version_cases[] = {
    CASE(object_lock_needs_versions_for_good),
    CASE(governance_yields_to_a_bypass_and_a_hold_does_not),
    CASE(compliance_is_only_extended),
    CASE_WITH_FAILURES(every_acknowledged_version_is_there_once_in_one_order),
    {0},
};
