#include "tools/catena/peers/membership.h"

#include "base/features.h"
#include "base/generic/u64.h"
#include "base/hash.h"
#include "base/planted.h"
#include "placement/placement.h"
#include "tools/catena/common/words.h"
#include "tools/catena/peers/types.h"
#include "tools/shared/cluster_view.h"

static bool is_drained(const struct catena_cluster *view, const struct catena_node *node)
{
    return view_drain(view, node->node) != NULL;
}

/* Nothing is replaced on suspicion (R162). */
static bool is_usable(const struct catena_cluster *view, const struct catena_node *node)
{
    return !is_drained(view, node) && strcmp(node->state, "down") != 0;
}

/* A host stays in the cluster, running or not, until its nodes are drained or removed. */
static bool host_stays(const struct catena_cluster *view, uint32_t host)
{
    for (size_t i = 0; i < view->node_count; i++)
        if (view->nodes[i].node / HOST_IDS == host && !is_drained(view, &view->nodes[i]))
            return true;
    return false;
}

static size_t count_staying_masters(const struct catena_cluster *view)
{
    size_t count = 0;
    for (size_t i = 0; i < view->master_count; i++)
        count += host_stays(view, view->masters[i].master / HOST_IDS);
    return count;
}

static size_t count_usable_nodes(const struct catena_cluster *view, uint32_t host)
{
    size_t count = 0;
    for (size_t i = 0; i < view->node_count; i++)
        count += view->nodes[i].node / HOST_IDS == host && is_usable(view, &view->nodes[i]);
    return count;
}

static size_t count_all_usable_nodes(const struct catena_cluster *view)
{
    size_t nodes = 0;
    for (size_t i = 0; i < view->node_count; i++)
        nodes += is_usable(view, &view->nodes[i]);
    return nodes;
}

/* The lowest host number above `after` that has a usable node; 0: none. */
static uint32_t next_live_host(const struct catena_cluster *view, uint32_t after)
{
    uint32_t next = 0;
    for (size_t i = 0; i < view->node_count; i++) {
        uint32_t host = view->nodes[i].node / HOST_IDS;
        if (host > after && (next == 0 || host < next) && is_usable(view, &view->nodes[i]))
            next = host;
    }
    return next;
}

static uint32_t count_live_hosts(const struct catena_cluster *view, uint32_t limit)
{
    uint32_t count = 0;
    for (uint32_t host = next_live_host(view, 0); host != 0 && count < limit;
         host = next_live_host(view, host))
        count++;
    return count;
}

static bool has_master(const struct catena_cluster *view, uint32_t host)
{
    for (size_t i = 0; i < view->master_count; i++)
        if (view->masters[i].master / HOST_IDS == host)
            return true;
    return false;
}

static uint32_t leader_of(const struct catena_cluster *view)
{
    for (size_t i = 0; i < view->master_count; i++)
        if (view->masters[i].is_leader)
            return view->masters[i].master;
    return 0;
}

static bool leads(const struct membership_facts *facts)
{
    return facts->master_id != 0 && leader_of(facts->view) == facts->master_id;
}

/* R223. Whoever had this host's address before is its former self only if the host has joined with
 * that address. One that it got later may be that of a host which is merely down. */
static bool is_own_address(const struct membership_facts *facts, size_t offset, const char *address)
{
    char own[PEER_ADDRESS_SIZE];
    const char *first = facts->state->first_name;
    return (first[0] == '\0' || strcmp(first, facts->self.name) == 0) &&
           strcmp(peer_address(&facts->self, offset, own), address) == 0;
}

static bool has_joined(const struct membership_facts *facts, const struct contact *contact)
{
    const struct greeting *greeting = &contact->greeting;
    return contact->status == CONTACT_SELF ||
           (contact->status == CONTACT_ANSWERED && greeting->state.phase == HOST_MEMBER &&
            uuid_equal(&greeting->state.cluster, &facts->state->cluster) &&
            count_usable_nodes(facts->view, greeting->state.number) >= greeting->disk_count);
}

/* The listed hosts, from the first, that have joined with all their nodes. */
static size_t count_joined(const struct membership_facts *facts)
{
    size_t count = 0;
    while (count < facts->survey->list.count && has_joined(facts, &facts->survey->contacts[count]))
        count++;
    return count;
}

/* By the view, not by greetings, so that all hosts reach the same answer. */
static bool is_listed(const struct membership_facts *facts, uint32_t host)
{
    const struct peer_list *list = &facts->survey->list;
    char address[PEER_ADDRESS_SIZE];
    for (size_t i = 0; i < facts->view->node_count; i++) {
        const struct catena_node *node = &facts->view->nodes[i];
        for (size_t j = 0; node->node / HOST_IDS == host && j < list->count; j++)
            if (strcmp(node->address, peer_address(&list->items[j], PEERS_PORT_NODES, address)) ==
                0)
                return true;
    }
    return false;
}

static uint32_t first_without_master(const struct membership_facts *facts, bool must_be_listed)
{
    uint32_t host = next_live_host(facts->view, 0);
    while (host != 0 &&
           (has_master(facts->view, host) || (must_be_listed && !is_listed(facts, host))))
        host = next_live_host(facts->view, host);
    return host;
}

/* Hosts take turns by number, the listed ones first. Two hosts keep one master, because two masters
 * would need both. If the hosts of all masters are leaving, one of the others takes over (R70). */
static bool is_next_master(const struct membership_facts *facts)
{
    const struct catena_cluster *view = facts->view;
    bool lacks_third = view->master_count < MEMBERSHIP_MASTERS &&
                       count_live_hosts(view, MEMBERSHIP_MASTERS) == MEMBERSHIP_MASTERS;
    if (!lacks_third && (view->chain_count == 0 || count_staying_masters(view) > 0))
        return false;
    uint32_t host = first_without_master(facts, true);
    /* In a new cluster, the listed hosts are about to join. */
    if (host == 0 && (view->chain_count > 0 || count_joined(facts) == facts->survey->list.count))
        host = first_without_master(facts, false);
    return host == facts->state->number;
}

static bool has_third_host(const struct catena_cluster *view)
{
    uint32_t hosts[2];
    size_t count = 0;
    for (size_t i = 0; i < view->node_count; i++) {
        uint32_t host = view->nodes[i].node / HOST_IDS;
        if (is_drained(view, &view->nodes[i]) || (count > 0 && host == hosts[0]) ||
            (count > 1 && host == hosts[1]))
            continue;
        if (count == 2)
            return true;
        hosts[count++] = host;
    }
    return false;
}

/* R70. Only the follower resigns, and only the leader's view shows that it has been removed. */
static enum membership_change shed_master(const struct membership_facts *facts)
{
    const struct catena_cluster *view = facts->view;
    if (facts->master_id == 0 || leads(facts) || view->chain_count == 0 ||
        !view_is_from_leader(view) || has_third_host(view))
        return MEMBERSHIP_NOTHING;
    if (view_master(view, facts->master_id) == NULL)
        return MEMBERSHIP_RETIRE_MASTER;
    return view->master_count == 2 && count_staying_masters(view) == 2 ? MEMBERSHIP_RESIGN_MASTER
                                                                       : MEMBERSHIP_NOTHING;
}

/* A host that lost all its disks has a new number. Its old nodes are known by their addresses. */
static bool is_former_number(const struct membership_facts *facts, uint32_t host)
{
    const struct catena_cluster *view = facts->view;
    if (host == 0 || count_usable_nodes(view, host) > 0)
        return false;
    for (size_t i = 0; i < view->node_count; i++) {
        if (view->nodes[i].node / HOST_IDS != host)
            continue;
        for (size_t disk = 0; disk < facts->disk_count; disk++)
            if (is_own_address(facts, PEERS_PORT_NODES + disk, view->nodes[i].address))
                return true;
    }
    return false;
}

/* A master's address in the log never changes, so those of its host's nodes count first. */
static bool was_master_here(const struct membership_facts *facts,
                            const struct catena_master *master)
{
    uint32_t host = master->master / HOST_IDS;
    if (host == facts->state->number || is_former_number(facts, host))
        return true;
    return (host == 0 || !host_stays(facts->view, host)) &&
           is_own_address(facts, PEERS_PORT_MASTER, master->address);
}

enum membership_change membership_master_change(const struct membership_facts *facts,
                                                uint32_t *ret_id)
{
    const struct catena_cluster *view = facts->view;
    if (leader_of(view) == 0 || count_usable_nodes(view, facts->state->number) == 0)
        return MEMBERSHIP_NOTHING;
    if (facts->is_master_corrupt && !leads(facts))
        return MEMBERSHIP_SET_MASTER_ASIDE;
    for (size_t i = 0; i < view->master_count; i++) {
        const struct catena_master *master = &view->masters[i];
        if (master->master != facts->master_id && !master->is_reachable &&
            was_master_here(facts, master)) {
            *ret_id = master->master;
            return PLANTED(R70_LOST_MASTER_RESTARTED) ? MEMBERSHIP_START_MASTER
                                                      : MEMBERSHIP_REMOVE_MASTER;
        }
    }
    *ret_id = facts->master_id;
    if (!is_next_master(facts))
        return shed_master(facts);
    if (facts->master_id != 0)
        return MEMBERSHIP_ADD_MASTER;
    *ret_id = host_next_id(facts->state->number, facts->state->last_master_id);
    return MEMBERSHIP_START_MASTER;
}

bool membership_is_replaced(const struct membership_facts *facts, const struct catena_node *node)
{
    const struct catena_cluster *view = facts->view;
    /* Removal starts re-replication, so the new disks have to be there to receive it. */
    if (strcmp(node->state, "down") != 0 ||
        count_usable_nodes(view, facts->state->number) < facts->disk_count)
        return false;
    for (size_t disk = 0; disk < facts->disk_count; disk++)
        if (facts->node_ids[disk] == node->node)
            return false;
    uint32_t host = node->node / HOST_IDS;
    return host == facts->state->number || is_former_number(facts, host);
}

/* A disk that was put into the wrong host must be left as it is, so that it can be moved back. */
bool membership_may_donate(const struct membership_facts *facts, uint32_t id, size_t slot_count)
{
    const struct catena_node *node = view_node(facts->view, id);
    if (!view_is_from_leader(facts->view) || node == NULL)
        return view_is_from_leader(facts->view);
    bool was_here = false;
    for (size_t slot = 0; slot < slot_count; slot++)
        was_here = was_here || is_own_address(facts, PEERS_PORT_NODES + slot, node->address);
    return (strcmp(node->state, "down") == 0 || PLANTED(R207_RUNNING_NODE_DONATES)) &&
           (is_drained(facts->view, node) || (was_here && id / HOST_IDS < facts->state->number));
}

bool membership_first_chains(const struct membership_facts *facts, uint32_t *ret_chains,
                             uint32_t *ret_replicas, struct text *why)
{
    const struct catena_cluster *view = facts->view;
    const struct survey *survey = facts->survey;
    size_t joined = count_joined(facts);
    if (joined < survey->list.count) { /* R69 */
        char address[PEER_ADDRESS_SIZE];
        return fail_because(why, "%s to join",
                            peer_address(&survey->list.items[joined], 0, address));
    }
    const char *missing = NULL;
    if (count_usable_nodes(view, facts->state->number) < facts->disk_count)
        missing = "the nodes of this host to register";
    else if (survey->list.count >= MEMBERSHIP_MASTERS && view->master_count < MEMBERSHIP_MASTERS)
        missing = "three masters";
    else if (!leads(facts))
        missing = "the leader's host to create the chains";
    if (missing != NULL)
        return fail_because(why, "%s", missing);
    size_t nodes = count_all_usable_nodes(view);
    uint32_t chains = (uint32_t)u64_min(nodes * MEMBERSHIP_CHAINS_PER_NODE, MEMBERSHIP_CHAINS_MAX);
    if (chains < MEMBERSHIP_CHAINS_MIN)
        chains = MEMBERSHIP_CHAINS_MIN;
    *ret_chains = facts->chains != 0 ? facts->chains : chains;
    *ret_replicas =
        facts->replicas != 0 ? facts->replicas : (uint32_t)u64_min(nodes, MEMBERSHIP_REPLICAS);
    return true;
}

bool membership_wants_write_floor(const struct membership_facts *facts, uint32_t replicas)
{
    const uint32_t enough = MEMBERSHIP_WRITE_FLOOR + 1; /* to keep writing without one host */
    return facts->view->features >= FEATURES_DEFAULT_FLOOR && replicas >= enough &&
           count_live_hosts(facts->view, enough) == enough;
}

/* Not after a restart or an election, until the nodes that hold the data have reported. Even an
 * empty store has a size. */
static bool is_space_known(const struct catena_cluster *view)
{
    return view->usable_bytes != 0 && view->used_bytes != 0;
}

/* Its free space plus its share of the data, so that other files on the disk do not count. The view
 * lacks the node's reserve, which has to fit above MEMBERSHIP_FILL_PERCENT. */
static uint64_t node_capacity(const struct catena_cluster *view, const struct catena_node *node)
{
    uint64_t bytes = node->space_free;
    for (size_t i = 0; i < view->chain_count; i++)
        for (size_t j = 0; j < view->chains[i].member_count; j++)
            if (view->chains[i].members[j].node == node->node &&
                strcmp(view->chains[i].members[j].role, "joiner") != 0)
                bytes += view->used_bytes / view->chain_count;
    const uint64_t limit = (UINT64_C(1) << 59) / BOUND_NODES; /* for pl_capacity */
    return u64_min(u64_min(bytes, node->space_total), limit);
}

static bool data_fits(const struct catena_cluster *view, uint32_t replicas)
{
    struct pl_node nodes[BOUND_NODES];
    uint64_t bytes[BOUND_NODES];
    uint32_t count = 0;
    if (!is_space_known(view))
        return false;
    for (size_t i = 0; i < view->node_count && count < BOUND_NODES; i++) {
        if (!is_usable(view, &view->nodes[i]))
            continue;
        nodes[count] = (struct pl_node){
            .id = view->nodes[i].node,
            .zone = slice_of_text(view->nodes[i].zone),
            .weight = view->placements[i].weight,
            .host = hash_bytes(slice_of_text(view->placements[i].host), 0) | 1,
        };
        bytes[count++] = node_capacity(view, &view->nodes[i]);
    }
    return count >= replicas && view->used_bytes <= pl_capacity(nodes, count, replicas, bytes) /
                                                        100 * MEMBERSHIP_FILL_PERCENT;
}

/* The highest replication factor up to `wanted` that is in effect already, or has room. */
static uint32_t replicas_with_room(const struct catena_cluster *view, uint32_t wanted)
{
    while (wanted > view->chains[0].replicas && !data_fits(view, wanted))
        wanted--;
    return wanted;
}

/* The replication factor that the number of nodes newly allows; 0: none. */
static uint32_t replicas_wanted(const struct membership_facts *facts)
{
    if (facts->state->number != HOST_NUMBER_FOUNDER || facts->replicas != 0 ||
        facts->view->chain_count == 0)
        return 0;
    uint32_t nodes = (uint32_t)u64_min(count_all_usable_nodes(facts->view), MEMBERSHIP_REPLICAS);
    return nodes > 1 && nodes > facts->state->grown_to ? nodes : 0;
}

uint32_t membership_grown_to(const struct membership_facts *facts)
{
    uint32_t wanted = replicas_wanted(facts);
    uint32_t replicas = wanted == 0 ? 0 : replicas_with_room(facts->view, wanted);
    return replicas > 1 && replicas > facts->state->grown_to ? replicas : 0;
}

uint32_t membership_lacks_space_for(const struct membership_facts *facts)
{
    uint32_t wanted = replicas_wanted(facts);
    if (wanted == 0 || !is_space_known(facts->view))
        return 0;
    return replicas_with_room(facts->view, wanted) < wanted ? wanted : 0;
}

bool membership_is_growing(const struct membership_facts *facts)
{
    const struct catena_cluster *view = facts->view;
    if (count_usable_nodes(view, facts->state->number) == 0)
        return true;
    uint32_t expected =
        is_space_known(view) ? replicas_with_room(view, MEMBERSHIP_REPLICAS) : MEMBERSHIP_REPLICAS;
    return count_live_hosts(view, MEMBERSHIP_MASTERS) == MEMBERSHIP_MASTERS &&
           (view->master_count < MEMBERSHIP_MASTERS ||
            (facts->replicas == 0 && view->chains[0].replicas < expected));
}

bool membership_wants_tls_only(const struct membership_facts *facts)
{
    return leads(facts) && !facts->view->tls_only && facts->view->features >= FEATURES_TRUST;
}

static void suggest_host(struct peer_list *hosts, const char *address, uint16_t port_offset)
{
    struct peer host;
    if (hosts->count == PEER_LIST_MAX || !peer_parse(slice_of_text(address), 0, &host))
        return;
    host.port = (uint16_t)(host.port - port_offset);
    if (!peer_list_has(hosts, &host))
        hosts->items[hosts->count++] = host;
}

/* The node with the lowest port of a host is that of its first directory. */
static bool is_first_of_host(const struct catena_cluster *view, const struct catena_node *node)
{
    for (size_t i = 0; i < view->node_count; i++)
        if (view->nodes[i].node / HOST_IDS == node->node / HOST_IDS &&
            strverscmp(view->nodes[i].address, node->address) < 0)
            return false;
    return true;
}

bool membership_lacks_peers(const struct membership_facts *facts, struct text *list)
{
    const struct catena_cluster *view = facts->view;
    struct peer_list hosts = {.items = {facts->self}, .count = 1};
    if (!survey_is_solitary(facts->survey))
        return false;
    for (size_t i = 0; i < view->master_count; i++)
        if (view->masters[i].master > HOST_IDS &&
            view->masters[i].master / HOST_IDS != facts->state->number)
            suggest_host(&hosts, view->masters[i].address, PEERS_PORT_MASTER);
    for (size_t i = 0; i < view->node_count && hosts.count < MEMBERSHIP_MASTERS; i++) {
        const struct catena_node *node = &view->nodes[i];
        if (node->node > HOST_IDS && node->node / HOST_IDS != facts->state->number &&
            is_first_of_host(view, node))
            suggest_host(&hosts, node->address, PEERS_PORT_NODES);
    }
    for (size_t i = 0; hosts.count > 1 && i < hosts.count; i++) {
        text_append(list, "%s%s", i == 0 ? "" : ",", hosts.items[i].name);
        if (hosts.items[i].port != facts->self.port)
            text_append(list, ":%u", hosts.items[i].port);
    }
    return hosts.count > 1;
}

uint32_t membership_free_number(const struct catena_cluster *view)
{
    uint32_t id = HOST_NUMBER_FOUNDER * HOST_IDS;
    for (size_t i = 0; i < view->node_count; i++)
        id = view->nodes[i].node > id ? view->nodes[i].node : id;
    for (size_t i = 0; i < view->master_count; i++)
        id = view->masters[i].master > id ? view->masters[i].master : id;
    return id / HOST_IDS + 1;
}
