/* How much space a file system has for this process (D165). Every decision about space asks here.
 *
 * statvfs does not show most quotas, nor a full pool under a thin volume. So the answer is the
 * smaller of what statvfs says and what is left of a *limit* that a refusal has revealed. After a
 * refusal, *probes* measure what can still be allocated: each is an fallocate of a file without a
 * name. From then on, what is left follows the size of the watched directories. While little is
 * left, further probes notice when others use the quota too, or when it is raised. The limit is
 * kept in a file for the next start. Without a refusal nothing is ever probed.
 *
 * The limit is a fact about a file system, so the process has one table of them, and a `directory`
 * below is any on that file system. One that is not watched has no limit. Any thread may call,
 * unless a function says otherwise. */
#ifndef CATENA_BASE_STORE_KV_SPACE_H
#define CATENA_BASE_STORE_KV_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

enum {
    KV_SPACE_SHARED_BYTES = 4 << 20,
    KV_SPACE_REACH_GIB = 4,     /* the largest probe, unless the reserve needs a larger one */
    KV_SPACE_FILE_MIB_MIN = 16, /* a store cannot work under a lower limit on file size */
};

/* This process writes below `directory`, and keeps its limit in the file `limit_path`. For at most
 * two directories, before each start of the store and before other threads call. */
void kv_space_watch(const char *directory, const char *limit_path);
/* New data is refused below so many free bytes. A limit is checked again only close to that. */
void kv_space_set_reserve(const char *directory, uint64_t bytes);

/* As host_disk_space, within the limit. It reads no directory and waits for no probe. */
enum err kv_space_get(const char *directory, uint64_t *ret_total, uint64_t *ret_free);
/* A file system that does not tell its size counts as large and empty. */
uint64_t kv_space_free_bytes(const char *directory);
/* The process's limit on file size (RLIMIT_FSIZE), or UINT64_MAX. */
uint64_t kv_space_file_bytes_max(void);
/* The size of disk that files are sized for: less than the real one under a limit on file size. */
uint64_t kv_space_sizing_bytes(const char *directory);
/* A limit was found since kv_space_watch, and is so low that files sized for the whole disk would
 * fill it. The store should be opened again. */
bool kv_space_is_oversized(void);
/* Allocates space for a new file, unless the disk is getting full or has btrfs. That makes its
 * syncs cheaper. */
void kv_space_preallocate(const char *directory, int fd, uint64_t bytes);
/* The free space that the store leaves to a master under the same quota, unless it needs that to
 * work: KV_SPACE_SHARED_BYTES with a limit, else 0. */
uint64_t kv_space_shared_bytes(const char *directory);

/* A call failed with ENOSPC or EDQUOT. Before anything is freed in response. */
void kv_space_refused(const char *directory);
/* Files have grown or shrunk. Under a limit they are counted again: now if `is_urgent`, else only
 * so often that it takes a small share of the time. */
void kv_space_changed(bool is_urgent);
/* Checks the limit, if it is close and a check is due; `is_urgent` measures it again now. On ext4
 * and XFS a refused probe takes all of the quota for a moment, so not while RocksDB writes. */
void kv_space_recheck(const char *directory, bool is_urgent);

#endif
