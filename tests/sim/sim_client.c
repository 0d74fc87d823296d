/* The driver of a client: client/core over simulated parts. Links: nodes by id, masters by slot, as
 * the core numbers its peers. */
#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "client/core/cl_core.h"
#include "tests/sim/event/events.h"
#include "tests/sim/network.h"
#include "tests/sim/sim.h"

struct pending {
    struct list_node node; /* before it is submitted */
    struct cl_submit submit;
    sim_done *done;
    void *context;
};

struct sim_client {
    struct sim_process *process;
    struct cl_core *core;
    struct cl_effects effects;
    struct map pending; /* op -> struct pending, submitted */
    struct list_node queue;
    uint64_t last_op;
    uint64_t steps;
    bool is_crashing;
};

static void run_effects(struct sim_client *client)
{
    struct sim_process *process = client->process;
    for (uint32_t i = 0; i < client->effects.count; i++) {
        struct cl_effect *effect = &client->effects.items[i];
        switch (effect->kind) {
        case CL_EFFECT_PEER:
            if (effect->address[0] == '\0')
                process_unlink(process, effect->peer);
            else
                process_link(process, effect->peer, effect->address);
            break;
        case CL_EFFECT_SEND:
            if (!client->is_crashing)
                (void)process_link_send(process, effect->peer, &effect->message);
            break;
        case CL_EFFECT_DONE: {
            struct pending *pending = map_remove(&client->pending, effect->op);
            PRE(pending != NULL);
            pending->done(pending->context, effect);
            mem_free(pending);
            break;
        }
        }
    }
    cl_effects_clear(&client->effects);
}

static void step(struct sim_client *client, struct cl_event *event)
{
    if (client->process->world->failed)
        return;
    event->now_us = client->process->local_us;
    struct cl_slow_link links[SIM_NODES_MAX + SIM_MASTERS_MAX];
    struct cl_event told = *event;
    told.slow_links = links;
    if (client->process->world->is_sending && told.now_us >= cl_core_deadline_us(client->core))
        told.slow_links_count = bandwidth_slow_links(client->process, links, ARRAY_COUNT(links));
    cl_core_step(client->core, &told, &client->effects);
    const struct sim_options *options = &client->process->world->options;
    if (options->check && client->steps++ % options->check_every == 0)
        cl_core_check(client->core);
    run_effects(client);
}

void sim_client_submit(struct sim_process *process, const struct cl_submit *submit, sim_done *done,
                       void *context)
{
    struct sim_client *client = process->self;
    struct pending *pending = mem_calloc(1, sizeof *pending);
    events_note_operation(submit);
    pending->submit = *submit;
    pending->submit.op = ++client->last_op;
    pending->submit.deadline_us += process_clock(process);
    pending->done = done;
    pending->context = context;
    list_init(&pending->node);
    list_append(&client->queue, &pending->node);
    process_wake(process, 1);
}

void sim_client_restart(struct sim_process *process)
{
    struct sim_client *client = process->self;
    if (process->paused_until_us > process->world->now_us)
        return;
    process->local_us = process_clock(process);
    while (client->pending.count > 0 && !process->world->failed) {
        size_t cursor = 0;
        const struct pending *pending = map_next(&client->pending, &cursor, NULL);
        struct cl_event cancel = {.kind = CL_EVENT_CANCEL, .op = pending->submit.op};
        step(client, &cancel);
    }
    process_kill(process, false);
    process_start(process);
}

void sim_client_crash(struct sim_process *process)
{
    struct sim_client *client = process->self;
    client->is_crashing = true;
    sim_client_restart(process);
    client->is_crashing = false;
}

const struct cl_map *sim_client_map(const struct sim_process *process)
{
    return cl_core_map(((const struct sim_client *)process->self)->core);
}

static void client_end(struct sim_process *process)
{
    struct sim_client *client = process->self;
    while (!list_is_empty(&client->queue) && !process->world->failed) {
        struct pending *pending = CONTAINER_OF(client->queue.next, struct pending, node);
        list_remove(&pending->node);
        (void)map_put(&client->pending, pending->submit.op, pending);
        struct cl_event event = {.kind = CL_EVENT_SUBMIT, .submit = &pending->submit};
        step(client, &event);
    }
    struct cl_event tick = {.kind = CL_EVENT_TICK};
    if (cl_core_deadline_us(client->core) <= process->local_us)
        step(client, &tick);
}

static void client_start(struct sim_process *process)
{
    struct sim_client *client = process->self;
    struct world *world = process->world;
    process->hello = (struct wire_hello){
        .wire_version = WIRE_VERSION,
        .cluster = world->cluster,
        .role = WIRE_ROLE_CLIENT,
        .software = slice_of_text("sim"),
        .features = FEATURES_KNOWN,
    };
    struct slice masters[SIM_MASTERS_MAX];
    for (uint32_t i = 0; i < world->options.masters; i++)
        masters[i] = slice_of_text(process_find(world, SIM_MASTER, i + 1)->address);
    /* Most clients repeat a late request, as those of older releases do: servers have to cope with
     * that, and bad weather loses messages of connections that stay. */
    bool is_patient = world->options.overload || process->id % 3 == 0;
    const struct cl_options options = {.masters = masters,
                                       .resend_us = is_patient ? 0 : 1000000,
                                       .masters_count = world->options.masters,
                                       .reads_lead = 1,
                                       .knows_sealed = true,
                                       .trace = process->trace};
    cl_effects_init(&client->effects);
    map_init(&client->pending);
    client->core = cl_core_new(&options, world_draw(world, 0, UINT64_MAX), process->local_us);
    struct cl_event tick = {.kind = CL_EVENT_TICK};
    step(client, &tick);
}

/* Operations that were not submitted yet wait for its next start. */
static void client_stop(struct sim_process *process)
{
    struct sim_client *client = process->self;
    cl_effects_release(&client->effects);
    cl_core_free(client->core);
    size_t cursor = 0;
    struct pending *pending;
    while ((pending = map_next(&client->pending, &cursor, NULL)) != NULL)
        mem_free(pending);
    map_release(&client->pending);
}

static void client_item(struct sim_process *process, struct sim_item *item)
{
    struct cl_event event = {.peer = item->link};
    struct wire_message hello;
    switch (item->kind) {
    case SIM_ITEM_UP:
        event.kind = CL_EVENT_PEER_UP;
        event.features = item->hello.features;
        /* R180: the first client has no node on its host, and the others have every third. */
        event.is_local = process->id > 1 && item->link % 3 == process->id % 3;
        break;
    case SIM_ITEM_DOWN:
        event.kind = CL_EVENT_PEER_DOWN;
        event.err = ERR_UNREACHABLE;
        event.text = item->refused ? "connection refused" : "connection lost";
        hello = (struct wire_message){.type = WIRE_HELLO, .u.hello = item->hello};
        event.message = item->hello.id != 0 ? &hello : NULL;
        break;
    case SIM_ITEM_MESSAGE:
        event.kind = CL_EVENT_RECEIVE;
        event.message = &item->message;
        break;
    case SIM_ITEM_ACCEPTED:
    case SIM_ITEM_CLOSED:
    case SIM_ITEM_STORED:
    case SIM_ITEM_REFUSED:
        return;
    }
    step(process->self, &event);
}

static uint64_t client_deadline_us(const struct sim_process *process)
{
    return cl_core_deadline_us(((const struct sim_client *)process->self)->core);
}

static void client_destroy(struct sim_process *process)
{
    struct sim_client *client = process->self;
    while (!list_is_empty(&client->queue)) {
        struct list_node *node = client->queue.next;
        list_remove(node);
        mem_free(CONTAINER_OF(node, struct pending, node));
    }
    mem_free(client);
}

static const struct sim_process_ops client_ops = {
    client_start, client_stop, client_item, client_end, client_deadline_us, client_destroy,
};

struct sim_process *sim_client_new(struct world *world, uint32_t id)
{
    struct sim_client *client = mem_calloc(1, sizeof *client);
    client->process = process_new(world, SIM_CLIENT, id, &client_ops, client);
    list_init(&client->queue);
    return client->process;
}
