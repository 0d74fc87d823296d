#include "tools/catena/import/import.h"

void import_worker_init(struct import_worker *worker, struct import_bucket *bucket)
{
    *worker = (struct import_worker){.bucket = bucket};
    s3_init(&worker->s3, &bucket->source, NULL);
}

void import_worker_release(struct import_worker *worker)
{
    s3_release(&worker->s3);
    text_release(&worker->why);
}

struct catena_client *import_client(const struct import_worker *worker)
{
    return worker->bucket->import->cli->client;
}

enum import_result import_fail(struct import_worker *worker, enum import_result result,
                               const char *format, ...)
{
    va_list arguments;
    text_clear(&worker->why);
    va_start(arguments, format);
    text_append_v(&worker->why, format, arguments);
    va_end(arguments);
    worker->exit = CLI_FAILED;
    return result;
}

enum import_result import_status(struct import_worker *worker, enum catena_status status)
{
    enum import_result result = IMPORT_STOP;
    if (status == CATENA_OK)
        return IMPORT_OK;
    if (cli_is_outage(status) || status == CATENA_CONDITION_FAILED || status == CATENA_NO_KEY ||
        status == CATENA_NO_UPLOAD)
        result = IMPORT_RETRY;
    else if (status == CATENA_INVALID || status == CATENA_TOO_LARGE || status == CATENA_PROTECTED ||
             status == CATENA_CORRUPT)
        result = IMPORT_REFUSED;
    const char *text = catena_error_text();
    (void)import_fail(worker, result, "the target: %s",
                      text[0] != '\0' ? text : catena_status_text(status));
    worker->exit = cli_is_outage(status) ? CLI_UNREACHABLE : cli_exit_of(status);
    return result;
}

void import_remark(struct import_worker *worker, enum import_event event, const char *source_id,
                   const char *format, ...)
{
    struct text text = {0};
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&text, format, arguments);
    va_end(arguments);
    const struct import_line line = {.event = event,
                                     .bucket = worker->bucket->name,
                                     .key = worker->key,
                                     .source_id = source_id,
                                     .text = text_cstr(&text)};
    import_report_add(&worker->bucket->import->report, &line);
    text_release(&text);
}

void import_stop(struct import_worker *worker)
{
    int running = CLI_OK;
    if (!interrupt_seen() &&
        atomic_compare_exchange_strong(&worker->bucket->stop, &running, (int)worker->exit))
        import_remark(worker, IMPORT_PROBLEM, NULL, "stopped: %s", text_cstr(&worker->why));
}

bool import_is_stopped(struct import_bucket *bucket)
{
    return interrupt_seen() || atomic_load(&bucket->stop) != CLI_OK;
}
