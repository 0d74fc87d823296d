#include "tools/shared/host_change.h"

#include "base/bounds.h"
#include "tools/shared/cluster_view.h"

static bool has_begun(const struct catena_cluster *cluster, const struct host_change *change,
                      uint32_t node)
{
    if (change->maintenance_s == 0)
        return view_drain(cluster, node) != NULL;
    for (size_t i = 0; i < cluster->maintenance_count; i++)
        if (cluster->maintenances[i].node == node)
            return true;
    return false;
}

static enum catena_status set_node(struct catena_client *client, const struct host_change *change,
                                   uint32_t node, bool is_on)
{
    if (change->maintenance_s != 0)
        return catena_admin_node_maintenance(client, node, is_on ? change->maintenance_s : 0);
    return is_on ? catena_admin_node_drain(client, node) : catena_admin_node_undrain(client, node);
}

/* Puts the nodes first for which the change is new, because only they can be refused. Returns their
 * number, or 0 if the leader does not say which they are. */
static uint32_t order_nodes(struct catena_client *client, const struct host_change *change,
                            uint32_t order[BOUND_NODES])
{
    struct catena_cluster *cluster = NULL;
    bool is_known = change->count > 1 && catena_cluster_get(client, &cluster) == CATENA_OK &&
                    view_is_from_leader(cluster);
    uint32_t front = 0;
    uint32_t back = change->count;
    for (uint32_t i = 0; i < change->count; i++) {
        uint32_t node = change->nodes[i];
        order[is_known && !has_begun(cluster, change, node) ? front++ : --back] = node;
    }
    catena_cluster_free(cluster);
    return front;
}

enum catena_status host_change_start(struct catena_client *client, const struct host_change *change,
                                     struct text *why, bool *ret_is_partial)
{
    uint32_t order[BOUND_NODES] = {0};
    uint32_t undoable = order_nodes(client, change, order);
    uint32_t done = 0;
    enum catena_status status = CATENA_OK;
    while (done < change->count && status == CATENA_OK) {
        status = set_node(client, change, order[done], true);
        done += status == CATENA_OK;
    }
    if (status == CATENA_OK)
        return status;
    text_append(why, "%s", catena_error_text());
    bool is_refused = status == CATENA_INVALID || status == CATENA_BUSY;
    while (is_refused && done > 0 && done <= undoable &&
           set_node(client, change, order[done - 1], false) == CATENA_OK)
        done--;
    if (done > 0)
        text_append(why, "; %u of the host's nodes stay changed: repeat the change, or cancel it",
                    done);
    else if (is_refused && change->count > 1)
        text_append(why, "; the whole host was refused, and its nodes are as they were");
    *ret_is_partial = done > 0;
    return status;
}
