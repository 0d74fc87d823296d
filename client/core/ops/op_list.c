#include "client/core/ops/op_list.h"

#include "base/contract.h"
#include "base/planted.h"
#include "client/core/ops/list_page.h"
#include "client/core/outcome/bucket_delete.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/outage.h"
#include "client/core/outcome/retry.h"
#include "client/core/routing/bucket.h"
#include "client/core/send/request.h"
#include "client/core/state/backoff.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"
#include "client/core/state/scan.h"

/* Chains were split: nothing of the scan says in which of them a key would be now. */
static void begin_again(struct cl_core *core, struct op *op)
{
    request_free_all(core, op);
    scan_release(op);
}

static bool part_is_outdated(const struct cl_core *core, const struct list_part *part)
{
    for (uint32_t i = 0; i < part->chains_count; i++) {
        const struct cl_row *row = map_row(core, part->chains[i].chain);
        if (row == NULL || row->epoch != part->chains[i].epoch ||
            row->members[row->members_count - 1].node != part->peer->id)
            return true;
    }
    return false;
}

bool list_map_changed(struct cl_core *core, struct op *op)
{
    if (op->scan != NULL && op->scan->chain_count != core->map.chain_count) {
        begin_again(core, op);
        return true;
    }
    for (uint32_t i = 0; op->scan != NULL && i < op->scan->parts_count; i++) {
        const struct list_part *part = &op->scan->parts[i];
        bool is_pending = part->state == SCAN_WAITING || part->state == SCAN_ASKED;
        if (is_pending && part_is_outdated(core, part)) {
            request_free_part(core, op, i);
            scan_reopen(op, i);
        }
    }
    return op->state == OP_WAIT_MAP || op->state == OP_WAIT_PEER || scan_has_open(op);
}

/* NULL: the map does not say yet. */
static struct peer *tail_of(struct cl_core *core, uint32_t chain)
{
    const struct cl_row *row = map_row(core, chain);
    if (row == NULL || !map_has_halves(core, chain))
        return NULL;
    return peer_node(core, row->members[row->members_count - 1].node);
}

/* A chain for which no request can be sent now. Only one is named in the operation's reason. */
struct obstacle {
    bool is_there;
    uint32_t chain;
    const struct peer *tail; /* NULL: unknown */
};

/* Sorts the open chains into new parts, one per node. */
static void gather_parts(struct cl_core *core, struct list_scan *scan, struct obstacle *obstacle)
{
    struct map part_of; /* peer id -> part number + 1 */
    map_init(&part_of);
    for (uint32_t chain = 0; chain < scan->chain_count && scan->chains_in[SCAN_OPEN] > 0; chain++) {
        if (scan->covered[chain] != SCAN_OPEN)
            continue;
        struct peer *peer = tail_of(core, chain);
        if (peer == NULL) {
            *obstacle = (struct obstacle){.is_there = true, .chain = chain};
            continue;
        }
        uintptr_t number = (uintptr_t)map_get(&part_of, peer->id);
        if (number == 0) {
            number = scan_add_part(scan, peer) + 1;
            (void)map_put(&part_of, peer->id, (void *)number);
        }
        struct wire_chain_at at = {.chain = chain, .epoch = map_row(core, chain)->epoch};
        scan_add_chain(scan, &scan->parts[number - 1], at);
    }
    map_release(&part_of);
}

static void send_part(struct cl_core *core, struct op *op, uint32_t number)
{
    struct list_part *part = &op->scan->parts[number];
    if (part->limit == 0)
        part->limit = page_share(op, part);
    scan_move(op->scan, part, SCAN_ASKED);
    part->is_overdue = false;
    struct wire_message message = {.type = WIRE_LIST};
    message.u.list = (struct wire_list){
        .map_version = op_map_version(core, op),
        .bucket = op->bucket_id,
        .snapshot = op->snapshot_id,
        .prefix = op->in.key,
        .start_after = op->in.start_after,
        .delimiter = op->in.delimiter,
        .limit = part->limit,
        .chains = part->chains,
        .chains_count = part->chains_count,
        .want_meta = op->in.want_meta,
        .want_usage = op->in.want_usage,
        .is_partial = op->in.is_partial,
        .uploads = op->in.uploads,
        .versions = page_wants_versions(op),
        .after_id = op->in.after_multi,
        .chain_count =
            core->map.chain_count == core->map.chains_founded ? 0 : core->map.chain_count,
    };
    request_send(core, op, part->peer, 0, number, &message);
}

static void send_parts(struct cl_core *core, struct op *op, struct obstacle *obstacle)
{
    for (uint32_t i = 0; i < op->scan->parts_count; i++) {
        const struct list_part *part = &op->scan->parts[i];
        if (part->state != SCAN_WAITING && !(part->state == SCAN_ASKED && part->is_overdue))
            continue;
        if (peer_want(core, part->peer))
            send_part(core, op, i);
        else
            *obstacle = (struct obstacle){true, part->chains[0].chain, part->peer};
    }
}

static void note_obstacle(const struct cl_core *core, struct op *op,
                          const struct obstacle *obstacle)
{
    char name[BOUND_ADDRESS_BYTES + 64];
    op_note_reason(op, ERR_UNREACHABLE, "the tail of chain %u, %s: not connected", obstacle->chain,
                   obstacle->tail == NULL
                       ? "of unknown address"
                       : peer_describe(core, obstacle->tail->id, name, sizeof name));
}

void list_advance(struct cl_core *core, struct op *op)
{
    if (op->bucket_id == 0 || (op->in.kind == CL_OP_LIST && op->scan == NULL))
        if (!bucket_resolve(core, op))
            return;
    for (uint32_t i = 0; op->in.kind == CL_OP_LIST && i < core->map.chain_count; i++)
        if (outage_ends_op(core, op, i))
            return;
    if (op->scan == NULL)
        scan_start(core, op);
    struct obstacle obstacle = {0};
    gather_parts(core, op->scan, &obstacle);
    send_parts(core, op, &obstacle);
    if (obstacle.is_there)
        note_obstacle(core, op, &obstacle);
    op->target = 0;
    if (op->scan->chains_in[SCAN_ASKED] > 0) {
        op->state = OP_WAIT_ANSWER;
        op->next_us = core->now_us + backoff_attempt_us(core, op);
    } else {
        op_wait(op, OP_WAIT_PEER);
    }
}

/* Exactly what was asked, each once (R18), nothing older than seen (R19). */
static bool chains_match(struct cl_core *core, struct list_scan *scan, const struct list_part *part,
                         const struct wire_listed *listed)
{
    uint32_t matched = 0;
    bool is_good = listed->chains_count == part->chains_count;
    for (uint32_t i = 0; is_good && i < listed->chains_count; i++) {
        const struct wire_chain_at *at = &listed->chains[i];
        is_good = at->chain < scan->chain_count && scan->covered[at->chain] == SCAN_ASKED &&
                  at->epoch >= core->map.rows[at->chain].seen_epoch;
        if (is_good) {
            scan->covered[at->chain] = SCAN_ANSWERED;
            matched++;
        }
    }
    uint32_t mine = 0;
    for (uint32_t i = 0; is_good && i < part->chains_count; i++)
        mine += scan->covered[part->chains[i].chain] == SCAN_ANSWERED;
    is_good = is_good && mine == part->chains_count;
    for (uint32_t i = 0; is_good && i < part->chains_count; i++)
        is_good = part->chains[i].epoch >= core->map.rows[part->chains[i].chain].seen_epoch;
    for (uint32_t i = 0; !is_good && i < matched; i++)
        scan->covered[listed->chains[i].chain] = SCAN_ASKED;
    return is_good;
}

/* Known only if each node has said it. */
static void add_usage(const struct op *op, struct cl_result *result)
{
    result->has_usage = op->in.want_usage;
    for (uint32_t i = 0; i < op->scan->parts_count; i++) {
        const struct list_part *part = &op->scan->parts[i];
        if (part->state != SCAN_ANSWERED)
            continue;
        const struct wire_listed *listed = &part->reply.u.listed;
        result->has_usage = result->has_usage && listed->has_usage;
        result->objects += listed->objects;
        result->size += listed->bytes;
        result->kept_objects += listed->kept_records;
        result->kept_bytes += listed->kept_bytes;
    }
}

static void add_lost(struct list_scan *scan, struct cl_result *result)
{
    scan->lost =
        mem_calloc(((size_t)scan->parts_count * WIRE_LOST_RANGES_MAX) + 1, sizeof *scan->lost);
    result->lost = scan->lost;
    for (uint32_t i = 0; i < scan->parts_count; i++) {
        const struct wire_listed *listed = &scan->parts[i].reply.u.listed;
        for (uint32_t k = 0; scan->parts[i].state == SCAN_ANSWERED && k < listed->lost_count; k++)
            scan->lost[result->lost_count++] = listed->lost[k];
    }
}

static void merge(struct cl_core *core, struct op *op)
{
    struct list_scan *scan = op->scan;
    enum page_outcome outcome = page_merge(op);
    if (outcome == PAGE_REFILL) {
        op_wake(core, op);
        return;
    }
    bool is_truncated = outcome == PAGE_TRUNCATED;
    if (op->phase == PHASE_LOOK) {
        bucket_delete_listed(core, op, scan->items_count == 0 && !is_truncated);
        return;
    }
    struct cl_result result = {
        .err = ERR_OK,
        .items = scan->items,
        .items_count = scan->items_count,
        .truncated = is_truncated,
    };
    add_usage(op, &result);
    if (op->in.is_partial)
        add_lost(scan, &result);
    op_end(core, op, &result, NULL);
}

void list_receive(struct cl_core *core, struct request *request, const struct wire_message *message)
{
    struct op *op = request->op;
    struct list_scan *scan = op->scan;
    uint32_t number = request->part;
    INVARIANT(scan->parts[number].state == SCAN_ASKED);
    struct list_part *part = &scan->parts[number];
    const struct wire_listed *listed = &message->u.listed;
    if (!page_is_sound(op, listed)) {
        core->stats.nonsense++;
        retry_refused(core, request, ERR_INTERNAL, slice_of_text("a listing out of order"), false);
        return;
    }
    if (!chains_match(core, scan, part, listed)) {
        core->stats.stale_reads++;
        retry_refused(core, request, ERR_WRONG_EPOCH,
                      slice_of_text("a listing that does not cover what was asked"), false);
        return;
    }
    for (uint32_t i = 0; i < listed->chains_count; i++)
        map_note_epoch(core, listed->chains[i].chain, listed->chains[i].epoch);
    request_free_part(core, op, number);
    scan_move(scan, part, SCAN_ANSWERED);
    wire_message_copy(message, &part->reply);
    if (scan->chains_in[SCAN_ANSWERED] == scan->chain_count || PLANTED(R18_INCOMPLETE))
        merge(core, op);
    else if (op->state == OP_WAIT_ANSWER && list_is_empty(&op->requests))
        op_wake(core, op); /* the other parts wait for their nodes */
}
