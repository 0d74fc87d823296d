/* What tests read from the nodes of the chain world. */
#include "base/bytes.h"
#include "tests/scenario/chain/lib/chain_world.h"

struct cn_chain_view world_view(const struct world *world, uint32_t node, uint32_t chain)
{
    struct cn_chain_view view = {0};
    if (world->nodes[node].core != NULL)
        (void)cn_core_view(world->nodes[node].core, chain, &view);
    return view;
}

static struct kv_iterator *open_rows(const struct world_node *node, unsigned family, uint32_t chain,
                                     struct kv *kv)
{
    uint8_t from[4];
    uint8_t to[4];
    bytes_put_u32(from, chain);
    bytes_put_u32(to, chain + 1);
    *kv = kv_memory_interface(node->store);
    return kv_iterate(kv, family, slice_of(from, 4), slice_of(to, 4));
}

size_t world_rows(const struct world *world, uint32_t node, unsigned family, uint32_t chain)
{
    struct kv kv;
    struct kv_iterator *rows = open_rows(&world->nodes[node], family, chain, &kv);
    struct slice key;
    struct slice value;
    size_t count = 0;
    while (kv.ops->iterator_next(rows, &key, &value))
        count++;
    kv.ops->iterator_free(rows);
    return count;
}

static bool same_family(const struct world *world, unsigned family, uint32_t chain, uint32_t a,
                        uint32_t b)
{
    struct kv kv;
    struct kv_iterator *left = open_rows(&world->nodes[a], family, chain, &kv);
    struct kv_iterator *right = open_rows(&world->nodes[b], family, chain, &kv);
    bool is_same = true;
    bool has_left = true;
    while (is_same && has_left) {
        struct slice key[2];
        struct slice value[2];
        has_left = kv.ops->iterator_next(left, &key[0], &value[0]);
        bool has_right = kv.ops->iterator_next(right, &key[1], &value[1]);
        is_same = has_left == has_right;
        if (is_same && has_left)
            is_same = slice_equal(key[0], key[1]) && slice_equal(value[0], value[1]);
    }
    is_same =
        is_same && kv.ops->iterator_err(left) == ERR_OK && kv.ops->iterator_err(right) == ERR_OK;
    kv.ops->iterator_free(left);
    kv.ops->iterator_free(right);
    return is_same;
}

bool world_same_rows(const struct world *world, uint32_t chain, uint32_t a, uint32_t b)
{
    return same_family(world, CN_FAMILY_OBJECTS, chain, a, b) &&
           same_family(world, CN_FAMILY_UPLOADS, chain, a, b) &&
           same_family(world, CN_FAMILY_MULTI, chain, a, b) &&
           same_family(world, CN_FAMILY_TOKENS, chain, a, b) &&
           same_family(world, CN_FAMILY_SESSIONS, chain, a, b) &&
           same_family(world, CN_FAMILY_PENDING, chain, a, b);
}
