/* What the nodes know of the masters' state beside the map, and how it corrects a backup (D56):
 * feature level, settings, revoked certificates, committed time, commit watermarks. Internal to
 * restore.c. */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_EVIDENCE_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_EVIDENCE_H

#include "config_master/core/state/summary.h"

/* Begins as zeros. */
struct cm_evidence {
    uint32_t level;         /* the highest feature level that a node has stored */
    uint32_t oldest_build;  /* the lowest level that a node's build knows; 0: no node was added */
    bool has_gap;           /* some node has no current summary, so the others' may be outdated */
    uint64_t summary_index; /* log index of the newest summary; 0: there is none */
    struct cm_summary summary;
    bool is_tls_only; /* as of trust.version */
    struct cm_trust trust;
};

/* Adds the stored map of one node: all its pages. `build`: the level that its software knows. */
void cm_evidence_add(struct cm_evidence *evidence, uint32_t node, uint32_t build,
                     const struct wire_message *pages, uint32_t count);

/* False only if the nodes show that no access key changed after the backup. */
bool cm_evidence_doubts_keys(const struct cm_evidence *evidence, const struct cm_state *backup);

/* R34: drops the chain's commit watermark unless `row`, the newest one, continues the history in
 * which it was taken. `backup` still has its own row and level. `is_rolled_back`: the backup is of
 * rolled-back masters (R153). */
void cm_evidence_check_mark(const struct plan_row *row, bool is_rolled_back,
                            struct cm_state *backup);

/* `state` has the nodes' chains and buckets already, and still the backup's index. `map`: the first
 * page of the newest map. `made_ms`: as for cm_restore_state(). */
void cm_evidence_apply(const struct cm_evidence *evidence, const struct wire_config *map,
                       uint64_t made_ms, struct cm_state *state);

#endif
