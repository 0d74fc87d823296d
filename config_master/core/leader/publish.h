/* Maps: pushed to nodes when something changed, given to watchers when they ask or it changes.
 *
 * A delta from the version that the receiver is known to have, or, when too much has changed, the
 * complete map page by page: a stream keeps its place between steps, so that a big map for many
 * receivers costs bounded memory. Rows that change while pages are under way carry their own
 * newer version and come again in the next delta. Only active rows are ever published (R28). */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_PUBLISH_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_PUBLISH_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/state/cm_state.h"

/* The most that one page of a map holds, and the most pages that one step sends. */
enum { CM_PAGE_ROWS = 512, CM_PAGE_NODES = 256, CM_PAGE_BUCKETS = 512, CM_PAGES_PER_STEP = 32 };

void cm_publish_changed(struct cm_core *core);
/* Chains came, or the state is another one: maps that are half sent begin again. */
void cm_publish_again(struct cm_core *core);
/* Adds the summary of the state (summary.h) to a BEAT_REPLY. */
void cm_summary_tell(const struct cm_state *state, struct wire_message *message);
/* To a node that has the map. */
void cm_send_masters(struct cm_core *core, const struct cm_conn *conn);
/* The list of the masters has changed, and the map may not for long: everybody is told now, or who
 * is there when the last master moves knows none. */
void cm_publish_masters(struct cm_core *core);
/* Tells those whom a decided row takes out; only_node 0: all of them. */
void cm_send_decided(struct cm_core *core, const struct cm_chain *chain, uint32_t only_node);
void cm_publish_run(struct cm_core *core);
void cm_watch_start(struct cm_core *core, struct cm_conn *conn, const struct wire_watch *watch);
void cm_watch_forget(struct cm_core *core, uint64_t conn);
uint64_t cm_publish_deadline_us(const struct cm_core *core);

#endif
