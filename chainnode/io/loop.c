#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/features.h"
#include "base/generic/u64.h"
#include "base/store/kv_store.h"
#include "base/store/space/kv_space.h"
#include "base/system/clock.h"
#include "chainnode/io/corrupt_restart.h"
#include "chainnode/io/corruption.h"
#include "chainnode/io/figures.h"
#include "chainnode/io/node.h"
#include "chainnode/io/own_disk.h"
#include "chainnode/io/preserved/folders.h"
#include "chainnode/io/rebuild.h"

enum { EVENTS_MAX = 256, DONE_MAX = 256, MEMBERS_PERIOD_US = 500000 };

/* Until when the loop may sleep, by the clock of the last batch. */
static uint64_t next_due_us(struct node *node)
{
    uint64_t until_us = cn_core_deadline_us(node->core);
    until_us = u64_min(until_us, masters_tick(node->masters, node->now_us));
    until_us = u64_min(until_us, links_tick(node->peers, node->now_us));
    until_us = u64_min(until_us, node->space.next_us);
    return u64_min(until_us, node_figures_due_us(node->figures));
}

static void step_stored(struct node *node, const struct store_done *done, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct cn_event event = {.kind = CN_EVENT_STORED,
                                 .token = done[i].token,
                                 .err = done[i].err,
                                 .disk_wait_us = atomic_load(&node->disk_wait_us)};
        node_step(node, &event);
        /* What the disk holds after a failed write is not known: never go on (case 40). */
        if (done[i].err != ERR_OK)
            node_halt(node, done[i].err, "writing to the store failed");
    }
}

/* A rewrite that ran out of space is allowed again once twice as much is free and puts are
 * accepted. Each failure raises that mark, so the node cannot restart over and over. */
static void allow_rebuild_if_it_fits(struct node *node)
{
    if (!node->rebuild_lacked_space || node->space.is_full ||
        node->space.free_bytes <= 2 * node->rebuild_free_bytes)
        return;
    node->rebuild_lacked_space = false;
    node->can_rebuild = true;
}

/* All that is queued counts against both file systems. */
static void look_at_values_disk(struct node *node, uint64_t written_bytes)
{
    struct space *space = &node->values_space;
    uint64_t total_bytes;
    uint64_t free_bytes;
    const char *directory = kv_store_values_disk(node->store, &space->store_needs_bytes);
    if (directory == NULL || kv_space_get(directory, &total_bytes, &free_bytes) != ERR_OK)
        return;
    space->store_spare_bytes = kv_store_spare_bytes(node->store, true);
    space->submitted_bytes = node->space.submitted_bytes;
    space_take(space, node->now_us, total_bytes, free_bytes, written_bytes);
    kv_space_set_reserve(directory, space_reserve_bytes(space));
    kv_store_set_values_share(node->store, space_reclaim_share(space));
}

/* The reserve rises when a write has met a full disk and has taken from the ballast. A small
 * ballast lasts for only a few such writes, so the node cannot wait for its next regular look. */
static bool has_reserve_risen(const struct node *node)
{
    uint64_t for_values = 0;
    (void)kv_store_values_disk(node->store, &for_values);
    return for_values > node->values_space.store_needs_bytes ||
           kv_store_reserve_bytes(node->store) > node->space.store_needs_bytes;
}

static void step_space(struct node *node)
{
    struct space *space = &node->space;
    bool was_full = space->is_full || node->values_space.is_full;
    uint64_t total_bytes;
    uint64_t free_bytes;
    if (!space_wants_look(space, node->now_us) && !has_reserve_risen(node))
        return;
    if (kv_space_is_oversized() && !node->is_halted) {
        log_warning("quota_found", "dir=%s", node->settings->own.directory);
        node->runs_again = true;
        node_halt(node, ERR_QUOTA, NULL);
        return;
    }
    /* Before the file system is asked: what is written in between counts twice, not never. */
    uint64_t written_bytes = store_writer_stats(node->writer).bytes;
    if (kv_space_get(node->settings->own.directory, &total_bytes, &free_bytes) != ERR_OK) {
        space_missed(space, node->now_us);
        return;
    }
    space->store_needs_bytes = kv_store_reserve_bytes(node->store);
    space->store_spare_bytes = kv_store_spare_bytes(node->store, false);
    space_take(space, node->now_us, total_bytes, free_bytes, written_bytes);
    kv_space_set_reserve(node->settings->own.directory, space_reserve_bytes(space));
    kv_store_set_reclaim_share(node->store, space_reclaim_share(space));
    look_at_values_disk(node, written_bytes);
    const struct space *limiting = space_limiting(space, &node->values_space);
    if (was_full != limiting->is_full) {
        verifier_set_full(node->verifier, limiting->is_full);
        log_warning("space", "is_full=%s free_bytes=%llu reserve_bytes=%llu",
                    limiting->is_full ? "true" : "false", (unsigned long long)limiting->free_bytes,
                    (unsigned long long)space_reserve_bytes(limiting));
    }
    if (node->now_us >= space->data_due_us) {
        space->data_due_us = node->now_us + SPACE_PERIOD_US;
        space->data_bytes = kv_store_bytes(node->store);
        allow_rebuild_if_it_fits(node);
        /* A full node writes nothing, and the value log is collected only after writes. */
        if (space_reclaim_share(limiting) > SPACE_SHARE_AMPLE)
            store_writer_ask_idle(node->writer);
    }
    struct cn_event event = {
        .kind = CN_EVENT_SPACE,
        .data_bytes = space->data_bytes,
        .pinned_bytes = folders_pinned_bytes(node->preserved),
        .space_total = limiting->total_bytes,
        .space_free = limiting->free_bytes,
        .is_full = limiting->is_full,
        .spare = space_spare(space, &node->values_space),
    };
    node_step(node, &event);
}

/* The store has a bad table, and other nodes have what it damages: ends the loop. */
static void node_rebuild(struct node *node)
{
    uint32_t chains[SCRUB_DAMAGES];
    struct rebuild_chain order[SCRUB_DAMAGES];
    uint32_t count = node->can_rebuild ? verifier_bad_tables(node->verifier, chains) : 0;
    for (uint32_t i = 0; i < count; i++) {
        struct cn_chain_view view;
        if (!cn_core_view(node->core, chains[i], &view) || !(view.is_others || view.is_restorable))
            return;
        order[i] = (struct rebuild_chain){.chain = chains[i], .is_kept = !view.is_others};
    }
    if (count == 0)
        return;
    node->can_rebuild = false;
    enum err err = rebuild_order(node->settings->own.directory, order, count);
    if (err != ERR_OK) {
        log_error("rebuild_not_ordered", "err=%s", err_name(err));
        return;
    }
    log_warning("rebuild_ordered", "chains=%u", count);
    node_halt_to_repair(
        node, "an SST file of the store cannot be read: the node restarts and rebuilds the store");
}

/* A compaction has met a corrupt block, and does not say of which chains: the next start does. */
static void node_look_for_bad_tables(struct node *node)
{
    const char *directory = node->settings->own.directory;
    if (!corrupt_restart_note(directory, 0, node->wall_ms) ||
        rebuild_order(directory, NULL, 0) != ERR_OK)
        return;
    node->has_store_failed = true;
    node_halt_to_repair(node,
                        "an SST file of the store is corrupt: the node restarts to repair it");
}

static bool has_only_replica(const struct node *node)
{
    struct cn_chain_view view;
    for (uint32_t chain = 0; chain < node->chain_count; chain++)
        if (cn_core_view(node->core, chain, &view) && view.is_alone)
            return true;
    return node->chain_count == 0;
}

/* A pass has found corrupt blocks that no chain's walk meets. If they may hold the only copy of
 * what a start needs, the only replica of a chain keeps running, so that its objects can be copied.
 */
static void step_unreadable_tables(struct node *node)
{
    uint32_t families = verifier_take_unreadable(node->verifier);
    uint32_t for_start = UINT32_C(1) << CN_FAMILY_META;
    if (families != 0 && node->can_rebuild && !node->is_halted &&
        ((families & for_start) == 0 || !has_only_replica(node) ||
         rebuild_keeps_states(node->settings->own.directory)))
        node_look_for_bad_tables(node);
}

/* R205. The value log has the fragments of a corrupt block, and their siblings may be too few. */
static void step_fragment_index(struct node *node)
{
    uint64_t failures = cn_core_fragment_index_failures(node->core);
    if (failures != node->index_failures && node->can_rebuild && !node->is_halted)
        node_look_for_bad_tables(node);
    node->index_failures = failures;
}

static void step_verified(struct node *node)
{
    struct verifier_done done;
    verifier_stored(node->verifier, node->batches_stored);
    while (verifier_take(node->verifier, &done)) {
        corruption_judge(node, &done);
        if (done.verified != NULL) {
            node->counters.sums_compared++;
            node->counters.sums_wrong += cn_verified_is_whole(done.verified) ? 0 : 1;
        }
        struct cn_event event = {
            .kind = CN_EVENT_VERIFIED,
            .chain = done.chain,
            .token = done.token,
            .err = done.err,
            .verified = done.verified,
        };
        node_step(node, &event);
        verifier_done_release(&done);
        node->members_us = 0;
    }
    corruption_step(node);
    if (node->now_us >= node->members_us + MEMBERS_PERIOD_US) {
        node->members_us = node->now_us;
        corruption_report(node);
    }
    if (node->has_damage) /* at once: a copy to the bad table would fail */
        node_rebuild(node);
    step_unreadable_tables(node);
}

static void step_link(void *context, struct cn_event *event)
{
    node_step(context, event);
}

/* Before the tick, so that a heartbeat judges the neighbours by recent signs. */
static void step_links(struct node *node)
{
    if (node->now_us < node->paths_due_us)
        return;
    node->paths_due_us = node->now_us + node->settings->heartbeat_us / 2;
    peers_look(node->paths, step_link, node);
}

static void step_mail(void *context, struct cn_event *event)
{
    struct node *node = context;
    node_step(node, event);
    if (event->kind != CN_EVENT_FRAGMENTS_SCRUBBED)
        return;
    node->walks_stepped++;
    if (atomic_exchange(&node->has_unread_fragments, false) && node->can_rebuild)
        node_look_for_bad_tables(node);
}

static void note_saved_findings(struct node *node)
{
    if (node->walks_stepped == 0)
        return;
    struct cn_fragment_counts counts;
    cn_core_fragments(node->core, &counts);
    if (counts.unsaved > 0)
        return;
    atomic_fetch_sub(&node->walks_unsaved, node->walks_stepped);
    node->walks_stepped = 0;
}

/* R14: the clock is read after everything of the batch was received. If the process was paused
 * before that, the lease is seen to be over and nothing of the batch is answered from it; if it is
 * paused after, the answers are those of a moment at which the lease was valid. Reading the clock
 * before the receive would let a request that arrived during a long pause be answered under a lease
 * that another member has long taken over. */
static void batch(struct node *node, struct transport_event *events, uint32_t count)
{
    struct store_done done[DONE_MAX];
    uint32_t done_count = store_writer_take(node->writer, done, DONE_MAX);
    node->now_us = clock_boot_us();
    node->wall_ms = clock_wall_ms();
    step_stored(node, done, done_count);
    node->batches_stored += done_count;
    step_verified(node);
    step_space(node);
    own_disk_look(node);
    if (!mailbox_is_empty(&node->mailbox))
        mailbox_deliver(&node->mailbox, step_mail, node);
    node_resume_gets(node);
    for (uint32_t i = 0; i < count; i++)
        node_on_event(node, &events[i]);
    step_links(node);
    struct cn_event tick = {.kind = CN_EVENT_TICK};
    if (cn_core_deadline_us(node->core) <= node->now_us)
        node_step(node, &tick);
    struct cn_event flush = {.kind = CN_EVENT_FLUSH};
    node_step(node, &flush);
    step_fragment_index(node);
    if (node->is_halted)
        return;
    note_saved_findings(node);
    if (masters_features(node->masters) >= FEATURES_JOURNAL)
        atomic_store_explicit(&node->may_journal, true, memory_order_relaxed);
    if (!atomic_load_explicit(&node->may_upgrade_store, memory_order_relaxed) &&
        masters_features(node->masters) >= FEATURES_STORE_UPGRADE) {
        atomic_store(&node->may_upgrade_store, true);
        store_writer_ask_idle(node->writer);
    }
    /* Acknowledgements first: the writer would take the processor for what nobody waits for. */
    transport_flush(node->transport);
    if (atomic_load(&node->batches_waiting) != 0)
        store_writer_wake(node->writer);
    node_figures_look(node->figures);
    /* More reports than fit: come back at once. */
    if (done_count == DONE_MAX)
        transport_wake(node->transport);
}

/* With the turn. */
static void run(struct node *node)
{
    static struct transport_event events[EVENTS_MAX];
    pulse_loop_works(node->pulse);
    uint32_t count = transport_take(node->transport, events, EVENTS_MAX);
    batch(node, events, count);
    pulse_loop_waits(node->pulse);
    if (count == EVENTS_MAX)
        atomic_store(&node->turn.has_work, true);
}

static bool run_as_guest(void *context)
{
    struct node *node = context;
    if (!node->is_halted)
        run(node);
    bool wakes_own = node->wants_own || node->is_halted ||
                     cn_core_deadline_us(node->core) < node->sleeps_until_us;
    node->wants_own = false;
    return wakes_own;
}

static void wake_own(void *context)
{
    struct node *node = context;
    transport_wake(node->transport);
}

static bool has_to_write(void *context)
{
    struct node *node = context;
    return atomic_load(&node->batches_waiting) != 0;
}

void node_arrived(void *context)
{
    struct node *node = context;
    const struct turn_guest guest = {.context = node, .run = run_as_guest, .wake = wake_own};
    turn_visit(&node->turn, &guest);
}

/* Even if a batch waits: the core answers with one of all that has come meanwhile, and the two are
 * written together. Else each update would wait for one more write. */
void node_stored(struct node *node)
{
    const struct turn_guest writer = {
        .context = node, .run = run_as_guest, .wake = wake_own, .has_to_leave = has_to_write};
    turn_visit(&node->turn, &writer);
}

static bool has_own_work(void *context)
{
    (void)context;
    return true;
}

void node_visit(struct node *node)
{
    const struct turn_guest guest = {
        .context = node, .run = run_as_guest, .wake = wake_own, .has_to_leave = has_own_work};
    turn_visit(&node->turn, &guest);
}

void node_post(void *context, const struct mail *mail)
{
    struct node *node = context;
    mailbox_post(&node->mailbox, mail);
    node_visit(node);
}

/* The loop's own thread: for what is due at a time, for connections that ended, and for the end. */
void node_loop(struct node *node)
{
    for (;;) {
        turn_take(&node->turn);
        transport_tend(node->transport);
        if (node->is_halted || atomic_load(&node->stop_asked))
            break;
        run(node);
        node->wants_own = false;
        node->sleeps_until_us = next_due_us(node);
        uint64_t until_us = node->is_halted ? 0 : node->sleeps_until_us;
        bool has_more = turn_give_back(&node->turn);
        uint64_t now_us = clock_boot_us();
        if (!has_more && until_us > now_us)
            transport_sleep(node->transport, until_us - now_us);
    }
    /* The core met the bad table before we did. */
    if (node->has_store_failed &&
        (node->halt_err == ERR_DISK_LOST || node->halt_err == ERR_CORRUPT))
        node_rebuild(node);
    if (node->is_halted && !node->wants_again && atomic_load(&node->has_corrupt_table))
        node_look_for_bad_tables(node);
    turn_close(&node->turn);
}
