/* Stripes on a real store: their format, reads of ranges, the scrub, and the repair of SST files.
 */
#include <fcntl.h>
#include <glob.h>
#include <sched.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/store/value_log/value_log.h"
#include "base/store/value_log/value_sweep.h"
#include "base/text.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/read/fragment_answer.h"
#include "chainnode/io/coding/scrub_fragments.h"
#include "chainnode/io/families.h"
#include "chainnode/io/rebuild.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { MEMORY = 8 << 20, LARGE = 200001, WIDTH = 6 };

static const struct erasure_shape usual = {4, 2};
static char directory[256];
static struct kv_store *store;
static struct kv kv;
static uint8_t chunk_key[CN_CHUNK_KEY_BYTES]; /* of the chunk that was encoded last */

static void open_store(void)
{
    if (directory[0] == '\0')
        temp_directory_make(directory, sizeof directory);
    ck_assert_uint_eq(families_open(directory, MEMORY, MEMORY, &store, NULL, 0), ERR_OK);
    kv = kv_store_interface(store);
}

static void remove_store(void)
{
    kv_store_close(store);
    temp_directory_remove(directory);
    directory[0] = '\0';
}

static void write_batch(struct kv_batch *batch)
{
    ck_assert_uint_eq(kv_store_write(store, batch, false, NULL, 0), ERR_OK);
    kv_batch_free(batch);
}

static struct cn_work *encode(struct erasure_shape shape, uint32_t index, size_t size)
{
    struct cn_work *work = mem_calloc(1, sizeof *work);
    work->stub = (struct wire_stub){
        .stripe = {.group = 1, .upload = {2, 3}, .attempt = {4, 5}, .owner = 6, .index = index},
        .shape = shape};
    struct buf *record = buf_new(8 + size);
    for (size_t i = 0; i < size; i++)
        record->data[8 + i] = (uint8_t)(1 + (i % 251));
    bytes_put_u64(record->data, checksum_bytes(slice_of(record->data + 8, size)));
    cn_chunk_key(0, work->stub.stripe.upload, index, chunk_key);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_CHUNKS, slice_of(chunk_key, sizeof chunk_key), slice_of(NULL, 0),
                 record);
    buf_unref(record);
    write_batch(batch);
    cn_work_run(work, &kv);
    ck_assert_uint_eq(work->err, ERR_OK);
    return work;
}

/* Stores all fragments of a stripe. */
static struct wire_stripe put_stripe(uint32_t index, size_t size)
{
    struct cn_work *work = encode(usual, index, size);
    const struct wire_stripe stripe = work->stub.stripe;
    struct kv_batch *batch = kv_batch_new();
    for (unsigned i = 0; i < WIDTH; i++)
        (void)cn_fragment_put(batch, &work->stub, (uint8_t)wire_fragment_slot(&stripe, WIDTH, i),
                              work->fragments[i], 0);
    write_batch(batch);
    cn_work_free(work);
    return stripe;
}

static struct value_place place_of(struct wire_stripe stripe, uint8_t slot)
{
    struct cn_fragment_key key =
        cn_fragment_key(CN_FRAGMENTS, &(struct cn_fragment_name){stripe, slot}, CN_SCOPE_STRIPE);
    struct value_place place;
    ck_assert(kv_store_place(store, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), &place));
    return place;
}

static void overwrite(const char *path, uint64_t offset)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "XXXX", 4, (off_t)offset), 4);
    (void)close(fd);
}

static struct buf *read_part(void *context, struct slice key, uint32_t offset, uint32_t length)
{
    return kv_store_read_part(context, CN_FAMILY_CHUNKS, key, offset, length);
}

struct scrubbed {
    unsigned corrupt;
    uint8_t slot; /* of the last corrupt one */
    enum err end;
    uint64_t cost;
};

static void on_corrupt(void *context, const struct cn_fragment_name *name, enum err err)
{
    struct scrubbed *result = context;
    result->corrupt += err == ERR_CORRUPT;
    result->slot = name->slot;
}

static void on_end(void *context, enum err err)
{
    ((struct scrubbed *)context)->end = err;
}

static struct scrubbed scrub(void)
{
    static const struct value_sweep_state start;
    struct value_sweep *sweep =
        value_sweep_new(kv_store_value_log(store), &start, cn_swept_value_is_intact);
    while (!value_sweep_is_done(sweep))
        (void)value_sweep_step(sweep, MEMORY);
    struct scrubbed result = {0};
    const struct fragment_findings findings = {
        .corrupt = on_corrupt, .ended = on_end, .context = &result};
    struct kv_store_view *view = kv_store_view_open(store, true);
    struct kv seen = kv_store_view_interface(view);
    kv_store_view_skip(view, sweep, cn_swept_value_matches);
    for (struct fragment_walk walk = {0}; !walk.is_done;)
        ck_assert_uint_eq(scrub_fragments_step(&walk, &seen, &findings, &result.cost), ERR_OK);
    kv_store_view_close(view);
    value_sweep_free(sweep);
    return result;
}

static void forget(struct cn_work *work, unsigned number)
{
    buf_unref(work->fragments[number]);
    work->fragments[number] = NULL;
}

START_TEST(the_stored_format_does_not_change)
{
    open_store();
    const struct cn_fragment_name name = {put_stripe(7, LARGE), 0};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    ck_assert_uint_eq(wire_fragment_number(&name.stripe, WIDTH, 0), 4);
    ck_assert_uint_eq(checksum_bytes(cn_fragment_key_slice(&key)), UINT64_C(17137808853277640848));
    ck_assert_uint_eq(place_of(name.stripe, 0).checksum, UINT64_C(17721281629585642246));
    remove_store();
}
END_TEST

START_TEST(chunks_of_any_size_come_back_through_the_parity)
{
    static const struct erasure_shape shapes[] = {{2, 1}, {2, 3}, {4, 2}, {12, 4}};
    static const size_t sizes[] = {1, 2, 5, 13, 4096, BOUND_CHUNK_BYTES};
    open_store();
    for (size_t i = 0; i < ARRAY_COUNT(shapes) * ARRAY_COUNT(sizes); i++) {
        size_t size = sizes[i / ARRAY_COUNT(shapes)];
        struct cn_work *work = encode(shapes[i % ARRAY_COUNT(shapes)], 0, size);
        for (unsigned number = 0; number < work->stub.shape.parity; number++)
            forget(work, number);
        work->kind = CN_WORK_DECODE;
        cn_work_run(work, &kv);
        ck_assert_uint_eq(work->err, ERR_OK);
        ck_assert_uint_eq(work->bytes->length, size);
        ck_assert_uint_eq(work->bytes->data[size - 1], 1 + ((size - 1) % 251));
        cn_work_free(work);
    }
    remove_store();
}
END_TEST

START_TEST(a_bit_that_flips_before_decoding_is_noticed)
{
    open_store();
    for (enum cn_work_kind kind = CN_WORK_DECODE; kind <= CN_WORK_REBUILD; kind++) {
        struct cn_work *work = encode(usual, 0, 1000);
        forget(work, 0);
        work->fragments[4]->data[9] ^= 1;
        work->kind = kind;
        work->slot = (uint8_t)wire_fragment_slot(&work->stub.stripe, WIDTH, 0);
        cn_work_run(work, &kv);
        ck_assert_uint_eq(work->err, ERR_CORRUPT);
        cn_work_free(work);
    }
    remove_store();
}
END_TEST

START_TEST(every_flipped_bit_and_every_truncation_of_a_record_is_found)
{
    open_store();
    struct cn_fragment_name name = {put_stripe(0, 100), 0};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    struct buf *record;
    ck_assert_uint_eq(kv_get(&kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), &record), ERR_OK);
    for (size_t bit = 0; bit < 8 * record->length; bit++) {
        ck_assert(!cn_fragment_is_intact(slice_of(record->data, bit / 8), NULL));
        record->data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        ck_assert(!cn_fragment_is_intact(buf_slice(record), NULL));
        record->data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    ck_assert(cn_fragment_is_intact(buf_slice(record), &name));
    name.slot++;
    ck_assert(!cn_fragment_is_intact(buf_slice(record), &name));
    buf_unref(record);
    remove_store();
}
END_TEST

START_TEST(a_range_reads_and_verifies_only_its_blocks)
{
    open_store();
    struct wire_fragment_get get = {.stripe = put_stripe(0, LARGE), .offset = 20000, .length = 5};
    struct value_place place = place_of(get.stripe, 0);
    overwrite(place.file, place.offset + 1000);
    struct cn_chunk_answer answer;
    ck_assert_uint_eq(cn_answer_fragment(&kv, read_part, store, &get, &answer), ERR_OK);
    ck_assert_uint_eq(answer.message.payload->length, WIRE_BLOCK_BYTES);
    buf_unref(answer.message.payload);
    get.offset = 0;
    ck_assert_uint_eq(cn_answer_fragment(&kv, read_part, store, &get, &answer), ERR_CORRUPT);
    get.stripe.digest++;
    ck_assert_uint_eq(cn_answer_fragment(&kv, read_part, store, &get, &answer), ERR_UPLOAD_GONE);
    remove_store();
}
END_TEST

START_TEST(fragments_do_not_share_a_segment_with_new_chunks)
{
    open_store();
    struct value_place fragment = place_of(put_stripe(0, LARGE), 0);
    struct value_place chunk;
    ck_assert(
        kv_store_place(store, CN_FAMILY_CHUNKS, slice_of(chunk_key, sizeof chunk_key), &chunk));
    ck_assert_str_ne(fragment.file, chunk.file);
    remove_store();
}
END_TEST

/* Whoever is told the place does not wait for the disk (D53). */
START_TEST(a_value_is_in_the_page_cache_when_its_place_is_told)
{
    unsigned char is_there[LARGE / 4096] = {0};
    size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    open_store();
    const struct wire_stripe stripe = put_stripe(0, LARGE);
    const struct value_place place = place_of(stripe, 3);
    int fd = open(place.file, O_RDONLY | O_CLOEXEC);
    ck_assert(fdatasync(fd) == 0 && posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
    (void)place_of(stripe, 3);
    size_t skipped = place.offset % page_bytes;
    size_t length = skipped + place.length;
    void *map = mmap(NULL, length, PROT_READ, MAP_SHARED, fd, (off_t)(place.offset - skipped));
    ck_assert(map != MAP_FAILED && mincore(map, length, is_there) == 0);
    for (size_t page = 0; page * page_bytes < length; page++)
        ck_assert_uint_eq(is_there[page] & 1U, 1);
    (void)munmap(map, length);
    (void)close(fd);
    remove_store();
}
END_TEST

/* Of the pages that hold nothing but the value. */
static size_t missing_pages(const struct value_place *place)
{
    unsigned char is_there[LARGE / 4096] = {0};
    size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    size_t first = (place->offset / page_bytes) + 1;
    size_t count = ((place->offset + place->length) / page_bytes) - first;
    int fd = open(place->file, O_RDONLY | O_CLOEXEC);
    void *map =
        mmap(NULL, count * page_bytes, PROT_READ, MAP_SHARED, fd, (off_t)(first * page_bytes));
    ck_assert(map != MAP_FAILED && mincore(map, count * page_bytes, is_there) == 0);
    (void)munmap(map, count * page_bytes);
    (void)close(fd);
    size_t missing = 0;
    for (size_t page = 0; page < count; page++)
        missing += (is_there[page] & 1U) == 0;
    return missing;
}

START_TEST(a_run_loads_its_chunks_and_nothing_between_them)
{
    enum { CHUNKS = 5, LEFT_OUT = 2 };
    uint8_t keys[CHUNKS][CN_CHUNK_KEY_BYTES];
    struct slice run[CHUNKS];
    static struct value_place places[CHUNKS];
    size_t count = 0;
    open_store();
    for (uint32_t i = 0; i < CHUNKS; i++) {
        cn_work_free(encode(usual, i, LARGE));
        memcpy(keys[i], chunk_key, sizeof chunk_key);
        run[count] = slice_of(keys[i], sizeof chunk_key);
        ck_assert(kv_store_place(store, CN_FAMILY_CHUNKS, run[count], &places[i]));
        count += i != LEFT_OUT;
    }
    int fd = open(places[0].file, O_RDONLY | O_CLOEXEC);
    ck_assert(fdatasync(fd) == 0 && posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0);
    (void)close(fd);
    size_t missing = missing_pages(&places[LEFT_OUT]);
    kv_store_request_run(store, CN_FAMILY_CHUNKS, run, count);
    const time_t deadline = time(NULL) + 30;
    for (uint32_t i = 0; i < CHUNKS; i++)
        while (i != LEFT_OUT && missing_pages(&places[i]) > 0)
            ck_assert(sched_yield() == 0 && time(NULL) < deadline);
    ck_assert_uint_eq(missing_pages(&places[LEFT_OUT]), missing);
    remove_store();
}
END_TEST

START_TEST(the_scrub_reads_fragments_once_and_finds_corrupt_parity_and_missing_files)
{
    open_store();
    const struct wire_stripe stripe = put_stripe(0, LARGE);
    (void)put_stripe(1, LARGE);
    struct scrubbed result = scrub();
    ck_assert(result.corrupt == 0 && result.cost < 1000);
    uint8_t slot = (uint8_t)wire_fragment_slot(&stripe, WIDTH, WIDTH - 1);
    struct value_place place = place_of(stripe, slot);
    overwrite(place.file, place.offset + 1000);
    result = scrub();
    ck_assert(result.corrupt == 1 && result.slot == slot && result.end == ERR_OK);
    kv_store_close(store);
    ck_assert_int_eq(unlink(place.file), 0);
    open_store();
    ck_assert_uint_eq(scrub().corrupt, WIDTH + WIDTH);
    remove_store();
}
END_TEST

START_TEST(a_corrupt_sst_block_costs_its_fragments_and_the_sums)
{
    enum { STRIPES = 200 };
    open_store();
    for (uint32_t i = 0; i < STRIPES; i++)
        (void)put_stripe(i, 100);
    ck_assert_uint_eq(kv_store_flush(store, NULL, 0), ERR_OK);
    struct cn_fragment_name name = {0};
    struct cn_fragment_key sum = cn_fragment_key(CN_SLOT_SUMS, &name, CN_SCOPE_SLOT);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_META, cn_fragment_key_slice(&sum), slice_of_text("sum"), NULL);
    write_batch(batch);

    char text[512];
    glob_t tables;
    ck_assert_int_eq(
        glob(text_format(text, sizeof text, "%s/store/*.sst", directory), 0, NULL, &tables), 0);
    overwrite(tables.gl_pathv[tables.gl_pathc - 1], 100000);
    globfree(&tables);
    ck_assert_uint_eq(scrub().end, ERR_CORRUPT);
    kv_store_close(store);

    struct rebuild_result result;
    ck_assert_uint_eq(rebuild_order(directory, NULL, 0), ERR_OK);
    const struct rebuild_options options = {
        .directory = directory, .cache_bytes = MEMORY, .write_buffer_bytes = MEMORY};
    ck_assert_uint_eq(rebuild_run(&options, &result, text, sizeof text), ERR_OK);
    ck_assert(result.is_done);
    open_store();
    ck_assert_uint_eq(scrub().end, ERR_OK);
    unsigned gone = STRIPES * WIDTH;
    while (cn_fragment_next(&kv, &name, &name) == ERR_OK)
        gone--;
    ck_assert(gone > 0 && gone < STRIPES);
    struct buf *record;
    ck_assert_uint_eq(kv_get(&kv, CN_FAMILY_META, cn_fragment_key_slice(&sum), &record), ERR_OK);
    ck_assert_ptr_null(record);
    remove_store();
}
END_TEST

SUITE_MAIN("test_fragments", the_stored_format_does_not_change,
           chunks_of_any_size_come_back_through_the_parity,
           a_bit_that_flips_before_decoding_is_noticed,
           every_flipped_bit_and_every_truncation_of_a_record_is_found,
           a_range_reads_and_verifies_only_its_blocks,
           fragments_do_not_share_a_segment_with_new_chunks,
           a_value_is_in_the_page_cache_when_its_place_is_told,
           a_run_loads_its_chunks_and_nothing_between_them,
           the_scrub_reads_fragments_once_and_finds_corrupt_parity_and_missing_files,
           a_corrupt_sst_block_costs_its_fragments_and_the_sums)
