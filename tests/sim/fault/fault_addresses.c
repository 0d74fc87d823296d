/* Masters or nodes restart with each other's addresses (R221, R222).
 *
 * With names, each keeps what it advertises, but for a while the names lead to the old addresses.
 * With DHCP and no names, each advertises its new address, and the old ones stay wrong. */
#include "config_master/server/server.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum { PAUSE_MAX_US = 6000000, DOWN_MAX_US = 1500000, STALE_MAX_US = 6000000, REDIAL_US = 1000000 };

/* Gives `a` the address of `b`, and the other way round. Both are down afterwards. */
static void swap(struct sim_process *a, struct sim_process *b)
{
    struct sim_process *const both[] = {a, b};
    char reached_at[SIM_ADDRESS_BYTES];
    world_trace(a->world, "fault: %s and %s swap their addresses", a->name, b->name);
    memcpy(reached_at, a->reached_at, sizeof reached_at);
    memcpy(a->reached_at, b->reached_at, sizeof reached_at);
    memcpy(b->reached_at, reached_at, sizeof reached_at);
    for (size_t i = 0; i < 2; i++) {
        if (both[i]->kind == SIM_NODE) {
            fault_kill_node(both[i], true, DOWN_MAX_US);
        } else if (both[i]->is_up) {
            process_kill(both[i], true);
            fault_start_later(both[i], DOWN_MAX_US);
        }
        if (a->world->options.has_dhcp)
            memcpy(both[i]->address, both[i]->reached_at, sizeof reached_at);
    }
}

static void shuffle(struct world *world, enum sim_kind kind)
{
    for (uint64_t swaps = world_draw(world, 1, 3); swaps > 0; swaps--) {
        struct sim_process *a = fault_pick(world, kind);
        struct sim_process *b = fault_pick(world, kind);
        if (a != b)
            swap(a, b);
    }
}

/* In place of wire/transport/links.c, which replaces a link to the wrong master once the right one
 * answers at that address (D186). The links between masters stay. */
static void redial_misled(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    for (uint32_t i = 0; i < world->processes_count; i++)
        if (world->processes[i]->kind != SIM_MASTER)
            network_end_misled(world->processes[i]);
}

static void refresh_names(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    world_trace(world, "fault ends: names lead to the right addresses");
    for (uint32_t i = 0; i < world->processes_count; i++)
        memcpy(world->processes[i]->reached_at, world->processes[i]->address, SIM_ADDRESS_BYTES);
    world_plan(world, REDIAL_US, redial_misled, NULL, 0);
}

static void next_swap(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.is_over)
        return;
    uint64_t stale_us = world->options.has_dhcp ? 0 : world_draw(world, 1, STALE_MAX_US);
    if (!faults.is_held && !events_hold_faults()) {
        uint64_t kinds = world_draw(world, 1, 3);
        if ((kinds & 1U) != 0)
            shuffle(world, SIM_MASTER);
        if ((kinds & 2U) != 0)
            shuffle(world, SIM_NODE);
        if (!world->options.has_dhcp)
            world_plan(world, stale_us, refresh_names, NULL, 0);
    }
    world_plan(world, stale_us + world_draw(world, 1, PAUSE_MAX_US), next_swap, NULL, 0);
}

void fault_addresses_begin(struct world *world)
{
    if (world->options.swaps)
        world_plan(world, world_draw(world, 1, PAUSE_MAX_US), next_swap, NULL, 0);
}

void fault_addresses_end(struct world *world)
{
    if (world->options.swaps && !world->options.has_dhcp)
        refresh_names(world, NULL, 0);
}

/* A removed master that still runs has no links, so it learns no addresses. */
static bool is_member(const struct server_status *status, uint32_t id)
{
    for (uint32_t i = 0; i < status->masters_count; i++)
        if (status->masters[i].master == id)
            return true;
    return false;
}

bool fault_addresses_are_right(struct world *world, struct text *ret_wrong)
{
    text_clear(ret_wrong);
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        const struct server *server = sim_master_server(process_find(world, SIM_MASTER, id));
        struct server_status status = {0};
        if (server != NULL)
            server_status(server, &status);
        if (status.leader == 0 || !is_member(&status, id))
            continue;
        for (uint32_t i = 0; i < status.masters_count; i++) {
            const struct wire_master_info *info = &status.masters[i];
            const struct sim_process *other = process_find(world, SIM_MASTER, info->master);
            /* With another disk it is not that member, and proves nothing (D11). */
            bool is_running = other->is_up && uuid_equal(&other->hello.disk, &info->disk);
            if (is_running && !slice_equal(info->address, slice_of_text(other->address)))
                text_append(ret_wrong, "master%u says that %s is at %.*s; ", id, other->name,
                            (int)info->address.length, (const char *)info->address.data);
        }
    }
    return ret_wrong->length == 0;
}
