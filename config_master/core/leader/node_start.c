#include "config_master/core/leader/node_start.h"

#include <string.h>

#include "base/text.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/node_history.h"

enum { NODES_NAMED = 16 };

/* ---- a former disk returns ---- */

/* "host:port" without the port, which may change with every start. */
static struct slice host_of(struct slice address)
{
    while (address.length > 0 && address.data[address.length - 1] != ':')
        address.length--;
    return address;
}

/* Another host is a machine that was replaced: it must not take the id back whenever its
 * replacement restarts. An incarnation that was used before is an old copy of the disk. */
bool cm_start_is_former_disk(const struct cm_node *node, const struct wire_heartbeat *beat)
{
    const struct cm_former_disk *former = cm_history_find_disk(node, &beat->disk);
    bool is_same_host = uuid_equal(&node->boot, &beat->boot) ||
                        slice_equal(host_of(slice_of_text(node->address)), host_of(beat->address));
    return former != NULL && is_same_host && !uuid_equal(&node->disk, &beat->disk) &&
           former->last < beat->incarnation && beat->incarnation < node->incarnation;
}

/* ---- refusals ---- */

void cm_start_refused(struct cm_core *core, uint32_t node, const char *why)
{
    struct cm_live *live = cm_state_node(core->state, node) == NULL ? NULL : cm_live(core, node);
    if (live != NULL && !live->obeys_others) /* that has an alarm of its own */
        live->refusal = (struct cm_refusal){.why = why, .at_us = core->now_us};
}

bool cm_start_is_refused(const struct cm_core *core, uint32_t node)
{
    const struct cm_live *live = map_get(&core->lives, node);
    return live != NULL && live->refusal.why != NULL && live->refusal.at_us > live->beat_us &&
           !cm_is_alive(core, node);
}

void cm_start_print_refusal(const struct cm_core *core, const struct cm_live *live,
                            struct text *text)
{
    if (cm_start_is_refused(core, live->node))
        text_append(text, "node %u was started %llu s ago and refused: %s. ", live->node,
                    (unsigned long long)((core->now_us - live->refusal.at_us) / 1000000),
                    live->refusal.why);
}

/* ---- lists of nodes ---- */

/* Appends "node 3" or "nodes 3, 5" for the nodes that match, and returns their number. */
static uint32_t print_matching(const struct cm_core *core,
                               bool (*matches)(const struct cm_core *, const struct cm_node *),
                               struct text *text)
{
    uint32_t ids[NODES_NAMED];
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++)
        if (matches(core, core->state->nodes[i]) && count++ < NODES_NAMED)
            ids[count - 1] = core->state->nodes[i]->id;
    for (uint32_t i = 0; i < count && i < NODES_NAMED; i++)
        text_append(text, "%s%u", i > 0 ? ", " : count == 1 ? "node " : "nodes ", ids[i]);
    if (count > NODES_NAMED)
        text_append(text, " and %u more", count - NODES_NAMED);
    return count;
}

/* The map calls it alive only because a previous leader said so. */
static bool is_unheard(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    return cm_is_suspect(core, node) && (live == NULL || !live->is_known);
}

/* R162. Without this, a cluster whose nodes are all off is healthy for a second after its masters
 * start, and every election hides the alarms that nodes report. */
void cm_start_print_unheard(const struct cm_core *core, struct text *text)
{
    if (print_matching(core, is_unheard, text) > 0)
        text_append(text, ": no report since this master became leader; ask again in a few "
                          "seconds. ");
}

/* ---- new disks ---- */

static bool has_new_disk(const struct cm_node *node)
{
    return node->history.disk_count > 0 && cm_history_find_disk(node, &node->disk) == NULL;
}

void cm_start_registered(struct cm_core *core, const struct cm_node *node)
{
    if (node->history.disk_count > 0 && node->disk_since == node->incarnation)
        TRACE(&core->options.trace, "node-disk-changed node=%u disk=%s", node->id,
              has_new_disk(node) ? "new" : "former");
}

/* The first incarnation on a disk is the node's wall clock in milliseconds (identity.h). */
static bool has_recent_disk(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    return has_new_disk(node) && live != NULL && live->was_alive &&
           live->wall_ms < node->disk_since + CM_NEW_DISK_NOTICE_US / 1000;
}

void cm_start_status(const struct cm_core *core, struct wire_message *message)
{
    struct text text;
    text_init(&text);
    if (print_matching(core, has_recent_disk, &text) > 0)
        message->u.admin_reply.notices = cm_message_format(
            message,
            "%s started on an empty directory within the last day. If the disk was replaced, there "
            "is nothing to do. If it is not mounted: stop the node, mount the disk, start the "
            "node.",
            text_cstr(&text));
    text_release(&text);
}
