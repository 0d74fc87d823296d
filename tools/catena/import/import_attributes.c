#include "tools/catena/import/import_attributes.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "tools/catena/import/import_documents.h"
#include "tools/catena/import/import_source.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

/* Refuses the version, or with --best-effort reports the loss and goes on. */
static enum import_result lose(struct import_worker *worker, const struct import_version *version,
                               const char *what, const char *why)
{
    if (!worker->bucket->import->is_best_effort)
        return import_fail(worker, IMPORT_REFUSED,
                           "cannot store %s (--best-effort leaves that out): %s", what, why);
    import_remark(worker, IMPORT_PROBLEM, version->id, "left out %s: %s", what, why);
    return IMPORT_OK;
}

/* The answer's headers, as if they were those of a PUT. */
struct headers {
    char *lines;
    struct gw_header *items;
    struct gw_request request;
    bool has_bad_value;
};

static struct headers split_headers(const struct text *fields)
{
    struct headers headers = {
        .lines = gw_copy_bytes(text_cstr(fields), fields->length),
        .items = cli_alloc((fields->length / 2 + 1) * sizeof(struct gw_header)),
    };
    for (size_t at = 0; at < fields->length; at += strlen(fields->data + at) + 1) {
        char *value = headers.lines + at;
        const char *name = strsep(&value, ":");
        if (value != NULL && gw_header_value_is_good(slice_of_text(value)))
            headers.items[headers.request.header_count++] =
                (struct gw_header){name, value + strspn(value, " \t")};
        else
            headers.has_bad_value = true;
    }
    headers.request.headers = headers.items;
    return headers;
}

static enum s3_error parse_without(struct headers *headers, const char *prefix,
                                   struct gw_meta *meta)
{
    for (size_t i = 0; i < headers->request.header_count; i++) {
        if (gw_starts_with_ignoring_case(headers->items[i].name, prefix))
            headers->items[i].name = "";
    }
    gw_meta_release(meta);
    return gw_meta_from_headers(&headers->request, meta);
}

/* Whether a copy gets the ETag that the source lists, rather than a computed one. */
static bool etag_fits(struct slice etag)
{
    return etag.length > 0 && etag.length < sizeof((struct gw_meta *)NULL)->etag &&
           gw_header_value_is_good(etag);
}

static enum import_result read_meta(struct import_worker *worker,
                                    const struct import_version *version, struct headers *headers,
                                    struct gw_meta *meta)
{
    enum import_result result = IMPORT_OK;
    enum s3_error error = gw_meta_from_headers(&headers->request, meta);
    if (error == S3_InvalidStorageClass) /* a tier of that server, which means nothing here */
        error = parse_without(headers, "x-amz-storage-class", meta);
    if (error == S3_InvalidRedirectLocation) {
        result = lose(worker, version, "its website redirect", s3_error_message(error));
        error = parse_without(headers, GW_REDIRECT_HEADER, meta);
    }
    if (result == IMPORT_OK && error != S3_OK) {
        result = lose(worker, version, "its user metadata", s3_error_message(error));
        (void)parse_without(headers, "x-amz-meta-", meta);
    }
    if (result == IMPORT_OK &&
        (headers->has_bad_value || gw_header(&headers->request, "x-amz-missing-meta") != NULL))
        result = lose(worker, version, "some of its metadata", "it is not valid in an HTTP header");
    if (etag_fits(slice_of_text(version->etag)))
        (void)text_format(meta->etag, sizeof meta->etag, "%s", version->etag);
    else if (result == IMPORT_OK && version->etag[0] != '\0')
        result = lose(worker, version, "its ETag", "it is too long, or has control characters");
    return result;
}

static void read_checksum(const struct gw_request *request, struct gw_meta *meta)
{
    const char *type = gw_header(request, "x-amz-checksum-type");
    for (size_t i = 0; i < request->header_count; i++) {
        const struct gw_header *header = &request->headers[i];
        enum gw_checksum_kind kind = gw_checksum_by_header(header->name);
        if (kind == GW_CHECKSUM_NONE || header->value[0] == '\0')
            continue;
        meta->checksum_kind = kind;
        (void)text_format(meta->checksum, sizeof meta->checksum, "%s", header->value);
        if (strchr(header->value, '-') != NULL || (type != NULL && strcmp(type, "COMPOSITE") == 0))
            meta->checksum_type = GW_CHECKSUM_COMPOSITE;
    }
}

static bool read_protection(const struct gw_request *request, struct catena_protection *protection)
{
    const char *mode = gw_header(request, GW_LOCK_MODE_HEADER);
    const char *date = gw_header(request, GW_LOCK_DATE_HEADER);
    const char *hold = gw_header(request, GW_LOCK_HOLD_HEADER);
    protection->legal_hold = hold != NULL && gw_is_equal_ignoring_case(hold, "ON");
    if (mode == NULL || mode[0] == '\0')
        return true;
    protection->mode = gw_is_equal_ignoring_case(mode, "COMPLIANCE") ? CATENA_RETENTION_COMPLIANCE
                                                                     : CATENA_RETENTION_GOVERNANCE;
    return gw_is_equal_ignoring_case(mode, gw_retention_name(protection->mode)) && date != NULL &&
           gw_iso_time_parse(date, &protection->until_ms);
}

enum import_result import_attributes_read(struct import_worker *worker,
                                          const struct import_version *version,
                                          struct import_attributes *attributes)
{
    struct headers headers = split_headers(&worker->s3.answer.fields);
    const char *tags = gw_header(&headers.request, "x-amz-tagging-count");
    const char *encryption = gw_header(&headers.request, "x-amz-server-side-encryption");
    attributes->has_tags = tags != NULL && strcmp(tags, "0") != 0;
    attributes->is_encrypted = encryption != NULL;
    attributes->has_opaque_etag = encryption != NULL && strcmp(encryption, "AES256") != 0;
    enum import_result result = read_meta(worker, version, &headers, &attributes->meta);
    read_checksum(&headers.request, &attributes->meta);
    if (!read_protection(&headers.request, &attributes->protection))
        result = import_fail(worker, IMPORT_REFUSED,
                             "its retention at the source has no valid mode or date");
    free(headers.items);
    free(headers.lines);
    return result;
}

enum import_result import_attributes_fetch_tags(struct import_worker *worker,
                                                const struct import_version *version,
                                                struct import_attributes *attributes)
{
    struct slice document;
    const char *detail = NULL;
    enum import_result result = import_source_document(worker, "tagging", version->id, &document);
    if (result != IMPORT_OK || (document.length == 0 && !attributes->has_tags))
        return result;
    struct text reserved = {0};
    enum s3_error error =
        import_tags_read(document, GW_TAGS_OBJECT_MAX, &attributes->meta.tags, &reserved, &detail);
    if (error == S3_OK && reserved.length > 0)
        result = lose(worker, version, "some of its tags", text_cstr(&reserved));
    text_release(&reserved);
    if (error == S3_OK)
        return result;
    gw_tags_release(&attributes->meta.tags);
    return lose(worker, version, "its tags",
                detail != NULL ? detail : "the source does not send them as S3 does");
}

enum import_result import_attributes_check_acl(struct import_worker *worker,
                                               const struct import_version *version)
{
    struct slice document;
    if (!worker->bucket->reads_acls || version->is_marker)
        return IMPORT_OK;
    enum import_result result = import_source_document(worker, "acl", version->id, &document);
    if (import_acl_has_grants(document))
        import_remark(worker, IMPORT_PROBLEM, version->id, "acl: not imported: " IMPORT_ACL_ADVICE);
    /* The server has no ACLs of objects, or does not show them to this key. */
    bool is_hopeless = result == IMPORT_REFUSED ? worker->exit != CLI_UNREACHABLE
                                                : result == IMPORT_OK && document.length == 0;
    bool is_news = !is_hopeless || atomic_exchange(&worker->bucket->reads_acls, false);
    if (result == IMPORT_REFUSED && is_news)
        import_remark(worker, IMPORT_PROBLEM, version->id,
                      "objects may have ACLs that are not reported; allow reading them and use "
                      "--recheck, or use --no-settings: %s",
                      text_cstr(&worker->why));
    return result == IMPORT_STOP ? result : IMPORT_OK;
}

enum import_result import_attributes_encode(struct import_worker *worker, struct gw_meta *meta,
                                            uint8_t blob[GW_META_BYTES_MAX],
                                            struct catena_op_options *options)
{
    options->meta = blob;
    if (gw_meta_encode(meta, blob, &options->meta_length))
        return IMPORT_OK;
    return import_fail(worker, IMPORT_REFUSED, "its headers, metadata and tags exceed %d bytes",
                       GW_META_BYTES_MAX);
}

static uint64_t hash(struct slice bytes)
{
    uint8_t digest[32];
    gw_sha256(bytes, digest);
    return bytes_get_u64(digest);
}

static bool is_editable(unsigned kind)
{
    return kind == GW_RECORD_USER || kind == GW_RECORD_TAG || kind == GW_RECORD_CLASS ||
           kind == GW_RECORD_REDIRECT || kind == GW_RECORD_PRIVATE || kind == GW_RECORD_PUBLIC ||
           (kind >= GW_RECORD_CONTENT && kind < GW_RECORD_CONTENT + GW_CONTENT_COUNT);
}

void import_attributes_digest(struct slice blob, char ret_digest[IMPORT_DIGEST_SIZE])
{
    uint64_t sum = blob.length > 0 && !gw_meta_is_ours(blob) ? hash(blob) : 0;
    size_t offset = 0;
    unsigned kind = 0;
    struct slice bytes;
    while (gw_records_next(blob, &offset, &kind, &bytes)) {
        if (is_editable(kind))
            sum += hash(bytes) * (2 * kind + 1);
    }
    (void)text_format(ret_digest, IMPORT_DIGEST_SIZE, "%016" PRIx64, sum);
}

bool import_attributes_are_edited(const struct catena_version_item *copy)
{
    char digest[IMPORT_DIGEST_SIZE];
    import_attributes_digest(slice_of(copy->meta, copy->meta_length), digest);
    return strcmp(digest, import_copy_digest(copy)) != 0;
}

bool import_etag_contradicts(struct slice etag, const struct catena_version_item *copy)
{
    struct slice stored;
    return etag_fits(etag) &&
           meta_records_find(slice_of(copy->meta, copy->meta_length), GW_RECORD_ETAG, &stored) &&
           !slice_equal(stored, etag);
}
