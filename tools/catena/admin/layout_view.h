/* The lines of `catena status` about hosts, capacity and the number of chains. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_LAYOUT_VIEW_H
#define CATENA_TOOLS_CATENA_ADMIN_LAYOUT_VIEW_H

#include "client/include/catena.h"

void view_print_layout(const struct catena_cluster *cluster);
/* The end of the line of cluster->nodes[index]. */
void view_print_placement(const struct catena_cluster *cluster, size_t index);
/* What the line of a chain says about its failure domains. NULL if there is nothing to say, or if
 * the same holds for all chains because there is one host or one replica. */
const char *view_exposure(const struct catena_cluster *cluster, const struct catena_chain *chain);

#endif
