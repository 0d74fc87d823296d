/* The last checks of a run, on the stores of the stopped nodes. */
#include <stdlib.h>
#include <string.h>

#include "base/features.h"
#include "base/text.h"
#include "tools/chaos/replicas/replicas.h"
#include "tools/chaos/rig/rig_coding.h"

enum {
    QUIET_US = 1000000, /* what was committed last is applied everywhere long before */
    COLLECTION_LIMIT_US = 60000000,
};

struct inspection {
    struct rig *rig;
    struct replicas *replicas;
    const struct catena_coding *coding; /* as of when the servers were stopped; may be NULL */
    bool has_snapshots;
    bool has_fragments;
    uint64_t rows;
    uint64_t stubs;
    struct text why;
};

/* ---- the stores ---- */

static size_t store_of(struct rig *rig, uint32_t node)
{
    return rig_host_of_node(rig, node)->index - (rig->servers - rig_node_count(rig));
}

static bool are_equal(struct inspection *inspection, const struct catena_chain *chain)
{
    struct rig *rig = inspection->rig;
    bool is_equal = true;
    for (size_t m = 1; is_equal && m < chain->member_count; m++)
        is_equal = strcmp(chain->members[m].role, "joiner") == 0 || /* its copy is incomplete */
                   replicas_compare(
                       inspection->replicas, chain->chain, store_of(rig, chain->members[0].node),
                       store_of(rig, chain->members[m].node), &inspection->rows, &inspection->why);
    return rig_expect(rig, PROMISE_REPLICAS, is_equal, "%s", text_cstr(&inspection->why));
}

/* The replicas are equal, so the head stands for all. */
static bool has_none(struct inspection *inspection, const struct catena_chain *chain,
                     enum replicas_records kind)
{
    struct rig *rig = inspection->rig;
    if (rig->level < FEATURES_TRANSACTIONS || chain->member_count == 0)
        return true;
    bool is_clean =
        replicas_have_none(inspection->replicas, chain->chain,
                           store_of(rig, chain->members[0].node), kind, &inspection->why);
    return rig_expect(rig, PROMISE_LEFTOVERS, is_clean, "%s", text_cstr(&inspection->why));
}

static bool find_holder(void *context, uint64_t group, unsigned slot, size_t *ret_node)
{
    const struct inspection *inspection = context;
    const struct catena_coding *coding = inspection->coding;
    for (size_t i = 0; coding != NULL && i < coding->group_count; i++) {
        if (coding->groups[i].id != group || slot >= coding->groups[i].slot_count)
            continue;
        const struct catena_coding_slot *held = &coding->groups[i].slots[slot];
        uint32_t node = held->is_complete ? held->node : held->outgoing;
        *ret_node = store_of(inspection->rig, node);
        return node != 0;
    }
    return false;
}

static bool are_fragments_right(struct inspection *inspection, const struct catena_cluster *cluster)
{
    const struct replicas_holders holders = {find_holder, inspection};
    struct text *why = &inspection->why;
    bool is_good =
        inspection->has_fragments || replicas_have_no_fragments(inspection->replicas, why);
    inspection->coding = cluster->coding;
    for (size_t i = 0; is_good && i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        for (size_t m = 0; is_good && m < chain->member_count; m++)
            is_good = strcmp(chain->members[m].role, "joiner") == 0 ||
                      replicas_check_stripes(inspection->replicas, chain->chain,
                                             store_of(inspection->rig, chain->members[m].node),
                                             &holders, &inspection->stubs, why);
    }
    return rig_expect(inspection->rig, PROMISE_FRAGMENTS, is_good, "%s", text_cstr(why));
}

static bool read_stores(struct inspection *inspection, const struct catena_cluster *cluster)
{
    struct rig *rig = inspection->rig;
    char paths[RIG_SERVERS_MAX][HOST_PATH_BYTES + 8];
    const char *directories[RIG_SERVERS_MAX];
    uint32_t count = rig_node_count(rig);
    uint32_t first = rig->servers - count;
    for (uint32_t i = 0; i < count; i++)
        directories[i] = text_format(paths[i], sizeof paths[i], "%s%s", rig->hosts[first + i].dir,
                                     rig->with_server ? "/node" : "");
    inspection->replicas = replicas_open(directories, count, &inspection->why);
    bool is_good = rig_expect(rig, PROMISE_REPLICAS, inspection->replicas != NULL, "%s",
                              text_cstr(&inspection->why));
    for (size_t i = 0; is_good && i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        is_good = are_equal(inspection, chain) &&
                  has_none(inspection, chain, REPLICAS_OF_TRANSACTIONS) &&
                  (inspection->has_snapshots || has_none(inspection, chain, REPLICAS_OF_SNAPSHOTS));
    }
    is_good = is_good && (!rig->with_coding || are_fragments_right(inspection, cluster));
    replicas_close(inspection->replicas);
    return is_good;
}

static bool stop_and_read_stores(struct inspection *inspection)
{
    struct rig *rig = inspection->rig;
    struct catena_cluster *cluster = NULL;
    if (!rig_wait(rig, QUIET_US) || catena_cluster_get(rig->client, &cluster) != CATENA_OK)
        return rig_expect(rig, PROMISE_REPLICAS, false,
                          "the masters do not say where the replicas are: %s", catena_error_text());
    rig_stop_servers(rig);
    bool is_good = read_stores(inspection, cluster);
    catena_cluster_free(cluster);
    return is_good;
}

/* ---- snapshots ---- */

/* Whether the bucket is known to have no snapshot and to keep nothing for one. */
static bool is_bucket_clear(struct catena_client *client, const char *bucket, bool deletes)
{
    struct catena_snapshot *snapshots = NULL;
    size_t count = 0;
    uint64_t objects = 0;
    uint64_t bytes = 0;
    if (catena_snapshot_list(client, bucket, &snapshots, &count) != CATENA_OK)
        return false;
    for (size_t i = 0; deletes && i < count; i++)
        (void)catena_snapshot_delete(client, bucket, snapshots[i].name);
    free(snapshots);
    return count == 0 && catena_snapshot_usage(client, bucket, &objects, &bytes) == CATENA_OK &&
           objects == 0 && bytes == 0;
}

static bool are_buckets_clear(struct catena_client *client, bool deletes)
{
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    bool are_clear = catena_bucket_list(client, &buckets, &count) == CATENA_OK;
    for (size_t i = 0; are_clear && i < count; i++)
        are_clear = is_bucket_clear(client, buckets[i].name, deletes);
    free(buckets);
    return are_clear;
}

static bool delete_snapshots(struct rig *rig, void *why)
{
    text_clear(why);
    return rig_is_whole(rig, why) && are_buckets_clear(rig->client, true);
}

/* ---- both passes ---- */

/* Starts the servers again, and removes what may leave something behind. */
static bool clear_out(struct inspection *inspection)
{
    struct rig *rig = inspection->rig;
    struct text *why = &inspection->why;
    rig_start_missing(rig);
    inspection->has_snapshots = !rig_until(rig, COLLECTION_LIMIT_US, delete_snapshots, why);
    inspection->has_fragments = false;
    return rig_expect(rig, PROMISE_LEFTOVERS, !inspection->has_snapshots,
                      "deleting all snapshots did not free their space within a minute%s%s",
                      why->length > 0 ? ": " : "", text_cstr(why)) &&
           (!rig->with_coding || rig_end_coding(rig));
}

uint64_t rig_inspect_stores(struct rig *rig)
{
    char note[80];
    struct inspection inspection = {.rig = rig, .has_fragments = rig->with_coding};
    text_init(&inspection.why);
    inspection.has_snapshots =
        rig->level >= FEATURES_SNAPSHOTS && !are_buckets_clear(rig->client, false);
    if ((!rig->with_coding || rig_await_coding_idle(rig)) && stop_and_read_stores(&inspection) &&
        (inspection.has_snapshots || inspection.has_fragments) && clear_out(&inspection))
        (void)stop_and_read_stores(&inspection);
    if (rig->with_coding)
        history_write_notes(&rig->history,
                            text_format(note, sizeof note,
                                        "coding: %llu stubs were checked against their fragments\n",
                                        (unsigned long long)inspection.stubs));
    text_release(&inspection.why);
    return inspection.rows;
}
