#include "tools/gateway/api/op_cluster.h"

#include "base/bounds.h"
#include "tools/gateway/admin/capacity.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/drain_view.h"
#include "tools/shared/host_change.h"
#include "tools/shared/status_document.h"

enum { MAINTENANCE_SECONDS_MAX = 7 * 86400 };

static void get_status(struct api_call *call)
{
    if (api_load_cluster(call))
        status_document_write(call->out, call->cluster, NULL);
}

static void get_capacity(struct api_call *call)
{
    (void)api_check(call, gw_capacity_write(call->gateway->capacity, call->out));
}

/* ---- nodes and hosts ---- */

struct nodes {
    uint32_t ids[BOUND_NODES];
    uint32_t count;
};

static bool names_host(const struct api_call *call)
{
    return strstr(call->route->path, "{host}") != NULL;
}

/* The node that the path names, or all nodes of its host. */
static bool find_nodes(struct api_call *call, struct nodes *nodes)
{
    uint64_t id = 0;
    if (!api_load_cluster(call))
        return false;
    const struct catena_cluster *cluster = call->cluster;
    bool is_host = names_host(call);
    bool is_number = gw_parse_u64(call->name, &id);
    for (size_t i = 0; i < cluster->node_count && nodes->count < BOUND_NODES; i++)
        if (is_host ? strcmp(cluster->placements[i].host, call->name) == 0
                    : is_number && cluster->nodes[i].node == id)
            nodes->ids[nodes->count++] = cluster->nodes[i].node;
    if (nodes->count > 0)
        return true;
    if (is_host && cluster->host_count == 0)
        return api_fail(call, 503, "ServiceUnavailable",
                        "the hosts are unknown while the masters have no leader; try again");
    return api_fail(call, 404, is_host ? "NoSuchHost" : "NoSuchNode",
                    "the cluster has no %s %s; GET /v1/status lists them",
                    is_host ? "host" : "node", call->name);
}

/* The nodes of a host change one by one. `done` of them came before this one. */
static bool check_step(struct api_call *call, enum catena_status status, uint32_t done)
{
    if (status == CATENA_OK || done == 0)
        return api_check(call, status);
    return api_fail(call, 503, "OutcomeUnknown",
                    "the change stopped after %u of the host's nodes; repeat the request: %s", done,
                    catena_error_text());
}

static bool check_spread(struct api_call *call, const struct nodes *nodes)
{
    struct text text;
    text_init(&text);
    if (names_host(call) && view_drain_refusal(call->cluster, call->name, &text))
        api_fail(call, 400, "InvalidRequest", "%s", text_cstr(&text));
    else if (view_drain_warning(call->cluster, nodes->ids, nodes->count, &text))
        api_warn(call, "%s", text_cstr(&text));
    text_release(&text);
    return call->code == NULL;
}

static bool plan_drain(struct api_call *call, struct nodes *nodes)
{
    struct json *json = api_json(call);
    if (!find_nodes(call, nodes) || !check_spread(call, nodes))
        return false;
    json_array(json, "nodes");
    for (uint32_t i = 0; i < nodes->count; i++) {
        struct catena_drain_plan plan = {0};
        if (!api_check(call, catena_admin_node_drain_plan(call->client, nodes->ids[i], &plan)))
            return false;
        json_object(json, NULL);
        json_number(json, "node", nodes->ids[i]);
        json_number(json, "chains", plan.chains);
        json_number(json, "slots", plan.slots);
        json_number(json, "bytes", plan.bytes);
        json_end(json);
    }
    json_end(json);
    return true;
}

static void estimate_drain(struct api_call *call)
{
    struct nodes nodes = {0};
    if (plan_drain(call, &nodes))
        api_write_warnings(call);
}

static void start_change(struct api_call *call, const struct nodes *nodes, uint64_t maintenance_s)
{
    const struct host_change change = {nodes->ids, nodes->count, maintenance_s};
    bool is_partial = false;
    struct text why;
    text_init(&why);
    enum catena_status status = host_change_start(call->client, &change, &why, &is_partial);
    (void)api_check_text(call, is_partial ? CATENA_OUTCOME_UNKNOWN : status, text_cstr(&why));
    text_release(&why);
}

static void start_drain(struct api_call *call)
{
    struct nodes nodes = {0};
    if (plan_drain(call, &nodes))
        start_change(call, &nodes, 0);
}

static void cancel_drain(struct api_call *call)
{
    struct nodes nodes = {0};
    bool is_good = find_nodes(call, &nodes);
    for (uint32_t i = 0; is_good && i < nodes.count; i++)
        is_good = check_step(call, catena_admin_node_undrain(call->client, nodes.ids[i]), i);
}

static void start_maintenance(struct api_call *call)
{
    struct nodes nodes = {0};
    if (find_nodes(call, &nodes))
        start_change(call, &nodes, api_integer(call->body, "seconds"));
}

static void end_maintenance(struct api_call *call)
{
    struct nodes nodes = {0};
    bool is_good = find_nodes(call, &nodes);
    for (uint32_t i = 0; is_good && i < nodes.count; i++)
        is_good = check_step(call, catena_admin_node_maintenance(call->client, nodes.ids[i], 0), i);
}

/* ---- scrub ---- */

static void get_scrub(struct api_call *call)
{
    if (api_load_cluster(call))
        status_document_scrubs(api_json(call), call->cluster);
}

/* *ret_node is 0 for all nodes. */
static bool find_scrub_node(struct api_call *call, uint32_t *ret_node)
{
    struct nodes nodes = {0};
    if (call->name[0] == '\0' ? !api_load_cluster(call) : !find_nodes(call, &nodes))
        return false;
    for (size_t i = 0; i < call->cluster->node_count; i++) {
        const struct catena_node *node = &call->cluster->nodes[i];
        if (view_node_is_alive(node))
            continue;
        if (node->node == nodes.ids[0])
            return api_fail(call, 409, "Conflict", "node %u is %s: start it first", node->node,
                            node->state);
        if (nodes.count == 0)
            api_warn(call, "node %u is %s and is left out", node->node, node->state);
    }
    *ret_node = nodes.ids[0];
    return true;
}

static void start_scrub(struct api_call *call)
{
    uint32_t node = 0;
    uint64_t rate = api_integer(call->body, "bytes_per_second");
    if (find_scrub_node(call, &node))
        (void)api_check(call, catena_admin_scrub_start(call->client, node, rate));
}

static void stop_scrub(struct api_call *call)
{
    uint32_t node = 0;
    if (find_scrub_node(call, &node))
        (void)api_check(call, catena_admin_scrub_stop(call->client, node));
}

static const struct api_member maintenance[] = {
    {"seconds", API_INTEGER, true, 1, MAINTENANCE_SECONDS_MAX},
    {0},
};
static const struct api_member scrub[] = {
    {"bytes_per_second", API_INTEGER, false, 0, API_INTEGER_MAX},
    {0},
};

const struct api_route api_cluster_routes[] = {
    {"GET", "/v1/status", "GetStatus", get_status, 0, NULL},
    {"GET", "/v1/capacity", "GetCapacity", get_capacity, 0, NULL},
    {"GET", "/v1/nodes/{node}/drain", "EstimateNodeDrain", estimate_drain, 0, NULL},
    {"PUT", "/v1/nodes/{node}/drain", "StartNodeDrain", start_drain, API_CHANGES, NULL},
    {"DELETE", "/v1/nodes/{node}/drain", "CancelNodeDrain", cancel_drain, API_CHANGES, NULL},
    {"PUT", "/v1/nodes/{node}/maintenance", "StartNodeMaintenance", start_maintenance, API_CHANGES,
     maintenance},
    {"DELETE", "/v1/nodes/{node}/maintenance", "EndNodeMaintenance", end_maintenance, API_CHANGES,
     NULL},
    {"GET", "/v1/hosts/{host}/drain", "EstimateHostDrain", estimate_drain, 0, NULL},
    {"PUT", "/v1/hosts/{host}/drain", "StartHostDrain", start_drain, API_CHANGES, NULL},
    {"DELETE", "/v1/hosts/{host}/drain", "CancelHostDrain", cancel_drain, API_CHANGES, NULL},
    {"PUT", "/v1/hosts/{host}/maintenance", "StartHostMaintenance", start_maintenance, API_CHANGES,
     maintenance},
    {"DELETE", "/v1/hosts/{host}/maintenance", "EndHostMaintenance", end_maintenance, API_CHANGES,
     NULL},
    {"GET", "/v1/scrub", "GetScrub", get_scrub, 0, NULL},
    {"POST", "/v1/scrub", "StartScrub", start_scrub, API_CHANGES, scrub},
    {"DELETE", "/v1/scrub", "StopScrub", stop_scrub, API_CHANGES, NULL},
    {"POST", "/v1/nodes/{node}/scrub", "StartNodeScrub", start_scrub, API_CHANGES, scrub},
    {"DELETE", "/v1/nodes/{node}/scrub", "StopNodeScrub", stop_scrub, API_CHANGES, NULL},
    {0},
};
