/* The lines of `catena status` about erasure coding. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_GROUPS_VIEW_H
#define CATENA_TOOLS_CATENA_ADMIN_GROUPS_VIEW_H

#include "client/include/catena.h"

/* Each prints nothing if `coding` is NULL. */
void view_print_coding_trouble(const struct catena_coding *coding);
void view_print_coding(const struct catena_coding *coding);
/* Without `lists_all`, only the first few degraded groups. */
void view_print_groups(const struct catena_coding *coding, bool lists_all);

#endif
