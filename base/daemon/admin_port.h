/* The port of a daemon for whoever watches it: /health/live, /health/ready and /metrics, over plain
 * HTTP without keys. Bind it where only operators reach it.
 *
 * One thread of its own serves all visitors, ADMIN_PORT_VISITORS of them at most: the one that has
 * been there longest makes way for a new one. Each has ADMIN_PORT_VISIT_US in all, and one request.
 * Figures are printed a few times a second at most, however many ask. So visitors that are slow or
 * many cost the daemon next to nothing, and wait for each other at worst. */
#ifndef CATENA_BASE_DAEMON_ADMIN_PORT_H
#define CATENA_BASE_DAEMON_ADMIN_PORT_H

#include <stdbool.h>

#include "base/text.h"

enum { ADMIN_PORT_VISITORS = 16, ADMIN_PORT_VISIT_US = 10000000 };

struct admin_port;

struct admin_port_options {
    const char *address; /* "host:port"; port 0 takes any */
    /* Both on the port's thread; they wait for no disk, network or loop. */
    bool (*is_ready)(void *context, struct text *why); /* false: says why not, without line feed */
    void (*print)(void *context, struct text *out);    /* with metrics.h */
    void *context;
    /* Optional: the names of more checks, at /health/NAME. `passes` works like `is_ready`. */
    const char *const *checks;
    size_t check_count;
    bool (*passes)(void *context, const char *name, struct text *why);
};

/* The log names the address. NULL: ret_text says why, and of which option. */
struct admin_port *admin_port_open(const struct admin_port_options *options, char *ret_text,
                                   size_t text_size);
/* "host:port" as bound. */
const char *admin_port_address(const struct admin_port *port);
/* No callback is running any more. NULL is allowed. */
void admin_port_close(struct admin_port *port);

#endif
