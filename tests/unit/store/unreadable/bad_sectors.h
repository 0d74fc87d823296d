/* Makes blocks of files unreadable for the whole program, RocksDB included. As with the kernel, a
 * read that begins before a bad block ends in front of it, and the next one fails. */
#ifndef CATENA_TESTS_UNIT_STORE_UNREADABLE_BAD_SECTORS_H
#define CATENA_TESTS_UNIT_STORE_UNREADABLE_BAD_SECTORS_H

#include <stdbool.h>
#include <stdint.h>

enum { BAD_BLOCK_BYTES = 4096 };

/* Reads of the block that holds this byte fail with this errno, under any name of the file. */
void bad_sector_add(const char *path, uint64_t offset, int number);
/* Every read of any file fails with EIO. */
void bad_sectors_everywhere(void);
void bad_sectors_clear(void);

#endif
