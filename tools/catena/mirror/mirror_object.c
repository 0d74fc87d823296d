#include "tools/catena/mirror/mirror_object.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/object_meta.h"
#include "base/sealed.h"
#include "tools/catena/copy/content.h"

enum {
    DIGITS = 16,
    VALUE_DIGITS = 2 * DIGITS,
    STAMP_DIGITS = 3 * DIGITS,
    OVERLAP_BYTES = 4096,
};

/* ---- stamps ---- */

static struct slice meta_of(const struct catena_info *info)
{
    return slice_of(info->meta, info->meta_length);
}

static bool has_parts(const struct catena_info *info)
{
    return info->part_count > 0 || catena_info_is_appended(info);
}

/* size, checksum: of the copy. */
static struct slice make_stamp(const struct catena_info *source, uint64_t size, uint64_t checksum,
                               char stamp[STAMP_DIGITS + 1])
{
    const struct catena_info prefix = {.size = size, .upload = source->upload};
    text_format(stamp, STAMP_DIGITS + 1, "%016" PRIx64 "%016" PRIx64 "%016" PRIx64,
                mirror_value_print(source), checksum, mirror_value_print(&prefix));
    return slice_of(stamp, catena_info_is_appended(source) ? STAMP_DIGITS : VALUE_DIGITS);
}

/* The last one: a copy of a copy has its source's too. */
static struct slice find_stamp(const struct catena_info *info)
{
    struct slice stamp = {0};
    struct slice bytes;
    unsigned kind;
    for (size_t offset = 0; gw_records_next(meta_of(info), &offset, &kind, &bytes);)
        if (kind == GW_RECORD_MIRROR)
            stamp = bytes;
    return stamp;
}

/* The source's metadata, with the stamp if one is needed. False: that cannot be added. */
static bool meta_of_copy(const struct catena_info *source, struct slice stamp,
                         struct gw_record_writer *meta)
{
    struct slice given = meta_of(source);
    if (given.length > 0)
        memcpy(meta->out, given.data, given.length);
    meta->length = given.length;
    if (!has_parts(source))
        return true;
    if (given.length == 0)
        gw_records_begin(meta, meta->out);
    else if (!gw_records_are_in(given) && !meta_is_sealed(given))
        return false;
    gw_records_put(meta, GW_RECORD_MIRROR, stamp, (struct slice){0});
    return !meta->is_full;
}

/* The update that publishes a copy. Its metadata is in `meta`. */
static struct catena_op_options stamped(struct catena_op_options op,
                                        const struct catena_info *source, uint64_t checksum,
                                        struct gw_record_writer *meta)
{
    char stamp[STAMP_DIGITS + 1];
    (void)meta_of_copy(source, make_stamp(source, source->size, checksum, stamp), meta);
    op.meta = meta->out;
    op.meta_length = meta->length;
    return op;
}

static bool is_copy(const struct catena_info *copy, const struct catena_info *source)
{
    char text[STAMP_DIGITS + 1];
    uint8_t bytes[GW_META_BYTES_MAX];
    struct gw_record_writer meta = {.out = bytes};
    struct slice stamp = make_stamp(source, copy->size, has_parts(copy) ? 0 : copy->checksum, text);
    if (find_stamp(copy).length == VALUE_DIGITS) /* releases before 0.5 wrote no more */
        stamp.length = VALUE_DIGITS;
    return copy->size == source->size &&
           (has_parts(source) || copy->checksum == source->checksum) &&
           meta_of_copy(source, stamp, &meta) &&
           slice_equal(slice_of(bytes, meta.length), meta_of(copy));
}

bool mirror_object_is_same(const struct catena_info *a, const struct catena_info *b)
{
    return is_copy(a, b) || is_copy(b, a);
}

/* ---- values ---- */

/* The open value, or with `appends` the rest of it. */
static struct mirror_result send_value(struct mirror_source *source, struct mirror_destination to,
                                       bool appends)
{
    uint8_t bytes[GW_META_BYTES_MAX];
    struct gw_record_writer meta = {.out = bytes};
    struct catena_put_stream *stream = NULL;
    bool is_joined = !appends && catena_info_is_appended(&source->info);
    struct checksum_stream *sum = is_joined ? checksum_stream_new() : NULL;
    to.op = stamped(to.op, &source->info, 0, &meta);
    struct mirror_result result = mirror_source_stage(source, &to, appends, sum, &stream);
    if (is_joined) {
        to.op = stamped(to.op, &source->info, checksum_stream_value(sum), &meta);
        checksum_stream_free(sum);
    }
    if (is_joined && result.outcome == MIRROR_DONE)
        result = mirror_result_of(catena_put_stream_set_options(stream, &to.op), "target");
    if (result.outcome == MIRROR_DONE)
        return mirror_result_of(catena_put_stream_commit(stream, NULL), "target");
    catena_put_stream_abort(stream);
    return result;
}

struct mirror_result mirror_object_copy(struct mirror_source *source,
                                        const struct mirror_destination *to)
{
    struct mirror_result result = mirror_source_open_stored(source, 0);
    return result.outcome == MIRROR_DONE ? send_value(source, *to, false) : result;
}

/* ---- appended values ---- */

static bool has_grown(const struct catena_info *source, const struct catena_info *there)
{
    return catena_info_is_appended(source) && there->size > 0 && there->size < source->size;
}

static bool is_stamped_prefix(const struct catena_info *source, const struct catena_info *there)
{
    char wanted[STAMP_DIGITS + 1];
    struct slice found = find_stamp(there);
    (void)make_stamp(source, there->size, has_parts(there) ? 0 : there->checksum, wanted);
    return found.length == STAMP_DIGITS &&
           memcmp(found.data + DIGITS, wanted + DIGITS, STAMP_DIGITS - DIGITS) == 0;
}

/* *ret_continues: the source begins with the bytes of `there`, and is open behind them.
 *
 * Before its first append an object has no append id, so then its old bytes are read and compared
 * with the copy's. With a stamp, only the last ones are compared: a chain that was
 * restarted from a stale replica can continue the same append id with other bytes. */
static struct mirror_result open_behind(struct mirror_source *source,
                                        const struct mirror_destination *to,
                                        const struct catena_info *there, bool *ret_continues)
{
    bool is_stamped = is_stamped_prefix(&source->info, there);
    uint64_t offset = is_stamped && there->size > OVERLAP_BYTES ? there->size - OVERLAP_BYTES : 0;
    uint64_t expected = there->checksum;
    uint64_t found = 0;
    if (!is_stamped && catena_info_is_appended(there))
        return mirror_plainly(MIRROR_DONE);
    struct mirror_result result = mirror_source_open_stored(source, offset);
    if (result.outcome != MIRROR_DONE || !has_grown(&source->info, there) ||
        is_stamped != is_stamped_prefix(&source->info, there))
        return result;
    if (is_stamped || has_parts(there)) {
        struct catena_get_stream *copy = NULL;
        enum catena_status status =
            catena_get_stream_open(to->client, to->bucket, to->key.data, to->key.length, offset,
                                   there->size - offset, NULL, &copy, NULL);
        if (status == CATENA_OK)
            status = content_read_stream(source->pool, copy, there->size - offset, &expected);
        result = mirror_result_of(status, "target");
        catena_get_stream_close(copy);
    }
    if (result.outcome == MIRROR_DONE)
        result = mirror_result_of(
            content_read_stream(source->pool, source->stream, there->size - offset, &found),
            "source");
    *ret_continues = result.outcome == MIRROR_DONE && found == expected;
    return result;
}

struct mirror_result mirror_object_update(struct mirror_source *source,
                                          const struct mirror_destination *to,
                                          const struct catena_info *there)
{
    bool continues = false;
    if (!has_grown(&source->info, there))
        return mirror_object_copy(source, to);
    struct mirror_result result = open_behind(source, to, there, &continues);
    if (continues) {
        source->size = source->info.size - there->size;
        result = send_value(source, *to, true);
    }
    /* A target refuses appends if it keeps versions, or if the copy has too many parts. */
    if (result.outcome != MIRROR_REFUSED && (continues || result.outcome != MIRROR_DONE))
        return result;
    free(result.why);
    return mirror_object_copy(source, to);
}
