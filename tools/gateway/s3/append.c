#include "tools/gateway/s3/append.h"

#include <stdlib.h>

#include "tools/gateway/text/encode.h"

static void chain_etag(struct gw_meta *object, const struct gw_meta *record)
{
    char both[2 * GW_ETAG_SIZE];
    uint8_t digest[32];
    char hex[33];
    uint64_t pieces = 1;
    const char *dash = strchr(object->etag, '-');
    if (dash != NULL && !gw_parse_u64(dash + 1, &pieces))
        pieces = 1;
    gw_sha256(slice_of_text(text_format(both, sizeof both, "%s %s", object->etag, record->etag)),
              digest);
    gw_hex_encode(digest, 16, hex);
    (void)text_format(object->etag, sizeof object->etag, "%s-%llu", hex,
                      (unsigned long long)pieces + 1);
}

static bool combine_checksum(struct gw_meta *object, const struct gw_meta *record,
                             uint64_t record_bytes)
{
    enum gw_checksum_kind kind = object->checksum_kind;
    uint8_t whole[GW_CHECKSUM_BYTES_MAX] = {0};
    uint8_t added[GW_CHECKSUM_BYTES_MAX] = {0};
    size_t length = 0;
    if (kind != record->checksum_kind || !gw_checksum_is_linear(kind) ||
        object->checksum_type != GW_CHECKSUM_FULL_OBJECT ||
        !gw_base64_decode(object->checksum, whole, sizeof whole, &length) ||
        !gw_base64_decode(record->checksum, added, sizeof added, &length))
        return false;
    gw_checksum_combine(kind, whole, added, record_bytes);
    gw_base64_encode(whole, length, object->checksum);
    return true;
}

static void drop_stale_user_meta(struct gw_meta *object)
{
    size_t kept = 0;
    for (size_t i = 0; i < object->user_count; i++) {
        struct gw_user_meta entry = object->user[i];
        if (meta_user_describes_bytes(slice_of_text(entry.name))) {
            free(entry.name);
            free(entry.value);
        } else {
            object->user[kept++] = entry;
        }
    }
    object->user_count = kept;
}

void gw_meta_append(struct gw_meta *object, const struct gw_meta *record, uint64_t record_bytes)
{
    drop_stale_user_meta(object);
    chain_etag(object, record);
    if (combine_checksum(object, record, record_bytes))
        return;
    object->checksum_kind = GW_CHECKSUM_NONE;
    object->checksum_type = GW_CHECKSUM_FULL_OBJECT;
    object->checksum[0] = '\0';
}
