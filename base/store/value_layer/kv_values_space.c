/* The disk space of the value log: on the file system of the records, or on one of its own. */
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/space/kv_values_disk.h"
#include "base/store/value_layer/kv_values_internal.h"

enum { RECORDS_BYTES_MAX = 1 << 20 }; /* about what a step of collection writes to the journal */

/* Collection copies the live values of one segment before it removes that. */
static uint64_t collection_bytes(void *context)
{
    const struct kv_values *values = context;
    uint64_t segment_bytes = value_log_largest_bytes(values->log);
    uint64_t live_bytes = value_log_live_bytes(values->log);
    return segment_bytes < live_bytes ? segment_bytes : live_bytes;
}

void kv_values_space_open(struct kv_values *values, const char *directory)
{
    values->disk = kv_values_disk_new(kv_rocksdb_directory(values->db), directory);
    values->disk_share = KV_RECLAIM_SHARE_DEFAULT;
    if (values->disk == NULL)
        kv_headroom_include(values->headroom, collection_bytes, values);
}

bool kv_values_claim(struct kv_values *values, uint64_t bytes)
{
    if (values->disk == NULL)
        return kv_headroom_claim(values->headroom, bytes);
    return kv_headroom_claim(values->headroom,
                             bytes < RECORDS_BYTES_MAX ? bytes : RECORDS_BYTES_MAX) &&
           kv_values_disk_claim(values->disk, bytes);
}

unsigned kv_values_share(const struct kv_values *values)
{
    return values->disk == NULL ? kv_reclaim_share(values->reclaim) : values->disk_share;
}

void kv_values_set_disk_share(struct kv_values *values, unsigned share)
{
    values->disk_share = share;
}

struct kv_values_disk *kv_values_own_disk(const struct kv_values *values)
{
    return values == NULL ? NULL : values->disk;
}

void kv_values_tend(struct kv_values *values)
{
    if (values->disk != NULL)
        kv_values_disk_tend(values->disk, collection_bytes(values));
}
