#include "tools/gateway/s3/operations.h"

const char *gw_operation_name(enum gw_operation operation)
{
    static const char *const names[GW_OPERATION_COUNT] = {
#define X(constant, name, right, run, traits) name,
        GW_OPERATIONS(X)
#undef X
    };
    return names[operation];
}

/* Dashboards and audit rules rely on these names. */
enum gw_operation gw_operation_reported(enum gw_operation operation)
{
    if (operation == GW_OPERATION_GET_ENCRYPTION || operation == GW_OPERATION_GET_WEBSITE)
        return GW_OPERATION_BUCKET_STUB;
    if (operation == GW_OPERATION_PUT_ENCRYPTION)
        return GW_OPERATION_PUT_SETTING;
    if (operation == GW_OPERATION_DELETE_ENCRYPTION || operation == GW_OPERATION_DELETE_WEBSITE)
        return GW_OPERATION_DELETE_SETTING;
    return operation;
}

bool gw_operation_has(enum gw_operation operation, unsigned traits)
{
    static const unsigned all[GW_OPERATION_COUNT] = {
#define X(constant, name, right, run, traits) traits,
        GW_OPERATIONS(X)
#undef X
    };
    return (all[operation] & traits) != 0;
}

enum gw_right gw_operation_right(enum gw_operation operation, bool is_of_object)
{
    static const enum gw_right rights[] = {
#define X(constant, name, right, run, traits) [GW_OPERATION_##constant] = GW_RIGHT_##right,
        GW_OPERATIONS(X)
#undef X
    };
    if (operation == GW_OPERATION_PUT_ACL && !is_of_object)
        return GW_RIGHT_OWNER; /* it may make the bucket public */
    return operation == GW_OPERATION_POST_OBJECT ? GW_RIGHT_WRITE : rights[operation];
}
