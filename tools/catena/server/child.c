#include "tools/catena/server/child.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/daemon/log.h"

enum {
    RESTART_MIN_MS = 100,
    RESTART_MAX_MS = 10000,
    STABLE_MS = 10000, /* after so long a run, the delay starts from its minimum again */
    SILENCE_LOOK_MS = 500,
    PAUSE_MS = 1500, /* between two looks: this process did not run */
};

static void close_fd(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
    *fd = -1;
}

void child_init(struct child *child, enum local_role role)
{
    *child = (struct child){.role = role, .process = {.output_fd = -1, .ready_fd = -1}};
}

void child_release(struct child *child)
{
    spawn_release(&child->process);
    words_release(&child->arguments);
    text_release(&child->line);
    text_release(&child->error);
}

/* ---- output ---- */

static void relay_line(struct child *child)
{
    const char *line = text_cstr(&child->line);
    const char *event =
        strncmp(line, "time=", strlen("time=")) == 0 ? strstr(line, " event=") : NULL;
    if (event != NULL)
        (void)fprintf(stderr, "%.*s process=%s%s\n", (int)(event - line), line, child->name, event);
    else
        (void)fprintf(stderr, "%s\n", line);
    if (event == NULL || strstr(line, " level=error ") != NULL) {
        text_clear(&child->error);
        text_append(&child->error, "%s", event == NULL ? line : event + 1);
    }
    text_clear(&child->line);
}

/* False: nothing more can be read now. */
static bool relay_output(struct child *child)
{
    char bytes[CHILD_LINE_BYTES];
    ssize_t length =
        child->process.output_fd < 0 ? 0 : read(child->process.output_fd, bytes, sizeof bytes);
    if (length == 0)
        close_fd(&child->process.output_fd);
    if (length <= 0)
        return false;
    for (const char *at = bytes, *end = bytes + length; at < end;) {
        const char *feed = memchr(at, '\n', (size_t)(end - at));
        text_append_bytes(&child->line, slice_of(at, (size_t)((feed == NULL ? end : feed) - at)));
        if (feed == NULL)
            break;
        relay_line(child);
        at = feed + 1;
    }
    return true;
}

const char *child_failure(const struct child *child)
{
    return child->error.length > 0 ? text_cstr(&child->error) : "see the host's log";
}

void child_read_output(struct child *child)
{
    (void)relay_output(child);
}

void child_read_ready(struct child *child, uint64_t now_ms)
{
    char line[CHILD_LINE_BYTES];
    ssize_t length = read(child->process.ready_fd, line, sizeof line);
    if (length == 0)
        close_fd(&child->process.ready_fd);
    if (length <= 0)
        return;
    child_note_probe(child, true, now_ms);
    if (!child->is_ready) {
        text_clear(&child->error);
        text_format(child->announcement, sizeof child->announcement, "%.*s", (int)length, line);
    } else if (memmem(line, (size_t)length, "serving", strlen("serving")) != NULL) {
        child->serving_ms = now_ms;
    }
    if (child->kill_ms == 0)
        child->is_ready = child->was_ready = true;
}

/* ---- starting and stopping ---- */

static uint64_t count_failure(struct child *child, uint64_t now_ms)
{
    uint64_t delay_ms = RESTART_MIN_MS;
    if (child->is_ready && now_ms - child->started_ms >= STABLE_MS)
        child->failures = 0;
    for (uint32_t i = 0; i < child->failures && delay_ms < RESTART_MAX_MS; i++)
        delay_ms = 2 * delay_ms < RESTART_MAX_MS ? 2 * delay_ms : RESTART_MAX_MS;
    child->failures++;
    child->failures_total++;
    child->next_start_ms = now_ms + delay_ms;
    return delay_ms;
}

static void start(struct child *child, uint64_t now_ms)
{
    int why = spawn_start(child->arguments.items, -1, &child->process);
    if (child->process.pid == 0) {
        log_error("process_not_started", "name=%s error=\"%s\"", child->name, strerror(why));
        (void)count_failure(child, now_ms);
        return;
    }
    if (why != 0) {
        text_clear(&child->error);
        text_append(&child->error, "%s: %s", child->arguments.items[0], strerror(why));
    }
    (void)fcntl(child->process.output_fd, F_SETFL, O_NONBLOCK);
    child->started_ms = now_ms;
    child->has_lost_disk = false;
    child->restarts_done = child->restarts_wanted;
    log_info("process_started", "name=%s pid=%d", child->name, (int)child->process.pid);
}

void child_note_probe(struct child *child, bool is_answered, uint64_t now_ms)
{
    if (is_answered || !child->is_ready)
        child->silence_seen_ms = child->silent_ms = 0;
    else if (child->silence_seen_ms == 0)
        child->silence_seen_ms = now_ms;
}

/* D261. Its end then counts as a crash. */
static uint64_t count_silence(struct child *child, uint64_t now_ms)
{
    if (child->silence_seen_ms == 0 || !child->is_ready)
        return UINT64_MAX;
    if (now_ms - child->silence_seen_ms < PAUSE_MS)
        child->silent_ms += now_ms - child->silence_seen_ms;
    child->silence_seen_ms = now_ms;
    if (child->silent_ms < CHILD_SILENCE_MAX_MS)
        return now_ms + SILENCE_LOOK_MS;
    log_warning("process_hung", "name=%s pid=%d", child->name, (int)child->process.pid);
    (void)kill(child->process.pid, SIGKILL);
    child->silence_seen_ms = child->silent_ms = 0;
    return UINT64_MAX;
}

uint64_t child_tend(struct child *child, uint64_t now_ms, uint32_t stop_timeout_ms)
{
    if (child->process.pid == 0 && child->is_wanted && now_ms >= child->next_start_ms)
        start(child, now_ms);
    if (child->process.pid == 0)
        return child->is_wanted ? child->next_start_ms : UINT64_MAX;
    if (child->kill_ms == 0) {
        if (child->is_wanted && child->restarts_done == child->restarts_wanted)
            return count_silence(child, now_ms);
        (void)kill(child->process.pid, child->has_lost_disk ? SIGUSR1 : SIGTERM);
        child->is_ready = false;
        child->kill_ms = now_ms + stop_timeout_ms;
    }
    if (now_ms >= child->kill_ms) {
        log_warning("process_killed", "name=%s pid=%d", child->name, (int)child->process.pid);
        (void)kill(child->process.pid, SIGKILL);
        child->kill_ms = UINT64_MAX;
    }
    return child->kill_ms;
}

void child_hurry(struct child *child, uint64_t now_ms)
{
    if (child->kill_ms != 0)
        child->kill_ms = now_ms;
}

void child_exited(struct child *child, int wait_status, uint64_t now_ms)
{
    bool is_signal = WIFSIGNALED(wait_status);
    while (relay_output(child))
        continue;
    if (child->line.length > 0)
        relay_line(child);
    child->exit_status = is_signal ? -1 : WEXITSTATUS(wait_status);
    if (child->kill_ms == 0) {
        uint64_t delay_ms = count_failure(child, now_ms);
        log_warning("process_exited", "name=%s pid=%d %s=%d restart_ms=%" PRIu64, child->name,
                    (int)child->process.pid, is_signal ? "signal" : "status",
                    is_signal ? WTERMSIG(wait_status) : child->exit_status, delay_ms);
    }
    spawn_release(&child->process);
    child->kill_ms = 0;
    child->is_ready = false;
}
