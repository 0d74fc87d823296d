/* Opening the value layer: the format of each family, and what its records point to. */
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values_internal.h"
#include "base/text.h"

/* The format of the rows of a family, kept in the setting "external/NAME". A family
 * without that setting has ordinary rows. */
#define FORMAT_POINTERS "1"

static enum err refuse(const char *family, bool is_older, char *ret_text, size_t text_size)
{
    if (ret_text != NULL)
        text_format(ret_text, text_size,
                    "the rows of family %s were written %s; this version cannot read them: start "
                    "with an empty directory",
                    family,
                    is_older ? "by an older version, with large values inside"
                             : "by another version, in another format of large values");
    return ERR_NOT_OURS;
}

static enum err find_row(struct kv_journal *journal, unsigned family, bool *ret_has_row,
                         char *ret_text, size_t text_size)
{
    struct kv_walk walk;
    struct slice none = slice_of(NULL, 0);
    struct slice key;
    struct slice row;
    kv_walk_open(&walk, journal, family, none, none);
    *ret_has_row = kv_walk_next(&walk, &key, &row);
    return kv_walk_close(&walk, ERR_IO, ret_text, text_size);
}

/* The rows of the family have the format that the options ask for; an empty one takes it. */
static enum err check_format(const struct kv_values_options *options, unsigned family,
                             char *ret_text, size_t text_size)
{
    const char *name = kv_rocksdb_family_name(options->db, family);
    bool is_external = options->external_min_bytes[family] > 0;
    char key[128];
    text_format(key, sizeof key, "external/%s", name);
    struct buf *format = NULL;
    enum err err = kv_rocksdb_get_setting(options->db, key, &format, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    bool is_marked = format != NULL;
    bool is_known = is_marked && slice_equal(buf_slice(format), slice_of_text(FORMAT_POINTERS));
    buf_unref(format);
    if (is_marked == is_external)
        return is_marked && !is_known ? refuse(name, false, ret_text, text_size) : ERR_OK;
    /* The setting is the first thing that was written: if it went with the log, so did records. */
    if (!is_marked)
        err = kv_rocksdb_check_wal(options->db, ret_text, text_size);
    bool has_row = false;
    if (err == ERR_OK)
        err = find_row(options->journal, family, &has_row, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    if (is_marked || has_row)
        return refuse(name, !is_marked, ret_text, text_size);
    return kv_rocksdb_put_setting(options->db, key, FORMAT_POINTERS, ret_text, text_size);
}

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
    for (unsigned i = 0; i < kv_rocksdb_family_count(options->db); i++) {
        enum err err = check_format(options, i, ret_text, text_size);
        if (err != ERR_OK)
            return err;
        has_external = has_external || options->external_min_bytes[i] > 0;
    }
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
    };
    memcpy(values->external_min_bytes, options->external_min_bytes,
           sizeof values->external_min_bytes);
    enum err err = open_log(values, options, ret_text, text_size);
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
