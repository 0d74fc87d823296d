#include "base/store/recover/kv_mend_wal.h"

#include <unistd.h>

#include "base/store/format/kv_log_file.h"
#include "base/store/journal/journal_format.h"
#include "base/store/journal_layer/kv_journal_body.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/rocksdb/kv_witness.h"

/* A batch of RocksDB: its first sequence number u64, a count u32, and that many operations. */
enum { SEQUENCE_BYTES = 8, COUNT_BYTES = 4, BATCH_HEADER_BYTES = 12, TAG_PUT = 5 };

/* ---- RocksDB's own ---- */

struct log_copy {
    struct text file;
    struct text batch;
    uint64_t last_sequence; /* of the source */
    /* 0: the batches keep their numbers. Else the manifest may not know which of them the SST files
     * have already, and RocksDB refuses files that repeat a number. */
    uint64_t next_sequence;
};

static void copy_batch(void *context, struct slice record)
{
    struct log_copy *copy = context;
    struct kv_input input = {.rest = record};
    uint64_t sequence = kv_take_fixed(&input, SEQUENCE_BYTES);
    uint64_t count = kv_take_fixed(&input, COUNT_BYTES);
    if (input.is_broken)
        return;
    if (sequence + count > copy->last_sequence + 1)
        copy->last_sequence = sequence + count - 1;
    text_clear(&copy->batch);
    kv_put_fixed(&copy->batch, copy->next_sequence == 0 ? sequence : copy->next_sequence,
                 SEQUENCE_BYTES);
    kv_put_fixed(&copy->batch, count, COUNT_BYTES);
    text_append_bytes(&copy->batch, input.rest);
    kv_log_file_append(&copy->file, kv_output_slice(&copy->batch));
    copy->next_sequence += copy->next_sequence == 0 ? 0 : count;
}

/* Always a copy: RocksDB truncates the last file that it replays. */
static enum err copy_log(struct kv_assembly *assembly, uint64_t number, struct log_copy *copy,
                         bool *is_damaged)
{
    char name[KV_NAME_BYTES];
    struct kv_file file;
    enum err err = kv_source_read(&assembly->source, kv_log_name(number, name), &file);
    text_clear(&copy->file);
    if (kv_log_file_read(buf_slice(file.bytes), copy_batch, copy) >= KV_LOG_CORRUPT_END ||
        file.has_bad_blocks) {
        kv_assembly_note(assembly, name, "is corrupt");
        *is_damaged = true;
    }
    buf_unref(file.bytes);
    return err == ERR_OK ? kv_file_write(assembly->directory, name, kv_output_slice(&copy->file))
                         : err;
}

/* With a journal it holds nothing from the first flush on, which also writes the settings. */
static enum err mend_logs(struct kv_assembly *assembly)
{
    const struct kv_numbers *logs = &assembly->source.logs;
    uint64_t flushed = assembly->manifest.last_sequence;
    struct log_copy copy = {.last_sequence = flushed,
                            .next_sequence = assembly->losses.is_guess ? flushed + 1 : 0};
    bool is_damaged = false;
    enum err err = ERR_OK;
    for (size_t i = 0; i < logs->count && err == ERR_OK; i++)
        err = copy_log(assembly, logs->items[i], &copy, &is_damaged);
    text_release(&copy.file);
    text_release(&copy.batch);
    is_damaged = is_damaged || logs->count == 0 ||
                 kv_witness_read(assembly->source.directory) > copy.last_sequence;
    if (is_damaged && !(assembly->has_journal && assembly->has_settings)) {
        kv_losses_note(&assembly->losses, "the WAL (NUMBER.log)", "is missing or cut short");
        assembly->losses.has_lost_writes = true;
    }
    return err;
}

/* ---- the journal ---- */

/* A record may take a payload from an earlier one, and that may be lost. So each is read twice:
 * from a segment with zeros wherever no intact record lies, and from one with ones there. An
 * operation that comes out differently is left out. */
struct journal_copy {
    struct kv_assembly *assembly;
    struct journal *journal;
    struct buf *segments[2];
    struct kv_journal_body body;
};

static struct slice body_of(const struct buf *segment, const struct journal_header *header)
{
    return slice_of(segment->data + header->offset + JOURNAL_HEADER_BYTES, header->length);
}

/* A tag, the family, the key, and of a put the value. */
static struct slice take_operation(struct kv_input *batch)
{
    struct slice before = batch->rest;
    uint64_t tag = kv_take_fixed(batch, 1);
    (void)kv_take_varint(batch);
    (void)kv_take_string(batch);
    if (tag == TAG_PUT)
        (void)kv_take_string(batch);
    return slice_of(before.data, before.length - batch->rest.length);
}

static void end_with_equal_operations(struct kv_journal_body *body, struct slice batch,
                                      struct slice other)
{
    struct kv_input input = {.rest = batch};
    struct text kept;
    text_init(&kept);
    text_append_bytes(&kept, kv_take_bytes(&input, BATCH_HEADER_BYTES));
    uint32_t count = 0;
    while (input.rest.length > 0 && !input.is_broken) {
        struct slice op = take_operation(&input);
        if (input.is_broken || memcmp(op.data, other.data + (op.data - batch.data), op.length) != 0)
            continue;
        text_append_bytes(&kept, op);
        count++;
    }
    for (unsigned i = 0; i < COUNT_BYTES && count > 0; i++)
        kept.data[SEQUENCE_BYTES + i] = (char)(count >> 8 * i);
    kv_journal_body_end(body, slice_of(kept.data, count == 0 ? 0 : kept.length), NULL, 0);
    text_release(&kept);
}

static enum err append_body(struct journal_copy *copy)
{
    uint64_t place;
    return journal_append(copy->journal, slice_of(copy->body.bytes, copy->body.length), &place);
}

/* An operation that is left out becomes the deletion of its key, so the count stays right. */
static enum err copy_record(struct journal_copy *copy, const struct journal_header *header)
{
    struct kv_journal_reader readers[2];
    struct buf *batches[2] = {NULL, NULL};
    for (unsigned i = 0; i < 2; i++)
        readers[i] =
            kv_journal_reader_of(body_of(copy->segments[i], header), buf_slice(copy->segments[i]));
    kv_journal_body_begin(&copy->body, readers[0].operations);
    for (struct kv_journal_op op; kv_journal_reader_next(&readers[0], &op);) {
        struct kv_journal_op other = {.spliced = NULL};
        bool is_equal =
            kv_journal_reader_next(&readers[1], &other) && slice_equal(op.payload, other.payload);
        (void)kv_journal_body_add(&copy->body, is_equal ? op.kind : KV_OP_DELETE, op.family, op.key,
                                  op.value, op.payload);
        buf_unref(op.spliced);
        buf_unref(other.spliced);
    }
    enum err err = ERR_OK;
    if (kv_journal_reader_batch(&readers[0], &batches[0]) == ERR_OK &&
        kv_journal_reader_batch(&readers[1], &batches[1]) == ERR_OK) {
        end_with_equal_operations(&copy->body, buf_slice(batches[0]), buf_slice(batches[1]));
        err = append_body(copy);
    }
    buf_unref(batches[0]);
    buf_unref(batches[1]);
    return err;
}

/* Before the first record of a segment, which has all short-lived records. */
static enum err forget_short_lived(struct journal_copy *copy)
{
    const struct kv_store_options *options = &copy->assembly->options;
    const struct slice none = slice_of(NULL, 0);
    uint8_t beyond[KV_BEYOND_BYTES];
    memset(beyond, 0xff, sizeof beyond);
    enum err err = ERR_OK;
    for (unsigned family = 0; family < options->family_count && err == ERR_OK; family++) {
        if (!options->families[family].short_lived)
            continue;
        kv_journal_body_begin(&copy->body, 1);
        (void)kv_journal_body_add(&copy->body, KV_OP_DELETE_RANGE, family, none,
                                  slice_of(beyond, sizeof beyond), none);
        kv_journal_body_end(&copy->body, none, NULL, 0);
        err = append_body(copy);
    }
    return err;
}

static enum err copy_records(struct journal_copy *copy, uint64_t segment)
{
    struct buf *bytes = copy->segments[0];
    size_t intact_end = 0;
    enum err err = ERR_OK;
    for (size_t at = 0; at < bytes->length && err == ERR_OK;) {
        struct journal_header header;
        if (bytes->data[at] == 0 || !journal_record_at(buf_slice(bytes), segment, at, &header)) {
            at += JOURNAL_ALIGNMENT;
            continue;
        }
        memset(bytes->data + intact_end, 0, at - intact_end);
        memset(copy->segments[1]->data + intact_end, 0xff, at - intact_end);
        if (header.kind == JOURNAL_BEGIN)
            err = forget_short_lived(copy);
        if (err == ERR_OK && (header.kind == JOURNAL_BEGIN || header.kind == JOURNAL_GROUP))
            err = copy_record(copy, &header);
        intact_end = at + JOURNAL_HEADER_BYTES + header.length;
        at = journal_aligned(intact_end);
    }
    return err;
}

static const char *segment_name(uint64_t segment, char path[JOURNAL_PATH_BYTES])
{
    return journal_path("journal", segment, path);
}

static enum err copy_segment(struct journal_copy *copy, uint64_t segment)
{
    char name[JOURNAL_PATH_BYTES];
    struct kv_file file;
    enum err err = kv_source_read(&copy->assembly->source, segment_name(segment, name), &file);
    kv_assembly_note(copy->assembly, name, "is corrupt");
    copy->segments[0] = file.bytes;
    copy->segments[1] = buf_copy(buf_slice(file.bytes));
    if (err == ERR_OK)
        err = copy_records(copy, segment);
    buf_unref(copy->segments[0]);
    buf_unref(copy->segments[1]);
    return err;
}

static enum err list_segments(const char *store, struct kv_numbers *ret_segments)
{
    char path[PATH_MAX];
    *ret_segments = (struct kv_numbers){0};
    enum err err =
        journal_list(kv_path(store, "journal", path), &ret_segments->items, &ret_segments->count);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

/* After a failed listing. Segments are numbered in a row, so those that it gave lead to others. */
static void look_up_segments(const char *store, struct kv_numbers *ret_segments)
{
    char directory[PATH_MAX];
    char path[JOURNAL_PATH_BYTES];
    struct kv_numbers listed;
    (void)kv_files_list(kv_path(store, "journal", directory), "", ".journal", &listed.items,
                        &listed.count);
    uint64_t segment = UINT64_MAX;
    uint64_t newest = 0;
    for (size_t i = 0; i < listed.count; i++) {
        segment = listed.items[i] < segment ? listed.items[i] : segment;
        newest = listed.items[i] > newest ? listed.items[i] : newest;
    }
    *ret_segments = (struct kv_numbers){.items = listed.items};
    while (newest > 0 && access(journal_path(directory, segment - 1, path), F_OK) == 0)
        segment--;
    for (; segment <= newest || access(journal_path(directory, segment, path), F_OK) == 0;
         segment++) {
        ret_segments->items =
            mem_realloc(ret_segments->items, (ret_segments->count + 1) * sizeof segment);
        ret_segments->items[ret_segments->count++] = segment;
    }
}

/* Segments that are no longer needed do no harm: all that came later follows. */
static enum err copy_journal(struct kv_assembly *assembly, const char *directory)
{
    struct kv_numbers segments;
    enum err err = list_segments(assembly->source.directory, &segments);
    if (err == ERR_IO && assembly->is_only_read) {
        look_up_segments(assembly->source.directory, &segments);
        err = ERR_OK;
    }
    const struct journal_end end = {
        .segment = segments.count == 0 ? 0 : segments.items[segments.count - 1]};
    struct journal_copy copy = {.assembly = assembly,
                                .journal = journal_new(directory, 1, &end, NULL)};
    uint64_t place;
    kv_journal_body_begin(&copy.body, 0);
    kv_journal_body_end(&copy.body, slice_of(NULL, 0), NULL, 0);
    if (err == ERR_OK)
        err = kv_directory_make(directory);
    if (err == ERR_OK)
        err = journal_begin(copy.journal, 0, slice_of(copy.body.bytes, copy.body.length), &place);
    for (size_t i = 0; i < segments.count && err == ERR_OK; i++)
        err = copy_segment(&copy, segments.items[i]);
    if (err == ERR_OK)
        err = journal_sync(copy.journal);
    journal_free(copy.journal);
    mem_free(copy.body.bytes);
    mem_free(segments.items);
    return err;
}

enum err kv_share_journal(const char *from, const char *to, enum kv_link link)
{
    char path[PATH_MAX];
    struct kv_numbers segments;
    enum err err = list_segments(from, &segments);
    if (err == ERR_OK)
        err = kv_directory_make(kv_path(to, "journal", path));
    for (size_t i = 0; i < segments.count && err == ERR_OK; i++)
        err = kv_file_share(from, segment_name(segments.items[i], path), to, link);
    mem_free(segments.items);
    return err;
}

bool kv_has_journal_files(const char *directory)
{
    struct kv_numbers segments;
    enum err err = list_segments(directory, &segments);
    mem_free(segments.items);
    return segments.count > 0 || err == ERR_IO;
}

static enum err pass_record(void *context, const struct journal_record *record)
{
    (void)context;
    (void)record;
    return ERR_OK;
}

static enum err mend_journal(struct kv_assembly *assembly)
{
    char path[PATH_MAX];
    char text[KV_LOSSES_TEXT_BYTES] = "";
    struct journal_end end;
    enum err err = journal_read(kv_path(assembly->source.directory, "journal", path), pass_record,
                                NULL, &end, text, sizeof text);
    if (err == ERR_OK)
        return kv_share_journal(assembly->source.directory, assembly->directory, assembly->link);
    if (err != ERR_CORRUPT && !(err == ERR_IO && assembly->is_only_read))
        return err;
    if (assembly->losses.text[0] == '\0')
        memcpy(assembly->losses.text, text, sizeof text);
    assembly->losses.has_lost_writes = true;
    return copy_journal(assembly, kv_path(assembly->directory, "journal", path));
}

enum err kv_mend_wal(struct kv_assembly *assembly)
{
    enum err err = mend_logs(assembly);
    return err == ERR_OK && assembly->has_journal ? mend_journal(assembly) : err;
}
