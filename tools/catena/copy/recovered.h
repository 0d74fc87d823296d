/* cp -r --recovered: replaces only what `catena admin recover` has judged older (D249). */
#ifndef CATENA_TOOLS_CATENA_COPY_RECOVERED_H
#define CATENA_TOOLS_CATENA_COPY_RECOVERED_H

#include "tools/catena/copy/copy.h"

/* Sets the version to copy and the condition. False: it was counted as skipped or failed. */
bool recovered_choose(struct copy *copy, const struct name *from, const struct name *to,
                      struct catena_version *ret_id, struct catena_op_options *op);

#endif
