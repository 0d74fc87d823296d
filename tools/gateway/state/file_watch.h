/* Notices that files were rewritten or replaced, also behind a symbolic link, as Kubernetes and
 * certbot do it. It polls with stat(), which follows links and works on every file system. */
#ifndef CATENA_TOOLS_GATEWAY_FILE_WATCH_H
#define CATENA_TOOLS_GATEWAY_FILE_WATCH_H

#include <stdbool.h>
#include <sys/stat.h>

enum { GW_WATCHED_FILES = 2, GW_WATCH_RETRY_POLLS = 60 };

/* Files that belong together, such as a certificate and its key. Set the paths, zero the rest. */
struct gw_file_watch {
    const char *paths[GW_WATCHED_FILES];
    struct stat seen[GW_WATCHED_FILES]; /* at the last poll; zero for a missing file */
    unsigned polls_left;                /* until the files are due to be read; 0: they are not */
};

/* Call before reading the files, so that a change during the read is noticed. */
void gw_file_watch_reset(struct gw_file_watch *watch);
/* Call after a read that failed: the files are due again in GW_WATCH_RETRY_POLLS. */
void gw_file_watch_retry(struct gw_file_watch *watch);
/* True if the files should be read now. After a change that is the first poll that finds no further
 * one, so that a writer can finish all of the files. */
bool gw_file_watch_poll(struct gw_file_watch *watch);

#endif
