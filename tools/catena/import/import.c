#include "tools/catena/import/import.h"

#include "base/hash.h"
#include "tools/catena/common/update.h"

struct catena_client *import_client(const struct import_worker *worker)
{
    return worker->bucket->import->cli->client;
}

struct catena_op_options import_options(const struct import_worker *worker,
                                        struct catena_version id)
{
    const struct import_bucket *bucket = worker->bucket;
    struct catena_op_options options =
        update_options(bucket->import->cli, bucket->name, worker->key, NULL);
    options.id = id;
    return options;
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

static size_t trouble_bit(struct slice key)
{
    return checksum_bytes(key) % ((size_t)IMPORT_TROUBLE_BYTES * 8);
}

bool import_may_have_trouble(const struct import_bucket *bucket, struct slice key)
{
    size_t bit = trouble_bit(key);
    return (bucket->troubles[bit / 8] & (1 << bit % 8)) != 0;
}

void import_say(struct import_worker *worker, struct import_line line)
{
    struct import_bucket *bucket = worker->bucket;
    line.bucket = bucket->name;
    line.key = worker->key;
    if (line.event == IMPORT_PROBLEM && line.key.length > 0) {
        size_t bit = trouble_bit(line.key);
        (void)atomic_fetch_or(&bucket->troubles[bit / 8], (unsigned char)(1 << bit % 8));
        bucket->has_trouble = true;
    }
    import_report_send(&bucket->import->report, &bucket->pool, &line);
}

/* A long history weighs no more than leaves room for one on every thread. */
void import_queue(struct import_bucket *bucket, void (*task)(void *history),
                  struct import_history *history)
{
    uint64_t most = bucket->pool.setup.weight_max / bucket->import->jobs;
    uint64_t weight = history->count == 0 ? 1 : history->count < most ? history->count : most;
    if (pool_enter(&bucket->pool, weight))
        pool_run(&bucket->pool, weight, task, history);
    else
        import_histories_free(history);
}

void import_remark(struct import_worker *worker, enum import_event event, const char *source_id,
                   const char *format, ...)
{
    struct text text = {0};
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&text, format, arguments);
    va_end(arguments);
    import_say(worker, (struct import_line){
                           .event = event, .source_id = source_id, .text = text_cstr(&text)});
    text_release(&text);
}

void import_stop(struct import_worker *worker)
{
    int running = CLI_OK;
    if (!interrupt_seen() &&
        atomic_compare_exchange_strong(&worker->bucket->stop, &running, (int)worker->exit))
        import_remark(worker, IMPORT_PROBLEM, NULL, "stopped: %s", text_cstr(&worker->why));
    pool_stop(&worker->bucket->pool);
}

bool import_is_stopped(struct import_bucket *bucket)
{
    return !pool_goes_on(&bucket->pool);
}
