/* A line for each request, as it ended. */
#include "tools/gateway/ops/access_log.h"

#include "base/system/clock.h"
#include "tools/gateway/auth/snapshots.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/state/audit.h"
#include "tools/gateway/state/log.h"
#include "tools/gateway/text/dates.h"

enum { LOG_PATH_MAX = 1024, USUAL_LINE_BYTES = 400 };

static void append(struct text *line, const char *name, const char *value)
{
    text_append_bytes(line, slice_of_text(name));
    text_append_bytes(line, slice_of_text(value));
}

/* The query is left out: it may hold a presigned signature. */
void s3_log_access(const struct s3 *s3, unsigned status, uint64_t duration_us)
{
    struct text line;
    char time[GW_TIME_SIZE];
    text_init(&line);
    text_reserve(&line, USUAL_LINE_BYTES);
    append(&line, "time=", gw_iso_time_format(clock_wall_ms(), time));
    append(&line, " level=info event=request id=", s3->request_id);
    append(&line, " peer=", http_peer(s3->exchange));
    append(&line, " key=\"", "");
    if (s3->key != NULL)
        gw_log_quote(&line, gw_key_name(s3->key), SIZE_MAX);
    append(&line, "\" operation=", gw_operation_name(gw_operation_reported(s3->route.operation)));
    append(&line, " method=\"", "");
    gw_log_quote(&line, s3->request->method, SIZE_MAX);
    append(&line, "\" path=\"", "");
    gw_log_quote(&line, s3->request->path, LOG_PATH_MAX);
    text_append(&line, "\" status=%u error=%s received=%llu sent=%llu duration_us=%llu\n", status,
                s3_error_code(s3->error), (unsigned long long)http_bytes_in(s3->exchange),
                (unsigned long long)http_bytes_out(s3->exchange), (unsigned long long)duration_us);
    gw_log_write(slice_of(line.data, line.length));
    text_release(&line);
}

static struct gw_audit_entry entry_of(const struct s3 *s3)
{
    return (struct gw_audit_entry){
        .request_id = s3->request_id,
        .access_key = s3->key == NULL ? NULL : gw_key_name(s3->key),
        .session = s3->session == NULL ? NULL : &s3->session->claims,
        .issued = s3->issued == NULL ? NULL : &s3->issued->claims,
        .address = http_peer(s3->exchange),
        .operation = gw_operation_name(gw_operation_reported(s3->route.operation)),
        .bucket = s3->route.bucket,
    };
}

static const char *code_of(enum s3_error error)
{
    return error == S3_OK ? NULL : s3_error_code(error);
}

void s3_audit(const struct s3 *s3, unsigned status, uint64_t duration_us)
{
    const char *header = gw_header(s3->request, "x-amz-copy-source");
    const char *ignored = NULL;
    struct gw_route from;
    char id[CATENA_ID_TEXT_SIZE];
    char source[sizeof from.bucket + sizeof from.key];
    struct gw_audit_entry entry = entry_of(s3);
    if (s3->gateway->audit == NULL || s3->is_audit_stuck)
        return;
    if (header != NULL && gw_route_of_source(header, &from, &ignored) == S3_OK)
        entry.source = text_format(source, sizeof source, "%s/%s", from.bucket, from.key);
    entry.key = slice_of(s3->route.key, s3->route.key_length);
    entry.version = s3_has_version(s3->version) ? catena_id_format(s3->version, id) : NULL;
    entry.snapshot = s3_snapshot_name(s3);
    entry.retention = gw_retention_name(s3->lock.protection.mode);
    entry.retain_until_ms = s3->lock.protection.until_ms;
    entry.legal_hold = gw_lock_request_hold(&s3->lock);
    entry.is_bypassing = s3->is_bypassing;
    entry.status = status;
    entry.error = code_of(s3->error);
    entry.received = http_bytes_in(s3->exchange);
    entry.sent = http_bytes_out(s3->exchange);
    entry.duration_us = duration_us;
    gw_audit_write(s3->gateway->audit, &entry);
}

void s3_audit_object(const struct s3 *s3, const struct batch_item *item, enum s3_error error)
{
    struct gw_audit_entry entry = entry_of(s3);
    char id[CATENA_ID_TEXT_SIZE];
    entry.key = slice_of(item->key, item->key_length);
    entry.version =
        s3_has_version(item->options.id) ? catena_id_format(item->options.id, id) : NULL;
    entry.is_bypassing = item->options.bypass_governance;
    entry.status = error == S3_OK ? 200 : s3_error_status(error);
    entry.error = code_of(error);
    gw_audit_write(s3->gateway->audit, &entry);
}
