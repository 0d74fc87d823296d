#include "chainnode/core/format/stored_deletion.h"

#include "base/bytes.h"
#include "chainnode/core/cn_core.h"

enum { FORMAT = 1, AT_VERSION = 3, AT_KIND = 11, AT_ID = 12, KEY_BYTES = 20 };
enum { RECORD_BYTES = 9, FIRST_IDS_BYTES = 17 };

#define FIRST_IDS_KEY "m/e"

static struct cn_key key_of(struct wire_deletion record)
{
    struct cn_key key = {.bytes = {'m', '/', CN_STORED_DELETION}, .length = KEY_BYTES};
    bytes_put_u64(key.bytes + AT_VERSION, record.version);
    key.bytes[AT_KIND] = record.kind;
    bytes_put_u64(key.bytes + AT_ID, record.id);
    return key;
}

void cn_stored_deletion_put(struct kv_batch *batch, const struct wire_deletion *record)
{
    uint8_t value[RECORD_BYTES] = {FORMAT};
    bytes_put_u64(value + 1, record->epoch);
    struct cn_key key = key_of(*record);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
}

void cn_stored_deletions_delete(struct kv_batch *batch, uint64_t version)
{
    struct cn_key from = key_of((struct wire_deletion){0});
    struct cn_key to = key_of((struct wire_deletion){.version = version});
    kv_batch_delete_range(batch, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
}

bool cn_stored_deletion_decode(struct slice key, struct slice value,
                               struct wire_deletion *ret_record)
{
    if (key.length != KEY_BYTES || value.length != RECORD_BYTES || value.data[0] != FORMAT)
        return false;
    *ret_record = (struct wire_deletion){.kind = key.data[AT_KIND],
                                         .id = bytes_get_u64(key.data + AT_ID),
                                         .version = bytes_get_u64(key.data + AT_VERSION),
                                         .epoch = bytes_get_u64(value.data + 1)};
    return true;
}

void cn_stored_first_ids_put(struct kv_batch *batch, struct wire_first_ids first_ids)
{
    uint8_t value[FIRST_IDS_BYTES] = {FORMAT};
    bytes_put_u64(value + 1, first_ids.index);
    bytes_put_u64(value + 9, first_ids.bucket);
    kv_batch_put(batch, CN_FAMILY_META, slice_of_text(FIRST_IDS_KEY), slice_of(value, sizeof value),
                 NULL);
}

struct wire_first_ids cn_stored_first_ids(const struct kv *kv)
{
    struct wire_first_ids first_ids = {0};
    struct buf *value = NULL;
    if (kv_get(kv, CN_FAMILY_META, slice_of_text(FIRST_IDS_KEY), &value) == ERR_OK &&
        value != NULL && value->length == FIRST_IDS_BYTES && value->data[0] == FORMAT)
        first_ids =
            (struct wire_first_ids){bytes_get_u64(value->data + 1), bytes_get_u64(value->data + 9)};
    buf_unref(value);
    return first_ids;
}
