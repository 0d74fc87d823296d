#include "chainnode/core/rescue/readers.h"

#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/salvage/offers.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"
#include "wire/version_id.h"

/* A count reads at most 200,000 records a second. An operator's walk does not pause. */
enum { RECORDS_AT_ONCE = 1024, PAUSE_US = 5000, COUNTING = 0 };

struct reader {
    uint64_t conn; /* or COUNTING */
    struct cn_set_aside *aside;
    struct cn_verifier *verifier; /* of a count: it comes first */
    struct cn_offers *offers;
    struct wire_copy counted;
    uint64_t request; /* that waits for its answer; valid if `is_asked` */
    bool is_asked;
    struct cn_key from; /* the request wants the first object after this key of a moved copy */
    struct cn_key last; /* the same key for the last offer that was taken */
};

/* NULL: its folder is missing, or is not open. */
static const struct kv *kv_of(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct cn_folder *folder = cn_folder_of(core, aside);
    if (aside->folder == 0)
        return &core->kv;
    return folder == NULL || folder->store == NULL ? NULL : &folder->store->kv;
}

static bool is_opening(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct cn_folder *folder = cn_folder_of(core, aside);
    return folder != NULL && folder->state != CN_FOLDER_IS_OPEN;
}

static bool may_be_coded(const void *core, uint64_t bucket)
{
    return cn_coding_policy(core, bucket).version != 0;
}

static struct cn_offers *open_offers(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct cn_offer_terms terms = {
        .chain = aside->copy.chain,
        .splits = aside->splits,
        .chains_founded = cn_chains_founded(core),
        .kept = aside->copy.restart.position,
        .is_incomplete = (aside->copy.flags & WIRE_COPY_INCOMPLETE) != 0,
        .may_be_coded = CN_RESCUE(core)->policies != 0 ? may_be_coded : NULL,
        .context = core};
    return cn_offers_new(cn_folder_of(core, aside)->store, aside->source, &terms);
}

static struct reader *add_reader(struct cn_core *core, uint64_t conn, struct cn_set_aside *aside)
{
    struct reader *reader = mem_calloc(1, sizeof *reader);
    reader->conn = conn;
    reader->aside = aside;
    (void)map_put(&CN_RESCUE(core)->readers, conn, reader);
    return reader;
}

void cn_readers_forget_conn(struct cn_core *core, uint64_t conn)
{
    struct reader *reader = map_remove(&CN_RESCUE(core)->readers, conn);
    if (reader == NULL)
        return;
    cn_verifier_free(reader->verifier);
    cn_offers_free(reader->offers);
    mem_free(reader);
}

void cn_readers_end(struct cn_core *core, const struct cn_set_aside *aside)
{
    size_t cursor = 0;
    const struct reader *reader;
    while ((reader = map_next(&CN_RESCUE(core)->readers, &cursor, NULL)) != NULL) {
        if (aside != NULL && reader->aside != aside)
            continue;
        if (reader->is_asked)
            cn_refuse(core, reader->conn, reader->request, ERR_BUSY, NULL,
                      "the copy has changed during the command; run it again");
        cn_readers_forget_conn(core, reader->conn);
        cursor = 0;
    }
}

/* Such a copy cannot be marked as recovered, and does not stand for the other copies. */
static void mark_unreadable(struct cn_core *core, struct cn_set_aside *aside)
{
    aside->copy.flags |= WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE;
    cn_set_aside_changed(core, aside);
}

/* ---- counting ---- */

/* What a copy offers depends on the coding policies (R102), so the map has to have those from
 * before the restart. */
static bool is_to_be_counted(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct wire_copy *copy = &aside->copy;
    const struct cn_chain *chain = cn_chain_get(core, copy->chain);
    if (copy->state == WIRE_COPY_WAITING || copy->state == WIRE_COPY_DISCARDING ||
        kv_of(core, aside) == NULL || chain == NULL || copy->chain >= core->chain_count ||
        core->map_version < chain->row.version)
        return false;
    if (cn_set_aside_is_moved(aside))
        return copy->state == WIRE_COPY_MOVING;
    return (copy->flags & WIRE_COPY_UNCOUNTED) != 0 || aside->policies != CN_RESCUE(core)->policies;
}

static struct cn_set_aside *next_to_count(const struct cn_core *core)
{
    const struct reader *reader = map_get(&CN_RESCUE(core)->readers, COUNTING);
    if (reader != NULL)
        return reader->aside;
    size_t cursor = 0;
    struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (is_to_be_counted(core, aside))
            break;
    return aside;
}

static void end_count(struct cn_core *core, struct cn_set_aside *aside,
                      const struct cn_offers *offers)
{
    const struct cn_chain *chain = cn_chain_get(core, aside->copy.chain);
    aside->copy.flags &= (uint8_t)~WIRE_COPY_UNCOUNTED;
    cn_set_aside_changed(core, aside);
    if (offers != NULL && cn_offers_are_damaged(offers)) {
        mark_unreadable(core, aside);
        cn_alarm(core, chain, "DAMAGED",
                 "some records of a set-aside copy cannot be read: see catena admin set-aside");
    } else if (offers != NULL && aside->copy.objects == 0 &&
               (aside->copy.flags & WIRE_COPY_UNREADABLE) == 0 && !cn_offers_have_uploads(offers)) {
        aside->copy.state = WIRE_COPY_WAITING;
    } else if (aside->copy.state == WIRE_COPY_MOVING) {
        aside->copy.state = WIRE_COPY_SET_ASIDE;
        cn_alarm(core, chain, "SET_ASIDE",
                 "this node has set aside objects that a restart of the chain may have dropped: "
                 "catena admin recover brings them back");
    }
}

/* A complete copy stands for those with lower positions, so its checksum has to confirm it. */
static void verify(struct reader *reader)
{
    bool is_done = false;
    enum err err = cn_verifier_step(reader->verifier, RECORDS_AT_ONCE, &is_done);
    if (err == ERR_OK && !is_done)
        return;
    if (err != ERR_OK || !cn_verified_has_records(cn_verifier_result(reader->verifier)))
        reader->aside->copy.flags |= WIRE_COPY_INCOMPLETE;
    cn_verifier_free(reader->verifier);
    reader->verifier = NULL;
}

static void count(struct cn_core *core, struct reader *reader)
{
    struct cn_set_aside *aside = reader->aside;
    struct wire_copy *copy = &reader->counted;
    if (reader->verifier != NULL)
        verify(reader);
    if (reader->verifier != NULL)
        return;
    if (reader->offers == NULL)
        reader->offers = open_offers(core, reader->aside);
    unsigned budget = RECORDS_AT_ONCE;
    for (const struct cn_offer *offer; (offer = cn_offers_next(reader->offers, &budget)) != NULL;) {
        copy->objects++;
        copy->bytes += offer->row.size;
        copy->locked += offer->row.protection != 0 ? 1 : 0;
    }
    if (budget == 0)
        return;
    aside->copy.objects = copy->objects;
    aside->copy.bytes = copy->bytes;
    aside->copy.locked = copy->locked;
    end_count(core, aside, reader->offers);
    cn_readers_forget_conn(core, COUNTING);
    if (aside->copy.state == WIRE_COPY_WAITING)
        cn_readers_end(core, aside);
}

static void begin_count(struct cn_core *core, struct cn_set_aside *aside)
{
    if (cn_set_aside_is_moved(aside)) {
        aside->copy.flags |= WIRE_COPY_INCOMPLETE;
        end_count(core, aside, NULL);
        return;
    }
    struct reader *reader = add_reader(core, COUNTING, aside);
    aside->copy.flags |= WIRE_COPY_UNCOUNTED;
    aside->policies = CN_RESCUE(core)->policies;
    if ((aside->copy.flags & WIRE_COPY_INCOMPLETE) == 0)
        reader->verifier = cn_verifier_new(kv_of(core, aside), &core->options.cluster,
                                           aside->source, CN_DEPTH_RECORDS);
}

/* ---- an operator's walk ---- */

static struct wire_message *answer(struct cn_core *core, struct reader *reader)
{
    struct wire_message *message = cn_reply(core, reader->conn, WIRE_RESCUED);
    message->u.rescued.request = reader->request;
    reader->is_asked = false;
    return message;
}

static void answer_object(struct cn_core *core, struct reader *reader, uint64_t bucket_id,
                          struct slice name, struct origin made, const struct cn_object_row *row,
                          struct slice payload)
{
    bool is_null = row->kind == 0 || (row->kind & CN_VERSION_NULL) != 0;
    bool is_marker = (row->kind & CN_VERSION_MARKER) != 0;
    struct wire_message *message = answer(core, reader);
    message->payload = buf_copy(payload);
    message->u.rescued.object = (struct wire_lost_object){
        .bucket = bucket_id,
        .bucket_name = cn_core_bucket_name(core, bucket_id),
        .key = cn_arena_keep(core, name),
        .made = made,
        .version_kind = (uint8_t)(WIRE_VERSION_THERE | (is_null ? WIRE_VERSION_NULL : 0) |
                                  (is_marker ? WIRE_VERSION_MARKER : 0)),
        .size = row->size,
        .checksum = row->checksum,
        .meta = cn_arena_keep(core, row->meta),
        .upload = row->upload,
        .chunk_count = row->chunk_count,
        .part_count = row->part_count,
        .multi = row->multi,
        .protection = row->protection,
        .retain_ms = row->retain_ms,
        .mtime_ms = row->mtime_ms,
        .version = row->version,
    };
}

static bool take_moved(struct cn_core *core, struct slice key, struct slice value, void *context)
{
    struct reader *reader = context;
    struct cn_multi_key name;
    struct cn_object_row row;
    if (!cn_multi_key_decode(key, &name) || !cn_object_row_decode(value, &row)) {
        mark_unreadable(core, reader->aside);
        return true;
    }
    answer_object(core, reader, name.bucket, name.name, (struct origin){name.id.high, name.id.low},
                  &row, slice_of(value.data + row.value_offset, value.length - row.value_offset));
    return false;
}

static void read_moved(struct cn_core *core, struct reader *reader)
{
    struct cn_walk walk = {.kv = kv_of(core, reader->aside),
                           .family = CN_FAMILY_OBJECTS,
                           .cursor = &reader->from,
                           .take = take_moved,
                           .context = reader};
    enum err before = core->read_failure;
    if (cn_walk_readable(core, reader->aside->source, &walk) != ERR_OK && reader->is_asked) {
        cn_refuse(core, reader->conn, reader->request, ERR_CORRUPT, NULL,
                  "a record of the set-aside copy cannot be read");
        reader->is_asked = false;
    }
    core->read_failure = before; /* the operator is told, and may rescue the rest */
    if (walk.has_skipped)
        mark_unreadable(core, reader->aside);
}

/* False: the answer needs another step. */
static bool read_preserved(struct cn_core *core, struct reader *reader)
{
    if (reader->offers == NULL)
        reader->offers = open_offers(core, reader->aside);
    unsigned budget = RECORDS_AT_ONCE;
    for (struct cn_offer *offer; (offer = cn_offers_next(reader->offers, &budget)) != NULL;) {
        struct slice name = buf_slice(offer->name);
        reader->last = cn_key_multi(reader->aside->source, offer->bucket, name,
                                    (struct id128){offer->made.epoch, offer->made.lsn});
        if (slice_compare(cn_key_slice(&reader->last), cn_key_slice(&reader->from)) < 0)
            continue;
        struct slice payload = cn_offer_load(reader->offers, offer);
        answer_object(core, reader, offer->bucket, name, offer->made, &offer->row, payload);
        return true;
    }
    if (budget > 0 && cn_offers_are_damaged(reader->offers))
        mark_unreadable(core, reader->aside);
    return budget > 0;
}

static void read_next(struct cn_core *core, struct reader *reader)
{
    if (kv_of(core, reader->aside) != NULL && cn_set_aside_is_moved(reader->aside))
        read_moved(core, reader);
    else if (kv_of(core, reader->aside) != NULL && !read_preserved(core, reader))
        return;
    if (reader->is_asked)
        (void)answer(core, reader); /* the end */
}

void cn_readers_ask(struct cn_core *core, const struct cn_event *event,
                    const struct cn_set_aside *aside)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    struct cn_key from = cn_key_part(aside->source, ask->bucket, ask->key,
                                     (struct id128){ask->made.epoch, ask->made.lsn}, 0);
    struct reader *reader = map_get(&CN_RESCUE(core)->readers, event->conn);
    if (reader == NULL || reader->aside != aside ||
        slice_compare(cn_key_slice(&from), cn_key_slice(&reader->last)) < 0) {
        cn_readers_forget_conn(core, event->conn);
        reader =
            add_reader(core, event->conn, map_get(&CN_RESCUE(core)->set_aside, aside->copy.number));
    }
    reader->request = ask->request;
    reader->is_asked = true;
    reader->from = from;
    if (!is_opening(core, aside))
        read_next(core, reader);
}

void cn_readers_step(struct cn_core *core)
{
    struct cn_rescue *rescue = CN_RESCUE(core);
    size_t cursor = 0;
    struct reader *reader;
    while ((reader = map_next(&rescue->readers, &cursor, NULL)) != NULL)
        if (reader->is_asked && !is_opening(core, reader->aside))
            read_next(core, reader);
    if (rescue->read_due_us > core->now_us)
        return;
    struct cn_set_aside *aside = next_to_count(core);
    if (aside == NULL)
        return;
    rescue->read_due_us = core->now_us + PAUSE_US;
    if (map_get(&rescue->readers, COUNTING) == NULL)
        begin_count(core, aside);
    if ((reader = map_get(&rescue->readers, COUNTING)) != NULL)
        count(core, reader);
}

uint64_t cn_readers_due_us(const struct cn_core *core)
{
    size_t cursor = 0;
    const struct reader *reader;
    while ((reader = map_next(&CN_RESCUE(core)->readers, &cursor, NULL)) != NULL)
        if (reader->is_asked && !is_opening(core, reader->aside))
            return core->now_us;
    return next_to_count(core) != NULL ? CN_RESCUE(core)->read_due_us : UINT64_MAX;
}

/* ---- chunks ---- */

/* An interrupted move has left some chunks in the replica. */
struct buf *cn_set_aside_read_chunk(struct cn_core *core, const struct cn_set_aside *aside,
                                    struct wire_chunk_id id)
{
    const struct kv *kv = kv_of(core, aside);
    struct cn_chunk_name name = {aside->source, id.upload, id.index};
    struct buf *record = NULL;
    if (kv == NULL)
        return NULL;
    enum err before = core->read_failure;
    if (cn_chunk_read(kv, name, &record) != ERR_OK && aside->folder != 0) {
        name.chain = cn_set_aside_is_moved(aside) ? aside->copy.chain : aside->source;
        (void)cn_chunk_read(kv, name, &record);
    }
    core->read_failure = before; /* the rest may still be rescued */
    if (aside->folder == 0 || (record != NULL && !cn_chunk_is_stub(buf_slice(record))))
        return record;
    struct salvage_replica replica;
    salvage_replica_init(&replica, cn_folder_of(core, aside)->store, name.chain, name.chain);
    (void)salvage_replica_decoded(&replica, &id, &record);
    return record;
}

/* Only a copy whose keys included those of the chain counts: in any other chain a client could have
 * stored other bytes under the same name. A stub may be outdated (R101). */
struct buf *cn_set_aside_chunk(struct cn_core *core, struct cn_chunk_name name, bool *has_chain)
{
    uint32_t founded = cn_chains_founded(core);
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while (founded != 0 && (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        if (pl_split_ancestor(founded, name.chain, aside->splits) != aside->copy.chain)
            continue;
        *has_chain = true;
        struct buf *record =
            cn_set_aside_read_chunk(core, aside, (struct wire_chunk_id){name.upload, name.index});
        if (record != NULL && !cn_chunk_is_stub(buf_slice(record)))
            return record;
        buf_unref(record);
    }
    return NULL;
}
