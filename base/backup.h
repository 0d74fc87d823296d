/* The form of a backup: what only the masters know, at one moment, as a file.
 *
 *     0  "catena backup", filled with zeros   16 bytes
 *    16  format, 1                            u32
 *    20  cluster                              16 bytes
 *    36  when it was made, ms since 1970      u64
 *    44  index of the last command in it      u64
 *    52  bytes of the description             u64
 *    60  bytes of the state                   u64
 *    68  the description: JSON without secrets, for people and programs that know no more
 *        the state: config_master/core/state/snapshot.c; has the secrets of access keys
 *        XXH3-64 of everything before         u64
 *
 * Big-endian. Lengths and checksum are at opposite ends, so no part of a backup passes for one. */
#ifndef CATENA_BASE_BACKUP_H
#define CATENA_BASE_BACKUP_H

#include "base/buf.h"
#include "base/err.h"
#include "base/uuid.h"

struct backup {
    struct uuid cluster;
    uint64_t made_ms;
    uint64_t index;
    struct slice description;
    struct slice state;
};

/* The caller's reference; the bytes count as secret. */
struct buf *backup_pack(const struct backup *backup);
/* *ret_backup points into the file. ERR_INVALID: that is something else; ERR_UNSUPPORTED: of a
 * newer format; ERR_CORRUPT: damaged or cut off. */
enum err backup_open(struct slice file, struct backup *ret_backup);

#endif
