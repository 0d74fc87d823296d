#include "tools/catena/commands/follow.h"

#include <limits.h>
#include <poll.h>
#include <unistd.h>

enum { RETRY_MS = 500 };

bool follow_pause(uint32_t wait_ms)
{
    /* Without events: only the error of a pipe without a reader, or a terminal that is gone. */
    struct pollfd output = {.fd = STDOUT_FILENO};
    return !interrupt_seen() && poll(&output, 1, wait_ms > INT_MAX ? INT_MAX : (int)wait_ms) <= 0 &&
           !interrupt_seen();
}

bool follow_outlasts(const struct cli *cli, enum catena_status status, bool *is_away)
{
    bool was_away = *is_away;
    *is_away = cli_is_outage(status);
    if (*is_away && !was_away)
        cli_note(cli, "waiting for the cluster: %s", catena_error_text());
    if (was_away && !*is_away)
        cli_note(cli, "the cluster answers again");
    if (*is_away)
        (void)follow_pause(RETRY_MS);
    return *is_away;
}
