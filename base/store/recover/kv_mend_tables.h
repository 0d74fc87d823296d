/* The SST files and the column families of an assembly. Only for this folder. */
#ifndef CATENA_BASE_STORE_KV_MEND_TABLES_H
#define CATENA_BASE_STORE_KV_MEND_TABLES_H

#include "base/store/recover/kv_assembly.h"

/* For both manifests, in the same order. A file with nothing left `is_deleted` in the first. */
struct kv_mended_tables {
    struct kv_listed_table *items;
    struct kv_listed_table *view_items; /* they borrow the keys of the others */
    size_t count;
};

/* Reads every SST file, and links it or writes what is left of it. Errors as kv_recover_open. The
 * caller releases the tables in any case. */
enum err kv_mend_tables(struct kv_assembly *assembly, struct kv_mended_tables *ret_tables);
void kv_mended_tables_release(struct kv_mended_tables *tables);

#endif
