#include "base/store/rocksdb/kv_witness.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"

enum { WITNESS_BYTES = 16 };

enum err kv_witness_open(const char *directory, uint64_t found, int *ret_fd, char *ret_text,
                         size_t text_size)
{
    struct text path;
    text_init(&path);
    text_append(&path, "%s/witness", directory);
    *ret_fd = open(text_cstr(&path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    text_release(&path);
    uint8_t bytes[WITNESS_BYTES];
    if (*ret_fd < 0 || pread(*ret_fd, bytes, sizeof bytes, 0) != WITNESS_BYTES ||
        bytes_get_u64(bytes + 8) != checksum_bytes(slice_of(bytes, 8)))
        return ERR_OK;
    uint64_t synced = bytes_get_u64(bytes);
    if (found >= synced)
        return ERR_OK;
    if (ret_text != NULL)
        text_format(ret_text, text_size,
                    "its write-ahead log is damaged or cut short: the last %llu changes that were "
                    "on stable storage are gone",
                    (unsigned long long)(synced - found));
    return ERR_CORRUPT;
}

void kv_witness_record(int fd, uint64_t sequence)
{
    uint8_t bytes[WITNESS_BYTES];
    bytes_put_u64(bytes, sequence);
    bytes_put_u64(bytes + 8, checksum_bytes(slice_of(bytes, 8)));
    (void)!pwrite(fd, bytes, sizeof bytes, 0);
}
