#include "chainnode/core/rescue/recv_rescue.h"

#include "base/bytes.h"
#include "base/features.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/read/stub_answer.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/orders.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/rescue/leftovers.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"
#include "wire/version_id.h"

enum { COUNT_KEY_BYTES = 14, DISCARD_WAIT_US = 10000000 };

static struct wire_message *answer(struct cn_core *core, const struct cn_event *event)
{
    struct wire_message *message = cn_reply(core, event->conn, WIRE_RESCUED);
    message->u.rescued.request = event->message->u.rescue.request;
    return message;
}

static void refuse(struct cn_core *core, const struct cn_event *event, enum err err,
                   const char *text)
{
    cn_refuse(core, event->conn, event->message->u.rescue.request, err, NULL, text);
}

/* ---- the list of copies ---- */

/* From the stored counts (R46): current objects, and the bytes of all versions. */
static void count_objects(const struct cn_core *core, const struct cn_chain *chain,
                          struct wire_copy *copy)
{
    struct cn_key from = cn_key_count(chain->id, 0);
    struct cn_key to = cn_key_count(chain->id + 1, 0);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&rows)) {
        struct cn_count_row count;
        if (rows.key.length != COUNT_KEY_BYTES || !cn_count_row_decode(rows.value, &count))
            continue;
        uint64_t bucket = bytes_get_u64(rows.key.data + COUNT_KEY_BYTES - 8);
        if (count.counts != CN_COUNTS(chain)->id || cn_space_of(bucket) != CN_SPACE_OBJECTS)
            continue;
        copy->objects += (bucket & CN_SHADOW_BIT) == 0 ? count.rows : 0;
        copy->bytes += count.bytes;
    }
    bool is_empty = !chain->content.is_relative && chain->content.sum.rows == 0;
    if (kv_scan_end(&rows) != ERR_OK || chain->is_syncing ||
        (CN_COUNTS(chain)->id == 0 && !is_empty))
        copy->flags |= WIRE_COPY_UNCOUNTED;
}

/* A copy from before a split still has the keys that were copied out of it. */
static void subtract_shares(const struct cn_core *core, const struct cn_chain *chain,
                            struct wire_copy *copy)
{
    uint32_t splits = cn_copy_splits(core, chain);
    uint64_t step = (uint64_t)cn_chains_founded(core) << splits;
    for (uint64_t id = chain->id + step;
         splits < chain->row.splits && step != 0 && id < core->chain_count; id += step) {
        const struct cn_chain *other = cn_chain_get(core, (uint32_t)id);
        struct wire_copy share = {.flags = WIRE_COPY_UNCOUNTED};
        if (other != NULL && CN_LINEAGE(other)->is_known &&
            CN_LINEAGE(other)->splits == other->row.splits &&
            origin_compare(other->applied, chain->applied) == 0) {
            share.flags = 0;
            count_objects(core, other, &share);
        }
        if (share.flags != 0 || share.objects > copy->objects || share.bytes > copy->bytes) {
            copy->flags |= WIRE_COPY_UNSPLIT;
            continue;
        }
        copy->objects -= share.objects;
        copy->bytes -= share.bytes;
    }
}

/* False: the node serves the chain from an intact replica, or has nothing of it that is not listed
 * as set aside. */
static bool describe_stale(const struct cn_core *core, const struct cn_chain *chain,
                           struct wire_copy *ret_copy)
{
    if (chain == NULL || (cn_is_serving(chain) && !cn_lacks_records(chain)) || chain->is_half ||
        cn_set_aside_moving(core, chain->id) != NULL)
        return false;
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct wire_copy copy = {.number = chain->id, .chain = chain->id, .position = chain->applied};
    const struct cn_chain *source = cn_split_source(core, chain);
    if ((job->kind == CN_JOB_SPLIT && job->to == chain->id) ||
        (source != NULL && !cn_is_share_stuck(core, chain, source)))
        copy.state = WIRE_COPY_SPLITTING;
    else if (!chain->is_on_disk)
        return false;
    else if (cn_is_ahead_of_restart(core, chain, &copy.restart))
        copy.state = WIRE_COPY_WAITING;
    if (chain->is_syncing || !chain->is_complete || chain->proof.is_rotten ||
        cn_lacks_records(chain))
        copy.flags |= WIRE_COPY_INCOMPLETE;
    else
        copy.written_ms = chain->content.written_ms;
    if (core->is_full && copy.state != WIRE_COPY_STALE)
        copy.flags |= WIRE_COPY_NO_SPACE;
    count_objects(core, chain, &copy);
    subtract_shares(core, chain, &copy);
    *ret_copy = copy;
    return true;
}

/* `recover` takes only unreadable objects from a complete copy that is older than its restart
 * (R102). A later restart, also of a child chain, may have lost any of the others. */
static bool may_be_ahead_by_now(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct wire_copy *copy = &aside->copy;
    uint64_t step = (uint64_t)cn_chains_founded(core) << aside->splits;
    if (origin_compare(copy->position, copy->restart.position) > 0)
        return false;
    for (uint64_t id = copy->chain; step != 0 && id < core->chain_count; id += step) {
        const struct cn_chain *chain = cn_chain_get(core, (uint32_t)id);
        if (chain != NULL && cn_restart_epoch(chain) > copy->restart.epoch)
            return true;
    }
    return false;
}

static void list_copies(struct cn_core *core, const struct cn_event *event)
{
    struct wire_copy *copies = cn_arena_alloc(core, BOUND_LIST_ITEMS * sizeof *copies);
    uint32_t count = 0;
    uint64_t number = event->message->u.rescue.number;
    for (; number < core->chain_count && count < BOUND_LIST_ITEMS; number++)
        if (describe_stale(core, cn_chain_get(core, (uint32_t)number), &copies[count]))
            count++;
    size_t cursor = 0;
    uint64_t last = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        last = aside->copy.number > last ? aside->copy.number : last;
    number = number < CN_SET_ASIDE_FIRST ? CN_SET_ASIDE_FIRST : number;
    for (; number <= last && count < BOUND_LIST_ITEMS; number++) {
        if ((aside = map_get(&CN_RESCUE(core)->set_aside, number)) == NULL)
            continue;
        copies[count] = aside->copy;
        if (may_be_ahead_by_now(core, aside))
            copies[count].flags |= WIRE_COPY_INCOMPLETE;
        if (cn_set_aside_is_unfinished(core, aside))
            copies[count].state = WIRE_COPY_MOVING;
        if (core->is_full && copies[count].state == WIRE_COPY_MOVING)
            copies[count].flags |= WIRE_COPY_NO_SPACE;
        count++;
    }
    struct wire_rescued *reply = &answer(core, event)->u.rescued;
    reply->copies = copies;
    reply->copies_count = count;
    reply->truncated = count == BOUND_LIST_ITEMS;
}

/* ---- reading a set-aside copy ---- */

static bool describe_object(struct cn_core *core, struct slice key, struct slice value,
                            struct wire_lost_object *ret_object, struct buf **ret_payload)
{
    struct cn_multi_key name;
    struct cn_object_row row;
    if (!cn_multi_key_decode(key, &name) || !cn_object_row_decode(value, &row))
        return false;
    const struct cn_bucket *bucket = cn_bucket(core, name.bucket);
    bool is_null = row.kind == 0 || (row.kind & CN_VERSION_NULL) != 0;
    *ret_object = (struct wire_lost_object){
        .bucket = name.bucket,
        .bucket_name =
            bucket == NULL ? slice_of(NULL, 0) : slice_of(bucket->name, bucket->name_length),
        .key = cn_arena_keep(core, name.name),
        .made = {name.id.high, name.id.low},
        .version_kind = (uint8_t)(WIRE_VERSION_THERE | (is_null ? WIRE_VERSION_NULL : 0) |
                                  ((row.kind & CN_VERSION_MARKER) != 0 ? WIRE_VERSION_MARKER : 0)),
        .size = row.size,
        .checksum = row.checksum,
        .meta = cn_arena_keep(core, row.meta),
        .upload = row.upload,
        .chunk_count = row.chunk_count,
        .part_count = row.part_count,
        .multi = row.multi,
        .protection = row.protection,
        .retain_ms = row.retain_ms,
    };
    *ret_payload =
        buf_copy(slice_of(value.data + row.value_offset, value.length - row.value_offset));
    return true;
}

struct found {
    struct wire_lost_object object;
    struct buf *payload;
    bool has_skipped; /* a record that cannot be decoded */
};

static bool take_first(struct cn_core *core, struct slice key, struct slice value, void *context)
{
    struct found *found = context;
    if (describe_object(core, key, value, &found->object, &found->payload))
        return false;
    found->has_skipped = true;
    return true;
}

/* Such a copy cannot be marked as recovered, and does not stand for the other copies. */
static void mark_unreadable(struct cn_core *core, struct cn_set_aside *aside)
{
    aside->copy.flags |= WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE;
    aside->has_all_records = false;
    aside->is_dirty = true;
    CN_RESCUE(core)->has_dirty = true;
    core->is_beat_wanted = true;
}

static void read_next(struct cn_core *core, const struct cn_event *event,
                      struct cn_set_aside *aside)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    if (ask->key.length > 0 && memchr(ask->key.data, 0xff, ask->key.length) != NULL) {
        refuse(core, event, ERR_INVALID, "the key is not UTF-8");
        return;
    }
    if (event->conn > aside->walk_conn)
        aside->walk_conn = event->conn;
    struct id128 made = {ask->made.epoch, ask->made.lsn};
    struct cn_key from = cn_key_part(ask->number, ask->bucket, ask->key, made, 0);
    struct found found = {0};
    struct cn_walk walk = {
        .family = CN_FAMILY_OBJECTS, .cursor = &from, .take = take_first, .context = &found};
    if (cn_walk_readable(core, ask->number, &walk) != ERR_OK) {
        core->read_failure = ERR_OK; /* the operator is told, and may rescue the rest */
        buf_unref(found.payload);
        refuse(core, event, ERR_CORRUPT, "a record of the set-aside copy cannot be read");
        return;
    }
    if (walk.has_skipped || found.has_skipped)
        mark_unreadable(core, aside);
    struct wire_message *message = answer(core, event);
    message->u.rescued.object = found.object;
    message->payload = found.payload;
}

static void answer_stub(struct cn_core *core, const struct cn_event *event,
                        const struct wire_stub *stub)
{
    const struct wire_coded_chunk *coded =
        cn_describe_stub(core, event, stub, event->message->u.rescue.knows_stubs, true);
    if (coded == NULL)
        return;
    struct wire_rescued *reply = &answer(core, event)->u.rescued;
    reply->checksum = stub->checksum;
    reply->coded = coded;
    reply->coded_count = 1;
}

/* The one bulk read of the core: only operators ask, and one chunk at a time. */
static void read_chunk(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    const struct cn_chunk_name name = {ask->number, ask->upload, ask->index};
    struct wire_stub stub;
    if (cn_chunk_form_of(&core->kv, name, &stub) == CN_CHUNK_STUB) {
        answer_stub(core, event, &stub);
        return;
    }
    struct buf *bytes;
    uint64_t checksum;
    if (cn_chunk_read_bytes(&core->kv, name, &bytes, &checksum) != ERR_OK) {
        core->read_failure = ERR_OK; /* the operator is told, and may rescue the rest */
        refuse(core, event, ERR_CORRUPT, "a chunk of the object is missing or corrupt");
        return;
    }
    struct wire_message *message = answer(core, event);
    message->u.rescued.checksum = checksum;
    message->payload = bytes;
}

/* ---- orders ---- */

static bool has_object_lock(const struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_bucket *bucket;
    while ((bucket = map_next(&core->buckets, &cursor, NULL)) != NULL)
        if (bucket->has_object_lock)
            return true;
    return false;
}

/* Of an unreadable copy. Its discard also gives up the keys that are still in a stale parent. */
static bool has_counted_all_locked(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct cn_chain *chain = cn_chain_get(core, aside->copy.chain);
    return aside->has_all_records && chain != NULL && cn_split_source(core, chain) == NULL;
}

/* The answer does not wait for the disk: after a crash the copy is only undecided again. */
static void set_state(struct cn_core *core, uint64_t conn, uint64_t request,
                      struct cn_set_aside *aside, enum wire_copy_state state)
{
    if (state == WIRE_COPY_DISCARDING)
        cn_leftovers_note_discard(core, aside);
    aside->copy.state = (uint8_t)state;
    aside->is_dirty = true;
    CN_RESCUE(core)->has_dirty = true;
    CN_RESCUE(core)->is_look_due = true;
    core->is_beat_wanted = true;
    cn_reply(core, conn, WIRE_RESCUED)->u.rescued.request = request;
}

static struct wire_retired name_of(const struct cn_set_aside *aside)
{
    return (struct wire_retired){WIRE_RETIRED_SET_ASIDE, aside->copy.chain, aside->copy.number,
                                 aside->copy.restart.epoch};
}

static void end_discard(struct cn_core *core, struct cn_set_aside *aside, const char *text)
{
    cn_refuse(core, aside->discard.conn, aside->discard.request, ERR_BUSY, NULL, text);
    aside->discard.until_us = 0;
}

static void await_order(struct cn_core *core, const struct cn_event *event,
                        struct cn_set_aside *aside)
{
    if (aside->discard.until_us != 0)
        end_discard(core, aside, "another request is discarding the copy");
    aside->discard.conn = event->conn;
    aside->discard.request = event->message->u.rescue.request;
    aside->discard.until_us = core->now_us + DISCARD_WAIT_US;
    core->is_beat_wanted = true;
}

void cn_discards_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct map *copies = &CN_RESCUE(core)->set_aside;
    if (copies->count == 0)
        return;
    struct wire_retired *names = cn_arena_alloc(core, copies->count * sizeof *names);
    size_t cursor = 0;
    for (struct cn_set_aside *aside; (aside = map_next(copies, &cursor, NULL)) != NULL;) {
        if (aside->discard.until_us != 0 && core->now_us >= aside->discard.until_us)
            end_discard(core, aside,
                        "the masters have not confirmed the order, so the copy stays; see catena "
                        "status, and try again");
        if ((aside->discard.until_us != 0 || aside->copy.state == WIRE_COPY_DISCARDING) &&
            !cn_set_aside_is_unfinished(core, aside) && beat->given_up_count < WIRE_ORDERS_MAX)
            names[beat->given_up_count++] = name_of(aside);
    }
    beat->given_up = names;
}

void cn_discards_ordered(struct cn_core *core)
{
    size_t cursor = 0;
    struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        const struct wire_retired name = name_of(aside);
        if (aside->discard.until_us == 0 || !cn_is_ordered(core, &name))
            continue;
        aside->discard.until_us = 0;
        set_state(core, aside->discard.conn, aside->discard.request, aside, WIRE_COPY_DISCARDING);
    }
}

/* After a start, the node knows the chain's former row only from its disk. A chain that is new to
 * the node may have inherited its restarts, which then count with the row of its ancestor. */
static bool has_new_restart(const struct cn_core *core, const struct cn_chain *chain,
                            const struct cn_row *row)
{
    if (row->restarts_count == 0)
        return false;
    const struct wire_restart *newest = &row->restarts[row->restarts_count - 1];
    uint64_t known = cn_restart_epoch(chain);
    if (chain->row.epoch != 0 || cn_stored_map_restart(core, chain->id, &known))
        return newest->epoch != known;
    uint32_t founded = cn_chains_founded(core);
    for (uint32_t splits = row->splits; founded != 0 && splits-- > 0;) {
        const struct cn_chain *ancestor =
            cn_chain_get(core, pl_split_ancestor(founded, chain->id, splits));
        if (ancestor != NULL && cn_row_has_restart(&ancestor->row, newest))
            return false;
    }
    return true;
}

/* Some chain has lost data, and with it perhaps what an operator has recovered or found there. */
static void unmark(struct cn_core *core, struct cn_set_aside *aside)
{
    bool is_recovered = aside->copy.state == WIRE_COPY_RECOVERED;
    aside->outdated_conn = aside->walk_conn;
    if (aside->discard.until_us != 0 && (is_recovered || aside->copy.locked > 0))
        end_discard(core, aside,
                    "a chain was restarted or lost records, so the copy must be recovered again");
    if (!is_recovered)
        return;
    aside->copy.state = WIRE_COPY_SET_ASIDE;
    cn_set_aside_put(aside, cn_stored_map_batch(core));
    core->is_map_wanted = true;
    core->is_beat_wanted = true;
}

/* The state is stored in one batch with the row, so no crash leaves the row without it. */
void cn_recovered_check_row(struct cn_core *core, const struct cn_chain *chain,
                            const struct cn_row *row)
{
    struct map *copies = &CN_RESCUE(core)->set_aside;
    if (copies->count == 0 || !has_new_restart(core, chain, row))
        return;
    size_t cursor = 0;
    for (struct cn_set_aside *aside; (aside = map_next(copies, &cursor, NULL)) != NULL;)
        unmark(core, aside);
}

/* A record that the masters have forgotten may have been that of a loss. */
static bool has_new_loss(const struct cn_core *core)
{
    const struct cn_deletions *all = CN_DELETIONS(core);
    const struct wire_deletion *record;
    for (size_t at = 0; (record = map_next(&all->by_id[WIRE_DELETED_RECORDS], &at, NULL)) != NULL;)
        if (record->version > core->stored_map)
            return true;
    return all->floor > core->stored_map;
}

void cn_recovered_check_losses(struct cn_core *core)
{
    struct map *copies = &CN_RESCUE(core)->set_aside;
    if (copies->count == 0 || !has_new_loss(core))
        return;
    size_t cursor = 0;
    for (struct cn_set_aside *aside; (aside = map_next(copies, &cursor, NULL)) != NULL;)
        unmark(core, aside);
}

/* Each walk has a connection of its own, and later connections have higher numbers. */
static void take_order(struct cn_core *core, const struct cn_event *event,
                       struct cn_set_aside *aside)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    bool is_unreadable = (aside->copy.flags & WIRE_COPY_UNREADABLE) != 0;
    if (ask->step == WIRE_RESCUE_RECOVERED && is_unreadable)
        refuse(core, event, ERR_CORRUPT, "some records of the copy cannot be read");
    else if (aside->outdated_conn != 0 && event->conn <= aside->outdated_conn)
        refuse(core, event, ERR_BUSY,
               "a chain was restarted or lost records during the command; run it again");
    else if (ask->step == WIRE_RESCUE_RECOVERED)
        set_state(core, event->conn, ask->request, aside, WIRE_COPY_RECOVERED);
    else if (ask->if_recovered && aside->copy.state != WIRE_COPY_RECOVERED)
        refuse(core, event, ERR_PROTECTED,
               "a chain was restarted or lost records since the copy was recovered; run catena "
               "admin recover again");
    else if (is_unreadable && has_object_lock(core) && !has_counted_all_locked(core, aside))
        refuse(core, event, ERR_PROTECTED,
               "some records of the copy cannot be read, and they may be locked versions; restart "
               "the node to try the reads again, or run catena admin recover, then start the node "
               "empty and keep its old directory");
    else if (ask->locked != aside->copy.locked)
        refuse(core, event, ERR_PROTECTED, "the copy has locked versions that were not recovered");
    else if (core->stored_level >= FEATURES_RETIRED)
        await_order(core, event, aside);
    else
        set_state(core, event->conn, ask->request, aside, WIRE_COPY_DISCARDING);
}

void cn_recv_rescue(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, ask->number);
    if (ask->step > WIRE_RESCUE_DISCARD)
        refuse(core, event, ERR_UNSUPPORTED, NULL);
    else if (core->map_version == 0)
        refuse(core, event, ERR_NOT_READY, "the node has not heard from the masters yet");
    else if (ask->step == WIRE_RESCUE_COPIES)
        list_copies(core, event);
    else if (aside == NULL || aside->copy.chain != ask->chain ||
             aside->copy.restart.epoch != ask->restart_epoch ||
             aside->copy.state == WIRE_COPY_DISCARDING)
        refuse(core, event, ERR_NOT_FOUND, "the node has no such set-aside copy");
    else if (aside->copy.state == WIRE_COPY_MOVING &&
             (aside->copy.flags & WIRE_COPY_UNREADABLE) == 0)
        refuse(core, event, ERR_BUSY, "the copy is still being set aside; try again later");
    else if (ask->step == WIRE_RESCUE_NEXT)
        read_next(core, event, aside);
    else if (ask->step == WIRE_RESCUE_CHUNK)
        read_chunk(core, event);
    else
        take_order(core, event, aside);
}
