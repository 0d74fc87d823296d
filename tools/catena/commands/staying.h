/* What object lock keeps of an object or a tree, for rm and rb to tell. It decides nothing: heads
 * do (R54). */
#ifndef CATENA_TOOLS_CATENA_STAYING_H
#define CATENA_TOOLS_CATENA_STAYING_H

#include "tools/catena/common/name.h"

struct staying {
    uint64_t versions; /* that are retained, held or both */
    uint64_t governance;
    uint64_t compliance;
    uint64_t held;
    uint64_t until_ms; /* the last retention ends */
};

/* Adds the versions that the name means (versions_walk_tree). In a bucket with object lock that
 * takes a read of each. Connected. */
enum catena_status staying_count(struct cli *cli, const struct name *name, bool is_tree,
                                 struct staying *staying);
/* "3 versions stay: ..."; free it. */
char *staying_text(const struct staying *staying);

#endif
