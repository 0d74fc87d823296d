/* The state of a host's data directories, which volumes.h and home.h change. */
#ifndef CATENA_TOOLS_CATENA_SERVER_VOLUME_SET_H
#define CATENA_TOOLS_CATENA_SERVER_VOLUME_SET_H

#include "tools/catena/peers/types.h"
#include "tools/catena/server/volume.h"

struct volumes_options {
    const struct words *directories;
    const struct words *values_directories; /* one for each directory; NULL or empty: none */
    bool allows_same_disk;
    bool has_other_hosts;
    bool uses_markers; /* marker.h */
};

struct volumes {
    struct volumes_options options;
    /* Those in service come first and donors last, and each part is ordered by slot. Never write to
     * those in between: the path may be a bare mount point. */
    struct volume items[PEERS_DISKS_MAX];
    size_t count;  /* in service; at least 1 */
    size_t own;    /* all but the donors */
    size_t listed; /* all */
    struct inventory inventory;
    bool is_inventory_stored;

    size_t home;           /* index of the home, or of its successor if it is absent */
    size_t home_slot;      /* of that directory */
    uint32_t home_changes; /* how often that has changed or was emptied, since the start */
    uint32_t home_node;    /* as stored; 0: this host has never had a master */
    uint32_t generation;
    struct uuid cluster; /* zero: all directories are new */
    bool has_served;     /* the first start was completed */
};

enum volumes_change {
    VOLUMES_SAME,
    VOLUMES_CHANGED, /* the directories in service, or the home; indexes are no longer valid */
    VOLUMES_FAILED,  /* the host cannot go on */
};

#endif
