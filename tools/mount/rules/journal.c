#include "tools/mount/rules/journal.h"

#include <inttypes.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"

struct path journal_key(const struct journal *journal)
{
    struct path key;
    uint64_t high = 0;
    uint64_t low = 0;
    hash_bytes_wide(path_slice(&journal->from), 0, &high, &low);
    key.length = strlen(text_format(key.bytes, sizeof key.bytes,
                                    JOURNAL_PREFIX "%016" PRIx64 "%016" PRIx64, high, low));
    return key;
}

static bool ends_with_slash(const struct path *key)
{
    return key->bytes[key->length - 1] == '/';
}

bool journal_is_of_directory(const struct journal *journal)
{
    return ends_with_slash(&journal->from);
}

size_t journal_encode(const struct journal *journal, uint8_t *out)
{
    out[0] = (uint8_t)journal->state;
    bytes_put_u64(out + 1, journal->nonce);
    bytes_put_u64(out + 9, journal->source.epoch);
    bytes_put_u64(out + 17, journal->source.lsn);
    bytes_put_u64(out + 25, journal->replaced.epoch);
    bytes_put_u64(out + 33, journal->replaced.lsn);
    bytes_put_u32(out + 41, (uint32_t)journal->from.length);
    memcpy(out + JOURNAL_HEAD_BYTES, journal->from.bytes, journal->from.length);
    memcpy(out + JOURNAL_HEAD_BYTES + journal->from.length, journal->to.bytes, journal->to.length);
    return JOURNAL_HEAD_BYTES + journal->from.length + journal->to.length;
}

/* A directory that moves into itself would do so without end. */
static bool is_possible(const struct journal *journal)
{
    struct slice from = path_slice(&journal->from);
    struct slice to = path_slice(&journal->to);
    if (!journal_is_of_directory(journal))
        return journal->state == JOURNAL_COMMITTED && !ends_with_slash(&journal->to) &&
               !slice_equal(from, to);
    return ends_with_slash(&journal->to) && !slice_starts_with(to, from) &&
           !slice_starts_with(from, to);
}

bool journal_decode(struct slice bytes, struct journal *ret_journal)
{
    if (bytes.length < JOURNAL_HEAD_BYTES || bytes.data[0] < JOURNAL_COMMITTED ||
        bytes.data[0] > JOURNAL_ROLLING_BACK)
        return false;
    const uint8_t *keys = bytes.data + JOURNAL_HEAD_BYTES;
    size_t both = bytes.length - JOURNAL_HEAD_BYTES;
    size_t first = bytes_get_u32(bytes.data + 41);
    *ret_journal = (struct journal){
        .state = (enum journal_state)bytes.data[0],
        .nonce = bytes_get_u64(bytes.data + 1),
        .source = {bytes_get_u64(bytes.data + 9), bytes_get_u64(bytes.data + 17)},
        .replaced = {bytes_get_u64(bytes.data + 25), bytes_get_u64(bytes.data + 33)},
    };
    return first > 0 && first < both && path_append(&ret_journal->from, slice_of(keys, first)) &&
           path_append(&ret_journal->to, slice_of(keys + first, both - first)) &&
           is_possible(ret_journal);
}

static bool swap_prefix(struct slice key, const struct path *old, const struct path *new,
                        struct path *ret_key)
{
    *ret_key = *new;
    return path_append(ret_key, slice_of(key.data + old->length, key.length - old->length));
}

bool journal_target(const struct journal *journal, struct slice key, struct path *ret_key)
{
    return swap_prefix(key, &journal->from, &journal->to, ret_key);
}

bool journal_source(const struct journal *journal, struct slice key, struct path *ret_key)
{
    return swap_prefix(key, &journal->to, &journal->from, ret_key);
}
