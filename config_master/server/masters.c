/* The other masters: connections to and from them, who may speak, membership, status rows. */
#include "base/features.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/server/internal.h"

static bool is_connected_rightly(const struct server *server, const struct server_peer *peer)
{
    return peer != NULL && peer->conn != 0 &&
           server_identity_allows(server, peer->id, &peer->conn_disk);
}

/* The disk in its hello; NULL: no connection to or from it. */
static const struct uuid *server_peer_disk(const struct server_peer *peer)
{
    if (peer->is_linked && peer->link_id == peer->id)
        return &peer->link_disk;
    return peer->conn != 0 ? &peer->conn_disk : NULL;
}

/* A slot for that master; NULL when all are taken by connected ones. */
static struct server_peer *make_peer(struct server *server, uint32_t id)
{
    struct server_peer *peer = server_peer_find(server, id);
    for (uint32_t i = 0; peer == NULL && i < SERVER_PEERS_MAX; i++) {
        struct server_peer *slot = &server->peers[i];
        if (slot->id == 0 || (!slot->is_linked && slot->conn == 0 && !slot->is_recording)) {
            *slot = (struct server_peer){.id = id};
            peer = slot;
        }
    }
    return peer;
}

bool server_is_raft_message(const struct wire_message *message)
{
    return message->type >= WIRE_RAFT_VOTE && message->type <= WIRE_RAFT_TIMEOUT_NOW;
}

static void refuse_conn(struct server *server, uint64_t conn, enum err err, const char *text)
{
    struct server_effect *effect = server_emit(server, SERVER_EFFECT_SEND);
    effect->conn = conn;
    effect->message.type = WIRE_REFUSED;
    effect->message.u.refused =
        (struct wire_refused){.err = (uint32_t)err, .text = slice_of_text(text)};
    server_emit(server, SERVER_EFFECT_CLOSE)->conn = conn;
}

static void refuse_disk(struct server *server, uint32_t master, const struct uuid *disk)
{
    struct server_identity *told = &server->refused_told;
    server->refused_disks++;
    if (told->master == master && uuid_equal(&told->disk, disk))
        return;
    *told = (struct server_identity){.master = master, .disk = *disk};
    char text[UUID_TEXT_SIZE];
    TRACE(&server->options.trace,
          "refused master %u: its disk %s is not the one recorded; remove and add it again", master,
          uuid_format(disk, text));
}

static const char WRONG_DISK[] =
    "this master's disk is not the one that the cluster knows under its id; remove the master and "
    "add it again";

static uint32_t lower(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static struct server_levels levels_of(const struct wire_hello *hello)
{
    return (struct server_levels){.is_known = true,
                                  .build = hello->features,
                                  .allowed = lower(hello->features, hello->features_max)};
}

/* The hello that came last need not be of the newest process: a connection can arrive after its
 * sender was upgraded or rolled back. So the lower level of the open connections counts, and
 * while none is open, the lower level of the last two. */
static uint32_t allowed_level(const struct server_peer *peer)
{
    bool use_link = peer->is_linked && peer->link_id == peer->id;
    bool use_conn = peer->conn != 0;
    if (!use_link && !use_conn) {
        use_link = peer->link_levels.is_known;
        use_conn = peer->conn_levels.is_known;
    }
    if (use_link && use_conn)
        return lower(peer->link_levels.allowed, peer->conn_levels.allowed);
    if (use_link)
        return peer->link_levels.allowed;
    return use_conn ? peer->conn_levels.allowed : FEATURES_NONE;
}

/* A master of a release that does not know what the cluster has switched on would halt on the log;
 * with a vote it could lead before it comes to that. */
static bool is_too_old(const struct server *server, uint32_t features)
{
    return features < cm_core_state(server->core)->features;
}

static const char TOO_OLD[] =
    "this master is of an older release than the cluster uses; start the newer one. To go back, "
    "copy the objects to a new cluster of the older release";

void server_master_connected(struct server *server, uint64_t conn, const struct wire_hello *hello)
{
    if (hello->id == 0 || hello->id == server->options.raft.id) {
        server->refused_messages++;
        refuse_conn(server, conn, ERR_DUPLICATE_ID, "that master id is taken by this process");
        return;
    }
    /* Another disk than the recorded one may be that of a leader who knows better, which its first
     * message shows. But it does not push the recorded one aside. */
    if (uuid_is_zero(&hello->disk) ||
        (!server_identity_allows(server, hello->id, &hello->disk) &&
         is_connected_rightly(server, server_peer_find(server, hello->id)))) {
        refuse_disk(server, hello->id, &hello->disk);
        refuse_conn(server, conn, ERR_WRONG_DISK, WRONG_DISK);
        return;
    }
    if (is_too_old(server, hello->features)) {
        server->refused_messages++;
        refuse_conn(server, conn, ERR_WRONG_VERSION, TOO_OLD);
        return;
    }
    struct server_peer *peer = make_peer(server, hello->id);
    if (peer == NULL) {
        server->refused_messages++;
        refuse_conn(server, conn, ERR_BUSY, "too many masters are connected");
        return;
    }
    if (peer->conn != 0)
        server_emit(server, SERVER_EFFECT_CLOSE)->conn = peer->conn;
    peer->conn = conn;
    peer->conn_disk = hello->disk;
    peer->conn_pid = (uint32_t)hello->incarnation;
    peer->conn_levels = levels_of(hello);
    server_address_claimed(server, peer, hello);
}

void server_master_link(struct server *server, uint32_t master, const struct wire_hello *hello)
{
    server_address_answered(server, master, hello);
    struct server_peer *peer =
        hello == NULL ? server_peer_find(server, master) : make_peer(server, master);
    if (peer == NULL)
        return;
    peer->is_linked = hello != NULL;
    if (hello == NULL)
        return;
    server_address_claimed(server, peer, hello);
    peer->link_id = hello->id;
    peer->link_disk = hello->disk;
    peer->link_pid = (uint32_t)hello->incarnation;
    if (hello->id == master)
        peer->link_levels = levels_of(hello);
    if (hello->id != master || hello->role != WIRE_ROLE_MASTER)
        TRACE(&server->options.trace, "at the address of master %u answers %u: not used", master,
              hello->id);
    else if (server_identity_is_recorded(server) &&
             !server_identity_allows(server, master, &hello->disk))
        refuse_disk(server, master, &hello->disk);
}

/* R47. From a master whose log began before this cluster's masters were restored: it lives on
 * beside them, or came back. */
static bool is_of_former_masters(const struct server *server, const struct wire_message *message)
{
    uint64_t founding = cm_core_state(server->core)->founding;
    if (message->type == WIRE_RAFT_VOTE)
        return message->u.raft_vote.last_index < founding;
    if (message->type == WIRE_RAFT_APPEND)
        return message->u.raft_append.previous_index < founding;
    return message->type == WIRE_RAFT_SNAPSHOT && message->u.raft_snapshot.last_index < founding;
}

void server_master_receive(struct server *server, struct server_peer *peer, bool on_link,
                           const struct wire_message *message)
{
    bool is_its_own = !on_link || (peer->is_linked && peer->link_id == peer->id);
    if (!server_is_raft_message(message) || raft_message_sender(message) != peer->id ||
        !is_its_own) {
        server->refused_messages++;
        return;
    }
    const struct server_levels *levels = on_link ? &peer->link_levels : &peer->conn_levels;
    if (is_too_old(server, levels->build) || is_of_former_masters(server, message)) {
        server->refused_messages++;
        return;
    }
    const struct uuid *disk = on_link ? &peer->link_disk : &peer->conn_disk;
    if (!server_identity_admits(server, peer->id, disk, message)) {
        refuse_disk(server, peer->id, disk);
        if (!on_link) {
            refuse_conn(server, peer->conn, ERR_WRONG_DISK, WRONG_DISK);
            peer->conn = 0;
        }
        return;
    }
    peer->admitted_disk = *disk;
    server_identity_note(server, peer, disk, message);
    if (message->type == WIRE_RAFT_APPENDED) {
        peer->certificate_end_s = message->u.raft_appended.certificate_end_s;
        peer->certificate = id128_get(message->u.raft_appended.certificate.bytes);
        peer->tls = message->u.raft_appended.tls;
        peer->wall_ms = message->u.raft_appended.wall_ms;
        peer->wall_heard_us = server->now_us;
        peer->store = (struct cm_master_store){.flags = message->u.raft_appended.store,
                                               .scrub_order = message->u.raft_appended.scrub_order,
                                               .kept_index = message->u.raft_appended.kept_index};
    }
    if (message->type == WIRE_RAFT_APPEND && message->u.raft_append.scrub_order != 0)
        server->scrub_order = message->u.raft_append.scrub_order;
    if (message->type == WIRE_RAFT_APPEND)
        server->clock_jump_ms = message->u.raft_append.clock_jump_ms;
    struct raft_event event = {.kind = RAFT_EVENT_RECEIVE, .message = message};
    server_step_raft(server, &event);
}

static bool may_hear(const struct server *server, const struct server_peer *peer,
                     const struct uuid *disk, const struct wire_message *message)
{
    bool is_answer = message->type == WIRE_RAFT_APPENDED || message->type == WIRE_RAFT_VOTED ||
                     message->type == WIRE_RAFT_SNAPSHOT_ACK;
    return server_identity_allows(server, peer->id, disk) ||
           (is_answer && !uuid_is_zero(disk) && uuid_equal(disk, &peer->admitted_disk));
}

/* Judges the connection that a message would take: ours if it is open, else the accepted one. */
static bool is_wrong_receiver(const struct server *server, const struct server_peer *peer)
{
    if (peer->is_linked)
        return peer->link_id != peer->id || is_too_old(server, peer->link_levels.build);
    return peer->conn != 0 && is_too_old(server, peer->conn_levels.build);
}

/* Takes the message over. */
void server_master_send(struct server *server, uint32_t to, struct wire_message *message)
{
    const struct server_peer *peer = server_peer_find(server, to);
    const struct uuid *disk = peer == NULL ? NULL : server_peer_disk(peer);
    bool is_wrong = peer != NULL && is_wrong_receiver(server, peer);
    if (is_wrong || (disk != NULL && !may_hear(server, peer, disk, message)))
        return;
    struct server_effect *effect = server_emit(server, SERVER_EFFECT_SEND_MASTER);
    effect->to = to;
    effect->conn = peer == NULL ? 0 : peer->conn;
    effect->message = *message;
    if (message->type == WIRE_RAFT_APPENDED) {
        effect->message.u.raft_appended.certificate_end_s = server->certificate_end_s;
        id128_put(effect->message.u.raft_appended.certificate.bytes, server->certificate);
        effect->message.u.raft_appended.tls = server->tls;
        effect->message.u.raft_appended.wall_ms = server->wall_ms;
        effect->message.u.raft_appended.store = server->store.flags;
        effect->message.u.raft_appended.scrub_order = server->store.scrub_order;
    } else if (message->type == WIRE_RAFT_VOTE) {
        effect->message.u.raft_vote.witness = server_identity_witness(server, to);
    } else if (message->type == WIRE_RAFT_APPEND) {
        effect->message.u.raft_append.witness = server_identity_witness(server, to);
        effect->message.u.raft_append.scrub_order = cm_core_scrub_order(server->core);
        server->clock_jump_ms = cm_core_clock_jump_ms(server->core);
        effect->message.u.raft_append.clock_jump_ms = server->clock_jump_ms;
        server_history_stamp(server, &effect->message.u.raft_append);
    } else if (message->type == WIRE_RAFT_SNAPSHOT) {
        effect->message.u.raft_snapshot.witness = server_identity_witness(server, to);
    }
    *message = (struct wire_message){0};
}

void server_set_certificate(struct server *server, struct id128 serial, uint64_t end_s)
{
    server->certificate = serial;
    server->certificate_end_s = end_s;
}

void server_set_tls(struct server *server, uint8_t tls)
{
    server->tls = tls;
}

void server_set_store(struct server *server, struct cm_master_store store)
{
    server->store = store;
}

uint32_t server_scrub_order(const struct server *server)
{
    return raft_role(server->raft) == RAFT_LEADER ? cm_core_scrub_order(server->core)
                                                  : server->scrub_order;
}

void server_change_masters(struct server *server, uint64_t id, uint32_t target, bool add,
                           struct slice address)
{
    if (add) {
        struct raft_server joiner = {.id = target};
        if (target == 0 || address.length == 0 || address.length > BOUND_ADDRESS_BYTES ||
            memchr(address.data, '\0', address.length) != NULL) {
            struct cm_event event = {.kind = CM_EVENT_CHANGED, .id = id, .err = ERR_INVALID};
            server_step_cm(server, &event);
            return;
        }
        memcpy(joiner.address, address.data, address.length);
        server_identity_forget_then_add(server, id, &joiner);
        return;
    }
    struct raft_configuration next = {0};
    const struct raft_configuration *before = raft_configuration(server->raft);
    for (uint32_t i = 0; i < before->count; i++)
        if (before->servers[i].id != target)
            next.servers[next.count++] = before->servers[i];
    struct raft_event event = {.kind = RAFT_EVENT_CHANGE,
                               .id = server_request_id(SERVER_REQUEST_CHANGE, id),
                               .configuration = &next};
    server_step_raft(server, &event);
}

static uint32_t server_masters_fill(struct server *server, struct raft_configuration *addresses,
                                    struct wire_master_info *masters)
{
    *addresses = *raft_configuration(server->raft);
    for (uint32_t i = 0; i < addresses->count; i++) {
        uint32_t id = addresses->servers[i].id;
        const char *address = server_address_of(server, &addresses->servers[i]);
        memmove(addresses->servers[i].address, address, strlen(address) + 1);
        const struct server_peer *peer = NULL;
        for (uint32_t j = 0; j < SERVER_PEERS_MAX; j++)
            if (server->peers[j].id == id)
                peer = &server->peers[j];
        bool is_self = id == server->options.raft.id;
        const struct server_identity *identity = server_identity_find(&server->identities, id);
        const struct uuid *heard = is_self        ? &server->options.disk
                                   : peer != NULL ? server_peer_disk(peer)
                                                  : NULL;
        masters[i] = (struct wire_master_info){
            .master = id,
            .address = slice_of_text(addresses->servers[i].address),
            .is_leader = raft_leader(server->raft) == id,
            .reachable = is_self || (heard != NULL && server_identity_allows(server, id, heard) &&
                                     !raft_lost_disk(server->raft, id)),
            .match_index = raft_match_index(server->raft, id),
            .pid = is_self           ? server->options.pid
                   : peer == NULL    ? 0
                   : peer->is_linked ? peer->link_pid
                   : peer->conn != 0 ? peer->conn_pid
                                     : 0,
            .features = is_self        ? lower(FEATURES_KNOWN, server->options.features_max)
                        : peer == NULL ? FEATURES_NONE
                                       : allowed_level(peer),
            .certificate_end_s = is_self        ? server->certificate_end_s
                                 : peer == NULL ? 0
                                                : peer->certificate_end_s,
            .tls = is_self ? server->tls : (peer == NULL ? 0 : peer->tls),
        };
        if (is_self || peer != NULL)
            masters[i].certificate = is_self ? server->certificate : peer->certificate;
        if (identity != NULL)
            masters[i].disk = identity->disk;
        else if (heard != NULL)
            masters[i].disk = *heard;
    }
    return addresses->count;
}

/* But for match_index, which changes all the time and is looked up when it is asked for. */
static bool same_master(const struct wire_master_info *a, const struct wire_master_info *b)
{
    return a->master == b->master && slice_equal(a->address, b->address) &&
           uuid_equal(&a->disk, &b->disk) && a->is_leader == b->is_leader &&
           a->reachable == b->reachable && a->pid == b->pid && a->features == b->features &&
           a->certificate_end_s == b->certificate_end_s && a->tls == b->tls &&
           id128_equal(a->certificate, b->certificate);
}

/* True if one has changed. */
static bool update_stores(struct server *server, const struct wire_master_info *masters,
                          uint32_t count)
{
    bool has_changed = false;
    for (uint32_t i = 0; i < count; i++) {
        struct cm_master_store store = server->store;
        if (masters[i].master != server->options.raft.id) {
            const struct server_peer *peer = server_peer_find(server, masters[i].master);
            store = peer == NULL ? (struct cm_master_store){0} : peer->store;
        }
        has_changed = has_changed || store.flags != server->stores[i].flags ||
                      store.scrub_order != server->stores[i].scrub_order ||
                      store.kept_index != server->stores[i].kept_index;
        server->stores[i] = store;
    }
    return has_changed;
}

/* R224. This master reaches another member, but none reaches it. Then nodes and clients are
 * unlikely to, and it would lead nobody. */
static bool is_unreached(struct server *server)
{
    const struct raft_configuration *members = raft_configuration(server->raft);
    bool reaches = false;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct server_peer *peer = server_peer_find(server, members->servers[i].id);
        if (peer != NULL && peer->conn != 0)
            return false;
        reaches = reaches || (peer != NULL && peer->is_linked);
    }
    return reaches;
}

void server_masters_update(struct server *server, bool always)
{
    if (server->halted)
        return;
    server_addresses_update(server);
    raft_set_reluctant(server->raft, is_unreached(server));
    struct raft_configuration addresses;
    struct wire_master_info masters[BOUND_MASTERS];
    uint32_t count = server_masters_fill(server, &addresses, masters);
    bool same = !update_stores(server, masters, count) && server->masters_told &&
                count == server->masters_count;
    for (uint32_t i = 0; same && i < count; i++)
        same = same_master(&masters[i], &server->masters[i]);
    if (same && !always)
        return;
    server->masters_told = true;
    server->masters_count =
        server_masters_fill(server, &server->masters_addresses, server->masters);
    struct cm_event event = {.kind = CM_EVENT_MASTERS,
                             .masters = server->masters,
                             .stores = server->stores,
                             .masters_count = server->masters_count};
    server_step_cm(server, &event);
}
