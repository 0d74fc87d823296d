/* Slow is not dead: uploads fill the servers' links, and no chain may change because of it. */
#include <pthread.h>

#include "base/system/clock.h"
#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/rig/probe.h"

enum {
    RATE_MBIT = 40,
    UPLOADERS = 10,
    OBJECT_BYTES = 4 << 20,
    FULL_US = 12000000,
    AFTERMATH_US = 2000000, /* a suspicion that arose under the load has its effect by then */
    UPLOAD_TIMEOUT_MS = 60000,
    REST_LIMIT_US = 60000000,
};

static const char bucket[] = "chaos-links";

struct uploader {
    pthread_t thread;
    const struct catena_options *options;
    struct probe probe;
    uint64_t until_us;
    uint32_t stored;
    char error[256]; /* of its last call */
    bool is_started;
};

/* It makes at least one put, however long the full links delay its connection. */
static void *upload(void *context)
{
    struct uploader *uploader = context;
    struct catena_client *client = NULL;
    enum catena_status status = catena_open(uploader->options, &client);
    for (bool goes_on = status == CATENA_OK; goes_on;) {
        status = probe_try_put(client, &uploader->probe);
        uploader->stored += status == CATENA_OK;
        goes_on = clock_monotonic_us() < uploader->until_us &&
                  (status == CATENA_OK || probe_is_transient(status));
    }
    (void)text_format(uploader->error, sizeof uploader->error, "%s", catena_error_text());
    catena_close(client);
    return NULL;
}

static void limit_servers(struct rig *rig, uint32_t mbit)
{
    for (uint32_t i = 0; i < rig->servers && !rig->is_broken; i++)
        rig_require(rig, network_limit(&rig->network, i, mbit, &rig->why));
}

/* Returns how many puts were acknowledged. The links stay limited until the last one has ended. */
static uint32_t fill_links(struct rig *rig, struct uploader *uploaders)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    uint32_t stored = 0;
    options.masters = rig->masters;
    options.timeout_ms = UPLOAD_TIMEOUT_MS;
    limit_servers(rig, RATE_MBIT);
    uint64_t until_us = clock_monotonic_us() + FULL_US;
    for (struct uploader *next = uploaders; next < uploaders + UPLOADERS; next++) {
        *next = (struct uploader){.options = &options,
                                  .probe = probe_new(bucket, "large", OBJECT_BYTES),
                                  .until_us = until_us};
        next->is_started = pthread_create(&next->thread, NULL, upload, next) == 0;
    }
    (void)rig_wait(rig, FULL_US);
    for (struct uploader *next = uploaders; next < uploaders + UPLOADERS; next++) {
        if (next->is_started)
            (void)pthread_join(next->thread, NULL);
        stored += next->stored;
    }
    limit_servers(rig, 0);
    return stored;
}

static void allow_rebalancing(struct rig *rig, bool is_allowed)
{
    (void)catena_admin_set(rig->client, "rebalance", is_allowed);
    (void)catena_admin_set(rig->client, "rebalance-roles", is_allowed);
}

/* Every eviction and every resync begins an epoch, however briefly it lasts. */
static bool count_epochs(struct rig *rig, void *ret_epochs)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    uint64_t epochs = 0;
    for (size_t i = 0; cluster != NULL && i < cluster->chain_count; i++)
        epochs += cluster->chains[i].epoch;
    *(uint64_t *)ret_epochs = epochs;
    return epochs != 0;
}

static bool is_at_rest(struct rig *rig, void *ret_epochs)
{
    struct text why;
    text_init(&why);
    const struct catena_cluster *cluster = rig_ask(rig);
    bool is_resting = cluster != NULL && !cluster->moves.is_on && cluster->moves.under_way == 0 &&
                      rig_is_split_done(rig, NULL) && rig_is_whole(rig, &why);
    text_release(&why);
    return is_resting && count_epochs(rig, ret_epochs);
}

static void judge(struct rig *rig, const struct uploader *uploaders, uint64_t epochs_before)
{
    uint64_t epochs = 0;
    if (!rig_wait(rig, AFTERMATH_US) || !rig_until(rig, REST_LIMIT_US, count_epochs, &epochs))
        return;
    (void)rig_expect(rig, PROMISE_LOAD, epochs == epochs_before,
                     "chains were reconfigured %llu times, although links were only full",
                     (unsigned long long)(epochs - epochs_before));
    for (uint32_t i = 0; i < UPLOADERS; i++)
        (void)rig_expect(rig, PROMISE_ANSWERED, uploaders[i].stored > 0,
                         "a client stored no object through the full links: %s",
                         uploaders[i].error);
}

static bool prepare(struct rig *rig)
{
    struct text why;
    text_init(&why);
    bool can_limit = network_limit(&rig->network, 0, RATE_MBIT, &why) &&
                     network_limit(&rig->network, 0, 0, &why);
    if (!can_limit)
        rig_decline(rig, "needs the kernel's sch_tbf: %s", text_cstr(&why));
    text_release(&why);
    return can_limit && (probe_make_bucket(rig, bucket) || probe_decline(rig));
}

static void run(struct rig *rig)
{
    struct uploader uploaders[UPLOADERS];
    uint64_t epochs = 0;
    bool is_alone = !rig->is_pair; /* another fault may well cost replicas */
    if (is_alone)
        allow_rebalancing(rig, false);
    if (is_alone && !rig_until(rig, REST_LIMIT_US, is_at_rest, &epochs)) {
        rig_decline(rig, "the chains did not come to rest");
    } else {
        uint64_t began_us = clock_monotonic_us();
        uint64_t stored = fill_links(rig, uploaders);
        uint64_t mbit = stored * OBJECT_BYTES * 8 / (clock_monotonic_us() - began_us);
        rig_say(rig, "%llu puts, %llu Mbit/s", (unsigned long long)stored,
                (unsigned long long)mbit);
        if (mbit > (uint64_t)RATE_MBIT * rig_node_count(rig))
            rig_give_up(rig, "the links carried more than their limit, so they were never full");
        if (is_alone)
            judge(rig, uploaders, epochs);
    }
    if (is_alone)
        allow_rebalancing(rig, true);
}

static void check(struct rig *rig)
{
    (void)probe_empty_bucket(rig, bucket);
}

const struct nemesis nemesis_full_links = {
    .name = "full-links",
    .harm = "ten clients upload 4 MiB objects for twelve seconds, through links of 40 Mbit/s",
    .survival = "everything is slow, but no replica is evicted and no resync starts",
    .read_ms = 10000,
    .write_ms = 10000,
    .whole_ms = 20000,
    .lasts_ms = 20000,
    .needs = NEEDS_NAMESPACES | NEEDS_CURRENT | NEEDS_PEACE,
    .prepare = prepare,
    .run = run,
    .check = check,
};
