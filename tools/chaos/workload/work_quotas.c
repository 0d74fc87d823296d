/* Each client fills a bucket of its own up to its quota of objects, keeps trying for a while, and
 * empties it again. A quota may be overrun for a moment (docs/reference/limits.md), so puts are
 * judged only after the bucket has been full, or nearly empty, for some time. */
#include <string.h>

#include "base/features.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/load.h"
#include "tools/shared/cluster_view.h"

enum {
    OBJECTS = 12,
    REST_US = 100000,
    FULL_SETTLED_US = 4000000,
    FULL_US = 30000000,
    REFUSED_LIMIT_US = 60000000,
};

static const char note[] = "quota-1";

/* Of the only worker. */
static char bucket[32];
static struct own {
    bool is_filling;     /* false: the bucket is being emptied */
    uint32_t stored;     /* acknowledged puts */
    uint32_t unknown;    /* puts without an answer */
    uint64_t full_us;    /* since when `stored` is at the quota; 0: it is not */
    uint64_t refused_us; /* since when every put was refused although there is room; 0: not so */
    uint64_t term;       /* of the leading master; 0: none was seen */
    uint64_t led_us;     /* since when the bucket has been full under that leader */
} own;

static enum catena_status prepare(struct load *load)
{
    (void)text_format(bucket, sizeof bucket, "chaos-quota-%u", load->crew.number);
    enum catena_status status = load_make_bucket(load, bucket);
    return status == CATENA_OK ? catena_quota_set(load->client, false, bucket, 0, OBJECTS) : status;
}

static void empty(struct worker *worker)
{
    struct catena_client *client = worker->load->client;
    struct catena_list list = {0};
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status = catena_list(client, bucket, "", 0, "", 0, "", 0, &list);
    for (size_t i = 0; (status == CATENA_OK || status == CATENA_NO_KEY) && i < list.count; i++)
        status =
            catena_delete(client, bucket, list.items[i].key, list.items[i].key_length, NULL, NULL);
    worker_note(worker, note, call_us, status);
    (void)worker_expect(worker, PROMISE_QUOTA, note, status != CATENA_QUOTA,
                        "a deletion was refused by the quota");
    own = (struct own){.is_filling = status == CATENA_OK && !list.truncated};
    catena_list_release(&list);
}

static bool has_silent_head(const struct catena_cluster *cluster)
{
    for (size_t i = 0; i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        const struct catena_node *head =
            chain->member_count == 0 ? NULL : view_node(cluster, chain->members[0].node);
        if (head != NULL && !view_node_is_confirmed(head))
            return true;
    }
    return false;
}

/* Heads learn from the leading master that the bucket is full, so the time that they have for it
 * begins again with each new leader, and does not run while one of them is cut off from it. */
static void note_leader(struct worker *worker)
{
    struct catena_cluster *cluster = NULL;
    (void)catena_cluster_get(worker->load->client, &cluster);
    uint64_t term = cluster != NULL && view_health(cluster).has_leader ? cluster->term : 0;
    if (term == 0 || term != own.term || has_silent_head(cluster))
        own.led_us = clock_monotonic_us();
    catena_cluster_free(cluster);
    own.term = term;
}

static void put(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    (void)text_format(key, sizeof key, "%u", worker_next_value(worker));
    uint64_t call_us = clock_monotonic_us();
    enum catena_status status =
        catena_put(worker->load->client, bucket, key, strlen(key), "x", 1, NULL, NULL);
    worker_note(worker, note, call_us, status == CATENA_QUOTA ? CATENA_OK : status);
    own.stored += status == CATENA_OK;
    own.unknown += status == CATENA_OUTCOME_UNKNOWN;
    if (own.full_us == 0 && own.stored >= OBJECTS)
        own.full_us = clock_monotonic_us();
    if (own.full_us != 0)
        note_leader(worker);
    if (own.full_us != 0 && call_us > own.led_us + FULL_SETTLED_US)
        (void)worker_expect(worker, PROMISE_QUOTA, note, status != CATENA_OK,
                            "%s took an object %.1f s after it had reached its quota", bucket,
                            (double)(call_us - own.full_us) / 1e6);
    /* During a split objects may count twice. */
    bool has_room = 2 * (own.stored + own.unknown) < OBJECTS;
    if (status != CATENA_QUOTA)
        own.refused_us = 0;
    else if (own.refused_us == 0)
        own.refused_us = call_us;
    bool is_refused_for_long = own.refused_us != 0 && call_us > own.refused_us + REFUSED_LIMIT_US;
    (void)worker_expect(worker, PROMISE_QUOTA, note, !(has_room && is_refused_for_long),
                        "%s has %u of %d objects, and has refused puts for a minute", bucket,
                        own.stored, OBJECTS);
    own.is_filling = !is_refused_for_long && (own.full_us == 0 || call_us < own.full_us + FULL_US);
}

static void step(struct worker *worker)
{
    if (own.is_filling)
        put(worker);
    else
        empty(worker);
    /* Only a full bucket shows anything, so it is filled at full pace. */
    if (own.is_filling && own.stored < OBJECTS && own.refused_us == 0)
        crew_rest(&worker->load->crew, REST_US);
    else
        worker_pause(worker, REST_US);
}

const struct workload work_quotas = {
    .name = "quota",
    .what = "a bucket is filled to its quota and emptied: puts are refused when it is full, and "
            "only then",
    .workers = 1,
    .level = FEATURES_QUOTAS,
    .prepare = prepare,
    .step = step,
};
