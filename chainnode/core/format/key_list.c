#include "chainnode/core/format/key_list.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "chainnode/core/format/rows_sum.h"

enum { HEADER_BYTES = 7 };

void cn_key_set(struct cn_key *key, struct slice bytes)
{
    PRE(bytes.length > 0 && bytes.length <= sizeof key->bytes);
    memcpy(key->bytes, bytes.data, bytes.length);
    key->length = bytes.length;
}

struct cn_key cn_key_in_chain(uint32_t chain, struct slice key)
{
    PRE(key.length >= sizeof chain);
    struct cn_key moved;
    cn_key_set(&moved, key);
    bytes_put_u32(moved.bytes, chain);
    return moved;
}

static void put_length(uint8_t *at, size_t length)
{
    at[0] = (uint8_t)(length >> 8);
    at[1] = (uint8_t)length;
}

static size_t get_length(const uint8_t *at)
{
    return (size_t)at[0] << 8 | at[1];
}

void cn_key_list_append(struct cn_key_list *list, struct slice other)
{
    if (other.length == 0)
        return;
    if (list->length + other.length > list->capacity) {
        list->capacity = 2 * (list->length + other.length) + 128;
        list->bytes = mem_realloc(list->bytes, list->capacity);
    }
    memcpy(list->bytes + list->length, other.data, other.length);
    list->length += other.length;
    list->last.length = 0;
}

void cn_key_list_add(struct cn_key_list *list, unsigned family, struct slice key, struct slice end)
{
    size_t shared = 0;
    while (shared < key.length && shared < list->last.length &&
           key.data[shared] == list->last.bytes[shared])
        shared++;
    uint8_t header[HEADER_BYTES] = {(uint8_t)family};
    put_length(header + 1, shared);
    put_length(header + 3, key.length - shared);
    put_length(header + 5, end.length);
    cn_key_list_append(list, slice_of(header, sizeof header));
    cn_key_list_append(list, slice_of(key.data + shared, key.length - shared));
    cn_key_list_append(list, end);
    cn_key_set(&list->last, key);
}

static bool is_in_chain(uint32_t chain, struct slice key)
{
    return key.length > sizeof chain && key.length <= CN_KEY_BYTES_MAX &&
           bytes_get_u32(key.data) == chain;
}

bool cn_key_is_listable(uint32_t chain, unsigned family, struct slice key, struct slice end)
{
    if (family == CN_FAMILY_META || family == CN_FAMILY_PENDING || family >= CN_FAMILY_COUNT ||
        !is_in_chain(chain, key))
        return false;
    if (cn_is_summed(family))
        return end.length == 0 && key.length >= sizeof chain + sizeof(uint64_t); /* a bucket */
    return end.length == 0 || (is_in_chain(chain, end) && slice_compare(key, end) < 0);
}

bool cn_key_list_next(struct cn_key_reader *reader)
{
    const uint8_t *item = reader->rest.data;
    if (reader->rest.length < HEADER_BYTES)
        return false;
    size_t shared = get_length(item + 1);
    size_t own = get_length(item + 3);
    size_t end = get_length(item + 5);
    size_t length = HEADER_BYTES + own + end;
    if (length > reader->rest.length || shared > reader->key.length ||
        shared + own > CN_KEY_BYTES_MAX)
        return false;
    memcpy(reader->key.bytes + shared, item + HEADER_BYTES, own);
    reader->key.length = shared + own;
    reader->family = item[0] & (CN_KEY_IS_PUT - 1U);
    reader->is_put = (item[0] & CN_KEY_IS_PUT) != 0;
    reader->end = slice_of(item + HEADER_BYTES + own, end);
    if (!cn_key_is_listable(reader->chain, reader->family, cn_key_slice(&reader->key), reader->end))
        return false;
    reader->rest = slice_of(item + length, reader->rest.length - length);
    return true;
}
