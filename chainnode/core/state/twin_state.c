#include "chainnode/core/state/twin_state.h"

#include "base/bytes.h"
#include "chainnode/core/types/spaces.h"

/* The order matters. Chunks are named by an open upload, then by a part or an object, then by the
 * object that the parts became. Names move only towards what is copied later, so none is missed.
 * The exception is a restore (cn_twin_note_takeover). */
unsigned cn_twin_family(unsigned step)
{
    static const unsigned order[] = {CN_FAMILY_UPLOADS, CN_FAMILY_MULTI, CN_FAMILY_OBJECTS,
                                     CN_FAMILY_SESSIONS, CN_FAMILY_TOKENS};
    return step < ARRAY_COUNT(order) ? order[step] : CN_FAMILY_COUNT;
}

bool cn_twin_has(const struct cn_twin *twin, unsigned family, struct slice key)
{
    for (unsigned step = 0; step < twin->step; step++)
        if (cn_twin_family(step) == family)
            return true;
    return cn_twin_family(twin->step) == family &&
           slice_compare(key, cn_key_slice(&twin->cursor)) <= 0;
}

bool cn_twin_gets(const struct cn_twin *twin, unsigned family, struct slice key)
{
    return twin->is_following || (cn_row_is_chain_wide(family, key) && !PLANTED(R56_HALF_WITHOUT));
}
