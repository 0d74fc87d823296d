/* The clients that get more than plain HTTP while their uploads wait, known by User-Agent (D148).
 *
 * Every other client is left to wait, because the gateway cannot know how long it will, whether it
 * can repeat a body, or what it makes of a second interim response. An entry needs cells in
 * tests/integration/overload/client_sweep.py that fail without it. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_AGENTS_H
#define CATENA_TOOLS_GATEWAY_HTTP_AGENTS_H

#include <stdbool.h>

struct http_agent {
    /* It gives up after 60 s without progress, and can repeat any upload that gets SlowDown. */
    bool wants_refusal;
    /* It skips a second "100 Continue", each byte of which restarts its read timeout. */
    bool wants_interim;
};

/* user_agent may be NULL. */
struct http_agent http_agent_of(const char *user_agent);

#endif
