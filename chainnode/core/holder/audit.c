#include "chainnode/core/holder/audit.h"

#include "chainnode/core/fragment/send.h"
#include "chainnode/core/holder/changes.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/link.h"

enum {
    FIRST_WAIT_US = 25000, /* it doubles with each try, up to TRIES_FOR_ALL times */
    TRIES_FOR_ALL = 5,     /* after these, a quorum is enough */
    SUM_TRIES = 4,         /* sums differ for a moment whenever a stripe is added or deleted */
    SUM_PAUSE_US = 250000,
    UNANSWERED_PAUSE_US = 10000000,
    NAME_US = 40, /* audits of complete slots list one name in this time, all together */
    NAME_BYTES = WIRE_STRIPE_NAME_BYTES,
};

/* A live node that has a complete slot of the group. */
struct sibling {
    uint32_t node;
    uint8_t slot;
    bool has_answered;
    uint64_t sent_us; /* when it was last asked */
    uint64_t sum;
    struct buf *names; /* owned or NULL */
    size_t offset;     /* of the first name that is not compared yet */
};

enum depth {
    DEPTH_SUMS, /* names are compared only if the sums differ */
    DEPTH_NAMES,
};

struct cn_audit {
    enum depth depth;
    unsigned sum_tries;
    bool is_repeated;    /* another audit follows this one */
    bool is_outdated;    /* the sum was doubted after some names had been compared */
    bool has_unanswered; /* it went on without the answer of a sibling */

    uint64_t request; /* for the current page; 0: it was not asked for yet */
    unsigned tries;
    uint64_t due_us;
    struct sibling siblings[BOUND_FRAGMENTS];
    unsigned siblings_count;

    struct wire_stripe missing[WIRE_STRIPES_LISTED_MAX];
    unsigned missing_count;
    unsigned missing_taken;
    bool is_at_end;
    bool has_unread; /* some of the slot's own keys could not be read */
};

void cn_audit_ask_again(struct cn_slot *slot)
{
    struct cn_audit *audit = slot->audit;
    if (audit == NULL)
        return;
    while (audit->siblings_count > 0)
        buf_unref(audit->siblings[--audit->siblings_count].names);
    audit->request = 0;
    audit->tries = 0;
    audit->due_us = 0;
}

void cn_audit_begin(struct cn_core *core, struct cn_slot *slot)
{
    PRE(slot->is_held);
    if (slot->audit == NULL)
        slot->audit = mem_calloc(1, sizeof *slot->audit);
    struct cn_audit *audit = slot->audit;
    if (slot->audited.length != 0) {
        audit->is_repeated = true;
    } else if (audit->depth == DEPTH_SUMS && (!slot->is_complete || slot->is_sum_doubted)) {
        audit->depth = DEPTH_NAMES;
        cn_audit_ask_again(slot);
    }
    slot->next_audit_us = 0;
    cn_holder_wake(core, core->now_us);
}

void cn_audit_doubt_sum(struct cn_core *core, struct cn_slot *slot)
{
    slot->is_sum_doubted = true;
    (void)cn_slot_change(core, slot, CN_SLOT_SAVE, &slot->name.stripe);
    if (!slot->is_held) {
        cn_audit_cancel(slot); /* a recount begins anew */
        return;
    }
    cn_audit_begin(core, slot);
    slot->audit->is_outdated = slot->audited.length != 0;
}

void cn_audit_cancel(struct cn_slot *slot)
{
    cn_audit_ask_again(slot);
    mem_free(slot->audit);
    slot->audit = NULL;
    slot->audited.length = 0;
    slot->recount = (struct cn_slot_sum){0};
    slot->has_recount_failed = false;
}

/* ---- asking ---- */

static uint32_t page_limit(const struct cn_core *core, const struct cn_audit *audit)
{
    return audit->depth == DEPTH_SUMS ? 0 : cn_stripes_per_page(core);
}

static void choose_siblings(const struct cn_core *core, const struct cn_slot *slot)
{
    struct cn_audit *audit = slot->audit;
    const struct wire_group *group = cn_group(core, slot->name.stripe.group);
    for (uint32_t i = 0; i < group->slots_count; i++) {
        const struct wire_group_slot *other = &group->slots[i];
        struct sibling sibling = {.slot = (uint8_t)i};
        if (other->is_complete && cn_holder_is_alive(core, other->node, &other->disk))
            sibling.node = i == slot->name.slot ? 0 : other->node;
        else if (other->is_outgoing_complete &&
                 cn_holder_is_alive(core, other->outgoing, &other->outgoing_disk))
            sibling.node = other->outgoing;
        if (sibling.node != 0)
            audit->siblings[audit->siblings_count++] = sibling;
    }
}

static void ask(struct cn_core *core, const struct cn_slot *slot)
{
    struct cn_audit *audit = slot->audit;
    struct wire_message message = {.type = WIRE_FRAGMENT_LIST,
                                   .u.fragment_list = {.request = audit->request,
                                                       .group = slot->name.stripe.group,
                                                       .epoch = slot->epoch,
                                                       .limit = page_limit(core, audit)}};
    if (slot->audited.length != 0)
        message.u.fragment_list.after = slice_of(slot->audited.bytes + CN_SCOPE_SLOT, NAME_BYTES);
    for (unsigned i = 0; i < audit->siblings_count; i++) {
        struct sibling *sibling = &audit->siblings[i];
        if (sibling->has_answered ||
            (audit->tries > 0 && cn_link_may_hold(core, sibling->node, sibling->sent_us)))
            continue;
        message.u.fragment_list.slot = sibling->slot;
        sibling->sent_us = core->now_us;
        cn_send_any(core, sibling->node, &message);
    }
    audit->due_us = core->now_us + ((uint64_t)FIRST_WAIT_US << audit->tries);
    audit->tries += audit->tries <= TRIES_FOR_ALL;
    cn_holder_wake(core, audit->due_us);
}

static void begin_page(struct cn_core *core, const struct cn_slot *slot)
{
    struct cn_holder *holder = cn_holder(core);
    struct cn_audit *audit = slot->audit;
    if (!cn_holder_is_due(core, audit->due_us))
        return;
    if (slot->is_complete && audit->depth == DEPTH_NAMES) {
        if (!cn_holder_is_due(core, holder->next_page_us))
            return;
        holder->next_page_us = core->now_us + ((uint64_t)NAME_US * page_limit(core, audit));
    }
    audit->request = cn_request_new(core);
    choose_siblings(core, slot);
    ask(core, slot);
}

static bool is_page(const struct cn_slot *slot, struct slice names, size_t limit)
{
    if (names.length % NAME_BYTES != 0 || names.length > limit * NAME_BYTES)
        return false;
    const uint8_t *previous =
        slot->audited.length == 0 ? NULL : slot->audited.bytes + CN_SCOPE_SLOT;
    for (size_t at = 0; at < names.length; at += NAME_BYTES) {
        if (previous != NULL && memcmp(previous, names.data + at, NAME_BYTES) >= 0)
            return false;
        previous = names.data + at;
    }
    return true;
}

void cn_recv_fragment_listed(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment_listed *listed = &event->message->u.fragment_listed;
    LIST_FOREACH (link, &cn_holder(core)->slots) {
        const struct cn_slot *slot = CN_SLOT_OF(link);
        struct cn_audit *audit = slot->audit;
        if (audit == NULL || audit->request != listed->request || slot->epoch != listed->epoch ||
            listed->err != ERR_OK ||
            !is_page(slot, buf_slice(event->message->payload), page_limit(core, audit)))
            continue;
        for (unsigned i = 0; i < audit->siblings_count; i++) {
            struct sibling *sibling = &audit->siblings[i];
            if (sibling->node != event->node || sibling->slot != listed->slot ||
                sibling->has_answered)
                continue;
            sibling->has_answered = true;
            sibling->sum = listed->sum;
            sibling->names = buf_ref(event->message->payload);
            cn_holder_wake(core, core->now_us);
        }
    }
}

static unsigned count_answers(const struct cn_audit *audit)
{
    unsigned answers = 0;
    for (unsigned i = 0; i < audit->siblings_count; i++)
        answers += audit->siblings[i].has_answered;
    return answers;
}

/* R105: k complete slots, because any one of them may have lost records without knowing it. */
static bool has_answers(const struct cn_slot *slot)
{
    const struct cn_audit *audit = slot->audit;
    unsigned answers = count_answers(audit);
    return answers + slot->is_complete >= slot->shape.data &&
           (answers == audit->siblings_count || audit->tries > TRIES_FOR_ALL);
}

/* ---- comparing ---- */

static void compare_sums(struct cn_core *core, struct cn_slot *slot)
{
    struct cn_audit *audit = slot->audit;
    bool are_equal = true;
    for (unsigned i = 0; i < audit->siblings_count; i++)
        if (audit->siblings[i].has_answered && audit->siblings[i].sum != slot->sum.digests)
            are_equal = false;
    cn_audit_ask_again(slot);
    if (are_equal) {
        audit->is_at_end = true;
    } else if (++audit->sum_tries < SUM_TRIES) {
        audit->due_us = core->now_us + SUM_PAUSE_US;
    } else {
        audit->depth = DEPTH_NAMES;
        cn_slot_log(core, slot, "comparing");
    }
}

/* NULL at the end of its page. */
static const uint8_t *next_name(const struct sibling *sibling)
{
    return sibling->offset < buf_slice(sibling->names).length
               ? sibling->names->data + sibling->offset
               : NULL;
}

static const uint8_t *lowest_name(const struct cn_audit *audit, const uint8_t *own)
{
    const uint8_t *lowest = own;
    for (unsigned i = 0; i < audit->siblings_count; i++) {
        const uint8_t *name = next_name(&audit->siblings[i]);
        if (name != NULL && (lowest == NULL || memcmp(name, lowest, NAME_BYTES) < 0))
            lowest = name;
    }
    return lowest;
}

/* Advances the siblings that list `name`. Returns whether all do that have answered. */
static bool pass_name(struct cn_audit *audit, const uint8_t *name)
{
    bool is_everywhere = true;
    for (unsigned i = 0; i < audit->siblings_count; i++) {
        struct sibling *sibling = &audit->siblings[i];
        const uint8_t *next = next_name(sibling);
        if (next != NULL && memcmp(next, name, NAME_BYTES) == 0)
            sibling->offset += NAME_BYTES;
        else if (sibling->has_answered)
            is_everywhere = false;
    }
    return is_everywhere;
}

static const uint8_t *next_own(struct kv_scan *scan)
{
    return cn_slot_scan_next(scan) ? scan->key.data + CN_SCOPE_SLOT : NULL;
}

/* All own keys have been read. From here on the sum shows what the slot lacks, also after a crash.
 */
static void adopt_recount(struct cn_core *core, struct cn_slot *slot)
{
    if (slot->is_sum_doubted || memcmp(&slot->sum, &slot->recount, sizeof slot->sum) != 0)
        (void)cn_slot_change(core, slot, CN_SLOT_SAVE, &slot->name.stripe);
    slot->sum = slot->recount;
    slot->is_sum_doubted = slot->audit != NULL && slot->audit->is_outdated;
}

/* Merges as many names as a page has, so it never passes the end of a page that was cut off.
 * Keys that cannot be read count as missing, in case the driver cannot repair the store. */
static void compare_names(struct cn_core *core, struct cn_slot *slot)
{
    struct cn_audit *audit = slot->audit;
    struct kv_scan scan = cn_slot_scan(core, &slot->name, CN_SCOPE_SLOT, slot->audited);
    const uint8_t *own = next_own(&scan);
    struct wire_stripe doubted = {0};
    audit->missing_count = audit->missing_taken = 0;
    for (uint32_t i = 0; i < page_limit(core, audit); i++) {
        const uint8_t *lowest = lowest_name(audit, own);
        audit->is_at_end = lowest == NULL;
        if (audit->is_at_end)
            break;
        const struct cn_fragment_name name = {wire_stripe_name_get(slot->name.stripe.group, lowest),
                                              slot->name.slot};
        bool is_everywhere = pass_name(audit, lowest);
        slot->audited = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
        if (lowest != own) {
            audit->missing[audit->missing_count++] = name.stripe;
            continue;
        }
        /* A former holder has missed deletions, and its siblings may have missed the same ones. */
        bool is_in_doubt = !is_everywhere || !slot->is_complete;
        if (is_in_doubt && !wire_stripe_same_attempt(&doubted, &name.stripe))
            doubted = cn_slot_change(core, slot, CN_SLOT_DOUBT, &name.stripe)->stub.stripe;
        cn_slot_sum_add(&slot->recount, scan.key, kv_scan_length(&scan), 1);
        own = next_own(&scan);
    }
    audit->has_unread |= cn_slot_scan_end(core, &scan) != ERR_OK;
    slot->is_behind |= audit->missing_count > 0 && audit->sum_tries == SUM_TRIES;
    slot->position++;
    cn_audit_ask_again(slot);
    if (audit->is_at_end && !audit->has_unread)
        adopt_recount(core, slot);
}

static void finish(struct cn_core *core, struct cn_slot *slot)
{
    bool is_repeated = slot->audit->is_repeated;
    /* A sibling that was silent may be the only one to know of a stripe. */
    if (slot->audit->has_unanswered)
        slot->next_audit_us = core->now_us + UNANSWERED_PAUSE_US;
    slot->is_listed |= slot->audit->depth == DEPTH_NAMES;
    cn_audit_cancel(slot);
    if (is_repeated)
        cn_audit_begin(core, slot);
}

void cn_audit_step(struct cn_core *core, struct cn_slot *slot)
{
    const struct cn_holder *holder = cn_holder(core);
    if (slot->is_complete && slot->next_audit_us != 0 &&
        cn_holder_is_due(core, slot->next_audit_us))
        cn_audit_begin(core, slot);
    struct cn_audit *audit = slot->audit;
    if (audit == NULL)
        return;
    if (audit->request != 0 && !has_answers(slot) && cn_holder_is_due(core, audit->due_us))
        ask(core, slot);
    /* With no batch in flight, the records agree with the sum. */
    if (audit->request != 0 && has_answers(slot) && !cn_audit_has_missing(slot) &&
        list_is_empty(&holder->writing) && !cn_slot_changes_are_many(holder)) {
        audit->has_unanswered |= count_answers(audit) < audit->siblings_count;
        if (audit->depth == DEPTH_SUMS)
            compare_sums(core, slot);
        else
            compare_names(core, slot);
    }
    if (!audit->is_at_end && audit->request == 0) {
        begin_page(core, slot);
    } else if (audit->is_at_end && !cn_audit_has_missing(slot)) {
        finish(core, slot);
    }
}

void cn_audit_recount_former(struct cn_core *core, struct cn_slot *slot)
{
    PRE(!slot->is_held && slot->audit == NULL);
    struct cn_holder *holder = cn_holder(core);
    /* With no batch in flight, the records agree with the sum. */
    if (!slot->is_sum_doubted || slot->has_recount_failed || !list_is_empty(&holder->writing) ||
        !cn_holder_is_due(core, holder->next_page_us))
        return;
    uint32_t limit = cn_stripes_per_page(core);
    uint32_t counted = 0;
    struct kv_scan scan = cn_slot_scan(core, &slot->name, CN_SCOPE_SLOT, slot->audited);
    for (; counted < limit && cn_slot_scan_next(&scan); counted++) {
        const struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        slot->audited = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
        cn_slot_sum_add(&slot->recount, scan.key, kv_scan_length(&scan), 1);
    }
    slot->has_recount_failed = cn_slot_scan_end(core, &scan) != ERR_OK;
    holder->next_page_us = core->now_us + ((uint64_t)NAME_US * limit);
    cn_holder_wake(core, holder->next_page_us);
    if (counted == limit || slot->has_recount_failed)
        return;
    adopt_recount(core, slot);
    cn_audit_cancel(slot);
}

bool cn_audit_has_missing(const struct cn_slot *slot)
{
    return slot->audit != NULL && slot->audit->missing_taken < slot->audit->missing_count;
}

struct wire_stripe cn_audit_take_missing(struct cn_slot *slot)
{
    PRE(cn_audit_has_missing(slot));
    return slot->audit->missing[slot->audit->missing_taken++];
}
