/* The fragments of histories that chain restarts have lost (R151). */
#include "client/include/catena_rescue.h"
#include "client/io/admin_call.h"
#include "client/io/status.h"

struct listing {
    struct catena_lost_fragments *items;
    size_t count;
};

static void take(struct wait *wait, const struct call_end *end)
{
    struct listing *listing = wait->context;
    const struct wire_admin_reply *reply = end->result->admin;
    if (reply == NULL || reply->lost_fragments_count == 0)
        return;
    listing->count = reply->lost_fragments_count;
    listing->items = mem_realloc(listing->items, listing->count * sizeof *listing->items);
    for (size_t i = 0; i < listing->count; i++) {
        const struct wire_lost_fragments *lost = &reply->lost_fragments[i];
        listing->items[i] = (struct catena_lost_fragments){.chain = lost->chain,
                                                           .restart_epoch = lost->epoch,
                                                           .bytes = lost->bytes,
                                                           .is_discarded = lost->is_discarded};
    }
}

enum catena_status catena_admin_lost_fragments_list(struct catena_client *client,
                                                    struct catena_lost_fragments **ret_items,
                                                    size_t *ret_count)
{
    if (ret_items == NULL || ret_count == NULL)
        return fail_text(CATENA_INVALID, "ret_items and ret_count must not be NULL");
    struct listing listing = {0};
    const struct admin_call call = {
        .submit = {.admin_op = WIRE_ADMIN_STATUS}, .take = take, .context = &listing};
    enum catena_status status = admin_call(client, call);
    if (status != CATENA_OK) {
        mem_free(listing.items);
        return status;
    }
    *ret_items = listing.items;
    *ret_count = listing.count;
    return CATENA_OK;
}

enum catena_status
catena_admin_lost_fragments_discard(struct catena_client *client,
                                    const struct catena_lost_fragments *fragments)
{
    if (fragments == NULL)
        return fail_text(CATENA_INVALID, "fragments must not be NULL");
    const struct admin_call call = {.submit = {.admin_op = WIRE_ADMIN_HISTORY_DISCARD,
                                               .a = fragments->chain,
                                               .b = fragments->restart_epoch}};
    return admin_call(client, call);
}
