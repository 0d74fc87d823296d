/* Finds the coded objects that cannot be read, for `catena admin damaged` (R103). Nothing is
 * stored: an object leaves the list as soon as enough holders are back. */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_LOST_STRIPES_H
#define CATENA_CHAINNODE_CORE_REPAIR_LOST_STRIPES_H

#include "chainnode/core/types/cn_internal.h"

/* A holder has said whether it gets too few fragments of a live stripe, and which node it could not
 * ask (R206). */
void cn_lost_stripe_note(struct cn_core *core, const struct wire_stripe *stripe, bool is_lost,
                         uint32_t awaited);
void cn_lost_stripes_free(struct cn_core *core);
/* False: there is nothing to search for. Sets *is_incomplete if holders have reported too much. */
bool cn_lost_stripes_may_exist(struct cn_core *core, bool *is_incomplete);

struct cn_lost_search {
    struct id128 upload;      /* that of the item; without one, the next to be examined */
    unsigned work;            /* records read for this page */
    struct wire_damaged item; /* valid until the next step */
};

/* Searches the chain's CODED records. ERR_OK: it has an item. ERR_NOT_FOUND: it is at the end.
 * ERR_BUSY: it goes on in another page. Otherwise the records cannot be read. */
enum err cn_lost_stripes_next(struct cn_core *core, const struct cn_chain *chain,
                              struct cn_lost_search *search);

#endif
