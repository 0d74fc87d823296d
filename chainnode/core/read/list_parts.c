#include "chainnode/core/read/list_parts.h"

#include "chainnode/core/format/rows_multi.h"

static struct kv_scan open_rows(const struct kv *kv, const struct wire_parts_list *list)
{
    uint32_t after = list->after;
    struct cn_key to = cn_key_part(list->chain, list->bucket, list->key, list->multi, UINT32_MAX);
    struct cn_key from = after >= BOUND_PARTS ? to
                                              : cn_key_part(list->chain, list->bucket, list->key,
                                                            list->multi, after + 1);
    return kv_scan_begin(kv, CN_FAMILY_MULTI, cn_key_slice(&from), cn_key_slice(&to));
}

static enum err read_upload(struct cn_list_task *task, const struct kv *kv)
{
    const struct wire_parts_list *list = &task->message.u.parts_list;
    struct wire_parts_listed *listed = &task->parts;
    struct cn_key key = cn_key_multi(list->chain, list->bucket, list->key, list->multi);
    struct buf *value;
    struct cn_multi_row row;
    enum err err = kv_get(kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value);
    if (err != ERR_OK || value == NULL)
        return err == ERR_OK ? ERR_UPLOAD_GONE : err;
    if (cn_multi_row_decode(buf_slice(value), &row)) {
        listed->mtime_ms = row.mtime_ms;
        listed->meta = cn_list_task_keep(task, row.meta);
    } else {
        err = ERR_CORRUPT;
    }
    buf_unref(value);
    return err;
}

void cn_parts_scan(struct cn_list_task *task, const struct kv *kv)
{
    const struct wire_parts_list *list = &task->message.u.parts_list;
    struct wire_part_item *items = task->part_items = mem_alloc(task->limit * sizeof *items);
    struct wire_parts_listed *listed = &task->parts;
    *listed = (struct wire_parts_listed){
        .request = list->request, .chain = list->chain, .epoch = list->epoch};
    /* In this order, an upload that ends in between is gone, instead of having no parts. */
    struct kv_scan rows = open_rows(kv, list);
    rows.err = read_upload(task, kv);
    while (kv_scan_next(&rows)) {
        struct cn_part part;
        if (!cn_part_row_decode(rows.value, &part)) {
            rows.err = ERR_CORRUPT;
        } else if (listed->parts_count == task->limit) {
            listed->truncated = true;
            break;
        } else {
            items[listed->parts_count++] = (struct wire_part_item){
                .number = part.part.number,
                .size = part.part.size,
                .checksum = part.part.checksum,
                .version = part.version,
                .mtime_ms = part.mtime_ms,
                .meta = cn_list_task_keep(task, part.part.meta),
            };
        }
    }
    enum err err = kv_scan_end(&rows);
    task->err = err;
    if (err != ERR_OK && err != ERR_UPLOAD_GONE)
        cn_list_task_damaged(task, &task->chains[0], err);
}
