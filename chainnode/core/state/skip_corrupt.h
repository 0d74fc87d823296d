/* The last replica of a chain has to apply a committed entry even if the record that it replaces is
 * corrupt: stopping would stop it again at every start (R60). It takes that record for absent.
 * For a corrupt block it waits first (cn_must_wait_for_block). */
#ifndef CATENA_CHAINNODE_CORE_SKIP_CORRUPT_H
#define CATENA_CHAINNODE_CORE_SKIP_CORRUPT_H

#include "chainnode/core/types/cn_internal.h"

/* Wraps the result of a read that applying an entry may need. */
static inline enum err cn_skip_corrupt(struct cn_core *core, enum err err)
{
    if (err != ERR_CORRUPT || !core->may_skip)
        return err;
    core->has_skipped = true;
    return ERR_OK;
}

#endif
