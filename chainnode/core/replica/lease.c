#include "chainnode/core/replica/lease.h"

/* A lease granted under a map that is not installed waits for it (R30). */
void cn_lease_installed(struct cn_core *core)
{
    if (core->lease_waiting_map > core->map_version)
        return;
    if (core->lease_waiting_until_us > core->lease_until_us)
        core->lease_until_us = core->lease_waiting_until_us;
    core->lease_waiting_until_us = 0;
    core->lease_waiting_map = 0;
}

bool cn_lease_is_valid(const struct cn_core *core)
{
    return core->now_us < core->lease_until_us || PLANTED(R14_LEASE_NOT_CHECKED);
}
