#include "client/io/info.h"

#include <stdlib.h>
#include <string.h>

#include "client/io/client.h"
#include "client/io/protection.h"
#include "wire/version_id.h"

/* Behind the metadata, where programs that were built before there were versions do not look: their
 * struct catena_info has no room for it. */
struct told {
    struct origin id;
    struct catena_protection protection;
};

static size_t told_offset(size_t meta_length)
{
    size_t align = _Alignof(struct told);
    return (meta_length + 1 + align - 1) / align * align;
}

static void keep_meta(struct catena_info *info, const struct cl_result *result)
{
    struct slice meta = result->meta;
    if (meta.length == 0 && origin_is_none(result->id) &&
        (result->err != ERR_OK || result->protection == 0))
        return;
    size_t offset = told_offset(meta.length);
    info->meta = mem_calloc(1, offset + sizeof(struct told));
    if (meta.length > 0)
        memcpy(info->meta, meta.data, meta.length);
    struct told told = {.id = result->id,
                        .protection = protection_of(result->protection, result->retain_ms)};
    memcpy((char *)info->meta + offset, &told, sizeof told);
    info->meta_length = meta.length;
}

static struct told told_of(const struct catena_info *info)
{
    struct told told = {0};
    if (info != NULL && info->meta != NULL)
        memcpy(&told, (const char *)info->meta + told_offset(info->meta_length), sizeof told);
    return told;
}

struct catena_protection catena_info_protection(const struct catena_info *info)
{
    return told_of(info).protection;
}

struct catena_version catena_info_id(const struct catena_info *info, bool *ret_marker)
{
    struct told told = told_of(info);
    if (ret_marker != NULL)
        *ret_marker = wire_id_is_marker(told.id);
    struct origin id = wire_id_of(told.id);
    return (struct catena_version){.epoch = id.epoch, .lsn = id.lsn};
}

void info_fill(struct catena_info *info, const struct cl_result *result)
{
    struct origin version = result->err == ERR_CONDITION ? result->current : result->version;
    *info = (struct catena_info){
        .version = {.epoch = version.epoch, .lsn = version.lsn},
        .size = result->size,
        .checksum = result->checksum,
        .mtime_ms = result->mtime_ms,
        .replicas_durable = result->replicas_durable,
        .part_count = result->part_count,
        .upload = upload_of_id(result->multi),
    };
    keep_meta(info, result);
}

void catena_info_copy(const struct catena_info *info, struct catena_info *ret_copy)
{
    *ret_copy = *info;
    if (info->meta != NULL)
        ret_copy->meta =
            bytes_copy(info->meta, told_offset(info->meta_length) + sizeof(struct told));
}

void catena_info_release(struct catena_info *info)
{
    if (info == NULL)
        return;
    free(info->meta);
    *info = (struct catena_info){0};
}
