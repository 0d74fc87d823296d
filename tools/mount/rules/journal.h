/* The object that says that a rename has begun (move.h). Pure.
 *
 * Its key is JOURNAL_PREFIX and a hash of the old key, so one name has one rename at a time.
 *
 *   offset  bytes  (numbers big-endian)
 *   0       1      form: enum journal_state
 *   1       8      nonce
 *   9       16     version of the object at the old key: epoch, lsn
 *   25      16     version of the object that is replaced; zeros: none
 *   41      4      length of the old key
 *   45             the old key, then the new one; those of directories end with a slash */
#ifndef CATENA_TOOLS_MOUNT_JOURNAL_H
#define CATENA_TOOLS_MOUNT_JOURNAL_H

#include "tools/mount/rules/path.h"
#include "tools/shared/object.h"

/* From this feature level on (base/features.h), journals can be in any state. */
#define FEATURES_RENAME_ROLLBACK 6u

#define JOURNAL_PREFIX MOUNT_KEYS_JOURNALS

enum { JOURNAL_HEAD_BYTES = 45, JOURNAL_BYTES_MAX = JOURNAL_HEAD_BYTES + 2 * BOUND_KEY_BYTES };

/* Mounts of older releases know the first only, and leave the other journals alone. */
enum journal_state {
    JOURNAL_COMMITTED = 1, /* anybody may finish the rename */
    JOURNAL_COPYING,       /* of a directory: nothing has been deleted yet */
    JOURNAL_ROLLING_BACK,  /* of a directory: the rename will never be committed */
};

struct journal {
    enum journal_state state;
    uint64_t nonce; /* tells this rename from an equal one */
    struct path from;
    struct path to;
    struct catena_version source;
    struct catena_version replaced;
};

struct path journal_key(const struct journal *journal);
bool journal_is_of_directory(const struct journal *journal);
/* out: JOURNAL_BYTES_MAX. Returns the length. */
size_t journal_encode(const struct journal *journal, uint8_t *out);
/* False: another form, or a rename that cannot be. */
bool journal_decode(struct slice bytes, struct journal *ret_journal);
/* Where a key goes that begins with the old one. False: it would be too long. */
bool journal_target(const struct journal *journal, struct slice key, struct path *ret_key);
/* The reverse, for a key that begins with the new one. */
bool journal_source(const struct journal *journal, struct slice key, struct path *ret_key);

#endif
