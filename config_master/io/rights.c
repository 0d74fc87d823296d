#include "config_master/io/rights.h"

#include "base/snapshot_name.h"
#include "wire/admin.h"

enum {
    NODE = 1u << CERTIFICATE_NODE,
    GATEWAY = 1u << CERTIFICATE_GATEWAY,
    OPERATOR = 1u << CERTIFICATE_OPERATOR,
    USERS = 1u << CERTIFICATE_CLIENT | GATEWAY | OPERATOR,
};

/* What is not known here is for operators: a later operation is not open to all by an oversight. */
static unsigned who_may_ask(const struct wire_admin *admin)
{
    switch (admin->op) {
    case WIRE_ADMIN_SESSION_OPEN:
    case WIRE_ADMIN_BUCKET_CREATE:
    case WIRE_ADMIN_BUCKET_DELETE:
    case WIRE_ADMIN_BUCKET_GET:
    case WIRE_ADMIN_BUCKET_LIST:
    case WIRE_ADMIN_BUCKET_CONFIG_GET:
    case WIRE_ADMIN_BUCKET_OBJECT_LOCK:
    case WIRE_ADMIN_BUCKET_HISTORY:
    case WIRE_ADMIN_STATUS:
    case WIRE_ADMIN_SNAPSHOT_CREATE:
    case WIRE_ADMIN_SNAPSHOT_DELETE:
    case WIRE_ADMIN_SNAPSHOT_LOCK:
    case WIRE_ADMIN_SCHEDULE_SET:
    case WIRE_ADMIN_SCHEDULE_DELETE:
    case WIRE_ADMIN_SNAPSHOT_LIST:
        return USERS;
    case WIRE_ADMIN_KEY_LIST:
    case WIRE_ADMIN_KEY_CHANGES:
    case WIRE_ADMIN_BUCKET_CHANGES:
    case WIRE_ADMIN_KEY_USED:
    case WIRE_ADMIN_CERTIFICATE_LIST:
    case WIRE_ADMIN_BUCKET_CONFIG_PUT:
    case WIRE_ADMIN_QUOTA_LIST:
    case WIRE_ADMIN_BUCKET_VERSIONING:
        return GATEWAY | OPERATOR;
    case WIRE_ADMIN_HOST_REPORT: /* a gateway speaks only for itself */
        return admin->a == 0 ? GATEWAY | OPERATOR : OPERATOR;
    default:
        return OPERATOR;
    }
}

const char *rights_missing(enum certificate_role role, uint32_t number,
                           const struct wire_message *message)
{
    unsigned allowed = ~0u;
    if (message->type == WIRE_HEARTBEAT || message->type == WIRE_OBITUARY)
        allowed = NODE;
    else if (message->type == WIRE_ADMIN)
        allowed = who_may_ask(&message->u.admin);
    /* No lease is waited for after an obituary: of one that lives, it would bring stale reads. */
    if (message->type == WIRE_OBITUARY && role == CERTIFICATE_NODE &&
        number != message->u.obituary.node)
        return "the node that it names";
    if ((allowed >> role & 1u) != 0)
        return NULL;
    if (allowed == NODE)
        return "a node";
    return allowed == OPERATOR ? "an operator" : "a gateway or an operator";
}

/* Names of buckets, and the map, are everybody's who is let in. */
enum grant_right rights_needed(const struct wire_message *message)
{
    if (message->type != WIRE_ADMIN)
        return GRANT_NOTHING;
    switch (message->u.admin.op) {
    case WIRE_ADMIN_BUCKET_CREATE:
    case WIRE_ADMIN_BUCKET_DELETE:
    case WIRE_ADMIN_BUCKET_OBJECT_LOCK:
    case WIRE_ADMIN_SNAPSHOT_CREATE:
    case WIRE_ADMIN_SNAPSHOT_DELETE:
    case WIRE_ADMIN_SNAPSHOT_LOCK:
    case WIRE_ADMIN_SCHEDULE_SET:
    case WIRE_ADMIN_SCHEDULE_DELETE:
        return GRANT_OWNER;
    case WIRE_ADMIN_BUCKET_HISTORY: /* who drops it ends the watches of others */
        return message->u.admin.a == 1 ? GRANT_READ : GRANT_OWNER;
    case WIRE_ADMIN_BUCKET_CONFIG_GET:
    case WIRE_ADMIN_SNAPSHOT_LIST:
        return GRANT_READ;
    case WIRE_ADMIN_BUCKET_GET:
        return snapshot_is_named(message->u.admin.name) ? GRANT_READ : GRANT_NOTHING;
    default:
        return GRANT_NOTHING;
    }
}
