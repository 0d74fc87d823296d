#include "tests/sim/sim_leader.h"

#include "tests/sim/fault/fault_reads.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/hosts.h"
#include "tests/sim/network.h"

void sim_leader_start(struct sim_leader *self, struct sim_process *process)
{
    self->process = process;
    self->leader = 0;
    self->confirmed_until_us = 0;
}

void sim_leader_stop(struct sim_leader *self)
{
    wire_message_release(&self->last);
    self->last = (struct wire_message){0};
}

static void pass_to(struct sim_leader *self, uint32_t master)
{
    if (self->last.type == WIRE_NONE || (self->last_sent >> master & 1u) != 0)
        return;
    if (process_link_send(self->process, SIM_MASTER_LINK + master, &self->last))
        self->last_sent |= 1u << master;
}

static void pass_to_all(struct sim_leader *self)
{
    for (uint32_t id = 1; id <= self->process->world->options.masters; id++)
        pass_to(self, id);
}

void sim_leader_send(struct sim_leader *self, const struct wire_message *message)
{
    wire_message_release(&self->last);
    wire_message_copy(message, &self->last);
    if (message->type == WIRE_HEARTBEAT && self->process->world->options.hosts)
        hosts_report(self->process, &self->last.u.heartbeat);
    if (message->type == WIRE_HEARTBEAT)
        self->last.u.heartbeat.failed_reads = fault_second_slow_failures(self->process);
    self->last_sent = 0;
    if (self->leader != 0 && self->process->local_us < self->confirmed_until_us)
        pass_to(self, self->leader);
    if (self->last_sent == 0)
        pass_to_all(self);
}

static void forget_leader(struct sim_leader *self, uint32_t master)
{
    if (self->leader != master)
        return;
    self->leader = 0;
    self->confirmed_until_us = 0;
}

/* The link on which that master has answered last, or else the one that was meant for it. */
static uint32_t link_to(const struct sim_leader *self, uint32_t master)
{
    for (uint32_t link = 1; master != 0 && link <= SIM_MASTERS_MAX; link++)
        if (self->answered[link] == master &&
            process_link_is_up(self->process, SIM_MASTER_LINK + link))
            return link;
    return master;
}

/* True if the core should see it. */
static bool hear_master(struct sim_leader *self, uint32_t master,
                        const struct wire_message *message)
{
    if (message->type == WIRE_REFUSED &&
        (message->u.refused.err == ERR_NOT_LEADER || message->u.refused.err == ERR_NO_LEADER)) {
        forget_leader(self, master);
        uint32_t hint = link_to(self, message->u.refused.leader);
        if (hint != 0)
            pass_to(self, hint);
        else
            pass_to_all(self);
        return false;
    }
    if (message->type == WIRE_BEAT_REPLY && self->last.type == WIRE_HEARTBEAT &&
        message->u.beat_reply.founding < self->last.u.heartbeat.founding)
        return false; /* R47 */
    if (message->type == WIRE_BEAT_REPLY && message->u.beat_reply.may_stand_by &&
        self->process->is_donor) {
        self->process->is_standing_by = true;
        return false; /* R148 */
    }
    if (message->type == WIRE_BEAT_REPLY && message->u.beat_reply.err == ERR_OK &&
        message->u.beat_reply.lease) {
        self->leader = master;
        self->confirmed_until_us = self->process->local_us + SIM_HEARTBEAT_US * 5 / 2;
    }
    return true;
}

bool sim_leader_hear(struct sim_leader *self, const struct sim_item *item)
{
    uint32_t master = item->link - SIM_MASTER_LINK;
    if (item->kind == SIM_ITEM_DOWN)
        forget_leader(self, master);
    if (item->kind == SIM_ITEM_UP)
        self->answered[master] = item->hello.id;
    if (item->kind == SIM_ITEM_UP && self->process->local_us >= self->confirmed_until_us)
        pass_to(self, master);
    return item->kind == SIM_ITEM_MESSAGE && hear_master(self, master, &item->message);
}
