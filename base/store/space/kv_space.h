/* How much space a file system has for this process (D165). Every decision about space asks here.
 *
 * statvfs does not show most quotas, nor a full pool under a thin volume. So the answer is the
 * smaller of what statvfs says and what is left of a *limit* that a refusal has revealed. After a
 * refusal, *probes* measure what can still be allocated: each is an fallocate of a file without a
 * name. From then on, what is left follows the size of the watched directories, and further probes
 * notice when others use the quota too, or when it is raised.
 *
 * The limit is a fact about a file system, so the process has one table of them, and a `directory`
 * below is any on that file system. One that is not watched has no limit, and is never probed.
 * Nothing is stored: a start probes again. Any thread may call, unless a function says otherwise.
 */
#ifndef CATENA_BASE_STORE_KV_SPACE_H
#define CATENA_BASE_STORE_KV_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

enum {
    KV_SPACE_SHARED_BYTES = 4 << 20,
    KV_SPACE_REACH_GIB = 4, /* the largest probe, unless the reserve needs a larger one */
    KV_SPACE_RECHECK_US = 3000000,
};

/* This process writes below `directory`, and wants `reserve_bytes` free there. Looks for a limit.
 * For at most two directories, before other threads call; harmless the second time. */
void kv_space_watch(const char *directory, uint64_t reserve_bytes);

/* As host_disk_space, within the limit. It reads no directory and waits for no probe. */
enum err kv_space_get(const char *directory, uint64_t *ret_total, uint64_t *ret_free);
/* Whether so many bytes are free. A probe confirms it, so that a limit is found before a write
 * meets it: ask once for a whole file, not for each write. */
bool kv_space_has(const char *directory, uint64_t bytes);
/* The free space that the store leaves to a master under the same quota, unless it needs that to
 * work: KV_SPACE_SHARED_BYTES with a limit, else 0. */
uint64_t kv_space_shared_bytes(const char *directory);

/* A call failed with ENOSPC or EDQUOT. Before anything is freed in response. */
void kv_space_refused(const char *directory);
/* Files have grown or shrunk. Under a limit they are counted again: now if `is_urgent`, else only
 * so often that it takes a small share of the time. */
void kv_space_changed(bool is_urgent);
/* Checks the limit, if there is one and that is due; `is_urgent` measures it again now. On ext4 and
 * XFS a refused probe takes all of the quota for a moment, so not while RocksDB writes. */
void kv_space_recheck(const char *directory, bool is_urgent);

#endif
