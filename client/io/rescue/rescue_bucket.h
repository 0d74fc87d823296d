/* The bucket into which the lost objects of another one are recovered (R62), and the versions that
 * it has of one key. Recovery keeps no other state: it finds here what is done already. */
#ifndef CATENA_CLIENT_IO_RESCUE_BUCKET_H
#define CATENA_CLIENT_IO_RESCUE_BUCKET_H

#include "client/io/rescue/rescue_value.h"

struct rescue_version {
    struct catena_version id;
    uint64_t size;
    uint64_t checksum;
    uint64_t meta_checksum;
    uint32_t part_count;
    bool is_marker;
    bool is_taken; /* as the recovered form of an earlier object of this walk */
};

struct rescue_bucket {
    char name[BOUND_BUCKET_NAME_MAX + 1];
    bool is_prepared; /* or, in a dry run, checked */
    bool has_object_lock;
};

/* Begin with all fields zero, and free `versions` at the end. */
struct rescue_key {
    bool is_loaded;
    struct rescue_version *versions; /* newest first */
    size_t count;
    struct catena_version newest; /* the place of the newest one, also if this walk wrote it */
};

enum { RESCUE_SUFFIX_MAX = 32 };

void rescue_bucket_choose(struct rescue_bucket *bucket, const struct wire_lost_object *object,
                          const char *suffix);
/* For a dry run. CATENA_BUCKET_EXISTS: rescue_bucket_prepare() would refuse that bucket. */
enum catena_status rescue_bucket_check(struct catena_client *client, const char *name);
/* Creates it if need be, with versioning. CATENA_BUCKET_EXISTS: it is in other use. */
enum catena_status rescue_bucket_prepare(struct catena_client *client, struct rescue_bucket *bucket,
                                         bool needs_object_lock);
/* The oldest version that equals the object and was not found before; {0, 0}: there is none. */
enum catena_status rescue_bucket_find(struct rescue_key *key, const struct rescue_value *value,
                                      struct catena_version *ret_id);

#endif
