/* catena-node: a storage node. See chainnode/io/README.md. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/daemon/daemon.h"
#include "base/daemon/log.h"
#include "base/store/space/kv_space.h"
#include "chainnode/io/node.h"
#include "chainnode/io/supervisor.h"

/* As many chunks as clients usually have under way at a node. */
enum { CHUNKS_KEPT = 16 };
enum { NO_SPACE_RETRY_SECONDS = 3, RESTART_PAUSE_SECONDS = 1 };

/* In the environment of a process that has restarted itself. */
#define BEGUN_AGAIN "CATENA_BEGUN_AGAIN"

/* Returns the status to go on with: 0 if a signal asks to stop. */
static int pause_for(time_t seconds)
{
    const struct timespec pause = {.tv_sec = seconds};
    sigset_t stopping;
    sigset_t former;
    (void)sigemptyset(&stopping);
    (void)sigaddset(&stopping, SIGTERM);
    (void)sigaddset(&stopping, SIGINT);
    sigset_t blocked = stopping;
    (void)sigaddset(&blocked, SIGHUP); /* the next start reads its options anyway */
    (void)sigprocmask(SIG_BLOCK, &blocked, &former);
    int number = sigtimedwait(&blocked, NULL, &pause);
    (void)sigprocmask(SIG_SETMASK, &former, NULL);
    return number > 0 && sigismember(&stopping, number) == 1 ? 0 : SUPERVISOR_AGAIN;
}

/* Somebody sees a first start fail. Nobody watches a node that has restarted itself, so it tries
 * until there is space (D165). Returns the status to go on with. */
static int wait_for_space(void)
{
    if (getenv(BEGUN_AGAIN) == NULL)
        return 1;
    log_warning("waiting_for_space", "retry_seconds=%d", NO_SPACE_RETRY_SECONDS);
    return pause_for(NO_SPACE_RETRY_SECONDS);
}

/* The same program with the same arguments: threads of this one are gone, and so is what it had
 * open. --ready-fd stays, because this start may have ended before it was ready. */
static int begin_again(char **argv)
{
    (void)setenv(BEGUN_AGAIN, "1", 1);
    (void)execv("/proc/self/exe", argv);
    log_error("not_begun_again", "error=\"%s\"", strerror(errno));
    return 1;
}

int main(int argc, char **argv)
{
    struct node_settings settings;
    struct text text;
    text_init(&text);
    enum args_outcome outcome = node_settings_parse(argc, argv, &settings, &text);
    int status = 0;
    if (outcome == ARGS_RUN) {
        daemon_ignore_write_signals();
        log_keep_name();
        daemon_arenas_bound();
        buf_keep_large(CHUNKS_KEPT);
        log_set_level(settings.own.level);
        if (!node_settings_certify(&settings, &text))
            outcome = ARGS_BAD;
    }
    if (outcome == ARGS_RUN && kv_space_file_bytes_max() >> 20 < KV_SPACE_FILE_MIB_MIN) {
        (void)fprintf(stderr,
                      "catena-node: files are limited to %llu bytes, and a node needs %d MiB; "
                      "raise ulimit -f, or LimitFSIZE= of the service\n",
                      (unsigned long long)kv_space_file_bytes_max(), KV_SPACE_FILE_MIB_MIN);
        status = 1;
    } else if (outcome == ARGS_RUN) {
        status = settings.foreground_single ? node_run(&settings, -1, 0)
                                            : supervisor_run(&settings, node_run);
        if (status == SUPERVISOR_NO_SPACE)
            status = wait_for_space();
        else if (status == SUPERVISOR_AGAIN && getenv(BEGUN_AGAIN) != NULL)
            status = pause_for(RESTART_PAUSE_SECONDS); /* the cause may come back at once */
        if (status == SUPERVISOR_AGAIN)
            status = begin_again(argv);
    } else {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s\n", text_cstr(&text));
        status = outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    }
    node_settings_release(&settings);
    text_release(&text);
    return status;
}
