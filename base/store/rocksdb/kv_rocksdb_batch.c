#include "base/store/rocksdb/kv_rocksdb_batch.h"

#include "base/contract.h"
#include "base/store/format/kv_coding.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/store/rocksdb/kv_witness.h"

enum { CLEAR_KEY_BYTES = 1 << 20 }; /* in one write of kv_rocksdb_clear_family */
/* Of rocksdb::ValueType and the header of a batch (db/write_batch.cc). */
enum {
    BATCH_HEADER_BYTES = 12,
    TAG_DELETE = 0x4,
    TAG_PUT = 0x5,
    TAG_SINGLE_DELETE = 0x8,
};

void kv_rocksdb_batch_init(struct kv_rocksdb_batch *batch, struct kv_rocksdb *db)
{
    *batch = (struct kv_rocksdb_batch){.db = db, .handle = rocksdb_writebatch_create()};
}

void kv_rocksdb_batch_release(struct kv_rocksdb_batch *batch)
{
    if (batch->handle != NULL)
        rocksdb_writebatch_destroy(batch->handle);
    batch->handle = NULL;
}

struct slice kv_rocksdb_batch_encoded(const struct kv_rocksdb_batch *batch)
{
    size_t length = 0;
    const char *bytes = rocksdb_writebatch_data(batch->handle, &length);
    return slice_of(bytes, length);
}

void kv_rocksdb_batch_clear(struct kv_rocksdb_batch *batch, size_t kept_bytes)
{
    if (kv_rocksdb_batch_encoded(batch).length <= kept_bytes) {
        rocksdb_writebatch_clear(batch->handle);
        return;
    }
    rocksdb_writebatch_destroy(batch->handle);
    batch->handle = rocksdb_writebatch_create();
}

size_t kv_rocksdb_batch_count(const struct kv_rocksdb_batch *batch)
{
    return (size_t)rocksdb_writebatch_count(batch->handle);
}

/* ---- operations ---- */

void kv_rocksdb_batch_put(struct kv_rocksdb_batch *batch, unsigned family, struct slice key,
                          struct slice value)
{
    rocksdb_writebatch_put_cf(batch->handle, batch->db->families[family], kv_rocksdb_chars(key),
                              key.length, kv_rocksdb_chars(value), value.length);
}

void kv_rocksdb_batch_put_parts(struct kv_rocksdb_batch *batch, unsigned family, struct slice key,
                                const struct slice *parts, unsigned count)
{
    PRE(count <= KV_ROCKSDB_VALUE_PARTS_MAX);
    const char *key_bytes = kv_rocksdb_chars(key);
    const char *bytes[KV_ROCKSDB_VALUE_PARTS_MAX] = {NULL};
    size_t lengths[KV_ROCKSDB_VALUE_PARTS_MAX] = {0};
    for (unsigned i = 0; i < count; i++) {
        bytes[i] = kv_rocksdb_chars(parts[i]);
        lengths[i] = parts[i].length;
    }
    rocksdb_writebatch_putv_cf(batch->handle, batch->db->families[family], 1, &key_bytes,
                               &key.length, (int)count, bytes, lengths);
}

void kv_rocksdb_batch_delete(struct kv_rocksdb_batch *batch, unsigned family, struct slice key)
{
    rocksdb_writebatch_delete_cf(batch->handle, batch->db->families[family], kv_rocksdb_chars(key),
                                 key.length);
}

void kv_rocksdb_batch_single_delete(struct kv_rocksdb_batch *batch, unsigned family,
                                    struct slice key)
{
    rocksdb_writebatch_singledelete_cf(batch->handle, batch->db->families[family],
                                       kv_rocksdb_chars(key), key.length);
}

void kv_rocksdb_batch_delete_existing(struct kv_rocksdb_batch *batch, unsigned family,
                                      struct slice key)
{
    if (batch->db->has_single_deletes[family])
        kv_rocksdb_batch_single_delete(batch, family, key);
    else
        kv_rocksdb_batch_delete(batch, family, key);
}

/* ---- writing ---- */

enum err kv_rocksdb_batch_write(const struct kv_rocksdb_batch *batch,
                                enum kv_rocksdb_durability durability, char *ret_text,
                                size_t text_size)
{
    struct kv_rocksdb *db = batch->db;
    const rocksdb_writeoptions_t *options = durability == KV_ROCKSDB_UNLOGGED ? db->unlogged
                                            : durability == KV_ROCKSDB_LOGGED ? db->unsynced
                                                                              : db->synced;
    char *message = NULL;
    rocksdb_set_perf_level(rocksdb_disable); /* of this thread: it counts each comparison of keys */
    rocksdb_write(db->handle, options, batch->handle, &message);
    if (message == NULL && durability == KV_ROCKSDB_SYNCED && db->witness_fd >= 0)
        kv_witness_record(db->witness_fd, rocksdb_get_latest_sequence_number(db->handle));
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

enum err kv_rocksdb_write_encoded(struct kv_rocksdb *db, struct slice encoded)
{
    struct kv_rocksdb_batch batch = {
        .db = db,
        .handle = rocksdb_writebatch_create_from((const char *)encoded.data, encoded.length),
    };
    enum err err = kv_rocksdb_batch_write(&batch, KV_ROCKSDB_UNLOGGED, NULL, 0);
    kv_rocksdb_batch_release(&batch);
    return err;
}

/* The iterator heeds range tombstones, for it may not be known yet whether there are any. */
enum err kv_rocksdb_clear_family(struct kv_rocksdb *db, unsigned family, char *ret_text,
                                 size_t text_size)
{
    struct kv_rocksdb_batch batch;
    kv_rocksdb_batch_init(&batch, db);
    rocksdb_iterator_t *records =
        rocksdb_create_iterator_cf(db->handle, db->read_options, db->families[family]);
    size_t key_bytes = 0;
    enum err err = ERR_OK;
    for (rocksdb_iter_seek_to_first(records); err == ERR_OK && rocksdb_iter_valid(records);
         rocksdb_iter_next(records)) {
        size_t length = 0;
        const char *key = rocksdb_iter_key(records, &length);
        kv_rocksdb_batch_delete_existing(&batch, family, slice_of(key, length));
        key_bytes += length;
        if (key_bytes < CLEAR_KEY_BYTES)
            continue;
        err = kv_rocksdb_batch_write(&batch, KV_ROCKSDB_SYNCED, ret_text, text_size);
        kv_rocksdb_batch_clear(&batch, SIZE_MAX);
        key_bytes = 0;
    }
    char *message = NULL;
    rocksdb_iter_get_error(records, &message);
    rocksdb_iter_destroy(records);
    enum err read_err = kv_rocksdb_take_err(message, ERR_IO, ret_text, text_size);
    if (err == ERR_OK && kv_rocksdb_batch_count(&batch) > 0)
        err = kv_rocksdb_batch_write(&batch, KV_ROCKSDB_SYNCED, ret_text, text_size);
    kv_rocksdb_batch_release(&batch);
    return err != ERR_OK ? err : read_err;
}

/* ---- decoding ---- */

/* family_count: the database has none with that id. */
static unsigned family_of(const struct kv_rocksdb *db, uint64_t id)
{
    unsigned family = 0;
    while (family < db->family_count && db->family_ids[family] != id)
        family++;
    return family;
}

bool kv_rocksdb_decode_op(const struct kv_rocksdb *db, struct slice encoded, size_t *at,
                          struct kv_rocksdb_op *ret_op, bool *ret_is_corrupt)
{
    size_t begin = *at == 0 ? BATCH_HEADER_BYTES : *at;
    *ret_is_corrupt = begin > encoded.length;
    if (begin >= encoded.length)
        return false;
    uint8_t tag = encoded.data[begin];
    struct kv_input input = {.rest =
                                 slice_of(encoded.data + begin + 1, encoded.length - begin - 1)};
    enum kv_op_kind deletion = tag == TAG_SINGLE_DELETE ? KV_OP_SINGLE_DELETE : KV_OP_DELETE;
    *ret_op = (struct kv_rocksdb_op){.kind = tag == TAG_PUT ? KV_OP_PUT : deletion};
    ret_op->family = family_of(db, kv_take_varint(&input));
    ret_op->key = kv_take_string(&input);
    if (tag == TAG_PUT)
        ret_op->value = kv_take_string(&input);
    *ret_is_corrupt = input.is_broken || ret_op->family == db->family_count ||
                      (tag != TAG_PUT && tag != TAG_DELETE && tag != TAG_SINGLE_DELETE);
    *at = encoded.length - input.rest.length;
    return !*ret_is_corrupt;
}
