#include "chainnode/core/rescue/recv_rescue.h"

#include "base/bytes.h"
#include "base/features.h"
#include "base/text.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/read/stub_answer.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/last_copy.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/orders.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/shares.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/rescue/readers.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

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
    const struct cn_chain *other = chain;
    while (splits < chain->row.splits &&
           (other = cn_descendant_next(core, chain->id, splits, other)) != NULL) {
        struct wire_copy share = {.flags = WIRE_COPY_UNCOUNTED};
        if (CN_LINEAGE(other)->is_known && CN_LINEAGE(other)->splits == other->row.splits &&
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

/* False: the node serves the chain from an intact replica, or has nothing of it. */
static bool describe_stale(const struct cn_core *core, const struct cn_chain *chain,
                           struct wire_copy *ret_copy)
{
    if (chain == NULL || (cn_is_serving(chain) && !cn_lacks_records(chain)) || chain->is_half)
        return false;
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct wire_copy copy = {.number = chain->id, .chain = chain->id, .position = chain->applied};
    if ((job->kind == CN_JOB_SPLIT && job->to == chain->id) || cn_split_source(core, chain) != NULL)
        copy.state = WIRE_COPY_SPLITTING;
    else if (!chain->is_on_disk)
        return false;
    else if (cn_may_have_lost(core, chain, chain) && cn_is_unchecked(core, chain))
        copy.state = WIRE_COPY_WAITING;
    if (copy.state == WIRE_COPY_WAITING)
        copy.restart = cn_missed_restart(core, chain, chain);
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
        if ((aside = map_get(&CN_RESCUE(core)->set_aside, number)) != NULL)
            copies[count++] = aside->copy;
    }
    struct wire_rescued *reply = &answer(core, event)->u.rescued;
    reply->copies = copies;
    reply->copies_count = count;
    reply->truncated = count == BOUND_LIST_ITEMS;
}

/* ---- reading a set-aside copy ---- */

/* Its records are not damaged but elsewhere, so an operator can bring them back. */
static void refuse_missing(struct cn_core *core, const struct cn_event *event,
                           const struct cn_set_aside *aside)
{
    enum { TEXT_BYTES = 256 };
    refuse(
        core, event, ERR_NO_KEY,
        text_format(cn_arena_alloc(core, TEXT_BYTES), TEXT_BYTES,
                    "the folder preserved/%u is missing from the node's directory; put it back "
                    "and restart the node, or give the copy up: catena admin discard %u %u --yes "
                    "--force",
                    aside->folder, aside->copy.chain, core->options.node));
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
    cn_readers_ask(core, event, aside);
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
static void read_chunk(struct cn_core *core, const struct cn_event *event,
                       const struct cn_set_aside *aside)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    const struct wire_chunk_id id = {ask->upload, ask->index};
    struct buf *record = cn_set_aside_read_chunk(core, aside, id);
    size_t header_bytes = record == NULL ? 0 : wire_chunk_verify(buf_slice(record));
    struct wire_stub stub;
    if (header_bytes != 0) {
        struct wire_message *message = answer(core, event);
        message->u.rescued.checksum = bytes_get_u64(record->data);
        message->payload = buf_view(record, header_bytes, record->length - header_bytes);
    } else if (record != NULL && wire_stub_parse(buf_slice(record), &stub)) {
        answer_stub(core, event, &stub);
    } else {
        refuse(core, event, ERR_CORRUPT, "a chunk of the object is missing or corrupt");
    }
    buf_unref(record);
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

/* It may have locked versions that nobody has counted. */
static void refuse_unreadable(struct cn_core *core, const struct cn_event *event,
                              const struct cn_set_aside *aside)
{
    struct text text;
    text_init(&text);
    text_append(&text, "some records of the copy cannot be read, and they may be locked versions; "
                       "run catena admin recover, stop the node, ");
    if (aside->folder != 0)
        text_append(&text,
                    "move its folder preserved/%u elsewhere as in \"A copy is corrupt\" in the "
                    "troubleshooting guide, start it and discard again",
                    aside->folder);
    else
        text_append(&text, "start it empty, and keep its old directory");
    refuse(core, event, ERR_PROTECTED, cn_arena_text(core, text_cstr(&text)));
    text_release(&text);
}

/* The answer does not wait for the disk: after a crash the copy is only undecided again. */
static void set_state(struct cn_core *core, uint64_t conn, uint64_t request,
                      struct cn_set_aside *aside, enum wire_copy_state state)
{
    if (state == WIRE_COPY_DISCARDING)
        cn_readers_end(core, aside);
    aside->copy.state = (uint8_t)state;
    cn_set_aside_changed(core, aside);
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
            beat->given_up_count < WIRE_ORDERS_MAX)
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
    else if ((aside->copy.flags & WIRE_COPY_UNCOUNTED) != 0 && !is_unreadable)
        refuse(core, event, ERR_BUSY, "the copy is still being counted; try again later");
    else if (ask->if_recovered && aside->copy.state != WIRE_COPY_RECOVERED)
        refuse(core, event, ERR_PROTECTED,
               "a chain was restarted or lost records since the copy was recovered; run catena "
               "admin recover again");
    else if (is_unreadable && has_object_lock(core) &&
             (aside->folder == 0 || cn_folder_of(core, aside) != NULL))
        refuse_unreadable(core, event, aside);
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
    else if (aside->copy.state <= WIRE_COPY_MOVING &&
             (aside->copy.flags & WIRE_COPY_UNREADABLE) == 0)
        refuse(core, event, ERR_BUSY, "the copy is still being set aside; try again later");
    else if (ask->step == WIRE_RESCUE_NEXT && aside->folder != 0 &&
             cn_folder_of(core, aside) == NULL)
        refuse_missing(core, event, aside);
    else if (ask->step == WIRE_RESCUE_NEXT)
        read_next(core, event, aside);
    else if (ask->step == WIRE_RESCUE_CHUNK)
        read_chunk(core, event, aside);
    else
        take_order(core, event, aside);
}
