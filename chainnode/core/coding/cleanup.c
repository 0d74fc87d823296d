#include "chainnode/core/coding/cleanup.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/chunks/upload_owner.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"

enum { DELETE_TRIES = 4, PURGE_PERIODS = 5 /* of cn_options.idle_us */ };

/* ---- released uploads ---- */

/* A replica that is away still has the object, and the chain may yet be restarted from it (R62). */
static bool may_free_fragments(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_is_serving(chain) &&
           (chain->row.members_count >= chain->row.replicas || cn_chain_is_full(core, chain));
}

/* No checksum covers a PURGE record, and this deletes the only copy. So the owner is looked for. */
static void kill_released(struct cn_core *core, struct cn_chain *chain, struct id128 upload)
{
    struct kv_scan records =
        cn_attempts_scan(&core->kv, CN_CODING_CODED, (struct cn_chunk_name){chain->id, upload, 0});
    struct cn_attempt attempt;
    struct cn_coding_value value;
    struct cn_owner owner;
    unsigned search_work = 0;
    bool is_checked = false;
    while (cn_coder_may_work(core, chain) && cn_attempts_next(&records, &attempt)) {
        if (!cn_coding_record_decode(records.value, &value, NULL)) {
            records.err = ERR_CORRUPT;
            break;
        }
        if (!cn_coder_may_use(core, chain, records.key) ||
            cn_coder_is_running(chain, attempt.begun) ||
            (!is_checked &&
             (!cn_is_released(core, chain->id, upload) ||
              cn_upload_find_owner(core, chain, attempt.bucket, value.key,
                                   (struct cn_reference){upload, 0}, &owner, &search_work))))
            break;
        is_checked = true;
        cn_attempt_kill(core, chain, CN_CODING_CODED, &attempt);
    }
    core->coder->work += search_work; /* only now, so that one search serves many runs */
    enum err err = kv_scan_end(&records);
    if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
}

bool cn_cleanup_purges(struct cn_core *core, uint64_t until_us)
{
    struct cn_coder *coder = core->coder;
    struct list_node *held = &core->held_purges;
    while (!list_is_empty(held) && coder->work < CN_CODING_ROUND_WORK) {
        struct cn_purge *purge = CONTAINER_OF(list_first(held), struct cn_purge, node);
        struct cn_chain *chain = cn_chain_get(core, purge->chain);
        if (purge->due_us > core->now_us)
            break;
        purge->due_us = core->now_us + (PURGE_PERIODS * core->options.idle_us);
        list_remove(&purge->node);
        list_append(held, &purge->node);
        coder->work++;
        if (!may_free_fragments(core, chain))
            continue;
        if (!cn_purge_is_held(core, purge))
            cn_purge_resume(core, purge);
        else if (chain->coding.head != NULL)
            kill_released(core, chain, purge->upload);
        coder->work += CN_SEEK_WORK;
        if (cn_read_is_late(core, until_us))
            return true;
    }
    return false;
}

/* ---- what a restart from an incomplete replica has left ---- */

static bool has_no_chunks(const struct cn_core *core, const struct cn_chain *chain,
                          const struct cn_attempt *attempt)
{
    struct cn_chunk_name name = {chain->id, attempt->upload, attempt->first};
    struct wire_stub stub;
    while (name.index < attempt->end && cn_chunk_form_of(&core->kv, name, &stub) == CN_CHUNK_ABSENT)
        name.index++;
    return name.index == attempt->end;
}

/* It gets no DEAD record, because a set-aside copy may have the object (D124). The release is
 * looked up after the owner, because batches are stored meanwhile. */
bool cn_cleanup_lone_record(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_attempt_record *coded)
{
    const struct cn_attempt *attempt = &coded->attempt;
    struct cn_key key = cn_key_attempt(chain->id, CN_CODING_CODED, attempt);
    if (!cn_is_restarted_since(chain, attempt->begun) || !has_no_chunks(core, chain, attempt) ||
        cn_upload_may_have_owner(core, chain, attempt->bucket, coded->value.key, attempt->upload,
                                 NULL) ||
        cn_may_be_released(core, chain->id, attempt->upload))
        return false;
    if (chain->coding.head != NULL && !chain->proof.is_rotten && !cn_losses_are_open(chain) &&
        cn_coder_may_order(core, chain) && cn_coder_may_use(core, chain, cn_key_slice(&key))) {
        cn_attempt_trace(core, chain, attempt, "has no object");
        cn_attempt_order(core, chain, CN_CODING_CODED, attempt, NULL);
    }
    return true;
}

/* ---- deletions at the holders ---- */

static void end_deletion(struct cn_coder *coder, struct cn_deletion *deletion)
{
    *deletion = (struct cn_deletion){0};
    coder->deletions_count--;
}

/* ERR_BUSY: it goes on. ERR_OK: no holder has a fragment left. */
static enum err pursue(struct cn_core *core, struct cn_deletion *deletion)
{
    const struct wire_group *group = cn_group(core, deletion->attempt.group);
    if (group == NULL || group->epoch != deletion->group_epoch)
        return ERR_WRONG_EPOCH;
    if (deletion->request.awaited == 0)
        return deletion->is_partial ? ERR_UNREACHABLE : ERR_OK;
    enum err err = cn_holder_request_poll(core, group, &deletion->request, DELETE_TRIES, 0);
    for (uint32_t slot = 0; err == ERR_OK && slot < group->slots_count; slot++) {
        const struct wire_message message = {
            .type = WIRE_FRAGMENT_DELETE,
            .u.fragment_delete = {
                .request = deletion->request.number,
                .stripe = cn_attempt_stripe(&deletion->attempt, deletion->attempt.first),
                .slot = (uint8_t)slot,
                .epoch = group->epoch}};
        if ((deletion->request.awaited & 1U << slot) != 0)
            cn_send_any(core, group->slots[slot].node, &message);
    }
    return err == ERR_OK ? ERR_BUSY : err;
}

void cn_deletions_step(struct cn_core *core)
{
    struct cn_coder *coder = core->coder;
    for (unsigned i = 0; coder->deletions_count > 0 && i < CN_DELETIONS_MAX; i++) {
        struct cn_deletion *deletion = &coder->deletions[i];
        enum err err = deletion->head == NULL ? ERR_BUSY : pursue(core, deletion);
        if (err == ERR_BUSY)
            continue;
        if (err == ERR_OK && cn_coder_may_order(core, deletion->head->chain))
            cn_attempt_order(core, deletion->head->chain, CN_CODING_DEAD, &deletion->attempt, NULL);
        else
            cn_walk_fail(core, &deletion->head->cleanup);
        end_deletion(coder, deletion);
    }
}

void cn_deletion_confirmed(struct cn_core *core, const struct wire_fragment_done *done)
{
    for (unsigned i = 0; i < CN_DELETIONS_MAX && done->err == ERR_OK; i++) {
        struct cn_deletion *deletion = &core->coder->deletions[i];
        struct wire_stripe stripe = cn_attempt_stripe(&deletion->attempt, 0);
        if (deletion->request.number == done->request &&
            wire_stripe_same_attempt(&stripe, &done->stripe))
            deletion->request.awaited &= ~(1U << done->slot);
    }
}

void cn_deletions_cancel(struct cn_core *core, const struct cn_coding_head *head)
{
    struct cn_coder *coder = core->coder;
    for (unsigned i = 0; i < CN_DELETIONS_MAX; i++)
        if (coder->deletions[i].head == head)
            end_deletion(coder, &coder->deletions[i]);
}

/* While a holder is away, the others are told only once. */
static void begin_deletion(struct cn_core *core, struct cn_coding_head *head,
                           const struct cn_attempt *attempt, const struct wire_group *group,
                           bool is_new)
{
    struct cn_coder *coder = core->coder;
    struct cn_deletion deletion = {.head = head,
                                   .attempt = *attempt,
                                   .request.number = cn_request_new(core),
                                   .group_epoch = group->epoch};
    for (uint32_t slot = 0; slot < group->slots_count; slot++) {
        if (cn_holder_is_alive(core, group->slots[slot].node, &group->slots[slot].disk))
            deletion.request.awaited |= 1U << slot;
        else
            deletion.is_partial = true;
    }
    if (deletion.is_partial && !is_new) {
        cn_walk_fail(core, &head->cleanup);
        return;
    }
    struct cn_deletion *unused = NULL;
    for (unsigned i = 0; i < CN_DELETIONS_MAX; i++) {
        struct cn_deletion *other = &coder->deletions[i];
        if (other->head == head && origin_compare(other->attempt.begun, attempt->begun) == 0)
            return;
        if (other->head == NULL)
            unused = other;
    }
    INVARIANT(unused != NULL);
    *unused = deletion;
    coder->deletions_count++;
}

/* ---- records. A failover can leave an attempt with two of them. ---- */

/* In the newest accepted state: ERR_OK, ERR_NOT_FOUND, or an error of the store. */
static enum err find_record(struct cn_core *core, const struct cn_chain *chain,
                            enum cn_coding_kind kind, const struct cn_attempt *attempt)
{
    struct cn_key key = cn_key_attempt(chain->id, kind, attempt);
    struct cn_object_state record;
    enum err err = cn_object_state(core, chain, cn_coding_bucket(kind),
                                   cn_coding_key_name(cn_key_slice(&key)), UINT64_MAX, &record);
    bool exists = record.exists;
    cn_object_state_release(&record);
    return err == ERR_OK && !exists ? ERR_NOT_FOUND : err;
}

static enum err visit_begun(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_attempt *attempt)
{
    struct wire_stripe stripe = cn_attempt_stripe(attempt, attempt->first);
    enum err err = find_record(core, chain, CN_CODING_CODED, attempt);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        return err;
    /* The history that a restart lost may have completed it, for a set-aside copy (R100). */
    bool may_be_coded =
        err == ERR_OK ||
        (cn_is_restarted_since(chain, attempt->begun) && !PLANTED(R100_RESTART_IGNORED)) ||
        cn_stubs_name_attempt(&core->kv, chain->id, &stripe) == ERR_OK;
    if (may_be_coded && !PLANTED(R99_BEGUN_MEANS_FAILED))
        cn_attempt_order(core, chain, CN_CODING_BEGUN, attempt, NULL);
    else
        cn_attempt_kill(core, chain, CN_CODING_BEGUN, attempt);
    return ERR_OK;
}

static enum err visit_dead(struct cn_core *core, struct cn_coding_head *head,
                           const struct cn_attempt *attempt, struct slice record)
{
    struct cn_coding_value value;
    struct origin version;
    if (!cn_coding_record_decode(record, &value, &version))
        return ERR_CORRUPT;
    enum err err = find_record(core, head->chain, CN_CODING_CODED, attempt);
    if (err == ERR_OK)
        cn_attempt_order(core, head->chain, CN_CODING_CODED, attempt, NULL);
    else if (err != ERR_NOT_FOUND)
        return err;
    const struct wire_group *group = cn_group(core, attempt->group);
    if (cn_may_be_set_aside(core, head->chain, attempt->begun) ||
        !may_free_fragments(core, head->chain))
        cn_walk_fail(core, &head->cleanup);
    else if (group != NULL)
        begin_deletion(core, head, attempt, group, version.lsn > head->pushed_lsn);
    else if (cn_group_is_gone(core, attempt->group))
        cn_attempt_order(core, head->chain, CN_CODING_DEAD, attempt, NULL);
    return ERR_OK;
}

static bool may_go_on(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->coder->deletions_count < CN_DELETIONS_MAX && cn_coder_may_work(core, chain);
}

/* ERR_BUSY: the walk pauses. */
static enum err visit(struct cn_core *core, struct cn_coding_head *head,
                      const struct cn_attempt *attempt, const struct kv_scan *records)
{
    if (!may_go_on(core, head->chain))
        return ERR_BUSY;
    core->coder->work += CN_SEEK_WORK;
    cn_walk_pass(&head->cleanup, records->key);
    if (!cn_coder_may_use(core, head->chain, records->key) ||
        cn_coder_is_running(head->chain, attempt->begun))
        return ERR_OK;
    return cn_coding_key_bucket(records->key) == cn_coding_bucket(CN_CODING_DEAD)
               ? visit_dead(core, head, attempt, records->value)
               : visit_begun(core, head->chain, attempt);
}

void cn_cleanup_records(struct cn_core *core, struct cn_coding_head *head)
{
    struct cn_chain *chain = head->chain;
    struct cn_coding_walk *walk = &head->cleanup;
    if (!may_go_on(core, chain) ||
        !cn_walk_resume(core, chain, walk, CN_CODING_DEAD, head->ended_lsn))
        return;
    struct cn_key from = walk->cursor;
    struct cn_key to = cn_key_coding(chain->id, CN_CODING_BEGUN + 1);
    struct kv_scan records =
        kv_scan_begin(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    struct cn_attempt attempt;
    while (cn_attempts_next(&records, &attempt))
        records.err = visit(core, head, &attempt, &records);
    core->coder->work += CN_SEEK_WORK;
    enum err err = kv_scan_end(&records);
    if (err == ERR_OK) {
        walk->cursor.length = 0;
        head->pushed_lsn = walk->begun_lsn;
    } else if (err != ERR_BUSY) {
        cn_unreadable(core, chain, true, err);
    }
}
