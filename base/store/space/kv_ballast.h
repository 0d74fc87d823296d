/* The ballast file of a store: disk space that is allocated and holds nothing, so that other
 * programs cannot take it. The store gives it up when it needs the space itself. Its content means
 * nothing, it is never synced, and it may be missing. `directory` is the store's. */
#ifndef CATENA_BASE_STORE_KV_BALLAST_H
#define CATENA_BASE_STORE_KV_BALLAST_H

#include <stdint.h>

/* The space that it holds; 0 if there is none. */
uint64_t kv_ballast_bytes(const char *directory);
/* Returns the space that it holds afterwards: less than `bytes` if it cannot grow, as on a file
 * system without fallocate. Shrinking needs no file descriptor, and may free more than was asked.
 */
uint64_t kv_ballast_resize(const char *directory, uint64_t bytes);
/* Before a process writes anything at its start, which takes space: releases half of the file if
 * the disk has less than twice its size free. Another program may take all that is released. */
void kv_ballast_halve_if_short(const char *directory);
void kv_ballast_remove(const char *directory);

#endif
