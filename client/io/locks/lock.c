/* Locks (R57): the steps from a claim to its release. lease.c keeps a lock in between.
 *
 *   CLAIM -> RENEW, which waits, until there is a token -> [FENCE -> RENEW] ... [UNFENCE] ->
 * RELEASE
 *
 * None of these takes one of the client's slots: those who wait must not keep a holder in the same
 * process from working, or from letting go. */
#include <string.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "client/io/call.h"
#include "client/io/locks/lease.h"
#include "client/io/status.h"
#include "client/io/target.h"
#include "wire/claims.h"

enum {
    DEFAULT_TTL_MS = 10000,
    POLL_MS = 10000,
    CLEANUP_MS = 2000,   /* for a step that only saves others from waiting for the lease to end */
    QUEUE_FULL_MS = 250, /* between claims while the queue has no place */
    RENEWALS_MAX = 3,    /* that were answered too late, before the lease is called too short */
};

_Static_assert(CATENA_LOCK_NOTE_MAX == BOUND_LOCK_NOTE_BYTES, "the header tells the limit");

struct catena_lock {
    struct catena_client *client;
    struct target target;
    struct text name; /* "bucket/key", for texts */
    struct text note;
    struct catena_lock_options options;
    uint64_t waits_until_us; /* clock_boot_us */
    bool was_cancelled;
    bool is_barred; /* by a made-up fence that came back after it was removed */
    /* of the present claim */
    struct id128 owner;
    struct catena_fence fence;
    bool may_be_claimed;
    bool may_have_fences;
    struct lease lease;
};

static bool is_cancelled(void *context)
{
    struct catena_lock *lock = context;
    if (!lock->was_cancelled && lock->options.is_cancelled != NULL)
        lock->was_cancelled = lock->options.is_cancelled(lock->options.context);
    return lock->was_cancelled;
}

/* ---- who has it ---- */

/* `asker` (may be NULL) can cancel it. */
static enum catena_status read_claims(struct catena_client *client, const struct target *target,
                                      struct catena_lock *asker, struct catena_claim **ret_claims,
                                      size_t *ret_count)
{
    struct wait wait;
    wait_init(&wait, client);
    target_prepare(&wait, target, CL_OP_GET);
    wait.call.submit.want_lock = true;
    enum err err = wait_run_unless(&wait, asker == NULL ? NULL : is_cancelled, asker);
    enum catena_status status = err == ERR_NO_KEY ? succeed() : wait_status(&wait);
    struct slice rest = buf_slice(wait.payload);
    struct catena_claim *claims = mem_calloc(rest.length / WIRE_CLAIM_FIXED_BYTES, sizeof *claims);
    size_t count = 0;
    for (struct wire_claim claim; wire_claim_next(&rest, &claim); count++) {
        claims[count].token = version_of(claim.token);
        claims[count].ttl_ms = claim.ttl_ms;
        claims[count].is_shared = (claim.flags & WIRE_CLAIM_SHARED) != 0;
        memcpy(claims[count].note, claim.note.data, claim.note.length);
    }
    if (rest.length > 0)
        status =
            fail_text(CATENA_CORRUPT, "%s: the claims to the lock cannot be read", target->bucket);
    wait_release(&wait);
    if (status != CATENA_OK) {
        mem_free(claims);
        return status;
    }
    *ret_claims = claims;
    *ret_count = count;
    return status;
}

enum catena_status catena_lock_claims(struct catena_client *client, const char *bucket,
                                      const void *key, size_t key_length,
                                      struct catena_claim **ret_claims, size_t *ret_count)
{
    struct target target;
    if (ret_claims == NULL || ret_count == NULL)
        return fail_text(CATENA_INVALID, "ret_claims and ret_count must not be NULL");
    enum catena_status status = target_begin(client, bucket, key, key_length, NULL, true, &target);
    if (status != CATENA_OK)
        return status;
    status = read_claims(client, &target, NULL, ret_claims, ret_count);
    target_end(client, &target);
    return status;
}

static enum catena_status fail_held(struct catena_lock *lock)
{
    struct catena_claim *claims = NULL;
    size_t count = 0;
    (void)read_claims(lock->client, &lock->target, lock, &claims, &count);
    size_t holders = 0;
    while (holders < count && !origin_is_none(origin_of(claims[holders].token)))
        holders++;
    bool is_known = holders > 0 && claims[0].note[0] != '\0';
    struct text who;
    text_init(&who);
    text_append_escaped(&who, slice_of_text(is_known ? claims[0].note : "somebody else"));
    if (holders > 1)
        text_append(&who, " and %zu more", holders - 1);
    if (count > holders)
        text_append(&who, " (%zu waiting)", count - holders);
    (void)fail_text(CATENA_HELD, "lock %s: held by %s; try again later, or wait %s",
                    text_cstr(&lock->name), text_cstr(&who),
                    lock->options.wait_ms == 0 ? "for it" : "longer");
    text_release(&who);
    mem_free(claims);
    return CATENA_HELD;
}

/* ---- single steps ---- */

static struct cl_submit step_of(const struct catena_lock *lock, enum wire_lock_step step)
{
    bool is_fence = step == WIRE_LOCK_FENCE || step == WIRE_LOCK_UNFENCE;
    return (struct cl_submit){
        .kind = is_fence ? CL_OP_FENCE : CL_OP_LOCK,
        .lock_step = step,
        .bucket = slice_of_text(lock->target.bucket),
        .key = slice_of(lock->target.key, lock->target.key_length),
        .owner = lock->owner,
        .fence = origin_of(lock->fence.token),
    };
}

/* A step towards the lock. */
static enum catena_status run_step(struct catena_lock *lock, const struct cl_submit *submit)
{
    if (is_cancelled(lock))
        return CATENA_CANCELLED;
    struct wait wait;
    wait_init(&wait, lock->client);
    wait.call.submit = *submit;
    wait.call.submit.deadline_us =
        deadline_after(lock->client, 0) + (uint64_t)submit->wait_ms * 1000u;
    uint64_t asked_us = clock_boot_us();
    enum err err =
        wait_run_unless(&wait, lock->options.is_cancelled == NULL ? NULL : is_cancelled, lock);
    if (submit->lock_step == WIRE_LOCK_CLAIM)
        lock->may_be_claimed = err == ERR_OK || err == ERR_OUTCOME_UNKNOWN;
    if (err == ERR_OK && submit->kind == CL_OP_LOCK) {
        lock->fence.token = version_of(wait.result.token);
        lease_begin(&lock->lease, asked_us);
    }
    enum catena_status status = lock->was_cancelled ? CATENA_CANCELLED : wait_status(&wait);
    wait_release(&wait);
    return status;
}

/* A step away from it, which nobody cancels. This thread's text stays as it is unless `is_told`. */
static enum catena_status undo_step(struct catena_lock *lock, enum wire_lock_step step,
                                    bool is_told)
{
    bool is_brief = !is_told && CLEANUP_MS < lock->client->timeout_ms;
    struct wait wait;
    wait_init(&wait, lock->client);
    wait.call.submit = step_of(lock, step);
    wait.call.submit.deadline_us = deadline_after(lock->client, is_brief ? CLEANUP_MS : 0);
    enum err err = wait_run(&wait);
    enum catena_status status = is_told ? wait_status(&wait) : status_of_err(err);
    wait_release(&wait);
    return status;
}

/* Fences first, while the lease is kept: an update that is still on its way must not come through
 * after the release. One that stays in some chain is replaced by the next holder's. */
static enum catena_status give_up(struct catena_lock *lock, bool is_told)
{
    if (lock->may_have_fences)
        (void)undo_step(lock, WIRE_LOCK_UNFENCE, false);
    lease_stop(&lock->lease);
    enum catena_status status =
        lock->may_be_claimed ? undo_step(lock, WIRE_LOCK_RELEASE, is_told) : CATENA_OK;
    lock->may_have_fences = lock->may_be_claimed = false;
    return status;
}

/* ---- taking it ---- */

static uint64_t patience_ms(const struct catena_lock *lock)
{
    uint64_t now_us = clock_boot_us();
    return now_us >= lock->waits_until_us ? 0 : (lock->waits_until_us - now_us - 1) / 1000u + 1;
}

static enum catena_status claim(struct catena_lock *lock)
{
    const struct catena_lock_options *options = &lock->options;
    lock->owner = (struct id128){random_u64(), random_u64() | 1u};
    struct cl_submit submit = step_of(lock, WIRE_LOCK_CLAIM);
    submit.claim_flags = (uint8_t)((options->is_shared ? WIRE_CLAIM_SHARED : 0) |
                                   (options->is_ephemeral ? WIRE_CLAIM_EPHEMERAL : 0) |
                                   (patience_ms(lock) > 0 ? WIRE_CLAIM_WAITS : 0));
    submit.ttl_ms = options->ttl_ms;
    submit.text = slice_of_text(text_cstr(&lock->note));
    return run_step(lock, &submit);
}

/* A place in the queue has a lease too, which each poll renews. */
static enum catena_status await_token(struct catena_lock *lock)
{
    uint32_t poll_ms = lock->options.ttl_ms / 3 < POLL_MS ? lock->options.ttl_ms / 3 : POLL_MS;
    enum catena_status status = CATENA_OK;
    while (status == CATENA_OK && origin_is_none(origin_of(lock->fence.token))) {
        uint64_t left_ms = patience_ms(lock);
        if (left_ms == 0)
            return CATENA_HELD;
        struct cl_submit submit = step_of(lock, WIRE_LOCK_RENEW);
        submit.wait_ms = left_ms < poll_ms ? (uint32_t)left_ms : poll_ms;
        status = run_step(lock, &submit);
    }
    return status;
}

static enum catena_status renew(struct catena_lock *lock)
{
    struct cl_submit submit = step_of(lock, WIRE_LOCK_RENEW);
    for (int i = 0; i < RENEWALS_MAX; i++) {
        enum catena_status status = run_step(lock, &submit);
        if (status != CATENA_OK || lease_holds(&lock->lease))
            return status;
    }
    return fail_text(
        CATENA_TIMEOUT,
        "lock %s: a lease of %u ms is over before the cluster has answered; ask for a longer one",
        text_cstr(&lock->name), lock->options.ttl_ms);
}

/* Removes the lock's fences from all chains, whatever their token. That would also remove a later
 * holder's, whose updates would then be refused; so it is not sent after the lease has ended. */
static enum catena_status clear_fences(struct catena_lock *lock)
{
    struct wait wait;
    wait_init(&wait, lock->client);
    wait.call.submit = step_of(lock, WIRE_LOCK_UNFENCE);
    wait.call.submit.fence = (struct origin){.epoch = UINT64_MAX, .lsn = UINT64_MAX};
    wait.call.submit.deadline_us = lease_deadline_us(&lock->lease);
    (void)wait_run_unless(&wait, lock->options.is_cancelled == NULL ? NULL : is_cancelled, lock);
    enum catena_status status = lock->was_cancelled ? CATENA_CANCELLED : wait_status(&wait);
    wait_release(&wait);
    return status;
}

/* Keeps the lease meanwhile: some chain may be under repair. */
static enum catena_status fence_all_chains(struct catena_lock *lock)
{
    struct cl_submit renewal = step_of(lock, WIRE_LOCK_RENEW);
    struct cl_submit submit =
        step_of(lock, lock->options.is_shared ? WIRE_LOCK_UNFENCE : WIRE_LOCK_FENCE);
    lease_keep(&lock->lease, &renewal, NULL, NULL);
    enum catena_status status = run_step(lock, &submit);
    lease_stop(&lock->lease);
    return status;
}

/* A newer fence means a newer holder, unless the claim still holds. Then no holder has raised it:
 * its token is made up, and it is replaced. If another one appears at once, claiming again would
 * spin. A claim that is really gone has lasted a whole lease, which paces the next one. */
static enum catena_status replace_newer_fence(struct catena_lock *lock)
{
    enum catena_status status = renew(lock);
    if (status == CATENA_OK)
        status = clear_fences(lock);
    if (status == CATENA_OK)
        status = renew(lock);
    if (status != CATENA_OK)
        return status;
    status = fence_all_chains(lock);
    if (status != CATENA_FENCED)
        return status;
    status = renew(lock);
    if (status != CATENA_OK)
        return status;
    lock->is_barred = true;
    return fail_text(CATENA_FENCED,
                     "lock %s: another client keeps setting fencing tokens that this lock never "
                     "gave out; stop that client or revoke its right to write, and try again",
                     text_cstr(&lock->name));
}

/* Shuts earlier holders out of all chains. A shared holder has no fence of its own: it takes down
 * theirs, or a writer whose lease has ended could go on under its eyes.
 *
 * The renewal proves that the lock was still ours when the last fence stood. Without it, a holder
 * that paused here could raise its fences after a later one has come and gone, and act. */
static enum catena_status guard_bucket(struct catena_lock *lock)
{
    lock->may_have_fences = !lock->options.is_shared;
    enum catena_status status = fence_all_chains(lock);
    if (status == CATENA_FENCED)
        status = replace_newer_fence(lock);
    return status == CATENA_OK ? renew(lock) : status;
}

/* TOO_LARGE: the queue is full, so it waits outside. A claim without patience gets HELD instead. */
static enum catena_status enter_queue(struct catena_lock *lock)
{
    enum catena_status status = claim(lock);
    while (status == CATENA_TOO_LARGE) {
        uint64_t left_ms = patience_ms(lock);
        struct wait wait;
        wait_init(&wait, lock->client);
        wait.call.submit = (struct cl_submit){
            .kind = CL_OP_TIMER,
            .deadline_us = deadline_after(
                lock->client, left_ms < QUEUE_FULL_MS ? (uint32_t)left_ms + 1 : QUEUE_FULL_MS)};
        (void)wait_run_unless(&wait, is_cancelled, lock);
        wait_release(&wait);
        status = claim(lock);
    }
    return status;
}

static enum catena_status try_claim(struct catena_lock *lock)
{
    enum catena_status status = enter_queue(lock);
    if (status == CATENA_OK)
        status = await_token(lock);
    if (status == CATENA_OK && lease_is_due(&lock->lease))
        status = renew(lock);
    if (status == CATENA_OK && lock->options.guards_bucket)
        status = guard_bucket(lock);
    if (status != CATENA_OK)
        (void)give_up(lock, false);
    return status;
}

/* FENCED: this process was slow, and its claim has expired. It claims again, at the end of the
 * queue; once more if its patience is over by then, to learn whether the lock is held at all. */
static enum catena_status take(struct catena_lock *lock)
{
    enum catena_status status = try_claim(lock);
    for (bool may_wait = true; status == CATENA_FENCED && may_wait && !lock->is_barred;) {
        may_wait = patience_ms(lock) > 0;
        status = try_claim(lock);
    }
    if (status == CATENA_CANCELLED)
        return fail_text(status, "lock %s: cancelled", text_cstr(&lock->name));
    return status == CATENA_HELD ? fail_held(lock) : status;
}

static struct catena_lock *lock_new(struct catena_client *client, const struct target *target,
                                    const struct catena_lock_options *options)
{
    struct catena_lock *lock = mem_calloc(1, sizeof *lock);
    lock->client = client;
    lock->target = *target;
    lock->fence = (struct catena_fence){.key = target->key, .key_length = target->key_length};
    lock->options = *options;
    if (options->ttl_ms == 0)
        lock->options.ttl_ms = DEFAULT_TTL_MS;
    lock->waits_until_us = options->wait_ms == CATENA_WAIT_FOREVER
                               ? UINT64_MAX
                               : clock_boot_us() + (uint64_t)options->wait_ms * 1000u;
    lease_init(&lock->lease, client, lock->options.ttl_ms);
    text_init(&lock->name);
    text_append(&lock->name, "%s/", target->bucket);
    text_append_escaped(&lock->name, slice_of(target->key, target->key_length));
    text_init(&lock->note);
    if (options->note != NULL) {
        text_append(&lock->note, "%s", options->note);
    } else {
        char host[256] = "";
        (void)gethostname(host, sizeof host - 1);
        text_append(&lock->note, "%.52s:%d", host, (int)getpid());
    }
    return lock;
}

static void lock_free(struct catena_lock *lock)
{
    lease_release(&lock->lease);
    text_release(&lock->name);
    text_release(&lock->note);
    target_release(&lock->target);
    mem_free(lock);
}

enum catena_status catena_lock_acquire(struct catena_client *client, const char *bucket,
                                       const void *key, size_t key_length,
                                       const struct catena_lock_options *options,
                                       struct catena_lock **ret_lock)
{
    static const struct catena_lock_options defaults = CATENA_LOCK_OPTIONS_INIT;
    if (client == NULL || bucket == NULL || ret_lock == NULL)
        return fail_text(CATENA_INVALID, "client, bucket and ret_lock must not be NULL");
    if (options == NULL)
        options = &defaults;
    if (options->struct_size != sizeof *options)
        return fail_text(CATENA_INVALID, "begin options with CATENA_LOCK_OPTIONS_INIT");
    if (options->is_shared && options->is_ephemeral)
        return fail_text(CATENA_INVALID, "%s: a shared lock cannot be ephemeral", bucket);
    struct target target;
    enum catena_status status = check_may_block(client);
    if (status == CATENA_OK)
        status = target_make(client, bucket, key, key_length, NULL, &target);
    if (status != CATENA_OK)
        return status;
    struct catena_lock *lock = lock_new(client, &target, options);
    status = take(lock);
    if (status != CATENA_OK) {
        lock_free(lock);
        return status;
    }
    struct cl_submit renewal = step_of(lock, WIRE_LOCK_RENEW);
    *ret_lock = lock; /* before `lost` can run */
    lease_keep(&lock->lease, &renewal, options->lost, options->context);
    return succeed();
}

/* ---- having it ---- */

const struct catena_fence *catena_lock_fence(const struct catena_lock *lock)
{
    return &lock->fence;
}

bool catena_lock_is_held(struct catena_lock *lock)
{
    return lock != NULL && !client_is_inherited(lock->client) && lease_holds(&lock->lease);
}

enum catena_status catena_lock_release(struct catena_lock *lock)
{
    if (lock == NULL)
        return succeed();
    enum catena_status status = check_may_block(lock->client);
    if (status != CATENA_OK)
        return status;
    /* What is lost by our count may be there by the head's, which a new head begins anew. */
    bool was_held = lease_holds(&lock->lease);
    status = give_up(lock, was_held);
    if (!was_held)
        status =
            fail_text(CATENA_FENCED,
                      "unlock %s: the lease of %u ms had ended, and somebody else may have had the "
                      "lock since; a longer lease outlasts longer pauses",
                      text_cstr(&lock->name), lock->options.ttl_ms);
    lock_free(lock);
    return status;
}
