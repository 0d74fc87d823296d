#include "base/store/journal_layer/kv_vital.h"

#include <limits.h>

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/store/journal/journal_format.h"
#include "base/store/rocksdb/kv_rocksdb_cursor.h"
#include "base/system/file.h"
#include "base/text.h"

enum { CHECKSUM_BYTES = 8, HEADER_BYTES = 16, FILE_BYTES_MAX = 1 << 30 };

struct slice kv_vital_end(const char *prefix, uint8_t end[KV_VITAL_PREFIX_BYTES])
{
    struct slice from = slice_of_text(prefix);
    PRE(from.length > 0 && from.length <= KV_VITAL_PREFIX_BYTES);
    memcpy(end, from.data, from.length);
    end[from.length - 1]++;
    return slice_of(end, from.length);
}

enum err kv_vital_collect(struct kv_rocksdb_batch *records, unsigned family, const char *prefix)
{
    uint8_t end[KV_VITAL_PREFIX_BYTES];
    struct kv_rocksdb_cursor cursor;
    kv_rocksdb_cursor_open(&cursor, records->db, NULL, family, kv_vital_end(prefix, end), false);
    kv_rocksdb_cursor_seek(&cursor, slice_of_text(prefix));
    for (; kv_rocksdb_cursor_has_record(&cursor); kv_rocksdb_cursor_next(&cursor))
        kv_rocksdb_batch_put(records, family, kv_rocksdb_cursor_key(&cursor),
                             kv_rocksdb_cursor_value(&cursor));
    enum err err = kv_rocksdb_cursor_err(&cursor, ERR_IO, NULL, 0);
    kv_rocksdb_cursor_close(&cursor);
    return err;
}

static uint64_t checksum_of(const struct buf *file)
{
    return checksum_bytes(slice_of(file->data + CHECKSUM_BYTES, file->length - CHECKSUM_BYTES));
}

void kv_vital_write(const char *directory, uint64_t segment, struct slice records)
{
    char path[PATH_MAX];
    struct buf *file = buf_new(HEADER_BYTES + records.length);
    bytes_put_u64(file->data + CHECKSUM_BYTES, segment);
    memcpy(file->data + HEADER_BYTES, records.data, records.length);
    bytes_put_u64(file->data, checksum_of(file));
    (void)file_write(text_format(path, sizeof path, "%s/vital", directory), buf_slice(file));
    buf_unref(file);
}

static bool is_newest(const char *directory, uint64_t segment)
{
    char path[PATH_MAX];
    uint64_t *segments = NULL;
    size_t count = 0;
    enum err err =
        journal_list(text_format(path, sizeof path, "%s/journal", directory), &segments, &count);
    bool is_last = err == ERR_OK && count > 0 && segments[count - 1] == segment;
    mem_free(segments);
    return is_last;
}

struct buf *kv_vital_read(const char *directory)
{
    char path[PATH_MAX];
    struct buf *file = NULL;
    struct buf *records = NULL;
    file_drop_cache(text_format(path, sizeof path, "%s/vital", directory));
    if (file_read(path, FILE_BYTES_MAX, &file) != ERR_OK)
        return NULL;
    if (file->length >= HEADER_BYTES && bytes_get_u64(file->data) == checksum_of(file) &&
        is_newest(directory, bytes_get_u64(file->data + CHECKSUM_BYTES)))
        records = buf_view(file, HEADER_BYTES, file->length - HEADER_BYTES);
    buf_unref(file);
    return records;
}
