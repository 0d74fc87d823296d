/* The tolerant reader as a rebuild uses it. Only for base/store. */
#ifndef CATENA_BASE_STORE_KV_RECOVER_INTERNAL_H
#define CATENA_BASE_STORE_KV_RECOVER_INTERNAL_H

#include "base/store/recover/kv_assembly.h"

struct kv_recover {
    struct kv_assembly assembly;
    struct kv_store *store;
    struct kv_store *view; /* NULL: no range is lost */
};

/* As kv_recover_open, but on hard links. The store can be written, it never compacts, and its
 * external values are rows as they lie there. */
enum err kv_recover_open_writable(const struct kv_store_options *options, const char *directory,
                                  struct kv_recover **ret_recover, char *ret_text,
                                  size_t text_size);
/* As kv_recover_is_current: ERR_OK, or ERR_CORRUPT for false. Other errors as kv_get. */
enum err kv_recover_check(struct kv_recover *recover, unsigned family, struct slice key);
/* Closes the store and removes the view. */
void kv_recover_close_stores(struct kv_recover *recover);
/* As kv_recover_close, but the directory stays. */
void kv_recover_free(struct kv_recover *recover);

#endif
