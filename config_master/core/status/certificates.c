#include "config_master/core/status/certificates.h"

#include "base/text.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/trust.h"
#include "config_master/core/status/context.h"

enum {
    REJECTION_FRESH_US = 5000000, /* a locked-out server dials at least twice a second */
    SERVERS_NAMED = 2,            /* in alarms; the others are counted */
    USES_MAX = 2 * BOUND_NODES,
};

static const char *const server_names[] = {
    [WIRE_SERVER_MASTER] = "master",
    [WIRE_SERVER_NODE] = "node",
    [WIRE_SERVER_GATEWAY] = "gateway",
};

void cm_certificates_rejected(struct cm_core *core, const struct cm_rejection *rejection)
{
    struct cm_rejection *slot = core->status->rejections;
    for (struct cm_rejection *at = core->status->rejections;
         at < core->status->rejections + CM_REJECTIONS; at++) {
        if (at->last_us != 0 && at->server == rejection->server &&
            at->number == rejection->number) {
            slot = at;
            break;
        }
        slot = at->last_us < slot->last_us ? at : slot;
    }
    *slot = *rejection;
    slot->last_us = core->now_us;
}

/* ---- certificates in use ---- */

typedef void use_visitor(const struct wire_certificate_use *use, void *context);

static void visit_use(use_visitor *visit, void *context, enum wire_server server, uint32_t number,
                      struct id128 serial)
{
    const struct wire_certificate_use use = {
        .server = (uint8_t)server, .number = number, .serial = serial};
    if (!id128_is_none(serial))
        visit(&use, context);
}

/* Servers with the serial number that each reported last. A silent one may be back in a moment. */
static void visit_uses(const struct cm_core *core, bool with_silent, use_visitor *visit,
                       void *context)
{
    size_t cursor = 0;
    for (uint32_t i = 0; i < core->masters_count; i++)
        if (with_silent || core->masters[i].reachable)
            visit_use(visit, context, WIRE_SERVER_MASTER, core->masters[i].master,
                      core->masters[i].certificate);
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (live != NULL && (with_silent || cm_is_alive(core, live->node)))
            visit_use(visit, context, WIRE_SERVER_NODE, live->node, live->certificate);
    }
    for (const struct cm_conn *conn; (conn = map_next(&core->conns, &cursor, NULL)) != NULL;)
        visit_use(visit, context, WIRE_SERVER_GATEWAY, conn->gateway, conn->certificate);
}

struct uses {
    struct wire_certificate_use *items;
    uint32_t count;
};

static void collect_use(const struct wire_certificate_use *use, void *context)
{
    struct uses *uses = context;
    if (uses->count < USES_MAX)
        uses->items[uses->count++] = *use;
}

void cm_certificates_status(const struct cm_core *core, struct wire_message *message)
{
    size_t most = core->masters_count + core->state->node_count + core->conns.count;
    most = most < USES_MAX ? most : USES_MAX;
    struct uses uses = {.items = cm_message_alloc(message, (most + 1) * sizeof *uses.items)};
    visit_uses(core, true, collect_use, &uses);
    message->u.admin_reply.certificate_uses = uses.items;
    message->u.admin_reply.certificate_uses_count = uses.count;
}

/* ---- alarms ---- */

struct alarms {
    const struct cm_trust *trust;
    struct text *text;
    uint32_t count;
};

/* Such a server stays up only if it reaches the masters without TLS (tls = accept). */
static void print_if_revoked(const struct wire_certificate_use *use, void *context)
{
    struct alarms *alarms = context;
    for (uint32_t i = 0; i < alarms->trust->revocation_count; i++)
        if (id128_equal(alarms->trust->revocations[i].serial, use->serial) &&
            alarms->count++ < SERVERS_NAMED)
            text_append(alarms->text,
                        "%s %u uses a revoked certificate and cannot be reached with TLS: give it "
                        "a new one (catena cert renew). ",
                        server_names[use->server], use->number);
}

/* A stolen certificate that is tried while its rightful holder serves, or after that holder was
 * removed, is no trouble for the cluster. */
static bool is_missed(const struct cm_core *core, const struct cm_rejection *rejection)
{
    size_t cursor = 0;
    const struct cm_conn *conn;
    switch (rejection->server) {
    case WIRE_SERVER_MASTER:
        for (uint32_t i = 0; i < core->masters_count; i++)
            if (core->masters[i].master == rejection->number)
                return !core->masters[i].reachable;
        return core->joining.id != 0 && core->joining.master == rejection->number;
    case WIRE_SERVER_NODE:
        return cm_state_node(core->state, rejection->number) != NULL &&
               !cm_is_alive(core, rejection->number);
    case WIRE_SERVER_GATEWAY:
        while ((conn = map_next(&core->conns, &cursor, NULL)) != NULL)
            if (conn->gateway_end_s != 0 && conn->gateway == rejection->number)
                return false;
        return true;
    }
    return false;
}

static bool is_locked_out(const struct cm_core *core, const struct cm_rejection *rejection)
{
    return rejection->last_us != 0 && core->now_us < rejection->last_us + REJECTION_FRESH_US &&
           is_missed(core, rejection);
}

bool cm_certificates_lock_out(const struct cm_core *core, uint32_t node)
{
    for (uint32_t i = 0; i < CM_REJECTIONS; i++) {
        const struct cm_rejection *rejection = &core->status->rejections[i];
        if (rejection->server == WIRE_SERVER_NODE && rejection->number == node)
            return is_locked_out(core, rejection);
    }
    return false;
}

void cm_certificates_print(const struct cm_core *core, struct text *text)
{
    struct alarms alarms = {.trust = &core->state->trust, .text = text};
    for (uint32_t i = 0; i < CM_REJECTIONS; i++) {
        const struct cm_rejection *rejection = &core->status->rejections[i];
        if (is_locked_out(core, rejection) && alarms.count++ < SERVERS_NAMED)
            text_append(text, "%s %u is running but locked out, because %s. It needs no restart. ",
                        server_names[rejection->server], rejection->number, rejection->why);
    }
    visit_uses(core, false, print_if_revoked, &alarms);
    if (alarms.count > SERVERS_NAMED)
        text_append(text, "At least %u more cannot serve with their certificates. ",
                    alarms.count - SERVERS_NAMED);
}
