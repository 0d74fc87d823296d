#include "chainnode/core/holder/serve.h"

#include "base/planted.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"

enum { READS_MAX = 256 };

static enum err check_epoch(const struct cn_core *core, const struct wire_group *group,
                            uint64_t epoch)
{
    /* A deposed leader can send a new process an older map than the last one has acted on. */
    if (group == NULL || group->epoch < epoch || core->map_version < core->map_at_start)
        return ERR_NOT_READY;
    return group->epoch > epoch ? ERR_WRONG_EPOCH : ERR_OK;
}

static void set_request(struct cn_slot_change *change, uint32_t node, uint64_t request,
                        uint64_t epoch)
{
    change->node = node;
    change->request = request;
    change->epoch = epoch;
}

/* ---- puts and deletions ---- */

static void send_done(struct cn_core *core, uint32_t node, const struct wire_fragment_done *done)
{
    const struct wire_message message = {.type = WIRE_FRAGMENT_DONE, .u.fragment_done = *done};
    cn_send_any(core, node, &message);
}

static enum err check_put(struct cn_core *core, const struct wire_fragment_put *put,
                          struct slice bytes, struct wire_stub *ret_stub)
{
    const struct wire_group *group = cn_group(core, put->stripe.group);
    enum err err = check_epoch(core, group, put->epoch);
    for (uint32_t i = 0; err == ERR_OK && i < group->slots_count; i++)
        if (!group->slots[i].is_complete)
            err = ERR_NOT_READY;
    if (err != ERR_OK && !(PLANTED(R104_OLD_PUT_ACCEPTED) && err == ERR_WRONG_EPOCH))
        return err;
    if (!cn_slot_is_held(core, group, put->slot))
        return ERR_WRONG_ROLE;
    if (core->is_full)
        return ERR_NO_SPACE;
    if (cn_slot_changes_are_full(cn_holder(core)))
        return ERR_BUSY;
    bool is_intact = wire_stub_of_stripe(put->stub, &put->stripe, ret_stub) != 0 &&
                     ret_stub->shape.data == group->k && ret_stub->shape.parity == group->m &&
                     wire_fragment_verify(ret_stub, put->slot, bytes);
    return is_intact ? ERR_OK : ERR_CORRUPT;
}

/* It needs no epoch: a mark deletes nothing, and goes if the attempt turns out to be dead. */
static void expect_fragment(struct cn_core *core, uint32_t node,
                            const struct wire_fragment_put *put)
{
    struct cn_slot *slot = cn_slot_find(core, put->stripe.group, put->slot);
    if (slot == NULL || !slot->is_complete || cn_slot_changes_are_many(cn_holder(core)))
        return; /* the sender asks again */
    const struct wire_fragment_done done = {.request = put->request, .err = ERR_EXISTS};
    const struct cn_fragment_name name = {put->stripe, put->slot};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    if (cn_slot_has_record(core, CN_FAMILY_CHUNKS, &key))
        send_done(core, node, &done);
    else
        set_request(cn_slot_change(core, slot, CN_SLOT_MISSING, &put->stripe), node, put->request,
                    0);
}

void cn_recv_fragment_put(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment_put *put = &event->message->u.fragment_put;
    if (put->stub.length == 0) {
        expect_fragment(core, event->node, put);
        return;
    }
    struct buf *bytes = event->message->payload;
    struct wire_stub stub;
    enum err err = check_put(core, put, buf_slice(bytes), &stub);
    if (err == ERR_OK) {
        struct cn_slot *slot = cn_slot_make(core, put->stripe.group, put->slot);
        set_request(cn_slot_put(core, slot, &stub, bytes), event->node, put->request, put->epoch);
        return;
    }
    TRACE(&core->options.trace, "group %llu slot %u: fragment refused: %s",
          (unsigned long long)put->stripe.group, put->slot, err_name(err));
    const struct wire_fragment_done done = {.request = put->request,
                                            .stripe = put->stripe,
                                            .slot = put->slot,
                                            .epoch = put->epoch,
                                            .err = err};
    send_done(core, event->node, &done);
}

/* A sender in an older epoch is refused, so that it also reaches the holders that are new. */
void cn_recv_fragment_delete(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment_delete *order = &event->message->u.fragment_delete;
    struct cn_slot *slot = cn_slot_find(core, order->stripe.group, order->slot);
    enum err err = check_epoch(core, cn_group(core, order->stripe.group), order->epoch);
    if (err == ERR_OK && cn_slot_changes_are_full(cn_holder(core)))
        err = ERR_BUSY;
    if (err == ERR_OK && slot != NULL) {
        set_request(cn_slot_change(core, slot, CN_SLOT_DELETE, &order->stripe), event->node,
                    order->request, order->epoch);
        return;
    }
    const struct wire_fragment_done done = {.request = order->request,
                                            .stripe = order->stripe,
                                            .slot = order->slot,
                                            .epoch = order->epoch,
                                            .is_deletion = true,
                                            .err = err};
    send_done(core, event->node, &done);
}

/* ---- reads ---- */

bool cn_recv_fragment_corrupt(struct cn_core *core, const struct cn_fragment_name *name)
{
    struct cn_slot *slot = cn_slot_find(core, name->stripe.group, name->slot);
    if (slot != NULL)
        (void)cn_slot_change(core, slot, CN_SLOT_CORRUPT, &name->stripe);
    struct kv_scan scan = cn_slot_scan(core, name, CN_SCOPE_STRIPE, (struct cn_fragment_key){0});
    (void)cn_slot_scan_next(&scan);
    return cn_slot_scan_end(core, &scan) == ERR_OK;
}

/* Request numbers are unique for each sender. After a collision the sender only asks again. */
static uint64_t key_of_read(uint32_t node, uint64_t request, uint8_t slot)
{
    return (request * UINT64_C(0x9e3779b97f4a7c15)) ^ (((uint64_t)node << 8) | slot);
}

static void was_read(struct cn_core *core, const struct cn_work *work)
{
    uint8_t stub[WIRE_STUB_BYTES_MAX];
    struct wire_message answer = {
        .type = WIRE_FRAGMENT,
        .u.fragment = {.request = work->token, .slot = work->slot, .err = work->err},
        .payload = work->bytes};
    const struct cn_fragment_name name = {work->stub.stripe, work->slot};
    if (work->err == ERR_OK)
        answer.u.fragment.stub = wire_stub_encode(&work->stub, stub);
    else if ((work->err == ERR_CORRUPT || work->err == ERR_IO) &&
             (!cn_recv_fragment_corrupt(core, &name) || cn_own_disk_is_unasked(core)))
        answer.u.fragment.err = ERR_NOT_READY;
    cn_send_any(core, work->node, &answer);
    (void)map_remove(&cn_holder(core)->reads, key_of_read(work->node, work->token, work->slot));
}

void cn_recv_fragment_get(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment_get *get = &event->message->u.fragment_get;
    struct cn_holder *holder = cn_holder(core);
    if (holder->reads.count == READS_MAX)
        return; /* the sender asks again, and asks others */
    if (map_put(&holder->reads, key_of_read(event->node, get->request, get->slot), holder) !=
            NULL &&
        !PLANTED(R121_READ_AGAIN))
        return; /* R121: the answer to the earlier copy is still to come */
    struct cn_work *work = cn_work_submit(core, CN_WORK_READ, was_read);
    work->stub.stripe = get->stripe;
    work->slot = get->slot;
    work->node = event->node;
    work->token = get->request;
}

/* ---- lists ---- */

static bool is_outgoing(const struct cn_core *core, const struct wire_group *group, uint8_t slot)
{
    return slot < group->slots_count && group->slots[slot].outgoing == core->options.node &&
           uuid_equal(&group->slots[slot].outgoing_disk, &core->options.disk);
}

/* R105: an answer promises that no fragment of an older epoch is added later. So the epoch has to
 * be on the disk, and the answer waits for the puts that were accepted before. A request that
 * cannot be answered yet is repeated by its sender. */
void cn_recv_fragment_list(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment_list *list = &event->message->u.fragment_list;
    const struct wire_group *group = cn_group(core, list->group);
    if (check_epoch(core, group, list->epoch) != ERR_OK ||
        core->synced_map < core->groups.changed_version ||
        cn_slot_changes_are_full(cn_holder(core)))
        return;
    if ((!cn_slot_is_held(core, group, list->slot) && !is_outgoing(core, group, list->slot)) ||
        (list->after.length != 0 && list->after.length != WIRE_STRIPE_NAME_BYTES) ||
        list->limit > WIRE_STRIPES_LISTED_MAX) {
        core->dropped++;
        return;
    }
    struct cn_slot *slot = cn_slot_make(core, list->group, list->slot);
    struct cn_slot_change *change = cn_slot_change(core, slot, CN_SLOT_LIST, &slot->name.stripe);
    set_request(change, event->node, list->request, list->epoch);
    change->limit = list->limit;
    if (list->after.length != 0) {
        const struct cn_fragment_name after = {wire_stripe_name_get(list->group, list->after.data),
                                               list->slot};
        change->after = cn_fragment_key(CN_FRAGMENTS, &after, CN_SCOPE_STRIPE);
    }
}

static enum err list_names(struct cn_core *core, const struct cn_slot_change *change,
                           struct buf *names)
{
    size_t length = 0;
    struct kv_scan scan = cn_slot_scan(core, &change->slot->name, CN_SCOPE_SLOT, change->after);
    for (; length < names->length && cn_slot_scan_next(&scan); length += WIRE_STRIPE_NAME_BYTES)
        memcpy(names->data + length, scan.key.data + CN_SCOPE_SLOT, WIRE_STRIPE_NAME_BYTES);
    names->length = length;
    return cn_slot_scan_end(core, &scan);
}

static void answer_list(struct cn_core *core, const struct cn_slot_change *change)
{
    const struct cn_slot *slot = change->slot;
    struct buf *names = buf_new((size_t)change->limit * WIRE_STRIPE_NAME_BYTES);
    enum err err = change->limit == 0 ? ERR_OK : list_names(core, change, names);
    const struct wire_message answer = {.type = WIRE_FRAGMENT_LISTED,
                                        .u.fragment_listed = {.request = change->request,
                                                              .slot = slot->name.slot,
                                                              .epoch = change->epoch,
                                                              .err = err,
                                                              .sum = slot->sum.digests},
                                        .payload = names->length > 0 ? names : NULL};
    cn_send_any(core, change->node, &answer);
    buf_unref(names);
}

void cn_slot_change_answer(struct cn_core *core, const struct cn_slot_change *change)
{
    const struct wire_fragment_done done = {.request = change->request,
                                            .stripe = change->stub.stripe,
                                            .slot = change->slot->name.slot,
                                            .epoch = change->epoch,
                                            .is_deletion = change->kind == CN_SLOT_DELETE};
    if (change->kind == CN_SLOT_LIST)
        answer_list(core, change);
    else if (change->node != 0)
        send_done(core, change->node, &done);
}
