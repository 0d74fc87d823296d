/* Finds the cluster again when its masters have moved while this gateway was off.
 *
 * A client follows masters that move one by one, in memory. This file of the gateway's own
 * remembers them on disk (base/daemon/known_masters.h). The masters of the options come first; what
 * is remembered is tried only if none of them answers, and only for the cluster that it was written
 * for. Each list of masters has a file of its own, so another list begins anew. */
#ifndef CATENA_TOOLS_GATEWAY_KNOWN_H
#define CATENA_TOOLS_GATEWAY_KNOWN_H

#include "client/include/catena.h"

struct gw_known;

/* directory: "" for the one in which programs keep state: STATE_DIRECTORY, or catena in
 * XDG_STATE_HOME or ~/.local/state. Without any of these nothing is remembered. masters: "" for
 * CATENA_MASTERS. */
struct gw_known *gw_known_new(const char *directory, const char *masters);
/* catena_open, by the options and then by what is remembered. */
enum catena_status gw_known_open(struct gw_known *known, const struct catena_options *options,
                                 struct catena_client **ret_client);
/* From now on changes are written down. The client lives until gw_known_free. */
void gw_known_follow(struct gw_known *known, struct catena_client *client);
/* The state directory; NULL: there is none. */
const char *gw_known_directory(const struct gw_known *known);
void gw_known_free(struct gw_known *known); /* NULL is fine */

#endif
