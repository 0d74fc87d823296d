/* Opening the value layer: what its records point to. */
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values_internal.h"
#include "base/text.h"

/* Every pointer of the family is counted; values are not read. */
static enum err count_family(struct kv_values *values, unsigned family)
{
    struct kv_walk walk;
    struct slice none = slice_of(NULL, 0);
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, values->journal, family, none, none);
    enum err err = ERR_OK;
    while (err == ERR_OK && kv_walk_next(&walk, &key, &row)) {
        enum kv_values_tag tag = KV_VALUES_PLAIN;
        struct slice plain;
        struct value_pointer pointer;
        err = kv_values_row_decode(row, &tag, &plain, &pointer);
        if (err == ERR_OK && tag == KV_VALUES_POINTER)
            value_log_count(values->log, &pointer, key.length);
    }
    enum err read_err = kv_walk_close(&walk, ERR_IO, NULL, 0);
    return read_err != ERR_OK ? read_err : err;
}

static enum err open_log(struct kv_values *values, const struct kv_values_options *options,
                         char *ret_text, size_t text_size)
{
    struct text path;
    text_init(&path);
    text_append(&path, "%s/values", kv_rocksdb_directory(values->db));
    const struct value_log_options log = {
        .directory = text_cstr(&path),
        .segment_bytes = options->segment_bytes,
        .system = options->system,
    };
    enum err err = value_log_open(&log, &values->log, ret_text, text_size);
    text_release(&path);
    for (unsigned i = 0; err == ERR_OK && i < kv_rocksdb_family_count(values->db); i++) {
        if (!kv_values_has(values, i))
            continue;
        err = count_family(values, i);
        if (err != ERR_OK && ret_text != NULL)
            text_format(ret_text, text_size, "the rows of family %s cannot be read: %s",
                        kv_rocksdb_family_name(values->db, i), err_text(err));
    }
    /* Only after walks without an error: it removes what they did not name. */
    if (err == ERR_OK)
        value_log_settle(values->log);
    return err;
}

/* Collection copies the live values of one segment before it removes that. */
static uint64_t collection_bytes(void *context)
{
    const struct kv_values *values = context;
    uint64_t segment_bytes = value_log_segment_bytes(values->log);
    uint64_t live_bytes = value_log_live_bytes(values->log);
    return segment_bytes < live_bytes ? segment_bytes : live_bytes;
}

enum err kv_values_open(const struct kv_values_options *options, struct kv_values **ret_values,
                        char *ret_text, size_t text_size)
{
    bool has_external = false;
    *ret_values = NULL;
    bool is_upgraded = false;
    enum err err = kv_values_check_formats(options, &is_upgraded, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    for (unsigned i = 0; i < kv_rocksdb_family_count(options->db); i++)
        has_external = has_external || options->external_min_bytes[i] > 0;
    if (!has_external)
        return ERR_OK;
    struct kv_values *values = mem_alloc(sizeof *values);
    *values = (struct kv_values){
        .db = options->db,
        .headroom = options->headroom,
        .journal = options->journal,
        .batch = kv_journal_staged_batch(options->journal),
        .reclaim = options->reclaim,
        .group = kv_values_group_new(),
        .is_upgraded = is_upgraded,
    };
    memcpy(values->external_min_bytes, options->external_min_bytes,
           sizeof values->external_min_bytes);
    err = open_log(values, options, ret_text, text_size);
    if (err != ERR_OK) {
        kv_values_close(values);
        return err;
    }
    kv_headroom_include(values->headroom, collection_bytes, values);
    *ret_values = values;
    return ERR_OK;
}

void kv_values_close(struct kv_values *values)
{
    if (values == NULL)
        return;
    kv_values_group_free(values->group);
    value_log_close(values->log);
    mem_free(values);
}

void kv_values_report_lost(const struct kv_values *values, char *ret_text, size_t text_size)
{
    value_log_tell_lost(values->log, ret_text, text_size);
}

struct value_log_stats kv_values_stats(const struct kv_values *values)
{
    return value_log_stats(values->log);
}

uint64_t kv_values_live_bytes(const struct kv_values *values)
{
    return value_log_live_bytes(values->log);
}
