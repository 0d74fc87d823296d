#include "chainnode/core/read/list_losses.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/types/spaces.h"

/* Outside of a bucket's own range, each byte of a name is stored one higher (format/rows_multi.h).
 */
static struct cn_key key_of(uint32_t chain, unsigned family, uint64_t range, struct slice name)
{
    struct cn_key key = cn_key_object(chain, range, name);
    if (family == CN_FAMILY_OBJECTS && (range & CN_SHADOW_BIT) == 0)
        return key;
    for (size_t i = key.length - name.length; i < key.length; i++)
        key.bytes[i] = key.bytes[i] == UINT8_MAX ? UINT8_MAX : (uint8_t)(key.bytes[i] + 1);
    return key;
}

/* The first key after all that begin with this one. The number of a chain is never all ones. */
static void pass_prefix(struct cn_key *key)
{
    while (key->bytes[key->length - 1] == UINT8_MAX)
        key->length--;
    key->bytes[key->length - 1]++;
}

static bool meets(const struct cn_chain *chain, const struct wire_list *list, unsigned family,
                  uint64_t range)
{
    bool starts_later = slice_compare(list->start_after, list->prefix) > 0;
    struct cn_key from =
        key_of(chain->id, family, range, starts_later ? list->start_after : list->prefix);
    struct cn_key to = key_of(chain->id, family, range, list->prefix);
    pass_prefix(&to);
    if (starts_later && family == CN_FAMILY_OBJECTS && range == list->bucket)
        from.bytes[from.length++] = 0;
    return cn_losses_meet(chain, family, cn_key_slice(&from), cn_key_slice(&to), CN_PRESENT);
}

bool cn_list_meets_loss(const struct cn_chain *chain, const struct wire_message *message)
{
    const struct wire_list *list = &message->u.list;
    if (message->type == WIRE_LIST && list->snapshot != 0)
        return false; /* that depends on its cut, which only the scan reads (snapshot_page.h) */
    if (!chain->proof.is_lossy && chain->losses.count == 0)
        return cn_losses_are_unbounded(chain);
    if (message->type == WIRE_PARTS_LIST)
        return cn_losses_meet_name(chain, message->u.parts_list.bucket, message->u.parts_list.key);
    if (list->uploads)
        return meets(chain, list, CN_FAMILY_MULTI, list->bucket);
    return meets(chain, list, CN_FAMILY_OBJECTS, list->bucket) ||
           (list->versions && meets(chain, list, CN_FAMILY_OBJECTS, list->bucket | CN_SHADOW_BIT));
}
