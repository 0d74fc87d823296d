#include "chainnode/core/holder/changes.h"

#include "chainnode/core/replica/group_map.h"

enum {
    QUEUE_CHANGES_MAX = 8192,
    QUEUED_FRAGMENT_BYTES_MAX = 64 << 20,
    BACKGROUND_SHARE = 4,
    BATCH_CHANGES_MAX = 256,
    BATCH_BYTES_MAX = 4 << 20, /* clients' writes wait for the same sync */
    DROP_RECORDS_MAX = 512,
    FIRST_REPAIR_US = 50000,     /* two failing disks must not repair each other in a tight loop */
    FIRST_QUESTION_US = 1000000, /* by then most attempts have been committed */
};

#define CHANGE_OF(node) CONTAINER_OF(node, struct cn_slot_change, link)

/* ---- the queue ---- */

static bool is_finding(enum cn_slot_change_kind kind)
{
    return kind == CN_SLOT_CORRUPT || kind == CN_SLOT_SAVE;
}

struct cn_slot_change *cn_slot_change(struct cn_core *core, struct cn_slot *slot,
                                      enum cn_slot_change_kind kind,
                                      const struct wire_stripe *stripe)
{
    struct cn_holder *holder = cn_holder(core);
    struct cn_slot_change *change = mem_alloc(sizeof *change);
    *change = (struct cn_slot_change){.kind = kind, .slot = slot, .stub.stripe = *stripe};
    list_append(&holder->queued, &change->link);
    holder->changes++;
    holder->counts.unsaved += is_finding(kind);
    slot->changes++;
    return change;
}

void cn_questions_outdate(struct cn_holder *holder, const struct wire_stripe *stripe)
{
    LIST_FOREACH (link, &holder->tasks) {
        struct cn_task *task = CONTAINER_OF(link, struct cn_task, link);
        if (wire_stripe_same_attempt(&task->stripe, stripe))
            task->is_outdated = true;
    }
}

struct cn_slot_change *cn_slot_put(struct cn_core *core, struct cn_slot *slot,
                                   const struct wire_stub *stub, struct buf *bytes)
{
    struct cn_holder *holder = cn_holder(core);
    struct cn_slot_change *change = cn_slot_change(core, slot, CN_SLOT_PUT, &stub->stripe);
    change->stub = *stub;
    change->bytes = buf_ref(bytes);
    holder->change_bytes += bytes->length;
    slot->puts++;
    cn_questions_outdate(holder, &stub->stripe);
    return change;
}

bool cn_slot_changes_are_full(const struct cn_holder *holder)
{
    return holder->changes >= QUEUE_CHANGES_MAX ||
           holder->change_bytes >= QUEUED_FRAGMENT_BYTES_MAX;
}

bool cn_slot_changes_are_many(const struct cn_holder *holder)
{
    return holder->changes >= QUEUE_CHANGES_MAX / BACKGROUND_SHARE ||
           holder->change_bytes >= QUEUED_FRAGMENT_BYTES_MAX / BACKGROUND_SHARE;
}

bool cn_slot_changes_are_ready(const struct cn_holder *holder)
{
    return list_is_empty(&holder->writing) && !list_is_empty(&holder->queued);
}

struct cn_slot_change *cn_slot_change_done(const struct cn_core *core)
{
    const struct cn_holder *holder = core->holder;
    if (!list_is_empty(&holder->writing))
        return core->stored_token >= holder->token ? CHANGE_OF(holder->writing.next) : NULL;
    struct list_node *first = list_first(&holder->queued);
    return first != NULL && CHANGE_OF(first)->kind == CN_SLOT_LIST ? CHANGE_OF(first) : NULL;
}

void cn_slot_change_free(struct cn_holder *holder, struct cn_slot_change *change)
{
    holder->changes--;
    holder->counts.unsaved -= is_finding(change->kind);
    holder->change_bytes -= buf_slice(change->bytes).length;
    change->slot->changes--;
    change->slot->puts -= change->kind == CN_SLOT_PUT;
    list_remove(&change->link);
    buf_unref(change->bytes);
    mem_free(change);
}

/* ---- records ---- */

bool cn_slot_has_record(const struct cn_core *core, unsigned family,
                        const struct cn_fragment_key *key)
{
    struct buf *head;
    struct kv_rest rest;
    enum err err = kv_get_head(&core->kv, family, cn_fragment_key_slice(key), &head, &rest);
    bool is_present = head != NULL || err != ERR_OK;
    buf_unref(head);
    return is_present;
}

static bool has_put(const struct list_node *changes, const struct cn_slot *slot,
                    const struct wire_stripe *stripe)
{
    LIST_FOREACH (link, changes) {
        const struct cn_slot_change *change = CONTAINER_OF(link, struct cn_slot_change, link);
        if (change->kind == CN_SLOT_PUT && change->slot == slot &&
            wire_stripe_equal(&change->stub.stripe, stripe))
            return true;
    }
    return false;
}

bool cn_slot_has_fragment(struct cn_core *core, const struct cn_slot *slot,
                          const struct wire_stripe *stripe)
{
    const struct cn_holder *holder = cn_holder(core);
    if (has_put(&holder->queued, slot, stripe) || has_put(&holder->writing, slot, stripe))
        return true;
    const struct cn_fragment_name name = {*stripe, slot->name.slot};
    const struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    struct buf *head;
    struct kv_rest rest;
    enum err err =
        kv_get_head(&core->kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), &head, &rest);
    bool is_present = err == ERR_OK && head != NULL;
    buf_unref(head);
    return is_present;
}

static void count(struct cn_slot *slot, struct slice key, size_t bytes, int sign)
{
    cn_slot_sum_add(&slot->sum, key, bytes, sign);
    if (slice_compare(key, cn_fragment_key_slice(&slot->audited)) <= 0)
        cn_slot_sum_add(&slot->recount, key, bytes, sign);
    slot->is_dirty = true;
}

/* False: it was marked already. */
static bool mark(struct cn_core *core, struct kv_batch *batch, struct cn_marks *marks,
                 const struct cn_fragment_name *name)
{
    struct cn_fragment_key key = cn_fragment_key(marks->space, name, marks->scope);
    if (cn_slot_has_record(core, CN_FAMILY_META, &key)) {
        marks->count += marks->count == 0; /* a scan has missed it */
        return false;
    }
    uint8_t index[sizeof name->stripe.index];
    bytes_put_u32(index, name->stripe.index);
    kv_batch_put_new(batch, CN_FAMILY_META, cn_fragment_key_slice(&key),
                     slice_of(index, sizeof index));
    bool is_repair = marks->space == CN_WANTED;
    uint64_t due_us = core->now_us + (is_repair ? FIRST_REPAIR_US : FIRST_QUESTION_US);
    if (marks->count++ == 0 || (is_repair && due_us < marks->due_us)) {
        marks->rounds = 0;
        marks->due_us = due_us;
    }
    return true;
}

static void unmark(struct cn_core *core, struct kv_batch *batch, struct cn_marks *marks,
                   const struct cn_fragment_name *name)
{
    struct cn_fragment_key key = cn_fragment_key(marks->space, name, marks->scope);
    if (marks->count == 0 || !cn_slot_has_record(core, CN_FAMILY_META, &key))
        return;
    kv_batch_delete(batch, CN_FAMILY_META, cn_fragment_key_slice(&key));
    marks->count--;
}

static void delete_range(struct kv_batch *batch, uint32_t space,
                         const struct cn_fragment_name *name, enum cn_fragment_scope scope)
{
    struct cn_fragment_key from = cn_fragment_key(space, name, scope);
    struct cn_fragment_key to = cn_fragment_key_end(space, name, scope);
    kv_batch_delete_range(batch, space == CN_FRAGMENTS ? CN_FAMILY_CHUNKS : CN_FAMILY_META,
                          cn_fragment_key_slice(&from), cn_fragment_key_slice(&to));
}

/* ---- each kind of change ---- */

static bool is_first_put(const struct cn_holder *holder, const struct cn_slot_change *change)
{
    LIST_FOREACH (link, &holder->writing) {
        const struct cn_slot_change *other = CHANGE_OF(link);
        if (other->kind == CN_SLOT_PUT && other->slot == change->slot &&
            wire_stripe_same_attempt(&other->stub.stripe, &change->stub.stripe))
            return false;
    }
    return true;
}

static void put(struct cn_core *core, struct kv_batch *batch, const struct cn_slot_change *change,
                const struct cn_fragment_name *name)
{
    struct cn_slot *slot = change->slot;
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, name, CN_SCOPE_STRIPE);
    size_t length =
        cn_fragment_put(batch, &change->stub, name->slot, change->bytes, core->options.block_bytes);
    if (!cn_slot_has_record(core, CN_FAMILY_CHUNKS, &key))
        count(slot, cn_fragment_key_slice(&key), length, 1);
    unmark(core, batch, &slot->wanted, name);
    if (is_first_put(cn_holder(core), change))
        (void)mark(core, batch, &slot->unconfirmed, name);
}

static void want(struct cn_core *core, struct kv_batch *batch, struct cn_slot *slot,
                 const struct cn_fragment_name *name, bool is_corrupt)
{
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, name, CN_SCOPE_STRIPE);
    if (cn_slot_has_record(core, CN_FAMILY_CHUNKS, &key) != is_corrupt ||
        !mark(core, batch, &slot->wanted, name))
        return;
    cn_holder(core)->counts.corrupt += is_corrupt;
    if (slot->wanted.count == 1) {
        slot->lost[0] = slot->lost[1] = 0;
        cn_coding_report_soon(core);
    }
}

static void delete_attempt(struct cn_core *core, struct kv_batch *batch, struct cn_slot *slot,
                           const struct cn_fragment_name *name)
{
    struct kv_scan scan = cn_slot_scan(core, name, CN_SCOPE_ATTEMPT, (struct cn_fragment_key){0});
    while (cn_slot_scan_next(&scan))
        count(slot, scan.key, kv_scan_length(&scan), -1);
    kv_scan_abandon(&scan); /* only the sum depends on it */
    delete_range(batch, CN_FRAGMENTS, name, CN_SCOPE_ATTEMPT);
    unmark(core, batch, &slot->unconfirmed, name);
    if (slot->wanted.count == 0)
        return;
    struct cn_fragment_key from = cn_fragment_key(CN_WANTED, name, CN_SCOPE_ATTEMPT);
    struct cn_fragment_key to = cn_fragment_key_end(CN_WANTED, name, CN_SCOPE_ATTEMPT);
    scan = kv_scan_begin(&core->kv, CN_FAMILY_META, cn_fragment_key_slice(&from),
                         cn_fragment_key_slice(&to));
    while (kv_scan_next(&scan)) {
        struct cn_fragment_name wanted = cn_fragment_name_of(scan.key);
        unmark(core, batch, &slot->wanted, &wanted);
    }
    kv_scan_abandon(&scan); /* a mark that stays leads here again */
}

bool cn_slot_may_drop(const struct cn_core *core, const struct cn_slot *slot)
{
    return !slot->is_held && (cn_slot_is_released(core, slot->name.stripe.group, slot->name.slot) ||
                              (PLANTED(R108_DROPPED_EARLY) && slot->epoch != 0));
}

static void drop(struct cn_core *core, struct kv_batch *batch, struct cn_slot *slot)
{
    if (!cn_slot_may_drop(core, slot))
        return;
    unsigned deleted = 0;
    struct kv_scan scan = cn_slot_scan(core, &slot->name, CN_SCOPE_SLOT, slot->dropped);
    for (; deleted < DROP_RECORDS_MAX && cn_slot_scan_next(&scan); deleted++) {
        count(slot, scan.key, kv_scan_length(&scan), -1);
        kv_batch_delete(batch, CN_FAMILY_CHUNKS, scan.key);
        struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        slot->dropped = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    }
    kv_scan_abandon(&scan);
    if (deleted > 0)
        return;
    /* R44: this scan, and the one that made the sum, may have ended early. */
    delete_range(batch, CN_FRAGMENTS, &slot->name, CN_SCOPE_SLOT);
    delete_range(batch, CN_UNCONFIRMED, &slot->name, CN_SCOPE_SLOT);
    delete_range(batch, CN_WANTED, &slot->name, CN_SCOPE_SLOT);
    delete_range(batch, CN_SLOT_SUMS, &slot->name, CN_SCOPE_SLOT);
    slot->sum = (struct cn_slot_sum){0};
    slot->unconfirmed.count = slot->wanted.count = 0;
    slot->is_gone = true;
}

static void apply(struct cn_core *core, struct kv_batch *batch, const struct cn_slot_change *change)
{
    struct cn_slot *slot = change->slot;
    const struct cn_fragment_name name = {change->stub.stripe, slot->name.slot};
    switch (change->kind) {
    case CN_SLOT_PUT:
        put(core, batch, change, &name);
        break;
    case CN_SLOT_MISSING:
    case CN_SLOT_CORRUPT:
        want(core, batch, slot, &name, change->kind == CN_SLOT_CORRUPT);
        break;
    case CN_SLOT_UNWANT:
        unmark(core, batch, &slot->wanted, &name);
        break;
    case CN_SLOT_DOUBT:
        (void)mark(core, batch, &slot->unconfirmed, &name);
        break;
    case CN_SLOT_CONFIRM:
        unmark(core, batch, &slot->unconfirmed, &name);
        break;
    case CN_SLOT_DELETE:
        delete_attempt(core, batch, slot, &name);
        break;
    case CN_SLOT_SAVE:
        slot->is_dirty = !slot->is_gone;
        break;
    case CN_SLOT_DROP:
        drop(core, batch, slot);
        break;
    case CN_SLOT_LIST:
        break;
    }
}

/* ---- a batch ---- */

static bool overlap(const struct cn_slot_change *a, const struct cn_slot_change *b)
{
    enum cn_slot_change_kind widest = a->kind > b->kind ? a->kind : b->kind;
    if (a->slot != b->slot || widest == CN_SLOT_LIST)
        return false;
    if (widest < CN_SLOT_DOUBT)
        return wire_stripe_equal(&a->stub.stripe, &b->stub.stripe);
    return widest >= CN_SLOT_SAVE || wire_stripe_same_attempt(&a->stub.stripe, &b->stub.stripe);
}

static bool fits(const struct cn_holder *holder, const struct cn_slot_change *change)
{
    LIST_FOREACH (link, &holder->writing) {
        if (overlap(CHANGE_OF(link), change))
            return false;
    }
    return true;
}

void cn_slot_changes_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct cn_holder *holder = cn_holder(core);
    PRE(cn_slot_changes_are_ready(holder));
    size_t bytes_max = out->batch->bytes + BATCH_BYTES_MAX;
    unsigned taken = 0;
    LIST_FOREACH_SAFE (link, &holder->queued) {
        struct cn_slot_change *change = CHANGE_OF(link);
        if (taken++ == BATCH_CHANGES_MAX || out->batch->bytes >= bytes_max || !fits(holder, change))
            break;
        apply(core, out->batch, change);
        /* If a confirmation is lost, the question is asked again. */
        if (change->kind != CN_SLOT_CONFIRM && !PLANTED(R104_FRAGMENT_NOT_SYNCED))
            out->needs_sync = true;
        list_remove(link);
        list_append(&holder->writing, link);
    }
    LIST_FOREACH (link, &holder->writing) {
        struct cn_slot *slot = CHANGE_OF(link)->slot;
        if (slot->is_dirty)
            cn_slot_sum_put(core, out->batch, slot);
        slot->is_dirty = false;
    }
    holder->token = out->token;
}
