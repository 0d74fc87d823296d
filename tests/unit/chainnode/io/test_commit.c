/* A commit that stays open on a slow disk (D226), with a real store and its writer. */
#include <semaphore.h>

#include "base/buf.h"
#include "base/store/store_writer.h"
#include "chainnode/io/families.h"
#include "chainnode/io/load/commit.h"
#include "chainnode/io/node.h"
#include "chainnode/io/settings.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

enum { CACHE_BYTES = 16 << 20, HOUR_SECONDS = 3600 };

static struct node node;
static struct commit_cost cost;
static uint8_t submitted;
static uint64_t first_write_batches;

static void submit_chunk(void)
{
    struct kv_batch *batch = kv_batch_new();
    struct buf *chunk = buf_new(FAMILIES_EXTERNAL_BYTES_MIN);
    const uint8_t number = ++submitted;
    memset(chunk->data, number, chunk->length);
    kv_batch_put(batch, CN_FAMILY_CHUNKS, slice_of(&number, 1), slice_of(NULL, 0), chunk);
    buf_unref(chunk);
    atomic_fetch_add(&node.batches_waiting, 1u);
    store_writer_submit(node.writer, number, batch, true);
}

/* As the node's own. Two more chunks arrive during the first write, which has room for one. */
static enum err write_group(void *context, const struct kv_batch *const *batches, size_t count,
                            bool sync)
{
    (void)context;
    (void)sync;
    bool is_first = submitted == 1;
    if (is_first) {
        submit_chunk();
        submit_chunk();
    }
    atomic_store(&node.disk_wait_us, is_first ? HOUR_SECONDS * UINT64_C(1000000) : 0);
    enum err err = commit_write(&node, &cost, batches, count, NULL, 0);
    atomic_fetch_sub(&node.batches_waiting, count);
    return err;
}

static void count_write(void *context)
{
    if (first_write_batches == 0)
        first_write_batches = store_writer_stats(node.writer).batches;
    (void)sem_post(context);
}

START_TEST(no_batch_counts_as_waiting_after_a_commit_has_grown)
{
    static const struct node_settings settings = {.pending_bytes = 64 << 20};
    char directory[256];
    sem_t writes;
    ck_assert_int_eq(sem_init(&writes, 0, 0), 0);
    temp_directory_make(directory, sizeof directory);
    node.settings = &settings;
    ck_assert_int_eq(families_open(directory, CACHE_BYTES, CACHE_BYTES, &node.store, NULL, 0),
                     ERR_OK);
    node.writer = store_writer_new(&(struct store_writer_options){.write = write_group,
                                                                  .wake = count_write,
                                                                  .context = &writes,
                                                                  .group_bytes_max = SIZE_MAX,
                                                                  .group_batches_max = 2});
    submit_chunk();
    struct store_done done[3];
    for (uint32_t count = 0; count < 3;) {
        ck_assert_int_eq(sem_wait(&writes), 0);
        count += store_writer_take(node.writer, done + count, 3 - count);
    }
    ck_assert_int_eq(done[2].err, ERR_OK);
    ck_assert_uint_eq(first_write_batches, 2);
    ck_assert_uint_eq(atomic_load(&node.batches_waiting), 0);
    store_writer_free(node.writer);
    kv_store_close(node.store);
    temp_directory_remove(directory);
    (void)sem_destroy(&writes);
}
END_TEST

SUITE_MAIN("commit", no_batch_counts_as_waiting_after_a_commit_has_grown)
