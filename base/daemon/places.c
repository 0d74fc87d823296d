#include "base/daemon/places.h"

#include "base/daemon/daemon.h"
#include "base/daemon/log.h"

uint32_t places_bound(uint32_t wanted, uint32_t kept)
{
    uint32_t bound = daemon_connections_bound(wanted, kept);
    if (bound < wanted)
        log_warning("connections_lowered",
                    "from=%u to=%u text=\"the limit of open files is too low for more: raise it "
                    "(LimitNOFILE, ulimit -Hn)\"",
                    wanted, bound);
    return bound;
}

void places_refused(void *context, const char *text)
{
    (void)context;
    char quoted[512];
    log_warning("connections_refused", "text=%s",
                log_quote(slice_of_text(text), quoted, sizeof quoted));
}
