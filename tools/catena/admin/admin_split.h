/* admin split-chains, and what status says of it. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_SPLIT_H
#define CATENA_TOOLS_CATENA_ADMIN_SPLIT_H

#include "tools/catena/common/cli.h"

/* Twice as many chains; `waits`: returns when they are there. CATENA_OK: the answer is printed;
 * else the caller reports the error. */
enum catena_status admin_split_run(struct cli *cli, bool waits);

/* One line; nothing if no chain is split. */
void view_print_split(const struct catena_cluster *cluster);

#endif
