/* GetObject and HeadObject. */
#include "tools/gateway/ops/op_get.h"

#include <stdlib.h>

#include "tools/gateway/auth/auth.h"
#include "tools/gateway/object/opened.h"
#include "tools/gateway/object/protection.h"
#include "tools/gateway/response/early.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/response/website_read.h"
#include "tools/gateway/s3/condition.h"
#include "tools/gateway/s3/multipart.h"
#include "tools/gateway/s3/range.h"
#include "tools/gateway/state/op.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

enum { MOVED_TRIES = 10, SHORT_READ_BYTES = 64 << 20 };

/* What part of the object is wanted. */
struct wanted {
    bool has_range;
    uint32_t part; /* ?partNumber; 0: none */
    struct gw_range range;
    struct gw_part found; /* of an object that was assembled from parts */
    bool is_found;
};

static enum s3_error read_wanted(struct s3 *s3, struct wanted *wanted)
{
    const char *header = gw_header(s3->request, "range");
    const char *part = gw_query_get(&s3->query, "partNumber");
    *wanted = (struct wanted){.range = {.length = UINT64_MAX}};
    if (part != NULL) {
        uint64_t number = 0;
        if (header != NULL)
            return S3_InvalidRequest;
        if (!gw_parse_u64(part, &number) || number < 1 || number > CATENA_PARTS_MAX)
            return S3_InvalidArgument;
        wanted->part = (uint32_t)number;
        return S3_OK;
    }
    wanted->has_range = header != NULL && gw_range_parse(header, &wanted->range);
    return S3_OK;
}

/* False: the request is answered, and there is no info to release. */
static bool stat_object(struct s3 *s3, struct catena_info *ret_info)
{
    const struct gw_route *route = &s3->route;
    struct catena_op_options options = s3_read_options(s3);
    enum catena_status status = catena_stat(s3->gateway->client, gw_route_view(route), route->key,
                                            route->key_length, &options, ret_info);
    if (status != CATENA_OK) {
        s3_fail_read(s3, status, ret_info);
        catena_info_release(ret_info);
    }
    return status == CATENA_OK;
}

bool s3_read_found(struct s3 *s3, struct catena_info *ret_info, struct gw_meta *ret_meta)
{
    if (!stat_object(s3, ret_info))
        return false;
    s3_decode_meta(ret_info, ret_meta);
    enum s3_error error = s3_judge_found(s3, ret_meta);
    if (error == S3_OK)
        return true;
    s3_fail(s3, error, NULL);
    gw_meta_release(ret_meta);
    catena_info_release(ret_info);
    return false;
}

bool s3_open_found(struct s3 *s3, const struct catena_info *info, struct gw_meta *ret_meta)
{
    const char *detail = NULL;
    s3_decode_meta(info, ret_meta);
    enum s3_error error = s3_judge_found(s3, ret_meta);
    if (error == S3_OK)
        error = encryption_find_key(s3, ret_meta, ENCRYPTION_OBJECT, NULL, &detail);
    if (error == S3_OK)
        return true;
    gw_meta_release(ret_meta);
    s3_fail(s3, error, detail);
    return false;
}

/* Looks the part up and makes it the range. An object that was put in one piece is its own part 1.
 * False: the request is answered. */
static bool find_part(struct s3 *s3, struct wanted *wanted, struct catena_info *info)
{
    struct catena_parts parts = {0};
    struct catena_op_options options = s3_read_options(s3);
    struct catena_part_selection one = {.by_number = true, .first = wanted->part, .length = 1};
    struct catena_part_offset offset;
    enum catena_status status =
        catena_select_parts(s3->gateway->client, gw_route_view(&s3->route), s3->route.key,
                            s3->route.key_length, one, &options, &parts, &offset, info);
    if (status != CATENA_OK) {
        s3_fail_read(s3, status, info);
        catena_info_release(info);
        return false;
    }
    wanted->range = (struct gw_range){.length = s3_size(info)};
    wanted->is_found =
        s3_has_parts(info) && parts.count == 1 && parts.items[0].number == wanted->part;
    if (wanted->is_found) {
        const struct catena_part *part = &parts.items[0];
        gw_part_decode(slice_of(part->meta, part->meta_length), part->checksum, part->version.epoch,
                       part->version.lsn, &wanted->found);
        wanted->range = (struct gw_range){.offset = offset.content,
                                          .length = gw_part_size(&wanted->found, part->size)};
    }
    bool is_there = wanted->is_found || (!s3_has_parts(info) && wanted->part == 1);
    catena_parts_release(&parts);
    if (!is_there) {
        enum s3_error error = s3_judge_info(s3, info);
        s3_fail(s3, error == S3_OK ? S3_InvalidPartNumber : error, NULL);
        catena_info_release(info);
    }
    return is_there;
}

/* The range is for those who know the rest of this very object (a download that goes on). */
static void apply_if_range(const struct s3 *s3, struct wanted *wanted,
                           const struct catena_info *info)
{
    const char *value = gw_header(s3->request, "if-range");
    struct gw_meta meta;
    if (value == NULL || !wanted->has_range)
        return;
    s3_decode_meta(info, &meta);
    if (!gw_if_range_holds(value, meta.etag, info->mtime_ms)) {
        wanted->has_range = false;
        wanted->range = (struct gw_range){.length = UINT64_MAX};
    }
    gw_meta_release(&meta);
}

static void add_content_headers(struct s3 *s3, const struct gw_meta *meta)
{
    for (int i = 0; i < GW_CONTENT_COUNT; i++) {
        const char *value = gw_query_get(&s3->query, gw_content_overrides[i]);
        if (value == NULL)
            value = meta->content[i];
        if (value == NULL && i == GW_CONTENT_TYPE)
            value = "binary/octet-stream";
        if (value != NULL)
            http_add_header(s3->exchange, gw_content_headers[i], value);
    }
    if (meta->redirect != NULL)
        http_add_header(s3->exchange, GW_REDIRECT_HEADER, meta->redirect);
    for (size_t i = 0; i < meta->user_count; i++) {
        struct text name;
        struct text text;
        text_init(&name);
        text_init(&text);
        text_append(&name, "x-amz-meta-%s", meta->user[i].name);
        gw_word_encode(&text, meta->user[i].value);
        http_add_header(s3->exchange, text_cstr(&name), text_cstr(&text));
        text_release(&name);
        text_release(&text);
    }
}

/* Clients do not ask for what is in an archive unless it was restored; here it always is. */
static void add_class(struct s3 *s3, const char *class)
{
    if (strcmp(class, "STANDARD") != 0)
        http_add_header(s3->exchange, "x-amz-storage-class", class);
    if (strcmp(class, "GLACIER") == 0 || strcmp(class, "DEEP_ARCHIVE") == 0)
        http_add_header(s3->exchange, "x-amz-restore",
                        "ongoing-request=\"false\", expiry-date=\"Fri, 31 Dec 9999 00:00:00 GMT\"");
}

/* Of the whole object with the whole object, of a part with the part; none with a range. */
static void add_checksum(struct s3 *s3, const struct wanted *wanted, const struct gw_meta *meta,
                         unsigned status)
{
    const char *mode = gw_header(s3->request, "x-amz-checksum-mode");
    char text[GW_CHECKSUM_TEXT_SIZE];
    if (mode == NULL || !gw_is_equal_ignoring_case(mode, "ENABLED"))
        return;
    if (wanted->is_found && wanted->found.checksum_kind != GW_CHECKSUM_NONE) {
        http_add_header(s3->exchange, gw_checksum_header(wanted->found.checksum_kind),
                        gw_part_checksum(&wanted->found, text));
        http_add_header(s3->exchange, "x-amz-checksum-type",
                        gw_checksum_type_name(meta->checksum_type));
    } else if (status == 200) {
        s3_add_checksum(s3, meta);
    }
}

static void fail_range(struct s3 *s3, uint64_t size)
{
    char text[48];
    http_add_header(s3->exchange, "Content-Range",
                    text_format(text, sizeof text, "bytes */%llu", (unsigned long long)size));
    s3_fail(s3, S3_InvalidRange, NULL);
}

/* Conditions and range against what was found. Returns the status, 200 or 206; 0: the request is
 * answered. Headers are added. */
static unsigned decide(struct s3 *s3, const struct wanted *wanted, const struct catena_info *info,
                       uint64_t *ret_offset, uint64_t *ret_length)
{
    struct gw_meta meta;
    char time[GW_TIME_SIZE];
    struct gw_read_conditions conditions = gw_read_conditions_of(s3->request, false);
    if (!s3_open_found(s3, info, &meta))
        return 0;
    if (website_read_ends(s3->website_read, &meta)) {
        gw_meta_release(&meta);
        return 0;
    }
    uint64_t size = s3_size(info);
    *ret_offset = wanted->part != 0 ? wanted->range.offset : 0;
    *ret_length = wanted->part != 0 ? wanted->range.length : size;
    unsigned status = wanted->part != 0 && *ret_length > 0 ? 206 : 200;
    enum s3_error error = gw_read_conditions_check(&conditions, meta.etag, info->mtime_ms);
    if (error != S3_PreconditionFailed) {
        s3_add_etag(s3, meta.etag);
        http_add_header(s3->exchange, "Last-Modified", gw_http_time_format(info->mtime_ms, time));
        s3_add_version(s3, info);
    }
    if (error != S3_OK) {
        s3_name(s3, "Condition", gw_read_condition_name(&conditions, error));
        s3_fail(s3, error, NULL);
        status = 0;
    } else if (wanted->has_range && !gw_range_fit(&wanted->range, size, ret_offset, ret_length)) {
        fail_range(s3, size);
        status = 0;
    } else if (wanted->has_range) {
        status = *ret_length > 0 ? 206 : 200;
    }
    if (status != 0) {
        http_add_header(s3->exchange, "Accept-Ranges", "bytes");
        add_content_headers(s3, &meta);
        add_class(s3, meta.storage_class);
        add_checksum(s3, wanted, &meta, status);
        s3_add_encryption(s3, &meta);
        s3_add_protection(s3, info, &meta.tags);
        if (!s3_has_version(s3->version) ||
            !s3_has_version(catena_info_id(info, NULL))) /* else it may be noncurrent */
            s3_add_expiration(s3, size, info->mtime_ms, &meta.tags);
        if (meta.tags.count > 0 && s3_may_see(s3, "GetObjectTagging", &meta.tags))
            s3_add_u64(s3, "x-amz-tagging-count", meta.tags.count);
        if (wanted->part != 0 && s3_has_parts(info))
            s3_add_u64(s3, "x-amz-mp-parts-count", info->part_count);
    }
    if (status != 0 && s3_is_over_budget(s3)) { /* headers may be missing */
        http_clear_headers(s3->exchange);
        s3_fail(s3, S3_AccessDenied, NULL);
        status = 0;
    }
    if (status == 206) {
        char text[80];
        http_add_header(s3->exchange, "Content-Range",
                        text_format(text, sizeof text, "bytes %llu-%llu/%llu",
                                    (unsigned long long)*ret_offset,
                                    (unsigned long long)(*ret_offset + *ret_length - 1),
                                    (unsigned long long)size));
    }
    gw_meta_release(&meta);
    return website_read_status(s3->website_read, status);
}

static void respond_head(struct s3 *s3, const struct wanted *wanted, const struct catena_info *info)
{
    uint64_t offset = 0;
    uint64_t length = 0;
    unsigned answer = decide(s3, wanted, info, &offset, &length);
    if (answer == 0)
        return;
    s3_add_common_headers(s3);
    http_respond_head(s3->exchange, answer, length);
}

bool op_head_start(struct s3 *s3)
{
    const struct gw_route *route = &s3->route;
    struct catena_op_options options = s3_read_options(s3);
    return gw_query_get(&s3->query, "partNumber") == NULL &&
           catena_stat_async(s3->gateway->client, gw_route_view(route), route->key,
                             route->key_length, &options, s3_end_early, s3) == CATENA_OK;
}

bool op_head_resume(struct s3 *s3)
{
    struct wanted wanted;
    (void)read_wanted(s3, &wanted); /* without a part it cannot fail */
    if (s3->early.status != CATENA_OK) {
        s3_fail_read(s3, s3->early.status, &s3->early.info);
        return true;
    }
    apply_if_range(s3, &wanted, &s3->early.info);
    respond_head(s3, &wanted, &s3->early.info);
    return true;
}

void op_head_object(struct s3 *s3)
{
    struct wanted wanted;
    struct catena_info info = {0};
    enum s3_error error = read_wanted(s3, &wanted);
    if (error != S3_OK) {
        s3_fail(s3, error, NULL);
        return;
    }
    if (wanted.part != 0 ? !find_part(s3, &wanted, &info) : !stat_object(s3, &info))
        return;
    apply_if_range(s3, &wanted, &info);
    respond_head(s3, &wanted, &info);
    catena_info_release(&info);
}

static bool is_same_version(const struct catena_info *a, const struct catena_info *b)
{
    return a->version.epoch == b->version.epoch && a->version.lsn == b->version.lsn;
}

/* Opening a stream fetches the list of all parts in its range, which a 304 or 412 does not need. So
 * the conditions of a long read are checked first. A short one saves that round trip. */
static bool checks_first(const struct s3 *s3, uint64_t length)
{
    if (length <= SHORT_READ_BYTES)
        return false;
    struct gw_read_conditions conditions = gw_read_conditions_of(s3->request, false);
    return conditions.if_match != NULL || conditions.if_none_match != NULL ||
           conditions.if_modified_since != NULL || conditions.if_unmodified_since != NULL;
}

/* True: a condition does not hold, and the request is answered. */
static bool ends_by_condition(struct s3 *s3, const struct wanted *wanted,
                              const struct catena_info *info)
{
    struct gw_meta meta;
    struct gw_read_conditions conditions = gw_read_conditions_of(s3->request, false);
    s3_decode_meta(info, &meta);
    bool holds = gw_read_conditions_check(&conditions, meta.etag, info->mtime_ms) == S3_OK;
    gw_meta_release(&meta);
    uint64_t offset = 0;
    uint64_t length = 0;
    return !holds && decide(s3, wanted, info, &offset, &length) == 0;
}

/* Looks at the object, if that decides what is read of it. A suffix range needs the size, a part
 * its place, If-Range the ETag. False: the request is answered. */
static bool look(struct s3 *s3, struct wanted *wanted, struct catena_info *seen, bool *ret_looked)
{
    bool has_condition = wanted->has_range && gw_header(s3->request, "if-range") != NULL;
    *ret_looked = wanted->part != 0 || wanted->range.is_suffix || has_condition;
    if (wanted->part != 0)
        return find_part(s3, wanted, seen);
    if (!*ret_looked && (s3->early.was_checked || !checks_first(s3, wanted->range.length)))
        return true;
    if (!stat_object(s3, seen))
        return false;
    apply_if_range(s3, wanted, seen);
    if (!ends_by_condition(s3, wanted, seen))
        return true;
    catena_info_release(seen);
    return false;
}

/* The version that was looked at is then read, or the whole is tried again. False: the request is
 * answered. */
static bool open_download(struct s3 *s3, struct wanted *wanted, struct catena_info *info)
{
    const struct gw_route *route = &s3->route;
    for (int i = 0; i < MOVED_TRIES; i++) {
        struct catena_info seen = {0};
        bool has_looked = false;
        if (!look(s3, wanted, &seen, &has_looked))
            return false;
        uint64_t offset = wanted->range.offset;
        uint64_t length = wanted->range.length;
        if (wanted->range.is_suffix) {
            length = 0;
            (void)gw_range_fit(&wanted->range, seen.size, &offset, &length);
        }
        struct catena_op_options options = s3_read_options(s3);
        enum catena_status status = catena_get_stream_open(
            s3->gateway->client, gw_route_view(route), route->key, route->key_length, offset,
            length, &options, &s3->download, info);
        bool is_right = !has_looked || is_same_version(info, &seen);
        catena_info_release(&seen);
        if (status != CATENA_OK) {
            s3_fail_read(s3, status, info);
            catena_info_release(info);
            return false;
        }
        if (is_right)
            return true;
        catena_get_stream_close(s3->download);
        s3->download = NULL;
        catena_info_release(info);
        *info = (struct catena_info){0};
    }
    s3_fail(s3, S3_SlowDown, NULL);
    return false;
}

/* The next bytes of the wanted part. */
static enum catena_status read_next(struct s3 *s3, const uint8_t **ret_bytes, size_t *ret_length)
{
    const uint8_t *bytes = NULL;
    enum catena_status status = opened_next(s3->opened, s3->download, &bytes, ret_length);
    if (status == CATENA_OK && (*ret_length == 0 || *ret_length > s3->download_rest))
        status = CATENA_INTERNAL; /* not as long as its own size */
    if (status != CATENA_OK)
        return status;
    *ret_bytes = bytes;
    s3->download_rest -= *ret_length;
    return CATENA_OK;
}

bool op_get_produce(struct s3 *s3, const uint8_t **ret_bytes, size_t *ret_length)
{
    if (s3->first_length == 0)
        return read_next(s3, ret_bytes, ret_length) == CATENA_OK;
    *ret_bytes = s3->first;
    *ret_length = s3->first_length;
    s3->first_length = 0;
    return true;
}

bool op_get_pause(struct s3 *s3, size_t unsent)
{
    if (s3->download == NULL || s3->first_length > 0)
        return false;
    if (s3->opened != NULL ? !opened_pause(s3->opened, s3->download, unsent)
                           : !catena_get_stream_pause(s3->download, unsent))
        return false;
    s3->download_rest += unsent;
    return true;
}

/* The first bytes are read before the answer begins: a failure still gets its own status. */
static void respond_object(struct s3 *s3, unsigned answer, uint64_t length)
{
    enum catena_status status = CATENA_OK;
    s3->download_rest = length;
    if (length > 0)
        status = read_next(s3, &s3->first, &s3->first_length);
    if (status != CATENA_OK) {            /* replaced and purged between two steps: ask again */
        http_clear_headers(s3->exchange); /* the object's: an error has its own */
        if (status == CATENA_NO_KEY)
            s3_fail(s3, S3_SlowDown, NULL);
        else if (!s3_fail_if_fragments_lack(s3, status))
            s3_fail_status(s3, status);
        return;
    }
    s3_add_common_headers(s3);
    if (s3->download_rest == 0)
        http_respond(s3->exchange, answer, s3->first, s3->first_length);
    else
        http_respond_stream(s3->exchange, answer, length);
}

static void on_opened(void *context, const struct catena_result *result,
                      struct catena_get_stream *stream)
{
    struct s3 *s3 = context;
    s3->download = stream;
    if (result->status == CATENA_OK && stream == NULL) {
        s3->value = (uint8_t *)gw_copy_bytes(result->value, result->value_length);
        s3->value_length = result->value_length;
    }
    s3_end_early(s3, result);
}

/* Of a whole object. */
bool op_get_start(struct s3 *s3)
{
    const struct gw_route *route = &s3->route;
    struct catena_op_options options = s3_read_options(s3);
    if (gw_header(s3->request, "range") != NULL || gw_query_get(&s3->query, "partNumber") != NULL)
        return false;
    if (checks_first(s3, UINT64_MAX))
        return op_head_start(s3);
    return catena_get_stream_open_async(s3->gateway->client, gw_route_view(route), route->key,
                                        route->key_length, &options, on_opened, s3) == CATENA_OK;
}

static void fail_opening(struct s3 *s3, enum s3_error error, const char *detail)
{
    http_clear_headers(s3->exchange); /* the object's: an error has its own */
    s3_fail(s3, error, detail);
}

/* In place of the stored value. False: the request is answered. */
static bool open_value(struct s3 *s3, size_t length)
{
    struct opened *opened = NULL;
    struct seal_range stored;
    const char *detail = NULL;
    uint8_t *plain = gw_zalloc(length + 1);
    enum s3_error error =
        opened_new(s3, &s3->route, &s3->early.info, ENCRYPTION_OBJECT,
                   (struct seal_range){.length = length}, &opened, &stored, &detail);
    if (error == S3_OK && !opened_all(opened, slice_of(s3->value, s3->value_length), plain, length))
        error = S3_InternalError;
    opened_free(opened);
    free(s3->value);
    s3->value = plain;
    s3->value_length = length;
    if (error != S3_OK)
        fail_opening(s3, error, detail);
    return error == S3_OK;
}

/* A value that came with the answer. */
static void respond_value(struct s3 *s3)
{
    struct wanted wanted;
    uint64_t offset = 0;
    uint64_t length = 0;
    (void)read_wanted(s3, &wanted); /* without a part it cannot fail */
    unsigned answer = decide(s3, &wanted, &s3->early.info, &offset, &length);
    if (answer == 0 || (s3_is_sealed(&s3->early.info) && !open_value(s3, length)))
        return;
    s3_add_common_headers(s3);
    http_respond_owned(s3->exchange, answer, s3->value, s3->value_length);
    s3->value = NULL;
}

/* After the stat of a conditional get. False: the conditions hold, and a worker opens the object.
 */
static bool resume_checked(struct s3 *s3)
{
    const struct wanted whole = {.range = {.length = UINT64_MAX}};
    if (ends_by_condition(s3, &whole, &s3->early.info))
        return true;
    s3->early.has_ended = false;
    s3->early.was_checked = true;
    if (s3->early.info.size > BOUND_INLINE_BYTES)
        http_be_bulk(s3->exchange);
    return false;
}

bool op_get_resume(struct s3 *s3)
{
    if (s3->early.status == CATENA_OK && checks_first(s3, UINT64_MAX))
        return resume_checked(s3);
    if (s3->early.status != CATENA_OK)
        s3_fail_read(s3, s3->early.status, &s3->early.info);
    else if (s3->download == NULL)
        respond_value(s3);
    else
        http_be_bulk(s3->exchange); /* its bytes have to be waited for */
    return s3->download == NULL;
}

enum opening { OPENING_DONE, OPENING_FAILED /* answered */, OPENING_MOVED };

/* The stream is there; if the object is encrypted, it becomes one of what has to be read for the
 * range. */
static enum opening open_sealed(struct s3 *s3, const struct wanted *wanted,
                                const struct catena_info *info, uint64_t offset, uint64_t length)
{
    bool has_all = !wanted->has_range && wanted->part == 0; /* the stream that is there */
    const struct gw_route *route = &s3->route;
    struct seal_range stored;
    struct catena_info found = {0};
    const char *detail = NULL;
    if (!s3_is_sealed(info) || length == 0)
        return OPENING_DONE;
    enum s3_error error = opened_new(s3, route, info, ENCRYPTION_OBJECT,
                                     (struct seal_range){.offset = offset, .length = length},
                                     &s3->opened, &stored, &detail);
    if (error == S3_SlowDown)
        return OPENING_MOVED;
    if (error != S3_OK) {
        fail_opening(s3, error, detail);
        return OPENING_FAILED;
    }
    if (has_all && stored.length == info->size)
        return OPENING_DONE;
    catena_get_stream_close(s3->download);
    s3->download = NULL;
    struct catena_op_options options = s3_options_of(info);
    enum catena_status status = catena_get_stream_open(
        s3->gateway->client, gw_route_view(route), route->key, route->key_length, stored.offset,
        stored.length, &options, &s3->download, &found);
    bool is_same = status == CATENA_OK && is_same_version(&found, info);
    catena_info_release(&found);
    if (is_same)
        return OPENING_DONE;
    if (status == CATENA_OK || status == CATENA_NO_KEY)
        return OPENING_MOVED;
    fail_opening(s3, s3_error_of_status(status), NULL);
    return OPENING_FAILED;
}

bool op_get_respond_opened(struct s3 *s3, const struct catena_info *info)
{
    const struct wanted whole = {.range = {.length = UINT64_MAX}};
    uint64_t offset = 0;
    uint64_t length = 0;
    unsigned answer = decide(s3, &whole, info, &offset, &length);
    enum opening opening =
        answer == 0 ? OPENING_FAILED : open_sealed(s3, &whole, info, offset, length);
    if (opening == OPENING_MOVED)
        fail_opening(s3, S3_SlowDown, NULL);
    if (opening != OPENING_DONE)
        return false;
    s3->download_rest = length;
    http_respond_stream(s3->exchange, answer, length);
    return true;
}

/* What was found is of a version that is gone. */
static void start_again(struct s3 *s3)
{
    http_clear_headers(s3->exchange);
    opened_free(s3->opened);
    s3->opened = NULL;
    catena_get_stream_close(s3->download);
    s3->download = NULL;
    s3->early.has_ended = false;
}

void op_get_object(struct s3 *s3)
{
    struct wanted wanted;
    enum s3_error error = read_wanted(s3, &wanted);
    if (error != S3_OK) {
        s3_fail(s3, error, NULL);
        return;
    }
    for (int i = 0; i < MOVED_TRIES; i++) {
        struct catena_info opened = {0};
        bool is_open = s3->early.has_ended;
        if (!is_open && !open_download(s3, &wanted, &opened))
            return;
        const struct catena_info *info = is_open ? &s3->early.info : &opened;
        uint64_t offset = 0;
        uint64_t length = 0;
        unsigned answer = decide(s3, &wanted, info, &offset, &length);
        enum opening opening =
            answer == 0 ? OPENING_FAILED : open_sealed(s3, &wanted, info, offset, length);
        catena_info_release(&opened);
        if (opening == OPENING_DONE)
            respond_object(s3, answer, length);
        if (opening != OPENING_MOVED)
            return;
        start_again(s3);
    }
    s3_fail(s3, S3_SlowDown, NULL);
}
