#include "chainnode/core/format/kept_key.h"

#include "base/contract.h"

enum {
    BUCKET_OFFSET = 4,
    NAME_OFFSET = 12,
    OF_OBJECT = 0,
    OF_VERSION = 1,
    ENDED_BYTES = 16,
};

struct cn_key cn_key_kept_bound(uint64_t range, struct slice bound)
{
    PRE(bound.length >= NAME_OFFSET && bound.length + 1 + ENDED_BYTES <= CN_KEY_BYTES_MAX);
    bool is_version = (range & CN_SHADOW_BIT) != 0;
    struct cn_key key;
    memcpy(key.bytes, bound.data, BUCKET_OFFSET);
    bytes_put_u64(key.bytes + BUCKET_OFFSET, cn_kept_bucket(range));
    key.bytes[NAME_OFFSET] = is_version ? OF_VERSION : OF_OBJECT;
    key.length = NAME_OFFSET + 1;
    if (bytes_get_u64(bound.data + BUCKET_OFFSET) != range) {
        key.bytes[NAME_OFFSET]++;
        return key;
    }
    for (size_t at = NAME_OFFSET; at < bound.length; at++) {
        uint8_t byte = bound.data[at];
        key.bytes[key.length++] = is_version || byte == UINT8_MAX ? byte : (uint8_t)(byte + 1);
    }
    return key;
}

struct cn_key cn_key_kept(struct slice current, struct origin ended)
{
    struct cn_key key = cn_key_kept_bound(bytes_get_u64(current.data + BUCKET_OFFSET), current);
    if (key.bytes[NAME_OFFSET] == OF_OBJECT)
        key.bytes[key.length++] = 0;
    PRE(key.length + ENDED_BYTES <= sizeof key.bytes);
    bytes_put_u64(key.bytes + key.length, ended.epoch);
    bytes_put_u64(key.bytes + key.length + 8, ended.lsn);
    key.length += ENDED_BYTES;
    return key;
}

bool cn_kept_key_decode(struct slice key, struct cn_key *ret_current, struct origin *ret_ended)
{
    if (key.length < NAME_OFFSET + 3 + ENDED_BYTES || key.length > CN_KEY_BYTES_MAX ||
        !cn_is_kept(bytes_get_u64(key.data + BUCKET_OFFSET)) || key.data[NAME_OFFSET] > OF_VERSION)
        return false;
    bool is_version = key.data[NAME_OFFSET] == OF_VERSION;
    const uint8_t *name = key.data + NAME_OFFSET + 1;
    const uint8_t *ended = key.data + key.length - ENDED_BYTES;
    size_t length = (size_t)(ended - name) - (is_version ? 0 : 1);
    if (!is_version && (length > BOUND_KEY_BYTES || memchr(name, 0, length + 1) != name + length))
        return false;
    uint64_t shadow = cn_without_space(bytes_get_u64(key.data + BUCKET_OFFSET));
    memcpy(ret_current->bytes, key.data, BUCKET_OFFSET);
    bytes_put_u64(ret_current->bytes + BUCKET_OFFSET,
                  is_version ? shadow : shadow & ~CN_SHADOW_BIT);
    for (size_t at = 0; at < length; at++)
        ret_current->bytes[NAME_OFFSET + at] = is_version ? name[at] : (uint8_t)(name[at] - 1);
    ret_current->length = NAME_OFFSET + length;
    *ret_ended = (struct origin){bytes_get_u64(ended), bytes_get_u64(ended + 8)};
    return !origin_is_none(*ret_ended);
}
