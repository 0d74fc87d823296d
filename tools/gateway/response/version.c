#include "tools/gateway/response/version.h"

bool s3_has_version(struct catena_version id)
{
    return (id.epoch | id.lsn) != 0;
}

enum s3_error s3_take_version(struct s3 *s3)
{
    const char *id = gw_query_get(&s3->query, "versionId");
    if (id == NULL || *id == '\0')
        return S3_OK;
    if (!gw_operation_has(s3->route.operation, GW_HAS_VERSIONS))
        return strcmp(id, "null") == 0 ? S3_OK : S3_NoSuchVersion;
    return catena_id_parse(id, &s3->version) ? S3_OK : S3_NoSuchVersion;
}

struct catena_op_options s3_read_options(const struct s3 *s3)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = s3->version;
    options.tell_marker = true;
    return options;
}

struct catena_op_options s3_options_of(const struct catena_info *info)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = catena_info_id(info, NULL);
    return options;
}

enum s3_error s3_missing(const struct s3 *s3, const struct catena_info *info)
{
    bool is_marker = false;
    (void)catena_info_id(info, &is_marker);
    if (!s3_has_version(s3->version))
        return S3_NoSuchKey;
    return is_marker ? S3_MethodNotAllowed : S3_NoSuchVersion;
}
