/* Whether a node's map comes from these masters, and their record that one did not (R152, R153). */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_ROLLBACK_H
#define CATENA_CONFIG_MASTER_CORE_STATE_ROLLBACK_H

#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/summary.h"

/* The record is a setting, which needs no feature level and reaches the nodes with the summary. Its
 * value names the cluster generation, so a restore ends it. */
#define CM_ROLLBACK_SETTING "rolled-back"

enum cm_map_origin {
    CM_MAP_PASSES,  /* it is in the history, or too old to tell */
    CM_MAP_AHEAD,   /* of this generation, and newer than the state */
    CM_MAP_FORKED,  /* another leader term has its version in the history */
    CM_MAP_FOREIGN, /* of a later generation */
};

/* A `term_id` of 0 is a map without one. */
enum cm_map_origin cm_map_origin(const struct cm_state *state, uint64_t version, uint64_t term_id);
/* The value of the setting when that node has shown the rollback. */
uint64_t cm_rollback_value(const struct cm_state *state, uint32_t node);
/* The node that has shown that these masters were rolled back; 0 if none has. */
uint32_t cm_rollback_witness(const struct cm_state *state);
/* The same for the masters from which a node has this summary and a map of that version. */
uint32_t cm_summary_witness(const struct cm_summary *summary, uint64_t version);

#endif
