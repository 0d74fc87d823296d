/* The files of a store other than its SST files: how each kind is verified on the device, and how
 * it is written again from what the process holds. Only for base/store/check. */
#ifndef CATENA_BASE_STORE_KV_CHECK_PARTS_H
#define CATENA_BASE_STORE_KV_CHECK_PARTS_H

#include "base/store/kv_store.h"

struct kv_check_part {
    const char *name; /* for messages */
    /* Adds what it has read to *bytes. ERR_CORRUPT, ERR_NOT_FOUND: a file is damaged or missing.
     * Any other error says nothing about it. */
    enum err (*verify)(struct kv_store *store, uint64_t *bytes);
    enum err (*rewrite)(struct kv_store *store);
};

enum { KV_CHECK_PARTS = 5 };
/* The manifest comes early: whatever is rewritten after it is recorded there. */
extern const struct kv_check_part kv_check_parts[KV_CHECK_PARTS];

#endif
