/* Where something is in the text of a policy, for error messages. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_POSITION_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_POSITION_H

#include <cjson/cJSON.h>

#include "base/slice.h"

/* Both count from 1; columns are characters of UTF-8. */
struct gw_position {
    unsigned line;
    unsigned column;
};

struct gw_position gw_position_of_offset(struct slice document, size_t offset);
/* root: parsed from the document. A member of an object begins at its name. */
struct gw_position gw_position_of_node(struct slice document, const cJSON *root, const cJSON *node);

#endif
