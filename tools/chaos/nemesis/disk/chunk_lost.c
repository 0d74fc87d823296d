#include <string.h>

#include "tools/chaos/nemesis/corruption.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { LOST, NEIGHBOUR, OBJECTS, BYTES = CORRUPTION_CHUNK_BYTES + 100000 };

static struct probe objects[OBJECTS];
static struct piece piece;

static bool prepare(struct rig *rig)
{
    uint32_t nodes[RIG_NODES_MAX];
    for (size_t i = 0; i < OBJECTS; i++)
        objects[i] = probe_new(corruption_bucket, "lost", BYTES);
    piece = (struct piece){&objects[LOST], PIECE_CHUNK,
                           prng_below(&rig->prng, 2) * CORRUPTION_CHUNK_BYTES};
    return corruption_prepare(rig, objects, OBJECTS, nodes) > 0;
}

static void run(struct rig *rig)
{
    /* The damage follows the chain to every node that gets a replica. */
    if (piece_search_nodes(rig, &piece, true) > 0)
        rig_say(rig, "all servers");
    else
        rig_decline(rig, "the chunk is on no node");
}

static bool has_alarm(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    (void)unused;
    return cluster != NULL && cluster->alarms[0] != '\0';
}

static bool is_listed_as_lost(struct rig *rig, void *unused)
{
    struct damage_list list = corruption_ask(rig, &objects[LOST]);
    return list.is_complete && list.is_lost && list.count == 1 && has_alarm(rig, unused);
}

static bool is_forgotten(struct rig *rig, void *unused)
{
    struct damage_list list = corruption_ask(rig, &objects[LOST]);
    (void)unused;
    return list.is_complete && list.count == 0;
}

static bool expect_reported(struct rig *rig, const char *when)
{
    enum catena_status status = probe_get(rig, &objects[LOST]);
    if (!rig_expect(rig, PROMISE_LOST, status == CATENA_CORRUPT, "%s, reading the lost %s %s%s",
                    when, objects[LOST].key,
                    status == CATENA_INTERNAL ? "gave other bytes" : "gave ",
                    status == CATENA_INTERNAL ? "" : catena_status_name(status)))
        return false;
    return rig_expect(
        rig, PROMISE_LOST, rig_until(rig, PROBE_LIMIT_US, is_listed_as_lost, NULL),
        "%s, there is no alarm, or catena admin damaged does not list just %s as lost", when,
        objects[LOST].key);
}

static bool is_refilled(struct rig *rig, void *node)
{
    const struct piece neighbour = {&objects[NEIGHBOUR], PIECE_CHUNK, 0};
    uint32_t chain = 0;
    uint32_t nodes[RIG_NODES_MAX];
    size_t replicas = probe_locate(rig, &objects[LOST], &chain, nodes);
    bool is_done = replicas >= RIG_REPLICAS;
    /* Right after the wipe the masters may still list the node. */
    for (size_t i = 0; is_done && i < replicas; i++)
        is_done = nodes[i] != ((struct host *)node)->id ||
                  piece_search(&neighbour, ((struct host *)node)->dir, false) > 0;
    return is_done;
}

static bool has_whole_chains(struct rig *rig, void *unused)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    bool are_whole = cluster != NULL && cluster->chain_count > 0;
    (void)unused;
    for (size_t i = 0; are_whole && i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        are_whole = chain->member_count == RIG_REPLICAS &&
                    strcmp(chain->members[RIG_REPLICAS - 1].role, "joiner") != 0;
    }
    return are_whole;
}

/* One replica is replaced, so that the chain has to be copied with the lost chunk in it. */
static bool expect_replicated(struct rig *rig)
{
    uint32_t chain = 0;
    uint32_t nodes[RIG_NODES_MAX];
    bool is_whole = rig_until(rig, CORRUPTION_LIMIT_US, has_whole_chains, NULL);
    size_t replicas = probe_locate(rig, &objects[LOST], &chain, nodes);
    if (is_whole && replicas > 0) {
        struct host *node = rig_node(rig, nodes[prng_below(&rig->prng, replicas)]);
        objects[NEIGHBOUR] = probe_new(corruption_bucket, "neighbour", BYTES);
        if (!probe_move_to(rig, &objects[NEIGHBOUR], chain) ||
            probe_put(rig, &objects[NEIGHBOUR]) != CATENA_OK)
            return rig_expect(rig, PROMISE_LOST, false,
                              "the chain of a lost chunk takes no put: %s", catena_error_text());
        rig_restart_wiped(rig, node);
        is_whole = rig_until(rig, CORRUPTION_LIMIT_US, is_refilled, node);
    }
    return rig_expect(rig, PROMISE_LOST, is_whole, "chain %u, with a lost chunk, lacks a replica",
                      chain);
}

static void check(struct rig *rig)
{
    corruption_scrub(rig);
    /* The other fault of a pair may have been copying the chunk while its bits were flipped. */
    bool is_saved = rig->is_pair && piece_search_nodes(rig, &piece, false) > 0;
    if (is_saved)
        (void)corruption_expect_healed(rig, objects, OBJECTS);
    else if (expect_reported(rig, "after a scrub") && expect_replicated(rig))
        (void)expect_reported(rig, "after a resync");
    (void)rig_expect(rig, PROMISE_LOST, probe_get(rig, &objects[NEIGHBOUR]) == CATENA_OK,
                     "the intact %s cannot be read: %s", objects[NEIGHBOUR].key,
                     catena_error_text());
    bool is_deleted = probe_empty_bucket(rig, corruption_bucket) == CATENA_OK;
    (void)rig_expect(rig, PROMISE_LOST,
                     is_deleted && rig_until(rig, PROBE_LIMIT_US, is_forgotten, NULL), "%s %s",
                     objects[LOST].key,
                     is_deleted ? "is still listed after it was deleted" : "cannot be deleted");
}

const struct nemesis nemesis_chunk_lost = {
    .name = "chunk-lost",
    .harm = "a bit flips in the same chunk on every replica; later one of them loses its disk",
    .survival = "the object gives an error and is listed as lost, its chain is fully replicated, "
                "and deleting it clears the alarm",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 15000,
    .lasts_ms = 15000,
    .needs = NEEDS_COMMAND | NEEDS_CURRENT | NEEDS_EVENT,
    .prepare = prepare,
    .run = run,
    .check = check,
};
