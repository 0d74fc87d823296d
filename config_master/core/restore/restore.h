/* Masters from a backup, when a majority of the old ones is lost (D37): what nodes tell -> who is
 * missing -> the state that new masters begin with.
 *
 * A rebuild is a restore whose backup is blank (R154).
 *
 * Pure, like the core beside it: heartbeats and stored maps come in, answers and one founding state
 * go out. It leads nothing and grants no lease.
 *
 * Three phases.
 *   gathering  Every node that the newest known map or row names has to turn to us, for a while
 *              without a pause, and tells the map on its disk. A node that is connected and says
 *              nothing obeys others: there are masters that work, and nothing is restored.
 *   claiming   They remember a founding number above every index of the old masters, and from then
 *              on take nothing from those (R47). Then they tell their maps once more: nothing that
 *              the old masters did can come after.
 *   ready      cm_restore_state() */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_H

#include "config_master/core/state/cm_state.h"

struct cm_restore;
struct text;

enum cm_restore_phase {
    CM_RESTORE_GATHERING,
    CM_RESTORE_CLAIMING,
    CM_RESTORE_READY,
    CM_RESTORE_REFUSED, /* for good: the text says why */
};

/* `state`: the bytes of a backup; `without`: nodes that are given up. ERR_CORRUPT, ERR_UNSUPPORTED,
 * ERR_WRONG_CLUSTER as cm_state_restore(). */
enum err cm_restore_new(const struct uuid *cluster, struct slice state, const uint32_t *without,
                        uint32_t without_count, uint64_t seed, struct cm_restore **ret_restore);
/* The same without a backup. `former`: the state in a master's own directory, in the form of a
 * backup's, or empty. Only its access keys, quotas and bucket configuration are used. */
enum err cm_rebuild_new(const struct uuid *cluster, struct slice former, const uint32_t *without,
                        uint32_t without_count, uint64_t seed, struct cm_restore **ret_restore);
void cm_restore_free(struct cm_restore *restore);

/* Connections of nodes, by node: the newest one counts. One that carries a death notice is a
 * supervisor's, which sends no heartbeats: the caller treats it as closed from then on. */
void cm_restore_connected(struct cm_restore *restore, uint32_t node, uint64_t now_us);
void cm_restore_disconnected(struct cm_restore *restore, uint32_t node);
/* A heartbeat, and the answer to it. */
void cm_restore_beat(struct cm_restore *restore, const struct wire_heartbeat *beat, uint64_t now_us,
                     struct wire_beat_reply *ret_reply);
/* A page (CONFIG) of the map on a node's disk. */
void cm_restore_page(struct cm_restore *restore, uint32_t node, const struct wire_message *page);

/* Now and then. The text says what it waits for, or why it gave up. */
enum cm_restore_phase cm_restore_step(struct cm_restore *restore, uint64_t now_us,
                                      struct text *ret_text);

/* READY: the state as snapshot bytes, a new reference, and its index. Once.
 * made_ms, not 0: when the backup was made. The committed time goes on from there if object lock
 * came later (R55); from the clock of one new master it could free everything at once. For a
 * rebuild it is the present time. */
struct buf *cm_restore_state(struct cm_restore *restore, uint64_t made_ms, uint64_t *ret_index);
/* The same as a state, after that: for what people are to be told. */
const struct cm_state *cm_restore_result(const struct cm_restore *restore);
/* True if nodes or masters were of an older release, so that settings and revoked certificates
 * could not all be checked against the nodes. */
bool cm_restore_is_unchecked(const struct cm_restore *restore);

/* The Raft term in which masters with this founding number begin: above every term of earlier
 * masters. Nodes tell leaders apart by their term (R51). */
uint64_t cm_restore_term(uint64_t founding);

#endif
