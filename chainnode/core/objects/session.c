#include "chainnode/core/objects/session.h"

#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/update/update_wire.h"

static enum err state_of_buckets(const struct cn_core *core, const struct cn_admission *admission)
{
    const struct wire_message *message = admission->message;
    uint32_t parts = message != NULL && message->type == WIRE_TXN ? message->u.txn.parts_count : 0;
    enum err err = cn_bucket_state(core, admission->update.bucket, admission->map_version);
    for (uint32_t i = 0; i < parts && err == ERR_OK; i++)
        err = cn_bucket_state(core, message->u.txn.parts[i].bucket, admission->map_version);
    return err;
}

bool cn_may_answer(struct cn_core *core, const struct cn_chain *chain,
                   const struct cn_admission *admission, uint32_t outcome, struct origin first)
{
    if (outcome != ERR_OK || !cn_is_restarted_since(chain, first))
        return true;
    enum err err =
        core->map_version < chain->row.version ? ERR_NOT_READY : state_of_buckets(core, admission);
    if (err == ERR_NOT_READY)
        core->is_beat_wanted = true;
    if (err != ERR_OK)
        cn_refuse(core, admission->conn, admission->request, err, NULL, NULL);
    return err == ERR_OK;
}

static void answer_from_row(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_admission *admission, const struct cn_outcome_row *row)
{
    TRACE(&core->options.trace, "chain %u: duplicate (%llu, %llu) answered from its row: %s",
          chain->id, (unsigned long long)admission->update.session,
          (unsigned long long)admission->update.seq, err_name((enum err)row->outcome));
    cn_acknowledge(core, chain, admission->conn, admission->request, admission->update.kind, row);
}

/* The first copy is in memory: undecided ones answer when they commit, with their own outcome. */
void cn_answer_with(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_admission *admission, struct cn_entry *entry)
{
    if (!cn_may_answer(core, chain, admission, entry->update.outcome, entry->update.origin))
        return;
    if (entry->update.origin.lsn > chain->committed) {
        TRACE(&core->options.trace, "chain %u: duplicate (%llu, %llu) waits for %llu.%llu",
              chain->id, (unsigned long long)admission->update.session,
              (unsigned long long)admission->update.seq,
              (unsigned long long)entry->update.origin.epoch,
              (unsigned long long)entry->update.origin.lsn);
        cn_entry_add_waiter(entry, admission->conn, admission->request);
        return;
    }
    struct cn_outcome_row row = {.outcome = entry->update.outcome,
                                 .current = cn_update_current(&entry->update)};
    if (row.outcome == ERR_OK)
        row.version = entry->update.origin;
    answer_from_row(core, chain, admission, &row);
}

static enum err read_outcome(struct cn_core *core, const struct cn_chain *chain, uint64_t session,
                             uint64_t seq, struct cn_outcome_row *ret_row, bool *ret_found)
{
    struct cn_key key = cn_key_outcome(chain->id, session, seq);
    struct buf *value;
    enum err err = kv_get(&core->kv, CN_FAMILY_SESSIONS, cn_key_slice(&key), &value);
    if (err != ERR_OK)
        return err;
    *ret_found = value != NULL && !PLANTED(R11_IN_MEMORY_ONLY);
    if (value != NULL && !cn_outcome_row_decode(buf_slice(value), ret_row))
        err = ERR_CORRUPT;
    buf_unref(value);
    return err;
}

/* The floor covers ids that the masters have not issued, as far as this node knows. Either it lags,
 * or a made-up id has raised the floor. The reply to a heartbeat sent from now on decides: every
 * real session that has expired was issued before it, so the floor may drop to the last issued id.
 * The stored floor stays, and each new head repeats this. False: the reply has not come yet. */
static bool check_floor(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->floor_check_beat == 0)
        chain->floor_check_beat = core->beat + 1;
    if (core->next_session_beat < chain->floor_check_beat)
        return false;
    TRACE(&core->options.trace, "chain %u: session floor %llu was never issued, using %llu",
          chain->id, (unsigned long long)chain->session_floor_accepted,
          (unsigned long long)core->next_session - 1);
    chain->session_floor_accepted = core->next_session - 1;
    chain->floor_check_beat = 0;
    return true;
}

/* Whether the floor can tell if an unknown session is new. If not, a heartbeat is sent. */
static bool is_confirmed(struct cn_core *core, struct cn_chain *chain, uint64_t id)
{
    uint64_t next = core->next_session;
    /* A client that has just opened its session should not wait for the next heartbeat. */
    bool is_unissued = next != 0 && id >= next && id - next >= BOUND_SESSIONS_AHEAD;
    bool is_floor_suspect =
        next != 0 && id <= chain->session_floor_accepted && chain->session_floor_accepted >= next;
    if (is_unissued || (is_floor_suspect && !check_floor(core, chain))) {
        core->is_beat_wanted = true;
        return false;
    }
    return true;
}

/* May a session that the chain does not know begin? False: the update was refused. */
static bool may_begin(struct cn_core *core, struct cn_chain *chain,
                      const struct cn_admission *admission)
{
    uint64_t id = admission->update.session;
    if (!is_confirmed(core, chain, id)) {
        cn_refuse(core, admission->conn, admission->request, ERR_NOT_READY, NULL,
                  "the masters have not confirmed this session id to the node yet");
        return false;
    }
    if (id <= chain->session_floor_accepted && !PLANTED(R11_NO_SESSION_FLOOR)) {
        cn_refuse(core, admission->conn, admission->request, ERR_SESSION_EXPIRED, NULL, NULL);
        return false;
    }
    return true;
}

/* R63. For anybody but its owner a session has expired: that makes clients of every release open
 * another one, and shows them none of its outcomes. False: the update was refused. */
static bool may_use(struct cn_core *core, uint64_t owner, struct cn_admission *admission)
{
    if (owner == 0 && core->features >= FEATURES_SESSION_OWNERS)
        admission->update.session_owner = admission->session_owner;
    if (owner == 0 || owner == admission->session_owner || PLANTED(R63_OWNER_IGNORED))
        return true;
    cn_refuse(core, admission->conn, admission->request, ERR_SESSION_EXPIRED, NULL,
              "the session belongs to another client; open a new one");
    return false;
}

bool cn_session_is_new(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    uint64_t conn = admission->conn;
    const struct cn_session *session = map_get(&chain->sessions, update->session);
    bool is_known = session != NULL && session->accepted.exists;
    if ((!is_known && !may_begin(core, chain, admission)) ||
        !may_use(core, is_known ? session->accepted.owner : 0, admission))
        return false;
    uint64_t floor = is_known ? session->accepted.floor : 0;
    if (update->seq < floor) {
        cn_refuse(core, conn, admission->request, ERR_OUTCOME_UNKNOWN, NULL,
                  "the session has reported this write as answered");
        return false;
    }
    if (is_known && update->seq <= session->accepted.max_seq) {
        struct cn_entry *first = cn_index_session(core, chain, update->session, update->seq);
        if (first != NULL) {
            cn_answer_with(core, chain, admission, first);
            return false;
        }
        struct cn_outcome_row row;
        bool is_found = false;
        enum err err = read_outcome(core, chain, update->session, update->seq, &row, &is_found);
        if (!cn_check_read(core, err))
            return false;
        if (is_found) {
            if (cn_may_answer(core, chain, admission, row.outcome, row.version))
                answer_from_row(core, chain, admission, &row);
            return false;
        }
    }
    if (update->seq_floor > floor)
        floor = update->seq_floor;
    if (update->seq - floor >= BOUND_SESSION_WINDOW) {
        cn_refuse(core, conn, admission->request, ERR_BUSY, NULL,
                  "the session has too many unanswered writes");
        return false;
    }
    return true;
}

static bool is_used(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_session *session, uint64_t seq)
{
    if (seq < session->accepted.floor || cn_index_session(core, chain, session->id, seq) != NULL)
        return true;
    struct cn_outcome_row row;
    bool is_found = false;
    (void)cn_check_read(core, read_outcome(core, chain, session->id, seq, &row, &is_found));
    return is_found;
}

bool cn_session_spend(struct cn_core *core, struct cn_chain *chain, uint64_t id, uint64_t seq,
                      uint64_t owner, struct cn_update *note)
{
    const struct cn_session *session = map_get(&chain->sessions, id);
    bool is_known = session != NULL && session->accepted.exists;
    if (!is_known && !is_confirmed(core, chain, id))
        return false;
    uint64_t bound_to = is_known ? session->accepted.owner : 0;
    bool is_foreign = bound_to != 0 && bound_to != owner && !PLANTED(R80_FOREIGN_NUMBER_SPENT);
    bool is_usable = is_known ? !is_foreign && !is_used(core, chain, session, seq)
                              : id > chain->session_floor_accepted;
    if (is_usable) {
        note->session = id;
        note->seq = seq;
        note->session_owner = bound_to == 0 ? owner : 0;
    }
    return !core->is_dead;
}
