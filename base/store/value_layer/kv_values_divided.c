/* Writing the records of divided families (D79). A value takes one of three ways to the log:
 *   - a small one is put whole, and moved later (kv_values_move.c), so its put needs one sync;
 *   - a large one, or a copy of a whole record, is appended at once;
 *   - the payload of a short-lived record with an heir is appended under the heir's key, and the
 *     heir takes the pointer over in the write that deletes that record.
 * So at most one record points to any value in the log. */
#include "base/hash.h"
#include "base/store/value_layer/kv_values_internal.h"

/* Moving a short value costs more CPU time than compacting it, as long as the SST files of its
 * family are no larger than the memtables. */
enum { SHORT_BYTES = 2048, GROWN_WRITE_BUFFERS = 2 };

void kv_values_measure(struct kv_values *values)
{
    uint64_t bytes = GROWN_WRITE_BUFFERS * kv_rocksdb_write_buffer_bytes(values->db);
    for (unsigned i = 0; i < KV_FAMILIES_MAX; i++)
        values->has_grown[i] =
            values->head_bytes[i] != NULL &&
            kv_rocksdb_property(values->db, i, "rocksdb.live-sst-files-size") > bytes;
}

static uint64_t whole_checksum(struct slice head, struct slice rest)
{
    if (head.length > 0 && head.data + head.length == rest.data)
        return checksum_bytes(slice_of(head.data, head.length + rest.length));
    struct checksum_stream *stream = checksum_stream_new();
    checksum_stream_update(stream, head);
    checksum_stream_update(stream, rest);
    uint64_t checksum = checksum_stream_value(stream);
    checksum_stream_free(stream);
    return checksum;
}

bool kv_values_divide(const struct kv_values *values, unsigned family, struct slice key,
                      struct slice value, struct kv_values_parts *ret_parts)
{
    if (kv_values_row_is_divided(value))
        return false;
    size_t head = values->head_bytes[family](key, value, value.length);
    if (head == value.length)
        return false;
    ret_parts->head = slice_of(value.data, head);
    ret_parts->rest = slice_of(value.data + head, value.length - head);
    return true;
}

static struct kv_values_record record_of(struct kv_values_parts parts, struct slice log_key)
{
    return (struct kv_values_record){.head = parts.head,
                                     .checksum = whole_checksum(parts.head, parts.rest),
                                     .has_pointer = true,
                                     .log_key_length = log_key.length};
}

enum err kv_values_put_divided(struct kv_values *values, struct kv_values_key *key,
                               struct kv_values_parts parts, bool is_old)
{
    struct kv_values_record record = record_of(parts, key->key);
    enum err err = (is_old ? value_log_append_old : value_log_append)(
        values->log, key->family, key->key, &parts.rest, 1, &record.pointer);
    if (err == ERR_OK)
        kv_values_point(values, key, &record, true);
    return err;
}

/* ---- families with heads ---- */

static void move_later(struct kv_values *values, unsigned family, struct slice key, size_t bytes)
{
    if (values->unmoved == NULL)
        values->unmoved = kv_batch_new();
    kv_batch_delete(values->unmoved, family, key);
    values->unmoved_bytes += bytes;
}

/* False: the short-lived record that was deleted last has left nothing to this put. */
static bool inherit(struct kv_values *values, struct kv_values_key *key,
                    struct kv_values_parts parts)
{
    struct kv_values_record *left = &values->inheritance;
    if (!left->has_pointer || left->pointer.length != parts.rest.length ||
        left->log_key_length != key->key.length ||
        left->heir_hash != hash_bytes(key->key, key->family) ||
        left->pointer.checksum != checksum_bytes(parts.rest))
        return false;
    struct kv_values_record record = record_of(parts, key->key);
    record.pointer = left->pointer;
    left->has_pointer = false;
    kv_values_point(values, key, &record, false);
    return true;
}

static enum err put_with_head(struct kv_values *values, const struct kv_op *op,
                              struct kv_values_key *key)
{
    struct kv_values_parts parts = {op->value, buf_slice(op->payload)};
    size_t length = parts.head.length + parts.rest.length;
    size_t head = length;
    if (op->value.length > 0)
        head = values->head_bytes[op->family](op->key, op->value, length);
    else if (kv_values_divide(values, op->family, op->key, parts.rest, &parts))
        return kv_values_put_divided(values, key, parts, false);
    if (head == op->value.length && parts.rest.length >= KV_VALUES_LARGE_BYTES)
        return inherit(values, key, parts) ? ERR_OK
                                           : kv_values_put_divided(values, key, parts, false);
    if (length - head >= SHORT_BYTES || (head < length && values->has_grown[op->family]))
        move_later(values, op->family, op->key, length);
    kv_journal_stage(values->journal, op);
    return ERR_OK;
}

static enum err stage_with_head(struct kv_values *values, const struct kv_op *op)
{
    struct kv_values_key *key;
    enum err err = kv_values_touch(values, op->family, op->key, &key, NULL);
    if (err != ERR_OK)
        return err;
    if (op->kind == KV_OP_PUT)
        return put_with_head(values, op, key);
    kv_rocksdb_batch_delete(values->batch, op->family, op->key);
    return ERR_OK;
}

/* ---- short-lived families ---- */

static enum err put_for_heir(struct kv_values *values, const struct kv_op *op,
                             struct kv_values_key *key)
{
    struct slice heir = slice_of(op->heir_key, op->heir_key_length);
    const struct kv_values_parts parts = {op->value, buf_slice(op->payload)};
    struct kv_values_record record = record_of(parts, heir);
    record.has_heir = true;
    record.heir_hash = hash_bytes(heir, op->heir_family);
    enum err err =
        value_log_append(values->log, op->heir_family, heir, &parts.rest, 1, &record.pointer);
    if (err != ERR_OK)
        return err;
    values->may_have_heirs = true;
    kv_values_point(values, key, &record, true);
    return ERR_OK;
}

static enum err stage_short_lived(struct kv_values *values, const struct kv_op *op)
{
    bool has_heir = op->heir_key != NULL && values->head_bytes[op->heir_family] != NULL &&
                    buf_slice(op->payload).length >= KV_VALUES_LARGE_BYTES;
    if (has_heir || values->may_have_heirs) {
        struct kv_values_key *key;
        enum err err = kv_values_touch(values, op->family, op->key, &key, &values->inheritance);
        if (err != ERR_OK)
            return err;
        if (has_heir)
            return put_for_heir(values, op, key);
    }
    kv_journal_stage(values->journal, op);
    return ERR_OK;
}

bool kv_values_writes_divided(const struct kv_values *values, unsigned family)
{
    return values != NULL && values->is_upgraded &&
           (values->head_bytes[family] != NULL ||
            (values->has_heirs[family] && kv_journal_keeps(values->journal, family)));
}

enum err kv_values_stage_divided(struct kv_values *values, const struct kv_op *op)
{
    if (op->kind == KV_OP_DELETE_RANGE)
        return kv_values_stage(values, op);
    return values->has_heirs[op->family] ? stage_short_lived(values, op)
                                         : stage_with_head(values, op);
}
