/* What is needed to copy a record of any family to another chain: whether its key belongs there,
 * and which chunks it names. */
#ifndef CATENA_CHAINNODE_CORE_RECORD_FACTS_H
#define CATENA_CHAINNODE_CORE_RECORD_FACTS_H

#include "chainnode/core/types/cn_internal.h"

/* Whether `chain` has this record after that many splits. Sessions, tokens and chain-wide records
 * belong to every chain. False: the record cannot be decoded. */
bool cn_record_is_of(const struct cn_core *core, uint32_t chain, uint32_t splits, unsigned family,
                     struct slice key, struct slice value, bool *ret_is_of);

/* The uploads whose chunks a row names, one after the other. */
struct cn_names {
    struct id128 one;
    uint32_t one_count;
    struct wire_manifest manifest;
    bool has_manifest;
};

/* For a record of UPLOADS, MULTI or OBJECTS; `names` points into `value`. False: the record cannot
 * be decoded. */
bool cn_names_of(unsigned family, struct slice key, struct slice value, struct cn_names *names);
/* The next upload and its number of chunks; parts without chunks are passed. False: there are no
 * more, or *err says that the manifest is corrupt. */
bool cn_names_next(struct cn_names *names, struct id128 *ret_id, uint32_t *ret_count,
                   enum err *err);

#endif
