/* A store that RocksDB opens, put together in a new directory from the files of one that may be
 * damaged. Only for base/store.
 *
 * Intact files are shared by links: RocksDB never changes an SST file, and a store writes to no
 * segment of its journal that has another name too. The value log is no part of it.
 *
 * If SST files have holes, the subdirectory "view" gets the same store with a corrupt block in each
 * hole. A get fails there exactly if its answer could have been in a hole. */
#ifndef CATENA_BASE_STORE_KV_ASSEMBLY_H
#define CATENA_BASE_STORE_KV_ASSEMBLY_H

#include "base/store/kv_store.h"
#include "base/store/recover/kv_losses.h"
#include "base/store/recover/kv_manifest.h"
#include "base/text.h"

struct kv_assembly {
    struct kv_store_options options; /* their directory is the new one */
    char directory[PATH_MAX];
    char view_directory[PATH_MAX];
    enum kv_link link;
    struct kv_source source;
    struct kv_manifest manifest; /* of the source, completed */
    struct kv_losses losses;
    /* A directory that cannot be listed is damage, and no error. Not for a store that is to replace
     * its source: what is left out of that one is lost permanently. */
    bool is_only_read;
    bool has_journal;
    bool has_settings;  /* an SST file of the default family exists, or did */
    struct text unused; /* the damaged files of the source: their names, each with its NUL */
};

/* Notes that a file of the source is damaged. */
static inline void kv_assembly_note(struct kv_assembly *assembly, const char *name,
                                    const char *what)
{
    kv_losses_note(&assembly->losses, name, what);
    text_append_bytes(&assembly->unused, slice_of(name, strlen(name) + 1));
}

#endif
