#include "tools/gateway/api/call.h"

bool api_fail(struct api_call *call, unsigned status, const char *code, const char *format, ...)
{
    va_list arguments;
    call->status = status;
    call->code = code;
    text_clear(&call->message);
    va_start(arguments, format);
    text_append_v(&call->message, format, arguments);
    va_end(arguments);
    return false;
}

bool api_check(struct api_call *call, enum catena_status status)
{
    return api_check_text(call, status, catena_error_text());
}

bool api_check_text(struct api_call *call, enum catena_status status, const char *text)
{
    static const struct {
        enum catena_status status;
        unsigned http;
        const char *code;
    } errors[] = {
        {CATENA_INVALID, 400, "InvalidRequest"},
        {CATENA_TOO_LARGE, 400, "LimitExceeded"},
        {CATENA_NO_BUCKET, 404, "NoSuchBucket"},
        {CATENA_NO_ACCESS_KEY, 404, "NoSuchAccessKey"},
        {CATENA_EXISTS, 409, "AccessKeyExists"},
        {CATENA_CONDITION_FAILED, 409, "Conflict"},
        {CATENA_UNSUPPORTED, 409, "UpgradeRequired"},
        {CATENA_TIMEOUT, 503, "ServiceUnavailable"},
        {CATENA_UNREACHABLE, 503, "ServiceUnavailable"},
        {CATENA_BUSY, 503, "ServiceUnavailable"},
        {CATENA_OUTCOME_UNKNOWN, 503, "OutcomeUnknown"},
        {CATENA_NO_SPACE, 507, "InsufficientStorage"},
    };
    if (status == CATENA_OK)
        return true;
    if (text[0] == '\0')
        text = catena_status_text(status);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++)
        if (errors[i].status == status)
            return api_fail(call, errors[i].http, errors[i].code, "%s", text);
    return api_fail(call, 500, "InternalError", "%s", text);
}

void api_warn(struct api_call *call, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&call->warnings, format, arguments);
    va_end(arguments);
    text_append_bytes(&call->warnings, slice_of("", 1));
}

struct json *api_json(struct api_call *call)
{
    if (call->json.out == NULL)
        json_begin(&call->json, call->out);
    return &call->json;
}

bool api_load_cluster(struct api_call *call)
{
    return api_check(call, catena_cluster_get(call->client, &call->cluster));
}

void api_write_warnings(struct api_call *call)
{
    const struct text *warnings = &call->warnings;
    json_array(api_json(call), "warnings");
    for (size_t at = 0; at < warnings->length; at += strlen(warnings->data + at) + 1)
        json_text(api_json(call), NULL, warnings->data + at);
    json_end(api_json(call));
}
