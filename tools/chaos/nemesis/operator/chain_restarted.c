/* A restart from a stale copy loses acknowledged writes on purpose. The clients are held while that
 * copy falls behind, so that only the objects of this file are lost, and the history stays whole.
 */
#include <string.h>

#include "tools/chaos/nemesis/nemesis.h"
#include "tools/chaos/rig/probe.h"
#include "tools/chaos/rig/rig_coding.h"
#include "tools/shared/cluster_view.h"

enum {
    KEPT,     /* written before the stale replica left */
    MISSED,   /* this and the others: while it was away */
    LOCKED,   /* under retention in compliance mode */
    REPLACED, /* written again after the restart */
    DELETED,  /* older than the stale copy, replaced while it was away, deleted after the restart */
    OBJECTS,
};
enum { SMALL_BYTES = 100, LARGE_BYTES = 100000, SETTLE_US = 1000000, LIMIT_US = 90000000 };
enum { CODING_US = 10000000 };

static const char bucket[] = "chaos-rescue";
static const char locked_bucket[] = "chaos-rescue-locked";

static struct probe objects[OBJECTS];
static uint32_t chain;         /* that of MISSED */
static bool is_moved[OBJECTS]; /* a split took it to another chain, which loses nothing */

static bool prepare(struct rig *rig)
{
    const struct catena_object_lock lock = {
        .is_on = true, .mode = CATENA_RETENTION_COMPLIANCE, .days = 1};
    uint32_t nodes[RIG_NODES_MAX];
    for (size_t i = 0; i < OBJECTS; i++)
        objects[i] = probe_new(i == LOCKED ? locked_bucket : bucket, "rescue",
                               prng_once_in(&rig->prng, 2) && !(rig->with_coding && i == MISSED)
                                   ? SMALL_BYTES
                                   : LARGE_BYTES);
    bool is_ready = probe_make_bucket(rig, bucket) && probe_make_bucket(rig, locked_bucket) &&
                    catena_bucket_versioning_set(rig->client, locked_bucket,
                                                 CATENA_VERSIONING_ON) == CATENA_OK &&
                    catena_bucket_object_lock_set(rig->client, locked_bucket, &lock) == CATENA_OK &&
                    (!rig->with_coding || rig_try_coding(rig, bucket, RIG_SHAPE, 0)) &&
                    probe_locate(rig, &objects[MISSED], &chain, nodes) > 0;
    for (size_t i = 0; is_ready && i < OBJECTS; i++)
        is_ready = probe_move_to(rig, &objects[i], chain);
    is_ready = is_ready && probe_put(rig, &objects[KEPT]) == CATENA_OK &&
               probe_put(rig, &objects[DELETED]) == CATENA_OK;
    return is_ready || probe_decline(rig);
}

static bool is_replica(struct rig *rig, const struct host *node)
{
    uint32_t found = 0;
    uint32_t nodes[RIG_NODES_MAX];
    for (size_t i = probe_locate(rig, &objects[MISSED], &found, nodes); i-- > 0;) {
        if (nodes[i] == node->id)
            return true;
    }
    return false;
}

/* A split that is under way may end until the chain is down, and again once it serves. */
static bool locate_objects(struct rig *rig, void *unused)
{
    uint32_t nodes[RIG_NODES_MAX];
    bool is_known = probe_locate(rig, &objects[MISSED], &chain, nodes) > 0;
    (void)unused;
    for (size_t i = 0; is_known && i < OBJECTS; i++) {
        uint32_t found = 0;
        is_known = probe_locate(rig, &objects[i], &found, nodes) > 0;
        is_moved[i] = found != chain;
    }
    return is_known;
}

static bool is_restarted(struct rig *rig, void *context)
{
    const struct host *node = context;
    char number[16];
    char id[16];
    const char *words[] = {"admin",
                           "chain-restart-from",
                           text_format(number, sizeof number, "%u", chain),
                           text_format(id, sizeof id, "%u", node->id),
                           "--yes",
                           NULL};
    return is_replica(rig, node) || rig_command_succeeds(rig, words);
}

static uint64_t coded_bytes(struct rig *rig)
{
    struct catena_bucket_coding coding;
    return catena_bucket_coding_get(rig->client, bucket, &coding) == CATENA_OK
               ? coding.usage.coded_bytes
               : 0;
}

static bool has_coded_more(struct rig *rig, void *before)
{
    return coded_bytes(rig) > *(const uint64_t *)before;
}

/* A joiner may become a replica while the others are killed, and would keep the chain up. */
static bool take_replicas_away(struct rig *rig, void *unused)
{
    uint32_t nodes[RIG_NODES_MAX];
    const struct catena_cluster *cluster = rig_ask(rig);
    bool is_down = cluster != NULL && chain < cluster->chain_count &&
                   !view_chain_lives(cluster, &cluster->chains[chain]);
    size_t count = probe_locate(rig, &objects[MISSED], &chain, nodes);
    (void)unused;
    for (size_t i = 0; i < count; i++) {
        struct host *node = rig_node(rig, nodes[i]);
        if (node->is_taken_away)
            continue;
        node->is_taken_away = true;
        rig_kill(rig, node);
        is_down = false;
    }
    return is_down && count > 0;
}

/* One replica leaves, the others take more writes and leave too. Returns the first; NULL if there
 * were no such writes. Nobody starts any of them again while `is_taken_away` is set. */
static struct host *make_stale_copy(struct rig *rig)
{
    uint32_t nodes[RIG_NODES_MAX];
    size_t count = probe_locate(rig, &objects[MISSED], &chain, nodes);
    if (count == 0)
        return NULL;
    struct host *stale = rig_node(rig, nodes[prng_below(&rig->prng, count)]);
    stale->is_taken_away = true;
    rig_stop(rig, stale);
    uint64_t coded = rig->with_coding ? coded_bytes(rig) : 0;
    objects[DELETED] = probe_replacing(&objects[DELETED]);
    for (size_t i = MISSED; i < OBJECTS; i++) {
        if (probe_put(rig, &objects[i]) != CATENA_OK)
            return NULL;
    }
    if (rig->with_coding) /* so that the restart loses fragments too, if coding can go on */
        (void)rig_until(rig, CODING_US, has_coded_more, &coded);
    bool is_down = rig_until(rig, LIMIT_US, take_replicas_away, NULL);
    (void)rig_expect(rig, PROMISE_ORDERS, is_down,
                     "chain %u is not reported as down after its replicas were killed", chain);
    return stale;
}

static void restart(struct rig *rig, struct host *stale)
{
    rig->has_restarted_chain = true;
    stale->is_taken_away = false;
    rig_start(rig, stale);
    bool is_located = rig_wait(rig, SETTLE_US) && rig_until(rig, LIMIT_US, locate_objects, NULL);
    rig_say(rig, "chain %u from %s", chain, stale->name);
    if (!rig_expect(rig, PROMISE_ORDERS,
                    is_located && rig_until(rig, LIMIT_US, is_restarted, stale),
                    "chain %u was not restarted from %s", chain, stale->name))
        return;
    if (!is_moved[REPLACED])
        objects[REPLACED] = probe_replacing(&objects[REPLACED]);
    bool serves = (is_moved[REPLACED] || probe_put(rig, &objects[REPLACED]) == CATENA_OK) &&
                  (is_moved[DELETED] || probe_delete(rig, &objects[DELETED]) == CATENA_OK);
    (void)rig_expect(rig, PROMISE_RESCUED, serves, "the restarted chain takes no writes: %s",
                     catena_error_text());
}

static void run(struct rig *rig)
{
    rig_defer_beside(rig, true);
    bool is_held = rig_hold_clients(rig) && rig_wait(rig, SETTLE_US);
    struct host *stale = is_held ? make_stale_copy(rig) : NULL;
    if (stale != NULL) {
        restart(rig, stale);
    } else {
        rig_decline(rig, "no replica could be made stale");
    }
    rig_release_clients(rig);
    for (uint32_t id = 1; id <= rig->nodes; id++)
        rig_node(rig, id)->is_taken_away = false;
    rig_defer_beside(rig, false);
    (void)rig_wait(rig, SETTLE_US);
    rig_start_missing(rig);
}

static bool status_tells(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && strstr(cluster->alarms, "catena admin recover") != NULL;
}

static bool is_recovered(struct rig *rig, const struct probe *lost)
{
    char name[64];
    struct probe recovered = *lost;
    recovered.bucket = text_format(name, sizeof name, "%s-recovered", lost->bucket);
    recovered.id = (struct catena_version){0, 0};
    return probe_get(rig, &recovered) == CATENA_OK;
}

/* Every replica is back, and so has a copy to recover, before the operator begins. */
static bool are_all_back(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    bool are_back = cluster != NULL && cluster->node_count == rig->nodes;
    for (size_t i = 0; are_back && i < cluster->node_count; i++)
        are_back = strcmp(cluster->nodes[i].state, "alive") == 0;
    return are_back && status_tells(rig, unused);
}

static bool is_cleared(struct rig *rig, void *unused)
{
    const char *recover[] = {"admin", "recover", NULL};
    const char *discard[] = {"admin", "discard", "all", "--yes", NULL};
    return rig_command_succeeds(rig, recover) && rig_command_succeeds(rig, discard) &&
           rig_wait(rig, SETTLE_US) && !status_tells(rig, unused);
}

static const char *find_fault(struct rig *rig)
{
    if (!rig_until(rig, LIMIT_US, are_all_back, NULL))
        return "catena status does not say that there is something to recover";
    if (!rig_until(rig, LIMIT_US, is_cleared, NULL))
        return "the copies that were set aside cannot be recovered and discarded";
    if (probe_get(rig, &objects[KEPT]) != CATENA_OK)
        return "an object that the stale copy had cannot be read";
    if (!is_recovered(rig, &objects[MISSED]))
        return "an object that the stale copy had missed was not recovered";
    for (size_t i = 0; i < OBJECTS; i++) {
        if (is_moved[i] && probe_get(rig, &objects[i]) != CATENA_OK)
            return "an object that a split had moved to another chain cannot be read";
    }
    if (!is_moved[LOCKED] && !is_recovered(rig, &objects[LOCKED]))
        return "a locked version that the stale copy had missed was not recovered";
    if (probe_get(rig, &objects[REPLACED]) != CATENA_OK)
        return "a write after the restart was replaced";
    if (!is_moved[DELETED] && probe_get(rig, &objects[DELETED]) != CATENA_NO_KEY)
        return "an object that was deleted after the restart is back";
    return NULL;
}

static void check(struct rig *rig)
{
    const char *fault = find_fault(rig);
    (void)rig_expect(rig, PROMISE_RESCUED, fault == NULL, "after the restart of chain %u, %s",
                     chain, fault == NULL ? "" : fault);
}

const struct nemesis nemesis_chain_restarted = {
    .name = "chain-restarted",
    .harm = "all replicas of a chain are lost, it is restarted from a stale copy "
            "(chain-restart-from), and then they return",
    .survival = "they are set aside, status says so, and what the stale copy lacked is recovered "
                "without replacing a later write or reviving a deleted object",
    .read_ms = 30000,
    .write_ms = 30000,
    .whole_ms = 15000,
    .lasts_ms = 20000,
    .needs = NEEDS_COMMAND | NEEDS_CURRENT | NEEDS_EVENT | NEEDS_LEAD,
    .prepare = prepare,
    .run = run,
    .check = check,
};
