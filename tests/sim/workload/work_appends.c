/* Appends (R58). Writers add records that stay in the tail, fill chunks or are staged, and now and
 * then replace, restamp or delete the object. Whoever reads it finds whole records, each once, at
 * the offset that its writer was told. In the order of versions each append begins where the object
 * ended. That no chunk is lost or left over is the census's to see (check_replicas.c). */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "tests/sim/workload/fetch.h"
#include "tests/sim/workload/workload.h"
#include "wire/manifest.h"

enum { WRITERS = 3, KEYS = 3, NUMBER_BYTES = 4, CHUNK_BYTES = 700, AGAIN_US = 200000 };

enum deed_kind { DEED_APPEND, DEED_PUT, DEED_DELETE, DEED_READ };

/* What somebody did to a key. The bytes of a record are its number, again and again. A read counts
 * as an append of nothing. */
struct deed {
    struct deed *older; /* of the same key */
    enum deed_kind kind;
    uint32_t key;
    uint32_t number;
    uint64_t size;
    uint64_t called_us;
    uint64_t returned_us;
    enum err outcome;
    struct origin version;
    bool has_offset;
    uint64_t offset;
    bool is_seen;              /* by a reader, */
    const struct deed *behind; /* after this record; NULL: as the first */
};

struct writer {
    struct fetcher fetcher;
    struct deed *deed;
    struct id128 upload;
    uint32_t chunk; /* next to be staged */
    /* Of a read. */
    bool is_last;
    struct origin at_least; /* acknowledged before it began */
    /* Of the read of a range that follows it (R126). */
    uint8_t *whole;
    struct wire_selection range;
    uint64_t found_offset;
};

static struct {
    struct writer *writers[WRITERS];
    struct deed *deeds[KEYS];
    const struct deed *newest[KEYS]; /* acknowledged */
    struct map by_number;
} all;

static void act(void *self);

static struct place place_of_deed(const struct deed *deed)
{
    return topic_place(topic_key(deed->key));
}

/* Whether a restart of the key's chain lies between the call of either and the return of both. */
static bool are_parted(const struct deed *a, const struct deed *b)
{
    return restarted_between(place_of_deed(a),
                             a->called_us < b->called_us ? a->called_us : b->called_us,
                             a->returned_us > b->returned_us ? a->returned_us : b->returned_us);
}

static bool is_binding(const struct deed *deed)
{
    return deed != NULL && !restarted_since(place_of_deed(deed), deed->called_us);
}

static void fail(const struct deed *deed, const char *what)
{
    static const char *const names[] = {"append", "put", "deletion", "read"};
    world_fail(topic_world(), "the %s of k%u, called at %llu, %s", names[deed->kind], deed->key,
               (unsigned long long)deed->called_us, what);
}

static struct deed *deed_new(enum deed_kind kind, uint32_t key)
{
    struct deed *deed = topic_alloc(sizeof *deed);
    *deed = (struct deed){.older = all.deeds[key],
                          .kind = kind,
                          .key = key,
                          .number = (uint32_t)all.by_number.count + 1,
                          .called_us = topic_world()->now_us,
                          .outcome = ERR_CANCELLED,
                          .has_offset = kind == DEED_PUT};
    all.deeds[key] = deed;
    (void)map_put(&all.by_number, deed->number, deed);
    return deed;
}

/* Of its beginning, and of each of its chunks: these hold whole numbers. */
static struct buf *bytes_of(const struct deed *deed, size_t length)
{
    _Static_assert(CHUNK_BYTES % NUMBER_BYTES == 0, "chunks begin alike");
    PRE(length >= NUMBER_BYTES);
    struct buf *bytes = buf_new(length);
    bytes_put_u32(bytes->data, deed->number);
    for (size_t done = NUMBER_BYTES; done < length; done *= 2)
        memcpy(bytes->data + done, bytes->data, length - done < done ? length - done : done);
    return bytes;
}

static void note_offset(struct deed *deed, uint64_t offset)
{
    if (deed->has_offset && !is_binding(deed))
        return;
    if (deed->has_offset && deed->offset != offset)
        fail(deed, "has two offsets");
    deed->has_offset = true;
    deed->offset = offset;
}

static void note_seen(struct deed *deed, uint64_t offset, const struct deed *behind)
{
    if (!is_binding(deed))
        return;
    note_offset(deed, offset);
    if (deed->is_seen && deed->behind != behind)
        fail(deed, "was seen behind two different records");
    deed->is_seen = true;
    deed->behind = behind;
}

/* ---- writing ---- */

static void go_on(void *self, const struct cl_effect *effect)
{
    (void)effect;
    actor_rest(self, act);
}

static void updated(void *self, const struct cl_effect *effect)
{
    const struct writer *writer = self;
    struct deed *deed = writer->deed;
    deed->returned_us = topic_world()->now_us;
    deed->outcome = effect->result.err;
    deed->version = effect->result.version;
    if (deed->outcome == ERR_OK && deed->kind == DEED_APPEND)
        note_offset(deed, effect->result.offset);
    const struct deed *newest = all.newest[deed->key];
    if (deed->outcome == ERR_OK &&
        (newest == NULL || origin_compare(deed->version, newest->version) > 0))
        all.newest[deed->key] = deed;
    actor_rest(self, act);
}

static void publish(struct writer *writer)
{
    const struct deed *deed = writer->deed;
    struct cl_submit submit = topic_put(topic_key(deed->key), bytes_of(deed, deed->size));
    submit.step = deed->kind == DEED_APPEND ? WIRE_PUT_APPEND : WIRE_PUT_VALUE;
    if (topic_once_in(10))
        submit.condition = topic_once_in(2) ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_EXISTS;
    if (writer->chunk > 0) {
        buf_unref(submit.payload);
        submit.payload = NULL;
        submit.upload = writer->upload;
        submit.chunk_count = writer->chunk;
        submit.chunk_bytes = deed->size < CHUNK_BYTES ? (uint32_t)deed->size : CHUNK_BYTES;
    }
    actor_submit(&writer->fetcher.actor, &submit, updated);
}

/* effect: of the chunk before, or NULL. */
static void stage(void *self, const struct cl_effect *effect)
{
    struct writer *writer = self;
    const struct deed *deed = writer->deed;
    uint64_t staged = (uint64_t)writer->chunk * CHUNK_BYTES;
    if (effect != NULL && effect->result.err != ERR_OK) {
        actor_rest(self, act);
    } else if (staged >= deed->size) {
        publish(writer);
    } else {
        uint64_t left = deed->size - staged;
        struct cl_submit submit = topic_put(
            topic_key(deed->key), bytes_of(deed, left < CHUNK_BYTES ? left : CHUNK_BYTES));
        submit.kind = CL_OP_STAGE;
        submit.upload = writer->upload;
        submit.index = writer->chunk++;
        actor_submit(self, &submit, stage);
    }
}

static void write_record(struct writer *writer, enum deed_kind kind, uint32_t key)
{
    struct deed *deed = writer->deed = deed_new(kind, key);
    writer->chunk = 0;
    deed->size = topic_draw(NUMBER_BYTES, CHUNK_BYTES);
    if (topic_once_in(8)) {
        deed->size += topic_draw(0, 2) * CHUNK_BYTES;
        writer->upload = topic_draw_id();
        stage(writer, NULL);
        return;
    }
    if (topic_once_in(12))
        deed->size = topic_draw(1, 2) * WIRE_GROWN_CHUNK_BYTES;
    else if (topic_once_in(3))
        deed->size += topic_draw(0, WIRE_GROWN_CHUNK_BYTES);
    publish(writer);
}

/* ---- reading ---- */

static void begin_read(struct writer *writer, uint32_t key);

static void read_again(void *self)
{
    struct writer *writer = self;
    begin_read(writer, writer->deed->key);
}

static void end_read(struct writer *writer, enum err outcome)
{
    writer->deed->outcome = outcome;
    writer->deed->returned_us = topic_world()->now_us;
    if (writer->is_last && outcome != ERR_OK &&
        !is_chunk_given_up(place_of_deed(writer->deed), outcome))
        actor_pause(&writer->fetcher.actor, AGAIN_US, read_again);
    else
        actor_rest(&writer->fetcher.actor, act);
}

static void see_records(struct deed *read, struct slice object)
{
    const struct deed *behind = NULL;
    for (size_t at = 0; at < object.length; at += behind->size) {
        const uint8_t *bytes = object.data + at;
        size_t left = object.length - at;
        struct deed *record =
            left < NUMBER_BYTES ? NULL : map_get(&all.by_number, bytes_get_u32(bytes));
        if (record == NULL || record->key != read->key || record->size == 0 ||
            record->size > left ||
            memcmp(bytes, bytes + NUMBER_BYTES, record->size - NUMBER_BYTES) != 0) {
            fail(read, "finds bytes that are no whole record");
            return;
        }
        note_seen(record, at, behind);
        behind = record;
    }
    note_seen(read, object.length, behind);
}

static void range_fetched(void *self, enum err err, struct slice bytes)
{
    struct writer *writer = self;
    uint64_t begin = writer->found_offset;
    if (err == ERR_OK && (begin > writer->range.first ||
                          begin + bytes.length < writer->range.first + writer->range.length ||
                          !slice_equal(bytes, slice_of(writer->whole + begin, bytes.length))))
        fail(writer->deed, "finds other bytes in a range of the same version");
    actor_rest(self, act);
}

static void range_found(void *self, const struct cl_effect *effect)
{
    struct writer *writer = self;
    writer->found_offset = effect->result.offset;
    if (effect->result.err == ERR_OK &&
        origin_compare(effect->result.version, writer->deed->version) == 0)
        fetch(self, effect, range_fetched);
    else
        actor_rest(self, act);
}

static void read_range(struct writer *writer, struct slice whole)
{
    mem_free(writer->whole);
    writer->whole = memcpy(mem_alloc(whole.length), whole.data, whole.length);
    uint64_t first = topic_draw(0, whole.length - 1);
    writer->range =
        (struct wire_selection){WIRE_PARTS_BY_BYTES, first, topic_draw(1, whole.length - first)};
    const struct cl_submit get = {
        .kind = CL_OP_GET, .key = topic_key(writer->deed->key), .selection = writer->range};
    actor_submit(&writer->fetcher.actor, &get, range_found);
}

static void fetched(void *self, enum err err, struct slice bytes)
{
    struct writer *writer = self;
    if (err == ERR_OK) /* otherwise the object may have been replaced meanwhile */
        see_records(writer->deed, bytes);
    if (err != ERR_OK || writer->is_last || bytes.length == 0) {
        end_read(writer, err);
        return;
    }
    writer->deed->outcome = ERR_OK;
    writer->deed->returned_us = topic_world()->now_us;
    read_range(writer, bytes);
}

static void object_read(void *self, const struct cl_effect *effect)
{
    struct writer *writer = self;
    const struct cl_result *object = &effect->result;
    if (object->err == ERR_NO_KEY && writer->is_last) { /* only this one has a place in the order */
        writer->deed->version = writer->at_least;
        end_read(writer, ERR_OK);
        return;
    }
    if (object->err != ERR_OK) {
        end_read(writer, object->err);
        return;
    }
    if (origin_compare(object->version, writer->at_least) < 0 && is_binding(writer->deed))
        fail(writer->deed, "lacks what was acknowledged before");
    writer->deed->version = object->version;
    fetch(self, effect, fetched);
}

static void begin_read(struct writer *writer, uint32_t key)
{
    writer->deed = deed_new(DEED_READ, key);
    writer->at_least = is_binding(all.newest[key]) ? all.newest[key]->version : (struct origin){0};
    actor_submit(&writer->fetcher.actor,
                 &(struct cl_submit){.kind = CL_OP_GET, .key = topic_key(key)}, object_read);
}

/* ---- the whole ---- */

static void act(void *self)
{
    struct writer *writer = self;
    uint32_t key = (uint32_t)topic_draw(0, KEYS - 1);
    uint64_t choice = topic_draw(0, 29);
    if (choice == 0) {
        writer->deed = deed_new(DEED_DELETE, key);
        actor_submit(self, &(struct cl_submit){.kind = CL_OP_DELETE, .key = topic_key(key)},
                     updated);
    } else if (choice == 1) {
        const struct cl_submit restamp = {
            .kind = CL_OP_PUT, .step = WIRE_PUT_RESTAMP, .key = topic_key(key)};
        actor_submit(self, &restamp, go_on);
    } else if (choice < 6) {
        begin_read(writer, key);
    } else {
        write_record(writer, choice < 8 ? DEED_PUT : DEED_APPEND, key);
    }
}

static void begin(void)
{
    for (unsigned i = 0; i < WRITERS; i++) {
        all.writers[i] = actor_new(sizeof(struct writer));
        actor_rest(&all.writers[i]->fetcher.actor, act);
    }
}

static void read_all(void)
{
    _Static_assert(KEYS <= WRITERS, "each reads one");
    for (uint32_t key = 0; key < KEYS; key++) {
        all.writers[key]->is_last = true;
        begin_read(all.writers[key], key);
    }
}

static bool is_in_doubt(const struct deed *deed)
{
    return deed->outcome == ERR_OUTCOME_UNKNOWN || are_parted(deed, deed);
}

/* Against the acknowledged update before it. One without an answer may lie between the two. The
 * first one after a restart may find the end anywhere. */
static void check_continues(const struct deed *deed)
{
    static const struct deed nothing = {.kind = DEED_DELETE};
    const struct deed *before = &nothing;
    uint64_t unknown_bytes = 0;
    bool may_be_replaced = false;
    for (const struct deed *other = all.deeds[deed->key]; other != NULL; other = other->older) {
        if (other == deed || other->kind == DEED_READ)
            continue;
        if (is_in_doubt(other) && other->called_us <= deed->returned_us) {
            unknown_bytes += other->size;
            may_be_replaced = may_be_replaced || other->kind != DEED_APPEND;
        }
        if (other->outcome == ERR_OK && !are_parted(other, deed) &&
            origin_compare(other->version, deed->version) <= 0 &&
            origin_compare(other->version, before->version) > 0)
            before = other;
    }
    if (before == &nothing && restarted_between(place_of_deed(deed), 0, deed->returned_us))
        return;
    uint64_t end = before->offset + before->size;
    bool continues = deed->offset >= end && deed->offset <= end + unknown_bytes;
    if (!continues && !(may_be_replaced && deed->offset <= unknown_bytes))
        fail(deed, "does not find the end of the object where it was");
    if (deed->behind != NULL && deed->behind != before && !is_in_doubt(deed->behind))
        fail(deed, "follows another record than the newest");
}

static void check(void)
{
    for (uint32_t key = 0; key < KEYS; key++) {
        for (const struct deed *deed = all.deeds[key]; deed != NULL; deed = deed->older) {
            if (deed->is_seen && deed->outcome != ERR_OK && !is_in_doubt(deed))
                fail(deed, "did not happen, and was read");
            if (deed->outcome == ERR_OK && (deed->kind == DEED_APPEND || deed->kind == DEED_READ))
                check_continues(deed);
        }
    }
}

static void release(void)
{
    for (unsigned i = 0; i < WRITERS && all.writers[i] != NULL; i++)
        mem_free(all.writers[i]->whole);
    map_release(&all.by_number);
    memset(&all, 0, sizeof all);
}

const struct topic topic_appends = {"appends", begin, read_all, check, release};
