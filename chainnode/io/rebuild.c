#include "chainnode/io/rebuild.h"

#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/contract.h"
#include "base/daemon/args.h"
#include "base/store/rebuild/kv_rebuild.h"
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/io/families.h"

enum { FILE_BYTES_MAX = 4096, CHAIN_BYTES = 4 };

/* The order has a line for each chain: its number, after this word if it is kept. Older releases
 * ignore an order that has the word. */
#define KEPT "keep "

/* What goes on, for the functions below. */
struct work {
    struct kv_rebuild *rebuild;
    struct rebuild_chain chains[REBUILD_CHAINS_MAX];
    uint32_t count;
    struct rebuild_result *result;
    char *text;
    size_t text_size;
};

/* ---- the order ---- */

static const char *order_path(const char *directory, char path[FAMILIES_PATH_BYTES])
{
    return text_format(path, FAMILIES_PATH_BYTES, "%s/rebuild", directory);
}

enum err rebuild_order(const char *directory, const struct rebuild_chain *chains, uint32_t count)
{
    char path[FAMILIES_PATH_BYTES];
    struct text text;
    PRE(count <= REBUILD_CHAINS_MAX);
    text_init(&text);
    text_append(&text, "\n"); /* the file is never empty */
    for (uint32_t i = 0; i < count; i++)
        text_append(&text, "%s%u\n", chains[i].is_kept ? KEPT : "", chains[i].chain);
    enum err err = families_write_file(directory, order_path(directory, path),
                                       slice_of(text.data, text.length));
    text_release(&text);
    return err;
}

static bool read_order(const char *directory, struct work *work)
{
    char path[FAMILIES_PATH_BYTES];
    struct buf *contents = NULL;
    if (file_read(order_path(directory, path), FILE_BYTES_MAX, &contents) != ERR_OK)
        return false;
    char copy[FILE_BYTES_MAX + 1];
    memcpy(copy, contents->data, contents->length);
    copy[contents->length] = '\0';
    buf_unref(contents);
    char *save = NULL;
    for (char *line = strtok_r(copy, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save)) {
        uint64_t chain = 0;
        bool is_kept = strncmp(line, KEPT, strlen(KEPT)) == 0;
        line += is_kept ? strlen(KEPT) : 0;
        if (work->count == REBUILD_CHAINS_MAX || !args_parse_u64(line, &chain) ||
            chain >= BOUND_CHAINS)
            return false;
        work->chains[work->count++] = (struct rebuild_chain){(uint32_t)chain, is_kept};
    }
    return true;
}

/* NULL: the order does not name the chain. */
static const struct rebuild_chain *ordered(const struct work *work, uint32_t chain)
{
    for (uint32_t i = 0; i < work->count; i++)
        if (work->chains[i].chain == chain)
            return &work->chains[i];
    return NULL;
}

/* ---- copying ---- */

static enum err copy(struct work *work, unsigned family, struct slice from, struct slice to)
{
    return kv_rebuild_copy(work->rebuild, family, from, to, work->text, work->text_size);
}

/* Copies one family's records of the chains [chain, end_chain). With `gaps` it goes on behind
 * corrupt blocks. */
static enum err copy_family(struct work *work, uint32_t chain, uint32_t end_chain, unsigned family,
                            struct cn_gaps *gaps)
{
    struct kv source = kv_rebuild_source(work->rebuild);
    struct cn_key end = cn_key_chain(end_chain);
    struct slice to = cn_key_slice(&end);
    struct kv_gap_key next = {.length = CHAIN_BYTES};
    bytes_put_u32(next.bytes, chain);
    enum err err = ERR_OK;
    while (err == ERR_OK && !slice_equal(kv_gap_key_slice(&next), to)) {
        err = kv_rebuild_copy_from(work->rebuild, family, &next, to, work->text, work->text_size);
        if (err != ERR_CORRUPT || gaps == NULL)
            return err;
        struct kv_gap_key from = next;
        next.length = CHAIN_BYTES;
        bytes_put_u32(next.bytes, end_chain);
        err = gaps->count < CN_GAPS_MAX
                  ? kv_gap_end(&source, family, kv_gap_key_slice(&from), to, &next)
                  : ERR_OK;
        cn_gaps_add(gaps, family, kv_gap_key_slice(&from), kv_gap_key_slice(&next), true);
        if (err == ERR_OK && ordered(work, chain) != NULL)
            err = kv_rebuild_copy_gap(work->rebuild, family, kv_gap_key_slice(&from),
                                      kv_gap_key_slice(&next), work->text, work->text_size);
        else if (err == ERR_OK)
            err = kv_rebuild_erase(work->rebuild, family, kv_gap_key_slice(&from),
                                   kv_gap_key_slice(&next), work->text, work->text_size);
    }
    return err;
}

/* Every family but META begins with the chain. */
static enum err copy_records(struct work *work, uint32_t chain, uint32_t end_chain,
                             struct cn_gaps *gaps)
{
    enum err err = ERR_OK;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
        if (family != CN_FAMILY_META)
            err = copy_family(work, chain, end_chain, family, gaps);
    return err;
}

/* Chains without a state record: if they have left records, nobody misses the corrupt ones. */
static enum err copy_leftovers(struct work *work, uint32_t chain, uint32_t end_chain)
{
    struct cn_gaps gaps = {0};
    enum err err = copy_records(work, chain, end_chain, &gaps);
    cn_gaps_release(&gaps);
    return err;
}

static enum err mark_incomplete(const struct kv *source, uint32_t chain, struct kv_batch *batch)
{
    struct cn_key key = cn_key_state(chain);
    struct cn_state_row state = {0};
    struct buf *record;
    enum err err = kv_get(source, CN_FAMILY_META, cn_key_slice(&key), &record);
    (void)cn_state_row_decode(buf_slice(record), &state);
    buf_unref(record);
    state.is_complete = false;
    state.is_syncing = true;
    state.trust.is_resumable = false;
    cn_state_row_put(batch, chain, &state);
    return err;
}

static bool is_loss_accepted(const struct kv *source, uint32_t chain)
{
    struct cn_key key = cn_key_sum(chain);
    struct cn_sum_row sum;
    struct buf *record;
    bool is_accepted = kv_get(source, CN_FAMILY_META, cn_key_slice(&key), &record) == ERR_OK &&
                       record != NULL && cn_sum_row_decode(buf_slice(record), &sum) &&
                       sum.is_loss_accepted;
    buf_unref(record);
    return is_accepted;
}

/* The gaps of an earlier rewrite stay. ERR_CORRUPT: a gap is in a family that no sum covers, so
 * nothing can tell which records belong there, and no operator has given them up (R64). */
static enum err mark_gaps(const struct kv *source, uint32_t chain, struct cn_gaps *gaps,
                          struct kv_batch *batch)
{
    for (uint32_t i = 0; i < gaps->count; i++)
        if (!cn_is_summed(gaps->items[i].family) && !is_loss_accepted(source, chain))
            return ERR_CORRUPT;
    struct cn_key key = cn_key_gaps(chain);
    bool is_tainted = false;
    struct buf *record;
    enum err err = kv_get(source, CN_FAMILY_META, cn_key_slice(&key), &record);
    if (record != NULL && !cn_gaps_decode(buf_slice(record), gaps, &is_tainted))
        err = ERR_CORRUPT;
    buf_unref(record);
    record = cn_gaps_encode(gaps, is_tainted);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    buf_unref(record);
    return err;
}

static enum err salvage_chain(struct work *work, const struct rebuild_chain *order)
{
    struct kv source = kv_rebuild_source(work->rebuild);
    struct kv_batch *batch = kv_batch_new();
    struct cn_gaps gaps = {0};
    enum err err = copy_records(work, order->chain, order->chain + 1, &gaps);
    if (err == ERR_OK && !order->is_kept)
        err = mark_incomplete(&source, order->chain, batch);
    else if (err == ERR_OK && gaps.count > 0)
        err = mark_gaps(&source, order->chain, &gaps, batch);
    if (err == ERR_OK && batch->count > 0)
        err = kv_rebuild_write(work->rebuild, batch, work->text, work->text_size);
    kv_batch_free(batch);
    cn_gaps_release(&gaps);
    return err;
}

/* All that cannot be read are found at once: each of them has to be taken out first. */
static enum err copy_chains(struct work *work)
{
    struct kv kv = kv_rebuild_source(work->rebuild);
    struct rebuild_result *result = work->result;
    uint32_t chain = 0;
    bool is_found = true;
    for (;; chain++) {
        uint32_t first = chain;
        enum err err = cn_disk_chain_next(&kv, first, &chain, &is_found);
        if (err == ERR_OK)
            err = copy_leftovers(work, first, is_found ? chain : CN_SET_ASIDE_FIRST);
        if (err != ERR_OK || !is_found)
            return err;
        const struct rebuild_chain *order = ordered(work, chain);
        err =
            order != NULL ? salvage_chain(work, order) : copy_records(work, chain, chain + 1, NULL);
        if (err != ERR_OK && (err != ERR_CORRUPT || order != NULL))
            return err;
        if (err == ERR_CORRUPT && result->unread_count < REBUILD_CHAINS_MAX)
            result->unread[result->unread_count++] = chain;
    }
}

static enum err erase_copy(struct work *work, uint32_t number)
{
    struct cn_key from = cn_key_chain(number);
    struct cn_key to = cn_key_chain(number + 1);
    enum err err = ERR_OK;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
        if (family != CN_FAMILY_META)
            err = kv_rebuild_erase(work->rebuild, family, cn_key_slice(&from), cn_key_slice(&to),
                                   work->text, work->text_size);
    return err;
}

/* No other node has these, so the store is not written anew without them (R62). Those that an
 * operator has discarded are left out, because they may be corrupt. */
static enum err copy_set_aside(struct work *work)
{
    struct kv kv = kv_rebuild_source(work->rebuild);
    struct wire_copy discarded = {.number = CN_SET_ASIDE_FIRST - 1};
    enum err err = ERR_OK;
    for (bool is_last = false; err == ERR_OK && !is_last;) {
        struct cn_key from = cn_key_chain(discarded.number + 1);
        err = cn_set_aside_discarded_next(&kv, discarded.number + 1, &discarded);
        is_last = err == ERR_NOT_FOUND;
        if (is_last)
            err = ERR_OK;
        struct cn_key to = cn_key_chain(is_last ? UINT32_MAX : discarded.number);
        for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
            if (family != CN_FAMILY_META && !slice_equal(cn_key_slice(&from), cn_key_slice(&to)))
                err = copy(work, family, cn_key_slice(&from), cn_key_slice(&to));
        if (err == ERR_OK && !is_last)
            err = erase_copy(work, discarded.number);
    }
    return err;
}

/* Without their sums, the slots are compared with their siblings after the start (R109). */
static enum err erase_slot_sums(struct work *work)
{
    struct cn_fragment_key from = cn_fragment_key(CN_SLOT_SUMS, NULL, CN_SCOPE_ALL);
    struct cn_fragment_key to = cn_fragment_key_end(CN_SLOT_SUMS, NULL, CN_SCOPE_ALL);
    return kv_rebuild_erase(work->rebuild, CN_FAMILY_META, cn_fragment_key_slice(&from),
                            cn_fragment_key_slice(&to), work->text, work->text_size);
}

/* Fragments whose records cannot be read are left out, and rebuilt from their siblings. */
static enum err copy_fragments(struct work *work)
{
    struct kv source = kv_rebuild_source(work->rebuild);
    struct cn_fragment_key end = cn_fragment_key_end(CN_FRAGMENTS, NULL, CN_SCOPE_ALL);
    struct slice to = cn_fragment_key_slice(&end);
    struct kv_gap_key next = {.length = CHAIN_BYTES};
    bytes_put_u32(next.bytes, CN_FRAGMENTS);
    enum err err = ERR_OK;
    while (err == ERR_OK && !slice_equal(kv_gap_key_slice(&next), to)) {
        err = kv_rebuild_copy_from(work->rebuild, CN_FAMILY_CHUNKS, &next, to, work->text,
                                   work->text_size);
        if (err != ERR_CORRUPT)
            return err;
        struct kv_gap_key from = next;
        err = kv_gap_end(&source, CN_FAMILY_CHUNKS, kv_gap_key_slice(&from), to, &next);
        if (err == ERR_OK)
            err = kv_rebuild_copy_gap(work->rebuild, CN_FAMILY_CHUNKS, kv_gap_key_slice(&from),
                                      kv_gap_key_slice(&next), work->text, work->text_size);
        if (err == ERR_OK)
            err = erase_slot_sums(work);
    }
    return err;
}

static enum err write_anew(struct work *work, const struct kv_store_options *options)
{
    enum err err = kv_rebuild_begin(options, &work->rebuild, work->text, work->text_size);
    if (err != ERR_OK)
        return err;
    /* The keys from 0xff on are the store's own, and may be corrupt without harm. */
    err = copy(work, CN_FAMILY_META, slice_of(NULL, 0), slice_of_text("\xff"));
    if (err == ERR_OK)
        err = copy_chains(work);
    if (err == ERR_OK)
        err = copy_set_aside(work);
    if (err == ERR_OK)
        err = copy_fragments(work);
    if (err == ERR_OK && work->result->unread_count > 0)
        err = ERR_CORRUPT;
    if (err == ERR_OK)
        return kv_rebuild_finish(work->rebuild, work->text, work->text_size);
    kv_rebuild_abandon(work->rebuild);
    return err;
}

enum err rebuild_run(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                     struct rebuild_result *ret_result, char *ret_text, size_t text_size)
{
    char path[FAMILIES_PATH_BYTES];
    struct families families;
    struct work work = {.result = ret_result, .text = ret_text, .text_size = text_size};
    *ret_result = (struct rebuild_result){0};
    families_layout(directory, cache_bytes, write_buffer_bytes, &families);
    bool is_whole = kv_rebuild_is_whole(families.path); /* a crash came before the swap's end */
    if (!is_whole && !read_order(directory, &work)) {
        (void)unlink(order_path(directory, path));
        return ERR_OK;
    }
    enum err err = is_whole ? ERR_OK : write_anew(&work, &families.options);
    if (err != ERR_OK) {
        ret_result->has_failed = true;
        ret_result->lacked_space = err == ERR_NO_SPACE;
        if (work.count + ret_result->unread_count > REBUILD_CHAINS_MAX)
            ret_result->unread_count = 0; /* no order can name them all: an empty directory can */
        (void)unlink(order_path(directory, path));
        return ERR_OK;
    }
    err = kv_rebuild_swap(families.path, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    ret_result->is_done = true;
    (void)unlink(order_path(directory, path));
    return ERR_OK;
}
