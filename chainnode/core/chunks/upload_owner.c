#include "chainnode/core/chunks/upload_owner.h"

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/losses.h"

/* Of one place. It bounds the time of a step. Versions are scanned newest first. */
enum { RECORDS_MAX = 32768 };

/* In the order in which references move, because batches are stored meanwhile. Only a restore
 * moves them back (R178). */
enum place { PARTS, OBJECT, VERSIONS, KEPT_OBJECTS, KEPT_VERSIONS, PLACES };

struct cn_owner_cursor {
    uint64_t epoch;
    uint64_t takeover_lsn;
    enum place place;
    struct cn_key from; /* empty: the start of the place */
};

struct search {
    const struct kv *kv;
    uint32_t chain;
    uint64_t bucket;
    struct slice key;
    struct cn_reference wanted;
    struct cn_owner *owner; /* or NULL */
    struct cn_key *from;    /* or NULL: where a scan resumes, and where it has stopped */
    unsigned records;       /* read so far */
    bool is_certain;        /* a record refers to the upload, and is not merely unreadable */
    bool is_incomplete;     /* a scan has stopped at its limit */
    enum err err;
};

static struct search search_for(const struct kv *kv, uint32_t chain, uint64_t bucket,
                                struct slice key, struct id128 upload)
{
    return (struct search){
        .kv = kv, .chain = chain, .bucket = bucket, .key = key, .wanted.upload = upload};
}

static void describe(const struct kv_scan *record, struct cn_owner *owner)
{
    struct cn_object_key key;
    struct cn_object_row row;
    if (cn_object_key_decode(record->key, &key) && cn_object_row_decode(record->value, &row))
        *owner = (struct cn_owner){.kind = WIRE_DAMAGED_OBJECT,
                                   .is_kept = !origin_is_none(key.ended),
                                   .bucket = key.bucket,
                                   .version = row.version,
                                   .id = key.is_version ? key.id : (struct origin){0}};
}

static bool includes(struct cn_references *references, struct cn_reference wanted)
{
    struct cn_reference reference;
    while (cn_references_next(references, &reference))
        if (id128_equal(reference.upload, wanted.upload) && reference.count >= wanted.count)
            return true;
    return false;
}

/* Both bounds are included. */
static void find_bounds(const struct search *search, enum place place, struct cn_key *ret_first,
                        struct cn_key *ret_last)
{
    const struct id128 last_id = {UINT64_MAX, UINT64_MAX};
    if (place == PARTS) {
        *ret_first = cn_key_multi(search->chain, search->bucket, search->key, (struct id128){0});
        *ret_last = cn_key_part(search->chain, search->bucket, search->key, last_id, UINT32_MAX);
    } else if (place == OBJECT || place == KEPT_OBJECTS) {
        *ret_first = cn_key_object(search->chain, search->bucket, search->key);
        *ret_last = *ret_first;
    } else {
        *ret_first = cn_key_versions(search->chain, search->bucket, search->key);
        *ret_last = cn_key_versions_end(search->chain, search->bucket, search->key);
    }
    if (place >= KEPT_OBJECTS) {
        *ret_first = cn_key_kept(cn_key_slice(ret_first), (struct origin){0});
        *ret_last = cn_key_kept(cn_key_slice(ret_last), CN_ENDED_LAST);
    }
    if (search->from != NULL && search->from->length > 0)
        *ret_first = *search->from;
}

static void stop_at(struct search *search, struct slice key)
{
    search->is_incomplete = true;
    if (search->from != NULL && key.length <= sizeof search->from->bytes) {
        memcpy(search->from->bytes, key.data, key.length);
        search->from->length = key.length;
    }
}

static bool may_be_in(struct search *search, enum place place)
{
    unsigned family = place == PARTS ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS;
    struct cn_key first;
    struct cn_key last;
    find_bounds(search, place, &first, &last);
    uint8_t end[sizeof last.bytes + 1] = {0};
    memcpy(end, last.bytes, last.length);
    struct kv_scan records =
        kv_scan_heads(search->kv, family, cn_key_slice(&first), slice_of(end, last.length + 1));
    bool is_found = false;
    for (unsigned i = 0; !is_found && kv_scan_next(&records); i++) {
        if (i == RECORDS_MAX) {
            stop_at(search, records.key);
            break;
        }
        struct cn_references references;
        bool is_decoded = cn_references_of_record(family, records.key, records.value, &references);
        search->is_certain = is_decoded && includes(&references, search->wanted);
        is_found = search->is_certain || !is_decoded || references.is_corrupt;
        search->records++;
    }
    if (is_found && place != PARTS && search->owner != NULL)
        describe(&records, search->owner);
    search->err = kv_scan_end(&records);
    return is_found || search->err != ERR_OK;
}

static bool may_be_from(struct search *search, enum place first)
{
    for (enum place place = first; place < PLACES; place++)
        if (may_be_in(search, place))
            return true;
    return false;
}

static void report_error(struct cn_core *core, const struct search *search)
{
    if (search->err != ERR_OK && search->err != ERR_CORRUPT)
        cn_disk_failed(core, search->err);
}

static bool find(struct cn_core *core, const struct cn_chain *chain, struct search *search,
                 enum place first)
{
    bool is_found =
        may_be_from(search, first) ||
        cn_index_has_takeover(core, chain, search->bucket, search->key, chain->apply_emitted);
    report_error(core, search);
    return is_found;
}

bool cn_upload_may_be_published(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                                struct slice key, struct id128 upload)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, upload);
    return find(core, chain, &search, OBJECT) || search.is_incomplete;
}

bool cn_upload_is_only_part(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                            struct slice key, struct id128 upload, unsigned *work)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, upload);
    bool is_part = may_be_in(&search, PARTS) && search.is_certain;
    report_error(core, &search);
    *work += search.records;
    return is_part && !cn_upload_may_be_published(core, chain, bucket, key, upload);
}

bool cn_upload_find_owner(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          struct slice key, struct cn_reference wanted, struct cn_owner *owner,
                          unsigned *work)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, wanted.upload);
    search.wanted = wanted;
    search.owner = owner;
    bool is_found = find(core, chain, &search, PARTS);
    *work += search.records;
    return is_found;
}

bool cn_upload_has_later_owner(const struct kv *kv, unsigned family, uint32_t chain,
                               uint64_t bucket, struct slice key, struct id128 upload)
{
    struct search search = search_for(kv, chain, bucket, key, upload);
    return may_be_from(&search, family == CN_FAMILY_UPLOADS ? PARTS : OBJECT) && search.is_certain;
}

/* After a restore or a resync, the owner may be among the records that the cursor has passed. */
static bool may_be_in_rest(struct cn_core *core, const struct cn_chain *chain,
                           struct search *search, struct cn_owner_cursor *cursor)
{
    if (cursor->epoch != chain->row.epoch || cursor->takeover_lsn != chain->takeover_lsn)
        *cursor = (struct cn_owner_cursor){.epoch = chain->row.epoch,
                                           .takeover_lsn = chain->takeover_lsn};
    search->from = &cursor->from;
    search->is_incomplete = false;
    while (cursor->place < PLACES && !may_be_in(search, cursor->place) && !search->is_incomplete) {
        cursor->place++;
        cursor->from.length = 0;
    }
    report_error(core, search);
    return cursor->place < PLACES;
}

bool cn_upload_may_have_owner(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                              struct slice key, struct id128 upload,
                              struct cn_owner_cursor **cursor)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, upload);
    if (cn_losses_meet_name(chain, bucket, key) || cn_losses_bar_name(chain, bucket, key) ||
        find(core, chain, &search, PARTS))
        return true;
    if (!search.is_incomplete || cursor == NULL)
        return search.is_incomplete;
    if (*cursor == NULL)
        *cursor = mem_calloc(1, sizeof **cursor);
    return may_be_in_rest(core, chain, &search, *cursor);
}
