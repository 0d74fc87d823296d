/* All versions of the keys of a bucket in one chain, by key and then the newest first (D47): the
 * rows of versions, and objects of before versioning, which are the only version of their key. */
#ifndef CATENA_CHAINNODE_CORE_LIST_VERSIONS_H
#define CATENA_CHAINNODE_CORE_LIST_VERSIONS_H

#include "chainnode/core/types/cn_internal.h"

struct cn_version_walk;

struct cn_listed_version {
    struct slice name; /* valid until the next call, as the row is */
    struct slice row;
    struct origin made;
    uint8_t kind; /* WIRE_VERSION_* */
};

/* From the first key that begins with `list->prefix` and is not before `list->start_after`; if
 * `list->after_id` names a version of that key, the versions behind it come first. `end`: the key
 * behind the last, empty: the bucket's end. */
struct cn_version_walk *cn_version_walk_new(const struct kv *kv, uint32_t chain,
                                            const struct wire_list *list, struct slice end);
void cn_version_walk_free(struct cn_version_walk *walk);
/* False at the end; *ret_err says whether it was reached. */
bool cn_version_walk_next(struct cn_version_walk *walk, struct cn_listed_version *ret_version,
                          enum err *ret_err);
/* Goes on with the first key that is not before `name`. */
void cn_version_walk_seek(struct cn_version_walk *walk, struct slice name);
/* Rows of objects and of versions that were passed. */
void cn_version_walk_found(const struct cn_version_walk *walk, uint64_t *ret_objects,
                           uint64_t *ret_versions);

#endif
