#include "chainnode/core/read/snapshot_page.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/read/list_merge.h"
#include "chainnode/core/read/snapshot_view.h"

/* Here an empty name as an upper bound stands for no bound. */
static bool is_below(struct slice name, struct slice end)
{
    return end.length == 0 || slice_compare(name, end) < 0;
}

static struct slice first_name(const struct wire_list *list)
{
    return slice_compare(list->start_after, list->prefix) > 0 ? list->start_after : list->prefix;
}

static struct slice behind(struct slice prefix, struct cn_name *name)
{
    name->length = cn_after_prefix(prefix, name->bytes);
    return cn_name_slice(name);
}

/* ---- complete listings ---- */

static bool may_lack(const struct wire_list *list, const struct cn_list_chain *chain,
                     struct slice first, struct slice end)
{
    return cn_snapshot_losses_meet_names(&chain->losses, chain->cut, list->bucket, first, end) ||
           (list->versions &&
            cn_snapshot_losses_meet_names(&chain->losses, chain->cut, list->bucket | CN_SHADOW_BIT,
                                          first, end));
}

/* What is lost within a group that is listed anyway, or behind the page, changes nothing. */
static bool could_change_page(const struct cn_list_task *task, const struct cn_list_chain *chain)
{
    const struct wire_list *list = &task->message.u.list;
    struct cn_name first_bytes;
    struct cn_name end_bytes;
    struct slice first = first_name(list);
    struct slice end = behind(list->prefix, &end_bytes);
    if (!may_lack(list, chain, first, end))
        return false;
    size_t group = slice_starts_with(first, list->prefix) ? cn_group_length(list, first) : 0;
    if (group > 0)
        first = behind(slice_of(first.data, group), &first_bytes);
    for (uint32_t i = 0; i < task->listed.items_count; i++) {
        struct slice key = task->items[i].key;
        bool is_group = cn_group_length(list, key) > 0;
        if (task->listed.truncated)
            end = list->versions && !is_group ? behind(key, &end_bytes) : key;
        if (is_group && may_lack(list, chain, first, key))
            return true;
        if (is_group)
            first = behind(key, &first_bytes);
    }
    return may_lack(list, chain, first, end);
}

/* ---- partial listings ---- */

/* When there is no room left, the last range grows. */
static void add_range(struct cn_list_task *task, struct slice from, struct slice to)
{
    const struct wire_list *list = &task->message.u.list;
    struct cn_name end;
    if (!is_below(first_name(list), to) || !is_below(from, behind(list->prefix, &end)))
        return;
    if (task->listed.lost_count == WIRE_LOST_RANGES_MAX) {
        const struct wire_lost_range *last = &task->lost[--task->listed.lost_count];
        from = slice_compare(last->from, from) < 0 ? last->from : from;
        to = to.length > 0 && is_below(to, last->to) ? last->to : to;
    }
    task->lost[task->listed.lost_count++] =
        (struct wire_lost_range){cn_list_task_keep(task, from), cn_list_task_keep(task, to)};
}

/* The name in a bound of a loss. `start` is what all keys of the bucket's current or kept objects
 * begin with. A bound outside of them gives an empty name. */
static struct slice name_in(struct slice bound, const struct cn_key *start, bool is_kept,
                            struct cn_name *name)
{
    name->length = 0;
    if (!slice_starts_with(bound, cn_key_slice(start)))
        return cn_name_slice(name);
    for (size_t at = start->length; at < bound.length && name->length < sizeof name->bytes; at++) {
        uint8_t byte = bound.data[at];
        name->bytes[name->length++] = is_kept && byte > 0 ? (uint8_t)(byte - 1) : byte;
        if (is_kept && byte == 0) /* the end of a name: the bound lies among its kept records */
            break;
    }
    return cn_name_slice(name);
}

static void add_loss(struct cn_list_task *task, const struct cn_list_chain *chain,
                     const struct cn_snapshot_loss *loss, bool is_kept)
{
    uint64_t bucket = task->message.u.list.bucket;
    struct cn_key start = cn_key_object(chain->id, bucket, slice_of(NULL, 0));
    struct cn_key end = cn_key_object(chain->id, bucket + 1, slice_of(NULL, 0));
    if (is_kept) {
        start = cn_key_kept_bound(bucket, cn_key_slice(&start));
        end = cn_key_kept_bound(bucket, cn_key_slice(&end));
    }
    if (!cn_snapshot_loss_concerns(loss, chain->cut, is_kept) ||
        slice_compare(buf_slice(loss->to), cn_key_slice(&start)) <= 0 ||
        slice_compare(buf_slice(loss->from), cn_key_slice(&end)) >= 0)
        return;
    struct cn_name from_bytes;
    struct cn_name to_bytes;
    struct slice from = name_in(buf_slice(loss->from), &start, is_kept, &from_bytes);
    if (is_kept && from.length > 0 && from.data[from.length - 1] == 0)
        from.length--; /* later kept records of this very name may be lost */
    add_range(task, from, name_in(buf_slice(loss->to), &start, is_kept, &to_bytes));
}

static void add_losses(struct cn_list_task *task, const struct cn_list_chain *chain)
{
    if (origin_is_none(chain->cut))
        add_range(task, slice_of(NULL, 0), slice_of(NULL, 0));
    for (uint32_t i = 0; i < chain->losses.count && !origin_is_none(chain->cut); i++) {
        add_loss(task, chain, &chain->losses.items[i], false);
        add_loss(task, chain, &chain->losses.items[i], true);
    }
}

void cn_snapshot_page_check(struct cn_list_task *task)
{
    for (uint32_t i = 0; i < task->chains_count && task->err == ERR_OK; i++) {
        const struct cn_list_chain *chain = &task->chains[i];
        if (task->message.u.list.is_partial)
            add_losses(task, chain);
        else if (chain->losses.count > 0 && could_change_page(task, chain))
            task->err = ERR_CORRUPT;
    }
}
