/* The record format of each family, and the switch to the formats of feature level 7. */
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values_internal.h"
#include "base/text.h"

/* The format of the rows of a family, kept in the setting "external/NAME". A family
 * without that setting has ordinary rows. */
#define FORMAT_POINTERS "1"
#define FORMAT_UPGRADED "2" /* the same records, in a store after kv_values_upgrade */

static enum err refuse(const char *family, bool is_older, char *ret_text, size_t text_size)
{
    if (ret_text != NULL)
        text_format(ret_text, text_size,
                    "the rows of family %s were written %s; this version cannot read them: keep "
                    "the directory, and start the version that wrote it",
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
                             bool *is_upgraded, char *ret_text, size_t text_size)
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
    if (is_marked && slice_equal(buf_slice(format), slice_of_text(FORMAT_UPGRADED)))
        is_known = *is_upgraded = true;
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

enum err kv_values_check_formats(const struct kv_values_options *options, bool *ret_is_upgraded,
                                 char *ret_text, size_t text_size)
{
    enum err err = ERR_OK;
    *ret_is_upgraded = false;
    for (unsigned i = 0; i < kv_rocksdb_family_count(options->db) && err == ERR_OK; i++)
        err = check_format(options, i, ret_is_upgraded, ret_text, text_size);
    return err;
}

bool kv_values_is_upgraded(const struct kv_values *values)
{
    return values->is_upgraded;
}

/* The setting makes the switch atomic. It would keep older releases out too, but they would advise
 * the operator to empty the directory. The marker stops them earlier, and names the reason. */
enum err kv_values_upgrade(struct kv_values *values, char *ret_text, size_t text_size)
{
    if (values->is_upgraded)
        return ERR_OK;
    if (!kv_headroom_claim_flush(values->headroom, 0) ||
        !kv_headroom_claim_manifest(values->headroom))
        return ERR_BUSY;
    unsigned family = 0;
    while (!kv_values_has(values, family))
        family++;
    char key[128];
    text_format(key, sizeof key, "external/%s", kv_rocksdb_family_name(values->db, family));
    enum err err = kv_rocksdb_mark_upgraded(values->db, ret_text, text_size);
    if (err == ERR_OK)
        err = kv_rocksdb_put_setting(values->db, key, FORMAT_UPGRADED, ret_text, text_size);
    values->is_upgraded = err == ERR_OK;
    if (values->is_upgraded)
        kv_values_counts_begin(&values->counts);
    return err;
}

enum err kv_values_restore_format(struct kv_rocksdb *db, unsigned family, bool is_marked,
                                  bool may_be_upgraded, char *ret_text, size_t text_size)
{
    char key[128];
    text_format(key, sizeof key, "external/%s", kv_rocksdb_family_name(db, family));
    struct buf *format = NULL;
    enum err err = kv_rocksdb_get_setting(db, key, &format, ret_text, text_size);
    bool is_lost = format == NULL;
    bool says_upgraded = slice_equal(buf_slice(format), slice_of_text(FORMAT_UPGRADED));
    bool is_upgraded = is_marked || says_upgraded || (is_lost && may_be_upgraded);
    buf_unref(format);
    if (err == ERR_OK && is_upgraded)
        err = kv_rocksdb_mark_upgraded(db, ret_text, text_size);
    if (err == ERR_OK && (is_lost || is_upgraded != says_upgraded))
        err = kv_rocksdb_put_setting(db, key, is_upgraded ? FORMAT_UPGRADED : FORMAT_POINTERS,
                                     ret_text, text_size);
    return err;
}
