/* The sweep: verifies the value log by reading its segment files from the device (D83).
 *
 * It reports no damage, because it does not know which values are live. It only remembers what it
 * could not verify. A later walk over the records skips the values that the sweep covers and reads
 * the others, so corruption is found, named and repaired as if there had been no sweep.
 *
 * One thread, which may be any. It keeps no segment from being removed. */
#ifndef CATENA_BASE_STORE_VALUE_SWEEP_H
#define CATENA_BASE_STORE_VALUE_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

struct value_log;
struct value_pointer;
struct value_sweep;

enum { VALUE_SWEEP_SUSPECTS = 512 };

/* All that is needed to resume a sweep after a restart. Zeros: it has not begun. */
struct value_sweep_state {
    uint64_t next; /* the segments below were read */
    uint64_t end;  /* the segments from this one on were written after the sweep began */
    /* Segments that are verified only up to an offset: corrupt, torn, or still being written. The
     * sweep ends early when the list is full. */
    struct value_sweep_suspect {
        uint64_t segment;
        uint64_t offset;
    } suspects[VALUE_SWEEP_SUSPECTS];
    uint32_t suspect_count;
};

/* The owner's own check of a value that matches the log's checksum. */
typedef bool value_sweep_check_fn(unsigned family, struct slice value);

/* Continues from `state`, which is copied. The log outlives the sweep. */
struct value_sweep *value_sweep_new(struct value_log *log, const struct value_sweep_state *state,
                                    value_sweep_check_fn *check);
void value_sweep_free(struct value_sweep *sweep); /* NULL is allowed */

bool value_sweep_is_done(const struct value_sweep *sweep);
/* Reads up to `bytes_max` more bytes, and returns how many it has verified. Not when it is done. */
uint64_t value_sweep_step(struct value_sweep *sweep, size_t bytes_max);
/* It changes at the end of each segment. */
const struct value_sweep_state *value_sweep_state(const struct value_sweep *sweep);

/* Whether the value need not be read: it was verified, or written after the sweep began. The caller
 * is a reader of the log, as for value_log_read. */
bool value_sweep_covers(struct value_sweep *sweep, const struct value_pointer *pointer,
                        size_t key_length);
/* For a value that it does not cover, and that was read intact, perhaps from the page cache: makes
 * sure that the device has it and its header, and writes them again if not. False: that has failed,
 * and the next read comes from the device. */
bool value_sweep_confirm(struct value_sweep *sweep, unsigned family, struct slice key,
                         const struct value_pointer *pointer, const uint8_t *value);
/* It has written a record again. */
bool value_sweep_has_mended(const struct value_sweep *sweep);

#endif
