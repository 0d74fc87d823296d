/* A connection of a node, client or supervisor to this master. It outlives a change of leader. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_CONN_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_CONN_H

#include "base/bounds.h"
#include "base/id128.h"
#include "wire/messages.h"

/* A map on its way to one connection, page by page. */
struct cm_stream {
    bool is_open;
    uint64_t request; /* of the watch; 0 = push */
    uint64_t version;
    uint32_t page; /* next */
    uint32_t next_chain;
    uint32_t last_node;                          /* sent; ids and names, not positions: */
    char last_bucket[BOUND_BUCKET_NAME_MAX + 1]; /* elements may go meanwhile */
    uint64_t last_snapshot;
    uint64_t last_group;
    struct wire_deletion last_deletion;
};

struct cm_conn {
    uint64_t conn;
    enum wire_role role;
    uint32_t id;
    uint64_t incarnation;
    uint32_t features;     /* what its build knows */
    bool is_node;          /* its heartbeats are accepted: gets pushes */
    uint64_t sent_version; /* the newest map sent */
    struct cm_stream stream;
    uint64_t gateway_end_s; /* it is a gateway, whose certificate ends then; 0: it is not */
    uint32_t gateway;
    struct id128 certificate; /* the gateway's serial number; none: not told */
};

#endif
