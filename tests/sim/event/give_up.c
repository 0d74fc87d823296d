/* After the last reads, an operator gives up what chain restarts have lost: the set-aside copies,
 * as recovered or discarded, and the fragments of the lost histories (R100, R151). */
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/replica/structs.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/deletions.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/deletion/preserved.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { RESTART_US = 1000000, FLUSHES_MAX = 100 };

static const struct wire_message *ask(struct sim_process *node, const struct wire_copy *copy,
                                      struct wire_rescue request)
{
    request.number = copy->number;
    request.chain = copy->chain;
    request.restart_epoch = copy->restart.epoch;
    return sim_node_request(node, &(struct wire_message){.type = WIRE_RESCUE, .u.rescue = request});
}

/* As `recover` does. The node has to name as many objects as it has counted, in order. */
static void walk(struct sim_process *node, const struct cn_set_aside *aside)
{
    const struct wire_copy copy = aside->copy;
    struct wire_rescue next = {.step = WIRE_RESCUE_NEXT};
    uint8_t name[BOUND_KEY_BYTES];
    struct cn_key last = {0};
    bool is_damaged = false;
    uint64_t count = 0;
    for (;; count++) {
        const struct wire_message *reply = ask(node, &copy, next);
        for (unsigned i = 0; i < FLUSHES_MAX && reply->type == WIRE_NONE; i++)
            sim_node_step(node, &(struct cn_event){.kind = CN_EVENT_FLUSH});
        const struct wire_lost_object *object = &reply->u.rescued.object;
        if (reply->type != WIRE_RESCUED || object->bucket == 0)
            break;
        struct cn_key key = cn_key_multi(0, object->bucket, object->key,
                                         (struct id128){object->made.epoch, object->made.lsn});
        if (slice_compare(cn_key_slice(&key), cn_key_slice(&last)) <= 0)
            break;
        last = key;
        memcpy(name, object->key.data, object->key.length);
        next.bucket = object->bucket;
        next.key = slice_of(name, object->key.length);
        next.made = object->made;
    }
    bool is_counted =
        count == copy.objects ||
        excused(EXCUSE_COUNT_IN_DOUBT,
                node->world->options.bad_reads && count < copy.objects && aside->policies != 0);
    if (!node->doomed && (!is_counted || count != preserved_count(node, aside, &is_damaged)))
        world_fail(
            node->world, "%s names %llu objects of its copy of chain %u, and has counted %llu",
            node->name, (unsigned long long)count, copy.chain, (unsigned long long)copy.objects);
}

/* The operator does what the node's messages say. A read that has failed may work after a start.
 * If object lock keeps a damaged copy, its folder leaves the directory. */
static void give_up_unreadable(struct sim_process *node, const struct cn_set_aside *aside)
{
    const struct wire_copy copy = aside->copy;
    uint32_t folder = aside->folder;
    bool is_damaged = false;
    excuse_use(EXCUSE_UNREADABLE_COPY);
    (void)preserved_count(node, aside, &is_damaged);
    if (is_damaged) {
        orders_note_discard(node, copy.number);
        const struct wire_message *reply = ask(
            node, &copy, (struct wire_rescue){.step = WIRE_RESCUE_DISCARD, .locked = copy.locked});
        if (reply->type != WIRE_REFUSED || reply->u.refused.err != ERR_PROTECTED)
            return;
    }
    world_trace(node->world, "operator: %s has an unreadable copy of chain %u; %s", node->name,
                copy.chain, is_damaged ? "its folder is moved away" : "it is restarted");
    fault_kill_node(node, false, RESTART_US);
    if (is_damaged)
        kv_memory_set_folder(disk_store(sim_node_disk(node)), folder, NULL);
}

/* One copy at a time, because each request may change the node's table. */
static bool give_up_copies(struct sim_process *node)
{
    const struct cn_core *core = sim_node_core(node);
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        const struct wire_copy copy = aside->copy;
        if (copy.state == WIRE_COPY_DISCARDING || aside->discard.until_us != 0)
            continue;
        if ((copy.flags & WIRE_COPY_UNREADABLE) != 0) {
            give_up_unreadable(node, aside);
            return false;
        }
        if (copy.state != WIRE_COPY_SET_ASIDE || (copy.flags & WIRE_COPY_UNCOUNTED) != 0 ||
            aside->policies != CN_RESCUE(core)->policies)
            continue;
        walk(node, aside);
        bool is_discarded = (node->world->options.seed + node->id) % 2 == 0;
        if (is_discarded)
            orders_note_discard(node, copy.number);
        (void)ask(
            node, &copy,
            (struct wire_rescue){.step = is_discarded ? WIRE_RESCUE_DISCARD : WIRE_RESCUE_RECOVERED,
                                 .locked = copy.locked});
        return false;
    }
    const struct wire_set_aside summary = cn_set_aside_summary(core);
    return summary.waiting + summary.undecided == 0;
}

static void answered(void *context, const struct cl_effect *done)
{
    world_trace(context, "operator: a lost history is discarded: %s", err_name(done->result.err));
}

static bool give_up_history(struct world *world, const struct cm_state *state, uint32_t chain)
{
    const struct plan_row *row = &state->chains[chain].active;
    uint64_t epoch = row->restarts_count == 0 ? 0 : row->restarts[row->restarts_count - 1].epoch;
    const struct wire_deletion *record = cm_deletion_find(state, WIRE_DELETED_HISTORY, chain);
    if (epoch == 0 || (record != NULL && record->epoch >= epoch))
        return true;
    events_submit(
        (struct cl_submit){
            .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_HISTORY_DISCARD, .a = chain, .b = epoch},
        answered, world);
    return false;
}

bool give_up_lost_data(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL)
        return false;
    bool is_done = true;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        if (sim_node_core(node) != NULL && !node->is_retired)
            is_done &= give_up_copies(node);
        else
            is_done &= node->is_retired;
    }
    for (uint32_t chain = 0; world->options.coding_width > 0 && chain < state->chain_count; chain++)
        is_done &= give_up_history(world, state, chain);
    return is_done;
}
