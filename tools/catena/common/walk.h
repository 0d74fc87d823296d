/* All objects whose keys begin with that of a name, page by page. */
#ifndef CATENA_TOOLS_CATENA_WALK_H
#define CATENA_TOOLS_CATENA_WALK_H

#include "tools/catena/common/filter.h"
#include "tools/catena/common/name.h"

/* Calls visit for each, in the order of keys, until it says false or Ctrl-C was pressed. An error
 * after some of them is an error: catena_error_text() says why. */
enum catena_status walk_keys(struct cli *cli, const struct name *name,
                             bool (*visit)(void *context, const struct catena_list_item *item),
                             void *context);
/* The same; the items have their metadata. */
enum catena_status walk_keys_with_meta(struct cli *cli, const struct name *name,
                                       bool (*visit)(void *context,
                                                     const struct catena_list_item *item),
                                       void *context);
/* The same for the objects below a directory that the filter selects, and the markers of the
 * directories above these. *ret_found: how many objects there are, selected or not. listed_bytes
 * (may be NULL) grows by the sizes of a page before its objects are visited. The rename journals of
 * mounts are left out. */
enum catena_status walk_tree(struct cli *cli, const struct name *name, const struct filter *filter,
                             bool (*visit)(void *context, const struct catena_list_item *item),
                             void *context, uint64_t *ret_found, uint64_t *listed_bytes);

#endif
