#include "tests/unit/config_master/restore/old_cluster.h"

#include <check.h>

#include "base/features.h"

void old_cluster_init(struct old_cluster *old)
{
    *old = (struct old_cluster){0};
    world_init(&old->world);
    old->first_state = cm_state_snapshot(cm_core_state(old->world.core));
    world_start(&old->world, OLD_NODES, OLD_CHAINS);
    old->admin = world_connect(&old->world, WIRE_ROLE_CLIENT, 0, 0);
    old_cluster_admin(old, WIRE_ADMIN_BUCKET_CREATE, 0, 0, "kept");
    old_cluster_back_up(old);
    old_cluster_store_map(old);
}

void old_cluster_release(struct old_cluster *old)
{
    buf_unref(old->first_state);
    buf_unref(old->backup);
    wire_message_release(&old->map);
    world_release(&old->world);
}

void old_cluster_back_up(struct old_cluster *old)
{
    buf_unref(old->backup);
    old->backup = cm_state_snapshot(cm_core_state(old->world.core));
}

void old_cluster_store_map(struct old_cluster *old)
{
    const struct wire_message watch = {.type = WIRE_WATCH, .u.watch.request = 1};
    struct cm_event event = {.kind = CM_EVENT_RECEIVE, .conn = old->admin, .message = &watch};
    world_step(&old->world, &event);
    wire_message_release(&old->map);
    wire_message_copy(&old->world.last_config, &old->map);
    ck_assert(old->map.u.config.from_version == 0 && !old->map.u.config.more);
}

void old_cluster_admin(struct old_cluster *old, enum wire_admin_op op, uint64_t a, uint64_t b,
                       const char *name)
{
    world_admin(&old->world, old->admin, op, a, b, name, 0);
    ck_assert_int_eq(world_reply_err(&old->world), ERR_OK);
}

struct wire_heartbeat old_cluster_heartbeat(struct old_cluster *old, uint32_t node,
                                            uint64_t founding)
{
    const struct world_node *process = world_node(&old->world, node);
    return (struct wire_heartbeat){
        .node = node,
        .incarnation = process->incarnation,
        .disk = process->disk,
        .boot = process->boot,
        .pid = process->pid,
        .address = slice_of_text("192.0.2.1:7100"),
        .features = FEATURES_KNOWN,
        .founding = founding,
        .stored_map = old->map.u.config.version,
    };
}
