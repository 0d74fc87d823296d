/* The one conversion between an update and its flat form, struct wire_forward. FORWARD messages,
 * pending records and the digest of a log are defined by the flat form.
 *
 * A flat form can have fields set that its kind does not use. Every refusal has: its NOTE keeps
 * what the request said. Decoding ignores such fields, but they must be stored, forwarded and
 * digested as they came, or replicas would differ. So the log keeps a copy of every flat form that
 * encoding would not give back (cn_update_encodes_to). */
#ifndef CATENA_CHAINNODE_CORE_UPDATE_UPDATE_WIRE_H
#define CATENA_CHAINNODE_CORE_UPDATE_UPDATE_WIRE_H

#include "chainnode/core/update/update.h"

/* The slices of the result point where those of `update` do. Its `epoch` belongs to the message,
 * and is 0. */
void cn_update_encode(const struct cn_update *update, struct wire_forward *ret_flat);
/* Whether a flat form from a peer or from the disk can be decoded. Check the decoded update with
 * cn_update_is_sound. */
bool cn_update_can_decode(const struct wire_forward *flat);
/* The slices of the result point where those of `flat` do. */
void cn_update_decode(const struct wire_forward *flat, struct cn_update *ret_update);
/* Whether `update`, which was decoded from `flat`, has everything that `flat` says. */
bool cn_update_encodes_to(const struct cn_update *update, const struct wire_forward *flat);

/* The field `current` of an UPDATED message and of a stored outcome. It holds the update's version
 * id if there is one, and otherwise its answer. */
struct origin cn_update_current(const struct cn_update *update);

/* What the digest of a log (R34) hashes of one update. */
struct cn_digest_input {
    uint8_t bytes[8 * 14];
    uint8_t length;
};

void cn_update_digest_input(const struct wire_forward *flat, struct cn_digest_input *ret_input);

#endif
