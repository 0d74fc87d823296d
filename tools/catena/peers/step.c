/* A running host: carries out what membership.h decides, and keeps its own state current. */
#include <netdb.h>

#include "base/daemon/log.h"
#include "base/features.h"
#include "base/system/clock.h"
#include "tools/catena/peers/founding.h"
#include "tools/catena/peers/membership.h"
#include "tools/catena/peers/peers.h"
#include "tools/catena/peers/plan.h"
#include "tools/catena/peers/replacement.h"
#include "tools/shared/cluster_view.h"

/* The library retries a refused removal until its timeout, which holds up the other steps. */
enum { REMOVAL_RETRY_US = 10000000 };

/* A failure is logged, and the change is decided again at the next step. */
static bool try_commit(struct peers *peers, struct host_state *next)
{
    struct text why;
    text_init(&why);
    bool is_stored = host_commit(peers, next, &why);
    host_warn(peers, TOPIC_STATE, "host_state_not_written", text_cstr(&why));
    text_release(&why);
    return is_stored;
}

static bool succeeded(struct peers *peers, enum host_topic topic, enum catena_status status)
{
    host_warn(peers, topic, "cluster_change_postponed",
              status == CATENA_OK ? "" : catena_error_text());
    return status == CATENA_OK;
}

static void warn_about_hosts(struct peers *peers)
{
    const struct survey *survey = &peers->survey;
    struct text problem;
    text_init(&problem);
    for (size_t i = 0; i < survey->list.count; i++) {
        text_clear(&problem);
        (void)survey_describe_problem(survey, i, &peers->state.cluster, &problem);
        host_warn(peers, TOPIC_PEERS + i, "peer_problem", text_cstr(&problem));
    }
    text_release(&problem);
}

/* Only a warning: refusing to start would turn the next reboot into an outage (D89). */
static void warn_about_list(struct peers *peers, const struct membership_facts *facts)
{
    struct text list;
    text_init(&list);
    text_clear(&peers->warning);
    if (membership_lacks_peers(facts, &list))
        text_append(&peers->warning,
                    "this host lists no other host of its cluster, so it could create a second "
                    "cluster after losing its disks: restart its server with --peers %s%s",
                    text_cstr(&list),
                    peers->options->secret == NULL ? " and the cluster secret" : "");
    host_warn(peers, TOPIC_UNLISTED, "peers_not_listed", text_cstr(&peers->warning));
    text_release(&list);
}

static void warn_about_replicas(struct peers *peers, const struct catena_cluster *view)
{
    char text[256] = "";
    if (view->chain_count > 0 && view->chains[0].replicas > view->node_count)
        text_format(text, sizeof text,
                    "%u replicas need as many disks, but the cluster has %zu, so it stays "
                    "under-replicated: add disks or hosts, or run catena admin set replicas %zu",
                    view->chains[0].replicas, view->node_count, view->node_count);
    host_warn(peers, TOPIC_DISKS, "too_few_disks", text);
}

static void detect_second_cluster(struct peers *peers)
{
    const struct host_state *other = &peers->survey.caller.state;
    char cluster[UUID_TEXT_SIZE];
    char quoted[2048];
    if (peers->is_second_cluster ||
        !founding_is_second_cluster(&peers->state, &peers->survey, peers->options->port))
        return;
    peers->is_second_cluster = true;
    text_clear(&peers->warning);
    text_append(&peers->warning,
                "this host has created a second cluster, and has stopped serving S3: %s knows it "
                "as a member of cluster %s. Copy out any new objects, then restart it with all "
                "hosts in --peers, on its original disks or new ones (see docs/guides/cluster.md)",
                other->name, uuid_format(&other->cluster, cluster));
    log_error("second_cluster", "text=%s",
              log_quote(slice_of_text(text_cstr(&peers->warning)), quoted, sizeof quoted));
}

static bool resolves(const char *name)
{
    struct addrinfo *found = NULL;
    if (name[0] == '[')
        return true;
    if (getaddrinfo(name, NULL, NULL, &found) != 0)
        return false;
    freeaddrinfo(found);
    return true;
}

static void follow_name(struct peers *peers)
{
    struct host_state next = peers->state;
    host_state_rename(&next, host_current_name(peers));
    const struct peer before = host_self(peers);
    if (strcmp(next.name, peers->state.name) == 0)
        return;
    /* This host's own processes use the name too, and must not lose each other. */
    if (!resolves(next.name)) {
        char text[2 * PEER_NAME_SIZE];
        text_format(text, sizeof text,
                    "another host calls this one %s, which does not resolve here: correct that, or "
                    "set --advertise",
                    next.name);
        host_warn(peers, TOPIC_NAME, "peer_problem", text);
        return;
    }
    if (!try_commit(peers, &next) || strcmp(next.name, before.name) == 0)
        return;
    log_info("address_changed", "from=%s to=%s", before.name, next.name);
    peers->restarts++;
}

/* A view also shows that the founder's master has its log, so that others may join (R69). */
static void remember_masters(struct peers *peers, const struct catena_cluster *view)
{
    struct host_state next = peers->state;
    next.phase = HOST_MEMBER;
    size_t used = 0;
    for (size_t i = 0; i < view->master_count; i++)
        used += strlen(text_format(next.masters + used, sizeof next.masters - used, "%s%s",
                                   i == 0 ? "" : ",", view->masters[i].address));
    if (next.phase != peers->state.phase || strcmp(next.masters, peers->state.masters) != 0)
        (void)try_commit(peers, &next);
}

static void start_master(struct peers *peers, uint32_t id)
{
    struct host_state next = peers->state;
    next.last_master_id = peers->master_id = id;
    if (try_commit(peers, &next))
        peers->certificates_due_us = clock_boot_us();
    else
        peers->master_id = 0;
}

static void watch_master(struct peers *peers)
{
    bool was_corrupt = peers->is_master_corrupt;
    peers->is_master_corrupt = host_master_is_corrupt(peers->options->home);
    if (peers->greeter == NULL || was_corrupt == peers->is_master_corrupt)
        return;
    const struct greeting greeting = host_greeting(peers);
    greeter_set_greeting(peers->greeter, &greeting);
}

/* From here on the host is one that has lost its master's directory (R70). */
static void set_master_aside(struct peers *peers)
{
    struct text why;
    text_init(&why);
    if (host_master_set_aside(peers->options->home, &why)) {
        peers->master_id = 0;
        peers->is_master_initialized = false;
        peers->wants_restore = false;
    }
    host_warn(peers, TOPIC_MASTER, "master_not_set_aside", text_cstr(&why));
    text_release(&why);
}

/* The plan stops the process. A restart before its directory is gone decides the same again. */
static void retire_master(struct peers *peers)
{
    struct host_state same = peers->state;
    peers->master_id = 0;
    peers->is_master_initialized = false;
    peers->is_master_retired = true;
    (void)try_commit(peers, &same); /* renews the greeting */
}

static void change_masters(struct peers *peers, struct catena_client *client,
                           const struct membership_facts *facts)
{
    char address[PEER_ADDRESS_SIZE];
    uint32_t id = 0;
    if (peers->is_master_retired) {
        peers->is_master_retired = !host_master_retire(peers->options->home);
        return;
    }
    if (peers->options->awaits_master)
        return;
    switch (membership_master_change(facts, &id)) {
    case MEMBERSHIP_NOTHING:
        break;
    case MEMBERSHIP_SET_MASTER_ASIDE:
        set_master_aside(peers);
        break;
    case MEMBERSHIP_REMOVE_MASTER:
        peers->options->note_replacement(peers->options->context, id, true);
        if (succeeded(peers, TOPIC_MASTER, catena_admin_master_remove(client, id)))
            log_info("lost_master_removed", "master=%u", id);
        break;
    case MEMBERSHIP_START_MASTER:
        start_master(peers, id);
        break;
    case MEMBERSHIP_ADD_MASTER:
        peer_address(&facts->self, PEERS_PORT_MASTER, address);
        if (peers->is_master_initialized &&
            succeeded(peers, TOPIC_MASTER, catena_admin_master_add(client, id, address)))
            log_info("master_added", "master=%u address=%s", id, address);
        break;
    case MEMBERSHIP_RESIGN_MASTER:
        if (succeeded(peers, TOPIC_MASTER, catena_admin_master_remove(client, id)))
            log_info("second_master_removed", "master=%u", id);
        break;
    case MEMBERSHIP_RETIRE_MASTER:
        retire_master(peers);
        break;
    }
}

/* Highest id first: the lowest is the one whose address most surely identifies a former host. */
static void remove_replaced_nodes(struct peers *peers, struct catena_client *client,
                                  const struct membership_facts *facts)
{
    char refusal[1024] = "";
    if (peers->options->lacks_disks || clock_boot_us() < peers->removals_due_us)
        return;
    for (size_t i = facts->view->node_count; i-- > 0;) {
        const struct catena_node *node = &facts->view->nodes[i];
        if (!membership_is_replaced(facts, node))
            continue;
        if (view_drain(facts->view, node->node) == NULL) /* nobody misses a drained disk */
            peers->options->note_replacement(peers->options->context, node->node, false);
        if (catena_admin_node_remove(client, node->node) == CATENA_OK)
            log_info("lost_node_removed", "node=%u", node->node);
        else
            text_format(refusal, sizeof refusal,
                        "the disk of node %u is missing; check that it is mounted (%s)", node->node,
                        catena_error_text());
    }
    if (refusal[0] != '\0')
        peers->removals_due_us = clock_boot_us() + REMOVAL_RETRY_US;
    host_warn(peers, TOPIC_NODES, "cluster_change_postponed", refusal);
}

/* R207. A drained node gets no data, and does not make its former host count as one. */
static void drain_donors(struct peers *peers, struct catena_client *client,
                         const struct catena_cluster *view)
{
    if (!view_is_from_leader(view) || clock_boot_us() < peers->drains_due_us)
        return;
    for (size_t i = 0; i < peers->options->donor_count; i++) {
        const struct catena_node *node =
            view_node(view, peers->node_ids[peers->options->disk_count + i]);
        if (node != NULL && view_node_is_alive(node) && view_drain(view, node->node) == NULL &&
            !succeeded(peers, TOPIC_DONORS, catena_admin_node_drain(client, node->node)))
            peers->drains_due_us = clock_boot_us() + REMOVAL_RETRY_US;
    }
}

bool peers_may_donate(const struct peers *peers, const struct catena_cluster *view, uint32_t node)
{
    const struct membership_facts facts = {
        .state = &peers->state, .view = view, .self = host_self(peers)};
    return membership_may_donate(&facts, node, peers->options->slot_count);
}

static void warn_about_space(struct peers *peers, const struct membership_facts *facts)
{
    char text[320] = "";
    uint32_t wanted = membership_lacks_space_for(facts);
    uint32_t current = wanted == 0 ? 0 : facts->view->chains[0].replicas;
    if (wanted != 0)
        text_format(text, sizeof text,
                    "the cluster keeps %u replica(s) of each object, because %u would fill a disk "
                    "beyond %d %%: add or enlarge disks, on the smallest host first, or delete "
                    "objects. To stay at %u, start this host with --replicas %u",
                    current, wanted, MEMBERSHIP_FILL_PERCENT, current, current);
    host_warn(peers, TOPIC_SPACE, "replicas_not_raised", text);
}

static void grow_replicas(struct peers *peers, struct catena_client *client,
                          const struct membership_facts *facts)
{
    struct host_state next = peers->state;
    next.grown_to = membership_grown_to(facts);
    if (next.grown_to == 0) {
        warn_about_space(peers, facts);
        return;
    }
    if (facts->view->chains[0].replicas < next.grown_to) {
        if (!succeeded(peers, TOPIC_REPLICAS, catena_admin_set(client, "replicas", next.grown_to)))
            return;
        log_info("replicas_raised", "replicas=%u", next.grown_to);
    }
    (void)try_commit(peers, &next);
}

static void create_chains(struct catena_client *client, const struct membership_facts *facts,
                          struct text *why)
{
    uint32_t chains = 0;
    uint32_t replicas = 0;
    /* Hosts cannot join below this level, and they have to join before there are chains. */
    if (facts->survey->list.count > 1 && facts->view->features < FEATURES_HOSTS)
        (void)catena_admin_set(client, "features", FEATURES_KNOWN);
    if (!membership_first_chains(facts, &chains, &replicas, why))
        return;
    text_append(why, "the chains to be created");
    /* First, so that no chain ever exists without it. */
    bool is_prepared =
        !membership_wants_write_floor(facts, replicas) ||
        catena_admin_set(client, "default-write-floor", MEMBERSHIP_WRITE_FLOOR) == CATENA_OK;
    if (is_prepared && catena_admin_init_chains(client, chains, replicas) == CATENA_OK)
        log_info("chains_created", "chains=%u replicas=%u", chains, replicas);
    else
        text_append(why, " (%s)", catena_error_text());
}

static enum peers_outcome reconcile(struct peers *peers, struct catena_client *client,
                                    const struct catena_cluster *view, struct text *why)
{
    const struct membership_facts facts = {
        .state = &peers->state,
        .survey = &peers->survey,
        .view = view,
        .self = host_self(peers),
        .master_id = peers->master_id,
        .node_ids = peers->node_ids,
        .disk_count = peers->options->disk_count,
        .is_master_corrupt = peers->is_master_corrupt,
        .chains = peers->options->chains,
        .replicas = peers->options->replicas,
    };
    remember_masters(peers, view);
    if (peers->state.phase != HOST_MEMBER) {
        text_append(why, "a writable data directory");
        return PEERS_WAITING;
    }
    warn_about_list(peers, &facts);
    warn_about_replicas(peers, view);
    change_masters(peers, client, &facts);
    remove_replaced_nodes(peers, client, &facts);
    drain_donors(peers, client, view);
    grow_replicas(peers, client, &facts);
    /* Refused while a server is down. Every process refuses plaintext by its options anyway. */
    if (membership_wants_tls_only(&facts))
        (void)catena_admin_set(client, "tls-only", 1);
    if (view->chain_count == 0) {
        create_chains(client, &facts, why);
        return PEERS_WAITING;
    }
    /* Once the new hosts are ready, an orchestrator may restart the first one. */
    if (clock_boot_us() < peers->growth_until_us && membership_is_growing(&facts)) {
        text_append(why, "the cluster to add masters and replicas");
        return PEERS_WAITING;
    }
    peers->growth_until_us = 0;
    return PEERS_OK;
}

static bool lacks_own_master(const struct peers *peers)
{
    const struct peer self = host_self(peers);
    char address[PEER_ADDRESS_SIZE];
    return peers->master_id == 0 && peers->state.last_master_id != 0 &&
           strstr(peers->state.masters, peer_address(&self, PEERS_PORT_MASTER, address)) != NULL;
}

/* Any other master would answer, even without a quorum. So one that runs and does not is starting
 * or being restored, and a second restore would only be refused. */
static void explain_silent_masters(const struct peers *peers, struct text *why)
{
    const struct greeting *other = founding_find_master(&peers->survey, &peers->state.cluster);
    text_append(why, "the masters");
    if (!lacks_own_master(peers))
        return;
    if (other != NULL)
        text_append(why, ". The master on %s is starting or being restored: see the log there",
                    other->state.name);
    else
        text_append(why, ". This host's master is missing: mount its disk, or use --restore or "
                         "--rebuild-masters if most masters are lost");
}

enum peers_outcome peers_step(struct peers *peers, struct catena_client *client,
                              const struct catena_cluster *view, struct peers_plan *plan,
                              struct text *why)
{
    enum peers_outcome outcome = PEERS_WAITING;
    watch_master(peers);
    if (peers->wants_restore && peers->options->wants_rebuild && host_note_rebuilt(peers->options))
        peers->wants_restore = false;
    if (peers->greeter != NULL) {
        greeter_get_survey(peers->greeter, &peers->survey);
        warn_about_hosts(peers);
        follow_name(peers);
        detect_second_cluster(peers);
    }
    if (peers->is_second_cluster)
        text_append(why, "an operator: %s", text_cstr(&peers->warning));
    else if (view != NULL)
        outcome = reconcile(peers, client, view, why);
    else
        explain_silent_masters(peers, why);
    if (view == NULL && peers->is_master_corrupt) {
        text_append(why, ". ");
        host_master_advise(peers->options, why);
    }
    replacement_step(peers, view);
    if (clock_boot_us() >= peers->certificates_due_us) {
        struct text logged;
        text_init(&logged);
        (void)host_certify(peers, &logged);
        text_release(&logged);
    }
    host_plan_fill(peers, plan);
    return peers->is_second_cluster ? PEERS_SUSPENDED : outcome;
}
