/* How far RocksDB's write-ahead log was on stable storage, in a file beside it.
 *
 * RocksDB ends the replay at the first record that it cannot read, and says nothing: it cannot tell
 * rot from a tail that a power cut tore. Its stricter modes refuse such tails too, and then one
 * power cut could keep all masters down. With this file the two differ.
 *
 *   offset  bytes  integers are big-endian
 *        0      8  RocksDB's sequence number after a sync
 *        8      8  XXH3 of that
 *
 * It is written after each sync and never synced itself: whatever survives of it is true. A file
 * that is missing or torn says nothing. Older releases ignore it, and their writes keep it true. */
#include <fcntl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/store/kv_store_internal.h"
#include "base/text.h"

enum { WITNESS_BYTES = 16 };

enum err kv_witness_open(struct kv_store *store, char *ret_text, size_t text_size)
{
    struct text path;
    text_init(&path);
    text_append(&path, "%s/witness", store->directory);
    store->witness_fd = open(text_cstr(&path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    text_release(&path);
    uint8_t bytes[WITNESS_BYTES];
    if (store->witness_fd < 0 ||
        pread(store->witness_fd, bytes, sizeof bytes, 0) != WITNESS_BYTES ||
        bytes_get_u64(bytes + 8) != checksum_bytes(slice_of(bytes, 8)))
        return ERR_OK;
    uint64_t synced = bytes_get_u64(bytes);
    uint64_t found = rocksdb_get_latest_sequence_number(store->db);
    if (found >= synced)
        return ERR_OK;
    if (ret_text != NULL)
        text_format(ret_text, text_size,
                    "its write-ahead log is damaged or cut short: the last %llu changes that were "
                    "on stable storage are gone",
                    (unsigned long long)(synced - found));
    return ERR_CORRUPT;
}

void kv_witness_synced(struct kv_store *store)
{
    uint8_t bytes[WITNESS_BYTES];
    if (store->witness_fd < 0)
        return;
    bytes_put_u64(bytes, rocksdb_get_latest_sequence_number(store->db));
    bytes_put_u64(bytes + 8, checksum_bytes(slice_of(bytes, 8)));
    (void)!pwrite(store->witness_fd, bytes, sizeof bytes, 0);
}

void kv_witness_close(struct kv_store *store)
{
    if (store->witness_fd >= 0)
        close(store->witness_fd);
}
