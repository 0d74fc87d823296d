#include "chainnode/io/verifier.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/list.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "base/system/file.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/io/damage_text.h"
#include "chainnode/io/scrub_set_aside.h"

enum {
    STEP_BYTES = 262144, /* read without looking whether it is time to stop, or for proofs */
    STEP_ROWS_MAX = 512,
    SWEEP_STEP_BYTES = 4 << 20, /* a hard disk spends most of such a step reading, not seeking */
    FILE_BYTES_MAX = 65536,
    SAVE_EVERY_MS = 10000,
    TRIES = 3, /* of a chain that cannot be read for a reason of the moment */
    TRY_AGAIN_US = 10000000,
    TAKEN_SOON_US = 5000,
};

struct proof {
    struct list_node node;
    uint64_t after;
    enum cn_depth depth;
    struct verifier_done done;
};

/* A chain that is being read. */
struct walk {
    void *view; /* NULL: none is */
    struct kv kv;
    struct cn_verifier *verifier;
};

struct verifier {
    struct verifier_options options;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct list_node waiting; /* the loop's own: proofs whose batches are not stored */
    uint64_t stored;          /* and how many are */
    struct list_node queued;
    struct list_node done;
    atomic_bool has_done;
    atomic_bool is_stopping;
    atomic_uint_fast64_t read_bytes; /* by all walks: progress, for the masters */
    bool has_news; /* for the scrub, since the thread looked last: it does not wait */
    struct scrub scrub;
    char *path; /* of its file */
    atomic_bool is_unsaved;
    uint64_t saved_ms;         /* the thread's own, as what follows */
    struct walk walk;          /* of the scrub */
    struct scrub_next begun;   /* what it was begun for */
    uint32_t chain;            /* that it reads */
    uint32_t failures;         /* in a row, of that chain */
    struct value_sweep *sweep; /* of the pass `sweep_pass`, or NULL */
    uint32_t sweep_pass;
    struct scrub_next at_fragments; /* if it is due: the pass that has no chain left */
    struct fragment_walk fragments;
    struct value_sweep *present; /* for `search`: covers all files that exist; or NULL */
    struct fragment_walk search; /* for fragments in missing files */
    uint64_t search_us;          /* when it may go on */
    struct wire_damage damages[BOUND_DAMAGES]; /* the loop's own, see verifier_tell */
    char texts[BOUND_DAMAGES][BOUND_DAMAGE_BYTES];
};

static void lock(struct verifier *verifier)
{
    (void)pthread_mutex_lock(&verifier->mutex);
}

static void unlock(struct verifier *verifier)
{
    (void)pthread_mutex_unlock(&verifier->mutex);
}

/* ---- reading one chain ---- */

static bool walk_open(struct verifier *verifier, struct walk *walk, bool has_values)
{
    *walk = (struct walk){0};
    /* R39: any walk can make this replica the verified one, for which others are removed. */
    if (verifier->options.drop_cache != NULL)
        verifier->options.drop_cache(verifier->options.context);
    walk->view = verifier->options.open(verifier->options.context, has_values, &walk->kv);
    return walk->view != NULL;
}

static void walk_begin(struct verifier *verifier, struct walk *walk, uint32_t chain,
                       enum cn_depth depth)
{
    walk->verifier = cn_verifier_new(&walk->kv, &verifier->options.cluster, chain, depth);
}

/* Returns the bytes that were read. Row by row: a chunk may follow after thousands of small ones.
 */
static uint64_t walk_step(struct walk *walk, enum err *ret_err, bool *ret_done)
{
    uint64_t rows = 0;
    uint64_t before = 0;
    uint64_t bytes = 0;
    cn_verifier_progress(walk->verifier, &rows, &before);
    *ret_err = ERR_OK;
    *ret_done = false;
    for (unsigned i = 0; i < STEP_ROWS_MAX && *ret_err == ERR_OK && !*ret_done; i++) {
        *ret_err = cn_verifier_step(walk->verifier, 1, ret_done);
        cn_verifier_progress(walk->verifier, &rows, &bytes);
        if (bytes - before >= STEP_BYTES)
            break;
    }
    return bytes - before;
}

/* Leaves the result. */
static void walk_close(struct verifier *verifier, struct walk *walk)
{
    if (walk->view != NULL)
        verifier->options.close(verifier->options.context, walk->view);
    walk->view = NULL;
}

static void walk_drop(struct verifier *verifier, struct walk *walk)
{
    cn_verifier_free(walk->verifier);
    walk->verifier = NULL;
    walk_close(verifier, walk);
}

/* ---- results ---- */

/* With the mutex. */
static void hand_over(struct verifier *verifier, struct proof *proof)
{
    list_append(&verifier->done, &proof->node);
    atomic_store(&verifier->has_done, true);
}

/* With the mutex held, given up while it reads. */
static void prove(struct verifier *verifier, struct proof *proof)
{
    unlock(verifier);
    struct walk walk;
    enum err err = ERR_BUSY;
    bool is_done = false;
    if (walk_open(verifier, &walk, proof->depth == CN_DEPTH_ALL)) {
        walk_begin(verifier, &walk, proof->done.chain, proof->depth);
        do
            verifier->read_bytes += walk_step(&walk, &err, &is_done);
        while (err == ERR_OK && !is_done && !atomic_load(&verifier->is_stopping));
    }
    if (err == ERR_OK && !is_done)
        err = ERR_CANCELLED;
    if (err == ERR_OK) {
        proof->done.owner = walk.verifier;
        proof->done.verified = cn_verifier_result(walk.verifier);
        walk_close(verifier, &walk);
    } else {
        walk_drop(verifier, &walk);
    }
    proof->done.err = err;
    lock(verifier);
    hand_over(verifier, proof);
    unlock(verifier);
    verifier->options.wake(verifier->options.context);
    lock(verifier);
}

/* ---- the scrub ---- */

static void save(struct verifier *verifier, uint64_t wall_ms)
{
    struct text text;
    text_init(&text);
    atomic_store(&verifier->is_unsaved, false);
    lock(verifier);
    scrub_encode(&verifier->scrub, &text);
    unlock(verifier);
    if (file_write(verifier->path, slice_of(text.data, text.length)) != ERR_OK)
        log_warning("scrub_not_saved", "file=%s", verifier->path);
    text_release(&text);
    verifier->saved_ms = wall_ms;
}

/* Does nothing unless the pass is new. */
static enum err count_chains(struct verifier *verifier, const struct kv *kv)
{
    lock(verifier);
    bool is_new = verifier->scrub.is_running && verifier->scrub.chains == 0;
    unlock(verifier);
    if (!is_new)
        return ERR_OK;
    uint32_t count = 0;
    enum err err = scrub_targets_count(kv, &count);
    if (err != ERR_OK)
        return err;
    lock(verifier);
    scrub_count(&verifier->scrub, count);
    unlock(verifier);
    log_info("scrub_begun", "chains=%u", count);
    return ERR_OK;
}

/* The first chain from there on; ERR_OK and false: there is none. */
static enum err find_chain(struct verifier *verifier, const struct kv *kv, uint32_t *chain,
                           bool *ret_found)
{
    enum err err = count_chains(verifier, kv);
    return err != ERR_OK ? err : scrub_target_next(kv, *chain, chain, ret_found);
}

/* A pass is over when what it found is in status too. */
static uint64_t end_pass(struct verifier *verifier, const struct scrub_next *next)
{
    if (atomic_load(&verifier->has_done))
        return TAKEN_SOON_US;
    uint64_t wall_ms = clock_wall_ms();
    lock(verifier);
    bool is_over = scrub_end(&verifier->scrub, next, wall_ms);
    uint64_t bytes = verifier->scrub.last_bytes;
    uint64_t begun_ms = verifier->scrub.last_begun_ms;
    unlock(verifier);
    if (!is_over)
        return 0;
    value_sweep_free(verifier->sweep);
    verifier->sweep = NULL;
    log_info("scrub_ended", "bytes=%llu seconds=%llu", (unsigned long long)bytes,
             (unsigned long long)((wall_ms - begun_ms) / 1000));
    save(verifier, wall_ms);
    return 0;
}

/* Returns how long to wait before the next try, in us. */
static uint64_t failed(struct verifier *verifier, enum err err)
{
    log_warning("scrub_failed", "chain=%u err=%s", verifier->chain, err_name(err));
    walk_drop(verifier, &verifier->walk);
    if (++verifier->failures < TRIES)
        return TRY_AGAIN_US;
    verifier->failures = 0;
    lock(verifier);
    scrub_passed(&verifier->scrub, &verifier->begun, verifier->chain, clock_wall_ms());
    unlock(verifier);
    return 0;
}

static void chain_read(struct verifier *verifier)
{
    struct walk *walk = &verifier->walk;
    struct proof *proof = mem_calloc(1, sizeof *proof);
    proof->done = (struct verifier_done){.chain = verifier->chain,
                                         .verified = cn_verifier_result(walk->verifier),
                                         .owner = walk->verifier};
    uint64_t wall_ms = clock_wall_ms();
    struct scrub_copy_result copy;
    bool is_set_aside = scrub_set_aside_judge(&walk->kv, proof->done.verified, &copy);
    verifier->failures = 0;
    lock(verifier);
    scrub_passed(&verifier->scrub, &verifier->begun, verifier->chain, wall_ms);
    if (is_set_aside)
        scrub_copy_judged(&verifier->scrub, verifier->chain, copy.chain, copy.damage, wall_ms);
    hand_over(verifier, proof);
    unlock(verifier);
    walk->verifier = NULL;
    walk_close(verifier, walk);
    verifier->options.wake(verifier->options.context);
    atomic_store(&verifier->is_unsaved, true);
}

/* What is being read is what comes next. */
static bool is_wanted(const struct verifier *verifier, const struct scrub_next *next)
{
    const struct scrub_next *begun = &verifier->begun;
    return next->is_due && next->is_asked == begun->is_asked && next->pass == begun->pass &&
           next->chain == begun->chain;
}

/* Returns how long to wait, in us, if nothing was begun. */
static uint64_t begin_chain(struct verifier *verifier, const struct scrub_next *next)
{
    struct walk *walk = &verifier->walk;
    bool is_found = true;
    enum err err = ERR_BUSY;
    verifier->begun = *next;
    verifier->chain = next->chain;
    if (walk_open(verifier, walk, true))
        err =
            next->is_asked ? ERR_OK : find_chain(verifier, &walk->kv, &verifier->chain, &is_found);
    if (err != ERR_OK)
        return failed(verifier, err);
    if (!is_found) {
        walk_drop(verifier, walk);
        verifier->at_fragments = *next;
        verifier->fragments =
            (struct fragment_walk){.is_done = verifier->options.fragments.ended == NULL};
        return 0;
    }
    /* Known damage may be newer than the sweep, and only reading it again can show it repaired. */
    lock(verifier);
    bool reads_all = next->is_asked || scrub_is_damaged(&verifier->scrub, verifier->chain);
    unlock(verifier);
    if (!reads_all && verifier->sweep != NULL)
        verifier->options.skip_swept(walk->view, verifier->sweep);
    walk_begin(verifier, walk, verifier->chain, CN_DEPTH_ALL);
    return 0;
}

/* Begins or resumes the sweep of the current pass. No walk is open. */
static void open_sweep(struct verifier *verifier)
{
    const struct verifier_options *options = &verifier->options;
    uint64_t stored_bytes = options->stored_bytes(options->context);
    lock(verifier);
    const struct value_sweep_state state = verifier->scrub.sweep;
    verifier->scrub.stored_bytes = stored_bytes;
    verifier->sweep_pass = verifier->scrub.pass;
    unlock(verifier);
    value_sweep_free(verifier->sweep);
    verifier->sweep = options->sweep(options->context, &state);
    struct walk walk;
    if (walk_open(verifier, &walk, false))
        (void)count_chains(verifier, &walk.kv); /* for status; the first chain tries again */
    walk_close(verifier, &walk);
}

/* False: the sweep is done, and the chains come next. */
static bool sweep_step(struct verifier *verifier, const struct scrub_next *next)
{
    if (verifier->sweep == NULL || verifier->sweep_pass != next->pass) {
        open_sweep(verifier);
        return true;
    }
    if (value_sweep_is_done(verifier->sweep))
        return false;
    const struct value_sweep_state *state = value_sweep_state(verifier->sweep);
    uint64_t segment = state->next;
    lock(verifier);
    size_t step_bytes = verifier->scrub.rate < SWEEP_STEP_BYTES ? STEP_BYTES : SWEEP_STEP_BYTES;
    unlock(verifier);
    uint64_t bytes = value_sweep_step(verifier->sweep, step_bytes);
    verifier->read_bytes += bytes;
    lock(verifier);
    scrub_read(&verifier->scrub, bytes, false);
    if (state->next != segment) {
        scrub_swept(&verifier->scrub, next, state);
        atomic_store(&verifier->is_unsaved, true);
    }
    unlock(verifier);
    return true;
}

/* Returns the cost in bytes; 0 after an error, and at the end. */
static uint64_t read_fragments(struct verifier *verifier, struct fragment_walk *walk,
                               struct value_sweep *sweep)
{
    const struct verifier_options *options = &verifier->options;
    struct kv kv;
    uint64_t bytes = 0;
    void *view = options->open(options->context, true, &kv);
    if (view == NULL)
        return 0;
    if (sweep != NULL)
        options->skip_swept(view, sweep);
    enum err err = scrub_fragments_step(walk, &kv, &options->fragments, &bytes);
    options->close(options->context, view);
    if (err == ERR_OK)
        return bytes;
    log_warning("fragments_not_scrubbed", "err=%s", err_name(err));
    return 0;
}

static uint64_t fragments_step(struct verifier *verifier, const struct scrub_next *next)
{
    if (verifier->fragments.is_done)
        return end_pass(verifier, next);
    uint64_t bytes = read_fragments(verifier, &verifier->fragments, verifier->sweep);
    verifier->read_bytes += bytes;
    lock(verifier);
    scrub_read(&verifier->scrub, bytes, false);
    unlock(verifier);
    return bytes > 0 || verifier->fragments.is_done ? 0 : TRY_AGAIN_US;
}

/* A sweep that is over before it begins checks only that each file is there. So this reads keys,
 * and one value per file. Returns how long there is nothing to do, in us. */
static uint64_t search_step(struct verifier *verifier)
{
    const struct verifier_options *options = &verifier->options;
    if (!options->has_lost_values || verifier->search.is_done)
        return UINT64_MAX;
    uint64_t now_us = clock_monotonic_us();
    if (now_us < verifier->search_us)
        return verifier->search_us - now_us;
    if (verifier->present == NULL)
        verifier->present =
            options->sweep(options->context, &(struct value_sweep_state){.next = 1, .end = 1});
    uint64_t bytes = read_fragments(verifier, &verifier->search, verifier->present);
    verifier->search_us =
        now_us + (bytes == 0 ? TRY_AGAIN_US : bytes * 1000000 / options->scrub.asked_rate);
    return 0;
}

/* A step of the scrub, without the mutex. Returns how long there is nothing to do, in us. */
static uint64_t scrub_step(struct verifier *verifier)
{
    struct walk *walk = &verifier->walk;
    uint64_t users_bytes = verifier->options.users_bytes(verifier->options.context);
    lock(verifier);
    struct scrub_next next = scrub_next(&verifier->scrub, clock_wall_ms());
    uint64_t wait_us =
        next.is_due ? scrub_pace(&verifier->scrub, clock_monotonic_us(), users_bytes, next.is_asked)
                    : next.wait_ms * 1000;
    unlock(verifier);
    if (walk->view != NULL && !is_wanted(verifier, &next))
        walk_drop(verifier, walk);
    if (wait_us > 0)
        return wait_us;
    if (!next.is_asked && verifier->options.sweep != NULL && sweep_step(verifier, &next))
        return 0;
    if (!next.is_asked && verifier->at_fragments.is_due && verifier->at_fragments.pass == next.pass)
        return fragments_step(verifier, &next);
    if (walk->view == NULL)
        return begin_chain(verifier, &next);
    enum err err = ERR_OK;
    bool is_done = false;
    uint64_t bytes = walk_step(walk, &err, &is_done);
    verifier->read_bytes += bytes;
    lock(verifier);
    scrub_read(&verifier->scrub, bytes, next.is_asked);
    unlock(verifier);
    if (err != ERR_OK)
        return failed(verifier, err);
    if (is_done)
        chain_read(verifier);
    return 0;
}

/* ---- the thread ---- */

static void *verifier_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "verifier");
    struct verifier *verifier = argument;
    lock(verifier);
    while (!atomic_load(&verifier->is_stopping)) {
        if (!list_is_empty(&verifier->queued)) {
            struct proof *proof = CONTAINER_OF(list_first(&verifier->queued), struct proof, node);
            list_remove(&proof->node);
            prove(verifier, proof);
            continue;
        }
        verifier->has_news = false;
        unlock(verifier);
        uint64_t wait_us = scrub_step(verifier);
        uint64_t search_us = search_step(verifier);
        wait_us = search_us < wait_us ? search_us : wait_us;
        uint64_t wall_ms = clock_wall_ms();
        if (atomic_load(&verifier->is_unsaved) &&
            (wall_ms >= verifier->saved_ms + SAVE_EVERY_MS || wall_ms < verifier->saved_ms))
            save(verifier, wall_ms);
        lock(verifier);
        if (wait_us == 0 || verifier->has_news || atomic_load(&verifier->is_stopping) ||
            !list_is_empty(&verifier->queued))
            continue;
        (void)condition_wait_until(&verifier->changed, &verifier->mutex,
                                   clock_deadline_us(wait_us));
    }
    unlock(verifier);
    walk_drop(verifier, &verifier->walk);
    value_sweep_free(verifier->sweep);
    value_sweep_free(verifier->present);
    if (atomic_load(&verifier->is_unsaved))
        save(verifier, 0);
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
    for (uint32_t i = 0; options->has_new_tables && i < verifier->scrub.damage_count; i++)
        verifier->scrub.damages[i].is_table = false;
    int failures = pthread_mutex_init(&verifier->mutex, NULL);
    failures |= pthread_cond_init(&verifier->changed, NULL);
    failures |= pthread_create(&verifier->thread, NULL, verifier_run, verifier);
    PRE(failures == 0);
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
    lock(verifier);
    atomic_store(&verifier->is_stopping, true);
    (void)pthread_cond_signal(&verifier->changed);
    unlock(verifier);
    (void)pthread_join(verifier->thread, NULL);
    drop_all(&verifier->waiting);
    drop_all(&verifier->queued);
    drop_all(&verifier->done);
    (void)pthread_cond_destroy(&verifier->changed);
    (void)pthread_mutex_destroy(&verifier->mutex);
    mem_free(verifier->path);
    mem_free(verifier);
}

/* ---- the loop's side ---- */

static void unlock_with_news(struct verifier *verifier)
{
    verifier->has_news = true;
    (void)pthread_cond_signal(&verifier->changed);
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
    if (done->err != ERR_OK || verified->is_syncing || done->chain >= CN_SET_ASIDE_FIRST)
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
    if (!has_role && !verified->has_bad_table)
        return;
    lock(verifier);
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

void verifier_set_corrupt_copy(struct verifier *verifier, bool has_corrupt_copy)
{
    lock(verifier);
    verifier->scrub.has_corrupt_copy = has_corrupt_copy;
    unlock(verifier);
}

uint32_t verifier_damaged(struct verifier *verifier, uint32_t chains[SCRUB_DAMAGES])
{
    uint32_t count = 0;
    lock(verifier);
    for (uint32_t i = 0; i < verifier->scrub.damage_count; i++)
        if (verifier->scrub.damages[i].repaired_ms == 0)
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
        if (scrub->damages[i].is_table && scrub->damages[i].repaired_ms == 0)
            chains[count++] = scrub->damages[i].chain;
    unlock(verifier);
    return count;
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
