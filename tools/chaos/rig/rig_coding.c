#include "tools/chaos/rig/rig_coding.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "base/text.h"

enum { MIN_BYTES = 65537, IDLE_US = 8000000 /* longer than the nodes' --purge-grace */ };

struct order {
    const char *bucket;
    struct catena_coding_policy policy;
};

static bool is_accepted(struct rig *rig, void *context)
{
    const struct order *order = context;
    if (order->bucket != NULL)
        return catena_bucket_coding_set(rig->client, order->bucket, &order->policy, NULL) ==
               CATENA_OK;
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    enum catena_status status = catena_bucket_list(rig->client, &buckets, &count);
    for (size_t i = 0; status == CATENA_OK && i < count; i++)
        status = catena_bucket_coding_set(rig->client, buckets[i].name, &order->policy, NULL);
    free(buckets);
    return status == CATENA_OK;
}

bool rig_try_coding(struct rig *rig, const char *bucket, struct catena_shape shape,
                    uint32_t after_s)
{
    return is_accepted(rig, &(struct order){bucket, {shape, after_s, MIN_BYTES}});
}

bool rig_set_coding(struct rig *rig, const char *bucket, struct catena_shape shape,
                    uint32_t after_s)
{
    struct order order = {bucket, {shape, after_s, MIN_BYTES}};
    bool is_set = rig_until(rig, RIG_CODING_LIMIT_US, is_accepted, &order);
    return rig_expect(rig, PROMISE_ORDERS, is_set, "the coding of %s was not set to %u+%u: %s",
                      bucket == NULL ? "all buckets" : bucket, shape.k, shape.m,
                      catena_error_text());
}

struct observation {
    uint64_t bytes;    /* of coded objects and of the holders' fragments */
    uint64_t since_us; /* since when there has been no work, and no change of `bytes` */
};

/* Returns whether the cluster reports that it has no work. */
static bool observe(struct rig *rig, struct observation *seen)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    const struct catena_coding *coding = cluster == NULL ? NULL : cluster->coding;
    bool is_done = cluster != NULL;
    uint64_t bytes = 0;
    if (coding != NULL) {
        is_done = coding->is_known && coding->usage.backlog_bytes == 0 &&
                  coding->slots_rebuilding == 0 && coding->groups_degraded == 0;
        bytes = coding->usage.coded_bytes;
        for (size_t i = 0; i < coding->group_count; i++)
            bytes += coding->groups[i].bytes;
    }
    if (!is_done || bytes != seen->bytes)
        *seen = (struct observation){bytes, clock_monotonic_us()};
    return is_done;
}

static bool is_idle(struct rig *rig, void *context)
{
    struct observation *seen = context;
    return observe(rig, seen) && clock_monotonic_us() > seen->since_us + IDLE_US;
}

/* Holders report such fragments only after they have asked the head, so the list can still grow. */
static void discard_lost_fragments(struct rig *rig)
{
    struct catena_lost_fragments *lost = NULL;
    size_t count = 0;
    char note[80];
    if (catena_admin_lost_fragments_list(rig->client, &lost, &count) != CATENA_OK)
        return;
    for (size_t i = 0; i < count; i++) {
        if (!lost[i].is_discarded &&
            catena_admin_lost_fragments_discard(rig->client, &lost[i]) == CATENA_OK)
            history_write_notes(
                &rig->history,
                text_format(note, sizeof note,
                            "coding: the lost fragments of chain %u were discarded\n",
                            lost[i].chain));
    }
    free(lost);
}

static bool is_idle_and_empty(struct rig *rig, void *context)
{
    struct observation *seen = context;
    if (rig->has_restarted_chain)
        discard_lost_fragments(rig);
    return is_idle(rig, seen) && seen->bytes == 0;
}

bool rig_await_coding_idle(struct rig *rig)
{
    struct observation seen = {.since_us = clock_monotonic_us()};
    return rig_expect(rig, PROMISE_CODED, rig_until(rig, RIG_CODING_LIMIT_US, is_idle, &seen),
                      "coding or a rebuild goes on two minutes after the clients have ended");
}

bool rig_end_coding(struct rig *rig)
{
    (void)catena_admin_set(rig->client, "delete-after", 0); /* for former holders */
    if (!rig_set_coding(rig, NULL, RIG_SHAPE_OFF, 0))
        return false;
    struct observation seen = {.since_us = clock_monotonic_us()};
    return rig_expect(rig, PROMISE_FRAGMENTS,
                      rig_until(rig, RIG_CODING_LIMIT_US, is_idle_and_empty, &seen),
                      "fragments are left two minutes after coding was switched off");
}
