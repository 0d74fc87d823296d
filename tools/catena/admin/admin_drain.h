/* admin node-drain, node-undrain. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_DRAIN_H
#define CATENA_TOOLS_CATENA_ADMIN_DRAIN_H

#include "tools/catena/admin/node_set.h"
#include "tools/catena/common/cli.h"

struct admin_drain_options {
    bool asks;  /* --dry-run: what it would take */
    bool waits; /* until the node is empty */
};

/* Refuses a host without which too few nodes would be left, before any of its nodes is drained. */
enum cli_exit admin_drain_check(struct cli *cli, const struct node_set *set);
/* Drains the nodes. CATENA_OK: what was asked for is printed; else the caller reports the error. */
enum catena_status admin_drain_run(struct cli *cli, const struct node_set *set,
                                   const struct admin_drain_options *options);

#endif
