#include "chainnode/io/verifier.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/store/check/kv_check.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "base/system/failed_reads.h"
#include "base/system/file.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/io/damage_text.h"
#include "chainnode/io/verifier/state.h"

enum { FILE_BYTES_MAX = 65536, SAVE_EVERY_MS = 10000 };

/* With the mutex held, given up while it reads. */
static void prove(struct verifier *verifier, struct proof *proof)
{
    unlock(verifier);
    struct walk walk;
    enum err err = ERR_BUSY;
    bool is_done = false;
    if (verifier_walk_open(verifier, &walk, proof->depth == CN_DEPTH_ALL)) {
        verifier_walk_begin(verifier, &walk, proof->done.chain, proof->depth);
        do
            verifier->read_bytes += verifier_walk_step(&walk, &err, &is_done);
        while (err == ERR_OK && !is_done && !atomic_load(&verifier->thread.is_stopping));
    }
    if (err == ERR_OK && !is_done)
        err = ERR_CANCELLED;
    if (err == ERR_OK) {
        proof->done.owner = walk.verifier;
        proof->done.verified = cn_verifier_result(walk.verifier);
        verifier_walk_close(verifier, &walk);
    } else {
        verifier_walk_drop(verifier, &walk);
    }
    proof->done.err = err;
    lock(verifier);
    hand_over(verifier, proof);
    unlock(verifier);
    verifier->options.wake(verifier->options.context);
    lock(verifier);
}

/* ---- the thread ---- */

static void *verifier_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "verifier");
    struct verifier *verifier = argument;
    lock(verifier);
    while (!atomic_load(&verifier->thread.is_stopping)) {
        if (!list_is_empty(&verifier->queued)) {
            struct proof *proof = CONTAINER_OF(list_first(&verifier->queued), struct proof, node);
            list_remove(&proof->node);
            prove(verifier, proof);
            continue;
        }
        verifier->has_news = false;
        unlock(verifier);
        uint64_t wait_us = verifier_scrub_step(verifier);
        uint64_t search_us = verifier_search_step(verifier);
        uint64_t recheck_us = verifier_recheck_step(verifier);
        wait_us = search_us < wait_us ? search_us : wait_us;
        wait_us = recheck_us < wait_us ? recheck_us : wait_us;
        uint64_t wall_ms = clock_wall_ms();
        if (atomic_load(&verifier->is_unsaved) &&
            (wall_ms >= verifier->saved_ms + SAVE_EVERY_MS || wall_ms < verifier->saved_ms))
            verifier_save(verifier, wall_ms);
        lock(verifier);
        if (wait_us == 0 || verifier->has_news || atomic_load(&verifier->thread.is_stopping) ||
            !list_is_empty(&verifier->queued))
            continue;
        (void)condition_wait_until(&verifier->thread.changed, &verifier->thread.mutex,
                                   clock_deadline_us(wait_us));
    }
    unlock(verifier);
    verifier_walk_drop(verifier, &verifier->walk);
    verifier_folder_close(verifier);
    value_sweep_free(verifier->sweep);
    value_sweep_free(verifier->present);
    kv_check_free(verifier->check);
    if (atomic_load(&verifier->is_unsaved))
        verifier_save(verifier, 0);
    return NULL;
}

struct verifier *verifier_new(const struct verifier_options *options)
{
    struct verifier *verifier = mem_calloc(1, sizeof *verifier);
    verifier->options = *options;
    list_init(&verifier->waiting);
    list_init(&verifier->queued);
    list_init(&verifier->done);
    struct text path;
    text_init(&path);
    text_append(&path, "%s/scrub", options->directory);
    verifier->path = path.data;
    scrub_init(&verifier->scrub, &options->scrub, clock_wall_ms());
    struct buf *saved = NULL;
    enum err err = file_read(verifier->path, FILE_BYTES_MAX, &saved);
    /* Without it the scrub begins anew: it says nothing that reading does not show again. */
    atomic_init(&verifier->is_unsaved,
                err != ERR_OK || !scrub_decode(&verifier->scrub, buf_slice(saved)));
    if (err == ERR_OK)
        buf_unref(saved);
    scrub_restarted(&verifier->scrub, options->has_new_tables, clock_wall_ms());
    stoppable_thread_start(&verifier->thread, verifier_run, verifier);
    return verifier;
}

static void drop_all(struct list_node *proofs)
{
    LIST_FOREACH_SAFE (node, proofs) {
        struct proof *proof = CONTAINER_OF(node, struct proof, node);
        list_remove(node);
        verifier_done_release(&proof->done);
        mem_free(proof);
    }
}

void verifier_free(struct verifier *verifier)
{
    if (verifier == NULL)
        return;
    stoppable_thread_stop(&verifier->thread);
    drop_all(&verifier->waiting);
    drop_all(&verifier->queued);
    drop_all(&verifier->done);
    mem_free(verifier->path);
    mem_free(verifier);
}

/* ---- the loop's side ---- */

static void unlock_with_news(struct verifier *verifier)
{
    verifier->has_news = true;
    (void)pthread_cond_signal(&verifier->thread.changed);
    unlock(verifier);
}

void verifier_stored(struct verifier *verifier, uint64_t batches)
{
    verifier->stored = batches;
    LIST_FOREACH_SAFE (node, &verifier->waiting) {
        struct proof *proof = CONTAINER_OF(node, struct proof, node);
        if (proof->after > batches)
            return;
        list_remove(node);
        lock(verifier);
        list_append(&verifier->queued, node);
        unlock_with_news(verifier);
    }
}

void verifier_submit(struct verifier *verifier, uint64_t token, uint32_t chain, enum cn_depth depth,
                     uint64_t after_batches)
{
    struct proof *proof = mem_calloc(1, sizeof *proof);
    proof->after = after_batches;
    proof->depth = depth;
    proof->done = (struct verifier_done){.token = token, .chain = chain};
    list_append(&verifier->waiting, &proof->node);
    verifier_stored(verifier, verifier->stored);
}

bool verifier_take(struct verifier *verifier, struct verifier_done *ret_done)
{
    if (!atomic_load(&verifier->has_done))
        return false;
    lock(verifier);
    struct proof *proof = CONTAINER_OF(list_first(&verifier->done), struct proof, node);
    list_remove(&proof->node);
    atomic_store(&verifier->has_done, !list_is_empty(&verifier->done));
    unlock(verifier);
    *ret_done = proof->done;
    mem_free(proof);
    return true;
}

void verifier_done_release(struct verifier_done *done)
{
    cn_verifier_free(done->owner);
    done->owner = NULL;
    done->verified = NULL;
}

void verifier_judge(struct verifier *verifier, const struct verifier_done *done, bool has_role)
{
    const struct cn_verified *verified = done->verified;
    if (done->err != ERR_OK || done->chain >= CN_SET_ASIDE_FIRST)
        return;
    /* A half-copied replica lacks records and chunks anyway. Only what is corrupt in it counts. */
    if (verified->is_syncing && verified->damaged_chunks == 0 &&
        verified->lost_values <= verified->placeholders)
        return;
    bool is_whole = cn_verified_is_whole(verified);
    if (is_whole && !verified->has_values)
        return;
    char text[BOUND_DAMAGE_BYTES + 1] = "";
    char quoted[2 * BOUND_DAMAGE_BYTES];
    if (!is_whole) {
        damage_text(verified, text, sizeof text);
        log_error("damage_found", "chain=%u serves=%s text=%s", done->chain,
                  has_role ? "true" : "false",
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
    }
    lock(verifier);
    if (!is_whole && !has_role && !verified->has_bad_table)
        scrub_stale_damaged(&verifier->scrub, done->chain, text, clock_wall_ms());
    else
        scrub_judged(&verifier->scrub, done->chain, is_whole ? NULL : text, verified->has_bad_table,
                     clock_wall_ms());
    if (!is_whole && has_role)
        scrub_damage_known(&verifier->scrub, done->chain, text, clock_wall_ms());
    unlock(verifier);
    atomic_store(&verifier->is_unsaved, true);
}

void verifier_bad_table(struct verifier *verifier, uint32_t chain)
{
    static const char text[] = "records of an SST file cannot be read";
    log_error("damage_found", "chain=%u text=\"%s\"", chain, text);
    lock(verifier);
    scrub_judged(&verifier->scrub, chain, text, true, clock_wall_ms());
    unlock(verifier);
    atomic_store(&verifier->is_unsaved, true);
}

void verifier_ask(struct verifier *verifier, uint32_t chain)
{
    lock(verifier);
    scrub_ask(&verifier->scrub, chain);
    unlock_with_news(verifier);
}

void verifier_order(struct verifier *verifier, const struct wire_beat_reply *reply)
{
    if (reply->scrub_order == 0)
        return;
    lock(verifier);
    if (reply->scrub_order != verifier->scrub.order && !reply->scrub_stop)
        failed_reads_retry(); /* the operator may have replaced a cable */
    scrub_order(&verifier->scrub, reply->scrub_order, reply->scrub_rate, reply->scrub_stop,
                clock_wall_ms());
    unlock_with_news(verifier);
}

void verifier_set_full(struct verifier *verifier, bool is_full)
{
    lock(verifier);
    verifier->scrub.is_full = is_full;
    unlock_with_news(verifier);
}

uint32_t verifier_damaged(struct verifier *verifier, uint32_t chains[SCRUB_DAMAGES])
{
    uint32_t count = 0;
    lock(verifier);
    for (uint32_t i = 0; i < verifier->scrub.damage_count; i++)
        if (scrub_is_open_in_chain(&verifier->scrub.damages[i]))
            chains[count++] = verifier->scrub.damages[i].chain;
    unlock(verifier);
    return count;
}

uint32_t verifier_bad_tables(struct verifier *verifier, uint32_t chains[SCRUB_DAMAGES])
{
    uint32_t count = 0;
    lock(verifier);
    const struct scrub *scrub = &verifier->scrub;
    for (uint32_t i = 0; i < scrub->damage_count && scrub->asked_count == 0; i++)
        if (scrub->damages[i].is_table && scrub_is_open_in_chain(&scrub->damages[i]))
            chains[count++] = scrub->damages[i].chain;
    unlock(verifier);
    return count;
}

uint32_t verifier_take_unreadable(struct verifier *verifier)
{
    return atomic_load_explicit(&verifier->unreadable_families, memory_order_relaxed) == 0
               ? 0
               : atomic_exchange(&verifier->unreadable_families, 0);
}

void verifier_damage_known(struct verifier *verifier, uint32_t chain, const char *text)
{
    lock(verifier);
    scrub_damage_known(&verifier->scrub, chain, text, clock_wall_ms());
    unlock(verifier);
}

void verifier_damage_given_up(struct verifier *verifier, uint32_t chain)
{
    lock(verifier);
    scrub_damage_given_up(&verifier->scrub, chain);
    atomic_store(&verifier->is_unsaved, true);
    unlock(verifier);
}

void verifier_replica(struct verifier *verifier, uint32_t chain,
                      const struct scrub_replica *replica)
{
    lock(verifier);
    scrub_replica(&verifier->scrub, chain, replica, clock_wall_ms());
    if (replica->is_whole)
        atomic_store(&verifier->is_unsaved, true);
    unlock_with_news(verifier);
}

void verifier_tell(struct verifier *verifier, struct wire_scrub *ret_told)
{
    lock(verifier);
    scrub_tell(&verifier->scrub, ret_told, verifier->damages);
    ret_told->read_bytes = verifier->read_bytes;
    for (uint32_t i = 0; i < ret_told->damages_count; i++) {
        struct slice text = verifier->damages[i].text;
        if (text.length > 0)
            memcpy(verifier->texts[i], text.data, text.length);
        verifier->damages[i].text = slice_of(verifier->texts[i], text.length);
    }
    unlock(verifier);
}
