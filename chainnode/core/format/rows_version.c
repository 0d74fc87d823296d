#include "chainnode/core/format/rows_version.h"

#include "base/bytes.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "wire/version_id.h"

enum {
    NAME_OFFSET = 12, /* chain u32, bucket u64 */
    AFTER_NAME = 0,   /* the bytes of names are one higher, as in keys of multipart uploads */
    IS_NULL = 0,
    HAS_ID = 1,
    BEHIND = 2,
    ID_BYTES = 16,
};

_Static_assert(NAME_OFFSET + (int)BOUND_KEY_BYTES + 2 + ID_BYTES <= CN_KEY_BYTES_MAX,
               "the key of a version fits");

struct cn_key cn_key_versions(uint32_t chain, uint64_t bucket, struct slice name)
{
    return cn_key_multi_name(chain, bucket | CN_SHADOW_BIT, name);
}

static struct cn_key key_of(uint32_t chain, uint64_t bucket, struct slice name, uint8_t kind)
{
    struct cn_key key = cn_key_versions(chain, bucket, name);
    key.bytes[key.length++] = AFTER_NAME;
    key.bytes[key.length++] = kind;
    return key;
}

struct cn_key cn_key_version(uint32_t chain, uint64_t bucket, struct slice name, struct origin id)
{
    if (wire_id_is_null(id))
        return key_of(chain, bucket, name, IS_NULL);
    struct cn_key key = key_of(chain, bucket, name, HAS_ID);
    id128_put(key.bytes + key.length, wire_id_turned(id));
    key.length += ID_BYTES;
    return key;
}

struct cn_key cn_key_versions_end(uint32_t chain, uint64_t bucket, struct slice name)
{
    return key_of(chain, bucket, name, BEHIND);
}

static bool decode_version(struct slice key, struct cn_object_key *ret_key)
{
    size_t length = 0;
    const uint8_t *name = key.data + NAME_OFFSET;
    while (NAME_OFFSET + length < key.length && name[length] != AFTER_NAME)
        length++;
    size_t rest = key.length - NAME_OFFSET - length;
    if (length == 0 || length > BOUND_KEY_BYTES || rest < 2)
        return false;
    bool is_null = name[length + 1] == IS_NULL && rest == 2;
    if (!is_null && (name[length + 1] != HAS_ID || rest != 2 + ID_BYTES))
        return false;
    for (size_t at = 0; at < length; at++)
        ret_key->name_bytes[at] = (uint8_t)(name[at] - 1);
    ret_key->name = slice_of(ret_key->name_bytes, length);
    ret_key->id = is_null ? WIRE_ID_NULL : wire_id_turned_back(id128_get(name + length + 2));
    return true;
}

static bool decode_current(struct slice key, struct cn_object_key *ret_key)
{
    if (key.length <= NAME_OFFSET)
        return false;
    uint64_t bucket = bytes_get_u64(key.data + 4);
    ret_key->bucket = bucket & ~CN_SHADOW_BIT;
    ret_key->is_version = ret_key->bucket != bucket;
    if (ret_key->is_version)
        return decode_version(key, ret_key);
    ret_key->name = slice_of(key.data + NAME_OFFSET, key.length - NAME_OFFSET);
    ret_key->id = (struct origin){0};
    return true;
}

static bool decode_kept(struct slice key, struct cn_object_key *ret_key)
{
    struct cn_key current;
    if (!cn_kept_key_decode(key, &current, &ret_key->ended) ||
        !decode_current(cn_key_slice(&current), ret_key))
        return false;
    memmove(ret_key->name_bytes, ret_key->name.data, ret_key->name.length);
    ret_key->name.data = ret_key->name_bytes;
    return true;
}

bool cn_object_key_decode(struct slice key, struct cn_object_key *ret_key)
{
    ret_key->ended = (struct origin){0};
    if (key.length > NAME_OFFSET && cn_is_kept(bytes_get_u64(key.data + 4)))
        return decode_kept(key, ret_key);
    return decode_current(key, ret_key);
}
