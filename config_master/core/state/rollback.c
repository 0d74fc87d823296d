#include "config_master/core/state/rollback.h"

#include <string.h>

#include "base/planted.h"
#include "wire/generation.h"

enum { NODE_BITS = 32 };

static uint64_t generation_of(uint64_t index)
{
    return index / WIRE_GENERATION_STEP;
}

enum cm_map_origin cm_map_origin(const struct cm_state *state, uint64_t version, uint64_t term_id)
{
    if (version < state->founding)
        return CM_MAP_PASSES;
    if (generation_of(version) > generation_of(state->version))
        return CM_MAP_FOREIGN;
    if (version > state->version)
        return CM_MAP_AHEAD;
    if (term_id == 0 || version <= state->terms.floor || PLANTED(R152_INDEX_ONLY))
        return CM_MAP_PASSES;
    return cm_terms_id_at(&state->terms, version) == term_id ? CM_MAP_PASSES : CM_MAP_FORKED;
}

uint64_t cm_rollback_value(const struct cm_state *state, uint32_t node)
{
    return generation_of(state->version) << NODE_BITS | node;
}

static uint32_t witness_in(uint64_t value, uint64_t version)
{
    return value >> NODE_BITS == generation_of(version) ? (uint32_t)value : 0;
}

uint32_t cm_rollback_witness(const struct cm_state *state)
{
    return witness_in(cm_state_setting(state, CM_ROLLBACK_SETTING, 0), state->version);
}

uint32_t cm_summary_witness(const struct cm_summary *summary, uint64_t version)
{
    for (uint32_t i = 0; i < summary->setting_count; i++)
        if (strcmp(summary->settings[i].name, CM_ROLLBACK_SETTING) == 0)
            return witness_in(summary->settings[i].value, version);
    return 0;
}
