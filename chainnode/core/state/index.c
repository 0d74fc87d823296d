#include "chainnode/core/state/index.h"

#include "base/hash.h"
#include "chainnode/core/format/rows_token.h"
#include "wire/version_id.h"

static uint64_t mix(uint64_t a, uint64_t b)
{
    uint64_t x = a * 0x9e3779b97f4a7c15u ^ (b + 0x7f4a7c15u + (a << 6) + (a >> 2));
    x ^= x >> 29;
    x *= 0xbf58476d1ce4e5b9u;
    return x ^ (x >> 32);
}

static uint64_t hash_of_key(uint32_t chain, uint64_t bucket, struct slice key)
{
    return hash_bytes(key, mix(chain, bucket));
}

static uint64_t hash_of_pair(uint32_t chain, uint64_t a, uint64_t b)
{
    return mix(mix(chain, a), b);
}

static uint64_t hash_of_key_and_id(uint32_t chain, uint64_t bucket, struct slice key,
                                   struct id128 id)
{
    return mix(hash_of_key(chain, bucket, key), mix(id.high, id.low));
}

static uint64_t hash_of_token(const struct cn_update *update)
{
    return hash_of_key_and_id(update->chain, update->bucket, update->key, update->token);
}

static uint64_t hash_of_version(uint32_t chain, uint64_t bucket, struct slice key, struct origin id)
{
    return mix(hash_of_key(chain, bucket, key), mix(id.epoch, id.lsn));
}

static void add(struct cn_core *core, struct cn_entry *entry, enum cn_index_kind kind,
                uint64_t hash)
{
    entry->is_indexed[kind] = true;
    entry->hash[kind] = hash;
    entry->older[kind] = map_put(&core->keys[kind], hash, entry);
}

void cn_index_add(struct cn_core *core, struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    const struct cn_update_refs *refs = &entry->refs;
    uint32_t chain = update->chain;
    if (cn_update_has(update, CN_CHANGES_KEY))
        add(core, entry, CN_INDEX_KEY, hash_of_key(chain, update->bucket, update->key));
    if (!id128_is_none(refs->upload))
        add(core, entry, CN_INDEX_UPLOAD, hash_of_pair(chain, refs->upload.high, refs->upload.low));
    if (update->session != 0 && update->seq != 0)
        add(core, entry, CN_INDEX_SESSION, hash_of_pair(chain, update->session, update->seq));
    if (!id128_is_none(refs->multi))
        add(core, entry, CN_INDEX_MULTI,
            hash_of_key_and_id(chain, update->bucket, update->key, refs->multi));
    if (cn_token_is_remembered(update))
        add(core, entry, CN_INDEX_TOKEN, hash_of_token(update));
    if (cn_update_has_version(update))
        add(core, entry, CN_INDEX_VERSION,
            hash_of_version(chain, update->bucket, update->key, wire_id_of(update->version_id)));
    if (update->feed.first != 0)
        add(core, entry, CN_INDEX_HISTORY, mix(chain, update->bucket));
}

void cn_index_remove(struct cn_core *core, struct cn_entry *entry)
{
    for (enum cn_index_kind kind = 0; kind < CN_INDEX_COUNT; kind++) {
        if (!entry->is_indexed[kind])
            continue;
        struct cn_entry *at = map_get(&core->keys[kind], entry->hash[kind]);
        INVARIANT(at != NULL);
        if (at == entry) {
            if (entry->older[kind] == NULL)
                (void)map_remove(&core->keys[kind], entry->hash[kind]);
            else
                (void)map_put(&core->keys[kind], entry->hash[kind], entry->older[kind]);
        } else {
            while (at->older[kind] != entry) {
                at = at->older[kind];
                INVARIANT(at != NULL);
            }
            at->older[kind] = entry->older[kind];
        }
        entry->is_indexed[kind] = false;
        entry->older[kind] = NULL;
    }
}

static struct cn_entry *first_of_key(struct cn_entry *at, uint32_t chain, uint64_t bucket,
                                     struct slice key, uint64_t limit)
{
    while (at != NULL && (at->update.chain != chain || at->update.origin.lsn > limit ||
                          at->update.bucket != bucket || !slice_equal(at->update.key, key)))
        at = at->older[CN_INDEX_KEY];
    return at;
}

struct cn_entry *cn_index_key(const struct cn_core *core, const struct cn_chain *chain,
                              uint64_t bucket, struct slice key, uint64_t limit)
{
    uint64_t hash = hash_of_key(chain->id, bucket, key);
    return first_of_key(map_get(&core->keys[CN_INDEX_KEY], hash), chain->id, bucket, key, limit);
}

struct cn_entry *cn_index_key_before(const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    return first_of_key(entry->older[CN_INDEX_KEY], update->chain, update->bucket, update->key,
                        UINT64_MAX);
}

bool cn_index_has_takeover(const struct cn_core *core, const struct cn_chain *chain,
                           uint64_t bucket, struct slice key, uint64_t limit)
{
    for (const struct cn_entry *at = cn_index_key(core, chain, bucket, key, limit);
         at != NULL && at->update.origin.lsn > chain->settled.lsn; at = cn_index_key_before(at))
        if (cn_update_takes_over(&at->update))
            return true;
    return false;
}

struct cn_entry *cn_index_version(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket, struct slice key, struct origin id,
                                  uint64_t limit)
{
    id = wire_id_of(
        id); /* as in the key of a row: else the row would be taken for the newest state */
    struct cn_entry *at =
        map_get(&core->keys[CN_INDEX_VERSION], hash_of_version(chain->id, bucket, key, id));
    while (at != NULL && (at->update.chain != chain->id || at->update.origin.lsn > limit ||
                          at->update.bucket != bucket || !slice_equal(at->update.key, key) ||
                          origin_compare(wire_id_of(at->update.version_id), id) != 0))
        at = at->older[CN_INDEX_VERSION];
    return at;
}

struct cn_entry *cn_index_upload(const struct cn_core *core, const struct cn_chain *chain,
                                 struct id128 id, uint64_t limit)
{
    uint64_t hash = hash_of_pair(chain->id, id.high, id.low);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_UPLOAD], hash); at != NULL;
         at = at->older[CN_INDEX_UPLOAD])
        if (at->update.chain == chain->id && at->update.origin.lsn <= limit &&
            id128_equal(at->refs.upload, id))
            return at;
    return NULL;
}

struct cn_entry *cn_index_stage(const struct cn_core *core, const struct cn_chain *chain,
                                struct id128 id, uint32_t index)
{
    uint64_t hash = hash_of_pair(chain->id, id.high, id.low);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_UPLOAD], hash); at != NULL;
         at = at->older[CN_INDEX_UPLOAD])
        if (at->update.chain == chain->id && at->update.kind == WIRE_ENTRY_STAGE &&
            id128_equal(at->update.stage.upload, id) && at->update.stage.index == index)
            return at;
    return NULL;
}

struct cn_entry *cn_index_session(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t session, uint64_t seq)
{
    uint64_t hash = hash_of_pair(chain->id, session, seq);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_SESSION], hash); at != NULL;
         at = at->older[CN_INDEX_SESSION])
        if (at->update.chain == chain->id && at->update.session == session && at->update.seq == seq)
            return at;
    return NULL;
}

static struct cn_entry *first_of_multi(struct cn_entry *at, uint32_t chain,
                                       const struct cn_multi_name *name, uint64_t limit)
{
    while (at != NULL &&
           (at->update.chain != chain || at->update.origin.lsn > limit ||
            at->update.bucket != name->bucket || !id128_equal(at->refs.multi, name->id) ||
            !slice_equal(at->update.key, name->key)))
        at = at->older[CN_INDEX_MULTI];
    return at;
}

struct cn_entry *cn_index_multi(const struct cn_core *core, const struct cn_chain *chain,
                                const struct cn_multi_name *name, uint64_t limit)
{
    uint64_t hash = hash_of_key_and_id(chain->id, name->bucket, name->key, name->id);
    return first_of_multi(map_get(&core->keys[CN_INDEX_MULTI], hash), chain->id, name, limit);
}

struct cn_entry *cn_index_multi_before(const struct cn_entry *entry)
{
    const struct cn_multi_name name = {entry->update.bucket, entry->update.key, entry->refs.multi};
    return first_of_multi(entry->older[CN_INDEX_MULTI], entry->update.chain, &name, UINT64_MAX);
}

static struct cn_entry *first_of_history(struct cn_entry *at, uint32_t chain, uint64_t bucket,
                                         uint64_t limit)
{
    while (at != NULL && (at->update.chain != chain || at->update.origin.lsn > limit ||
                          at->update.bucket != bucket))
        at = at->older[CN_INDEX_HISTORY];
    return at;
}

struct cn_entry *cn_index_history(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket, uint64_t limit)
{
    return first_of_history(map_get(&core->keys[CN_INDEX_HISTORY], mix(chain->id, bucket)),
                            chain->id, bucket, limit);
}

struct cn_entry *cn_index_history_before(const struct cn_entry *entry)
{
    return first_of_history(entry->older[CN_INDEX_HISTORY], entry->update.chain,
                            entry->update.bucket, UINT64_MAX);
}

struct cn_entry *cn_index_token(const struct cn_core *core, const struct cn_chain *chain,
                                const struct cn_update *update)
{
    PRE(update->chain == chain->id);
    struct cn_entry *at = map_get(&core->keys[CN_INDEX_TOKEN], hash_of_token(update));
    while (at != NULL &&
           (at->update.chain != update->chain || at->update.bucket != update->bucket ||
            !id128_equal(at->update.token, update->token) ||
            !slice_equal(at->update.key, update->key)))
        at = at->older[CN_INDEX_TOKEN];
    return at;
}
