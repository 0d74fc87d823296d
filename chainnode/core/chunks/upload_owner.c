#include "chainnode/core/chunks/upload_owner.h"

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/losses.h"

/* Of one kind and key. It bounds the time of a step. Versions are scanned newest first. */
enum { RECORDS_MAX = 32768 };

struct search {
    struct cn_reference wanted;
    struct cn_owner *owner;
    unsigned records; /* read so far */
    bool is_certain;  /* a record refers to the upload, and is not merely unreadable */
    enum err err;
};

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
static bool may_be_in(const struct kv *kv, unsigned family, struct cn_key first, struct cn_key last,
                      struct search *search)
{
    uint8_t end[sizeof last.bytes + 1] = {0};
    memcpy(end, last.bytes, last.length);
    struct kv_scan records =
        kv_scan_heads(kv, family, cn_key_slice(&first), slice_of(end, last.length + 1));
    bool is_found = false;
    for (unsigned i = 0; i < RECORDS_MAX && !is_found && kv_scan_next(&records); i++) {
        struct cn_references references;
        bool is_decoded = cn_references_of_record(family, records.key, records.value, &references);
        search->is_certain = is_decoded && includes(&references, search->wanted);
        is_found = search->is_certain || !is_decoded || references.is_corrupt;
        search->records++;
    }
    if (is_found && family == CN_FAMILY_OBJECTS)
        describe(&records, search->owner);
    search->err = kv_scan_end(&records);
    return is_found || search->err != ERR_OK;
}

static bool may_be_kept(const struct kv *kv, struct cn_key first, struct cn_key last,
                        struct search *search)
{
    return may_be_in(kv, CN_FAMILY_OBJECTS, cn_key_kept(cn_key_slice(&first), (struct origin){0}),
                     cn_key_kept(cn_key_slice(&last), CN_ENDED_LAST), search);
}

/* In the order in which references move, because batches are stored meanwhile. Only a restore
 * moves them back (R178). */
static bool may_be_in_objects(const struct kv *kv, uint32_t chain, uint64_t bucket,
                              struct slice key, struct search *search)
{
    struct cn_key object = cn_key_object(chain, bucket, key);
    struct cn_key versions = cn_key_versions(chain, bucket, key);
    struct cn_key versions_end = cn_key_versions_end(chain, bucket, key);
    return may_be_in(kv, CN_FAMILY_OBJECTS, object, object, search) ||
           may_be_in(kv, CN_FAMILY_OBJECTS, versions, versions_end, search) ||
           may_be_kept(kv, object, object, search) ||
           may_be_kept(kv, versions, versions_end, search);
}

static bool may_be_in_parts(const struct kv *kv, uint32_t chain, uint64_t bucket, struct slice key,
                            struct search *search)
{
    const struct id128 last_id = {UINT64_MAX, UINT64_MAX};
    return may_be_in(kv, CN_FAMILY_MULTI, cn_key_multi(chain, bucket, key, (struct id128){0}),
                     cn_key_part(chain, bucket, key, last_id, UINT32_MAX), search);
}

/* The parts come first, because a completion moves their references to an object. */
static bool may_be_in_any(const struct kv *kv, uint32_t chain, uint64_t bucket, struct slice key,
                          struct search *search)
{
    return may_be_in_parts(kv, chain, bucket, key, search) ||
           may_be_in_objects(kv, chain, bucket, key, search);
}

static void report_error(struct cn_core *core, const struct search *search)
{
    if (search->err != ERR_OK && search->err != ERR_CORRUPT)
        cn_disk_failed(core, search->err);
}

bool cn_upload_may_be_published(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                                struct slice key, struct id128 upload)
{
    struct cn_owner owner;
    struct search search = {.wanted = {upload, 0}, .owner = &owner};
    bool is_found = may_be_in_objects(&core->kv, chain->id, bucket, key, &search) ||
                    cn_index_has_takeover(core, chain, bucket, key, chain->apply_emitted);
    report_error(core, &search);
    return is_found;
}

bool cn_upload_is_only_part(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                            struct slice key, struct id128 upload, unsigned *work)
{
    struct cn_owner owner;
    struct search search = {.wanted = {upload, 0}, .owner = &owner};
    bool is_part = may_be_in_parts(&core->kv, chain->id, bucket, key, &search) && search.is_certain;
    report_error(core, &search);
    *work += search.records;
    return is_part && !cn_upload_may_be_published(core, chain, bucket, key, upload);
}

bool cn_upload_find_owner(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          struct slice key, struct cn_reference wanted, struct cn_owner *owner,
                          unsigned *work)
{
    struct search search = {.wanted = wanted, .owner = owner};
    bool is_found = may_be_in_any(&core->kv, chain->id, bucket, key, &search) ||
                    cn_index_has_takeover(core, chain, bucket, key, chain->apply_emitted);
    report_error(core, &search);
    *work += search.records;
    return is_found;
}

bool cn_upload_has_later_owner(const struct kv *kv, unsigned family, uint32_t chain,
                               uint64_t bucket, struct slice key, struct id128 upload)
{
    struct cn_owner owner;
    struct search search = {.wanted = {upload, 0}, .owner = &owner};
    bool is_found = family == CN_FAMILY_UPLOADS
                        ? may_be_in_any(kv, chain, bucket, key, &search)
                        : may_be_in_objects(kv, chain, bucket, key, &search);
    return is_found && search.is_certain;
}

bool cn_upload_may_have_owner(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                              struct slice key, struct id128 upload)
{
    struct cn_owner owner;
    unsigned work = 0;
    return cn_losses_meet_name(chain, bucket, key) || cn_losses_bar_name(chain, bucket, key) ||
           cn_upload_find_owner(core, chain, bucket, key, (struct cn_reference){upload, 0}, &owner,
                                &work);
}
