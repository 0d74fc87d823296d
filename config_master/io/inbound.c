/* What arrives, by connection: our own ones to the other masters, probes of storage nodes, and the
 * accepted ones, whose every message the server judges. */
#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/generic/owning_map.h"
#include "base/snapshot_name.h"
#include "base/system/file.h"
#include "config_master/core/state/trust.h"
#include "config_master/io/master.h"
#include "config_master/io/plain.h"
#include "config_master/io/rights.h"

enum { WRONG_ID_WARNING_US = 60000000 };

/* D258. The loop waits for the disk here, once for each move. */
static void store_moves(struct master *master)
{
    char path[PATH_MAX];
    struct text text = {0};
    const struct raft_configuration moved = server_moved(master->server);
    if (raft_configuration_equal(&moved, &master->moved))
        return;
    master->moved = moved;
    for (uint32_t i = 0; i < moved.count; i++)
        text_append(&text, "%u=%s,", moved.servers[i].id, moved.servers[i].address);
    text_append(&text, "\n");
    small_file_add_checksum(&text);
    text_format(path, sizeof path, "%s/addresses", master->settings->own.directory);
    (void)file_write(path, slice_of(text.data, text.length)); /* it is only a hint */
    text_release(&text);
}

static void on_link(struct master *master, const struct transport_event *event, uint32_t peer,
                    enum links_change change)
{
    struct server_event out = {.master = peer};
    char quoted[512];
    if (change == LINKS_UP) {
        log_info("master_up", "master=%u", peer);
        out.kind = SERVER_EVENT_LINK_UP;
        out.hello = &event->message.u.hello;
        master_step(master, &out);
        store_moves(master);
    } else if (change == LINKS_DOWN || change == LINKS_DOWN_REFUSED) {
        log_debug("master_down", "master=%u text=%s", peer,
                  log_quote(slice_of_text(event->text), quoted, sizeof quoted));
        if (event->kind == TRANSPORT_OPENED && master->now_us >= master->wrong_id_due_us) {
            master->wrong_id_due_us = master->now_us + WRONG_ID_WARNING_US;
            log_warning("master_wrong_id", "master=%u found=%u", peer, event->message.u.hello.id);
        }
        out.kind = SERVER_EVENT_LINK_DOWN;
        master_step(master, &out);
    } else if (event->kind == TRANSPORT_MESSAGE) {
        if (event->message.type == WIRE_REFUSED)
            log_warning("refused_by_master", "master=%u text=%s", peer,
                        log_quote(event->message.u.refused.text, quoted, sizeof quoted));
        out.kind = SERVER_EVENT_RECEIVE_LINK;
        out.message = &event->message;
        master_step(master, &out);
    }
}

/* A probe of a node only asks whether its host refuses. One of a master has the id 0 (R221). */
static void on_probe(struct master *master, const struct transport_event *event)
{
    if (event->kind == TRANSPORT_OPENED)
        transport_close(master->transport, event->conn);
    if (event->kind != TRANSPORT_FAILED || !event->refused)
        return;
    struct server_event out = {.kind = SERVER_EVENT_NODE_REFUSED, .id = (uint32_t)event->tag};
    master_step(master, &out);
}

/* NULL: its certificate grants it. */
static const char *why_not_granted(struct master *master, const struct transport_event *event,
                                   char *text, size_t size)
{
    char who[CERTIFICATE_HOLDER_SIZE];
    const struct buf *grants = map_get(&master->grants, event->conn);
    enum grant_right needed = grants == NULL ? GRANT_NOTHING : rights_needed(&event->message);
    if (needed == GRANT_NOTHING)
        return NULL;
    struct slice bucket = snapshot_ref_bucket(event->message.u.admin.name);
    if (grants_right(buf_slice(grants), bucket) >= needed)
        return NULL;
    const struct certificate_name name = {.role = (enum certificate_role)event->role,
                                          .number = event->number};
    int length =
        (int)(bucket.length < BOUND_BUCKET_NAME_MAX ? bucket.length : BOUND_BUCKET_NAME_MAX);
    return text_format(
        text, size,
        "the certificate of %s does not grant this: it needs %.*s:%s (catena cert issue --grant)",
        certificate_holder_format(&name, who), length, (const char *)bucket.data,
        grant_right_name(needed));
}

/* Plain connections end with this. */
static bool locks_itself_out(const struct wire_message *message)
{
    const struct wire_admin *admin = &message->u.admin;
    return message->type == WIRE_ADMIN && admin->op == WIRE_ADMIN_SETTING_SET && admin->a != 0 &&
           slice_equal(admin->name, slice_of_text(CM_TLS_ONLY_SETTING));
}

static const char *why_refused(struct master *master, const struct transport_event *event,
                               char *text, size_t size)
{
    enum certificate_role role = (enum certificate_role)event->role;
    if (!event->is_proven)
        return locks_itself_out(&event->message)
                   ? "this connection is plaintext, so you would lock yourself out: use an "
                     "operator's certificate (CATENA_CERTIFICATE)"
                   : NULL;
    const char *missing = rights_missing(role, event->number, &event->message);
    if (missing == NULL)
        return why_not_granted(master, event, text, size);
    return text_format(text, size, "only %s may do this, and the certificate is for a %s", missing,
                       certificate_role_name(role));
}

/* False: it was refused. */
static bool has_right(struct master *master, const struct transport_event *event)
{
    char text[320];
    enum certificate_role role = (enum certificate_role)event->role;
    const char *why = why_refused(master, event, text, sizeof text);
    if (why == NULL)
        return true;
    struct wire_message refused = {.type = WIRE_REFUSED};
    refused.u.refused.request = wire_message_request(&event->message);
    refused.u.refused.err = ERR_ACCESS;
    refused.u.refused.text = slice_of_text(why);
    (void)transport_send(master->transport, event->conn, &refused);
    log_warning("right_missing", "message=%s op=%u role=%s", wire_type_name(event->message.type),
                event->message.type == WIRE_ADMIN ? event->message.u.admin.op : 0,
                certificate_role_name(role));
    return false;
}

/* The core logs what happens to snapshots, but does not know who has asked for it. */
static void log_snapshot_request(const struct master *master, const struct transport_event *event)
{
    static const char *const actions[] = {
        [WIRE_ADMIN_SNAPSHOT_CREATE] = "create",
        [WIRE_ADMIN_SNAPSHOT_DELETE] = "delete",
        [WIRE_ADMIN_SNAPSHOT_LOCK] = "lock",
        [WIRE_ADMIN_SCHEDULE_SET] = "schedule-set",
        [WIRE_ADMIN_SCHEDULE_DELETE] = "schedule-delete",
    };
    const struct wire_admin *admin = &event->message.u.admin;
    if (event->message.type != WIRE_ADMIN || master->role != RAFT_LEADER ||
        admin->op >= ARRAY_COUNT(actions) || actions[admin->op] == NULL)
        return;
    char who[CERTIFICATE_HOLDER_SIZE];
    char name[256];
    char schedule[256];
    const struct certificate_name holder = {.role = (enum certificate_role)event->role,
                                            .number = event->number};
    log_info("snapshot_request", "action=%s name=%s schedule=%s certificate=\"%s\"",
             actions[admin->op], log_quote(admin->name, name, sizeof name),
             log_quote(admin->text, schedule, sizeof schedule),
             event->is_proven ? certificate_holder_format(&holder, who) : "none");
}

/* Status tells operators about servers that are locked out; clients see their own errors. */
static void on_rejected(struct master *master, const struct transport_event *event)
{
    struct cm_rejection rejection = {.number = event->number};
    if (event->role == CERTIFICATE_MASTER)
        rejection.server = WIRE_SERVER_MASTER;
    else if (event->role == CERTIFICATE_NODE)
        rejection.server = WIRE_SERVER_NODE;
    else if (event->role == CERTIFICATE_GATEWAY)
        rejection.server = WIRE_SERVER_GATEWAY;
    else
        return;
    text_format(rejection.why, sizeof rejection.why, "%s", event->text);
    struct server_event out = {.kind = SERVER_EVENT_REJECTED, .rejection = &rejection};
    master_step(master, &out);
}

static void on_accepted(struct master *master, const struct transport_event *event)
{
    struct server_event out = {.conn = event->conn};
    plain_note(master, event);
    seen_table_note(&master->seen, event);
    switch (event->kind) {
    case TRANSPORT_OPENED:
        out.kind = SERVER_EVENT_CONNECTED;
        out.hello = &event->message.u.hello;
        if (event->message.payload != NULL)
            (void)map_put(&master->grants, event->conn, buf_ref(event->message.payload));
        break;
    case TRANSPORT_MESSAGE:
        if (!has_right(master, event) || plain_answer(master, event) ||
            seen_table_answer(&master->seen, master->transport, event))
            return;
        log_snapshot_request(master, event);
        out.kind = SERVER_EVENT_RECEIVE;
        out.message = &event->message;
        break;
    case TRANSPORT_CLOSED:
        buf_unref(map_remove(&master->grants, event->conn));
        out.kind = SERVER_EVENT_DISCONNECTED;
        break;
    case TRANSPORT_FAILED:
        return; /* a dial that nobody waits for any more */
    }
    master_step(master, &out);
}

void master_on_event(struct master *master, struct transport_event *event)
{
    uint32_t peer = 0;
    enum links_change change = LINKS_NOTHING;
    if (links_on_event(master->links, event, master->now_us, &peer, &change))
        on_link(master, event, peer, change);
    else if (event->tag >> 32 == MASTER_TAG_PROBES)
        on_probe(master, event);
    else if (event->kind == TRANSPORT_FAILED && !event->is_dialed)
        on_rejected(master, event);
    else if (event->tag == 0)
        on_accepted(master, event);
    wire_message_release(&event->message);
}

void master_inbound_release(struct master *master)
{
    size_t cursor = 0;
    struct buf *grants;
    while ((grants = map_next(&master->grants, &cursor, NULL)) != NULL)
        buf_unref(grants);
    map_release(&master->grants);
    map_free_values(&master->plain);
    seen_table_release(&master->seen);
}
