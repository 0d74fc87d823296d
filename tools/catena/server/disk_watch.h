/* The control thread's care of the disks: it follows those that fail and return, and reports them
 * to the masters (D182). */
#ifndef CATENA_TOOLS_CATENA_SERVER_DISK_WATCH_H
#define CATENA_TOOLS_CATENA_SERVER_DISK_WATCH_H

#include "tools/catena/server/server.h"

/* Zeroed, it is ready. */
struct disk_watch {
    uint64_t probe_due_ms;
    uint64_t report_due_ms;
    uint64_t reported; /* a hash of the last report, and of the term in which it was sent */
};

/* Fills in the home and the disks, and what becomes of replacements. */
void disk_watch_describe(struct server *server, struct peers_options *options);
/* Call it before each round writes to the directories. After VOLUMES_CHANGED the options are
 * current, the processes of withdrawn directories stop, and a new plan is needed. */
enum volumes_change disk_watch_check(struct disk_watch *watch, struct server *server,
                                     struct peers *peers, struct peers_options *options,
                                     struct text *error);
/* Lets the next check admit the directories of other hosts that may be donors here (R207). */
void disk_watch_invite(struct disk_watch *watch, struct server *server, const struct peers *peers,
                       const struct catena_cluster *view);
/* Sends the report if it has changed or is due. `waits_for` is NULL, or says why the host has long
 * been unready. */
void disk_watch_report(struct disk_watch *watch, struct server *server, struct peers *peers,
                       const char *host, const char *waits_for, struct catena_client *client,
                       const struct catena_cluster *view);

#endif
