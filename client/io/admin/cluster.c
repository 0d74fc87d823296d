/* The cluster as people see it: the leader's status and a map at least as new. */
#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/text.h"
#include "base/tls/tls.h"
#include "client/io/admin/coding.h"
#include "client/io/admin/quota.h"
#include "client/io/admin_call.h"
#include "client/io/client.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "placement/placement.h"
#include "wire/transport/forks.h"

enum { NEW_MAP_MS = 2000 }; /* so long a first map is waited for */
/* R162: with the default timeouts, a new leader has a report or a verdict of every node by then. */
enum { SETTLE_MS = 2000, SETTLE_PAUSE_MS = 25 };

/* The public struct and the memory of everything it points to. */
struct box {
    struct catena_cluster cluster; /* first */
    struct wire_backing *memory;
    struct wire_message status; /* the masters' reply */
};

static char *keep_text(struct box *box, struct slice text)
{
    char *copy = wire_backing_alloc(box->memory, text.length + 1);
    if (text.length > 0)
        memcpy(copy, text.data, text.length);
    copy[text.length] = '\0';
    return copy;
}

/* Never NULL, also if it is empty. */
static void *keep_array(struct box *box, size_t count, size_t item_bytes)
{
    return wire_backing_alloc(box->memory, (count + 1) * item_bytes);
}

static void take_damages(struct box *box, const struct wire_scrub *from, struct catena_scrub *to)
{
    to->damages = keep_array(box, from->damages_count, sizeof *to->damages);
    to->damage_count = from->damages_count;
    for (uint32_t i = 0; i < from->damages_count; i++)
        to->damages[i] = (struct catena_damage){
            .chain = from->damages[i].chain,
            .is_fetching = from->damages[i].repair == WIRE_REPAIR_IN_PLACE,
            .is_lost = from->damages[i].repair == WIRE_REPAIR_LOST,
            .is_set_aside = from->damages[i].repair == WIRE_REPAIR_SET_ASIDE,
            .is_unverified = from->damages[i].repair == WIRE_REPAIR_UNVERIFIED,
            .found_ms = from->damages[i].found_ms,
            .repaired_ms = from->damages[i].repaired_ms,
            .text = keep_text(box, from->damages[i].text),
        };
}

static void take_scrubs(struct box *box, const struct wire_admin_reply *reply)
{
    struct catena_cluster *cluster = &box->cluster;
    cluster->scrub_count = reply->scrubs_count;
    cluster->scrubs = keep_array(box, reply->scrubs_count, sizeof *cluster->scrubs);
    for (uint32_t i = 0; i < reply->scrubs_count; i++) {
        const struct wire_scrub *from = &reply->scrubs[i];
        cluster->scrubs[i] = (struct catena_scrub){
            .node = from->node,
            .is_running = from->state == WIRE_SCRUB_RUNNING || from->state == WIRE_SCRUB_WAITING,
            .is_waiting = from->state == WIRE_SCRUB_WAITING,
            .is_conclusive = from->is_conclusive,
            .pass_ms = from->pass_ms,
            .chains = from->chains,
            .chains_done = from->chains_done,
            .bytes = from->bytes,
            .bytes_done = from->bytes_done,
            .bytes_per_second = from->bytes_per_second,
            .last_begun_ms = from->last_begun_ms,
            .last_ended_ms = from->last_ended_ms,
            .last_bytes = from->last_bytes,
            .damaged = from->damaged,
        };
        take_damages(box, from, &cluster->scrubs[i]);
    }
}

static void take_outlook(struct box *box, const struct wire_admin_reply *reply)
{
    struct catena_cluster *cluster = &box->cluster;
    cluster->moves = (struct catena_moves){
        .is_on = reply->moves.is_on,
        .under_way = reply->moves.under_way,
        .left = reply->moves.left,
        .done = reply->moves.done,
        .elapsed_ms = reply->moves.elapsed_ms,
        .bytes_left = reply->moves.bytes_left,
        .waits_for = keep_text(box, reply->moves.waits_for),
        .old_copies = reply->moves.old_copies,
    };
    cluster->drain_count = reply->drains_count;
    cluster->drains = keep_array(box, reply->drains_count, sizeof *cluster->drains);
    for (uint32_t i = 0; i < reply->drains_count; i++)
        cluster->drains[i] =
            (struct catena_drain){.node = reply->drains[i].node, .chains = reply->drains[i].chains};
    cluster->trouble_count = reply->troubles_count;
    cluster->troubles = keep_array(box, reply->troubles_count, sizeof *cluster->troubles);
    cluster->trouble_until_ms =
        keep_array(box, reply->troubles_count, sizeof *cluster->trouble_until_ms);
    for (uint32_t i = 0; i < reply->troubles_count; i++) {
        const struct wire_trouble *from = &reply->troubles[i];
        cluster->troubles[i] = (struct catena_trouble){
            .chain = from->chain,
            .since_ms = from->since_ms,
            .why = keep_text(box, from->why),
            .next = keep_text(box, from->next),
            .advice = keep_text(box, from->advice),
        };
        cluster->trouble_until_ms[i] = from->until_ms;
    }
    cluster->maintenance_count = reply->maintenances_count;
    cluster->maintenances =
        keep_array(box, reply->maintenances_count, sizeof *cluster->maintenances);
    for (uint32_t i = 0; i < reply->maintenances_count; i++)
        cluster->maintenances[i] = (struct catena_maintenance){
            .node = reply->maintenances[i].node, .left_ms = reply->maintenances[i].left_ms};
}

static void take_split(struct box *box, const struct wire_split *split)
{
    box->cluster.split = (struct catena_split){
        .wanted = split->wanted,
        .chain = split->chain,
        .done = split->done,
        .elapsed_ms = split->elapsed_ms,
        .text = keep_text(box, split->text),
    };
}

static void take_certificates(struct box *box, const struct wire_admin_reply *reply)
{
    struct catena_cluster *cluster = &box->cluster;
    size_t most = reply->masters_count + reply->certificates_count + 1; /* and our own */
    cluster->certificates = wire_backing_alloc(box->memory, most * sizeof *cluster->certificates);
    for (uint32_t i = 0; i < reply->masters_count; i++)
        if (reply->masters[i].certificate_end_s != 0)
            cluster->certificates[cluster->certificate_count++] =
                (struct catena_certificate){.role = "master",
                                            .number = reply->masters[i].master,
                                            .until_s = reply->masters[i].certificate_end_s};
    for (uint32_t i = 0; i < reply->certificates_count; i++) {
        const struct wire_certificate *from = &reply->certificates[i];
        cluster->certificates[cluster->certificate_count++] =
            (struct catena_certificate){.role = from->node != 0 ? "node" : "gateway",
                                        .number = from->node != 0 ? from->node : from->gateway,
                                        .until_s = from->end_s};
    }
}

static void take_certificate_uses(struct box *box, const struct wire_admin_reply *reply)
{
    static const char *const roles[] = {"master", "node", "gateway"}; /* by enum wire_server */
    struct catena_cluster *cluster = &box->cluster;
    cluster->certificate_uses =
        keep_array(box, reply->certificate_uses_count, sizeof *cluster->certificate_uses);
    for (uint32_t i = 0; i < reply->certificate_uses_count; i++) {
        const struct wire_certificate_use *from = &reply->certificate_uses[i];
        if (from->server >= ARRAY_COUNT(roles))
            continue;
        struct catena_certificate_use *to =
            &cluster->certificate_uses[cluster->certificate_use_count++];
        *to = (struct catena_certificate_use){.role = roles[from->server], .number = from->number};
        certificate_serial_format(from->serial, to->serial);
    }
}

/* A gateway's may be there already. */
static void take_own_certificate(const struct catena_client *client, struct catena_cluster *cluster)
{
    struct certificate_name name;
    int64_t until_s;
    if (tls_use_of(client->tls) == TLS_ACCEPT || cluster->certificates == NULL)
        return;
    forks_block();
    tls_holder(client->tls, &name, &until_s);
    forks_unblock();
    const char *role = certificate_role_name(name.role);
    size_t at = 0;
    while (at < cluster->certificate_count && (strcmp(cluster->certificates[at].role, role) != 0 ||
                                               cluster->certificates[at].number != name.number))
        at++;
    cluster->certificate_count += at == cluster->certificate_count;
    cluster->certificates[at] = (struct catena_certificate){
        .role = role, .number = name.number, .until_s = (uint64_t)until_s, .is_own = true};
}

static void take_quotas(struct box *box, const struct wire_admin_reply *reply)
{
    struct catena_cluster *cluster = &box->cluster;
    cluster->quota_count = reply->quotas_count;
    cluster->quotas = keep_array(box, reply->quotas_count, sizeof *cluster->quotas);
    for (uint32_t i = 0; i < reply->quotas_count; i++)
        quota_fill(&reply->quotas[i], &cluster->quotas[i]);
    cluster->quotas_set = reply->quotas_set;
    cluster->quotas_reached = reply->quotas_reached;
}

static void take_coding(struct box *box, const struct wire_admin_reply *reply)
{
    struct catena_cluster *cluster = &box->cluster;
    if (reply->coding_count > 0)
        cluster->coding = coding_status_copy(box->memory, &reply->coding[0]);
    cluster->drain_slots = keep_array(box, reply->drains_count, sizeof *cluster->drain_slots);
    for (uint32_t i = 0; i < reply->drains_count; i++)
        cluster->drain_slots[i] = reply->drains[i].slots;
    cluster->fragment_scrubs =
        keep_array(box, reply->scrubs_count, sizeof *cluster->fragment_scrubs);
    for (uint32_t i = 0; i < reply->scrubs_count; i++)
        cluster->fragment_scrubs[i] = (struct catena_fragment_scrub){
            .corrupt = reply->scrubs[i].fragments_corrupt,
            .lacking = reply->scrubs[i].fragments_lacking,
            .is_auditing = reply->scrubs[i].is_auditing,
        };
}

static void take_layout(struct box *box, const struct wire_layout *layout)
{
    box->cluster.host_count = layout->hosts;
    box->cluster.usable_bytes = layout->usable_bytes;
    box->cluster.used_bytes = layout->used_bytes;
    box->cluster.chains_advised = layout->chains_advised;
}

static void take_durability(struct catena_cluster *cluster, const struct wire_admin_reply *reply)
{
    cluster->write_floor = reply->write_floor;
    if (reply->single_count == 0)
        return;
    cluster->single_disk_writes = (struct catena_single_disk_writes){
        .total = reply->single->total,
        .recent = reply->single->recent,
        .first_ms = reply->single->first_ms,
        .last_ms = reply->single->last_ms,
        .node = reply->single->node,
    };
}

/* A follower knows no alarms, and its answer must not pass for good health. */
static const char *alarms_of(struct box *box, const struct wire_admin_reply *reply)
{
    char text[200];
    if (reply->value == reply->leader)
        return keep_text(box, reply->text);
    text_format(text, sizeof text,
                "the leader, master %u, cannot be reached from here, so alarms and corruption are "
                "not known: check that it runs, and the network to it. ",
                reply->leader);
    return keep_text(box, slice_of_text(text));
}

/* The leader awaits reports, or a majority of the masters is about to elect one. */
static bool is_unsettled(const struct wire_admin_reply *reply)
{
    uint32_t reachable = 0;
    for (uint32_t i = 0; i < reply->masters_count; i++)
        reachable += reply->masters[i].reachable;
    for (uint32_t i = 0; i < reply->spaces_count; i++)
        if (reply->spaces[i].is_suspect)
            return true;
    return reply->leader == 0 && 2 * reachable > reply->masters_count;
}

static void take_masters(struct box *box)
{
    const struct wire_admin_reply *reply = &box->status.u.admin_reply;
    struct catena_cluster *cluster = &box->cluster;
    cluster->term = reply->term;
    cluster->version = reply->version;
    cluster->alarms = reply->leader != 0 ? alarms_of(box, reply) : "";
    take_scrubs(box, reply);
    take_outlook(box, reply);
    take_split(box, &reply->split);
    take_certificates(box, reply);
    take_certificate_uses(box, reply);
    take_layout(box, &reply->layout);
    take_quotas(box, reply);
    take_coding(box, reply);
    take_durability(cluster, reply);
    cluster->features = reply->features;
    cluster->features_text = keep_text(box, reply->features_text);
    cluster->tls_only = reply->tls_only;
    cluster->time_ms = reply->time_ms;
    cluster->clock_ms = reply->clock_ms;
    cluster->notices = keep_text(box, reply->notices);
    cluster->plain_text = keep_text(box, reply->plain_text);
    cluster->stop =
        reply->stop > WIRE_STOP_LEAVING ? CATENA_STOP_NONE : (enum catena_stop)reply->stop;
    cluster->stop_text = keep_text(box, reply->stop_text);
    cluster->master_count = reply->masters_count;
    cluster->masters = keep_array(box, reply->masters_count, sizeof *cluster->masters);
    for (uint32_t i = 0; i < reply->masters_count; i++) {
        const struct wire_master_info *info = &reply->masters[i];
        cluster->masters[i] = (struct catena_master){
            .master = info->master,
            .address = keep_text(box, info->address),
            .is_leader = info->is_leader || (reply->leader != 0 && info->master == reply->leader),
            .is_reachable = info->reachable,
            .pid = info->pid,
        };
    }
}

static const char *state_name(uint8_t state)
{
    static const char *const names[] = {"alive", "suspect", "down"};
    return state < ARRAY_COUNT(names) ? names[state] : "unknown";
}

static int compare_nodes(const void *a, const void *b)
{
    uint32_t x = ((const struct catena_node *)a)->node;
    uint32_t y = ((const struct catena_node *)b)->node;
    return x < y ? -1 : x > y;
}

/* What the leader says of their space is newer than what the map says. */
static void take_nodes(struct box *box, const struct cl_map *map)
{
    const struct wire_admin_reply *reply = &box->status.u.admin_reply;
    struct catena_cluster *cluster = &box->cluster;
    cluster->nodes =
        wire_backing_alloc(box->memory, (map->nodes.count + 1) * sizeof *cluster->nodes);
    size_t cursor = 0;
    const struct cl_node *node;
    while ((node = map_next(&map->nodes, &cursor, NULL)) != NULL)
        cluster->nodes[cluster->node_count++] = (struct catena_node){
            .node = node->node,
            .incarnation = node->incarnation,
            .address = keep_text(box, slice_of_text(node->address)),
            .zone = keep_text(box, slice_of_text(node->zone)),
            /* R162: without a leader nobody vouches for a node, or renews its lease. */
            .state =
                state_name(node->state == WIRE_NODE_ALIVE && reply->leader == 0 ? WIRE_NODE_SUSPECT
                                                                                : node->state),
            .pid = node->pid,
            .space_total = node->space_total,
            .space_free = node->space_free,
        };
    if (cluster->node_count > 1)
        qsort(cluster->nodes, cluster->node_count, sizeof *cluster->nodes, compare_nodes);
    cluster->placements = keep_array(box, cluster->node_count, sizeof *cluster->placements);
    cluster->volumes = keep_array(box, cluster->node_count, sizeof *cluster->volumes);
    memset(cluster->volumes, 0, cluster->node_count * sizeof *cluster->volumes);
    for (size_t i = 0; i < cluster->node_count; i++)
        cluster->placements[i] = (struct catena_placement){.host = ""};
    for (uint32_t i = 0; i < reply->spaces_count; i++) {
        const struct wire_node_space *space = &reply->spaces[i];
        const struct catena_node key = {.node = space->node};
        struct catena_node *found = bsearch(&key, cluster->nodes, cluster->node_count,
                                            sizeof *cluster->nodes, compare_nodes);
        if (found == NULL)
            continue;
        if (space->is_suspect && found->state == state_name(WIRE_NODE_ALIVE))
            found->state = state_name(WIRE_NODE_SUSPECT);
        cluster->volumes[found - cluster->nodes] = space->volume;
        found->space_total = space->total;
        found->space_free = space->free;
        cluster->placements[found - cluster->nodes] = (struct catena_placement){
            .host = keep_text(box, space->host),
            .weight = space->weight,
            .is_weight_set = space->is_weight_set,
            .used_percent = space->used_percent,
        };
    }
}

static const char *role_of(const struct cl_row *row, uint32_t position)
{
    if (row->members_count == 1)
        return "single";
    if (position == 0)
        return "head";
    return position + 1 == row->members_count ? "tail" : "middle";
}

static struct catena_member member_of(struct box *box, const struct cl_map *map,
                                      const struct wire_member *member, const char *role)
{
    const struct cl_node *node = map_get(&map->nodes, member->node);
    return (struct catena_member){
        .node = member->node,
        .incarnation = member->incarnation,
        .role = role,
        .address = node == NULL ? "" : keep_text(box, slice_of_text(node->address)),
        .pid = node == NULL ? 0 : node->pid,
    };
}

static void take_chains(struct box *box, const struct cl_map *map)
{
    struct catena_cluster *cluster = &box->cluster;
    cluster->chain_count = map->chain_count;
    cluster->chains_founded = map->chains_founded;
    cluster->chains_wanted = map->chains_wanted;
    cluster->chains = keep_array(box, map->chain_count, sizeof *cluster->chains);
    for (uint32_t i = 0; i < map->chain_count; i++) {
        const struct cl_row *row = &map->rows[i];
        struct catena_chain *chain = &cluster->chains[i];
        *chain = (struct catena_chain){
            .chain = i,
            .epoch = row->epoch,
            .replicas = row->replicas,
            .is_frozen = row->frozen,
        };
        chain->members = keep_array(box, row->members_count, sizeof *chain->members);
        for (uint32_t m = 0; m < row->members_count; m++)
            chain->members[chain->member_count++] =
                member_of(box, map, &row->members[m], role_of(row, m));
        if (row->joiner.node != 0)
            chain->members[chain->member_count++] = member_of(box, map, &row->joiner, "joiner");
    }
}

/* The map may have more chains than the leader has told of. */
static void take_exposures(struct box *box)
{
    struct slice told = box->status.u.admin_reply.layout.exposures;
    struct catena_cluster *cluster = &box->cluster;
    cluster->exposures = keep_array(box, cluster->chain_count, sizeof *cluster->exposures);
    for (size_t i = 0; i < cluster->chain_count; i++) {
        bool is_known = i < told.length && told.data[i] <= WIRE_EXPOSURE_HOST;
        cluster->exposures[i] =
            is_known ? (enum catena_exposure)told.data[i] : CATENA_EXPOSURE_NONE;
    }
}

static void take_map(struct wait *wait, const struct call_end *end)
{
    if (end->result->err != ERR_OK)
        return;
    struct box *box = wait->context;
    (void)uuid_format(&end->map->cluster, box->cluster.cluster);
    box->cluster.version = end->map->version;
    take_nodes(box, end->map);
    take_chains(box, end->map);
    take_exposures(box);
}

void catena_cluster_free(struct catena_cluster *cluster)
{
    if (cluster == NULL)
        return;
    struct box *box = (struct box *)(void *)cluster;
    wire_backing_free(box->memory);
    wire_message_release(&box->status);
    mem_free(box);
}

/* R162: asks again while the answer is unsettled, so that a change of leader raises no false alarm.
 * That takes at most half of the call's time. */
static enum catena_status get_status(struct catena_client *client, uint64_t deadline_us,
                                     struct wire_message *ret_status)
{
    uint32_t settle_ms = client->timeout_ms / 2 < SETTLE_MS ? client->timeout_ms / 2 : SETTLE_MS;
    uint64_t until_us = engine_now_us() + settle_ms * 1000ULL;
    const struct cl_submit submit = {.admin_op = WIRE_ADMIN_STATUS, .deadline_us = deadline_us};
    for (;;) {
        enum catena_status status = admin_call(client, submit, ret_status);
        const struct cl_submit pause = {.kind = CL_OP_TIMER,
                                        .deadline_us = deadline_after(client, SETTLE_PAUSE_MS)};
        if (status != CATENA_OK || !is_unsettled(&ret_status->u.admin_reply) ||
            pause.deadline_us > until_us)
            return status;
        wire_message_release(ret_status);
        status = call_run(client, pause, NULL, NULL);
        if (status != CATENA_OK)
            return status;
    }
}

static enum catena_status get_map(struct catena_client *client, uint64_t deadline_us,
                                  struct box *box)
{
    if (client->may_lack_quorum && box->cluster.version == 0 &&
        box->status.u.admin_reply.leader == 0)
        return CATENA_OK;
    /* A master without a map has just started, or no node has joined yet. */
    uint64_t soon_us = deadline_after(client, NEW_MAP_MS);
    if (box->cluster.version == 0 && soon_us < deadline_us)
        deadline_us = soon_us;
    const struct cl_submit submit = {
        .kind = CL_OP_MAP, .version = box->cluster.version, .deadline_us = deadline_us};
    return call_run(client, submit, take_map, box);
}

enum catena_status catena_cluster_get(struct catena_client *client,
                                      struct catena_cluster **ret_cluster)
{
    if (client == NULL || ret_cluster == NULL)
        return fail_text(CATENA_INVALID, "client and ret_cluster must not be NULL");
    enum catena_status status = check_may_block(client);
    if (status != CATENA_OK)
        return status;
    uint64_t deadline_us = deadline_after(client, 0);
    struct box *box = mem_calloc(1, sizeof *box);
    box->memory = wire_backing_new(4096);
    status = get_status(client, deadline_us, &box->status);
    if (status == CATENA_OK) {
        take_masters(box);
        status = get_map(client, deadline_us, box);
    }
    if (status != CATENA_OK) {
        catena_cluster_free(&box->cluster);
        return status;
    }
    take_own_certificate(client, &box->cluster);
    *ret_cluster = &box->cluster;
    return succeed();
}

enum catena_status catena_locate(struct catena_client *client, const char *bucket, const void *key,
                                 size_t key_length, struct catena_cluster **ret_cluster,
                                 const struct catena_chain **ret_chain)
{
    struct target target;
    enum catena_status status = target_make(client, bucket, key, key_length, NULL, &target);
    if (status != CATENA_OK)
        return status;
    target_release(&target);
    if (ret_cluster == NULL || ret_chain == NULL)
        return fail_text(CATENA_INVALID, "ret_cluster and ret_chain must not be NULL");
    struct cl_submit submit = {.admin_op = WIRE_ADMIN_BUCKET_GET, .bucket = slice_of_text(bucket)};
    struct wire_message message;
    status = admin_call(client, submit, &message);
    uint64_t bucket_id = message.u.admin_reply.value;
    wire_message_release(&message);
    if (status != CATENA_OK)
        return status;
    struct catena_cluster *cluster;
    status = catena_cluster_get(client, &cluster);
    if (status != CATENA_OK)
        return status;
    if (cluster->chain_count == 0) {
        catena_cluster_free(cluster);
        return fail_text(CATENA_UNREACHABLE,
                         "locate %s: the cluster has no chains yet; initialise them first", bucket);
    }
    uint32_t chain = pl_chain(bucket_id, slice_of(key, key_length), cluster->chains_founded,
                              (uint32_t)cluster->chain_count);
    *ret_cluster = cluster;
    *ret_chain = &cluster->chains[chain];
    return succeed();
}
