#include "chainnode/core/objects/session_table.h"

#include "base/bytes.h"
#include "base/generic/u64.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/state.h"

static struct cn_session *session_new(struct cn_chain *chain, uint64_t id)
{
    struct cn_session *session = mem_calloc(1, sizeof *session);
    session->id = id;
    (void)map_put(&chain->sessions, id, session);
    return session;
}

/* A session that is not in the table was not touched by any batch under way, so its row says all.
 * NULL: the disk failed. */
static struct cn_session *cn_session_get(struct cn_core *core, struct cn_chain *chain, uint64_t id)
{
    struct cn_session *session = map_get(&chain->sessions, id);
    if (session != NULL)
        return session;
    struct cn_session_state state = {0};
    if (!chain->are_sessions_accepted) {
        struct cn_key key = cn_key_session(chain->id, id);
        struct buf *value = NULL;
        enum err err = kv_get(&core->kv, CN_FAMILY_SESSIONS, cn_key_slice(&key), &value);
        if (err == ERR_OK && value != NULL && !cn_session_row_decode(buf_slice(value), &state))
            err = ERR_CORRUPT;
        buf_unref(value);
        if (!cn_check_read(core, err))
            return NULL;
    }
    session = session_new(chain, id);
    session->applied = state;
    return session;
}

/* Only a leader that grants leases surely knows every id that was issued (R31). */
void cn_sessions_heard(struct cn_core *core, const struct wire_beat_reply *reply)
{
    if (!reply->lease || reply->beat <= core->next_session_beat)
        return;
    core->next_session = reply->next_session;
    core->next_session_beat = reply->beat;
}

static enum err load_rows(struct cn_core *core, struct cn_chain *chain)
{
    struct kv_scan rows = cn_scan_chain(&core->kv, CN_FAMILY_SESSIONS, chain->id);
    while (kv_scan_next(&rows)) {
        struct cn_session_state state;
        if (rows.key.length != 12 || !cn_session_row_decode(rows.value, &state)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        uint64_t id = bytes_get_u64(rows.key.data + 4);
        if (map_get(&chain->sessions, id) == NULL)
            session_new(chain, id)->applied = state;
        if (id == UINT64_MAX)
            break;
        struct cn_key next = cn_key_session(chain->id, id + 1); /* over its outcomes */
        kv_scan_seek(&rows, cn_key_slice(&next));
    }
    return kv_scan_end(&rows);
}

enum err cn_sessions_accept(struct cn_core *core, struct cn_chain *chain)
{
    enum err err = load_rows(core, chain);
    if (err != ERR_OK)
        return err;
    chain->are_sessions_accepted = true;
    chain->session_floor_accepted = chain->session_floor;
    chain->floor_check_beat = 0;
    chain->sessions_accepted = 0;
    size_t cursor = 0;
    struct cn_session *session;
    while ((session = map_next(&chain->sessions, &cursor, NULL)) != NULL) {
        session->accepted = session->applied;
        chain->sessions_accepted += session->accepted.exists ? 1u : 0u;
    }
    for (uint64_t lsn = chain->trimmed.lsn + 1; lsn <= chain->applied.lsn; lsn++)
        cn_session_accepted(core, chain, &cn_entry_at(chain, lsn)->update);
    return ERR_OK;
}

static void raise(struct cn_session_state *state, const struct cn_update *update)
{
    state->exists = true;
    if (update->session_owner != 0)
        state->owner = update->session_owner;
    state->floor = u64_max(state->floor, update->seq_floor);
    state->max_seq = u64_max(state->max_seq, update->seq);
    state->last_lsn = u64_max(state->last_lsn, update->origin.lsn);
}

static void accept_expiry(struct cn_core *core, struct cn_chain *chain, uint64_t id)
{
    struct cn_session *session = id == 0 ? NULL : cn_session_get(core, chain, id);
    if (session == NULL)
        return;
    if (session->accepted.exists)
        chain->sessions_accepted--;
    session->accepted = (struct cn_session_state){0};
    chain->session_floor_accepted = u64_max(chain->session_floor_accepted, id);
    chain->floor_check_beat = 0; /* this session may be newer than that heartbeat */
}

/* An entry that a head accepted or inherited: what later updates of the session are checked
 * against. */
void cn_session_accepted(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_EXPIRE_SESSION)
        accept_expiry(core, chain, update->expire.session);
    if (update->session == 0)
        return;
    struct cn_session *session = cn_session_get(core, chain, update->session);
    if (session == NULL)
        return;
    if (!session->accepted.exists)
        chain->sessions_accepted++;
    raise(&session->accepted, update);
}

static void delete_outcomes(struct cn_chain *chain, uint64_t id, uint64_t from, uint64_t to,
                            struct kv_batch *batch)
{
    if (to > from && to - from > 2 * BOUND_SESSION_WINDOW) {
        struct cn_key first = cn_key_outcome(chain->id, id, from);
        struct cn_key end = cn_key_outcome(chain->id, id, to);
        kv_batch_delete_range(batch, CN_FAMILY_SESSIONS, cn_key_slice(&first), cn_key_slice(&end));
        return;
    }
    for (uint64_t seq = from; seq < to; seq++) {
        struct cn_key key = cn_key_outcome(chain->id, id, seq);
        kv_batch_delete(batch, CN_FAMILY_SESSIONS, cn_key_slice(&key));
    }
}

void cn_session_expire(struct cn_core *core, struct cn_chain *chain, uint64_t id,
                       struct kv_batch *batch)
{
    struct cn_session *session = id == 0 ? NULL : cn_session_get(core, chain, id);
    if (session == NULL)
        return;
    struct cn_key from = cn_key_session(chain->id, session->id);
    /* The end of the range must not wrap around. */
    struct cn_key to = session->id == UINT64_MAX
                           ? cn_key_outcome(chain->id, session->id, UINT64_MAX)
                           : cn_key_session(chain->id, session->id + 1);
    kv_batch_delete_range(batch, CN_FAMILY_SESSIONS, cn_key_slice(&from), cn_key_slice(&to));
    session->applied = (struct cn_session_state){0};
    chain->session_floor = u64_max(chain->session_floor, session->id);
}

/* The outcome goes in the batch of the object itself (R11, cases 25 to 26). Applying an entry that
 * the row already contains (a joiner copied a newer row) changes nothing. The row's LSN cannot tell
 * that, because it may be of a history that a restart gave up (R159). */
void cn_session_apply(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    if (update->session == 0 || (PLANTED(R10_REFUSAL_FORGOTTEN) && update->kind == WIRE_ENTRY_NOTE))
        return;
    struct cn_session *session = cn_session_get(core, chain, update->session);
    if (session == NULL)
        return;
    struct cn_session_state *state = &session->applied;
    if (state->exists && update->seq_floor > state->floor) {
        uint64_t end = update->seq_floor <= state->max_seq ? update->seq_floor : state->max_seq + 1;
        delete_outcomes(chain, session->id, state->floor, end, batch);
    }
    /* A resync may bring the outcome of any entry that a joiner gets, even beyond copied_lsn. */
    bool is_new = state->exists && update->seq > state->max_seq && cn_is_serving(chain) &&
                  update->origin.lsn > u64_max(chain->inherited, chain->content.copied_lsn);
    raise(state, update);
    cn_session_row_put(batch, chain->id, session->id, state);
    if (update->seq >= state->floor)
        cn_outcome_row_put(batch, entry, is_new);
}
