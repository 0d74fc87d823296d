/* catena-node: a storage node. See chainnode/io/README.md. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/daemon/daemon.h"
#include "base/daemon/log.h"
#include "chainnode/io/node.h"
#include "chainnode/io/supervisor.h"

/* As many chunks as clients usually have under way at a node. */
enum { CHUNKS_KEPT = 16 };

/* The same program with the same arguments: threads of this one are gone, and so is what it had
 * open. Who waits for --ready-fd has had its line. */
static int begin_again(char **argv, uint32_t ready_fd)
{
    int nowhere = ready_fd == 0 ? -1 : open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (nowhere >= 0 && nowhere != (int)ready_fd)
        (void)dup2(nowhere, (int)ready_fd);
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
        log_keep_name();
        daemon_arenas_bound();
        buf_keep_large(CHUNKS_KEPT);
        log_set_level(settings.own.level);
        if (!node_settings_certify(&settings, &text))
            outcome = ARGS_BAD;
    }
    if (outcome == ARGS_RUN) {
        status = settings.foreground_single ? node_run(&settings, -1, 0)
                                            : supervisor_run(&settings, node_run);
        if (status == SUPERVISOR_AGAIN)
            status = begin_again(argv, settings.own.ready_fd);
    } else {
        (void)fprintf(outcome == ARGS_HELP ? stdout : stderr, "%s\n", text_cstr(&text));
        status = outcome == ARGS_HELP ? 0 : ARGS_EXIT_USAGE;
    }
    node_settings_release(&settings);
    text_release(&text);
    return status;
}
