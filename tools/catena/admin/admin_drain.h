/* admin node-drain, node-undrain. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_DRAIN_H
#define CATENA_TOOLS_CATENA_ADMIN_DRAIN_H

#include "tools/catena/common/cli.h"

struct admin_drain_options {
    bool asks;  /* --dry-run: what it would take */
    bool waits; /* until the node is empty */
};

/* Drains the node. CATENA_OK: what was asked for is printed; else the caller reports the error. */
enum catena_status admin_drain_run(struct cli *cli, uint32_t node,
                                   const struct admin_drain_options *options);

#endif
