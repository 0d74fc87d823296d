#include "config_master/core/state/write_floor.h"

#include "base/planted.h"

uint32_t cm_write_floor(const struct cm_state *state, uint32_t replicas)
{
    uint64_t preset =
        PLANTED(R130_NO_DEFAULT_FLOOR) ? 1 : cm_state_setting(state, CM_DEFAULT_FLOOR_SETTING, 1);
    return (uint32_t)cm_state_setting(state, "write-floor", preset < replicas ? preset : 1);
}

/* When `replicas` rises again, the default returns to a chain only once the chain meets it.
 * Otherwise that order would stop all writes until the data is copied. */
uint32_t cm_write_floor_of_chain(const struct cm_state *state, const struct plan_row *active)
{
    uint32_t floor = cm_write_floor(state, state->replicas);
    bool is_default = cm_state_setting(state, "write-floor", 0) == 0;
    bool would_block = floor > active->write_floor && floor > active->members_count;
    return is_default && would_block ? active->write_floor : floor;
}
