/* The driver of a master that was started with --restore, until it has its founding state:
 * config_master/core/restore/restore.h over simulated parts, as config_master/io/restore.c runs it.
 */
#include "tests/sim/sim_restorer.h"

#include "base/buf.h"
#include "base/contract.h"
#include "tests/sim/check/restarts.h"

enum { STEP_US = 100000 };

struct sim_restorer {
    struct sim_process *process;
    struct cm_restore *restore;
    struct map nodes; /* conn -> the process of its node */
    enum cm_restore_phase phase;
    struct text waits;
    uint64_t step_us;
};

struct sim_restorer *sim_restorer_new(struct sim_process *process,
                                      const struct sim_restore_order *order)
{
    struct world *world = process->world;
    struct sim_restorer *restorer = mem_calloc(1, sizeof *restorer);
    restorer->process = process;
    map_init(&restorer->nodes);
    text_init(&restorer->waits);
    struct slice state = buf_slice(order->kind == SIM_REBUILD_BLANK ? NULL : order->backup);
    enum err err = (order->kind == SIM_RESTORE_BACKUP ? cm_restore_new : cm_rebuild_new)(
        &world->cluster, state, order->without, order->without_count,
        world_draw(world, 0, UINT64_MAX), &restorer->restore);
    PRE(err == ERR_OK);
    return restorer;
}

void sim_restorer_free(struct sim_restorer *restorer)
{
    if (restorer == NULL)
        return;
    cm_restore_free(restorer->restore);
    map_release(&restorer->nodes);
    text_release(&restorer->waits);
    mem_free(restorer);
}

static void forget_connection(struct sim_restorer *restorer, uint64_t conn)
{
    const struct sim_process *node = map_remove(&restorer->nodes, conn);
    const struct sim_process *other = NULL;
    size_t cursor = 0;
    if (node == NULL)
        return;
    do
        other = map_next(&restorer->nodes, &cursor, NULL);
    while (other != NULL && other != node);
    if (other == NULL)
        cm_restore_disconnected(restorer->restore, node->id);
}

static void on_message(struct sim_restorer *restorer, uint64_t conn,
                       const struct wire_message *message)
{
    struct sim_process *process = restorer->process;
    const struct sim_process *node = map_get(&restorer->nodes, conn);
    struct wire_message reply = {.type = WIRE_NONE};
    if (node != NULL && message->type == WIRE_HEARTBEAT) {
        reply.type = WIRE_BEAT_REPLY;
        cm_restore_beat(restorer->restore, &message->u.heartbeat, process->local_us,
                        &reply.u.beat_reply);
    } else if (node != NULL && message->type == WIRE_CONFIG) {
        restarts_observe_told(&message->u.config);
        cm_restore_page(restorer->restore, node->id, message);
    } else if (message->type == WIRE_OBITUARY) {
        forget_connection(restorer, conn);
    } else if (message->type == WIRE_ADMIN || message->type == WIRE_WATCH) {
        reply.type = WIRE_REFUSED;
        reply.u.refused =
            (struct wire_refused){.request = wire_message_request(message), .err = ERR_NO_LEADER};
    }
    if (reply.type != WIRE_NONE)
        (void)process_reply(process, conn, &reply);
}

void sim_restorer_item(struct sim_restorer *restorer, const struct sim_item *item)
{
    struct sim_process *process = restorer->process;
    if (restorer->phase >= CM_RESTORE_READY)
        return;
    if (item->kind == SIM_ITEM_ACCEPTED && item->hello.role == WIRE_ROLE_NODE) {
        (void)map_put(&restorer->nodes, item->conn,
                      process_find(process->world, SIM_NODE, item->hello.id));
        cm_restore_connected(restorer->restore, item->hello.id, process->local_us);
    } else if (item->kind == SIM_ITEM_CLOSED) {
        forget_connection(restorer, item->conn);
    } else if (item->kind == SIM_ITEM_MESSAGE) {
        on_message(restorer, item->conn, &item->message);
    }
}

void sim_restorer_step(struct sim_restorer *restorer)
{
    restorer->step_us = restorer->process->local_us + STEP_US;
    if (restorer->phase >= CM_RESTORE_READY)
        return;
    text_clear(&restorer->waits);
    restorer->phase =
        cm_restore_step(restorer->restore, restorer->process->local_us, &restorer->waits);
}

uint64_t sim_restorer_deadline_us(const struct sim_restorer *restorer)
{
    return restorer->step_us;
}

enum cm_restore_phase sim_restorer_phase(const struct sim_restorer *restorer,
                                         const char **ret_waits)
{
    *ret_waits = text_cstr(&restorer->waits);
    return restorer->phase;
}

struct buf *sim_restorer_state(struct sim_restorer *restorer, uint64_t made_ms, uint64_t *ret_index)
{
    PRE(restorer->phase == CM_RESTORE_READY);
    return cm_restore_state(restorer->restore, made_ms, ret_index);
}
