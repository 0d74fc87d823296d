/* Has the head of a chain give up its lost ranges (R144). */
#include <poll.h>

#include "client/io/call.h"
#include "client/io/engine.h"
#include "client/io/rescue/rescue_link.h"
#include "client/io/status.h"

enum { AGAIN_MS = 100 };

static enum catena_status dial_head(struct rescue_link *link, uint32_t chain)
{
    struct catena_cluster *cluster;
    enum catena_status status = catena_cluster_get(link->client, &cluster);
    if (status != CATENA_OK)
        return status;
    status = chain < cluster->chain_count
                 ? fail_text(CATENA_UNREACHABLE, "chain %u has no head; see catena status", chain)
                 : fail_text(CATENA_INVALID, "there is no chain %u", chain);
    for (size_t i = 0; chain < cluster->chain_count && i < cluster->node_count; i++) {
        const struct catena_chain *asked = &cluster->chains[chain];
        if (asked->member_count > 0 && asked->members[0].node == cluster->nodes[i].node)
            status = rescue_link_dial(link, &cluster->nodes[i]);
    }
    catena_cluster_free(cluster);
    return status;
}

enum catena_status catena_admin_give_up(struct catena_client *client, uint32_t chain)
{
    if (client == NULL)
        return fail_text(CATENA_INVALID, "client must not be NULL");
    struct rescue_link link;
    enum catena_status status = rescue_link_open(client, &link);
    uint64_t until_us = deadline_after(client, 0);
    link.copy.chain = chain;
    for (bool is_asking = status == CATENA_OK; is_asking;) {
        struct wire_message reply;
        status = dial_head(&link, chain);
        if (status == CATENA_OK)
            status =
                rescue_link_ask(&link, (struct wire_rescue){.step = WIRE_RESCUE_GIVE_UP}, &reply);
        if (status == CATENA_OK)
            wire_message_release(&reply);
        is_asking = (status == CATENA_BUSY || status == CATENA_UNREACHABLE) &&
                    engine_now_us() < until_us && poll(NULL, 0, AGAIN_MS) == 0;
    }
    rescue_link_close(&link);
    return status == CATENA_OK ? succeed() : status;
}
