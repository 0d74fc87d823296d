#include "tools/gateway/s3/meta.h"

#include <stdlib.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/sealed.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/wraps.h"

const char *const gw_content_headers[GW_CONTENT_COUNT] = {
    "Content-Type",     "Cache-Control",    "Content-Disposition",
    "Content-Encoding", "Content-Language", "Expires",
};
const char *const gw_content_overrides[GW_CONTENT_COUNT] = {
    "response-content-type",     "response-cache-control",    "response-content-disposition",
    "response-content-encoding", "response-content-language", "response-expires",
};

/* ---- from headers ---- */

/* The codings of a header as they are, but for that of the transfer: "aws-chunked, gzip" -> "gzip".
 */
static void append_codings(const char *value, struct text *out)
{
    static const char transfer[] = "aws-chunked";
    size_t begin = out->length;
    while (*value != '\0') {
        size_t blank = strspn(value, " \t");
        size_t length = strcspn(value, ",");
        size_t end = length;
        while (end > blank && (value[end - 1] == ' ' || value[end - 1] == '\t'))
            end--;
        bool is_ours = end - blank == sizeof transfer - 1 &&
                       gw_starts_with_ignoring_case(value + blank, transfer);
        if (!is_ours) {
            size_t skipped = out->length == begin ? blank : 0;
            if (out->length > begin)
                text_append(out, ",");
            text_append_bytes(out, slice_of(value + skipped, length - skipped));
        }
        value += length + (value[length] == ',');
    }
}

/* SDKs add theirs as a header of its own. */
static char *read_codings(const struct gw_request *request)
{
    struct text text;
    text_init(&text);
    for (size_t i = 0; i < request->header_count; i++) {
        struct text codings;
        if (!gw_is_equal_ignoring_case(request->headers[i].name, "content-encoding"))
            continue;
        text_init(&codings);
        append_codings(request->headers[i].value, &codings);
        if (codings.length > 0)
            text_append(&text, "%s%s", text.length == 0 ? "" : ",", text_cstr(&codings));
        text_release(&codings);
    }
    return text.data;
}

/* Everything is kept on the same disks. The class is a label, which tools compare. */
static const char *const storage_classes[] = {
    "STANDARD",   "STANDARD_IA", "ONEZONE_IA",  "REDUCED_REDUNDANCY", "INTELLIGENT_TIERING",
    "GLACIER_IR", "GLACIER",     "DEEP_ARCHIVE"};

/* NULL: there is none of that name. */
static const char *find_class(struct slice name)
{
    for (size_t i = 0; i < sizeof storage_classes / sizeof storage_classes[0]; i++) {
        if (slice_equal(name, slice_of_text(storage_classes[i])))
            return storage_classes[i];
    }
    return NULL;
}

static void add_user(struct gw_meta *meta, const char *name, const char *value)
{
    for (size_t i = 0; i < meta->user_count; i++) {
        if (!gw_is_equal_ignoring_case(meta->user[i].name, name))
            continue;
        /* Sent twice: one value, joined as HTTP joins them. */
        struct text joined;
        text_init(&joined);
        text_append(&joined, "%s,%s", meta->user[i].value, value);
        free(meta->user[i].value);
        meta->user[i].value = joined.data;
        return;
    }
    meta->user = mem_realloc(meta->user, (meta->user_count + 1) * sizeof *meta->user);
    char *lower = gw_copy(name);
    gw_copy_in_lower_case(lower, strlen(lower), lower);
    meta->user[meta->user_count++] = (struct gw_user_meta){.name = lower, .value = gw_copy(value)};
}

/* A path or a URL of HTTP, as text that a Location header can carry. */
static bool is_redirect(const char *location)
{
    for (const char *c = location; *c != '\0'; c++) {
        if ((uint8_t)*c < ' ' || *c == 0x7f)
            return false;
    }
    return strlen(location) <= GW_REDIRECT_BYTES_MAX &&
           (location[0] == '/' || gw_starts_with(location, "http://") ||
            gw_starts_with(location, "https://"));
}

enum s3_error gw_meta_from_headers(const struct gw_request *request, struct gw_meta *ret_meta)
{
    static const char prefix[] = "x-amz-meta-";
    const char *class = gw_header(request, "x-amz-storage-class");
    *ret_meta = (struct gw_meta){.storage_class = storage_classes[0]};
    if (class != NULL)
        ret_meta->storage_class = find_class(slice_of_text(class));
    if (ret_meta->storage_class == NULL)
        return S3_InvalidStorageClass;
    for (int i = 0; i < GW_CONTENT_COUNT; i++) {
        const char *value = gw_header(request, gw_content_headers[i]);
        if (i == GW_CONTENT_ENCODING)
            ret_meta->content[i] = read_codings(request);
        else if (value != NULL && *value != '\0')
            ret_meta->content[i] = gw_copy(value);
    }
    const char *redirect = gw_header(request, GW_REDIRECT_HEADER);
    if (redirect != NULL && *redirect != '\0') {
        if (!is_redirect(redirect))
            return S3_InvalidRedirectLocation;
        ret_meta->redirect = gw_copy(redirect);
    }
    size_t total = 0;
    for (size_t i = 0; i < request->header_count; i++) {
        const struct gw_header *header = &request->headers[i];
        if (!gw_starts_with_ignoring_case(header->name, prefix))
            continue;
        const char *name = header->name + strlen(prefix);
        if (!gw_is_token(name)) /* a form's field can be called anything */
            return S3_InvalidArgument;
        total += strlen(name) + strlen(header->value);
        if (total > GW_USER_META_BYTES_MAX)
            return S3_MetadataTooLarge;
        add_user(ret_meta, name, header->value);
    }
    return S3_OK;
}

enum s3_error gw_meta_take_tags(const struct gw_request *request, struct gw_meta *meta,
                                const char **ret_detail)
{
    const char *header = gw_header(request, "x-amz-tagging");
    if (header == NULL)
        return S3_OK;
    gw_tags_release(&meta->tags);
    return gw_tags_from_header(header, GW_TAGS_OBJECT_MAX, &meta->tags, ret_detail);
}

void gw_meta_release(struct gw_meta *meta)
{
    gw_tags_release(&meta->tags);
    for (int i = 0; i < GW_CONTENT_COUNT; i++)
        free(meta->content[i]);
    for (size_t i = 0; i < meta->user_count; i++) {
        free(meta->user[i].name);
        free(meta->user[i].value);
    }
    free(meta->user);
    free(meta->redirect);
    free(meta->sealed);
    free(meta->wraps);
    *meta = (struct gw_meta){0};
}

void gw_meta_take_sealed(struct gw_meta *meta, const struct sealed *sealed)
{
    if (meta->sealed == NULL)
        meta->sealed = gw_zalloc(sizeof *meta->sealed);
    *meta->sealed = *sealed;
    meta->is_sealed = true;
}

void gw_meta_copy(const struct gw_meta *from, struct gw_meta *ret_meta)
{
    *ret_meta = (struct gw_meta){0};
    for (int i = 0; i < GW_CONTENT_COUNT; i++) {
        if (from->content[i] != NULL)
            ret_meta->content[i] = gw_copy(from->content[i]);
    }
    for (size_t i = 0; i < from->user_count; i++)
        add_user(ret_meta, from->user[i].name, from->user[i].value);
}

/* ---- the blob ---- */

enum { PROTECTION_BYTES = 10 };
/* Beside enum gw_record: no bytes, and never in the metadata of an object. */
enum { RECORD_ASKS_PUBLIC = 128 };

static void put_protection(struct gw_record_writer *writer,
                           const struct catena_protection *protection)
{
    uint8_t record[PROTECTION_BYTES] = {(uint8_t)protection->mode, protection->legal_hold};
    bytes_put_u64(record + 2, protection->until_ms);
    gw_records_put(writer, GW_RECORD_PROTECTION, slice_of(record, sizeof record),
                   slice_of(NULL, 0));
}

static void take_protection(struct gw_meta *meta, struct slice bytes)
{
    if (bytes.length != PROTECTION_BYTES || bytes.data[0] > CATENA_RETENTION_COMPLIANCE)
        return;
    meta->protection.mode = (enum catena_retention)bytes.data[0];
    meta->protection.legal_hold = bytes.data[1] != 0;
    meta->protection.until_ms = bytes_get_u64(bytes.data + 2);
}

bool gw_meta_encode(const struct gw_meta *meta, uint8_t *out, size_t *ret_length)
{
    struct gw_record_writer writer;
    struct slice none = {0};
    gw_records_begin(&writer, out);
    if (!meta->lacks_etag || meta->etag[0] != '\0')
        gw_records_put(&writer, GW_RECORD_ETAG, slice_of_text(meta->etag), none);
    if (meta->checksum_kind != GW_CHECKSUM_NONE) {
        uint8_t kind = (uint8_t)meta->checksum_kind;
        uint8_t type = (uint8_t)meta->checksum_type;
        gw_records_put(&writer, GW_RECORD_CHECKSUM, slice_of(&kind, 1),
                       slice_of_text(meta->checksum));
        if (meta->checksum_type != GW_CHECKSUM_FULL_OBJECT)
            gw_records_put(&writer, GW_RECORD_CHECKSUM_TYPE, slice_of(&type, 1), none);
    }
    if (meta->storage_class != NULL && meta->storage_class != storage_classes[0])
        gw_records_put(&writer, GW_RECORD_CLASS, slice_of_text(meta->storage_class), none);
    if (meta->redirect != NULL)
        gw_records_put(&writer, GW_RECORD_REDIRECT, slice_of_text(meta->redirect), none);
    if (meta->is_private)
        gw_records_put(&writer, GW_RECORD_PRIVATE, none, none);
    if (meta->is_public)
        gw_records_put(&writer, GW_RECORD_PUBLIC, none, none);
    if (meta->asks_public)
        gw_records_put(&writer, RECORD_ASKS_PUBLIC, none, none);
    for (unsigned i = 0; i < GW_CONTENT_COUNT; i++) {
        if (meta->content[i] != NULL)
            gw_records_put(&writer, GW_RECORD_CONTENT + i, slice_of_text(meta->content[i]), none);
    }
    for (size_t i = 0; i < meta->user_count; i++) /* name, NUL, value */
        gw_records_put(&writer, GW_RECORD_USER,
                       slice_of(meta->user[i].name, strlen(meta->user[i].name) + 1),
                       slice_of_text(meta->user[i].value));
    for (size_t i = 0; i < meta->tags.count; i++)
        gw_records_put(&writer, GW_RECORD_TAG,
                       slice_of(meta->tags.items[i].key, strlen(meta->tags.items[i].key) + 1),
                       slice_of_text(meta->tags.items[i].value));
    if (gw_protection_is_set(&meta->protection))
        put_protection(&writer, &meta->protection);
    if (meta->is_sealed) {
        uint8_t record[SEALED_BYTES_MAX];
        if (meta->sealed == NULL) /* damaged: nobody may write it anew */
            return false;
        gw_records_put(&writer, GW_RECORD_SEALED,
                       slice_of(record, sealed_encode(meta->sealed, record)), none);
        gw_records_seal(&writer);
    }
    *ret_length = writer.length;
    return !writer.is_full;
}

static void take_pair(struct gw_meta *meta, unsigned tag, struct slice name, struct slice value)
{
    if (tag == GW_RECORD_TAG) {
        gw_tags_add(&meta->tags, name, value);
        return;
    }
    char *text = gw_copy_bytes(value.data, value.length);
    add_user(meta, (const char *)name.data, text);
    free(text);
}

static void take_seal(struct gw_meta *meta, struct slice bytes)
{
    struct sealed sealed = {0};
    free(meta->sealed);
    meta->sealed = NULL;
    if (sealed_decode(bytes, &sealed))
        gw_meta_take_sealed(meta, &sealed);
}

static void take_record(struct gw_meta *meta, unsigned tag, struct slice bytes)
{
    if (tag == GW_RECORD_ETAG && bytes.length < sizeof meta->etag) {
        memcpy(meta->etag, bytes.data, bytes.length);
        meta->etag[bytes.length] = '\0';
    } else if (tag == GW_RECORD_CHECKSUM && bytes.length >= 1 &&
               bytes.length <= sizeof meta->checksum && bytes.data[0] > GW_CHECKSUM_NONE &&
               bytes.data[0] < GW_CHECKSUM_COUNT) {
        meta->checksum_kind = (enum gw_checksum_kind)bytes.data[0];
        memcpy(meta->checksum, bytes.data + 1, bytes.length - 1);
        meta->checksum[bytes.length - 1] = '\0';
    } else if (tag == GW_RECORD_CHECKSUM_TYPE && bytes.length == 1 &&
               bytes.data[0] == GW_CHECKSUM_COMPOSITE) {
        meta->checksum_type = GW_CHECKSUM_COMPOSITE;
    } else if (tag == GW_RECORD_CLASS) {
        const char *class = find_class(bytes);
        meta->storage_class = class == NULL ? meta->storage_class : class;
    } else if (tag == GW_RECORD_PROTECTION) {
        take_protection(meta, bytes);
    } else if (tag == GW_RECORD_REDIRECT) {
        free(meta->redirect);
        meta->redirect = gw_copy_bytes(bytes.data, bytes.length);
    } else if (tag == GW_RECORD_PRIVATE) {
        meta->is_private = true;
    } else if (tag == GW_RECORD_PUBLIC) {
        meta->is_public = true;
    } else if (tag == GW_RECORD_SEALED && meta->is_sealed) {
        take_seal(meta, bytes);
    } else if (tag == GW_RECORD_USER || tag == GW_RECORD_TAG) {
        struct slice name;
        struct slice value;
        if (gw_records_split(bytes, &name, &value))
            take_pair(meta, tag, name, value);
    } else if (tag >= GW_RECORD_CONTENT && tag < GW_RECORD_CONTENT + GW_CONTENT_COUNT) {
        free(meta->content[tag - GW_RECORD_CONTENT]);
        meta->content[tag - GW_RECORD_CONTENT] = gw_copy_bytes(bytes.data, bytes.length);
    } else if (tag == RECORD_ASKS_PUBLIC) {
        meta->asks_public = true;
    }
}

bool gw_meta_is_ours(struct slice blob)
{
    return gw_records_are_in(blob) || meta_is_sealed(blob);
}

void gw_meta_decode(struct slice blob, uint64_t checksum, uint64_t epoch, uint64_t lsn,
                    struct gw_meta *ret_meta)
{
    *ret_meta =
        (struct gw_meta){.storage_class = storage_classes[0], .is_sealed = meta_is_sealed(blob)};
    size_t offset = 0;
    unsigned tag = 0;
    struct slice bytes;
    while (gw_records_next(blob, &offset, &tag, &bytes))
        take_record(ret_meta, tag, bytes);
    if (ret_meta->sealed != NULL) {
        ret_meta->wraps = gw_zalloc(blob.length);
        ret_meta->wraps_length = wraps_collect(blob, ret_meta->wraps).length;
    }
    ret_meta->lacks_etag = ret_meta->etag[0] == '\0';
    if (ret_meta->lacks_etag)
        gw_etag_derive(checksum, epoch, lsn, ret_meta->etag);
}
