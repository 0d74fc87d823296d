#include "chainnode/core/salvage/offers.h"

#include <stdlib.h>

#include "base/kv_gap.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/format/txn_record.h"
#include "chainnode/core/objects/object.h"
#include "placement/placement.h"
#include "wire/restarts.h"
#include "wire/version_id.h"

/* Each of these has its records in the order of bucket and key. */
enum { OBJECTS, VERSIONS, KEPT_OBJECTS, KEPT_VERSIONS, STREAMS };

struct stream {
    struct salvage_cursor cursor;
    struct cn_object_key name; /* of the cursor's record */
    bool is_other;             /* that record is not this stream's */
};

struct offer_list {
    struct cn_offer *items;
    size_t count;
    size_t taken;
};

struct cn_offers {
    struct salvage_replica replica;
    struct cn_offer_terms terms;
    bool has_stubs_of_chain; /* its coded chunks are those that the restarted chain began with */
    bool is_damaged;
    struct stream streams[STREAMS];
    struct offer_list logged; /* all that the log offers, sorted */
    struct offer_list key;    /* the offers of one key */
    bool is_key_complete;
};

/* ---- lists ---- */

static int compare_keys(uint64_t bucket, struct slice name, const struct cn_offer *other)
{
    if (bucket != other->bucket)
        return bucket < other->bucket ? -1 : 1;
    return slice_compare(name, buf_slice(other->name));
}

/* Of the records of one value, the best comes first: the one that owns it, with its last metadata.
 */
static int compare_offers(const void *left, const void *right)
{
    const struct cn_offer *a = left;
    const struct cn_offer *b = right;
    int order = compare_keys(a->bucket, buf_slice(a->name), b);
    if (order == 0)
        order = origin_compare(a->made, b->made);
    if (order == 0)
        order = (int)(a->row.kind & CN_VERSION_SHOWN) - (int)(b->row.kind & CN_VERSION_SHOWN);
    if (order == 0)
        order = origin_compare(b->row.version, a->row.version);
    return order != 0 ? order : (a->key == NULL) - (b->key == NULL);
}

static void sort(struct offer_list *list)
{
    if (list->count > 1)
        qsort(list->items, list->count, sizeof *list->items, compare_offers);
}

static void append(struct offer_list *list, const struct cn_offer *offer)
{
    if ((list->count & (list->count - 1)) == 0)
        list->items = mem_realloc(list->items, (2 * list->count + 1) * sizeof *list->items);
    list->items[list->count++] = *offer;
}

static void release(struct cn_offer *offer)
{
    buf_unref(offer->name);
    buf_unref(offer->record);
    buf_unref(offer->key);
}

static void clear(struct offer_list *list, size_t from)
{
    for (size_t i = from; i < list->count; i++)
        release(&list->items[i]);
    mem_free(list->items);
    *list = (struct offer_list){0};
}

/* ---- what is offered ---- */

static struct buf *get_whole(const struct cn_offers *offers, struct slice key)
{
    struct cn_key stored = salvage_replica_key(&offers->replica, key);
    struct buf *record;
    enum err err =
        kv_get(&offers->replica.store->kv, CN_FAMILY_OBJECTS, cn_key_slice(&stored), &record);
    return err == ERR_OK ? record : NULL;
}

struct slice cn_offer_load(const struct cn_offers *offers, struct cn_offer *offer)
{
    struct buf *whole = offer->key == NULL ? NULL : get_whole(offers, buf_slice(offer->key));
    struct cn_object_row row;
    if (whole != NULL && cn_object_row_decode(buf_slice(whole), &row)) {
        buf_unref(offer->record);
        offer->record = buf_ref(whole);
        offer->row = row;
    }
    buf_unref(whole);
    size_t offset = offer->row.value_offset;
    return slice_of(offer->record->data + offset, offer->record->length - offset);
}

/* Whether a run from before the restart is being decoded, or a replay has kept its chunks (R101).
 * Also true if that cannot be read. */
static bool has_bytes_of_run(const struct cn_offers *offers, struct id128 upload)
{
    const struct kv *kv = &offers->replica.store->kv;
    struct cn_chunk_name name = {offers->replica.number, upload, 0};
    struct kv_scan runs = cn_attempts_scan(kv, CN_CODING_CODED, name);
    struct cn_attempt attempt;
    struct cn_coding_value value;
    struct wire_stub stub;
    bool has_bytes = false;
    while (!has_bytes && cn_attempts_next(&runs, &attempt)) {
        name.index = attempt.first;
        has_bytes = origin_compare(attempt.begun, offers->terms.kept) <= 0 &&
                    (!cn_coding_record_decode(runs.value, &value, NULL) || value.is_decoding ||
                     cn_chunk_form_of(kv, name, &stub) != CN_CHUNK_STUB);
        name.index = attempt.end;
    }
    return kv_scan_end(&runs) != ERR_OK || has_bytes || cn_may_have_coded_run(kv, name);
}

/* R102: the chain may have the object only as stubs whose fragments are gone. */
static bool may_have_last_chunks(const struct cn_offers *offers, struct cn_offer *offer)
{
    const struct cn_offer_terms *terms = &offers->terms;
    if ((offer->row.chunk_count == 0 && offer->row.part_count == 0) ||
        terms->may_be_coded == NULL || !terms->may_be_coded(terms->context, offer->bucket))
        return false;
    if (!offers->has_stubs_of_chain)
        return true;
    struct cn_references references = {.single = {offer->row.upload, offer->row.chunk_count}};
    struct cn_reference reference;
    references.has_manifest = offer->row.part_count != 0;
    if (references.has_manifest)
        references.manifest = wire_manifest_of(cn_offer_load(offers, offer));
    while (cn_references_next(&references, &reference))
        if (has_bytes_of_run(offers, reference.upload))
            return true;
    return false;
}

/* A record that shows a version may have got its position from the removal of a newer one. */
static void consider(struct cn_offers *offers, const struct cn_object_key *name, struct slice key,
                     struct buf *record, struct offer_list *list)
{
    const struct cn_offer_terms *terms = &offers->terms;
    struct cn_offer offer = {.bucket = name->bucket};
    if (cn_space_of(name->bucket) != CN_SPACE_OBJECTS ||
        pl_chain_after(name->bucket, name->name, terms->chains_founded, terms->splits) !=
            terms->chain ||
        !cn_object_row_decode(buf_slice(record), &offer.row))
        return;
    offer.made = offer.row.kind != 0 ? offer.row.made : offer.row.version;
    offer.name = buf_copy(name->name);
    offer.record = buf_ref(record);
    offer.key = key.length > 0 ? buf_copy(key) : NULL;
    bool is_shown = (offer.row.kind & CN_VERSION_SHOWN) != 0;
    if (wire_is_beyond(is_shown ? offer.made : offer.row.version, terms->kept) ||
        may_have_last_chunks(offers, &offer))
        append(list, &offer);
    else
        release(&offer);
}

/* ---- the log and transactions ---- */

/* R83: the outcome is no longer known, so each put counts. A completion whose parts are gone was
 * resolved. Takes `record`. */
static void add_intents(struct cn_offers *offers, struct slice key, struct buf *record,
                        struct salvage_overlay *puts)
{
    struct cn_object_state stored = {0};
    struct cn_object_key name;
    struct cn_txn_record txn = {0};
    if (record == NULL || !cn_object_state_of_row(record, &stored) ||
        !cn_object_key_decode(key, &name) ||
        !cn_txn_record_decode(name.name, buf_slice(stored.payload), &txn)) {
        offers->is_damaged = true;
        cn_object_state_release(&stored);
        return;
    }
    bool is_lost =
        wire_is_beyond(stored.version, offers->terms.kept) && !PLANTED(R83_INTENT_NOT_SET_ASIDE);
    for (uint32_t i = 0; i < txn.parts_count && is_lost; i++) {
        const struct cn_txn_part *part = &txn.parts[i];
        if (part->action != WIRE_ACTION_PUT && part->action != WIRE_ACTION_COMPLETE)
            continue;
        struct cn_object_state put = salvage_replica_intent(&offers->replica, part, stored.version);
        put.made = stored.version;
        put.kind = part->version_kind == WIRE_VERSION_THERE ? CN_VERSION_HAS
                                                            : CN_VERSION_HAS | CN_VERSION_NULL;
        struct cn_key version = cn_key_version(0, part->bucket, part->key, stored.version);
        salvage_overlay_change(puts, &version, NULL, &put, stored.version, true);
        cn_object_state_release(&put);
    }
    cn_txn_record_release(&txn);
    cn_object_state_release(&stored);
}

static void close_cursor(struct cn_offers *offers, struct salvage_cursor *cursor)
{
    struct cn_key last = salvage_replica_key(&offers->replica, cn_key_slice(&cursor->key));
    struct cn_key end = salvage_replica_key(&offers->replica, cn_key_slice(&cursor->end));
    struct kv_gap_key next;
    kv_gap_key_after(cn_key_slice(&last), &next);
    /* An empty copy is deleted, and a scan may end early without an error (R38). */
    if (kv_gap_is_hidden(&offers->replica.store->kv, CN_FAMILY_OBJECTS, kv_gap_key_slice(&next),
                         cn_key_slice(&end)))
        offers->is_damaged = true;
    salvage_cursor_close(cursor);
    *cursor = (struct salvage_cursor){0};
}

static void open_cursor(struct cn_offers *offers, uint64_t first, uint64_t end,
                        struct salvage_cursor *ret_cursor)
{
    struct cn_key from = cn_key_object(0, first, slice_of(NULL, 0));
    struct cn_key to = end == 0 ? cn_key_chain(1) : cn_key_object(0, end, slice_of(NULL, 0));
    salvage_cursor_open(ret_cursor, &offers->replica, &from, &to);
}

static void add_changes(struct cn_offers *offers, const struct salvage_overlay *changes,
                        struct salvage_overlay *puts)
{
    for (size_t i = 0; i < changes->count; i++) {
        const struct salvage_change *change = &changes->changes[i];
        struct cn_object_key name;
        if (change->record == NULL || !cn_object_key_decode(buf_slice(change->key), &name))
            continue;
        if (name.bucket == CN_TXN_BUCKET)
            add_intents(offers, buf_slice(change->key), buf_ref(change->record), puts);
        else
            consider(offers, &name, slice_of(NULL, 0), change->record, &offers->logged);
    }
}

/* An entry may or may not have been committed, so what it replaces is offered too. */
static void read_log(struct cn_offers *offers)
{
    struct salvage_replica *replica = &offers->replica;
    struct salvage_overlay puts = {0};
    struct salvage_cursor txns;
    salvage_replica_open(replica);
    for (open_cursor(offers, CN_TXN_BUCKET, CN_TXN_BUCKET + 1, &txns); txns.record != NULL;
         salvage_cursor_next(&txns)) {
        struct slice key = cn_key_slice(&txns.key);
        if (salvage_overlay_find(&replica->log, key) == NULL)
            add_intents(offers, key, get_whole(offers, key), &puts);
    }
    close_cursor(offers, &txns);
    if (!PLANTED(R62_LOG_NOT_OFFERED))
        add_changes(offers, &replica->log, &puts);
    add_changes(offers, &puts, NULL);
    salvage_overlay_release(&puts);
    sort(&offers->logged);
}

/* ---- the merge ---- */

static void look_at_record(struct cn_offers *offers, struct stream *stream)
{
    if (stream->cursor.record == NULL) {
        close_cursor(offers, &stream->cursor);
        return;
    }
    bool is_decoded = cn_object_key_decode(cn_key_slice(&stream->cursor.key), &stream->name);
    bool has_versions =
        stream == &offers->streams[VERSIONS] || stream == &offers->streams[KEPT_VERSIONS];
    offers->is_damaged = offers->is_damaged || !is_decoded;
    stream->is_other = !is_decoded || stream->name.is_version != has_versions;
}

static bool is_before(const struct stream *a, const struct stream *b)
{
    if (a->is_other || b->is_other)
        return a->is_other;
    if (a->name.bucket != b->name.bucket)
        return a->name.bucket < b->name.bucket;
    return slice_compare(a->name.name, b->name.name) < 0;
}

/* Takes the record with the lowest key. False: there is none, or the collected key ends here. */
static bool collect(struct cn_offers *offers)
{
    struct stream *next = NULL;
    for (struct stream *each = offers->streams; each != offers->streams + STREAMS; each++)
        if (each->cursor.record != NULL && (next == NULL || is_before(each, next)))
            next = each;
    struct offer_list *key = &offers->key;
    struct offer_list *log = &offers->logged;
    if (next == NULL || !next->is_other) {
        const struct cn_offer *logged = log->taken < log->count ? &log->items[log->taken] : NULL;
        if (logged != NULL &&
            (next == NULL || compare_keys(next->name.bucket, next->name.name, logged) > 0)) {
            if (key->count > 0 && compare_keys(logged->bucket, buf_slice(logged->name), key->items))
                return false;
            append(key, &log->items[log->taken++]);
            return true;
        }
        if (next == NULL ||
            (key->count > 0 && compare_keys(next->name.bucket, next->name.name, key->items) != 0))
            return false;
        consider(offers, &next->name, cn_key_slice(&next->cursor.key), next->cursor.record, key);
    }
    salvage_cursor_next(&next->cursor);
    look_at_record(offers, next);
    return true;
}

struct cn_offer *cn_offers_next(struct cn_offers *offers, unsigned *budget)
{
    struct offer_list *key = &offers->key;
    while (offers->is_key_complete && key->taken < key->count) {
        struct cn_offer *offer = &key->items[key->taken++];
        if (origin_compare(offer->made, offer[-1].made) != 0)
            return offer;
    }
    if (offers->is_key_complete)
        clear(key, 0);
    offers->is_key_complete = false;
    while (*budget > 0 && collect(offers))
        --*budget;
    if (*budget == 0 || key->count == 0)
        return NULL;
    sort(key);
    offers->is_key_complete = true;
    key->taken = 1;
    return key->items;
}

struct cn_offers *cn_offers_new(const struct salvage_store *store, uint32_t source,
                                const struct cn_offer_terms *terms)
{
    const uint64_t space = (uint64_t)1 << CN_SPACE_SHIFT;
    const uint64_t first[STREAMS] = {0, CN_SHADOW_BIT, cn_kept_bucket(0), cn_kept_bucket(0)};
    struct cn_offers *offers = mem_calloc(1, sizeof *offers);
    offers->terms = *terms;
    salvage_replica_init(&offers->replica, store, source, source);
    offers->has_stubs_of_chain = !terms->is_incomplete && !origin_is_none(terms->kept) &&
                                 origin_compare(offers->replica.row.committed, terms->kept) >= 0 &&
                                 !cn_has_decoded_since(&store->kv, source, terms->kept) &&
                                 !salvage_replica_decoded(&offers->replica, NULL, NULL);
    read_log(offers);
    for (unsigned i = 0; i < STREAMS; i++) {
        open_cursor(offers, first[i], first[i] + space, &offers->streams[i].cursor);
        look_at_record(offers, &offers->streams[i]);
    }
    return offers;
}

void cn_offers_free(struct cn_offers *offers)
{
    if (offers == NULL)
        return;
    for (unsigned i = 0; i < STREAMS; i++)
        if (offers->streams[i].cursor.iterator != NULL)
            salvage_cursor_close(&offers->streams[i].cursor);
    clear(&offers->key, 0);
    clear(&offers->logged, offers->logged.taken);
    salvage_replica_close(&offers->replica);
    cn_gaps_release(&offers->replica.unreadable);
    mem_free(offers);
}

bool cn_offers_are_damaged(const struct cn_offers *offers)
{
    const struct salvage_replica *replica = &offers->replica;
    return (offers->is_damaged || !replica->is_log_intact || replica->has_unreadable_part ||
            replica->unreadable.count > 0 || replica->store->may_lack_files ||
            cn_gaps_meet_chain(&replica->store->lost, CN_FAMILY_OBJECTS, replica->number)) &&
           !PLANTED(R62_DAMAGE_IS_EMPTY);
}

bool cn_offers_have_uploads(const struct cn_offers *offers)
{
    static const unsigned families[] = {CN_FAMILY_MULTI, CN_FAMILY_UPLOADS};
    struct cn_key first = cn_key_chain(offers->replica.number);
    struct cn_key end = cn_key_chain(offers->replica.number + 1);
    bool has_some = false;
    for (size_t i = 0; i < ARRAY_COUNT(families) && !has_some; i++)
        has_some = kv_gap_is_hidden(&offers->replica.store->kv, families[i], cn_key_slice(&first),
                                    cn_key_slice(&end));
    return has_some && offers->terms.may_be_coded != NULL && !offers->has_stubs_of_chain;
}
