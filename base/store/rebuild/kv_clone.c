/* RocksDB's C interface can drop an SST file only from the last level. So this appends the record
 * to the manifest itself, as "ldb unsafe_remove_sst_file" does. The format is that of LevelDB,
 * which every version of RocksDB reads (db/log_format.h, db/version_edit.h):
 *
 *   the file is cut into blocks of 32 KiB, and a record into fragments that stay within a block
 *   fragment  masked CRC-32C of type and data u32, length u16, type u8, data; little-endian
 *   record    varints: a tag, then its values */
#include "base/store/rebuild/kv_clone.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/store/rocksdb/kv_format.h"
#include "base/system/file.h"
#include "base/text.h"

enum { BLOCK_BYTES = 32768, HEADER_BYTES = 7, RECORD_BYTES_MAX = 32, NAME_BYTES_MAX = 64 };
enum fragment { FRAGMENT_FULL = 1, FRAGMENT_FIRST = 2, FRAGMENT_LAST = 4 };
enum { TAG_DELETED_FILE = 6, TAG_COLUMN_FAMILY = 200 };

static const char *path_of(const char *directory, const char *name, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", directory, name);
}

static enum err write_at(int fd, const uint8_t *bytes, size_t length, off_t offset)
{
    for (size_t done = 0; done < length;) {
        ssize_t written = pwrite(fd, bytes + done, length - done, offset + (off_t)done);
        if (written <= 0)
            return written < 0 ? err_of_errno(errno) : ERR_IO;
        done += (size_t)written;
    }
    return ERR_OK;
}

static enum err sync_and_close(int fd, enum err err)
{
    if (err == ERR_OK && fdatasync(fd) != 0)
        err = err_of_errno(errno);
    close(fd);
    return err;
}

/* ---- making one ---- */

static enum err copy_bytes(int from, int to)
{
    uint8_t bytes[BLOCK_BYTES];
    for (off_t offset = 0;;) {
        ssize_t length = pread(from, bytes, sizeof bytes, offset);
        if (length <= 0)
            return length < 0 ? err_of_errno(errno) : ERR_OK;
        enum err err = write_at(to, bytes, (size_t)length, offset);
        if (err != ERR_OK)
            return err;
        offset += length;
    }
}

static enum err copy_file(const char *from, const char *to)
{
    int source = open(from, O_RDONLY | O_CLOEXEC);
    if (source < 0)
        return err_of_errno(errno);
    int target = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    enum err err =
        target < 0 ? err_of_errno(errno) : sync_and_close(target, copy_bytes(source, target));
    close(source);
    return err;
}

static enum err share_file(const char *from, const char *to)
{
    if (link(from, to) == 0)
        return ERR_OK;
    return errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS ? copy_file(from, to)
                                                                    : err_of_errno(errno);
}

static bool ends_with(const char *name, const char *end)
{
    size_t length = strlen(name);
    return length >= strlen(end) && strcmp(name + length - strlen(end), end) == 0;
}

static bool is_shared(const char *name)
{
    return ends_with(name, ".sst") || ends_with(name, ".log") || ends_with(name, ".journal") ||
           strcmp(name, "CURRENT") == 0 || strcmp(name, "IDENTITY") == 0;
}

static enum err share_files(const char *from, const char *to)
{
    char source[PATH_MAX];
    char target[PATH_MAX];
    DIR *names = opendir(from);
    if (names == NULL)
        return err_of_errno(errno);
    enum err err = directory_make(to);
    while (err == ERR_OK) {
        errno = 0;
        const struct dirent *entry = readdir(names);
        if (entry == NULL) {
            err = errno == 0 ? file_sync_directory_of(path_of(to, "any", target)) : ERR_IO;
            break;
        }
        if (is_shared(entry->d_name))
            err = share_file(path_of(from, entry->d_name, source),
                             path_of(to, entry->d_name, target));
    }
    (void)closedir(names);
    return err;
}

/* The file CURRENT has one line with that name. */
static enum err find_manifest(const char *directory, char name[NAME_BYTES_MAX])
{
    char path[PATH_MAX];
    struct buf *line = NULL;
    enum err err = file_read(path_of(directory, "CURRENT", path), NAME_BYTES_MAX - 1, &line);
    if (err != ERR_OK)
        return err;
    memcpy(name, line->data, line->length);
    name[line->length] = '\0';
    name[strcspn(name, "\n")] = '\0';
    buf_unref(line);
    return ERR_OK;
}

enum err kv_clone_make(const char *from, const char *to)
{
    char name[NAME_BYTES_MAX];
    char source[PATH_MAX];
    char target[PATH_MAX];
    enum err err = find_manifest(from, name);
    if (err == ERR_OK)
        err = share_files(from, to);
    if (err == ERR_OK)
        err = copy_file(path_of(from, name, source), path_of(to, name, target));
    if (err == ERR_OK && access(path_of(from, "journal", source), F_OK) == 0)
        err = share_files(source, path_of(to, "journal", target));
    return err;
}

/* ---- the manifest ---- */

static size_t put_varint(uint8_t *out, uint64_t value)
{
    size_t length = 0;
    for (; value >= 0x80; value >>= 7)
        out[length++] = (uint8_t)(value | 0x80);
    out[length++] = (uint8_t)value;
    return length;
}

static size_t left_in_block(off_t offset)
{
    return (size_t)(BLOCK_BYTES - offset % BLOCK_BYTES);
}

/* The end of a block that is too short for a header is filled with zeros. */
static off_t fragment_at(off_t offset)
{
    return left_in_block(offset) < HEADER_BYTES ? offset + (off_t)left_in_block(offset) : offset;
}

/* Behind the last complete record. RocksDB ignores one that a crash has torn, but only at the end
 * of the file. */
static enum err find_end(int fd, off_t *ret_end)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return err_of_errno(errno);
    *ret_end = 0;
    for (off_t at = 0; at + HEADER_BYTES <= status.st_size; at = fragment_at(at)) {
        uint8_t header[HEADER_BYTES];
        if (pread(fd, header, sizeof header, at) != HEADER_BYTES)
            return ERR_IO;
        at += HEADER_BYTES + header[4] + header[5] * 256;
        if (at <= status.st_size && (header[6] == FRAGMENT_FULL || header[6] == FRAGMENT_LAST))
            *ret_end = at;
    }
    return ERR_OK;
}

/* Advances *at. */
static enum err write_fragment(int fd, off_t *at, enum fragment type, const uint8_t *data,
                               size_t length)
{
    uint8_t bytes[HEADER_BYTES + RECORD_BYTES_MAX] = {[4] = (uint8_t)length, [6] = (uint8_t)type};
    memcpy(bytes + HEADER_BYTES, data, length);
    uint32_t crc = kv_format_crc(slice_of(bytes + HEADER_BYTES - 1, length + 1));
    for (unsigned i = 0; i < 4; i++)
        bytes[i] = (uint8_t)(crc >> 8 * i);
    enum err err = write_at(fd, bytes, HEADER_BYTES + length, *at);
    *at += (off_t)(HEADER_BYTES + length);
    return err;
}

static enum err append_record(int fd, const uint8_t *record, size_t length)
{
    off_t at = 0;
    enum err err = find_end(fd, &at);
    if (err != ERR_OK)
        return err;
    if (ftruncate(fd, at) != 0)
        return err_of_errno(errno);
    at = fragment_at(at);
    size_t first = left_in_block(at) - HEADER_BYTES;
    if (length <= first)
        return write_fragment(fd, &at, FRAGMENT_FULL, record, length);
    err = write_fragment(fd, &at, FRAGMENT_FIRST, record, first);
    return err == ERR_OK ? write_fragment(fd, &at, FRAGMENT_LAST, record + first, length - first)
                         : err;
}

enum err kv_clone_drop_table(const char *directory, uint32_t family_id, int level, uint64_t number)
{
    const uint64_t fields[] = {TAG_DELETED_FILE, (uint64_t)level, number, TAG_COLUMN_FAMILY,
                               family_id};
    uint8_t record[RECORD_BYTES_MAX];
    size_t length = 0;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        length += put_varint(record + length, fields[i]);
    char name[NAME_BYTES_MAX];
    char path[PATH_MAX];
    enum err err = find_manifest(directory, name);
    if (err != ERR_OK)
        return err;
    int fd = open(path_of(directory, name, path), O_RDWR | O_CLOEXEC);
    return fd < 0 ? err_of_errno(errno) : sync_and_close(fd, append_record(fd, record, length));
}
