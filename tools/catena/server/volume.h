/* One data directory of a host: its file `volume`, and whether it can be used.
 *
 * DIR/volume names the directory's cluster and node, so its path and its position on the command
 * line do not matter. The file is durable before any process starts in the directory. It has a
 * checksum and a second copy (R138). */
#ifndef CATENA_TOOLS_CATENA_SERVER_VOLUME_H
#define CATENA_TOOLS_CATENA_SERVER_VOLUME_H

#include <sys/types.h>

#include "base/uuid.h"
#include "tools/catena/server/inventory.h"

struct volume_record {
    struct uuid cluster;
    uint32_t node;
    uint32_t home_node;
    uint32_t generation;
    bool has_served;
};

enum volume_state {
    VOLUME_IN_SERVICE,
    VOLUME_MISSING, /* its disk is not mounted */
    VOLUME_FAILED,  /* it is read-only or damaged, or has the disk of another host */
    VOLUME_REFUSED, /* it is the operator's mistake, so the server does not start with it */
    VOLUME_DONOR, /* it has a node of another host, which runs here only to supply repairs (R207) */
};

struct volume {
    size_t slot;                 /* its position on the command line, which decides its ports */
    const char *name;            /* as given */
    const char *values_name;     /* as given; NULL: it keeps its values itself */
    char *directory;             /* resolved */
    char *values_directory;      /* resolved, or NULL */
    struct volume_record record; /* as stored; zero: the directory is new, or cannot be read */
    uint64_t sequence;           /* of its copy of the inventory; 0: it has none */
    enum volume_state state;

    /* In service. */
    struct directory_lock *lock;
    dev_t device; /* with the inode: the directory that was locked */
    ino_t inode;
    bool was_empty;   /* when it was locked, and no disk has failed since */
    bool is_verified; /* both copies were compared with the record since it was locked */
    bool is_outdated; /* the last write of the record failed */

    /* Out of service. */
    struct text problem; /* names the directory, and says what to do */
    uint64_t out_since_ms;

    /* Of another host. Its record counts as zero. */
    uint32_t foreign_node; /* 0: it is not */
    uint32_t invited_node; /* it becomes a donor if it has this node */
};

/* Resolves the paths again, and reads the record and the sequence. Writes nothing. */
void volume_read(struct volume *volume);
/* After volume_read: creates the directory if it is new, locks it and tries a write. Sets the state
 * and the problem. Writes nothing where a disk is missing. */
void volume_admit(struct volume *volume, const struct inventory *inventory);
/* For one in service. False: `why` has the problem. Only `is_suspect` costs a write. */
bool volume_still_works(const struct volume *volume, bool is_suspect, struct text *why);
/* False: the path no longer leads to the directory that was locked. */
bool volume_is_in_place(const struct volume *volume);
/* It is in place, but both copies of the record that was stored are gone. */
bool volume_was_emptied(const struct volume *volume);
/* For such a one: its lock file is gone too. False: `why` has the problem. */
bool volume_lock_again(struct volume *volume, struct text *why);
/* Unlocks it, so that its disk can be unmounted. */
void volume_withdraw(struct volume *volume, enum volume_state state, const char *problem);

bool volume_has(const struct volume *volume, const char *name);
bool volume_has_master(const struct volume *volume);
/* Writes the record unless it is stored. False: it is required, and `error` says why it failed. */
bool volume_store(struct volume *volume, const struct volume_record *record, bool is_required,
                  struct text *error);
void volume_release(struct volume *volume);

#endif
