#include "tools/gateway/object/opened.h"

#include <stdlib.h>

#include "base/sealed.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/s3/multipart.h"
#include "tools/gateway/text/encode.h"

struct opened {
    struct seal_reader *reader;
    struct slice stored; /* lent by the library, not read yet */
    struct slice plain;  /* lent last */
    size_t again;        /* so much of its end is lent again */
};

bool s3_is_sealed(const struct catena_info *info)
{
    return meta_is_sealed(slice_of(info->meta, info->meta_length));
}

/* Consecutive segments of an object that hold the wanted range. */
struct layout {
    struct seal_run *runs;
    size_t count;
    struct catena_part_offset begin;
};

/* Whether they reach the end of the range, and end where the object does if they are its last. */
static bool layout_fits(const struct layout *layout, const struct catena_info *info,
                        const struct sealed *sealed, struct seal_range wanted)
{
    struct catena_part_offset end = layout->begin;
    for (size_t i = 0; i < layout->count; i++) {
        end.content += layout->runs[i].bytes;
        end.stored += seal_stored_bytes(layout->runs[i].bytes);
    }
    return wanted.length == 0 ||
           (layout->begin.content <= wanted.offset &&
            wanted.offset + wanted.length <= end.content &&
            (end.stored == info->size ? end.content == sealed->size : end.content <= sealed->size));
}

/* How the parts lie, where the metadata does not tell: they have too many different sizes. */
static enum s3_error layout_of_parts(struct s3 *s3, const struct gw_route *route,
                                     const struct catena_info *info, struct seal_range wanted,
                                     struct layout *layout)
{
    struct catena_parts parts = {0};
    struct catena_info found = {0};
    struct catena_op_options options = s3_options_of(info);
    struct catena_part_selection selection = {.first = wanted.offset, .length = wanted.length};
    enum catena_status status =
        catena_select_parts(s3->gateway->client, gw_route_view(route), route->key,
                            route->key_length, selection, &options, &parts, &layout->begin, &found);
    bool is_same =
        found.version.epoch == info->version.epoch && found.version.lsn == info->version.lsn;
    enum s3_error error = status == CATENA_NO_KEY || (status == CATENA_OK && !is_same)
                              ? S3_SlowDown
                              : s3_error_of_status(status);
    layout->runs = gw_zalloc((parts.count + 1) * sizeof *layout->runs);
    layout->count = parts.count;
    for (size_t i = 0; i < parts.count && error == S3_OK; i++) {
        layout->runs[i].count = 1;
        if (!seal_plain_bytes(parts.items[i].size, &layout->runs[i].bytes))
            error = S3_InternalError;
    }
    catena_parts_release(&parts);
    catena_info_release(&found);
    return error;
}

static enum s3_error open_with(struct s3 *s3, const struct gw_route *route,
                               const struct catena_info *info, const struct sealed *sealed,
                               const uint8_t *key, struct seal_range wanted,
                               struct opened **ret_opened, struct seal_range *ret_stored,
                               const char **ret_detail)
{
    struct layout found = {0};
    bool has_runs = sealed->run_count > 0;
    enum s3_error error = has_runs ? S3_OK : layout_of_parts(s3, route, info, wanted, &found);
    if (error == S3_OK &&
        !(has_runs ? seal_runs_fit(sealed->runs, sealed->run_count, sealed->size, info->size)
                   : layout_fits(&found, info, sealed, wanted))) {
        *ret_detail = "The object is not as long as its metadata says: it is damaged.";
        error = S3_InternalError;
    }
    if (error == S3_OK) {
        wanted.offset -= found.begin.content;
        *ret_opened = gw_zalloc(sizeof **ret_opened);
        (*ret_opened)->reader =
            seal_reader_new(key, has_runs ? sealed->runs : found.runs,
                            has_runs ? sealed->run_count : found.count, wanted, ret_stored);
        ret_stored->offset += found.begin.stored;
    }
    free(found.runs);
    return error;
}

enum s3_error opened_new(struct s3 *s3, const struct gw_route *route,
                         const struct catena_info *info, enum encryption_side side,
                         struct seal_range wanted, struct opened **ret_opened,
                         struct seal_range *ret_stored, const char **ret_detail)
{
    struct gw_meta meta;
    uint8_t key[SEAL_KEY_BYTES];
    s3_decode_meta(info, &meta);
    enum s3_error error = encryption_find_key(s3, &meta, side, key, ret_detail);
    if (error == S3_OK)
        error = open_with(s3, route, info, meta.sealed, key, wanted, ret_opened, ret_stored,
                          ret_detail);
    explicit_bzero(key, sizeof key);
    gw_meta_release(&meta);
    return error;
}

enum catena_status opened_next(struct opened *opened, struct catena_get_stream *stream,
                               const uint8_t **ret_bytes, size_t *ret_length)
{
    if (opened == NULL) {
        const void *bytes = NULL;
        enum catena_status status =
            catena_get_stream_next(stream, HTTP_BUFFER_BYTES, &bytes, ret_length);
        *ret_bytes = bytes;
        return status;
    }
    struct slice *plain = &opened->plain;
    *ret_length = 0;
    if (opened->again > 0) {
        *ret_bytes = plain->data + plain->length - opened->again;
        *ret_length = opened->again;
        opened->again = 0;
        return CATENA_OK;
    }
    for (plain->length = 0; plain->length == 0;) {
        if (opened->stored.length == 0) {
            const void *bytes = NULL;
            size_t length = 0;
            enum catena_status status =
                catena_get_stream_next(stream, HTTP_BUFFER_BYTES, &bytes, &length);
            if (status != CATENA_OK || length == 0)
                return status;
            opened->stored = slice_of(bytes, length);
        }
        if (!seal_read(opened->reader, &opened->stored, plain))
            return CATENA_CORRUPT;
    }
    *ret_bytes = plain->data;
    *ret_length = plain->length;
    return CATENA_OK;
}

bool opened_all(struct opened *opened, struct slice stored, uint8_t *out, size_t length)
{
    size_t done = 0;
    struct slice plain;
    do {
        if (!seal_read(opened->reader, &stored, &plain) || plain.length > length - done)
            return false;
        if (plain.length > 0)
            memcpy(out + done, plain.data, plain.length);
        done += plain.length;
    } while (stored.length > 0);
    return done == length;
}

/* What was decrypted stays here; what was not comes again from the cluster. */
bool opened_pause(struct opened *opened, struct catena_get_stream *stream, size_t unsent)
{
    if (!catena_get_stream_pause(stream, opened->stored.length))
        return false;
    opened->stored = slice_of(NULL, 0);
    opened->again = unsent;
    return true;
}

bool opened_is_ready(const struct opened *opened)
{
    return opened->again > 0 || opened->stored.length > 0;
}

void opened_free(struct opened *opened)
{
    if (opened == NULL)
        return;
    seal_reader_free(opened->reader);
    free(opened);
}
