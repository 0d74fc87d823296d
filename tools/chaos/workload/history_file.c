#include "tools/chaos/workload/history_file.h"

#include <cjson/cJSON.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/text.h"
#include "tools/chaos/workload/transaction_line.h"

static const char *const kinds[] = {"get", "put", "delete"};
static const char *const outcomes[] = {"done",   "refused", "missing", "unknown",
                                       "failed", "garbled", "gone"};
/* As enum wire_condition has them, and one more: what is there is named by its value. */
static const char *const conditions[] = {NULL, "absent", "version", "exists", "value"};
enum { CONDITION_VALUE = 4 };

bool history_writer_open(struct history_writer *writer, const char *path)
{
    *writer = (struct history_writer){.lock = PTHREAD_MUTEX_INITIALIZER};
    text_init(&writer->lines);
    writer->fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    return writer->fd >= 0;
}

/* One write for whole lines: those of other processes do not get between. Nothing is kept back: the
 * writer may be killed. */
static void flush(struct history_writer *writer)
{
    size_t length = writer->lines.length;
    if (length > 0 && write(writer->fd, writer->lines.data, length) != (ssize_t)length)
        writer->is_failed = true;
    text_clear(&writer->lines);
}

static void append_version(struct text *text, const char *name, struct origin version)
{
    if (!origin_is_none(version))
        text_append(text, ",\"%s\":\"%llu.%llu\"", name, (unsigned long long)version.epoch,
                    (unsigned long long)version.lsn);
}

void history_write(struct history_writer *writer, const char *key, const struct record *record)
{
    (void)pthread_mutex_lock(&writer->lock);
    struct text *text = &writer->lines;
    text_append(text, "{\"op\":\"%s\",\"key\":\"", kinds[record->kind]);
    text_append_json(text, slice_of_text(key));
    text_append(text, "\",\"worker\":%u,\"call_us\":%llu,\"return_us\":%llu,\"outcome\":\"%s\"",
                record->worker, (unsigned long long)record->call_us,
                (unsigned long long)record->return_us, outcomes[record->outcome]);
    if (record->kind != LINEAR_DELETE)
        text_append(text, ",\"value\":%u", record->value);
    append_version(text, "version", record->version);
    if (record->expected_value != 0)
        text_append(text, ",\"if\":\"%s\",\"expected\":%u", conditions[CONDITION_VALUE],
                    record->expected_value);
    else if (record->condition != WIRE_CONDITION_NONE)
        text_append(text, ",\"if\":\"%s\"", conditions[record->condition]);
    append_version(text, "expected", record->expected);
    text_append(text, "}\n");
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

void history_write_list(struct history_writer *writer, const struct history_list *list)
{
    (void)pthread_mutex_lock(&writer->lock);
    struct text *text = &writer->lines;
    text_append(text, "{\"list\":\"");
    text_append_json(text, slice_of_text(list->prefix));
    text_append(text, "\",\"worker\":%u,\"call_us\":%llu,\"return_us\":%llu,\"keys\":[",
                list->worker, (unsigned long long)list->call_us,
                (unsigned long long)list->return_us);
    for (uint32_t i = 0; i < list->count; i++) {
        text_append(text, i == 0 ? "\"" : ",\"");
        text_append_json(text, slice_of_text(list->keys[i]));
        text_append(text, "\"");
    }
    text_append(text, "]}\n");
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

void history_write_transaction(struct history_writer *writer, const char *group, uint32_t accounts,
                               const struct transaction_entry *entry)
{
    (void)pthread_mutex_lock(&writer->lock);
    transaction_line_format(group, accounts, entry, &writer->lines);
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

static void write_text(struct history_writer *writer, const char *name, const char *value)
{
    (void)pthread_mutex_lock(&writer->lock);
    text_append(&writer->lines, "{\"%s\":\"", name);
    text_append_json(&writer->lines, slice_of_text(value));
    text_append(&writer->lines, "\"}\n");
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

void history_write_repeat(struct history_writer *writer, const char *command)
{
    write_text(writer, "repeat", command);
}

void history_write_notes(struct history_writer *writer, const char *notes)
{
    write_text(writer, "notes", notes);
}

void history_write_fault(struct history_writer *writer, const struct fault *fault)
{
    (void)pthread_mutex_lock(&writer->lock);
    struct text *text = &writer->lines;
    text_append(text, "{\"fault\":\"%s\",\"detail\":\"", fault->name);
    text_append_json(text, slice_of_text(fault->detail));
    text_append(text, "\",\"begin_us\":%llu,\"end_us\":%llu,\"whole_us\":%llu%s",
                (unsigned long long)fault->begin_us, (unsigned long long)fault->end_us,
                (unsigned long long)fault->whole_us, fault->is_hook ? ",\"by\":\"hook\"" : "");
    if (fault->second_lasted_us != 0)
        text_append(text, ",\"second_lasted_us\":%llu",
                    (unsigned long long)fault->second_lasted_us);
    for (uint32_t i = 0; i < fault->events_count; i++)
        text_append(text, "%s\"%s\"", i == 0 ? ",\"events\":[" : ",",
                    coverage_event_name(fault->events[i]));
    text_append(text, "%s}\n", fault->events_count > 0 ? "]" : "");
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

void history_write_omission(struct history_writer *writer, const struct omission *omission)
{
    (void)pthread_mutex_lock(&writer->lock);
    struct text *text = &writer->lines;
    text_append(text, "{\"%s\":\"", omission->is_skipped ? "skipped" : "not_tried");
    text_append_json(text, slice_of_text(omission->name));
    text_append(text, "\",\"kind\":\"%s\",\"why\":\"",
                omission->is_workload ? "workload" : "fault");
    text_append_json(text, slice_of_text(omission->why));
    text_append(text, "\"}\n");
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

void history_write_judged(struct history_writer *writer, enum promise promise)
{
    (void)pthread_mutex_lock(&writer->lock);
    bool is_new = !writer->is_judged[promise];
    writer->is_judged[promise] = true;
    (void)pthread_mutex_unlock(&writer->lock);
    if (is_new)
        write_text(writer, "promise", promise_name(promise));
}

void history_write_finding(struct history_writer *writer, const struct finding *finding)
{
    (void)pthread_mutex_lock(&writer->lock);
    struct text *text = &writer->lines;
    text_append(text, "{\"promise\":\"%s\",\"broken\":\"", promise_name(finding->promise));
    text_append_json(text, slice_of_text(finding->why));
    text_append(text, "\",\"key\":\"");
    text_append_json(text, slice_of_text(finding->key));
    text_append(text, "\",\"at_us\":%llu}\n", (unsigned long long)finding->at_us);
    flush(writer);
    (void)pthread_mutex_unlock(&writer->lock);
}

bool history_writer_close(struct history_writer *writer)
{
    flush(writer);
    bool is_whole = close(writer->fd) == 0 && !writer->is_failed;
    text_release(&writer->lines);
    return is_whole;
}

/* Members of a line; each false if it is there and is not what it should be. */
static bool read_number(const cJSON *line, const char *name, double maximum, double *ret_number)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(line, name);
    *ret_number = 0;
    if (item == NULL)
        return true;
    if (!cJSON_IsNumber(item) || item->valuedouble < 0 || item->valuedouble > maximum)
        return false;
    *ret_number = item->valuedouble;
    return true;
}

static bool read_word(const cJSON *line, const char *name, const char *const *words, size_t count,
                      unsigned *ret_word)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, name));
    for (unsigned i = 0; i < count; i++) {
        if (text == NULL ? words[i] == NULL : words[i] != NULL && strcmp(words[i], text) == 0) {
            *ret_word = i;
            return true;
        }
    }
    return false;
}

static bool read_version(const cJSON *line, const char *name, struct origin *ret_version)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(line, name);
    const char *text = cJSON_GetStringValue(item);
    *ret_version = (struct origin){0, 0};
    if (text == NULL)
        return item == NULL;
    char *end = NULL;
    ret_version->epoch = strtoull(text, &end, 10);
    if (end == text || *end != '.')
        return false;
    text = end + 1;
    ret_version->lsn = strtoull(text, &end, 10);
    return end != text && *end == '\0';
}

static const double TIME_MAX = 9007199254740992.0; /* 2^53 us: doubles are exact up to there */

static bool read_record(const cJSON *line, struct book *book)
{
    unsigned kind = 0;
    unsigned outcome = 0;
    unsigned condition = 0;
    double value = 0;
    double worker = 0;
    double expected = 0;
    double call_us = 0;
    double return_us = 0;
    struct record record = {0};
    const char *key = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "key"));
    bool is_read =
        read_word(line, "if", conditions, ARRAY_COUNT(conditions), &condition) &&
        (condition == CONDITION_VALUE ? read_number(line, "expected", UINT32_MAX - 1, &expected)
                                      : read_version(line, "expected", &record.expected));
    if (!is_read || (condition == CONDITION_VALUE && expected == 0))
        return false;
    if (key == NULL || !read_word(line, "op", kinds, ARRAY_COUNT(kinds), &kind) ||
        !read_word(line, "outcome", outcomes, ARRAY_COUNT(outcomes), &outcome) ||
        !read_number(line, "value", UINT32_MAX - 1, &value) ||
        !read_number(line, "worker", 1 << 20, &worker) ||
        !read_number(line, "call_us", TIME_MAX, &call_us) ||
        !read_number(line, "return_us", TIME_MAX, &return_us) || return_us < call_us ||
        !read_version(line, "version", &record.version) || (kind == LINEAR_PUT && value == 0))
        return false;
    record.kind = (enum linear_kind)kind;
    record.outcome = (enum record_outcome)outcome;
    record.condition =
        condition == CONDITION_VALUE ? WIRE_CONDITION_MATCH : (enum wire_condition)condition;
    record.expected_value = (uint32_t)expected;
    record.value = (uint32_t)value;
    record.worker = (uint32_t)worker;
    record.call_us = (uint64_t)call_us;
    record.return_us = (uint64_t)return_us;
    book_add(book, slice_of_text(key), &record);
    return true;
}

static bool read_events(const cJSON *line, struct fault *fault)
{
    const cJSON *events = cJSON_GetObjectItemCaseSensitive(line, "events");
    const cJSON *event = NULL;
    cJSON_ArrayForEach(event, events)
    {
        if (!cJSON_IsString(event) || fault->events_count == ARRAY_COUNT(fault->events) ||
            !coverage_event_find(slice_of_text(event->valuestring),
                                 &fault->events[fault->events_count++]))
            return false;
    }
    return events == NULL || cJSON_IsArray(events);
}

static bool read_fault(const cJSON *line, const char *name, struct faults *faults)
{
    struct fault fault = {0};
    double times[4];
    const char *detail = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "detail"));
    if (!read_number(line, "begin_us", TIME_MAX, &times[0]) ||
        !read_number(line, "end_us", TIME_MAX, &times[1]) ||
        !read_number(line, "whole_us", TIME_MAX, &times[2]) ||
        !read_number(line, "second_lasted_us", TIME_MAX, &times[3]) || !read_events(line, &fault))
        return false;
    (void)text_format(fault.name, sizeof fault.name, "%s", name);
    (void)text_format(fault.detail, sizeof fault.detail, "%s", detail == NULL ? "" : detail);
    fault.begin_us = (uint64_t)times[0];
    fault.end_us = (uint64_t)times[1];
    fault.whole_us = (uint64_t)times[2];
    fault.second_lasted_us = (uint64_t)times[3];
    fault.is_hook = cJSON_GetObjectItemCaseSensitive(line, "by") != NULL;
    faults->items = mem_realloc(faults->items, (faults->count + 1) * sizeof fault);
    faults->items[faults->count++] = fault;
    return true;
}

static bool read_promise(const cJSON *line, const char *name, struct faults *faults)
{
    struct finding finding = {0};
    double at_us = 0;
    const cJSON *why = cJSON_GetObjectItemCaseSensitive(line, "broken");
    const char *key = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "key"));
    if (!promise_find(name, &finding.promise) || !read_number(line, "at_us", TIME_MAX, &at_us))
        return false;
    faults->is_judged[finding.promise] = true;
    if (!cJSON_IsString(why))
        return why == NULL;
    (void)text_format(finding.why, sizeof finding.why, "%s", why->valuestring);
    (void)text_format(finding.key, sizeof finding.key, "%s", key == NULL ? "" : key);
    finding.at_us = (uint64_t)at_us;
    faults->findings = mem_realloc(faults->findings, (faults->findings_count + 1) * sizeof finding);
    faults->findings[faults->findings_count++] = finding;
    return true;
}

static bool read_omission(const cJSON *line, const char *name, bool is_skipped,
                          struct faults *faults)
{
    static const char *const kinds_omitted[] = {"fault", "workload"};
    struct omission omission = {.is_skipped = is_skipped};
    unsigned kind = 0;
    const char *why = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "why"));
    if (why == NULL || !read_word(line, "kind", kinds_omitted, ARRAY_COUNT(kinds_omitted), &kind))
        return false;
    omission.is_workload = kind == 1;
    (void)text_format(omission.name, sizeof omission.name, "%s", name);
    (void)text_format(omission.why, sizeof omission.why, "%s", why);
    faults_add_omission(faults, &omission);
    return true;
}

void faults_add_omission(struct faults *faults, const struct omission *omission)
{
    for (uint32_t i = 0; i < faults->omissions_count; i++) {
        const struct omission *known = &faults->omissions[i];
        if (known->is_workload == omission->is_workload &&
            known->is_skipped == omission->is_skipped && strcmp(known->name, omission->name) == 0)
            return;
    }
    faults->omissions =
        mem_realloc(faults->omissions, (faults->omissions_count + 1) * sizeof *omission);
    faults->omissions[faults->omissions_count++] = *omission;
}

void faults_release(struct faults *faults)
{
    mem_free(faults->omissions);
    mem_free(faults->items);
    mem_free(faults->findings);
    *faults = (struct faults){0};
}

static bool read_list(const cJSON *line, const char *prefix, struct book *book)
{
    const cJSON *keys = cJSON_GetObjectItemCaseSensitive(line, "keys");
    const cJSON *key = NULL;
    double times[2];
    if (!cJSON_IsArray(keys) || !read_number(line, "call_us", TIME_MAX, &times[0]) ||
        !read_number(line, "return_us", TIME_MAX, &times[1]) || times[1] < times[0])
        return false;
    book_add_list(book, prefix, (uint64_t)times[0], (uint64_t)times[1]);
    cJSON_ArrayForEach(key, keys)
    {
        if (!cJSON_IsString(key) || strncmp(key->valuestring, prefix, strlen(prefix)) != 0)
            return false;
        book_list_name(book, key->valuestring);
    }
    return true;
}

static bool read_line(const char *text, struct book *book, struct faults *faults)
{
    cJSON *line = cJSON_Parse(text);
    const char *fault = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "fault"));
    const char *list = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "list"));
    const char *repeat = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "repeat"));
    const char *notes = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "notes"));
    const char *promise = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "promise"));
    const char *skipped = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "skipped"));
    const char *untried = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(line, "not_tried"));
    bool is_good = cJSON_IsObject(line);
    if (fault != NULL)
        is_good = read_fault(line, fault, faults);
    else if (list != NULL)
        is_good = read_list(line, list, book);
    else if (cJSON_GetObjectItemCaseSensitive(line, "transaction") != NULL)
        is_good = transaction_line_read(line, book);
    else if (promise != NULL)
        is_good = read_promise(line, promise, faults);
    else if (skipped != NULL || untried != NULL)
        is_good = read_omission(line, skipped != NULL ? skipped : untried, skipped != NULL, faults);
    else if (repeat != NULL)
        (void)text_format(faults->repeat, sizeof faults->repeat, "%s", repeat);
    else if (notes != NULL)
        (void)text_format(faults->notes, sizeof faults->notes, "%s", notes);
    else if (is_good)
        is_good = read_record(line, book);
    cJSON_Delete(line);
    return is_good;
}

bool history_read(const char *path, struct book *book, struct faults *faults, struct text *why)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        text_append(why, "%s cannot be read: %s", path, strerror(errno));
        return false;
    }
    char *line = NULL;
    size_t size = 0;
    bool is_good = true;
    for (uint64_t number = 1; is_good && getline(&line, &size, file) > 0; number++) {
        is_good = read_line(line, book, faults);
        if (!is_good)
            text_append(why, "%s, line %llu: this is no operation and no fault", path,
                        (unsigned long long)number);
    }
    if (is_good && ferror(file)) {
        text_append(why, "%s cannot be read to its end: %s", path, strerror(errno));
        is_good = false;
    }
    free(line);
    (void)fclose(file);
    return is_good;
}
