/* The free space that garbage collection needs on a file system that holds only the value log
 * (D81). It is held in a ballast file there, as kv_headroom.h does beside the records. Only for
 * base/store; any thread may call. */
#ifndef CATENA_BASE_STORE_KV_VALUES_DISK_H
#define CATENA_BASE_STORE_KV_VALUES_DISK_H

#include <stdbool.h>
#include <stdint.h>

struct kv_values_disk;

/* NULL if the two directories are on the same file system. */
struct kv_values_disk *kv_values_disk_new(const char *store_directory,
                                          const char *values_directory);
void kv_values_disk_free(struct kv_values_disk *disk); /* NULL is allowed */
/* Sizes the ballast for collections that write so many bytes before they free any. */
void kv_values_disk_tend(struct kv_values_disk *disk, uint64_t collection_bytes);
/* As kv_headroom_claim and kv_headroom_release. */
bool kv_values_disk_claim(struct kv_values_disk *disk, uint64_t bytes);
bool kv_values_disk_release(struct kv_values_disk *disk, uint64_t bytes);
/* The free space below which new data has to be refused. Never waits. */
uint64_t kv_values_disk_reserve_bytes(const struct kv_values_disk *disk);
/* As kv_store_spare_bytes. Never waits. */
int64_t kv_values_disk_spare_bytes(const struct kv_values_disk *disk);
const char *kv_values_disk_directory(const struct kv_values_disk *disk);

#endif
