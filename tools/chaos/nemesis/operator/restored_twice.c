#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/rig/probe.h"

/* After each restore new clients write into a new bucket. Masters that issue an id of a session or
 * of a bucket twice would mix the second ones up with the first. */
enum { RESTORES = 2, CLIENTS = 4, PUTS = RIG_CHAINS, BYTES = 100 };

static char backup[HOST_PATH_BYTES + 16];
static char buckets[RESTORES][32];
static struct probe written[RESTORES * CLIENTS * PUTS];
static size_t written_count;

static bool prepare(struct rig *rig)
{
    static uint32_t turns;
    turns++;
    written_count = 0;
    for (size_t i = 0; i < RESTORES; i++)
        (void)text_format(buckets[i], sizeof buckets[i], "chaos-restored-%u-%zu", turns, i + 1);
    rig_announce_restore(rig);
    if (rig_back_up(rig, text_format(backup, sizeof backup, "%s/backup-twice", rig->dir)))
        return true;
    rig_announce_restore(rig);
    return probe_decline(rig);
}

static void write_as_new_client(struct rig *rig, const char *bucket)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_client *client = NULL;
    options.masters = rig->masters;
    options.timeout_ms = 10000;
    bool goes_on = catena_open(&options, &client) == CATENA_OK;
    for (size_t i = 0; goes_on && i < PUTS; i++) {
        written[written_count] = probe_new(bucket, "restored", BYTES);
        goes_on = probe_try_put(client, &written[written_count]) == CATENA_OK;
        written_count += goes_on;
    }
    catena_close(client);
}

static void run(struct rig *rig)
{
    rig_say(rig, "all masters");
    for (size_t i = 0; i < RESTORES; i++) {
        rig_defer_beside(rig, i + 1 < RESTORES);
        rig_restore_masters(rig, backup);
        bool has_bucket = probe_make_bucket(rig, buckets[i]);
        (void)rig_expect(rig, PROMISE_RESTORED, has_bucket,
                         "no bucket can be created after a restore: %s", catena_error_text());
        for (size_t c = 0; has_bucket && c < CLIENTS; c++)
            write_as_new_client(rig, buckets[i]);
    }
    rig_announce_restore(rig);
}

static void check(struct rig *rig)
{
    for (size_t i = 0; i < written_count; i++) {
        struct probe elsewhere = written[i];
        elsewhere.bucket = buckets[written[i].bucket == buckets[0]];
        enum catena_status status = probe_get(rig, &written[i]);
        if (!rig_expect(rig, PROMISE_RESTORED, status == CATENA_OK,
                        "%s/%s was acknowledged after a restore, and reading it gives %s",
                        written[i].bucket, written[i].key, catena_status_name(status)) ||
            !rig_expect(rig, PROMISE_RESTORED, probe_get(rig, &elsewhere) != CATENA_OK,
                        "%s/%s is also in %s", written[i].bucket, written[i].key, elsewhere.bucket))
            return;
    }
}

const struct nemesis nemesis_restored_twice = {
    .name = "restored-twice",
    .harm = "all masters lose their disks twice, and both times are restored from the same backup",
    .survival = "no id is issued twice: what new clients write into new buckets is there",
    .read_ms = 30000,
    .write_ms = 30000,
    .whole_ms = 20000,
    .lasts_ms = 24000,
    .needs = NEEDS_PEACE | NEEDS_CURRENT | NEEDS_EVENT,
    .prepare = prepare,
    .run = run,
    .check = check,
};
