/* Updates of every kind: their flat form, their pending record, their checks and references. */
#include <check.h>
#include <stdlib.h>

#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/update/update_wire.h"
#include "wire/schema.h"
#include "wire/version_id.h"

#define X(kind, check, refs, apply, traits) WIRE_ENTRY_##kind,
static const enum wire_entry_kind kinds[] = {CN_UPDATE_KINDS(X)};
#undef X

static const struct id128 upload = {51, 52};
static const struct id128 multi = {61, 62};
static const struct origin version = {3, 30};

/* An update, and the flat form that every release has for it. */
struct sample {
    struct cn_update update;
    struct wire_forward flat;
    struct slice payload;
};

static void set_header(struct sample *sample, enum wire_entry_kind kind)
{
    sample->update = (struct cn_update){
        .kind = kind,
        .chain = 2,
        .origin = {8, 41},
        .previous = {7, 40},
        .bucket = 11,
        .key = slice_of_text("key"),
        .mtime_ms = 12,
        .session = 13,
        .seq = 15,
        .seq_floor = 14,
        .session_owner = 16,
        .token = {17, 18},
        .token_floor = 19,
        .decided_ms = 20,
        .cluster_time_ms = 21,
        .bypasses_governance = true,
        .feed = {.first = 23,
                 .next = 24,
                 .bytes = 25,
                 .dropped = 22,
                 .change = WIRE_CHANGE_PUT,
                 .cause = WIRE_CAUSE_LIFECYCLE,
                 .has_details = true},
    };
    sample->flat = (struct wire_forward){
        .kind = (uint8_t)kind,
        .chain = 2,
        .origin = {8, 41},
        .previous = {7, 40},
        .bucket = 11,
        .key = slice_of_text("key"),
        .mtime_ms = 12,
        .session = 13,
        .seq = 15,
        .seq_floor = 14,
        .session_owner = 16,
        .token = {17, 18},
        .token_floor = 19,
        .token_ms = 20,
        .time_ms = 21,
        .flags = 0x39,
        .history_first = 23,
        .history_next = 24,
        .history_bytes = 25,
        .history_dropped = 22,
        .change = WIRE_CHANGE_PUT,
    };
}

/* Two chunks, in the flat form. */
static void set_chunks(struct wire_forward *flat)
{
    flat->upload = upload;
    flat->chunk_count = 2;
    flat->chunk_bytes = 4;
    flat->size = 6;
    flat->checksum = 31;
}

static void set_version(struct sample *sample)
{
    sample->update.version_id = sample->flat.current = version;
    sample->update.source_id = sample->flat.source_id = slice_of_text("source");
}

static void set_value(struct sample *sample, struct cn_value *value)
{
    *value = (struct cn_value){.size = 6,
                               .checksum = 31,
                               .meta = slice_of_text("meta"),
                               .upload = upload,
                               .chunk_count = 2,
                               .chunk_bytes = 4,
                               .made = {2, 29},
                               .protection = WIRE_PROTECT_COMPLIANCE,
                               .retain_ms = 32};
    set_chunks(&sample->flat);
    sample->flat.meta = slice_of_text("meta");
    sample->flat.made = (struct origin){2, 29};
    sample->flat.protection = WIRE_PROTECT_COMPLIANCE;
    sample->flat.retain_ms = 32;
    value->born = sample->flat.born = (struct origin){2, 27};
    sample->update.cut = sample->flat.cut = (struct origin){2, 28};
    set_version(sample);
}

/* Does not compile until a new kind has its case. */
static struct sample sample_of(enum wire_entry_kind kind)
{
    struct sample sample = {0};
    struct cn_update *update = &sample.update;
    struct wire_forward *flat = &sample.flat;
    set_header(&sample, kind);
    switch (kind) {
    case WIRE_ENTRY_PUT:
        set_value(&sample, &update->put.value);
        break;
    case WIRE_ENTRY_DELETE:
    case WIRE_ENTRY_REMOVE:
        set_version(&sample);
        break;
    case WIRE_ENTRY_STAGE:
    case WIRE_ENTRY_DECODED:
        update->stage = (struct cn_stage_body){
            .upload = upload, .index = 2, .checksum = 31, .chunk_bytes = 4, .staged_bytes = 6};
        set_chunks(flat);
        sample.payload = slice_of_text("chunk");
        break;
    case WIRE_ENTRY_LOSS:
        update->loss.checksum = flat->checksum = 31;
        sample.payload = slice_of_text("losses");
        break;
    case WIRE_ENTRY_ABORT:
        update->abort.upload = flat->upload = upload;
        break;
    case WIRE_ENTRY_EXPIRE_SESSION:
        update->session = 0;
        update->expire.session = flat->session;
        break;
    case WIRE_ENTRY_NOTE:
        update->session = flat->session = 0;
        update->note.pruned_splits = flat->chunk_count = 3;
        update->feed.is_end = true;
        flat->flags |= WIRE_ENTRY_ENDS_HISTORY;
        break;
    case WIRE_ENTRY_OPEN:
        update->open.multi = flat->multi = multi;
        update->open.meta = flat->meta = slice_of_text("meta");
        update->open.map_version = flat->map_version = 33;
        break;
    case WIRE_ENTRY_PART:
        update->part.item = (struct wire_part){
            .upload = upload, .chunk_count = 2, .chunk_bytes = 4, .size = 6, .checksum = 31};
        set_chunks(flat);
        update->part.multi = flat->multi = multi;
        update->part.item.number = flat->part = 9;
        update->part.item.meta = flat->meta = slice_of_text("meta");
        break;
    case WIRE_ENTRY_CLOSE:
        update->close.multi = flat->multi = multi;
        update->close.checksum = flat->checksum = 31;
        sample.payload = slice_of_text("parts");
        break;
    case WIRE_ENTRY_UNCOVER:
        update->uncover.next = flat->shown = WIRE_VERSION_THERE;
        set_value(&sample, &update->uncover.value);
        break;
    case WIRE_ENTRY_AMEND:
        set_value(&sample, &update->amend.value);
        break;
    case WIRE_ENTRY_DROP_KEPT:
        update->drop_kept = (struct cn_drop_kept_body){.id = {61, 62}, .ended = {4, 35}};
        flat->multi = multi;
        flat->checksum = 4;
        flat->size = 35;
        break;
    }
    return sample;
}

/* A PUT that appends a staged record, and spills the inline suffix before it. */
static struct sample append_sample(void)
{
    static uint8_t manifest[WIRE_PART_BYTES_MAX];
    const struct wire_part part = {
        .number = 1, .upload = upload, .chunk_count = 2, .chunk_bytes = 4, .size = 6};
    struct sample sample = {.payload = slice_of(manifest, wire_part_encode(&part, manifest))};
    struct cn_put_body *put = &sample.update.put;
    struct wire_forward *flat = &sample.flat;
    set_header(&sample, WIRE_ENTRY_PUT);
    put->value.size = flat->size = 6;
    put->value.checksum = flat->checksum = checksum_bytes(sample.payload);
    put->value.part_count = flat->part = 1;
    put->value.multi = flat->multi = (struct id128){WIRE_APPENDED, 5};
    put->append.record = flat->record = upload;
    put->append.spill = flat->spill = slice_of_text("spill");
    put->append.spill_upload = flat->spill_upload = (struct id128){71, 72};
    put->append.spill_index = flat->spill_index = 7;
    put->append.spill_checksum = flat->spill_checksum = checksum_bytes(flat->spill);
    sample.update.answer = (struct cn_answer){.kind = CN_ANSWER_APPEND_OFFSET, .append_offset = 34};
    flat->current = (struct origin){1, 34};
    flat->flags |= WIRE_ENTRY_ANSWERS;
    return sample;
}

/* ---- flat forms, field by field ---- */

static size_t bytes_of(const struct wire_field *field)
{
    static const size_t sizes[] = {
        [WIRE_KIND_U8] = 1, [WIRE_KIND_U32] = 4, [WIRE_KIND_U64] = 8, [WIRE_KIND_ORIGIN] = 16};
    ck_assert(field->kind < ARRAY_COUNT(sizes) && sizes[field->kind] != 0);
    return sizes[field->kind];
}

static bool is_same_field(const struct wire_forward *a, const struct wire_forward *b,
                          const struct wire_field *field)
{
    const void *in_a = wire_field_const(a, field);
    const void *in_b = wire_field_const(b, field);
    if (field->kind == WIRE_KIND_BYTES)
        return slice_equal(*(const struct slice *)in_a, *(const struct slice *)in_b);
    return memcmp(in_a, in_b, bytes_of(field)) == 0;
}

static void assert_same(const struct wire_forward *a, const struct wire_forward *b)
{
    const struct wire_schema *schema = wire_schema_of(WIRE_FORWARD);
    for (uint32_t i = 0; i < schema->field_count; i++)
        ck_assert_msg(is_same_field(a, b, &schema->fields[i]), "kind %u: the field `%s` differs",
                      b->kind, schema->fields[i].name);
}

static void assert_entry_is(const struct cn_entry *entry, const struct wire_forward *expected)
{
    struct wire_forward flat;
    cn_entry_encode(entry, &flat);
    assert_same(&flat, expected);
    struct cn_digest_input input;
    cn_update_digest_input(expected, &input);
    ck_assert_uint_eq(cn_entry_digest(5, entry),
                      hash_bytes(slice_of(input.bytes, input.length), 5));
}

/* The entry as a node has it after a restart. */
static struct cn_entry *stored_and_loaded(const struct cn_entry *entry)
{
    struct kv_batch *batch = kv_batch_new();
    cn_pending_row_put(batch, entry);
    const struct kv_op *op = &batch->ops[0];
    struct slice payload = buf_slice(op->payload);
    struct buf *record = buf_new(op->value.length + payload.length);
    memcpy(record->data, op->value.data, op->value.length);
    if (payload.length > 0)
        memcpy(record->data + op->value.length, payload.data, payload.length);
    struct cn_pending_row row;
    ck_assert(cn_pending_row_decode(op->key, buf_slice(record), &row));
    struct cn_entry *loaded = cn_entry_decode(&row.flat, NULL);
    memset(record->data, 0xee, record->length); /* the entry has its own copy */
    buf_unref(record);
    kv_batch_free(batch);
    return loaded;
}

/* From the head to a successor, to its disk and back: no step needs a verbatim copy. */
static void assert_round_trip(const struct sample *sample)
{
    struct buf *payload = buf_copy(sample->payload);
    struct cn_entry *at_head = cn_entry_new(&sample->update, payload);
    assert_entry_is(at_head, &sample->flat);
    ck_assert(cn_update_can_decode(&sample->flat));
    struct cn_entry *received = cn_entry_decode(&sample->flat, payload);
    ck_assert(cn_update_is_sound(&received->update));
    ck_assert(cn_update_fits_payload(&received->update, sample->payload));
    ck_assert_int_eq(received->update.answer.kind, sample->update.answer.kind);
    ck_assert_int_eq(origin_compare(received->update.version_id, sample->update.version_id), 0);
    struct cn_entry *loaded = stored_and_loaded(received);
    ck_assert(received->verbatim == NULL && loaded->verbatim == NULL);
    assert_entry_is(loaded, &sample->flat);
    cn_entry_free(at_head);
    cn_entry_free(received);
    cn_entry_free(loaded);
    buf_unref(payload);
}

START_TEST(every_kind_round_trips)
{
    struct sample sample = sample_of(kinds[_i]);
    assert_round_trip(&sample);
}
END_TEST

START_TEST(an_append_round_trips_and_names_its_chunks)
{
    struct sample sample = append_sample();
    assert_round_trip(&sample);
    struct cn_update_refs refs = cn_update_refs_of(&sample.update);
    ck_assert(id128_equal(refs.upload, upload) && id128_is_none(refs.multi));
    ck_assert(refs.chunks.upload.low == 72 && refs.chunks.first == 7 && refs.chunks.end == 8);
    ck_assert(cn_update_is_intact(&sample.update, sample.payload));
    sample.update.put.append.spill = slice_of_text("spilt");
    ck_assert(!cn_update_is_intact(&sample.update, sample.payload));
}
END_TEST

START_TEST(what_restores_need_round_trips)
{
    struct sample put = sample_of(WIRE_ENTRY_PUT);
    put.update.put.taken = (struct cn_kept_name){.id = {2, 25}, .ended = {3, 29}};
    put.update.ends_ephemeral = true;
    put.flat.shown = 0xa0;
    put.flat.spill_upload = (struct id128){2, 25};
    put.flat.map_version = 3;
    put.flat.spill_checksum = 29;
    assert_round_trip(&put);
    struct sample uncover = sample_of(WIRE_ENTRY_UNCOVER);
    uncover.update.ends_ephemeral = true;
    uncover.flat.shown |= 0x80;
    assert_round_trip(&uncover);
    struct sample drop = sample_of(WIRE_ENTRY_DROP_KEPT);
    drop.update.drop_kept.spares_chunks = true;
    drop.flat.shown = 0x40;
    assert_round_trip(&drop);
}
END_TEST

START_TEST(every_answer_round_trips)
{
    static const struct {
        enum err outcome;
        struct cn_answer answer;
        struct origin current;
        uint8_t flags;
    } cases[] = {
        {ERR_CONDITION, {.kind = CN_ANSWER_VERSION, .version = {4, 5}}, {4, 5}, 0},
        {ERR_PROTECTED,
         {.kind = CN_ANSWER_PROTECTION, .protection = {WIRE_PROTECT_HOLD, 99}},
         {WIRE_PROTECT_HOLD, 99},
         0},
        {ERR_OK, {.kind = CN_ANSWER_LOCK_TOKEN, .lock_token = {6, 7}}, {6, 7}, WIRE_ENTRY_ANSWERS},
        {ERR_HELD, {.kind = CN_ANSWER_LOCK_TOKEN}, {0, 0}, WIRE_ENTRY_ANSWERS},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct sample sample = {0};
        set_header(&sample, WIRE_ENTRY_NOTE);
        sample.update.outcome = cases[i].outcome;
        sample.update.answer = cases[i].answer;
        sample.flat.outcome = cases[i].outcome;
        sample.flat.current = cases[i].current;
        sample.flat.flags |= cases[i].flags;
        assert_round_trip(&sample);
    }
}
END_TEST

static bool is_about_the_message(const struct wire_field *field)
{
    return field->offset == offsetof(struct wire_forward, epoch) ||
           field->offset == offsetof(struct wire_forward, shared_bytes);
}

/* Fails for a new field of the flat form until a sample, and so the conversion, has it. */
START_TEST(every_field_of_the_flat_form_is_in_some_sample)
{
    const struct wire_forward zero = {0};
    const struct wire_schema *schema = wire_schema_of(WIRE_FORWARD);
    for (uint32_t i = 0; i < schema->field_count; i++) {
        const struct wire_field *field = &schema->fields[i];
        struct sample sample = append_sample();
        sample.flat.outcome = ERR_HELD; /* as in every_answer_round_trips */
        for (size_t k = 0; k < ARRAY_COUNT(kinds) && is_same_field(&sample.flat, &zero, field); k++)
            sample = sample_of(kinds[k]);
        ck_assert_msg(is_about_the_message(field) || !is_same_field(&sample.flat, &zero, field),
                      "no sample sets `%s`", field->name);
    }
}
END_TEST

/* Whatever a peer puts into any one field, the next replica and the digest get the same. */
START_TEST(no_field_is_lost_whether_its_kind_uses_it_or_not)
{
    const struct wire_schema *schema = wire_schema_of(WIRE_FORWARD);
    for (uint32_t i = 0; i < schema->field_count; i++) {
        const struct wire_field *field = &schema->fields[i];
        if (is_about_the_message(field) || field->offset == offsetof(struct wire_forward, kind))
            continue;
        struct wire_forward flat = sample_of(kinds[_i]).flat;
        if (field->kind == WIRE_KIND_BYTES)
            *(struct slice *)wire_field_at(&flat, field) = slice_of_text("other bytes");
        else
            memset(wire_field_at(&flat, field), 0x7f, bytes_of(field));
        struct cn_entry *entry = cn_entry_decode(&flat, NULL);
        assert_entry_is(entry, &flat);
        cn_entry_free(entry);
    }
}
END_TEST

/* Older releases order such NOTEs too, and the digest covers what is left over in them. */
START_TEST(a_refusal_keeps_the_fields_of_its_request_and_refers_to_nothing)
{
    struct sample sample = sample_of(kinds[_i]);
    sample.update.version_id = sample.flat.current = (struct origin){0};
    sample.update.outcome = ERR_UPLOAD_GONE;
    sample.flat.outcome = ERR_UPLOAD_GONE;
    sample.flat.kind = WIRE_ENTRY_NOTE;
    sample.flat.meta = slice_of(NULL, 0);
    sample.flat.source_id = slice_of(NULL, 0);
    struct cn_entry *note = cn_entry_new_note(&sample.update, NULL);
    struct cn_entry *loaded = stored_and_loaded(note);
    assert_entry_is(note, &sample.flat);
    assert_entry_is(loaded, &sample.flat);
    const struct cn_update_refs *refs = &loaded->refs;
    ck_assert(refs->value == NULL && id128_is_none(refs->upload) && id128_is_none(refs->multi));
    ck_assert_uint_eq(refs->chunks.first, refs->chunks.end);
    ck_assert_uint_eq(loaded->update.note.pruned_splits, 0);
    cn_entry_free(note);
    cn_entry_free(loaded);
}
END_TEST

static bool is_accepted(const struct wire_forward *flat)
{
    if (!cn_update_can_decode(flat))
        return false;
    struct cn_update update;
    cn_update_decode(flat, &update);
    return cn_update_is_sound(&update);
}

START_TEST(an_unknown_kind_is_refused)
{
    struct wire_forward flat = sample_of(WIRE_ENTRY_NOTE).flat;
    for (unsigned kind = ARRAY_COUNT(kinds); kind <= UINT8_MAX; kind++) {
        flat.kind = (uint8_t)kind;
        ck_assert(!is_accepted(&flat));
    }
}
END_TEST

START_TEST(a_kind_that_needs_a_version_id_is_refused_without_one)
{
    static const enum wire_entry_kind needy[] = {WIRE_ENTRY_REMOVE, WIRE_ENTRY_UNCOVER,
                                                 WIRE_ENTRY_AMEND};
    for (size_t i = 0; i < ARRAY_COUNT(needy); i++) {
        struct wire_forward flat = sample_of(needy[i]).flat;
        flat.flags |= WIRE_ENTRY_ANSWERS; /* `current` is no version id then */
        ck_assert(!is_accepted(&flat));
    }
}
END_TEST

START_TEST(only_an_append_may_spill)
{
    struct wire_forward flat = sample_of(kinds[_i]).flat;
    flat.spill = slice_of_text("spill");
    ck_assert(!is_accepted(&flat));
}
END_TEST

int main(void)
{
    const int kind_count = (int)ARRAY_COUNT(kinds);
    Suite *suite = suite_create("cn_update");
    TCase *tests = tcase_create("cn_update");
    tcase_add_loop_test(tests, every_kind_round_trips, 0, kind_count);
    tcase_add_test(tests, an_append_round_trips_and_names_its_chunks);
    tcase_add_test(tests, what_restores_need_round_trips);
    tcase_add_test(tests, every_answer_round_trips);
    tcase_add_test(tests, every_field_of_the_flat_form_is_in_some_sample);
    tcase_add_loop_test(tests, no_field_is_lost_whether_its_kind_uses_it_or_not, 0, kind_count);
    tcase_add_loop_test(tests, a_refusal_keeps_the_fields_of_its_request_and_refers_to_nothing, 0,
                        kind_count);
    tcase_add_test(tests, an_unknown_kind_is_refused);
    tcase_add_test(tests, a_kind_that_needs_a_version_id_is_refused_without_one);
    tcase_add_loop_test(tests, only_an_append_may_spill, 0, kind_count);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
