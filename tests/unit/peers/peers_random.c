/* Random histories of five hosts, three of them listed, that run founding.h and membership.h
 * against a model of the masters. Hosts crash between any two effects, lose one disk or all, and
 * act on outdated greetings and views. CATENA_SEED=N runs one history. */
#include "base/prng.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/peers/founding.h"
#include "tools/catena/peers/membership.h"

enum { HOSTS = 5, LISTED = 3, CLUSTERS = 64, NODES = 64, EVENTS = 1200, SEEDS = 300, PORT = 7000 };

/* libcheck's assertions make a system call even when they hold. */
#define EXPECT(condition)                                                                          \
    do {                                                                                           \
        if (!(condition))                                                                          \
            ck_abort_msg("seed %lu: %s", world.seed, #condition);                                  \
    } while (0)

struct member {
    uint32_t id;
    size_t host;
};

struct cluster {
    struct member masters[BOUND_MASTERS];
    size_t master_count;
    struct member nodes[NODES];
    size_t node_count;
    uint32_t host_number;
    bool has_chains;
};

struct host {
    struct host_state state; /* on both of its disks */
    uint32_t master_id;      /* on its first disk */
    uint32_t node_id;        /* on its first disk */
    bool is_up;
    bool is_cut_off; /* its greetings to and from other hosts fail */
    bool has_plan;
    bool has_view;
    struct survey survey;
    struct catena_cluster view;
    struct catena_master masters[BOUND_MASTERS];
    struct catena_node nodes[NODES];
};

static struct {
    unsigned long seed;
    struct prng prng;
    bool is_calm;
    struct host hosts[HOSTS];
    struct cluster clusters[CLUSTERS]; /* by the first byte of their UUID */
    uint8_t cluster_count;
    struct cluster *serving;
    size_t spared; /* the listed host that never loses all disks */
    struct text why;
} world;

static const char *const master_addresses[] = {"a:7000", "b:7000", "c:7000", "d:7000", "e:7000"};
static const char *const node_addresses[] = {"a:7002", "b:7002", "c:7002", "d:7002", "e:7002"};
static unsigned masters_replaced;

static size_t index_of(const struct host *host)
{
    return (size_t)(host - world.hosts);
}

static struct cluster *cluster_of(const struct host *host)
{
    return &world.clusters[host->state.cluster.bytes[0]];
}

static bool runs(const struct cluster *cluster, struct member member, bool is_master)
{
    const struct host *host = &world.hosts[member.host];
    return host->has_plan && cluster_of(host) == cluster &&
           member.id == (is_master ? host->master_id : host->node_id);
}

static bool has_quorum(const struct cluster *cluster)
{
    size_t running = 0;
    for (size_t i = 0; i < cluster->master_count; i++)
        running += runs(cluster, cluster->masters[i], true);
    return running > cluster->master_count / 2;
}

static size_t find(const struct member *members, size_t count, uint32_t id)
{
    size_t i = 0;
    while (i < count && members[i].id != id)
        i++;
    return i;
}

static void drop(struct member *members, size_t *count, uint32_t id)
{
    size_t i = find(members, *count, id);
    if (i < *count)
        members[i] = members[--*count];
}

static void crash(struct host *host)
{
    host->is_up = host->has_plan = host->has_view = false;
    host->is_cut_off = prng_once_in(&world.prng, 3);
    host->survey.caller.state.phase = HOST_NEW;
    for (size_t i = 0; i < LISTED; i++)
        host->survey.contacts[i].status = CONTACT_PENDING;
}

static bool crashes(struct host *host)
{
    if (!world.is_calm && prng_once_in(&world.prng, 8))
        crash(host);
    return !host->is_up;
}

static void fill_greeting(const struct host *host, struct greeting *greeting)
{
    greeting->state.phase = host->state.phase;
    greeting->state.cluster = host->state.cluster;
    greeting->state.number = host->state.number;
    greeting->process.bytes[0] = (uint8_t)(index_of(host) + 1);
    greeting->disk_count = 1;
    memcpy(greeting->peers, host->survey.list.text, strlen(host->survey.list.text) + 1);
}

static void greet(struct host *host, size_t index)
{
    struct host *other = &world.hosts[index];
    struct contact *contact = &host->survey.contacts[index];
    contact->status = CONTACT_FAILED;
    bool is_cut = other != host && (host->is_cut_off || other->is_cut_off);
    if (!other->is_up || (!world.is_calm && (is_cut || prng_once_in(&world.prng, 5))))
        return;
    contact->status = other == host ? CONTACT_SELF : CONTACT_ANSWERED;
    fill_greeting(other, &contact->greeting);
    if (other != host && host->state.phase == HOST_MEMBER)
        fill_greeting(host, &other->survey.caller);
}

static bool join(struct host *host, const struct greeting *member)
{
    struct cluster *cluster = &world.clusters[member->state.cluster.bytes[0]];
    if (!has_quorum(cluster))
        return false;
    cluster->host_number++;
    if (crashes(host))
        return false;
    host->state.phase = HOST_MEMBER;
    host->state.cluster = member->state.cluster;
    host->state.number = cluster->host_number;
    return true;
}

static bool create(struct host *host)
{
    EXPECT(world.serving == NULL); /* R69 */
    if (host->state.phase == HOST_NEW) {
        EXPECT(world.cluster_count + 1 < CLUSTERS);
        host->state.phase = HOST_FOUNDING;
        host->state.cluster.bytes[0] = ++world.cluster_count;
        host->state.number = HOST_NUMBER_FOUNDER;
    }
    if (host->master_id != 0)
        return true;
    host->state.last_master_id = host_next_id(HOST_NUMBER_FOUNDER, host->state.last_master_id);
    if (crashes(host))
        return false;
    EXPECT(cluster_of(host)->host_number <= HOST_NUMBER_FOUNDER); /* nobody knew an earlier log */
    host->master_id = host->state.last_master_id;
    *cluster_of(host) = (struct cluster){.masters = {{host->master_id, index_of(host)}},
                                         .master_count = 1,
                                         .host_number = HOST_NUMBER_FOUNDER};
    return true;
}

static void start(struct host *host)
{
    const struct founding_facts facts = {.state = &host->state,
                                         .survey = &host->survey,
                                         .has_master = host->master_id != 0,
                                         .has_listened = true};
    const struct greeting *member = NULL;
    host->state.name[0] = master_addresses[index_of(host)][0];
    enum founding_action action = founding_decide(&facts, &member, &world.why);
    EXPECT(action != FOUNDING_RECOVER);
    host->has_plan = action == FOUNDING_RESUME || (action == FOUNDING_CREATE && create(host)) ||
                     (action == FOUNDING_JOIN && join(host, member));
    if (host->has_plan && host->node_id == 0)
        host->node_id = host->state.last_node_id =
            host_next_id(host->state.number, host->state.last_node_id);
}

static void fetch_view(struct host *host)
{
    struct cluster *cluster = cluster_of(host);
    host->has_view = host->has_plan && has_quorum(cluster);
    if (!host->has_view)
        return;
    EXPECT(cluster->node_count < NODES);
    if (find(cluster->nodes, cluster->node_count, host->node_id) == cluster->node_count)
        cluster->nodes[cluster->node_count++] = (struct member){host->node_id, index_of(host)};
    host->view = (struct catena_cluster){.masters = host->masters,
                                         .master_count = cluster->master_count,
                                         .nodes = host->nodes,
                                         .node_count = cluster->node_count,
                                         .chain_count = cluster->has_chains};
    bool has_leader = false;
    for (size_t i = 0; i < cluster->master_count; i++) {
        struct member master = cluster->masters[i];
        bool is_running = runs(cluster, master, true);
        host->masters[i] = (struct catena_master){.master = master.id,
                                                  .address = master_addresses[master.host],
                                                  .is_leader = is_running && !has_leader,
                                                  .is_reachable = is_running};
        has_leader = has_leader || is_running;
    }
    for (size_t i = 0; i < cluster->node_count; i++) {
        struct member node = cluster->nodes[i];
        host->nodes[i] =
            (struct catena_node){.node = node.id,
                                 .address = node_addresses[node.host],
                                 .state = runs(cluster, node, false) ? "alive" : "down"};
    }
}

static void change_masters(struct host *host, const struct membership_facts *facts)
{
    struct cluster *cluster = cluster_of(host);
    uint32_t id = 0;
    enum membership_change change = membership_master_change(facts, &id);
    size_t at = find(cluster->masters, cluster->master_count, id);
    bool is_member = at < cluster->master_count;
    if (change == MEMBERSHIP_START_MASTER) {
        EXPECT(!is_member && host->master_id == 0); /* R70 */
        host->state.last_master_id = id;
        if (!crashes(host))
            host->master_id = id;
    } else if (change == MEMBERSHIP_ADD_MASTER && has_quorum(cluster) && !is_member) {
        EXPECT(id == host->master_id && cluster->master_count < HOSTS);
        cluster->masters[cluster->master_count++] = (struct member){id, index_of(host)};
    } else if (change == MEMBERSHIP_REMOVE_MASTER && has_quorum(cluster) && is_member) {
        EXPECT(world.hosts[cluster->masters[at].host].master_id != id);
        drop(cluster->masters, &cluster->master_count, id);
        masters_replaced++;
    }
}

static void reconcile(struct host *host)
{
    struct cluster *cluster = cluster_of(host);
    const struct membership_facts facts = {.state = &host->state,
                                           .survey = &host->survey,
                                           .view = &host->view,
                                           .self = {.name = {host->state.name[0]}, .port = PORT},
                                           .master_id = host->master_id,
                                           .node_ids = &host->node_id,
                                           .disk_count = 1};
    host->state.phase = HOST_MEMBER;
    change_masters(host, &facts);
    if (!host->is_up || !has_quorum(cluster))
        return;
    for (size_t i = 0; i < host->view.node_count; i++) {
        if (!membership_is_replaced(&facts, &host->nodes[i]))
            continue;
        for (const struct host *any = world.hosts; any < world.hosts + HOSTS; any++)
            EXPECT(cluster_of(any) != cluster || any->node_id != host->nodes[i].node);
        drop(cluster->nodes, &cluster->node_count, host->nodes[i].node);
    }
    uint32_t chains = 0;
    uint32_t replicas = 0;
    if (host->view.chain_count == 0 &&
        membership_first_chains(&facts, &chains, &replicas, &world.why)) {
        EXPECT(world.serving == NULL || world.serving == cluster);
        EXPECT(cluster_of(&world.hosts[world.spared]) == cluster && replicas == 3);
        cluster->has_chains = true;
        world.serving = cluster;
    }
}

static void step(struct host *host)
{
    text_clear(&world.why);
    if (!host->has_plan)
        start(host);
    else if (host->has_view)
        reconcile(host);
}

static void lose_disks(struct host *host)
{
    crash(host);
    host->master_id = host->node_id = 0;
    if (index_of(host) != world.spared && prng_once_in(&world.prng, 2))
        host->state = (struct host_state){0};
}

static void random_event(bool loses_disks)
{
    struct host *host = &world.hosts[prng_below(&world.prng, HOSTS)];
    uint64_t draw = prng_below(&world.prng, 200);
    if (!host->is_up)
        host->is_up = draw < 60;
    else if (draw == 0 && loses_disks)
        lose_disks(host);
    else if (draw < 4)
        crash(host);
    else if (draw < 14)
        host->is_cut_off = false;
    else if (draw < 100)
        greet(host, draw % LISTED);
    else if (draw < 140)
        fetch_view(host);
    else
        step(host);
}

static void calm_down(void)
{
    world.is_calm = true;
    for (size_t turn = 0; turn < (size_t)16 * HOSTS; turn++) {
        struct host *host = &world.hosts[turn % HOSTS];
        host->is_up = true;
        for (size_t i = 0; i < LISTED; i++)
            greet(host, i);
        fetch_view(host);
        step(host);
    }
}

static void run_history(unsigned long seed)
{
    memset(&world, 0, sizeof world);
    world.seed = seed;
    prng_init(&world.prng, seed);
    text_init(&world.why);
    world.spared = prng_below(&world.prng, LISTED);
    for (size_t i = 0; i < HOSTS; i++)
        EXPECT(peer_list_parse("a,b,c", PORT, &world.hosts[i].survey.list, &world.why));
    bool loses_disks_early = seed % 2 == 0;
    for (size_t i = 0; i < EVENTS; i++)
        random_event(loses_disks_early || world.serving != NULL);
    calm_down();
    text_release(&world.why);

    const struct cluster *cluster = world.serving;
    EXPECT(cluster != NULL || loses_disks_early);
    if (cluster == NULL || !has_quorum(cluster))
        return; /* most masters are lost: that takes an operator */
    EXPECT(cluster->master_count >= MEMBERSHIP_MASTERS); /* outdated views can add a fourth */
    for (size_t i = 0; i < cluster->master_count; i++)
        EXPECT(runs(cluster, cluster->masters[i], true));
    for (size_t i = 0; i < cluster->node_count; i++)
        EXPECT(runs(cluster, cluster->nodes[i], false));
    EXPECT(cluster->node_count == HOSTS || world.cluster_count > 1);
}

START_TEST(one_cluster_forms_and_heals_whatever_crashes_or_is_lost)
{
    const char *seed = getenv("CATENA_SEED");
    if (seed != NULL) {
        run_history(strtoul(seed, NULL, 10));
        return;
    }
    for (unsigned long i = 0; i < SEEDS; i++)
        run_history(i);
    ck_assert_uint_gt(masters_replaced, SEEDS / 2);
}
END_TEST

SUITE_MAIN("peers_random", one_cluster_forms_and_heals_whatever_crashes_or_is_lost)
