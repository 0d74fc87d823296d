#include <string.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "base/text.h"
#include "config_master/io/figures_status.h"
#include "config_master/io/master.h"

enum { PROBE_MS = 500, LOOK_ELSEWHERE_US = 700000 };

/* The first reason wins: it is the cause of the others. */
void master_halt(struct master *master, enum err err, const char *text)
{
    if (master->is_halted)
        return;
    master->is_halted = true;
    master->halt_err = err;
    text_format(master->halt_text, sizeof master->halt_text, "%s",
                text == NULL || text[0] == '\0' ? err_text(err) : text);
}

/* Masters move: another subnet, another container. The cluster remembers where they were; where
 * they are, those know who start them again with a new --masters. Either may be out of date, so
 * both are tried in turns until one answers. */
static uint32_t listed_at(const struct master *master, uint32_t id)
{
    const struct raft_configuration *listed = &master->settings->founders;
    uint32_t at = 0;
    while (at < listed->count && listed->servers[at].id != id)
        at++;
    return at;
}

static void forget(struct raft_configuration *places, uint32_t id)
{
    struct raft_server *place = raft_configuration_find(places, id);
    if (place != NULL)
        *place = places->servers[--places->count];
}

static void note(struct raft_configuration *places, const struct raft_server *place)
{
    forget(places, place->id);
    if (places->count < BOUND_MASTERS)
        places->servers[places->count++] = *place;
}

static const char *place_of(struct master *master, const struct raft_server *server)
{
    const struct raft_server *said = raft_configuration_find(&master->told, server->id);
    if (said != NULL)
        return said->address;
    const struct raft_configuration *listed = &master->settings->founders;
    uint32_t at = listed_at(master, server->id);
    return at < listed->count && master->listed[at].is_used ? listed->servers[at].address
                                                            : server->address;
}

/* A master may be wrong about itself: one that listens on all addresses knows its own from a list,
 * which may be old. So what it says is dialed, and told to others when that has succeeded; not
 * while it is reached elsewhere. */
void master_says(struct master *master, uint32_t id, struct slice address)
{
    const struct raft_server *server = raft_configuration_find(&master->linked, id);
    struct raft_server said = {.id = id};
    if (address.length == 0 || address.length > BOUND_ADDRESS_BYTES || server == NULL)
        return;
    memcpy(said.address, address.data, address.length);
    forget(&master->told_next, id);
    if (strcmp(said.address, place_of(master, server)) == 0)
        return;
    if (links_is_up(master->links, id) && raft_configuration_find(&master->reached, id) != NULL) {
        note(&master->told_next, &said);
        return;
    }
    note(&master->told, &said);
    links_set(master->links, id, said.address);
}

void master_look_elsewhere(struct master *master, uint32_t id)
{
    uint32_t at = listed_at(master, id);
    const struct raft_server *server = raft_configuration_find(&master->linked, id);
    const struct raft_server *next = raft_configuration_find(&master->told_next, id);
    forget(&master->reached, id);
    if (server != NULL && (next != NULL || raft_configuration_find(&master->told, id) != NULL)) {
        forget(&master->told, id); /* it is not there, or cannot be reached from here */
        if (next != NULL)
            note(&master->told, next);
        forget(&master->told_next, id);
        links_set(master->links, id, place_of(master, server));
        return;
    }
    if (server == NULL || at == master->settings->founders.count ||
        strcmp(server->address, master->settings->founders.servers[at].address) == 0 ||
        master->now_us < master->listed[at].tried_us + LOOK_ELSEWHERE_US)
        return;
    master->listed[at].is_used = !master->listed[at].is_used;
    master->listed[at].tried_us = master->now_us;
    links_set(master->links, id, place_of(master, server));
}

void master_found(struct master *master, uint32_t id)
{
    const struct raft_server *server = raft_configuration_find(&master->linked, id);
    struct raft_server reached = {.id = id};
    if (server == NULL)
        return;
    text_format(reached.address, sizeof reached.address, "%s", place_of(master, server));
    note(&master->reached, &reached);
    server_found_at(master->server, id, reached.address);
}

/* Connections to all other masters, and to no others. */
static void connect_masters(struct master *master, const struct raft_configuration *wanted)
{
    for (uint32_t i = 0; i < master->linked.count; i++) {
        uint32_t id = master->linked.servers[i].id;
        if (id != master->settings->own.id && raft_configuration_find(wanted, id) == NULL)
            links_remove(master->links, id);
    }
    for (uint32_t i = 0; i < wanted->count; i++) {
        if (wanted->servers[i].id != master->settings->own.id)
            links_set(master->links, wanted->servers[i].id, place_of(master, &wanted->servers[i]));
    }
    master->linked = *wanted;
}

static void run_effect(struct master *master, struct server_effect *effect)
{
    switch (effect->kind) {
    case SERVER_EFFECT_SEND:
        if (effect->conn == FIGURES_CONN)
            master_figures_told(master->figures, &effect->message);
        else
            (void)transport_send(master->transport, effect->conn, &effect->message);
        return;
    case SERVER_EFFECT_CLOSE:
        transport_close(master->transport, effect->conn);
        return;
    case SERVER_EFFECT_SEND_MASTER:
        if (links_is_up(master->links, effect->to))
            (void)links_offer(master->links, effect->to, &effect->message);
        else if (effect->conn != 0)
            (void)transport_send(master->transport, effect->conn, &effect->message);
        return;
    case SERVER_EFFECT_STORE:
        store_writer_submit(master->writer, effect->token, effect->batch, true);
        effect->batch = NULL;
        return;
    case SERVER_EFFECT_CONFIGURATION:
        connect_masters(master, &effect->configuration);
        return;
    case SERVER_EFFECT_PROBE:
        transport_dial(master->transport, effect->address,
                       (uint64_t)MASTER_TAG_PROBES << 32 | (uint32_t)effect->id, PROBE_MS);
        return;
    case SERVER_EFFECT_HALT:
        master_halt(master, ERR_INTERNAL, effect->text);
        return;
    }
    IMPOSSIBLE("unknown effect of the server");
}

static void log_role(struct master *master)
{
    struct server_status status;
    server_status(master->server, &status);
    bool was_leader = master->role == RAFT_LEADER;
    bool is_leader = status.role == RAFT_LEADER;
    if (is_leader && (!was_leader || status.term != master->term))
        log_info("became_leader", "id=%u term=%llu", master->settings->own.id,
                 (unsigned long long)status.term);
    else if (was_leader && !is_leader)
        log_info("lost_leadership", "id=%u term=%llu", master->settings->own.id,
                 (unsigned long long)status.term);
    else if (!is_leader && status.leader != 0 && status.leader != master->leader &&
             status.kept_index == 0)
        log_info("follows", "leader=%u term=%llu", status.leader, (unsigned long long)status.term);
    if (status.kept_index != 0 && !master->refuses_leader)
        log_warning(
            "leader_not_followed",
            "leader=%u committed=%llu text=\"the leader has another history, so this master "
            "keeps its own state. One of the two was rolled back: see catena status\"",
            status.leader, (unsigned long long)status.kept_index);
    master->refuses_leader = status.kept_index != 0;
    if (status.leader != 0 && status.term != master->led_term) {
        master->led_term = status.term;
        master->leader_changes++;
    }
    master->role = status.role;
    master->term = status.term;
    master->leader = status.leader;
}

void master_step(struct master *master, struct server_event *event)
{
    if (master->is_halted)
        return;
    event->now_us = master->now_us;
    event->wall_ms = clock_wall_ms();
    server_step(master->server, event, &master->effects);
    for (uint32_t i = 0; i < master->effects.count; i++)
        run_effect(master, &master->effects.items[i]);
    server_effects_clear(&master->effects);
    log_role(master);
}
