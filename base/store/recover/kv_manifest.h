/* RocksDB's manifest (db/version_edit.h): its column families and their SST files. RocksDB refuses
 * a damaged one, and its C interface cannot change one. Only for base/store. */
#ifndef CATENA_BASE_STORE_KV_MANIFEST_H
#define CATENA_BASE_STORE_KV_MANIFEST_H

#include "base/kv.h"
#include "base/map.h"
#include "base/store/recover/kv_source.h"

enum { KV_MANIFEST_FAMILIES_MAX = KV_FAMILIES_MAX + 3, KV_LEVEL_LAST = 6 };

struct kv_listed_family {
    uint32_t id;
    char name[KV_NAME_BYTES];
    uint64_t log_number; /* its SST files have what older files of the WAL hold */
};

struct kv_listed_table {
    uint64_t number;
    bool is_deleted; /* then nothing else counts */
    uint32_t family_id;
    unsigned level;
    uint64_t bytes;
    struct buf *smallest; /* these two are internal keys */
    struct buf *largest;
    uint64_t smallest_sequence;
    uint64_t largest_sequence;
};

struct kv_manifest {
    struct kv_listed_family families[KV_MANIFEST_FAMILIES_MAX]; /* the first is "default" */
    unsigned family_count;
    struct map tables; /* number -> struct kv_listed_table */
    uint64_t next_number;
    uint64_t last_sequence;
    uint64_t number;    /* of the file that was read; 0: there was none */
    bool is_intact;     /* false: the above is what its intact records say */
    bool lacks_current; /* the file CURRENT does not name it */
    bool lacks_table;   /* a listed file is missing */
    /* Nothing shows that it has lost more than the records that a crash may have cut off. */
    bool may_be_torn;
    /* The journal is known to have the writes of all files that it may have listed after those. */
    bool is_covered;
    bool is_cut_short; /* it ends within a record; that leaves it intact if it is covered */
};

/* Errors as kv_file_read. The caller releases the manifest in any case. */
enum err kv_manifest_read(const struct kv_source *source, struct kv_manifest *ret_manifest);
void kv_manifest_release(struct kv_manifest *manifest);
/* NULL: there is none. */
const struct kv_listed_family *kv_manifest_family(const struct kv_manifest *manifest, uint32_t id);
const struct kv_listed_family *kv_manifest_family_named(const struct kv_manifest *manifest,
                                                        const char *name);
/* Does nothing if the id is taken. */
void kv_manifest_add_family(struct kv_manifest *manifest, uint32_t id, struct slice name);
/* Writes a manifest with the families of this one and these tables, and the file CURRENT. It takes
 * a number. Errors as kv_file_write. */
enum err kv_manifest_write(struct kv_manifest *manifest, const struct kv_listed_table *tables,
                           size_t count, const char *directory);

#endif
