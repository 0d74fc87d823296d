#include "tools/gateway/api/record.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/gateway/state/audit.h"
#include "tools/gateway/state/log.h"
#include "tools/gateway/text/dates.h"

static bool is_change(const struct api_call *call)
{
    return call->route != NULL && (call->route->traits & API_CHANGES) != 0;
}

static bool is_audit_stuck(const struct api_call *call)
{
    return call->gateway->config.is_audit_required && gw_audit_trouble(call->gateway->audit) != 0;
}

/* One line of JSON, which the caller frees. */
static char *format_parameters(const struct api_call *call)
{
    cJSON *copy = cJSON_Duplicate(call->body, true);
    cJSON_DeleteItemFromObjectCaseSensitive(copy, "secret");
    if ((call->route->traits & API_DOCUMENT) != 0)
        (void)cJSON_AddStringToObject(copy, "document", text_cstr(&call->bytes));
    char *text = cJSON_PrintUnformatted(copy);
    cJSON_Delete(copy);
    if (text == NULL)
        abort(); /* out of memory */
    return text;
}

static void write_log_line(const struct gw_audit_entry *entry)
{
    char time[GW_TIME_SIZE];
    struct text line;
    text_init(&line);
    text_append(&line, "time=%s", gw_iso_time_format(clock_wall_ms(), time));
    if (entry->is_intent)
        text_append(&line, " level=info event=admin_change id=%s", entry->request_id);
    else
        text_append(&line, " level=info event=admin_request id=%s status=%u error=%s",
                    entry->request_id, entry->status, entry->error == NULL ? "none" : entry->error);
    text_append(&line, " peer=%s operation=%s key=\"", entry->address, entry->operation);
    gw_log_quote(&line, entry->access_key, SIZE_MAX);
    text_append(&line, "\" target=\"");
    gw_log_quote(&line, entry->target, SIZE_MAX);
    if (entry->is_intent) {
        text_append(&line, "\" parameters=\"");
        gw_log_quote(&line, entry->parameters, SIZE_MAX);
    }
    text_append(&line, "\"\n");
    gw_log_write(slice_of(line.data, line.length));
    text_release(&line);
}

static struct gw_audit_entry entry_of(const struct api_call *call)
{
    const char *created = api_string(call->body, "access_key");
    return (struct gw_audit_entry){
        .request_id = call->request_id,
        .access_key = call->access_key,
        .address = http_peer(call->exchange),
        .operation = call->route == NULL ? "Unknown" : call->route->operation,
        .target = created == NULL ? call->name : created,
        .received = call->bytes.length,
        .duration_us = clock_monotonic_us() - http_begun_us(call->exchange),
    };
}

bool api_record_intent(struct api_call *call)
{
    if (is_change(call) && !is_audit_stuck(call)) {
        struct gw_audit_entry entry = entry_of(call);
        char *parameters = format_parameters(call);
        entry.is_intent = true;
        entry.parameters = parameters;
        gw_audit_write(call->gateway->audit, &entry);
        write_log_line(&entry);
        cJSON_free(parameters);
        call->has_intent = true;
    }
    return !is_audit_stuck(call) ||
           api_fail(call, 503, "ServiceUnavailable",
                    "the audit log cannot be written, so nothing was done: see the gateway's log");
}

void api_record_outcome(const struct api_call *call, size_t response_bytes)
{
    struct gw_audit_entry entry = entry_of(call);
    entry.status = call->status;
    entry.error = call->code;
    entry.sent = response_bytes;
    /* Refusals must not crowd out the lines that wait for a required log. */
    if (call->has_intent || call->code == NULL || !is_audit_stuck(call))
        gw_audit_write(call->gateway->audit, &entry);
    if (call->has_intent || (call->code != NULL && call->gateway->config.is_access_logged))
        write_log_line(&entry);
}
