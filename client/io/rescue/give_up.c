/* Has the head of a chain give up its lost ranges (R144). */
#include <poll.h>

#include "base/features.h"
#include "client/io/call.h"
#include "client/io/engine.h"
#include "client/io/rescue/rescue_link.h"
#include "client/io/status.h"

enum { AGAIN_MS = 100 };

/* `node` 0: the head of the link's chain. */
static enum catena_status dial(struct rescue_link *link, uint32_t node)
{
    struct catena_cluster *cluster;
    uint32_t chain = link->copy.chain;
    enum catena_status status = catena_cluster_get(link->client, &cluster);
    if (status != CATENA_OK)
        return status;
    if (node == 0 && chain < cluster->chain_count && cluster->chains[chain].member_count > 0)
        node = cluster->chains[chain].members[0].node;
    status = node == 0
                 ? fail_text(CATENA_UNREACHABLE, "chain %u has no head; see catena status", chain)
                 : fail_text(CATENA_UNREACHABLE, "the cluster knows no node %u", node);
    for (size_t i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].node == node)
            status = rescue_link_dial(link, &cluster->nodes[i]);
    catena_cluster_free(cluster);
    return status;
}

/* Repeats the order until it is carried out, or until the client's deadline. */
static enum catena_status order(struct rescue_link *link, uint32_t node, enum wire_rescue_step step)
{
    uint64_t until_us = deadline_after(link->client, 0);
    enum catena_status status;
    do {
        struct wire_message reply;
        status = dial(link, node);
        if (status == CATENA_OK)
            status = rescue_link_ask(link, (struct wire_rescue){.step = (uint8_t)step}, &reply);
        if (status == CATENA_OK)
            wire_message_release(&reply);
    } while ((status == CATENA_BUSY || status == CATENA_UNREACHABLE) &&
             engine_now_us() < until_us && poll(NULL, 0, AGAIN_MS) == 0);
    return status;
}

/* The lost records may be what was recovered from any set-aside copy (R62). A copy without the mark
 * may be under recovery. */
static enum catena_status unmark_copies(struct rescue_link *link)
{
    struct catena_copies copies = {0};
    enum catena_status status = catena_admin_copies_list(link->client, &copies);
    for (size_t i = 0; i < copies.count && status == CATENA_OK; i++) {
        const struct catena_copy *copy = &copies.items[i];
        if (copy->state != CATENA_COPY_SET_ASIDE && copy->state != CATENA_COPY_RECOVERED)
            continue;
        link->copy = (struct wire_rescue){
            .number = copy->number, .chain = copy->chain, .restart_epoch = copy->restart_epoch};
        status = order(link, copy->node, WIRE_RESCUE_UNMARK);
        if (status == status_of_err(ERR_NOT_FOUND)) /* it was discarded meanwhile */
            status = CATENA_OK;
    }
    catena_copies_release(&copies);
    return status;
}

enum catena_status catena_admin_give_up(struct catena_client *client, uint32_t chain)
{
    if (client == NULL)
        return fail_text(CATENA_INVALID, "client must not be NULL");
    struct catena_cluster *cluster;
    enum catena_status status = catena_cluster_get(client, &cluster);
    if (status != CATENA_OK)
        return status;
    bool has_chain = chain < cluster->chain_count;
    bool has_level = cluster->features >= FEATURES_LOSSES; /* otherwise the head refuses */
    catena_cluster_free(cluster);
    if (!has_chain)
        return fail_text(CATENA_INVALID, "there is no chain %u", chain);
    struct rescue_link link;
    status = rescue_link_open(client, &link);
    if (status == CATENA_OK && has_level)
        status = unmark_copies(&link);
    link.copy = (struct wire_rescue){.chain = chain};
    if (status == CATENA_OK)
        status = order(&link, 0, WIRE_RESCUE_GIVE_UP);
    rescue_link_close(&link);
    return status == CATENA_OK ? succeed() : status;
}
