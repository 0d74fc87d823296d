/* How commands find the `catena server` of their host.
 *
 * A server listens on a Unix socket in each data directory, and on one of a few well-known names in
 * the abstract namespace, which needs no writable file system. It sends one report to whoever
 * connects, and reads nothing. The report holds no secret: the right to use the cluster is the
 * right to read the certificate file that it names. */
#ifndef CATENA_TOOLS_CATENA_SERVER_SOCKET_H
#define CATENA_TOOLS_CATENA_SERVER_SOCKET_H

#include "base/text.h"

#define SERVER_SOCKET_NAME "server.sock"

/* Both return a non-blocking listener, or -1. The caller holds the directory's lock. */
int server_socket_listen_in(const char *directory);
int server_socket_listen_default(void);

enum server_search { SERVER_FOUND, SERVER_ABSENT, SERVER_UNUSABLE };

/* Gets the report of the server whose directory CATENA_SERVER names, or else of the only one on
 * this host. With SERVER_UNUSABLE, `report` has an error message instead. */
enum server_search server_socket_ask(struct text *report);

void server_report_add(struct text *report, const char *name, const char *value);
/* Points into the report; NULL: it has no such field. */
const char *server_report_get(const struct text *report, const char *name);

#endif
