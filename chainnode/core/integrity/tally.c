#include "chainnode/core/integrity/tally.h"

#include "base/generic/owning_map.h"
#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

struct cn_tally *cn_tally_begin(struct cn_chain *chain, enum cn_tally_kind kind, uint32_t splits)
{
    PRE(CN_TALLIES(chain)[kind] == NULL);
    struct cn_tally *tally = mem_calloc(1, sizeof *tally);
    tally->splits = splits;
    tally->kind = kind;
    tally->family = kind == CN_TALLY_PARTS ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS;
    tally->cursor = cn_key_chain(chain->id);
    CN_TALLIES(chain)[kind] = tally;
    return tally;
}

void cn_tally_drop(struct cn_chain *chain, enum cn_tally_kind kind)
{
    struct cn_tally *tally = CN_TALLIES(chain)[kind];
    if (tally == NULL)
        return;
    map_free_values(&tally->buckets);
    mem_free(tally);
    CN_TALLIES(chain)[kind] = NULL;
}

static bool includes(const struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_tally *tally, unsigned family, struct slice key)
{
    if (tally->kind == CN_TALLY_ALL)
        return family == CN_FAMILY_OBJECTS;
    if (tally->kind == CN_TALLY_PARTS)
        return family == CN_FAMILY_MULTI;
    uint32_t founded = cn_chains_founded(core);
    if (family == CN_FAMILY_MULTI) {
        struct cn_multi_key part;
        return cn_multi_key_decode(key, &part) &&
               pl_chain_after(part.bucket, part.name, founded, tally->splits) == chain->id;
    }
    struct cn_object_key object;
    return cn_object_key_decode(key, &object) && cn_space_of(object.bucket) == CN_SPACE_OBJECTS &&
           pl_chain_after(object.bucket, object.name, founded, tally->splits) == chain->id;
}

static void add(struct cn_tally *tally, unsigned family, uint64_t bucket, uint64_t bytes,
                bool is_there)
{
    struct cn_amount *amount = map_get(&tally->buckets, bucket);
    if (amount == NULL) {
        amount = mem_calloc(1, sizeof *amount);
        (void)map_put(&tally->buckets, bucket, amount);
    }
    if (family == CN_FAMILY_OBJECTS)
        amount->objects += is_there ? 1 : -1;
    amount->bytes = (int64_t)((uint64_t)amount->bytes + (is_there ? bytes : 0 - bytes));
    if (amount->objects == 0 && amount->bytes == 0)
        mem_free(map_remove(&tally->buckets, bucket));
}

void cn_tally_add(const struct cn_core *core, const struct cn_chain *chain, struct cn_tally *tally,
                  unsigned family, struct slice key, uint64_t bytes, bool is_there)
{
    tally->records += is_there ? 1 : UINT64_MAX;
    if (!includes(core, chain, tally, family, key))
        return;
    uint64_t bucket = bytes_get_u64(key.data + sizeof chain->id);
    add(tally, family, bucket, bytes, is_there);
    struct cn_coding_count more[CN_CODING_COUNTS_MAX];
    for (unsigned i = cn_coding_counts(key, more); i-- > 0;)
        add(tally, family, more[i].id, more[i].bytes, is_there);
}

static bool has_passed(const struct cn_tally *tally, unsigned family, struct slice key)
{
    if (tally->is_complete)
        return true;
    if (family != tally->family)
        return family == CN_FAMILY_OBJECTS;
    return slice_compare(key, cn_key_slice(&tally->cursor)) <= 0;
}

void cn_tallies_change(const struct cn_core *core, struct cn_chain *chain, unsigned family,
                       struct slice key, uint64_t bytes, bool is_there)
{
    /* A joiner, like a new chain, sees every record arrive, so it needs no scan. */
    enum cn_tally_kind own = cn_tally_kind_after(chain->row.splits);
    bool is_empty = chain->content.sum.rows == 0 && !chain->content.is_relative;
    if (is_empty && chain->role == CN_ROLE_JOINER && CN_TALLIES(chain)[own] == NULL &&
        cn_tally_is_needed(core, chain))
        cn_tally_begin(chain, own, chain->row.splits)->is_complete = true;
    if (is_empty && CN_TALLIES(chain)[CN_TALLY_PARTS] == NULL && CN_QUOTAS(core)->buckets.count > 0)
        cn_tally_begin(chain, CN_TALLY_PARTS, 0)->is_complete = true;
    for (unsigned kind = 0; kind < CN_TALLY_KINDS; kind++) {
        struct cn_tally *tally = CN_TALLIES(chain)[kind];
        if (tally != NULL && has_passed(tally, family, key))
            cn_tally_add(core, chain, tally, family, key, bytes, is_there);
    }
}

bool cn_tally_is_needed(const struct cn_core *core, const struct cn_chain *chain)
{
    return chain->row.splits > chain->pruned && CN_QUOTAS(core)->buckets.count > 0 &&
           cn_chains_founded(core) != 0;
}

const struct cn_tally *cn_tally_of_own(const struct cn_chain *chain)
{
    const struct cn_tally *tally = CN_TALLIES(chain)[cn_tally_kind_after(chain->row.splits)];
    return tally != NULL && tally->is_complete && tally->splits == chain->row.splits ? tally : NULL;
}

const struct cn_tally *cn_tally_of_parts(const struct cn_chain *chain)
{
    const struct cn_tally *tally = CN_TALLIES(chain)[CN_TALLY_PARTS];
    return tally != NULL && tally->is_complete ? tally : NULL;
}

struct cn_amount cn_tally_get(const struct cn_tally *tally, uint64_t bucket)
{
    const struct cn_amount *amount = map_get(&tally->buckets, bucket);
    return amount == NULL ? (struct cn_amount){0} : *amount;
}
