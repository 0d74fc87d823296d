/* Where the other masters are dialed, and which address nodes and clients are given for them
 * (R221).
 *
 * Every source of an address can be wrong. The log has the address at which a master was added, and
 * --masters may pair an id with a name that led there only while DNS was stale. Even a master's own
 * claim may come from an old list. So all are dialed in turn, and only an answer counts. */
#include "base/text.h"
#include "config_master/server/internal.h"

enum { TURN_US = 700000, PROBE_US = 1000000 };
enum { CLAIMED, PROVEN, LOGGED, LISTED, VACATED, SOURCES = VACATED + BOUND_MASTERS };

static const char *address_in(const struct raft_configuration *list, uint32_t id)
{
    const struct raft_server *found = raft_configuration_find(list, id);
    return found == NULL ? "" : found->address;
}

static struct server_contact *contact_find(struct server *server, uint32_t id)
{
    for (uint32_t i = 0; i < BOUND_MASTERS; i++)
        if (server->contacts[i].id == id)
            return &server->contacts[i];
    return NULL;
}

static const char *claim_of(struct server *server, uint32_t id)
{
    const struct server_peer *peer = server_peer_find(server, id);
    return peer == NULL ? "" : peer->claimed;
}

/* It has answered at another address than the one that it claims. */
static bool is_in_doubt(struct server *server, const struct server_contact *contact)
{
    const char *claimed = claim_of(server, contact->id);
    return claimed[0] != '\0' && strcmp(claimed, contact->dialed) != 0;
}

/* A master keeps only our newest connection, so a dial that reaches the wrong one ends our link to
 * that one. */
static bool is_free(struct server *server, const char *address)
{
    for (const struct server_contact *it = server->contacts; it < server->contacts + BOUND_MASTERS;
         it++)
        if (it->is_up && !it->is_stranger && strcmp(it->dialed, address) == 0 &&
            !is_in_doubt(server, it))
            return false;
    return address[0] != '\0';
}

/* Takes the first free address from that source on, or none. `unless` is taken last. */
static void choose(struct server *server, struct server_contact *contact,
                   const struct raft_configuration *logged, uint32_t from, const char *unless)
{
    const char *sources[SOURCES] = {
        [CLAIMED] = claim_of(server, contact->id),
        [PROVEN] = contact->proven,
        [LOGGED] = address_in(logged, contact->id),
        [LISTED] = address_in(&server->options.listed, contact->id),
    };
    /* Masters may have swapped addresses, and one with an old log does not call a newer member. */
    for (uint32_t i = 0; i < BOUND_MASTERS; i++) {
        const struct raft_server *other = &logged->servers[i];
        bool has_moved = i < logged->count && other->id != contact->id &&
                         strcmp(server_address_of(server, other), other->address) != 0;
        sources[VACATED + i] = has_moved ? other->address : "";
    }
    contact->has_failed = false;
    for (uint32_t source = from % SOURCES, i = 0; i < SOURCES; i++, source = (source + 1) % SOURCES)
        if (strcmp(sources[source], unless) != 0 && is_free(server, sources[source])) {
            contact->source = source;
            contact->due_us = server->now_us + TURN_US;
            text_format(contact->dialed, sizeof contact->dialed, "%s", sources[source]);
            return;
        }
    if (!is_free(server, contact->dialed))
        contact->dialed[0] = '\0';
}

void server_address_claimed(struct server *server, struct server_peer *peer,
                            const struct wire_hello *hello)
{
    if (hello->id != peer->id || hello->address.length > BOUND_ADDRESS_BYTES ||
        !server_identity_allows(server, peer->id, &hello->disk) ||
        slice_equal(hello->address, slice_of_text(peer->claimed)))
        return;
    text_format(peer->claimed, sizeof peer->claimed, "%.*s", (int)hello->address.length,
                hello->address.length == 0 ? "" : (const char *)hello->address.data);
    struct server_contact *contact = contact_find(server, peer->id);
    if (contact != NULL && !contact->is_up)
        contact->starts_over = true;
}

void server_address_answered(struct server *server, uint32_t master, const struct wire_hello *hello)
{
    struct server_contact *contact = master == 0 ? NULL : contact_find(server, master);
    if (contact == NULL)
        return;
    contact->has_failed = hello == NULL;
    contact->starts_over = contact->is_up && hello == NULL;
    contact->is_up = hello != NULL;
    contact->is_stranger = hello != NULL && !server_identity_allows(server, master, &hello->disk);
    if (hello != NULL && hello->id == master)
        memcpy(contact->proven, contact->dialed, sizeof contact->proven);
}

const char *server_address_of(struct server *server, const struct raft_server *master)
{
    const struct server_contact *contact = contact_find(server, master->id);
    const char *known = contact == NULL ? "" : contact->proven;
    if (master->id == server->options.raft.id)
        known = server->options.address;
    return known[0] != '\0' ? known : master->address;
}

struct raft_configuration server_moved(struct server *server)
{
    const struct raft_configuration *logged = raft_configuration(server->raft);
    struct raft_configuration moved = {0};
    for (const struct raft_server *it = logged->servers; it < logged->servers + logged->count;
         it++) {
        const struct server_contact *contact = contact_find(server, it->id);
        if (contact == NULL || contact->proven[0] == '\0' ||
            strcmp(contact->proven, it->address) == 0)
            continue;
        moved.servers[moved.count].id = it->id;
        memcpy(moved.servers[moved.count++].address, contact->proven, sizeof contact->proven);
    }
    return moved;
}

static void update_contact(struct server *server, struct server_contact *contact,
                           const struct raft_configuration *logged)
{
    bool is_due = server->now_us >= contact->due_us;
    if (contact->starts_over) {
        contact->starts_over = false;
        choose(server, contact, logged, CLAIMED, "");
    } else if (!contact->is_up) {
        if ((contact->has_failed && is_due) || !is_free(server, contact->dialed))
            choose(server, contact, logged, contact->source + 1, contact->dialed);
    } else if (is_due && is_in_doubt(server, contact) &&
               is_free(server, claim_of(server, contact->id))) {
        /* If the master is there, it ends our older link, and the next one goes to its claim. */
        struct server_effect *probe = server_emit(server, SERVER_EFFECT_PROBE);
        text_format(probe->address, sizeof probe->address, "%s", claim_of(server, contact->id));
        contact->due_us = server->now_us + PROBE_US;
    }
}

void server_addresses_update(struct server *server)
{
    struct raft_configuration logged = *raft_configuration(server->raft);
    const struct raft_server *joiner = raft_joiner(server->raft);
    if (joiner != NULL && logged.count < BOUND_MASTERS)
        logged.servers[logged.count++] = *joiner;
    for (struct server_contact *it = server->contacts; it < server->contacts + BOUND_MASTERS; it++)
        if (it->id != 0 && raft_configuration_find(&logged, it->id) == NULL)
            *it = (struct server_contact){0};
    struct raft_configuration connect = {0};
    for (const struct raft_server *it = logged.servers; it < logged.servers + logged.count; it++) {
        if (it->id == server->options.raft.id)
            continue;
        struct server_contact *contact = contact_find(server, it->id);
        if (contact == NULL) {
            contact = contact_find(server, 0);
            *contact = (struct server_contact){.id = it->id, .source = LOGGED};
            memcpy(contact->dialed, it->address, sizeof contact->dialed);
            if (joiner == NULL || joiner->id != it->id)
                text_format(contact->proven, sizeof contact->proven, "%s",
                            address_in(&server->options.moved, it->id));
        }
        update_contact(server, contact, &logged);
        if (contact->dialed[0] == '\0')
            continue;
        connect.servers[connect.count].id = it->id;
        memcpy(connect.servers[connect.count++].address, contact->dialed, sizeof contact->dialed);
    }
    if (raft_configuration_equal(&connect, &server->connect))
        return;
    server->connect = connect;
    server_emit(server, SERVER_EFFECT_CONFIGURATION)->configuration = connect;
}
