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

struct id128 cn_staged_upload(const struct wire_forward *f)
{
    return id128_is_none(f->record) ? f->upload : f->record;
}

static bool has_upload(const struct wire_forward *f)
{
    bool does_consume = f->kind == WIRE_ENTRY_PUT || f->kind == WIRE_ENTRY_PART;
    return (does_consume && !id128_is_none(cn_staged_upload(f))) || f->kind == WIRE_ENTRY_STAGE ||
           f->kind == WIRE_ENTRY_ABORT;
}

bool cn_completes_multi(const struct wire_forward *f)
{
    return f->kind == WIRE_ENTRY_PUT && f->part != 0 && !wire_is_appended(f->multi);
}

static bool has_multi(const struct wire_forward *f)
{
    return f->kind == WIRE_ENTRY_OPEN || f->kind == WIRE_ENTRY_PART ||
           f->kind == WIRE_ENTRY_CLOSE || cn_completes_multi(f);
}

static uint64_t hash_of_multi(const struct wire_forward *f)
{
    return mix(hash_of_key(f->chain, f->bucket, f->key), mix(f->multi.high, f->multi.low));
}

static uint64_t hash_of_token(const struct wire_forward *f)
{
    return mix(hash_of_key(f->chain, f->bucket, f->key), mix(f->token.high, f->token.low));
}

static uint64_t hash_of_version(uint32_t chain, uint64_t bucket, struct slice key, struct origin id)
{
    return mix(hash_of_key(chain, bucket, key), mix(id.epoch, id.lsn));
}

/* Which indexes hold an entry, and under which hash. */
static bool index_hash(const struct wire_forward *f, enum cn_index_kind kind, uint64_t *ret_hash)
{
    switch (kind) {
    case CN_INDEX_KEY:
        *ret_hash = hash_of_key(f->chain, f->bucket, f->key);
        return f->kind == WIRE_ENTRY_PUT || f->kind == WIRE_ENTRY_DELETE ||
               f->kind == WIRE_ENTRY_UNCOVER;
    case CN_INDEX_UPLOAD:
        *ret_hash = hash_of_pair(f->chain, cn_staged_upload(f).high, cn_staged_upload(f).low);
        return has_upload(f);
    case CN_INDEX_SESSION:
        *ret_hash = hash_of_pair(f->chain, f->session, f->seq);
        return f->session != 0 && f->seq != 0;
    case CN_INDEX_MULTI:
        if (!has_multi(f))
            return false;
        *ret_hash = hash_of_multi(f);
        return true;
    case CN_INDEX_TOKEN:
        if (!cn_token_is_remembered(f))
            return false;
        *ret_hash = hash_of_token(f);
        return true;
    case CN_INDEX_VERSION:
        if (!wire_entry_has_version(f))
            return false;
        *ret_hash = hash_of_version(f->chain, f->bucket, f->key, wire_id_of(f->current));
        return true;
    case CN_INDEX_HISTORY:
        *ret_hash = mix(f->chain, f->bucket);
        return f->history_first != 0;
    case CN_INDEX_COUNT:
        break;
    }
    IMPOSSIBLE("the kinds of index are listed above");
}

void cn_index_add(struct cn_core *core, struct cn_entry *entry)
{
    for (enum cn_index_kind kind = 0; kind < CN_INDEX_COUNT; kind++) {
        if (!index_hash(&entry->f, kind, &entry->hash[kind]))
            continue;
        entry->is_indexed[kind] = true;
        entry->older[kind] = map_put(&core->keys[kind], entry->hash[kind], entry);
    }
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
    while (at != NULL && (at->f.chain != chain || at->f.origin.lsn > limit ||
                          at->f.bucket != bucket || !slice_equal(at->f.key, key)))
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
    const struct wire_forward *f = &entry->f;
    return first_of_key(entry->older[CN_INDEX_KEY], f->chain, f->bucket, f->key, UINT64_MAX);
}

struct cn_entry *cn_index_version(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket, struct slice key, struct origin id,
                                  uint64_t limit)
{
    id = wire_id_of(
        id); /* as in the key of a row: else the row would be taken for the newest state */
    struct cn_entry *at =
        map_get(&core->keys[CN_INDEX_VERSION], hash_of_version(chain->id, bucket, key, id));
    while (at != NULL &&
           (at->f.chain != chain->id || at->f.origin.lsn > limit || at->f.bucket != bucket ||
            !slice_equal(at->f.key, key) || origin_compare(wire_id_of(at->f.current), id) != 0))
        at = at->older[CN_INDEX_VERSION];
    return at;
}

struct cn_entry *cn_index_upload(const struct cn_core *core, const struct cn_chain *chain,
                                 struct id128 id, uint64_t limit)
{
    uint64_t hash = hash_of_pair(chain->id, id.high, id.low);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_UPLOAD], hash); at != NULL;
         at = at->older[CN_INDEX_UPLOAD])
        if (at->f.chain == chain->id && at->f.origin.lsn <= limit &&
            id128_equal(cn_staged_upload(&at->f), id))
            return at;
    return NULL;
}

struct cn_entry *cn_index_stage(const struct cn_core *core, const struct cn_chain *chain,
                                struct id128 id, uint32_t index)
{
    uint64_t hash = hash_of_pair(chain->id, id.high, id.low);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_UPLOAD], hash); at != NULL;
         at = at->older[CN_INDEX_UPLOAD])
        if (at->f.chain == chain->id && at->f.kind == WIRE_ENTRY_STAGE &&
            id128_equal(at->f.upload, id) && at->f.chunk_count == index)
            return at;
    return NULL;
}

struct cn_entry *cn_index_session(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t session, uint64_t seq)
{
    uint64_t hash = hash_of_pair(chain->id, session, seq);
    for (struct cn_entry *at = map_get(&core->keys[CN_INDEX_SESSION], hash); at != NULL;
         at = at->older[CN_INDEX_SESSION])
        if (at->f.chain == chain->id && at->f.session == session && at->f.seq == seq)
            return at;
    return NULL;
}

static struct cn_entry *first_of_multi(struct cn_entry *at, const struct wire_forward *f,
                                       uint64_t limit)
{
    while (at != NULL &&
           (at->f.chain != f->chain || at->f.origin.lsn > limit || at->f.bucket != f->bucket ||
            !id128_equal(at->f.multi, f->multi) || !slice_equal(at->f.key, f->key)))
        at = at->older[CN_INDEX_MULTI];
    return at;
}

struct cn_entry *cn_index_multi(const struct cn_core *core, const struct cn_chain *chain,
                                const struct wire_forward *f, uint64_t limit)
{
    PRE(f->chain == chain->id);
    return first_of_multi(map_get(&core->keys[CN_INDEX_MULTI], hash_of_multi(f)), f, limit);
}

struct cn_entry *cn_index_multi_before(const struct cn_entry *entry)
{
    return first_of_multi(entry->older[CN_INDEX_MULTI], &entry->f, UINT64_MAX);
}

static struct cn_entry *first_of_history(struct cn_entry *at, uint32_t chain, uint64_t bucket,
                                         uint64_t limit)
{
    while (at != NULL &&
           (at->f.chain != chain || at->f.origin.lsn > limit || at->f.bucket != bucket))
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
    return first_of_history(entry->older[CN_INDEX_HISTORY], entry->f.chain, entry->f.bucket,
                            UINT64_MAX);
}

struct cn_entry *cn_index_token(const struct cn_core *core, const struct cn_chain *chain,
                                const struct wire_forward *f)
{
    PRE(f->chain == chain->id);
    struct cn_entry *at = map_get(&core->keys[CN_INDEX_TOKEN], hash_of_token(f));
    while (at != NULL && (at->f.chain != f->chain || at->f.bucket != f->bucket ||
                          !id128_equal(at->f.token, f->token) || !slice_equal(at->f.key, f->key)))
        at = at->older[CN_INDEX_TOKEN];
    return at;
}
