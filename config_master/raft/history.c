/* A follower keeps its log from a leader with another history (R153).
 *
 * Raft assumes that no server forgets what it has stored. A quorum that starts from older copies of
 * its disks does, and elects a leader that lacks committed entries. This file notices that from the
 * contents of a message alone: each test shows a violation of Leader Completeness or Log Matching
 * (Figure 3), so no delay, repetition or crash can make it fail in a sound group. */
#include "config_master/raft/internal.h"

uint64_t raft_known_commit(const struct raft *raft)
{
    return raft->commit > raft->written_commit ? raft->commit : raft->written_commit;
}

uint64_t raft_kept_index(const struct raft *raft)
{
    if (!raft->refuses_leader)
        return 0;
    /* The first entry is committed from the start. */
    return raft_known_commit(raft) > 0 ? raft_known_commit(raft) : 1;
}

/* Whether a log with this entry cannot hold all that is committed here. Terms never fall. */
static bool contradicts_commit(const struct raft *raft, uint64_t index, uint64_t term)
{
    const struct raft_log *log = &raft->log;
    uint64_t commit = raft_known_commit(raft);
    if (index > commit)
        return term < raft_log_term(log, commit);
    return index < log->base_index ? term > log->base_term : term != raft_log_term(log, index);
}

static bool has_entry(const struct raft *raft, uint64_t index, uint64_t term)
{
    return raft_log_has(&raft->log, index) && raft_log_term(&raft->log, index) == term;
}

static bool entry_differs(const struct raft *raft, uint64_t index,
                          const struct wire_raft_entry *theirs)
{
    if (index <= raft->log.base_index || !has_entry(raft, index, theirs->term))
        return contradicts_commit(raft, index, theirs->term);
    const struct raft_entry *ours = raft_log_at(&raft->log, index);
    return ours->kind != theirs->kind || !slice_equal(buf_slice(ours->data), theirs->data);
}

static bool append_differs(const struct raft *raft, const struct wire_raft_append *append)
{
    const struct raft_history *history = &raft->options.history;
    if (contradicts_commit(raft, append->previous_index, append->previous_term))
        return true;
    for (uint32_t i = 0; i < append->entries_count; i++)
        if (entry_differs(raft, append->previous_index + 1 + i, &append->entries[i]))
            return true;
    /* Any other command may be one that was never committed, and that the leader replaces. */
    bool must_match = append->command_index <= raft_known_commit(raft) ||
                      (append->command_index <= append->previous_index &&
                       has_entry(raft, append->previous_index, append->previous_term));
    return must_match && history->append_differs != NULL &&
           history->append_differs(history->context, append);
}

/* The answer names no round, so it counts for no quorum: a leader that a quorum refuses steps down,
 * and lets those elect one of their own. */
static bool refuses(struct raft *raft, bool differs)
{
    if (differs)
        RAFT_TRACE(raft, "term %llu: leader %u has another history", (unsigned long long)raft->term,
                   raft->leader);
    raft->refuses_leader = raft->refuses_leader || differs;
    if (!raft->refuses_leader)
        return false;
    raft_incoming_release(raft);
    struct wire_message reply = {.type = WIRE_RAFT_APPENDED};
    reply.u.raft_appended = (struct wire_raft_appended){
        .term = raft->term, .sender = raft->options.id, .kept_index = raft_kept_index(raft)};
    raft_send_when_stored(raft, raft->hard_token, raft->leader, &reply);
    return true;
}

bool raft_refuses_append(struct raft *raft, const struct wire_raft_append *append)
{
    return refuses(raft, !raft->refuses_leader && append_differs(raft, append));
}

bool raft_refuses_snapshot(struct raft *raft, const struct wire_raft_snapshot *chunk,
                           struct buf *snapshot)
{
    const struct raft_history *history = &raft->options.history;
    uint64_t commit = raft_known_commit(raft);
    uint64_t shared = chunk->last_index < commit ? chunk->last_index : commit;
    return refuses(raft, contradicts_commit(raft, chunk->last_index, chunk->last_term) ||
                             (snapshot != NULL && history->snapshot_differs != NULL &&
                              history->snapshot_differs(history->context, snapshot, shared)));
}
