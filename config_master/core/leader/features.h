/* When the cluster's feature level rises (base/features.h, D22): by itself, after every master and
 * every registered node has shown that it knows the next one.
 *
 * Until then each process can go back to the release before, so an upgrade gets time: the leader
 * waits for features_settle_us from the moment when the last one had shown it. A cluster that has
 * just been founded has nothing to go back to. What was shown is leader-local: a new leader asks
 * again, and its wait begins again. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_FEATURES_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_FEATURES_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* The highest level that every master and node knows. `waits` (may be NULL) gets the names of
 * those that are behind this release. */
uint32_t cm_features_level_of_all(const struct cm_core *core, struct text *waits);
void cm_features_reset(struct cm_core *core);
/* Proposes the level that every server supports, without the wait: for a new cluster. */
void cm_features_enable_now(struct cm_core *core);
void cm_features_tick(struct cm_core *core);
void cm_features_proposed(struct cm_core *core, uint64_t id);
/* What the next level waits for; nothing when there is none. */
void cm_features_print(const struct cm_core *core, struct text *text);

#endif
