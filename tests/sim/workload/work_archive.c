/* The archive: objects that are written once and never replaced, in worlds with events or coding.
 *
 * The other workloads overwrite their few keys all the time, which hides a loss soon. Here every
 * acknowledged object is read again in the end, and has to have its bytes (promise 7). If
 * `chain-restart-from` has lost it, it must still be on some disk, and `recover` must get it from a
 * preserved copy (promise 8). */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/rows_log.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/deletion/preserved.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/workload.h"

enum {
    OBJECTS_MAX = 200,
    PIECE_BYTES = 32,
    OUTSIDE_BYTES = 512, /* every other inline value is large enough for the value log */
    CHUNKS_MAX = 3,
    PAUSE_MAX_US = 200000,
    AGAIN_US = 200000,
    STRIPE_US = 5000000, /* a client tries for over two seconds before it calls a stripe lost */
    LAST_TRIES = 10,
};
#define UPLOAD_HIGH UINT64_C(0x61726368697665)

struct object {
    char key[16];
    uint32_t chunks; /* 0: its value is one inline piece */
    struct buf *bytes;
    uint64_t made_us;
    bool is_acknowledged;
    bool is_destroyed;
    bool is_erased; /* a fault or an operator has taken the last copy of a piece */
};

/* A writer, or a reader. */
struct job {
    struct object *object;
    uint32_t chain;
    uint32_t index;      /* of the chunk in progress */
    struct buf *payload; /* of the operation in progress */
    uint32_t tries_left; /* of the last reader, which goes through all objects; else 0 */
};

static struct {
    struct world *world;
    bool is_running;
    uint32_t under_way; /* jobs */
    struct object objects[OBJECTS_MAX];
    uint32_t count;
    struct job writer;
    struct job reader;
    struct job last_reader;
} archive;

static uint32_t pieces_of(const struct object *object)
{
    return object->chunks == 0 ? 1 : object->chunks;
}

static struct slice piece_of(const struct object *object, uint32_t index)
{
    if (object->chunks == 0)
        return buf_slice(object->bytes);
    return slice_of(object->bytes->data + (size_t)index * PIECE_BYTES, PIECE_BYTES);
}

static struct id128 upload_of(const struct object *object)
{
    return (struct id128){.high = UPLOAD_HIGH, .low = (uint64_t)(object - archive.objects) + 1};
}

static struct cl_submit about(const struct object *object, enum cl_op_kind kind)
{
    return (struct cl_submit){
        .kind = kind, .bucket = slice_of_text("archive"), .key = slice_of_text(object->key)};
}

static struct place place_of_object(const struct object *object)
{
    return place_of("archive", slice_of_text(object->key));
}

static void rest(struct job *job, sim_action *next)
{
    if (archive.is_running)
        world_plan(archive.world, events_draw(1, PAUSE_MAX_US), next, job, 0);
    else
        archive.under_way--;
}

/* ---- writing ---- */

static void write_next(struct world *world, void *subject, uint64_t number);
static void write_piece(struct job *job);

static void put_done(void *context, const struct cl_effect *done)
{
    struct job *job = context;
    job->object->is_acknowledged = done->result.err == ERR_OK;
    world_trace(archive.world, "archive: put %s of %u chunks: %s chain=%u version=%llu.%llu",
                job->object->key, job->object->chunks, err_name(done->result.err),
                done->result.chain, (unsigned long long)done->result.version.epoch,
                (unsigned long long)done->result.version.lsn);
    rest(job, write_next);
}

static void stage_done(void *context, const struct cl_effect *done)
{
    struct job *job = context;
    job->index++;
    if (done->result.err == ERR_OK)
        write_piece(job);
    else
        rest(job, write_next);
}

static void write_piece(struct job *job)
{
    const struct object *object = job->object;
    bool is_stage = job->index < object->chunks;
    struct cl_submit submit = about(object, is_stage ? CL_OP_STAGE : CL_OP_PUT);
    buf_unref(job->payload);
    job->payload = NULL;
    if (is_stage || object->chunks == 0)
        submit.payload = job->payload = buf_copy(piece_of(object, job->index));
    if (object->chunks > 0)
        submit.upload = upload_of(object);
    if (is_stage) {
        submit.index = job->index;
    } else {
        submit.size = object->bytes->length;
        submit.chunk_count = object->chunks;
        submit.chunk_bytes = object->chunks == 0 ? 0 : PIECE_BYTES;
    }
    submit.checksum = checksum_bytes(buf_slice(is_stage ? job->payload : object->bytes));
    events_submit(submit, is_stage ? stage_done : put_done, job);
}

static void write_next(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    struct job *job = subject;
    if (archive.count == OBJECTS_MAX) {
        archive.under_way--;
        return;
    }
    struct object *object = job->object = &archive.objects[archive.count++];
    text_format(object->key, sizeof object->key, "a-%u", archive.count);
    object->made_us = archive.world->now_us;
    object->chunks = (uint32_t)events_draw(0, CHUNKS_MAX);
    size_t drawn = (size_t)pieces_of(object) * PIECE_BYTES;
    object->bytes = buf_new(object->chunks == 0 && archive.count % 2 == 0 ? OUTSIDE_BYTES : drawn);
    memset(object->bytes->data, 0, object->bytes->length);
    for (size_t at = 0; at < drawn; at += 8)
        bytes_put_u64(object->bytes->data + at, events_draw(0, UINT64_MAX));
    job->index = 0;
    write_piece(job);
}

/* ---- promise 8 ---- */

static bool ends_with(struct slice value, struct slice end)
{
    return value.length >= end.length &&
           slice_equal(slice_of(value.data + value.length - end.length, end.length), end);
}

/* The node's store (0), and then its folders. NULL: there are no more. */
static struct kv_memory *store_at(struct sim_process *node, uint32_t index)
{
    struct kv_memory *disk = disk_store(sim_node_disk(node));
    uint32_t count = 0;
    const uint32_t *folders = kv_memory_folders(disk, &count);
    if (index == 0)
        return disk;
    return index <= count ? kv_memory_folder(disk, folders[index - 1]) : NULL;
}

static bool is_in_store(struct kv_memory *memory, struct slice piece)
{
    struct kv store = kv_memory_interface(memory);
    bool is_found = false;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && !is_found; family++) {
        struct kv_scan rows = kv_scan_begin(&store, family, slice_of(NULL, 0), slice_of(NULL, 0));
        while (!is_found && kv_scan_next(&rows))
            is_found = ends_with(rows.value, piece) || stripes_can_restore(rows.value, piece);
        bool is_hidden = kv_scan_end(&rows) != ERR_OK; /* corruption hides the rest */
        is_found = is_found || excused(EXCUSE_HIDDEN_OBJECT, is_hidden);
    }
    return is_found;
}

/* Bytes in a folder count only if `recover` gets their object, or damage may hide its record. */
static bool is_on_disk(struct sim_process *node, const struct object *object, struct slice piece)
{
    bool is_offered = preserved_offers_key(slice_of_text(object->key)) ||
                      excused(EXCUSE_HIDDEN_OBJECT, archive.world->options.corrupt_records);
    bool is_found = false;
    for (uint32_t i = 0; !is_found && (i == 0 || is_offered) && store_at(node, i) != NULL; i++)
        is_found = is_in_store(store_at(node, i), piece);
    return is_found;
}

static bool is_on_disks(const struct object *object)
{
    bool is_kept = true;
    for (uint32_t index = 0; index < pieces_of(object) && is_kept; index++) {
        is_kept = false;
        for (uint32_t id = 1; id <= archive.world->options.nodes && !is_kept; id++)
            is_kept = is_on_disk(process_find(archive.world, SIM_NODE, id), object,
                                 piece_of(object, index));
    }
    return is_kept;
}

static bool is_record_of(const struct object *object, unsigned family, const struct kv_scan *row)
{
    struct cn_object_row record;
    struct cn_pending_row entry;
    if (family == CN_FAMILY_OBJECTS)
        return !cn_object_row_decode(row->value, &record) ||
               id128_equal(record.upload, upload_of(object));
    return !cn_pending_row_decode(row->key, row->value, &entry) ||
           (entry.update.kind == WIRE_ENTRY_PUT &&
            slice_equal(entry.update.key, slice_of_text(object->key)));
}

/* Also true if corruption may hide the record or its log entry. */
static bool has_record(struct kv_memory *memory, const struct object *object)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_PENDING};
    struct kv store = kv_memory_interface(memory);
    bool is_found = false;
    for (size_t i = 0; i < ARRAY_COUNT(families) && !is_found; i++) {
        struct kv_scan rows =
            kv_scan_begin(&store, families[i], slice_of(NULL, 0), slice_of(NULL, 0));
        while (!is_found && kv_scan_next(&rows))
            is_found = is_record_of(object, families[i], &rows);
        is_found = kv_scan_end(&rows) != ERR_OK || is_found;
    }
    return is_found;
}

/* A replica that has missed the put may have all the chunks, but only as an open upload, which
 * expires. */
static bool is_only_staged(const struct object *object)
{
    bool is_staged = object->chunks > 0;
    for (uint32_t id = 1; id <= archive.world->options.nodes; id++) {
        struct sim_process *node = process_find(archive.world, SIM_NODE, id);
        for (uint32_t i = 0; is_staged && store_at(node, i) != NULL; i++)
            is_staged = !has_record(store_at(node, i), object);
    }
    return is_staged;
}

static void expect_set_aside(struct object *object)
{
    uint32_t cursor = 0;
    for (const struct restart *restart;
         (restart = restarts_next(place_of_object(object), &cursor)) != NULL;)
        object->is_erased |= !restart->is_remembered;
    if (!object->is_erased && !is_on_disks(object))
        world_fail(archive.world, "archive object %s is lost, and no node has set it aside",
                   object->key);
    object->is_erased = true; /* the operator may free it now */
}

void archive_note_disk_loss(void)
{
    for (uint32_t i = 0; i < archive.count; i++) {
        struct object *object = &archive.objects[i];
        if (object->is_acknowledged && restarted_since(place_of_object(object), object->made_us))
            object->is_erased |= excused(EXCUSE_WIPED_LAST_COPY, !is_on_disks(object)) ||
                                 excused(EXCUSE_WIPED_LAST_RECORD, is_only_staged(object));
    }
}

/* ---- reading ---- */

static void read_any(struct world *world, void *subject, uint64_t number);
static void read_last(struct world *world, void *subject, uint64_t number);

static void read_ends(struct job *job, enum err err)
{
    struct object *object = job->object;
    if (err == ERR_NO_KEY || (err == ERR_NO_BUCKET && job->tries_left == 1))
        judge_fail(archive.world, place_of_object(object), object->made_us,
                   "archive object %s was acknowledged and is gone", object->key);
    if (job != &archive.last_reader) {
        rest(job, read_any);
        return;
    }
    bool is_lost = err == ERR_NO_KEY || is_chunk_given_up(place_of_object(object), err);
    if (is_lost && !object->is_destroyed)
        expect_set_aside(object);
    bool is_named = archive.world->options.is_unbudgeted && job->tries_left == 1 &&
                    (corruption_is_reported(archive.world, job->chain) ||
                     coding_is_reported(archive.world, slice_of_text(object->key)));
    if (err == ERR_OK || is_lost || is_named) {
        job->object++;
        job->tries_left = LAST_TRIES;
    } else if (--job->tries_left == 0) {
        world_fail(archive.world, "archive object %s cannot be read: %s", object->key,
                   err_name(err));
    }
    world_plan(archive.world, job->tries_left == LAST_TRIES ? 1 : AGAIN_US, read_last, job, 0);
}

static void piece_read(void *context, const struct cl_effect *done);

static void read_chunk(struct job *job)
{
    events_submit((struct cl_submit){.kind = CL_OP_CHUNK,
                                     .chain = job->chain,
                                     .upload = upload_of(job->object),
                                     .index = job->index,
                                     .size = PIECE_BYTES,
                                     .deadline_us = stripes_coded() > 0 ? STRIPE_US : 0},
                  piece_read, job);
}

static void piece_read(void *context, const struct cl_effect *done)
{
    struct job *job = context;
    enum err err = done->result.err;
    if (err == ERR_OK &&
        !slice_equal(buf_slice(done->message.payload), piece_of(job->object, job->index)))
        world_fail(archive.world, "archive object %s is read with wrong bytes", job->object->key);
    if (err == ERR_OK && ++job->index < job->object->chunks)
        read_chunk(job);
    else
        read_ends(job, err);
}

static void record_read(void *context, const struct cl_effect *done)
{
    struct job *job = context;
    job->index = 0;
    job->chain = done->result.chain;
    if (done->result.err == ERR_OK && job->object->chunks > 0)
        read_chunk(job);
    else
        piece_read(job, done);
}

static void read_any(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    struct job *job = subject;
    job->object = &archive.objects[events_draw(0, archive.count == 0 ? 0 : archive.count - 1)];
    if (job->object->is_acknowledged)
        events_submit(about(job->object, CL_OP_GET), record_read, job);
    else
        rest(job, read_any);
}

static void destroyed_deleted(void *context, const struct cl_effect *done)
{
    read_ends(context, done->result.err == ERR_NO_KEY ? ERR_OK : done->result.err);
}

/* A destroyed object is deleted, which has to clear every trace of its corruption. */
static void read_last(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    struct job *job = subject;
    while (job->object < archive.objects + archive.count && !job->object->is_acknowledged)
        job->object++;
    if (job->object == archive.objects + archive.count)
        archive.under_way--;
    else if (job->object->is_destroyed)
        events_submit(about(job->object, CL_OP_DELETE), destroyed_deleted, job);
    else
        events_submit(about(job->object, CL_OP_GET), record_read, job);
}

/* ---- the whole ---- */

static void create_bucket(struct world *world, void *subject, uint64_t number);

static void bucket_created(void *context, const struct cl_effect *done)
{
    (void)context;
    if (done->result.err != ERR_OK && done->result.err != ERR_BUCKET_EXISTS) {
        rest(NULL, create_bucket);
        return;
    }
    archive.under_way++;
    rest(&archive.writer, write_next);
    rest(&archive.reader, read_any);
}

static void create_bucket(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)subject;
    (void)number;
    events_submit((struct cl_submit){.kind = CL_OP_BUCKET_CREATE,
                                     .bucket = slice_of_text("archive"),
                                     .wall_ms = 1},
                  bucket_created, NULL);
}

void archive_begin(struct world *world)
{
    if (world->options.events == 0 && world->options.coding_width == 0 &&
        !world->options.old_copies && !world->options.second_faults)
        return;
    archive.world = world;
    archive.is_running = true;
    archive.under_way = 1;
    create_bucket(world, NULL, 0);
}

void archive_end(void)
{
    archive.is_running = false;
}

bool archive_is_idle(void)
{
    return archive.under_way == 0;
}

void archive_read_all(void)
{
    if (archive.world == NULL)
        return;
    archive.under_way++;
    archive.last_reader = (struct job){.object = archive.objects, .tries_left = LAST_TRIES};
    read_last(archive.world, &archive.last_reader, 0);
}

void archive_release(void)
{
    for (uint32_t i = 0; i < archive.count; i++)
        buf_unref(archive.objects[i].bytes);
    buf_unref(archive.writer.payload);
    memset(&archive, 0, sizeof archive);
}

bool archive_has_key(struct slice key)
{
    return slice_starts_with(key, slice_of_text("a-"));
}

bool archive_owns(struct id128 upload)
{
    return upload.high == UPLOAD_HIGH && archive.objects[upload.low - 1].is_acknowledged;
}

void archive_note_destroyed(struct id128 upload)
{
    archive.objects[upload.low - 1].is_destroyed = true;
}
