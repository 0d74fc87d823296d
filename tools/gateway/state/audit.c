#include "tools/gateway/state/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "base/daemon/metrics.h"
#include "base/system/clock.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

enum { USUAL_LINE_BYTES = 512, FILE_MODE = 0640 };

struct gw_audit {
    char *path; /* NULL: syslog */
    pthread_mutex_t mutex;
    int fd;
    struct text waiting; /* begins in the middle of a line if a part of it was written */
    bool is_cut;         /* it does */
    uint64_t lost;       /* lines, since the last one that told of such */
    uint64_t lost_total; /* lines */
    atomic_int trouble;  /* errno: something waits */
};

static int open_file(const char *path, struct text *error)
{
    /* A pipe that nobody reads must not hold up requests. */
    int fd =
        open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, FILE_MODE);
    if (fd < 0)
        text_append(error, "the audit log %s: %s", path, strerror(errno));
    return fd;
}

struct gw_audit *gw_audit_open(const char *path, struct text *error)
{
    bool is_file = strcmp(path, AUDIT_SYSLOG) != 0;
    int fd = is_file ? open_file(path, error) : -1;
    if (is_file && fd < 0)
        return NULL;
    struct gw_audit *audit = gw_zalloc(sizeof *audit);
    audit->fd = fd;
    audit->path = is_file ? gw_copy(path) : NULL;
    (void)pthread_mutex_init(&audit->mutex, NULL);
    text_init(&audit->waiting);
    if (!is_file)
        openlog("catena-gateway", LOG_PID | LOG_NDELAY, LOG_AUTHPRIV);
    return audit;
}

/* With the mutex. Returns how many bytes were taken. */
static size_t put(struct gw_audit *audit, const char *bytes, size_t length)
{
    size_t done = 0;
    int trouble = 0;
    while (done < length && trouble == 0) {
        ssize_t written = write(audit->fd, bytes + done, length - done);
        if (written >= 0)
            done += (size_t)written;
        else if (errno != EINTR)
            trouble = errno;
    }
    if (done > 0)
        audit->is_cut = bytes[done - 1] != '\n';
    atomic_store(&audit->trouble, trouble);
    return done;
}

static void begin_line(struct text *line)
{
    char time[GW_TIME_SIZE];
    text_append(line, "{\"time\":\"%s\"", gw_iso_time_format(clock_wall_ms(), time));
}

static void drop(struct text *text, size_t length)
{
    memmove(text->data, text->data + length, text->length - length);
    text->length -= length;
}

/* With the mutex. */
static void flush(struct gw_audit *audit)
{
    struct text *waiting = &audit->waiting;
    if (waiting->length > 0)
        drop(waiting, put(audit, waiting->data, waiting->length));
    if (waiting->length > 0)
        return;
    text_release(waiting); /* it may have been large */
    if (audit->lost == 0)
        return;
    begin_line(waiting);
    text_append(waiting, ",\"lost\":%llu}\n", (unsigned long long)audit->lost);
    audit->lost = 0;
    drop(waiting, put(audit, waiting->data, waiting->length));
}

/* With the mutex. */
static void keep(struct gw_audit *audit, struct slice rest)
{
    if (audit->lost > 0 || rest.length > AUDIT_WAITING_MAX - audit->waiting.length) {
        audit->lost++;
        audit->lost_total++;
        return;
    }
    text_append_bytes(&audit->waiting, rest);
}

bool gw_audit_reopen(struct gw_audit *audit, struct text *error)
{
    if (audit->path == NULL)
        return true;
    int fd = open_file(audit->path, error);
    if (fd < 0)
        return false;
    (void)pthread_mutex_lock(&audit->mutex);
    int old = audit->fd;
    flush(audit);
    if (audit->waiting.length > 0 && audit->is_cut) { /* its beginning is in the old file */
        const char *end = memchr(audit->waiting.data, '\n', audit->waiting.length);
        drop(&audit->waiting, (size_t)(end + 1 - audit->waiting.data));
        audit->lost_total++;
        audit->is_cut = false;
    }
    audit->fd = fd;
    flush(audit);
    (void)pthread_mutex_unlock(&audit->mutex);
    (void)close(old);
    return true;
}

void gw_audit_tend(struct gw_audit *audit)
{
    if (gw_audit_trouble(audit) == 0)
        return;
    (void)pthread_mutex_lock(&audit->mutex);
    flush(audit);
    (void)pthread_mutex_unlock(&audit->mutex);
}

static void append(struct text *line, const char *text)
{
    text_append_bytes(line, slice_of_text(text));
}

static void append_bytes(struct text *line, const char *name, struct slice value)
{
    append(line, ",\"");
    append(line, name);
    if (value.length == 0) {
        append(line, "\":null");
        return;
    }
    append(line, "\":\"");
    text_append_json(line, value);
    append(line, "\"");
}

static void append_text(struct text *line, const char *name, const char *value)
{
    append_bytes(line, name, slice_of_text(value == NULL ? "" : value));
}

static void append_protection(struct text *line, const struct gw_audit_entry *entry)
{
    char time[GW_TIME_SIZE];
    if (entry->retention != NULL) {
        append_text(line, "retention", entry->retention);
        append_text(line, "retain_until", gw_iso_time_format(entry->retain_until_ms, time));
    }
    if (entry->legal_hold != NULL)
        append_text(line, "legal_hold", entry->legal_hold);
    if (entry->is_bypassing)
        append(line, ",\"bypass_governance\":true");
}

static void append_session(struct text *line, const char *name, const struct sts_claims *claims)
{
    char time[GW_TIME_SIZE];
    if (claims == NULL)
        return;
    text_append(line, ",\"%s\":{\"expires\":\"%s\"", name,
                gw_iso_time_format(claims->expires_ms, time));
    append_text(line, "id", claims->id);
    append_text(line, "role", claims->role);
    append_text(line, "name", claims->name);
    append_text(line, "subject", claims->subject);
    append(line, "}");
}

static void format(struct text *line, const struct gw_audit_entry *entry)
{
    text_reserve(line, USUAL_LINE_BYTES);
    begin_line(line);
    append_text(line, "request", entry->request_id);
    append_text(line, "access_key", entry->access_key);
    append_session(line, "session", entry->session);
    append_session(line, "issued", entry->issued);
    append_text(line, "address", entry->address);
    append_text(line, "operation", entry->operation);
    append_text(line, "bucket", entry->bucket);
    append_bytes(line, "key", entry->key);
    if (entry->snapshot != NULL)
        append_text(line, "snapshot", entry->snapshot);
    if (entry->version != NULL)
        append_text(line, "version", entry->version);
    append_protection(line, entry);
    if (entry->source != NULL)
        append_text(line, "source", entry->source);
    if (entry->target != NULL)
        append_text(line, "target", entry->target);
    if (entry->is_intent)
        text_append(line, ",\"intent\":true,\"parameters\":%s", entry->parameters);
    text_append(line, ",\"status\":%u", entry->status);
    append_text(line, "error", entry->error);
    text_append(line, ",\"received\":%llu,\"sent\":%llu,\"duration_us\":%llu}\n",
                (unsigned long long)entry->received, (unsigned long long)entry->sent,
                (unsigned long long)entry->duration_us);
}

void gw_audit_write(struct gw_audit *audit, const struct gw_audit_entry *entry)
{
    struct text line;
    if (audit == NULL)
        return;
    text_init(&line);
    format(&line, entry);
    if (audit->path == NULL) {
        syslog(LOG_INFO, "%.*s", (int)line.length - 1, line.data);
    } else {
        (void)pthread_mutex_lock(&audit->mutex);
        size_t done = 0;
        if (audit->waiting.length == 0 && audit->lost == 0)
            done = put(audit, line.data, line.length);
        if (done < line.length)
            keep(audit, slice_of(line.data + done, line.length - done));
        (void)pthread_mutex_unlock(&audit->mutex);
    }
    text_release(&line);
}

int gw_audit_trouble(const struct gw_audit *audit)
{
    return audit == NULL ? 0 : atomic_load(&audit->trouble);
}

void gw_audit_print(struct gw_audit *audit, struct text *out)
{
    if (audit == NULL)
        return;
    (void)pthread_mutex_lock(&audit->mutex);
    metrics_one(out, "catena_gateway_audit_waiting_bytes", "gauge", audit->waiting.length,
                "Bytes of audit log lines buffered in memory because the file cannot be written.");
    metrics_one(out, "catena_gateway_audit_lost_total", "counter", audit->lost_total,
                "Audit log lines that were lost.");
    (void)pthread_mutex_unlock(&audit->mutex);
}

void gw_audit_close(struct gw_audit *audit)
{
    if (audit == NULL)
        return;
    gw_audit_tend(audit);
    if (audit->path == NULL)
        closelog();
    else
        (void)close(audit->fd);
    (void)pthread_mutex_destroy(&audit->mutex);
    text_release(&audit->waiting);
    free(audit->path);
    free(audit);
}
