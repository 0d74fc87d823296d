#include "chainnode/core/state/state.h"

#include "base/generic/owning_map.h"

struct cn_chain *cn_chain_get(const struct cn_core *core, uint32_t id)
{
    return map_get(&core->chains, id);
}

struct cn_chain *cn_chain_make(struct cn_core *core, uint32_t id)
{
    struct cn_chain *chain = cn_chain_get(core, id);
    if (chain != NULL)
        return chain;
    chain = mem_calloc(1, core->chain_bytes);
    chain->id = id;
    list_init(&chain->parked);
    list_init(&chain->txns.node);
    list_init(&chain->txns.all);
    list_init(&chain->active);
    list_init(&chain->dirty);
    (void)map_put(&core->chains, id, chain);
    return chain;
}

void cn_chain_touch(struct cn_core *core, struct cn_chain *chain)
{
    if (list_is_empty(&chain->dirty))
        list_append(&core->dirty, &chain->dirty);
}

void cn_chain_changed(struct cn_chain *chain)
{
    chain->report_version++;
}

void cn_note_unqueued(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->coding.has_unqueued)
        return;
    chain->coding.has_unqueued = true;
    if (!cn_is_serving(chain))
        return;
    chain->is_state_dirty = true;
    cn_chain_touch(core, chain);
}

bool cn_is_serving(const struct cn_chain *chain)
{
    return chain->role != CN_ROLE_NONE && chain->role != CN_ROLE_JOINER;
}

bool cn_is_head(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_HEAD || chain->role == CN_ROLE_SINGLE;
}

bool cn_is_tail(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_TAIL || chain->role == CN_ROLE_SINGLE;
}

uint64_t cn_restart_epoch(const struct cn_chain *chain)
{
    const struct cn_row *row = &chain->row;
    return row->restarts_count == 0 ? 0 : row->restarts[row->restarts_count - 1].epoch;
}

bool cn_is_restarted_since(const struct cn_chain *chain, struct origin position)
{
    return cn_restart_epoch(chain) > position.epoch;
}

const char *cn_role_name(enum cn_role role)
{
    switch (role) {
    case CN_ROLE_NONE:
        return "nothing";
    case CN_ROLE_HEAD:
        return "head";
    case CN_ROLE_MIDDLE:
        return "middle";
    case CN_ROLE_TAIL:
        return "tail";
    case CN_ROLE_SINGLE:
        return "single";
    case CN_ROLE_JOINER:
        return "joiner";
    }
    IMPOSSIBLE("every role is listed above");
}

/* R7. What is known committed is stable whatever the marks of this epoch have said so far. */
uint64_t cn_stable(const struct cn_chain *chain)
{
    uint64_t stable = chain->durable;
    if (!cn_is_head(chain) && chain->predecessor_stable < stable && !PLANTED(R7_OWN_DISK_ENOUGH))
        stable = chain->predecessor_stable;
    return stable > chain->committed ? stable : chain->committed;
}

bool cn_is_quiet(const struct cn_chain *chain)
{
    if (chain->role == CN_ROLE_JOINER || chain->row.joiner.node != 0 ||
        chain->committed != chain->applied.lsn)
        return false;
    bool has_successor = chain->role == CN_ROLE_HEAD || chain->role == CN_ROLE_MIDDLE;
    return !has_successor ||
           (chain->successor.is_known && chain->successor.acked.lsn == chain->applied.lsn);
}

void cn_sessions_clear(struct cn_chain *chain)
{
    map_free_values(&chain->sessions);
    chain->sessions_accepted = 0;
    chain->are_sessions_accepted = false;
}

/* A session that expired is dropped from memory when nothing can ask for it any more. */
void cn_session_settled(struct cn_chain *chain, const struct cn_entry *entry)
{
    if (entry->update.kind != WIRE_ENTRY_EXPIRE_SESSION)
        return;
    struct cn_session *session = map_get(&chain->sessions, entry->update.expire.session);
    if (session == NULL || session->applied.exists ||
        (chain->are_sessions_accepted && session->accepted.exists))
        return;
    mem_free(map_remove(&chain->sessions, entry->update.expire.session));
}

bool cn_source_is_waiting(const struct cn_chain *chain)
{
    return (chain->source.is_full || chain->source.only_deletes) && !chain->source.is_handover;
}

bool cn_source_retains(const struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    return source->is_begun && !source->only_deletes &&
           (!source->is_catch_up || source->is_all_sent);
}

bool cn_target_takes_entries(const struct cn_chain *chain)
{
    const struct cn_target *target = &chain->target;
    return target->state == CN_TARGET_DONE ||
           (target->state == CN_TARGET_COPYING && !target->is_catching_up);
}

/* Verifications run one at a time, so a chain also waits for those of other chains. */
struct wire_job cn_chain_job(const struct cn_core *core, const struct cn_chain *chain,
                             enum wire_job_kind kind, uint64_t position)
{
    return (struct wire_job){
        .kind = (uint8_t)kind,
        .chain = chain->id,
        .epoch = chain->epoch,
        .position = position,
        .is_verifying =
            core->is_proof_running && (chain->proof.is_wanted || chain->proof.is_running),
    };
}
