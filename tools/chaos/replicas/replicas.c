#include "tools/chaos/replicas/replicas.h"

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/io/families.h"
#include "tools/chaos/replicas/stripes.h"

enum { CACHE_BYTES = 8 << 20, UPLOAD_KEY_BYTES = 20 /* chain, upload */ };
enum { BUCKET_OFFSET = 4, NAME_OFFSET = 12 }; /* in the key of an object record */

struct replicas {
    struct kv_store **stores;
    const char *const *directories;
    size_t count;
};

struct replicas *replicas_open(const char *const *directories, size_t count, struct text *why)
{
    struct replicas *replicas = mem_calloc(1, sizeof *replicas);
    replicas->stores = mem_calloc(count, sizeof(struct kv_store *));
    replicas->directories = directories;
    for (; replicas->count < count; replicas->count++) {
        char text[256] = "";
        const char *path = directories[replicas->count];
        if (families_open(path, CACHE_BYTES, CACHE_BYTES, &replicas->stores[replicas->count], text,
                          sizeof text) != ERR_OK) {
            text_append(why, "%s cannot be opened after the run: %s", path, text);
            replicas_close(replicas);
            return NULL;
        }
    }
    return replicas;
}

void replicas_close(struct replicas *replicas)
{
    if (replicas == NULL)
        return;
    for (size_t i = 0; i < replicas->count; i++)
        kv_store_close(replicas->stores[i]);
    mem_free(replicas->stores);
    mem_free(replicas);
}

/* One of the two stores, walked through one family of one chain. */
struct walk {
    struct kv kv;
    struct kv_iterator *rows;
    struct slice key;
    struct slice value;
    unsigned family;
    bool is_at_row;
    bool has_corrupt_row;
};

/* Each member deletes in its own time what is replaced for long enough. */
static bool waits_for_purge(const struct walk *walk)
{
    struct buf *value = NULL;
    if (walk->family != CN_FAMILY_CHUNKS || walk->key.length < UPLOAD_KEY_BYTES)
        return false;
    enum err err =
        kv_get(&walk->kv, CN_FAMILY_PURGE, slice_of(walk->key.data, UPLOAD_KEY_BYTES), &value);
    bool is_found = err == ERR_OK && value != NULL;
    buf_unref(value);
    return is_found;
}

/* A corrupt chunk of a deleted object is not repaired: it only waits to be purged. */
static void advance(struct walk *walk)
{
    while (!(walk->is_at_row = walk->kv.ops->iterator_next(walk->rows, &walk->key, &walk->value)) &&
           kv_iterator_pass_damaged(&walk->kv, walk->rows, &walk->key))
        walk->has_corrupt_row = walk->has_corrupt_row || !waits_for_purge(walk);
}

static void begin(struct walk *walk, struct kv_store *store, uint32_t chain, unsigned family)
{
    uint8_t from[4];
    uint8_t to[4];
    bytes_put_u32(from, chain);
    bytes_put_u32(to, chain + 1);
    *walk = (struct walk){.kv = kv_store_interface(store), .family = family};
    walk->rows = kv_iterate(&walk->kv, family, slice_of(from, 4), slice_of(to, 4));
    advance(walk);
}

static bool end(struct walk *walk)
{
    bool is_good = walk->kv.ops->iterator_err(walk->rows) == ERR_OK && !walk->has_corrupt_row;
    walk->kv.ops->iterator_free(walk->rows);
    return is_good;
}

/* A replica that has repaired or kept a chunk's bytes may have them where others have its stub. */
static bool is_stub_of(struct slice value, struct slice chunk)
{
    struct wire_stub stub;
    return wire_stub_parse(value, &stub) && wire_chunk_verify(chunk) != 0 &&
           bytes_get_u64(chunk.data) == stub.checksum;
}

static bool are_equivalent(struct slice one, struct slice other)
{
    return slice_equal(one, other) || is_stub_of(one, other) || is_stub_of(other, one);
}

static bool is_at_stub(const struct walk *walk)
{
    struct wire_stub stub;
    return wire_stub_parse(walk->value, &stub);
}

static bool compare_family(struct walk *walks, unsigned family, uint64_t *rows, struct text *why)
{
    while (walks[0].is_at_row || walks[1].is_at_row) {
        int order = !walks[0].is_at_row   ? 1
                    : !walks[1].is_at_row ? -1
                                          : slice_compare(walks[0].key, walks[1].key);
        if (order == 0 && are_equivalent(walks[0].value, walks[1].value)) {
            advance(&walks[0]);
            advance(&walks[1]);
            (*rows)++;
            continue;
        }
        struct walk *lonely = &walks[order > 0];
        bool has_stub = order == 0 && (is_at_stub(&walks[0]) || is_at_stub(&walks[1]));
        if ((order != 0 || has_stub) && waits_for_purge(lonely)) {
            advance(lonely);
            continue;
        }
        text_append(why, "family %u, row ", family);
        text_append_escaped(why, lonely->key);
        text_append(why, has_stub     ? ": not coded alike"
                         : order == 0 ? ": other bytes"
                                      : ": one of them lacks it");
        return false;
    }
    return true;
}

bool replicas_compare(const struct replicas *replicas, uint32_t chain, size_t one, size_t other,
                      uint64_t *rows, struct text *why)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS,  CN_FAMILY_CHUNKS, CN_FAMILY_UPLOADS,
                                        CN_FAMILY_SESSIONS, CN_FAMILY_MULTI,  CN_FAMILY_TOKENS};
    bool is_equal = true;
    struct text where;
    text_init(&where);
    for (size_t i = 0; is_equal && i < ARRAY_COUNT(families); i++) {
        struct walk walks[2];
        begin(&walks[0], replicas->stores[one], chain, families[i]);
        begin(&walks[1], replicas->stores[other], chain, families[i]);
        is_equal = compare_family(walks, families[i], rows, &where);
        bool is_read = end(&walks[0]);
        is_read = end(&walks[1]) && is_read;
        if (!is_read)
            text_append(&where, "%sfamily %u cannot be read", is_equal ? "" : "; ", families[i]);
        is_equal = is_equal && is_read;
    }
    if (!is_equal)
        text_append(why, "chain %u differs between %s and %s: %s", chain,
                    replicas->directories[one], replicas->directories[other], text_cstr(&where));
    text_release(&where);
    return is_equal;
}

bool replicas_have_none(const struct replicas *replicas, uint32_t chain, size_t node,
                        enum replicas_records kind, struct text *why)
{
    unsigned space = kind == REPLICAS_OF_SNAPSHOTS ? CN_SPACE_CUTS : CN_SPACE_TRANSACTIONS;
    struct walk walk;
    begin(&walk, replicas->stores[node], chain, CN_FAMILY_OBJECTS);
    while (walk.is_at_row && (walk.key.length < NAME_OFFSET ||
                              cn_space_of(bytes_get_u64(walk.key.data + BUCKET_OFFSET)) != space))
        advance(&walk);
    if (walk.is_at_row) {
        text_append(why, "chain %u in %s still has a record of a %s: ", chain,
                    replicas->directories[node],
                    kind == REPLICAS_OF_SNAPSHOTS ? "snapshot" : "transaction");
        text_append_escaped(why, walk.key);
    }
    (void)end(&walk); /* replicas_compare() reports what cannot be read */
    return !walk.is_at_row;
}

static bool has_fragments_of(const struct replicas *replicas, const struct wire_stub *stub,
                             const struct replicas_holders *holders, struct text *why)
{
    struct kv stores[BOUND_FRAGMENTS];
    for (unsigned slot = 0; slot < erasure_width(stub->shape); slot++) {
        size_t node = 0;
        if (!holders->find(holders->context, stub->stripe.group, slot, &node)) {
            text_append(why, "slot %u has no holder", slot);
            return false;
        }
        stores[slot] = kv_store_interface(replicas->stores[node]);
    }
    return stripe_is_intact(stub, stores, why);
}

bool replicas_check_stripes(const struct replicas *replicas, uint32_t chain, size_t node,
                            const struct replicas_holders *holders, uint64_t *stripes,
                            struct text *why)
{
    struct walk walk;
    begin(&walk, replicas->stores[node], chain, CN_FAMILY_CHUNKS);
    for (; walk.is_at_row; advance(&walk)) {
        struct wire_stub stub;
        if (!wire_stub_parse(walk.value, &stub) || waits_for_purge(&walk))
            continue;
        if (!has_fragments_of(replicas, &stub, holders, why)) {
            text_append(why, ": group %llu, chain %u, chunk ",
                        (unsigned long long)stub.stripe.group, chain);
            text_append_escaped(why, walk.key);
            break;
        }
        (*stripes)++;
    }
    (void)end(&walk); /* replicas_compare() reports what cannot be read */
    return !walk.is_at_row;
}

bool replicas_have_no_fragments(const struct replicas *replicas, struct text *why)
{
    for (size_t node = 0; node < replicas->count; node++) {
        const struct cn_fragment_name start = {0};
        struct cn_fragment_name name = {0};
        struct kv kv = kv_store_interface(replicas->stores[node]);
        if (cn_fragment_next(&kv, &start, &name) != ERR_NOT_FOUND) {
            text_append(why, "%s still has a fragment in slot %u of group %llu",
                        replicas->directories[node], name.slot,
                        (unsigned long long)name.stripe.group);
            return false;
        }
    }
    return true;
}
