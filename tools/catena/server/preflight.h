/* Checks that run before a cluster is created or a daemon starts. False: `error` says what is
 * wrong. */
#ifndef CATENA_TOOLS_CATENA_SERVER_PREFLIGHT_H
#define CATENA_TOOLS_CATENA_SERVER_PREFLIGHT_H

#include "tools/catena/server/settings.h"

/* The settings fit together, and the daemons in `binaries` accept their options. Writes nothing. */
bool preflight_settings(const struct server_settings *settings, const char *binaries,
                        struct text *error);
/* No other program listens on the server's main ports. */
bool preflight_ports(const struct server_settings *settings, struct text *error);

#endif
