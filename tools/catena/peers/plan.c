#include "tools/catena/peers/plan.h"

#include <netdb.h>

#include "base/contract.h"
#include "tools/catena/peers/replacement.h"

/* A copy that lives as long as the plan. */
static const char *keep(struct peers *peers, const char *string)
{
    words_add(&peers->strings, "%s", string);
    return peers->strings.items[peers->strings.count - 1];
}

/* `value` is NULL for a flag. */
static void add(struct peers *peers, struct peers_process *process, const char *option,
                const char *value)
{
    size_t count = 0;
    while (process->arguments[count] != NULL)
        count++;
    PRE(count + 2 <= PEERS_ARGUMENTS_MAX);
    process->arguments[count] = option;
    process->arguments[count + 1] = value == NULL ? NULL : keep(peers, value);
}

/* Without one, masters and nodes cannot listen on [::]. */
static bool has_ipv6_address(void)
{
    const struct addrinfo hints = {.ai_flags = AI_ADDRCONFIG | AI_NUMERICHOST};
    struct addrinfo *found = NULL;
    if (getaddrinfo("::", NULL, &hints, &found) != 0)
        return false;
    freeaddrinfo(found);
    return true;
}

/* All addresses, because the one behind a name may change or not be known yet. */
static struct peer listening_at(const struct peers *peers)
{
    struct peer self = host_self(peers);
    if (peer_name_is_loopback(self.name))
        return self;
    bool is_ipv6 = self.name[0] == '[' || (peers->has_dual_stack && has_ipv6_address());
    text_format(self.name, sizeof self.name, "%s", is_ipv6 ? "[::]" : "0.0.0.0");
    return self;
}

static void add_network(struct peers *peers, struct peers_process *process, size_t port_offset,
                        const char *directory, enum certificate_role role)
{
    const struct peer self = host_self(peers);
    const struct peer listening = listening_at(peers);
    char address[PEER_ADDRESS_SIZE];
    char path[PATH_MAX];
    add(peers, process, "--listen", peer_address(&listening, port_offset, address));
    add(peers, process, "--advertise", peer_address(&self, port_offset, address));
    add(peers, process, "--certificate", host_certificate_path(directory, role, path));
    add(peers, process, "--tls", "only");
    process->restarts = peers->restarts;
}

/* Where the masters are now: the addresses in the Raft log may all be outdated. */
static void add_master_addresses(struct peers *peers, struct peers_process *master, bool is_alone)
{
    const struct survey *survey = &peers->survey;
    const struct peer self = host_self(peers);
    uint32_t ids[BOUND_MASTERS] = {master->id};
    size_t count = 1;
    char address[PEER_ADDRESS_SIZE];
    struct text list;
    text_init(&list);
    text_append(&list, "%u=%s", master->id, peer_address(&self, PEERS_PORT_MASTER, address));
    for (size_t i = 0; !is_alone && i < survey->list.count && count < BOUND_MASTERS; i++) {
        const struct greeting *greeting = survey_greeting(survey, i);
        bool is_new = greeting != NULL && greeting->master_id != 0 &&
                      uuid_equal(&greeting->state.cluster, &peers->state.cluster);
        for (size_t j = 0; is_new && j < count; j++)
            is_new = ids[j] != greeting->master_id;
        if (!is_new)
            continue;
        ids[count++] = greeting->master_id;
        text_append(&list, ",%u=%s", greeting->master_id,
                    peer_address(&survey->list.items[i], PEERS_PORT_MASTER, address));
    }
    add(peers, master, "--masters", text_cstr(&list));
    text_release(&list);
}

/* A restore waits for every node, except those of the disks that this host no longer has. */
static void add_restore(struct peers *peers, struct peers_plan *plan)
{
    struct text lost;
    text_init(&lost);
    for (uint32_t id = host_next_id(peers->state.number, 0); id <= peers->state.last_node_id; id++)
        if (!host_has_node(peers, id))
            text_append(&lost, "%s%u", lost.length == 0 ? "" : ",", id);
    add(peers, &plan->master, "--restore", peers->options->restore);
    plan->is_restoring = true;
    plan->lost_nodes = keep(peers, text_cstr(&lost));
    text_release(&lost);
}

static void fill_master(struct peers *peers, struct peers_plan *plan)
{
    struct peers_process *master = &plan->master;
    master->id = peers->master_id;
    add_network(peers, master, PEERS_PORT_MASTER, peers->options->home, CERTIFICATE_MASTER);
    add_master_addresses(peers, master, peers->state.phase == HOST_FOUNDING);
    /* R70: if the directory vanishes later, the master must not start again with an empty log. */
    if (!peers->is_master_initialized)
        peers->is_master_initialized = host_master_is_initialized(peers->options->home);
    /* Unlike a restore, a rebuild gives up no node by itself: nothing else knows what it holds. */
    plan->is_restoring = peers->wants_restore && peers->options->wants_rebuild;
    if (plan->is_restoring)
        add(peers, master, "--rebuild", NULL);
    if (peers->is_master_initialized || plan->is_restoring)
        return;
    if (peers->state.phase == HOST_FOUNDING)
        add(peers, master, "--bootstrap", NULL);
    else if (peers->wants_restore)
        add_restore(peers, plan);
    else
        add(peers, master, "--join", NULL);
}

void host_plan_fill(struct peers *peers, struct peers_plan *ret_plan)
{
    const struct peers_options *options = peers->options;
    char masters[HOST_MASTERS_SIZE];
    char path[PATH_MAX];
    words_release(&peers->strings);
    host_find_masters(peers, peers->state.masters, masters);
    *ret_plan = (struct peers_plan){.cluster = peers->state.cluster,
                                    .host = peers->state.domain,
                                    .masters = keep(peers, masters),
                                    .warning = keep(peers, text_cstr(&peers->warning)),
                                    .reloads = peers->reloads};
    if (peers->warning.length == 0)
        ret_plan->warning = replacement_warning(peers);
    ret_plan->operator_certificate =
        keep(peers, host_certificate_path(options->home, CERTIFICATE_OPERATOR, path));
    ret_plan->gateway_certificate =
        keep(peers, host_certificate_path(options->home, CERTIFICATE_GATEWAY, path));
    if (peers->master_id != 0)
        fill_master(peers, ret_plan);
    for (size_t i = 0; i < options->disk_count + options->donor_count; i++) {
        struct peers_process *node = &ret_plan->nodes[i];
        node->id = peers->node_ids[i];
        add_network(peers, node, PEERS_PORT_NODES + options->disks[i].slot,
                    options->disks[i].directory, CERTIFICATE_NODE);
        add(peers, node, "--masters", masters);
    }
}
