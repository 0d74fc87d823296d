/* The headers of RenameObject. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_ATOMIC_RENAME_HEADERS_H
#define CATENA_TOOLS_GATEWAY_ATOMIC_RENAME_HEADERS_H

#include "tools/gateway/s3/route.h"

#define RENAME_SOURCE_HEADER "x-amz-rename-source"

enum { RENAME_TOKEN_LENGTH_MAX = 64 };

enum rename_condition {
    RENAME_IF_MATCH,
    RENAME_IF_NONE_MATCH,
    RENAME_IF_MODIFIED_SINCE,
    RENAME_IF_UNMODIFIED_SINCE,
    RENAME_CONDITIONS,
};

/* The conditions on one of the two keys. */
struct rename_conditions {
    const char *const *names;              /* of the headers */
    const char *values[RENAME_CONDITIONS]; /* NULL: absent */
    int64_t seconds[RENAME_CONDITIONS];    /* of those that are dates */
    bool has_any;
};

/* Borrows the request's strings. */
struct rename_headers {
    struct gw_route source; /* as the route of a DeleteObject */
    struct rename_conditions of_source;
    struct rename_conditions of_target;
    const char *token; /* NULL: none */
};

enum s3_error rename_headers_read(const struct gw_request *request, const struct gw_route *target,
                                  struct rename_headers *ret_headers, const char **ret_detail);
/* The header of a condition that is false, or NULL. etag: NULL if there is no object. */
const char *rename_find_false_condition(const struct rename_conditions *conditions,
                                        const char *etag, uint64_t mtime_ms);

#endif
