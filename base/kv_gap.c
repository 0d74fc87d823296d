#include "base/kv_gap.h"

#include <string.h>

#include "base/contract.h"

/* What a walk from some key meets first. */
struct probe {
    bool is_corrupt;
    uint64_t block; /* which corrupt block; 0 if the store does not tell */
};

struct search {
    const struct kv *kv;
    unsigned family;
    struct slice from;
    struct slice to;
    bool is_any_block; /* false: the gap ends where `block` does */
    uint64_t block;
    struct kv_gap_key *end; /* the lowest key so far that is known to lie behind the gap */
    struct probe at_end;
    enum err err;
};

static void set_key(struct kv_gap_key *key, struct slice bytes)
{
    if (bytes.length > 0)
        memcpy(key->bytes, bytes.data, bytes.length);
    key->length = bytes.length;
}

void kv_gap_key_after(struct slice key, struct kv_gap_key *ret_key)
{
    if (key.length >= KV_GAP_KEY_BYTES)
        key.length = KV_GAP_KEY_BYTES - 1;
    set_key(ret_key, key);
    ret_key->bytes[ret_key->length++] = 0;
}

static struct probe probe_at(struct search *search, struct slice key)
{
    const struct kv_ops *ops = search->kv->ops;
    struct kv_scan scan = {.kv = search->kv};
    scan.iterator = kv_iterate_keys(search->kv, search->family, key, search->to);
    if (!kv_scan_next(&scan))
        (void)kv_iterator_pass_damaged(search->kv, scan.iterator, &scan.key);
    struct probe probe = {.is_corrupt = ops->iterator_err(scan.iterator) == ERR_CORRUPT};
    if (probe.is_corrupt && ops->iterator_corrupt_block != NULL)
        probe.block = ops->iterator_corrupt_block(scan.iterator);
    enum err err = kv_scan_end(&scan);
    if (err != ERR_OK && err != ERR_CORRUPT)
        search->err = err;
    return probe;
}

static bool is_behind_gap(struct search *search, struct slice key)
{
    if (slice_compare(key, search->from) <= 0)
        return false;
    if (search->err != ERR_OK || slice_compare(key, kv_gap_key_slice(search->end)) >= 0)
        return true;
    struct probe probe = probe_at(search, key);
    if (probe.is_corrupt && (search->is_any_block || probe.block == search->block))
        return false;
    set_key(search->end, key);
    search->at_end = probe;
    return true;
}

/* Appends the highest byte with which the key still lies in the gap. False: there is none. */
static bool extend(struct search *search, struct kv_gap_key *key)
{
    int inside = -1;
    int behind = UINT8_MAX + 1;
    while (behind - inside > 1) {
        int middle = (inside + behind) / 2;
        key->bytes[key->length] = (uint8_t)middle;
        if (is_behind_gap(search, slice_of(key->bytes, key->length + 1)))
            behind = middle;
        else
            inside = middle;
    }
    if (inside < 0)
        return false;
    key->bytes[key->length++] = (uint8_t)inside;
    return true;
}

static void bisect(struct search *search)
{
    struct kv_gap_key key = {.length = 0};
    set_key(search->end, search->to);
    search->at_end = (struct probe){0};
    while (key.length < KV_GAP_KEY_BYTES && extend(search, &key)) {
        /* If the highest key with this prefix is in the gap too, more bytes change nothing. */
        memset(key.bytes + key.length, UINT8_MAX, KV_GAP_KEY_BYTES - key.length);
        if (!is_behind_gap(search, slice_of(key.bytes, KV_GAP_KEY_BYTES)))
            break;
    }
}

/* One block at a time. No record can be read between two keys from which walks fail at the same
 * block, whereas any number may lie between two keys from which walks merely fail. */
enum err kv_gap_end(const struct kv *kv, unsigned family, struct slice from, struct slice to,
                    struct kv_gap_key *ret_end)
{
    PRE(to.length > 0 && to.length <= KV_GAP_KEY_BYTES);
    struct search search = {.kv = kv, .family = family, .from = from, .to = to, .end = ret_end};
    struct kv_gap_key passed;
    search.at_end = probe_at(&search, from);
    for (unsigned blocks = 0;; blocks++) {
        search.block = search.at_end.block;
        search.is_any_block = !search.at_end.is_corrupt || blocks == KV_GAP_BLOCKS_MAX;
        bisect(&search);
        if (search.err != ERR_OK || !search.at_end.is_corrupt)
            return search.err;
        passed = *ret_end;
        search.from = kv_gap_key_slice(&passed);
    }
}

bool kv_gap_is_hidden(const struct kv *kv, unsigned family, struct slice from, struct slice to)
{
    PRE(to.length > 0);
    bool has_record = false;
    enum err err = kv_note_err(kv, kv->ops->has_last(kv->context, family, from, to, &has_record));
    return err == ERR_OK && has_record;
}
