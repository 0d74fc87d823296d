/* The data directories of a host.
 *
 * DIR/volume names the directory's cluster and node, so its path and its position on the command
 * line do not matter. The file is durable before any process starts in the directory. It has a
 * checksum and a second copy (R138).
 *
 * One directory, the home, also holds the master. Every volume file names the home, with a
 * generation that grows whenever another directory takes over. So a former home that returns does
 * not bring an outdated master back. */
#ifndef CATENA_TOOLS_CATENA_SERVER_VOLUMES_H
#define CATENA_TOOLS_CATENA_SERVER_VOLUMES_H

#include "tools/catena/peers/peers.h"
#include "tools/catena/server/words.h"

struct volume_record {
    struct uuid cluster;
    uint32_t node;
    uint32_t home_node;
    uint32_t generation;
    bool has_served;
};

struct volume {
    char *directory; /* absolute, without symbolic links */
    struct directory_lock *lock;
    struct volume_record record; /* as stored; zero: the directory is new */
    bool is_verified;            /* both copies were compared with the record since the start */
    bool is_outdated;            /* the last write of the record failed */
};

struct volumes {
    struct volume items[PEERS_DISKS_MAX];
    size_t count;
    size_t home;        /* index of the home, or of its successor if it is absent */
    uint32_t home_node; /* as stored; 0: this host has never had a master */
    uint32_t generation;
    struct uuid cluster; /* zero: all directories are new */
    bool has_served;     /* the first start was completed */
};

/* Creates missing directories, locks all, and checks that they belong together. False: `error` says
 * why, and no data was changed. Close the volumes in either case. */
bool volumes_open(struct volumes *volumes, const struct words *directories, bool allows_same_disk,
                  struct text *error);
bool volume_has_master(const struct volume *volume);
/* Brings the volume files up to date with the plan and with `volumes->has_served`. False: the
 * plan must not run. A failed write that the plan can do without is retried by the next call. */
bool volumes_store(struct volumes *volumes, const struct peers_plan *plan, struct text *error);
void volumes_close(struct volumes *volumes);

#endif
