#include "chainnode/core/chunks/upload_owner.h"

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/losses.h"

/* Of one place. It bounds the time of a step. Versions are scanned newest first. */
enum { RECORDS_MAX = 32768 };

struct cn_owner_cursor {
    uint64_t epoch;
    uint64_t takeover_lsn;
    enum cn_place place;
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

struct kv_scan cn_place_scan(const struct kv *kv, enum cn_place place, uint32_t chain,
                             uint64_t bucket, struct slice key, const struct cn_key *from)
{
    const struct id128 last_id = {UINT64_MAX, UINT64_MAX};
    struct cn_key first = cn_key_object(chain, bucket, key);
    struct cn_key last = first;
    if (place == CN_PLACE_PARTS) {
        first = cn_key_multi(chain, bucket, key, (struct id128){0});
        last = cn_key_part(chain, bucket, key, last_id, UINT32_MAX);
    } else if (place == CN_PLACE_VERSIONS || place == CN_PLACE_KEPT_VERSIONS) {
        first = cn_key_versions(chain, bucket, key);
        last = cn_key_versions_end(chain, bucket, key);
    }
    if (place >= CN_PLACE_KEPT_OBJECTS) {
        first = cn_key_kept(cn_key_slice(&first), (struct origin){0});
        last = cn_key_kept(cn_key_slice(&last), CN_ENDED_LAST);
    }
    uint8_t end[sizeof last.bytes + 1] = {0};
    memcpy(end, last.bytes, last.length);
    return kv_scan_heads(kv, place == CN_PLACE_PARTS ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS,
                         cn_key_slice(from != NULL && from->length > 0 ? from : &first),
                         slice_of(end, last.length + 1));
}

static void stop_at(struct search *search, struct slice key)
{
    search->is_incomplete = true;
    if (search->from != NULL && key.length <= sizeof search->from->bytes)
        cn_key_set(search->from, key);
}

static bool may_be_in(struct search *search, enum cn_place place)
{
    unsigned family = place == CN_PLACE_PARTS ? CN_FAMILY_MULTI : CN_FAMILY_OBJECTS;
    struct kv_scan records =
        cn_place_scan(search->kv, place, search->chain, search->bucket, search->key, search->from);
    bool is_found = false;
    for (unsigned i = 0; !is_found && kv_scan_next(&records); i++) {
        if (i == RECORDS_MAX) {
            stop_at(search, records.key);
            break;
        }
        struct cn_references references;
        bool is_decoded = cn_references_of_record(family, records.key, records.value, &references);
        search->is_certain = is_decoded && cn_references_find(&references, search->wanted);
        is_found = search->is_certain || !is_decoded || references.is_corrupt;
        search->records++;
    }
    if (is_found && place != CN_PLACE_PARTS && search->owner != NULL)
        describe(&records, search->owner);
    search->err = kv_scan_end(&records);
    return is_found || search->err != ERR_OK;
}

static bool may_be_from(struct search *search, enum cn_place first)
{
    for (enum cn_place place = first; place < CN_PLACES; place++)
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
                 enum cn_place first)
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
    return find(core, chain, &search, CN_PLACE_OBJECT) || search.is_incomplete;
}

bool cn_upload_is_only_part(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                            struct slice key, struct id128 upload, unsigned *work)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, upload);
    bool is_part = may_be_in(&search, CN_PLACE_PARTS) && search.is_certain;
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
    bool is_found = find(core, chain, &search, CN_PLACE_PARTS);
    *work += search.records;
    return is_found;
}

bool cn_upload_has_later_owner(const struct kv *kv, unsigned family, uint32_t chain,
                               uint64_t bucket, struct slice key, struct id128 upload)
{
    struct search search = search_for(kv, chain, bucket, key, upload);
    return may_be_from(&search, family == CN_FAMILY_UPLOADS ? CN_PLACE_PARTS : CN_PLACE_OBJECT) &&
           search.is_certain;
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
    while (cursor->place < CN_PLACES && !may_be_in(search, cursor->place) &&
           !search->is_incomplete) {
        cursor->place++;
        cursor->from.length = 0;
    }
    report_error(core, search);
    return cursor->place < CN_PLACES;
}

bool cn_upload_may_have_owner(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                              struct slice key, struct id128 upload,
                              struct cn_owner_cursor **cursor)
{
    struct search search = search_for(&core->kv, chain->id, bucket, key, upload);
    if (cn_losses_meet_name(chain, bucket, key) || cn_losses_bar_name(chain, bucket, key) ||
        find(core, chain, &search, CN_PLACE_PARTS))
        return true;
    if (!search.is_incomplete || cursor == NULL)
        return search.is_incomplete;
    if (*cursor == NULL)
        *cursor = mem_calloc(1, sizeof **cursor);
    return may_be_in_rest(core, chain, &search, *cursor);
}
