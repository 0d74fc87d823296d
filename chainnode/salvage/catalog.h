/* Buckets, snapshots and chain configurations: the newest that the stored maps (R47) have. */
#ifndef CATENA_CHAINNODE_SALVAGE_CATALOG_H
#define CATENA_CHAINNODE_SALVAGE_CATALOG_H

#include "chainnode/salvage/types.h"

/* The name of a bucket that no map has. No real bucket begins with an underscore. */
#define SALVAGE_UNNAMED "_bucket-"

struct salvage_snapshot {
    struct salvage_snapshot *next; /* of the same bucket */
    uint64_t id;
    uint64_t bucket;
    uint64_t map_version; /* the newest map that has it */
    bool is_ready;
    char name[BOUND_SNAPSHOT_NAME_BYTES + 1];
    struct origin cut; /* in the chain that is being read; none: it is not known */
};

struct salvage_bucket {
    uint64_t id;
    uint64_t map_version; /* the newest map that has it; 0: none has */
    bool is_deleted;
    bool is_named;
    char name[BOUND_BUCKET_NAME_MAX + 1];
    struct salvage_snapshot *snapshots; /* those that exist; not owned */
};

struct salvage_config {
    uint64_t epoch;
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count;
    struct wire_restart restarts[BOUND_RESTARTS];
    uint32_t restarts_count;
};

struct salvage_catalog {
    struct map buckets;      /* by id */
    struct map snapshots;    /* by id; deleted ones too */
    struct map configs;      /* by chain */
    uint64_t version;        /* of the newest map; 0: there is none */
    uint64_t intact_version; /* of the newest map that could be read completely */
    uint64_t last_bucket;    /* the highest id in any map */
    uint32_t chain_count;    /* at least so many */
    uint32_t chains_founded; /* 0: not known */
};

void salvage_catalog_load(struct salvage_catalog *catalog, const struct salvage_store *stores,
                          size_t count);
void salvage_catalog_release(struct salvage_catalog *catalog);

/* Never NULL: a bucket that no map has is added. */
struct salvage_bucket *salvage_catalog_bucket(struct salvage_catalog *catalog, uint64_t id);
/* Names a bucket that has no name yet, unless the name is taken or malformed. */
void salvage_catalog_name(struct salvage_catalog *catalog, uint64_t id, struct slice name);

#endif
