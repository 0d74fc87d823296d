#include "tests/scenario/restart/restarts.h"

void order_restart(uint32_t chain, uint32_t node)
{
    struct world_row *row = &world->rows[chain];
    world->tells_deaths = true;
    for (uint32_t i = 0; i < row->members_count; i++)
        if (row->members[i].node != node && world->nodes[row->members[i].node].core != NULL)
            world_crash(world, row->members[i].node, SIZE_MAX);
    world->filter = NULL;
    world_lose_messages(world);
    struct wire_restart restart = {.epoch = row->epoch + 1};
    if ((world->nodes[node].flags[chain] & WIRE_REPORT_HOLDS) != 0)
        restart.position = world_view(world, node, chain).applied;
    if (row->restarts_count == BOUND_RESTARTS) { /* as the masters do */
        if (origin_compare(row->restarts[0].position, row->restarts[1].position) < 0)
            row->restarts[1].position = row->restarts[0].position;
        memmove(row->restarts, row->restarts + 1, --row->restarts_count * sizeof restart);
    }
    row->restarts[row->restarts_count++] = restart;
    row->frozen = false;
    world_row(world, chain, &node, 1, 0);
}

void restart_from(uint32_t chain, uint32_t node)
{
    order_restart(chain, node);
    world_push_all(world);
    world_advance(world, SETTLE_US);
}

static bool loses_ranges(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS;
}

void begin_resync(uint32_t node)
{
    world->are_resyncs_full = true;
    world->filter = loses_ranges;
    world_row_push(world, 0, "1", node);
    world_advance(world, SETTLE_US);
    ck_assert(world_view(world, node, 0).is_syncing);
}

bool has_alarm(const char *part)
{
    return strstr(text_cstr(&world->alarms), part) != NULL;
}
