/* Reports the server's state: over HTTP, to commands on this host, and to systemd. */
#ifndef CATENA_TOOLS_CATENA_SERVER_REPORT_H
#define CATENA_TOOLS_CATENA_SERVER_REPORT_H

#include "base/daemon/admin_port.h"
#include "tools/catena/server/server.h"

/* Opens --health-listen. NULL: `error` says why. */
struct admin_port *report_open_port(struct server *server, struct text *error);
/* Answers one connection to a listener of server_socket.h, without blocking. Needs the lock. */
void report_answer(const struct server *server, int listener);
/* Sends a message of sd_notify(3), if NOTIFY_SOCKET is set. */
void report_to_systemd(const char *message);

#endif
