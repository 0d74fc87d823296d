#include "chainnode/core/replica/orders.h"

#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/structs.h"

void cn_orders_heard(struct cn_core *core, const struct wire_beat_reply *reply)
{
    struct cn_orders *orders = CN_ORDERS(core);
    if (reply->beat < orders->beat)
        return;
    orders->beat = reply->beat;
    orders->count = 0;
    if (!reply->lease || (reply->orders_count == 0 && reply->old_epoch == 0))
        return;
    orders->items = mem_realloc(orders->items, (reply->orders_count + 1) * sizeof *orders->items);
    for (uint32_t i = 0; i < reply->orders_count; i++)
        orders->items[orders->count++] = reply->orders[i];
    if (reply->old_epoch != 0)
        orders->items[orders->count++] =
            (struct wire_retired){WIRE_RETIRED_REPLICA, reply->old_chain, 0, reply->old_epoch};
}

bool cn_is_ordered(const struct cn_core *core, const struct wire_retired *name)
{
    for (uint32_t i = 0; i < CN_ORDERS(core)->count; i++) {
        const struct wire_retired *order = &CN_ORDERS(core)->items[i];
        if (order->kind == name->kind && order->subject == name->subject &&
            order->part == name->part && order->epoch == name->epoch)
            return cn_lease_is_valid(core);
    }
    return false;
}
