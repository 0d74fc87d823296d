#include "base/store/rocksdb/kv_witness.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"

enum { WITNESS_BYTES = 16 };

static int open_witness(const char *directory, int flags)
{
    struct text path;
    text_init(&path);
    text_append(&path, "%s/witness", directory);
    int fd = open(text_cstr(&path), flags | O_CLOEXEC, 0600);
    text_release(&path);
    return fd;
}

static uint64_t read_witness(int fd)
{
    uint8_t bytes[WITNESS_BYTES];
    if (fd < 0 || pread(fd, bytes, sizeof bytes, 0) != WITNESS_BYTES ||
        bytes_get_u64(bytes + 8) != checksum_bytes(slice_of(bytes, 8)))
        return 0;
    return bytes_get_u64(bytes);
}

uint64_t kv_witness_read(const char *directory)
{
    int fd = open_witness(directory, O_RDONLY);
    uint64_t synced = read_witness(fd);
    if (fd >= 0)
        close(fd);
    return synced;
}

enum err kv_witness_open(const char *directory, uint64_t found, int *ret_fd, char *ret_text,
                         size_t text_size)
{
    *ret_fd = open_witness(directory, O_RDWR | O_CREAT);
    uint64_t synced = read_witness(*ret_fd);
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
