#include "base/store/rocksdb/kv_witness.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/system/disk_read.h"
#include "base/text.h"

enum { WITNESS_BYTES = 16, NAME_BYTES = 64 };

#define SYNCED_ATTRIBUTE "user.catena.synced" /* u64, big-endian */

static int open_file(const char *directory, const char *name, int flags)
{
    struct text path;
    text_init(&path);
    text_append(&path, "%s/%s", directory, name);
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
    int fd = open_file(directory, "witness", O_RDONLY);
    uint64_t synced = read_witness(fd);
    if (fd >= 0)
        close(fd);
    return synced;
}

enum err kv_witness_open(const char *directory, uint64_t found, int *ret_fd, char *ret_text,
                         size_t text_size)
{
    *ret_fd = open_file(directory, "witness", O_RDWR | O_CREAT);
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
    /* On a bad sector, every write would wait for the disk to fail a read of the old block. */
    if (pwrite(fd, bytes, sizeof bytes, 0) < 0 && disk_read_is_damage(errno) &&
        ftruncate(fd, 0) == 0)
        (void)!pwrite(fd, bytes, sizeof bytes, 0);
}

static int open_manifest(const char *directory)
{
    char name[NAME_BYTES];
    int fd = open_file(directory, "CURRENT", O_RDONLY);
    if (fd < 0)
        return -1;
    ssize_t length = read(fd, name, sizeof name);
    close(fd);
    if (length < 2 || name[length - 1] != '\n')
        return -1;
    name[length - 1] = '\0';
    return open_file(directory, name, O_RDONLY);
}

/* The length is taken before the sync: a compaction may be appending. */
void kv_witness_record_manifest(const char *directory)
{
    struct stat status;
    uint8_t synced[8];
    int fd = open_manifest(directory);
    if (fd < 0)
        return;
    if (fstat(fd, &status) == 0 && fdatasync(fd) == 0) {
        bytes_put_u64(synced, (uint64_t)status.st_size);
        (void)fsetxattr(fd, SYNCED_ATTRIBUTE, synced, sizeof synced, 0);
    }
    close(fd);
}

uint64_t kv_witness_read_manifest(const char *path)
{
    uint8_t synced[8];
    return getxattr(path, SYNCED_ATTRIBUTE, synced, sizeof synced) == sizeof synced
               ? bytes_get_u64(synced)
               : 0;
}
