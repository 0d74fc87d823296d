#include "chainnode/core/salvage/replica.h"

#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

enum { CHAIN_BYTES = 4 };

/* ---- keys and gaps ---- */

static struct cn_key renumbered(struct slice key, uint32_t number)
{
    PRE(key.length >= CHAIN_BYTES);
    struct cn_key result;
    result.length = key.length < sizeof result.bytes ? key.length : sizeof result.bytes;
    memcpy(result.bytes, key.data, result.length);
    bytes_put_u32(result.bytes, number);
    return result;
}

/* The bound behind all records has the chain number 1. */
struct cn_key salvage_replica_key(const struct salvage_replica *replica, struct slice key)
{
    return renumbered(key, replica->number + bytes_get_u32(key.data));
}

/* A bound among the keys of the store, as one among those of the replica. */
static struct cn_key own_bound(const struct salvage_replica *replica, struct slice bound)
{
    struct cn_key first = cn_key_chain(replica->number);
    if (slice_starts_with(bound, cn_key_slice(&first)))
        return renumbered(bound, 0);
    return cn_key_chain(slice_compare(bound, cn_key_slice(&first)) < 0 ? 0 : 1);
}

static void add_gaps(const struct salvage_replica *replica, const struct cn_gaps *found,
                     struct cn_gaps *gaps)
{
    for (uint32_t i = 0; i < found->count; i++) {
        const struct cn_gap *gap = &found->items[i];
        struct cn_key from = own_bound(replica, buf_slice(gap->from));
        struct cn_key to = own_bound(replica, buf_slice(gap->to));
        if (gap->family == CN_FAMILY_OBJECTS &&
            slice_compare(cn_key_slice(&from), cn_key_slice(&to)) < 0)
            cn_gaps_add(gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to), true);
    }
}

/* A gap that a read has met. An empty `to`: of this one record. */
static void note_unreadable(struct salvage_replica *replica, struct slice from, struct slice to)
{
    uint8_t after[CN_KEY_BYTES_MAX + 1] = {0};
    memcpy(after, from.data, from.length);
    if (to.length == 0)
        to = slice_of(after, from.length + 1);
    for (uint32_t i = 0; i < replica->unreadable.count; i++) {
        const struct cn_gap *gap = &replica->unreadable.items[i];
        if (!gap->is_table && slice_compare(buf_slice(gap->from), from) <= 0 &&
            slice_compare(to, buf_slice(gap->to)) <= 0)
            return;
    }
    cn_gaps_add(&replica->unreadable, CN_FAMILY_OBJECTS, from, to, false);
}

bool salvage_replica_knows(const struct salvage_replica *replica, struct slice key, bool has_record)
{
    const struct salvage_store *store = replica->store;
    if (!replica->is_trusted ||
        (!has_record && cn_gaps_find(&replica->lacking, CN_FAMILY_OBJECTS, key) != NULL))
        return false;
    for (uint32_t i = 0; i < replica->unreadable.count; i++) {
        struct cn_gaps one = {.items = &replica->unreadable.items[i], .count = 1};
        if (cn_gaps_find(&one, CN_FAMILY_OBJECTS, key) == NULL)
            continue;
        struct cn_key stored = salvage_replica_key(replica, key);
        if (!one.items->is_table || store->is_unaffected == NULL ||
            !store->is_unaffected(store->context, CN_FAMILY_OBJECTS, cn_key_slice(&stored)))
            return false;
    }
    return true;
}

/* ---- records ---- */

struct buf *salvage_replica_get(struct salvage_replica *replica, struct slice key)
{
    struct cn_key stored = salvage_replica_key(replica, key);
    struct cn_object_row row;
    struct buf *record;
    enum err err = cn_object_head_get(&replica->store->kv, cn_key_slice(&stored), &record);
    if (err == ERR_OK && (record == NULL || cn_object_row_decode(buf_slice(record), &row)))
        return record;
    buf_unref(record);
    note_unreadable(replica, key, slice_of(NULL, 0));
    return NULL;
}

void salvage_cursor_next(struct salvage_cursor *cursor)
{
    const struct kv *kv = &cursor->replica->store->kv;
    buf_unref(cursor->record);
    cursor->record = NULL;
    while (cursor->record == NULL) {
        struct slice key;
        struct slice head;
        struct cn_object_row row;
        bool is_read = kv_iterator_next(kv, cursor->iterator, &key, &head);
        if (!is_read && !kv_iterator_pass_damaged(kv, cursor->iterator, &key))
            break;
        cursor->key = renumbered(key, 0);
        if (is_read && key.length == cursor->key.length && cn_object_row_decode(head, &row))
            cursor->record = buf_copy(head);
        else
            note_unreadable(cursor->replica, cn_key_slice(&cursor->key), slice_of(NULL, 0));
    }
    if (cursor->record == NULL && kv_iterator_err(kv, cursor->iterator) != ERR_OK)
        note_unreadable(cursor->replica, cn_key_slice(&cursor->key), cn_key_slice(&cursor->end));
}

void salvage_cursor_open(struct salvage_cursor *cursor, struct salvage_replica *replica,
                         const struct cn_key *from, const struct cn_key *to)
{
    struct cn_key first = salvage_replica_key(replica, cn_key_slice(from));
    struct cn_key end = salvage_replica_key(replica, cn_key_slice(to));
    *cursor = (struct salvage_cursor){
        .replica = replica,
        .iterator = kv_iterate_heads(&replica->store->kv, CN_FAMILY_OBJECTS, cn_key_slice(&first),
                                     cn_key_slice(&end)),
        .key = *from,
        .end = *to,
    };
    salvage_cursor_next(cursor);
}

void salvage_cursor_close(struct salvage_cursor *cursor)
{
    cursor->replica->store->kv.ops->iterator_free(cursor->iterator);
    buf_unref(cursor->record);
}

/* ---- the log ---- */

static struct buf *get_with_log(struct salvage_replica *replica, struct slice key)
{
    const struct salvage_change *change = salvage_overlay_find(&replica->log, key);
    return change != NULL ? buf_ref(change->record) : salvage_replica_get(replica, key);
}

/* Releases `after`. At a joiner, a record may be newer than the entry (R25). */
static void change(struct salvage_replica *replica, const struct cn_key *key, struct origin origin,
                   struct cn_object_state *after)
{
    struct buf *before = get_with_log(replica, cn_key_slice(key));
    struct cn_object_row row;
    if (before == NULL || !cn_object_row_decode(buf_slice(before), &row) ||
        origin_compare(row.version, origin) < 0)
        salvage_overlay_change(&replica->log, key, before, after, origin, true);
    buf_unref(before);
    cn_object_state_release(after);
}

/* R144: it replaces the loss record, and may restore records. */
static void apply_loss(struct salvage_replica *replica, const struct cn_entry *entry)
{
    struct cn_loss_entry loss;
    if (!cn_loss_entry_decode(buf_slice(entry->payload), &loss))
        return;
    struct cn_key key = cn_key_losses(0);
    struct cn_object_state after = {.exists = loss.record.length > 0,
                                    .version = entry->update.origin,
                                    .size = loss.record.length,
                                    .checksum = checksum_bytes(loss.record),
                                    .payload = buf_copy(loss.record)};
    change(replica, &key, entry->update.origin, &after);
    unsigned family;
    struct slice value;
    while (cn_loss_entry_next(&loss, 0, &family, &key, &value)) {
        struct cn_object_row row;
        if (family == CN_FAMILY_OBJECTS && (value.length == 0 || cn_object_row_decode(value, &row)))
            salvage_overlay_put(&replica->log, cn_key_slice(&key),
                                value.length == 0 ? NULL : buf_copy(value), true);
    }
}

/* What cn_apply does to objects and versions. It writes no chunks: they came with the entry (R12).
 */
static void apply(struct salvage_replica *replica, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    struct cn_object_state after;
    if (update->kind == WIRE_ENTRY_LOSS)
        apply_loss(replica, entry);
    if (cn_update_has(update, CN_VERSIONED) && cn_update_has_version(update)) {
        struct cn_key key =
            cn_key_version(0, update->bucket, update->key, wire_id_of(update->version_id));
        cn_version_state_of(entry, &after);
        change(replica, &key, update->origin, &after);
    }
    if (cn_update_has(update, CN_CHANGES_KEY)) {
        struct cn_key key = cn_key_object(0, update->bucket, update->key);
        cn_object_state_of(entry, &after);
        change(replica, &key, update->origin, &after);
    }
}

/* A value that cannot be read is left out, and is later looked for in the other replicas. */
static struct cn_entry *entry_of(const struct kv_scan *rows)
{
    struct cn_pending_row row;
    struct buf *whole = NULL;
    if (!cn_pending_row_decode(rows->key, rows->value, &row))
        return NULL;
    if (row.lacks_value && kv_get(rows->kv, CN_FAMILY_PENDING, rows->key, &whole) == ERR_OK &&
        whole != NULL)
        (void)cn_pending_row_decode(rows->key, buf_slice(whole), &row);
    struct buf *payload = row.payload.length == 0 ? NULL : buf_copy(row.payload);
    struct cn_entry *entry = cn_entry_decode(&row.flat, payload);
    buf_unref(payload);
    buf_unref(whole);
    return entry;
}

static struct kv_scan scan_log(const struct salvage_replica *replica)
{
    struct cn_key first = cn_key_pending(replica->number, replica->row.committed.lsn + 1);
    struct cn_key end = cn_key_chain(replica->number + 1);
    return kv_scan_heads(&replica->store->kv, CN_FAMILY_PENDING, cn_key_slice(&first),
                         cn_key_slice(&end));
}

/* Any entry of the log may have been acknowledged (R24), so all of them count. */
void salvage_replica_open(struct salvage_replica *replica)
{
    if (replica->openings++ > 0)
        return;
    bool is_intact = !replica->store->has_lost_writes &&
                     !cn_gaps_meet_chain(&replica->store->lost, CN_FAMILY_PENDING, replica->number);
    replica->position = replica->row.committed;
    struct kv_scan rows = scan_log(replica);
    while (kv_scan_next(&rows)) {
        struct cn_entry *entry = entry_of(&rows);
        is_intact = is_intact && entry != NULL &&
                    origin_compare(entry->update.previous, replica->position) == 0;
        if (entry == NULL)
            continue;
        apply(replica, entry);
        if (origin_compare(entry->update.previous, replica->position) == 0)
            replica->position = entry->update.origin;
        cn_entry_free(entry);
    }
    replica->is_log_intact = kv_scan_end(&rows) == ERR_OK && is_intact;
}

void salvage_replica_close(struct salvage_replica *replica)
{
    if (--replica->openings == 0)
        salvage_overlay_release(&replica->log);
}

bool salvage_replica_decoded(const struct salvage_replica *replica, const struct wire_chunk_id *id,
                             struct buf **record)
{
    bool is_found = false;
    struct kv_scan rows = scan_log(replica);
    while (!is_found && kv_scan_next(&rows)) {
        struct cn_pending_row row;
        is_found = cn_pending_row_decode(rows.key, rows.value, &row) &&
                   row.update.kind == WIRE_ENTRY_DECODED &&
                   (id == NULL || (id128_equal(row.update.stage.upload, id->upload) &&
                                   row.update.stage.index == id->index));
        struct cn_entry *entry = is_found && record != NULL ? entry_of(&rows) : NULL;
        if (entry == NULL)
            continue;
        struct kv_batch *batch = kv_batch_new();
        cn_chunk_write(entry, batch);
        buf_unref(*record);
        *record = salvage_value_of_put(batch);
        cn_entry_free(entry);
    }
    kv_scan_abandon(&rows);
    return is_found;
}

/* ---- transactions ---- */

/* The part of a multipart upload with this key, from the log or the store; or NULL. */
static struct buf *get_part(struct salvage_replica *replica, struct slice key)
{
    struct cn_key stored = salvage_replica_key(replica, key);
    struct buf *record;
    if (kv_get(&replica->store->kv, CN_FAMILY_MULTI, cn_key_slice(&stored), &record) != ERR_OK ||
        cn_gaps_find(&replica->store->lost, CN_FAMILY_MULTI, cn_key_slice(&stored)) != NULL)
        replica->has_unreadable_part = true;
    struct kv_scan rows = scan_log(replica);
    while (kv_scan_next(&rows)) {
        struct cn_pending_row row;
        if (!cn_pending_row_decode(rows.key, rows.value, &row) ||
            row.update.kind != WIRE_ENTRY_PART)
            continue;
        struct kv_batch *batch = kv_batch_new();
        cn_part_row_put(batch, &(struct cn_entry){.update = row.update});
        if (slice_equal(batch->ops[0].key, cn_key_slice(&stored))) {
            buf_unref(record);
            record = buf_copy(batch->ops[0].value);
        }
        kv_batch_free(batch);
    }
    kv_scan_abandon(&rows);
    return record;
}

static struct buf *manifest_in(struct salvage_replica *replica, const struct cn_txn_part *part,
                               uint64_t *ret_size)
{
    uint32_t count = part->value.part_count;
    struct cn_parts *parts = mem_calloc(1, sizeof *parts);
    struct {
        struct cn_part part;
        struct buf *record;
    } *found = mem_calloc(count, sizeof *found);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t number = wire_choice_at(part->payload, i).number;
        struct cn_key key = cn_key_part(0, part->bucket, part->key, part->value.multi, number);
        found[i].record = get_part(replica, cn_key_slice(&key));
        if (found[i].record == NULL)
            break;
        if (!cn_part_row_decode(buf_slice(found[i].record), &found[i].part)) {
            replica->has_unreadable_part = true;
            break;
        }
        parts->items[number] = &found[i].part;
    }
    struct buf *manifest = cn_manifest_of_parts(parts, part->payload, count, ret_size);
    for (uint32_t i = 0; i < count; i++)
        buf_unref(found[i].record);
    mem_free(found);
    mem_free(parts);
    return manifest;
}

struct cn_object_state salvage_replica_intent(struct salvage_replica *replica,
                                              const struct cn_txn_part *part, struct origin stored)
{
    struct cn_entry entry = {
        .update = {.kind = WIRE_ENTRY_PUT, .origin = stored, .mtime_ms = part->mtime_ms},
        .refs.value = &part->value};
    struct cn_object_state state;
    cn_object_state_of(&entry, &state);
    if (part->action == WIRE_ACTION_PUT) {
        state.payload = buf_copy(part->payload);
        return state;
    }
    state.payload = manifest_in(replica, part, &state.size);
    state.exists = state.payload != NULL;
    state.checksum = checksum_bytes(buf_slice(state.payload));
    return state;
}

/* ---- trust ---- */

static bool matches_checksum(struct salvage_replica *replica, const struct cn_sum_row *wanted,
                             const struct uuid *cluster)
{
    struct content_sum found = {0};
    struct content_sum one;
    struct cn_row_facts facts;
    uint64_t seed = content_sum_seed(cluster);
    struct cn_key first = cn_key_chain(0);
    struct cn_key end = cn_key_chain(1);
    struct salvage_cursor cursor;
    for (salvage_cursor_open(&cursor, replica, &first, &end); cursor.record != NULL;
         salvage_cursor_next(&cursor)) {
        struct cn_key key = salvage_replica_key(replica, cn_key_slice(&cursor.key));
        if (!cn_row_sum(seed, CN_FAMILY_OBJECTS, cn_key_slice(&key), buf_slice(cursor.record),
                        &facts, &one))
            continue;
        content_sum_add(&found, &one);
        if (origin_compare(facts.version, replica->newest) > 0)
            replica->newest = facts.version;
    }
    salvage_cursor_close(&cursor);
    struct kv_scan rows = cn_scan_chain(&replica->store->kv, CN_FAMILY_MULTI, replica->number);
    while (kv_scan_next(&rows))
        if (cn_row_sum(seed, CN_FAMILY_MULTI, rows.key, rows.value, &facts, &one))
            content_sum_add(&found, &one);
    kv_scan_abandon(&rows);
    return uuid_is_zero(cluster) ? found.rows == wanted->sum.rows
                                 : content_sum_equal(&found, &wanted->sum);
}

/* False: the replica has a list of what it lacks, and that cannot be read. */
static bool read_lacking(struct salvage_replica *replica, bool *ret_has_list)
{
    struct cn_key key = cn_key_gaps(replica->number);
    struct cn_gaps gaps = {0};
    struct buf *record;
    bool is_tainted = false;
    bool is_read =
        kv_get(&replica->store->kv, CN_FAMILY_META, cn_key_slice(&key), &record) == ERR_OK &&
        (record == NULL || cn_gaps_decode(buf_slice(record), &gaps, &is_tainted));
    add_gaps(replica, &gaps, &replica->lacking);
    *ret_has_list = gaps.count > 0;
    cn_gaps_release(&gaps);
    buf_unref(record);
    return is_read;
}

static bool has_counted_losses(const struct salvage_replica *replica)
{
    struct cn_key key = cn_key_count(replica->number, CN_LOSS_BUCKET);
    struct cn_count_row count = {0};
    struct buf *record;
    if (kv_get(&replica->store->kv, CN_FAMILY_META, cn_key_slice(&key), &record) == ERR_OK &&
        record != NULL)
        (void)cn_count_row_decode(buf_slice(record), &count);
    buf_unref(record);
    return count.rows > 0;
}

/* What the whole chain has lost, given up or not (R144). Its checksum leaves that out. False: the
 * loss record is lost itself. */
static bool read_losses(struct salvage_replica *replica)
{
    struct cn_key key = cn_key_losses(0);
    struct buf *record = get_with_log(replica, cn_key_slice(&key));
    if (record == NULL)
        return salvage_replica_knows(replica, cn_key_slice(&key), false) ||
               !has_counted_losses(replica);
    struct cn_object_state state = {0};
    struct cn_losses losses = {0};
    bool is_read = cn_object_state_of_row(record, &state) && !cn_object_state_is_corrupt(&state) &&
                   cn_losses_decode(replica->number, buf_slice(state.payload), &losses);
    for (uint32_t i = 0; i < losses.count && is_read; i++) {
        add_gaps(replica, &losses.items[i].ranges, &replica->lacking);
        add_gaps(replica, &losses.items[i].names, &replica->lacking);
    }
    cn_losses_release(&losses);
    cn_object_state_release(&state);
    return is_read;
}

void salvage_replica_verify(struct salvage_replica *replica, const struct uuid *cluster)
{
    const struct salvage_store *store = replica->store;
    if (replica->is_verified)
        return;
    replica->is_verified = true;
    struct cn_sum_row sum = {0};
    bool has_sum = cn_sum_row_get(&store->kv, replica->number, &replica->row, &sum) == ERR_OK &&
                   !sum.is_relative;
    bool matches = matches_checksum(replica, &sum, cluster) && has_sum;
    bool is_sound = matches && !uuid_is_zero(cluster);
    if (!is_sound) { /* damage counts, and must be at known places and explain a mismatch */
        bool has_list = false;
        add_gaps(replica, &store->lost, &replica->unreadable);
        is_sound = read_lacking(replica, &has_list) && !store->has_lost_writes &&
                   !store->may_lack_files &&
                   (matches || !has_sum || has_list || replica->unreadable.count > 0 ||
                    cn_gaps_meet_chain(&store->lost, CN_FAMILY_MULTI, replica->number));
    }
    replica->is_trusted = is_sound && replica->row.is_complete && !replica->row.is_syncing;
    if (!read_losses(replica))
        replica->is_trusted = false;
    replica->is_confirmed = replica->is_trusted && matches;
}

void salvage_replica_locate(struct salvage_replica *replica, const struct uuid *cluster)
{
    struct cn_key first = cn_key_state(replica->number);
    struct cn_key end = cn_key_state(replica->number + 1);
    if (salvage_replica_is_set_aside(replica) ||
        (replica->row.epoch != 0 && !cn_gaps_meet(&replica->store->lost, CN_FAMILY_META,
                                                  cn_key_slice(&first), cn_key_slice(&end))))
        return;
    salvage_replica_verify(replica, cluster);
    if (origin_compare(replica->newest, replica->position) > 0)
        replica->position = replica->newest;
}

/* ---- which replicas a store has ---- */

void salvage_replica_init(struct salvage_replica *replica, const struct salvage_store *store,
                          uint32_t chain, uint32_t number)
{
    *replica = (struct salvage_replica){.store = store, .chain = chain, .number = number};
    (void)cn_state_row_get(&store->kv, number, &replica->row);
    (void)cn_lineage_read(&store->kv, number, &replica->lineage);
}

static struct salvage_replica *add(const struct salvage_store *store, uint32_t chain,
                                   uint32_t number, struct map *by_chain)
{
    struct salvage_replica *first = map_get(by_chain, chain);
    for (struct salvage_replica *known = first; known != NULL; known = known->next)
        if (known->store == store && known->number == number)
            return NULL;
    struct salvage_replica *replica = mem_alloc(sizeof *replica);
    salvage_replica_init(replica, store, chain, number);
    replica->next = first;
    (void)map_put(by_chain, chain, replica);
    return replica;
}

/* The records of a chain may outlive its state record. */
static void add_chains_of(const struct salvage_store *store, unsigned family, struct map *by_chain)
{
    const struct kv *kv = &store->kv;
    struct cn_key end = cn_key_chain(BOUND_CHAINS);
    for (uint32_t chain = 0; chain < BOUND_CHAINS; chain++) {
        struct cn_key first = cn_key_chain(chain);
        struct kv_scan rows = kv_scan_heads(kv, family, cn_key_slice(&first), cn_key_slice(&end));
        bool is_found = kv_scan_next(&rows) && rows.key.length >= CHAIN_BYTES;
        if (is_found)
            chain = bytes_get_u32(rows.key.data);
        if (kv_scan_end(&rows) == ERR_OK && !is_found)
            return;
        if (is_found)
            (void)add(store, chain, chain, by_chain);
    }
}

void salvage_replicas_find(const struct salvage_store *store, struct map *by_chain)
{
    bool is_found = false;
    for (uint32_t chain = 0; cn_disk_chain_next(&store->kv, chain, &chain, &is_found) == ERR_OK &&
                             is_found && chain < BOUND_CHAINS;
         chain++)
        (void)add(store, chain, chain, by_chain);
    add_chains_of(store, CN_FAMILY_OBJECTS, by_chain);
    add_chains_of(store, CN_FAMILY_CHUNKS, by_chain);
    add_chains_of(store, CN_FAMILY_PENDING, by_chain);
    struct wire_copy copy;
    for (uint32_t number = CN_SET_ASIDE_FIRST;
         cn_set_aside_needed_next(&store->kv, number, &copy) == ERR_OK; number = copy.number + 1)
        (void)add(store, copy.chain, copy.number, by_chain);
    for (uint32_t number = CN_SET_ASIDE_FIRST;
         cn_set_aside_stored_next(&store->kv, number, &copy) == ERR_OK; number = copy.number + 1) {
        struct salvage_replica *replica = copy.state == WIRE_COPY_RECOVERED
                                              ? add(store, copy.chain, copy.number, by_chain)
                                              : NULL;
        if (replica != NULL)
            replica->is_recovered = true;
    }
}

void salvage_replicas_free(struct map *by_chain)
{
    size_t cursor = 0;
    struct salvage_replica *replica;
    while ((replica = map_next(by_chain, &cursor, NULL)) != NULL) {
        while (replica != NULL) {
            struct salvage_replica *next = replica->next;
            cn_gaps_release(&replica->unreadable);
            cn_gaps_release(&replica->lacking);
            mem_free(replica);
            replica = next;
        }
    }
    map_release(by_chain);
}
