#include "chainnode/core/resync/sync_difference.h"

#include "base/bounds.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/map.h"
#include "chainnode/core/integrity/sync_rows.h"

/* A difference is a row of items. One that begins with a length below this is a packed row. Else
 * the rest of that number says how many rows of the list come here, and a u32 which is the first.
 */
#define SAME 0x80000000u

enum { HASH_BYTES = 8, SAME_BYTES = 8 };

/* The next row as it is packed; empty: there is none. */
static struct slice next_row(struct cn_sync_cursor *cursor)
{
    const uint8_t *from = cursor->rest.data;
    size_t before = cursor->rest.length;
    struct slice key;
    struct slice value;
    if (!cn_sync_next(cursor, &key, &value))
        return slice_of(NULL, 0);
    return slice_of(from, before - cursor->rest.length);
}

static uint32_t count_rows(struct slice rows)
{
    struct cn_sync_cursor cursor = {.rest = rows};
    uint32_t count = 0;
    while (next_row(&cursor).length > 0)
        count++;
    return count;
}

struct buf *cn_difference_list(struct slice rows, uint64_t seed)
{
    struct buf *list = buf_new((size_t)count_rows(rows) * HASH_BYTES);
    struct cn_sync_cursor cursor = {.rest = rows};
    for (size_t at = 0; at < list->length; at += HASH_BYTES)
        bytes_put_u64(list->data + at, hash_bytes(next_row(&cursor), seed));
    return list;
}

/* ---- making one ---- */

struct maker {
    struct buf *difference;
    size_t used;
    uint32_t first; /* of the rows in the list that come one after the other here */
    uint32_t count;
};

static bool has_room(const struct maker *maker, size_t bytes)
{
    return bytes <= maker->difference->length - maker->used;
}

static bool end_same(struct maker *maker)
{
    if (maker->count == 0)
        return true;
    if (!has_room(maker, SAME_BYTES))
        return false;
    bytes_put_u32(maker->difference->data + maker->used, SAME | maker->count);
    bytes_put_u32(maker->difference->data + maker->used + 4, maker->first);
    maker->used += SAME_BYTES;
    maker->count = 0;
    return true;
}

static bool add_same(struct maker *maker, uint32_t place)
{
    if (maker->count > 0 && place == maker->first + maker->count) {
        maker->count++;
        return true;
    }
    if (!end_same(maker))
        return false;
    maker->first = place;
    maker->count = 1;
    return true;
}

static bool add_row(struct maker *maker, struct slice row)
{
    if (!end_same(maker) || !has_room(maker, row.length))
        return false;
    memcpy(maker->difference->data + maker->used, row.data, row.length);
    maker->used += row.length;
    return true;
}

/* Places by hash, from 1 on. */
static void index_list(struct map *places, struct slice list)
{
    map_init(places);
    for (size_t at = 0; at + HASH_BYTES <= list.length; at += HASH_BYTES)
        (void)map_put(places, bytes_get_u64(list.data + at),
                      (void *)(uintptr_t)(at / HASH_BYTES + 1));
}

struct buf *cn_difference_make(struct slice rows, struct slice list, uint64_t seed)
{
    if (list.length < HASH_BYTES || list.length > BOUND_FRAME_PAYLOAD_BYTES || rows.length == 0)
        return NULL;
    struct map places;
    index_list(&places, list);
    struct maker maker = {.difference = buf_new(rows.length - 1)};
    struct cn_sync_cursor cursor = {.rest = rows};
    struct slice row;
    bool is_shorter = true;
    while (is_shorter && (row = next_row(&cursor)).length > 0) {
        uintptr_t place = (uintptr_t)map_get(&places, hash_bytes(row, seed));
        is_shorter = place > 0 ? add_same(&maker, (uint32_t)(place - 1)) : add_row(&maker, row);
    }
    is_shorter = is_shorter && end_same(&maker);
    map_release(&places);
    struct buf *made = NULL;
    if (is_shorter)
        made = buf_copy(slice_of(maker.difference->data, maker.used));
    buf_unref(maker.difference);
    return made;
}

/* ---- and back ---- */

struct joiner {
    struct slice *own; /* rows by their place */
    uint32_t own_count;
    uint8_t *out; /* NULL: only the length is wanted */
    size_t length;
};

static bool put(struct joiner *joiner, struct slice row)
{
    if (row.length > BOUND_FRAME_PAYLOAD_BYTES - joiner->length)
        return false;
    if (joiner->out != NULL)
        memcpy(joiner->out + joiner->length, row.data, row.length);
    joiner->length += row.length;
    return true;
}

static bool put_all(struct joiner *joiner, struct slice difference)
{
    struct cn_sync_cursor cursor = {.rest = difference};
    joiner->length = 0;
    while (cursor.rest.length >= SAME_BYTES) {
        uint32_t head = bytes_get_u32(cursor.rest.data);
        if ((head & SAME) == 0) {
            struct slice row = next_row(&cursor);
            if (row.length == 0 || !put(joiner, row))
                return false;
            continue;
        }
        uint32_t count = head & ~SAME;
        uint32_t first = bytes_get_u32(cursor.rest.data + 4);
        if (count > joiner->own_count || first > joiner->own_count - count)
            return false;
        for (uint32_t i = 0; i < count; i++)
            if (!put(joiner, joiner->own[first + i]))
                return false;
        cursor.rest = slice_of(cursor.rest.data + SAME_BYTES, cursor.rest.length - SAME_BYTES);
    }
    return cursor.rest.length == 0;
}

struct buf *cn_difference_join(struct slice difference, struct slice own)
{
    struct joiner joiner = {.own_count = count_rows(own)};
    joiner.own = mem_calloc((size_t)joiner.own_count + 1, sizeof *joiner.own);
    struct cn_sync_cursor cursor = {.rest = own};
    for (uint32_t i = 0; i < joiner.own_count; i++)
        joiner.own[i] = next_row(&cursor);
    struct buf *rows = NULL;
    if (put_all(&joiner, difference)) {
        rows = buf_new(joiner.length);
        joiner.out = rows->data;
        bool is_same = put_all(&joiner, difference);
        POST(is_same && joiner.length == rows->length);
    }
    mem_free(joiner.own);
    return rows;
}
