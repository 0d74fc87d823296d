/* What status and admin scrub say of the nodes' scrubs, and of damage that these found. */
#ifndef CATENA_TOOLS_CATENA_SCRUB_VIEW_H
#define CATENA_TOOLS_CATENA_SCRUB_VIEW_H

#include "tools/catena/common/cli.h"

void view_print_scrubs(const struct catena_cluster *cluster);
/* Nothing is known about the data of chains that do not serve. */
void view_warn_of_chains_down(const struct cli *cli, const struct catena_cluster *cluster);

#endif
