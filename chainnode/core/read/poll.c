#include "chainnode/core/read/poll.h"

#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/objects/history.h"
#include "chainnode/core/read/feed_cursor.h"
#include "chainnode/core/read/structs.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"

enum {
    READ_MAX = 2048, /* changes looked at for one answer: a prefix may match none of millions */
    KEYS_BYTES_MAX = 262144, /* of one answer: with the cursors it fits a frame */
    STEP_WORK = 2048,
    LOADS_MAX = 2, /* in flight: listings share their threads */
};

struct poll {
    struct list_node node;
    uint64_t conn;
    struct wire_message message; /* copy */
    uint64_t until_us;
    struct wire_cursor *cursors; /* they pass what does not match the prefix */
    uint64_t *read_below;        /* for each: no entry before this one has anything to tell */
    uint64_t *arrival_lsns;      /* for each, while it waits for intents; otherwise NULL */
    uint64_t give_up_us;         /* when that wait ends */
    uint32_t first_cursor;       /* not always the same: a busy chain would fill every answer */
    struct list_node unloaded;   /* in polls_unloaded, until its load begins */
    struct load *load;           /* in flight, or NULL */
    bool is_loaded;
};

/* The first look at a request reads records that may be old. So another thread reads them first,
 * and the core finds them in the cache (R122). Later looks read only what was just written. */
struct load {
    struct poll *poll; /* NULL: it has ended meanwhile. The other thread does not use it */
    struct wire_message message; /* copy */
    uint32_t first_cursor;
    enum err read_failure;
};

struct answer {
    struct wire_change *items; /* NULL before the first */
    uint32_t count;
    uint32_t limit;
    uint32_t read;
    size_t keys_bytes;
    bool is_truncated;
};

static void poll_free(struct cn_core *core, struct poll *poll)
{
    list_remove(&poll->node);
    list_remove(&poll->unloaded);
    if (poll->load != NULL)
        poll->load->poll = NULL;
    CN_READERS(core)->polls_count--;
    wire_message_release(&poll->message);
    mem_free(poll->cursors);
    mem_free(poll->read_below);
    mem_free(poll->arrival_lsns);
    mem_free(poll);
}

void cn_polls_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_READERS(core)->polls) {
        poll_free(core, CONTAINER_OF(node, struct poll, node));
    }
}

void cn_polls_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, &CN_READERS(core)->polls) {
        struct poll *poll = CONTAINER_OF(node, struct poll, node);
        if (poll->conn == conn)
            poll_free(core, poll);
    }
}

static enum err check_bucket(const struct cn_core *core, const struct wire_changes *request)
{
    const struct cn_bucket *bucket = cn_bucket(core, request->bucket);
    if (request->history > core->map_version)
        return ERR_NOT_READY;
    if (bucket == NULL)
        return cn_bucket_state(core, request->bucket, request->map_version);
    return bucket->history == request->history ? ERR_OK : ERR_HISTORY_GONE;
}

/* *ret_undecided: a former tail may have committed more than this one knows to be (R15). */
static enum err check_chains(const struct cn_core *core, const struct wire_changes *request,
                             struct cn_chain **ret_chain, bool *ret_undecided)
{
    for (uint32_t i = 0; i < request->cursors_count; i++) {
        struct cn_chain *chain = *ret_chain = cn_chain_get(core, request->cursors[i].chain);
        enum err err = cn_read_authority(core, chain, request->cursors[i].epoch);
        if (err != ERR_OK)
            return err;
        /* Who went on here without knowing of a split would start too late in the other half. */
        if (!cn_is_split_so(core, chain, request->chain_count))
            return ERR_WRONG_EPOCH;
        uint64_t changes = cn_in_space(CN_SPACE_CHANGES, request->bucket);
        if (cn_losses_meet_buckets(chain, changes, changes, CN_PRESENT) ||
            cn_losses_bar_feed(chain, request->bucket))
            return ERR_CORRUPT; /* never a shorter answer (R42) */
        *ret_undecided = *ret_undecided || chain->committed < chain->inherited;
    }
    return ERR_OK;
}

static enum err read_chain(struct cn_core *core, const struct cn_chain *chain,
                           const struct wire_changes *request, struct wire_cursor *cursor,
                           struct answer *answer)
{
    struct cn_ledger ledger;
    uint64_t limit = PLANTED(R56_UNDECIDED_TOLD) ? UINT64_MAX : chain->committed;
    enum err err = cn_ledger_get(core, chain, request->bucket, limit, &ledger);
    if (err == ERR_OK && cursor->next != 0)
        err = cn_cursor_check(core, chain, request->bucket, &ledger, cursor->next);
    if (err != ERR_OK)
        return err;
    uint64_t number = cursor->next == 0 ? ledger.next : cn_cursor_number(cursor->next);
    if (number < ledger.first && PLANTED(R56_GAP_PASSED))
        number = ledger.first;
    for (; number < ledger.next; number++, answer->read++) {
        if (answer->count == answer->limit || answer->read == READ_MAX ||
            answer->keys_bytes >= KEYS_BYTES_MAX) {
            answer->is_truncated = true;
            break;
        }
        struct wire_change change;
        err = cn_change_get(core, chain, request->bucket, number, &change);
        if (err != ERR_OK)
            return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
        if (!slice_starts_with(change.key, request->prefix) ||
            !cn_has_key(core, chain, request->bucket, change.key))
            continue;
        if (answer->items == NULL)
            answer->items = cn_arena_alloc(core, answer->limit * sizeof *answer->items);
        answer->items[answer->count++] = change;
        answer->keys_bytes += change.key.length;
    }
    cursor->next = cn_cursor_move(core, chain, cursor->next, number);
    return ERR_OK;
}

static enum err read_chains(struct cn_core *core, struct poll *poll, struct answer *answer)
{
    const struct wire_changes *request = &poll->message.u.changes;
    for (uint32_t step = 0; step < request->cursors_count; step++) {
        uint32_t i = (poll->first_cursor + step) % request->cursors_count;
        struct cn_chain *chain = cn_chain_get(core, poll->cursors[i].chain);
        if (chain->changed_lsn < poll->read_below[i])
            continue;
        poll->read_below[i] = chain->committed + 1;
        enum err err = read_chain(core, chain, request, &poll->cursors[i], answer);
        if (err == ERR_HISTORY_GONE)
            return err;
        if (err != ERR_OK) {
            cn_unreadable(core, chain, true, err);
            return cn_is_replaced(chain) ? ERR_NOT_READY : err;
        }
    }
    return ERR_OK;
}

static void reply(struct cn_core *core, const struct poll *poll, const struct answer *answer)
{
    const struct wire_changes *request = &poll->message.u.changes;
    size_t bytes = request->cursors_count * sizeof *poll->cursors;
    const struct wire_cursor *cursors = memcpy(cn_arena_alloc(core, bytes), poll->cursors, bytes);
    cn_reply(core, poll->conn, WIRE_CHANGED)->u.changed = (struct wire_changed){
        .request = request->request,
        .cursors = cursors,
        .cursors_count = request->cursors_count,
        .items = answer->items,
        .items_count = answer->count,
        .truncated = answer->is_truncated,
    };
}

static void look_again(struct cn_core *core, uint64_t at_us)
{
    if (at_us < core->polls_due_us)
        core->polls_due_us = at_us;
}

/* R81: the feed lacks the changes of a committed transaction until that is resolved. */
static bool meets_intent(struct cn_core *core, struct poll *poll)
{
    const struct wire_changes *request = &poll->message.u.changes;
    for (uint32_t i = 0; poll->arrival_lsns != NULL && i < request->cursors_count; i++) {
        if (cn_intents_hide_prefix(cn_chain_get(core, request->cursors[i].chain), request->bucket,
                                   request->prefix, poll->arrival_lsns[i])) {
            core->txns.is_poll_waiting = true;
            look_again(core, poll->give_up_us);
            return true;
        }
    }
    mem_free(poll->arrival_lsns);
    poll->arrival_lsns = NULL;
    return false;
}

static void note_arrival(const struct cn_core *core, struct poll *poll)
{
    const struct wire_changes *request = &poll->message.u.changes;
    poll->give_up_us = core->now_us + BOUND_INTENT_WAIT_MS * 1000;
    poll->arrival_lsns = mem_calloc(request->cursors_count, sizeof *poll->arrival_lsns);
    for (uint32_t i = 0; i < request->cursors_count; i++) {
        const struct cn_chain *chain = cn_chain_get(core, request->cursors[i].chain);
        poll->arrival_lsns[i] = chain == NULL ? 0 : cn_arrival_lsn(chain);
    }
}

static uint32_t limit_of(const struct wire_changes *request)
{
    return request->limit != 0 && request->limit < BOUND_LIST_ITEMS ? request->limit
                                                                    : BOUND_LIST_ITEMS;
}

/* Answers and frees it, or notes when it needs the next look. Returns how many chains and changes
 * it has looked at. */
static uint32_t try_poll(struct cn_core *core, struct poll *poll)
{
    const struct wire_changes *request = &poll->message.u.changes;
    struct answer answer = {.limit = limit_of(request)};
    struct cn_chain *chain = NULL;
    bool is_undecided = !poll->is_loaded;
    enum err err = check_bucket(core, request);
    if (err == ERR_OK)
        err = check_chains(core, request, &chain, &is_undecided);
    if (err == ERR_OK && meets_intent(core, poll)) {
        is_undecided = true;
        err = core->now_us < poll->give_up_us ? ERR_OK : ERR_BUSY;
    }
    if (err == ERR_OK && !is_undecided)
        err = read_chains(core, poll, &answer);
    uint32_t work = request->cursors_count + answer.read;
    if (core->is_dead)
        return work;
    bool is_due = answer.count > 0 || answer.is_truncated || poll->until_us <= core->now_us;
    if (err == ERR_OK && (is_undecided || !is_due)) {
        look_again(core, core->lease_until_us); /* R16 */
        if (!is_undecided)
            look_again(core, poll->until_us);
        return work;
    }
    if (err == ERR_OK)
        reply(core, poll, &answer);
    else if (err == ERR_BUSY)
        cn_refuse(core, poll->conn, request->request, err, NULL, CN_INTENT_TEXT);
    else
        cn_read_refuse(core, poll->conn, request->request, err, chain);
    poll_free(core, poll);
    return work;
}

static void run_load(void *context, const struct kv *store)
{
    struct load *load = context;
    const struct wire_changes *request = &load->message.u.changes;
    struct kv kv = {.ops = store->ops, .context = store->context, .failure = &load->read_failure};
    uint32_t left = request->prefix.length == 0 ? limit_of(request) : READ_MAX;
    for (uint32_t step = 0; step < request->cursors_count; step++) {
        const struct wire_cursor *cursor =
            &request->cursors[(load->first_cursor + step) % request->cursors_count];
        left -= cn_history_load(&kv, cursor->chain, request->bucket, cn_cursor_number(cursor->next),
                                left);
    }
}

static void free_load(void *context)
{
    struct load *load = context;
    if (load->poll != NULL)
        load->poll->load = NULL;
    wire_message_release(&load->message);
    mem_free(load);
}

static void load_done(struct cn_core *core, const struct cn_work *work)
{
    struct load *load = work->scan.context;
    CN_READERS(core)->polls_loading--;
    if (load->read_failure != ERR_OK) {
        cn_disk_failed(core, load->read_failure);
    } else if (load->poll != NULL) {
        load->poll->is_loaded = true;
        (void)try_poll(core, load->poll);
    }
}

static void start_loads(struct cn_core *core)
{
    while (CN_READERS(core)->polls_loading < LOADS_MAX &&
           !list_is_empty(&CN_READERS(core)->polls_unloaded) && !core->is_dead) {
        struct poll *poll =
            CONTAINER_OF(list_first(&CN_READERS(core)->polls_unloaded), struct poll, unloaded);
        list_remove(&poll->unloaded);
        poll->load = mem_calloc(1, sizeof *poll->load);
        poll->load->poll = poll;
        poll->load->first_cursor = poll->first_cursor;
        wire_message_copy(&poll->message, &poll->load->message);
        CN_READERS(core)->polls_loading++;
        cn_work_submit(core, CN_WORK_SCAN, load_done)->scan =
            (struct cn_work_scan){.context = poll->load, .run = run_load, .release = free_load};
    }
}

/* In turn, and only some in one step: thousands of watchers must not hold up the node's chains. */
void cn_polls_retry(struct cn_core *core)
{
    start_loads(core);
    if (core->polls_due_us <= core->now_us) {
        core->polls_due_us = UINT64_MAX;
        CN_READERS(core)->polls_left = CN_READERS(core)->polls_count;
    }
    for (uint32_t work = 0; CN_READERS(core)->polls_left > 0 && work < STEP_WORK && !core->is_dead;
         CN_READERS(core)->polls_left--) {
        struct list_node *first = list_first(&CN_READERS(core)->polls);
        if (first == NULL)
            continue;
        list_remove(first);
        list_append(&CN_READERS(core)->polls, first);
        work += try_poll(core, CONTAINER_OF(first, struct poll, node));
    }
}

/* Each chain once: that bounds what a request can cost. */
static bool is_well_formed(const struct wire_changes *request)
{
    for (uint32_t i = 1; i < request->cursors_count; i++)
        if (request->cursors[i].chain <= request->cursors[i - 1].chain)
            return false;
    return request->cursors_count > 0 && request->history != 0;
}

void cn_recv_changes(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_changes *request = &event->message->u.changes;
    if (!is_well_formed(request)) {
        cn_refuse(core, event->conn, request->request, ERR_INVALID, NULL, NULL);
        return;
    }
    /* Counted apart from reads that wait: watchers stay for long, and must not shut those out. */
    if (CN_READERS(core)->polls_count == BOUND_PARKED_READS) {
        cn_refuse(core, event->conn, request->request, ERR_BUSY, NULL,
                  "this node has too many watches");
        return;
    }
    struct poll *poll = mem_calloc(1, sizeof *poll);
    poll->conn = event->conn;
    wire_message_copy(event->message, &poll->message);
    poll->cursors = mem_calloc(request->cursors_count, sizeof *poll->cursors);
    poll->read_below = mem_calloc(request->cursors_count, sizeof *poll->read_below);
    uint64_t wait_ms = request->wait_ms < BOUND_POLL_MS ? request->wait_ms : BOUND_POLL_MS;
    for (uint32_t i = 0; i < request->cursors_count; i++) {
        poll->cursors[i] = request->cursors[i];
        if (request->cursors[i].next == 0)
            wait_ms = 0;
    }
    poll->until_us = core->now_us + wait_ms * 1000;
    if (core->txns.is_active && !PLANTED(R81_WATCH_PASSES))
        note_arrival(core, poll);
    poll->first_cursor = (uint32_t)prng_below(&core->prng, request->cursors_count);
    list_append(&CN_READERS(core)->polls_unloaded, &poll->unloaded);
    list_append(&CN_READERS(core)->polls, &poll->node);
    CN_READERS(core)->polls_count++;
    (void)try_poll(core, poll);
}
