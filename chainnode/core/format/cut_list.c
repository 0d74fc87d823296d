#include "chainnode/core/format/cut_list.h"

#include "base/bytes.h"
#include "base/contract.h"

enum { FORMAT = 1 };

_Static_assert(CN_CUTS_MAX > 2 * BOUND_BUCKET_SNAPSHOTS, "cuts of deleted snapshots fit too");

bool cn_cut_list_decode(struct slice value, struct cn_cut_list *ret_list)
{
    size_t count = value.length / CN_CUT_BYTES;
    *ret_list = (struct cn_cut_list){.cuts = mem_alloc((count + 1) * sizeof *ret_list->cuts)};
    if (value.length == 0)
        return true;
    if (value.length % CN_CUT_BYTES != CN_CUT_LIST_HEAD_BYTES || count > CN_CUTS_MAX ||
        value.data[0] != FORMAT || value.data[1] > 1)
        return false;
    struct origin last = {0};
    for (size_t i = 0; i < count; i++) {
        const uint8_t *in = value.data + CN_CUT_LIST_HEAD_BYTES + i * CN_CUT_BYTES;
        struct cn_cut cut = {bytes_get_u64(in), {bytes_get_u64(in + 8), bytes_get_u64(in + 16)}};
        if (origin_compare(cut.position, last) <= 0)
            return false;
        last = cut.position;
        ret_list->cuts[i] = cut;
    }
    ret_list->count = (uint32_t)count;
    ret_list->has_garbage = value.data[1] != 0;
    return true;
}

struct buf *cn_cut_list_encode(const struct cn_cut_list *list)
{
    PRE(list->count <= CN_CUTS_MAX);
    if (list->count == 0 && !list->has_garbage)
        return NULL;
    struct buf *value = buf_new(CN_CUT_LIST_HEAD_BYTES + (size_t)list->count * CN_CUT_BYTES);
    value->data[0] = FORMAT;
    value->data[1] = list->has_garbage ? 1 : 0;
    for (size_t i = 0; i < list->count; i++) {
        uint8_t *out = value->data + CN_CUT_LIST_HEAD_BYTES + i * CN_CUT_BYTES;
        bytes_put_u64(out, list->cuts[i].snapshot);
        bytes_put_u64(out + 8, list->cuts[i].position.epoch);
        bytes_put_u64(out + 16, list->cuts[i].position.lsn);
    }
    return value;
}

void cn_cut_list_release(struct cn_cut_list *list)
{
    mem_free(list->cuts);
    *list = (struct cn_cut_list){0};
}

struct origin cn_cut_list_find(const struct cn_cut_list *list, uint64_t snapshot)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->cuts[i].snapshot == snapshot)
            return list->cuts[i].position;
    return (struct origin){0};
}

bool cn_cut_list_has_between(const struct cn_cut_list *list, struct origin from, struct origin to)
{
    uint32_t low = 0;
    uint32_t high = list->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (origin_compare(list->cuts[middle].position, from) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < list->count && origin_compare(list->cuts[low].position, to) < 0;
}
