#include "tools/gateway/response/fields.h"

#include "base/system/clock.h"
#include "tools/gateway/lifecycle/lifecycle_worker.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

void s3_add_common_headers(struct s3 *s3)
{
    if (s3->parent != NULL)
        return;
    http_add_header(s3->exchange, "Server", "Catena");
    http_add_header(s3->exchange, "x-amz-request-id", s3->request_id);
    http_add_header(s3->exchange, "x-amz-id-2", GW_HOST_ID);
}

void s3_append_time(const struct s3 *s3, struct text *out, const char *element, uint64_t ms)
{
    char time[GW_TIME_SIZE];
    const char *precision = gw_header(s3->request, "x-catena-time-precision");
    bool is_exact = s3->route.operation == GW_OPERATION_LIST_VERSIONS ||
                    (precision != NULL && strcmp(precision, "ms") == 0);
    gw_xml_element(out, element, gw_iso_time_format(is_exact ? ms : ms - ms % 1000, time));
}

void s3_add_u64(struct s3 *s3, const char *name, uint64_t value)
{
    char text[24];
    http_add_header(s3->exchange, name,
                    text_format(text, sizeof text, "%llu", (unsigned long long)value));
}

void s3_add_etag(struct s3 *s3, const char *etag)
{
    char quoted[GW_ETAG_SIZE + 2];
    http_add_header(s3->exchange, "ETag", text_format(quoted, sizeof quoted, "\"%s\"", etag));
}

void s3_add_version_id(struct s3 *s3, const struct catena_info *info)
{
    char text[CATENA_ID_TEXT_SIZE];
    bool is_marker = false;
    struct catena_version id = catena_info_id(info, &is_marker);
    if ((id.epoch | id.lsn) != 0)
        http_add_header(s3->exchange, "x-amz-version-id", catena_id_format(id, text));
    if (is_marker)
        http_add_header(s3->exchange, "x-amz-delete-marker", "true");
}

void s3_add_version(struct s3 *s3, const struct catena_info *info)
{
    s3_add_version_id(s3, info);
    char text[CATENA_VERSION_TEXT_SIZE];
    http_add_header(s3->exchange, "x-catena-version", catena_version_format(info->version, text));
    if (info->replicas_durable > 0)
        s3_add_u64(s3, "x-catena-replicas-durable", info->replicas_durable);
}

void s3_add_expiration(struct s3 *s3, uint64_t size, uint64_t mtime_ms, const struct gw_tags *tags)
{
    struct text text;
    text_init(&text);
    if (mtime_ms == 0) /* the library does not say it of an update, which is from just now */
        mtime_ms = clock_wall_ms();
    if (s3->route.snapshot == NULL &&
        gw_lifecycle_worker_expiration(s3->gateway->lifecycle, s3->route.bucket, s3->route.key,
                                       s3->route.key_length, size, mtime_ms, tags, &text))
        http_add_header(s3->exchange, "x-amz-expiration", text_cstr(&text));
    text_release(&text);
}

void s3_add_abortion(struct s3 *s3, uint64_t created_ms)
{
    char date[GW_TIME_SIZE];
    struct text rule;
    text_init(&rule);
    uint64_t end =
        gw_lifecycle_worker_abortion(s3->gateway->lifecycle, s3->route.bucket, s3->route.key,
                                     s3->route.key_length, created_ms, &rule);
    if (end != UINT64_MAX) {
        http_add_header(s3->exchange, "x-amz-abort-date", gw_http_time_format(end, date));
        http_add_header(s3->exchange, "x-amz-abort-rule-id", text_cstr(&rule));
    }
    text_release(&rule);
}

void s3_add_checksum(struct s3 *s3, const struct gw_meta *meta)
{
    if (meta->checksum_kind == GW_CHECKSUM_NONE)
        return;
    http_add_header(s3->exchange, gw_checksum_header(meta->checksum_kind), meta->checksum);
    http_add_header(s3->exchange, "x-amz-checksum-type",
                    gw_checksum_type_name(meta->checksum_type));
}

void s3_append_checksum(struct text *out, const struct gw_meta *meta)
{
    char name[32];
    if (meta->checksum_kind == GW_CHECKSUM_NONE)
        return;
    gw_xml_element(out, gw_checksum_element(meta->checksum_kind, name), meta->checksum);
    gw_xml_element(out, "ChecksumType", gw_checksum_type_name(meta->checksum_type));
}

void s3_append_etag(struct text *out, const char *etag)
{
    text_append(out, "<ETag>&quot;%s&quot;</ETag>", etag);
}

void s3_append_owner(struct text *out, const char *element)
{
    gw_xml_open(out, element);
    gw_xml_element(out, "ID", GW_ACCOUNT);
    gw_xml_element(out, "DisplayName", GW_ACCOUNT);
    gw_xml_close(out, element);
}

void s3_append_location(const struct s3 *s3, struct text *out)
{
    const char *host = gw_header(http_request(s3->exchange), "host");
    text_append(out, "%s://%s/", http_is_secure(s3->exchange) ? "https" : "http",
                host == NULL ? "" : host);
    if (!s3->route.is_virtual_host)
        text_append(out, "%s/", s3->route.bucket);
    gw_uri_encode(out, slice_of(s3->route.key, s3->route.key_length), true);
}
