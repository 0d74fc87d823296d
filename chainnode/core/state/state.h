/* What a chain is at this node: plain questions to its state, and small changes of it. */
#ifndef CATENA_CHAINNODE_CORE_STATE_H
#define CATENA_CHAINNODE_CORE_STATE_H

#include "chainnode/core/types/cn_internal.h"

struct cn_chain *cn_chain_get(const struct cn_core *core, uint32_t id);
struct cn_chain *cn_chain_make(struct cn_core *core, uint32_t id);
void cn_chain_touch(struct cn_core *core, struct cn_chain *chain);
void cn_chain_changed(struct cn_chain *chain); /* its report */
/* Objects may be missing from the coding queue, so their buckets need another scan (R97). */
void cn_note_unqueued(struct cn_core *core, struct cn_chain *chain);
bool cn_is_serving(const struct cn_chain *chain);
bool cn_is_head(const struct cn_chain *chain);
bool cn_is_tail(const struct cn_chain *chain);
/* The epoch of the chain's newest restart by an operator (R62); 0: there was none. */
uint64_t cn_restart_epoch(const struct cn_chain *chain);
/* Whether the chain was restarted after the epoch of this position. */
bool cn_is_restarted_since(const struct cn_chain *chain, struct origin position);
const char *cn_role_name(enum cn_role role);
uint64_t cn_stable(const struct cn_chain *chain);
/* Nothing is under way and the neighbours know it. */
bool cn_is_quiet(const struct cn_chain *chain);
void cn_sessions_clear(struct cn_chain *chain);
void cn_session_settled(struct cn_chain *chain, const struct cn_entry *entry);
/* The joiner has no space and may be left waiting: nothing depends on it yet. */
bool cn_source_is_waiting(const struct cn_chain *chain);
/* The progress of a job on this chain, as a heartbeat reports it. */
struct wire_job cn_chain_job(const struct cn_core *core, const struct cn_chain *chain,
                             enum wire_job_kind kind, uint64_t position);
/* Whether the tail keeps entries in memory for its joiner. A catch-up needs none before its end. */
bool cn_source_retains(const struct cn_chain *chain);
/* Whether the joiner accepts forwarded entries. */
bool cn_target_takes_entries(const struct cn_chain *chain);

#endif
