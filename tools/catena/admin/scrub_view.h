/* What status and admin scrub say of the nodes' scrubs, and of damage that these found. */
#ifndef CATENA_TOOLS_CATENA_SCRUB_VIEW_H
#define CATENA_TOOLS_CATENA_SCRUB_VIEW_H

#include "tools/catena/common/cli.h"

void view_print_scrubs(const struct catena_cluster *cluster);

#endif
