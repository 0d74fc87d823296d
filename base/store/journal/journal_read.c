/* Reading the journal at the start. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/store/journal/journal_format.h"
#include "base/system/file.h"
#include "base/text.h"

struct reading {
    const char *directory;
    journal_visit *visit;
    void *context;
    uint64_t sequence; /* of the last record */
    char *text;
    size_t text_size;
};

__attribute__((format(printf, 3, 4))) static enum err tell(const struct reading *reading,
                                                           enum err err, const char *format, ...)
{
    if (reading->text == NULL || reading->text_size == 0)
        return err;
    char what[300];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);
    text_format(reading->text, reading->text_size, "the WAL (journal) in %.200s: %s",
                reading->directory, what);
    return err;
}

static enum err read_whole(int fd, struct buf **ret_bytes)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return err_of_errno(errno);
    struct buf *bytes = buf_new((size_t)status.st_size);
    size_t done = 0;
    while (done < bytes->length) {
        ssize_t got = pread(fd, bytes->data + done, bytes->length - done, (off_t)done);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0) {
            buf_unref(bytes);
            return ERR_IO;
        }
        done += (size_t)got;
    }
    *ret_bytes = bytes;
    return ERR_OK;
}

static enum err read_segment(const struct reading *reading, uint64_t segment,
                             struct buf **ret_bytes)
{
    char path[JOURNAL_PATH_BYTES];
    int fd = open(journal_path(reading->directory, segment, path), O_RDONLY | O_CLOEXEC);
    enum err err = fd < 0 ? err_of_errno(errno) : read_whole(fd, ret_bytes);
    if (fd >= 0)
        close(fd);
    if (err == ERR_NOT_FOUND)
        return tell(reading, ERR_CORRUPT, "segment %llu is missing", (unsigned long long)segment);
    return err == ERR_OK ? err
                         : tell(reading, err, "segment %llu cannot be read: %s",
                                (unsigned long long)segment, err_text(err));
}

static bool header_at(struct slice bytes, uint64_t segment, size_t offset,
                      struct journal_header *ret_header)
{
    return bytes.length >= JOURNAL_HEADER_BYTES && offset <= bytes.length - JOURNAL_HEADER_BYTES &&
           journal_header_decode(bytes.data + offset, ret_header) &&
           ret_header->segment == segment && ret_header->offset == offset;
}

static bool record_at(struct slice bytes, uint64_t segment, size_t offset,
                      struct journal_header *ret_header)
{
    if (!header_at(bytes, segment, offset, ret_header))
        return false;
    size_t begin = offset + JOURNAL_HEADER_BYTES;
    return ret_header->length <= bytes.length - begin &&
           checksum_bytes(slice_of(bytes.data + begin, ret_header->length)) == ret_header->checksum;
}

/* Something behind the offset was written when the record that is missing there was on stable
 * storage. */
static bool is_cut_short(struct slice bytes, uint64_t segment, size_t offset, uint64_t missing)
{
    struct journal_header later;
    for (; offset + JOURNAL_HEADER_BYTES <= bytes.length; offset += JOURNAL_ALIGNMENT)
        if (bytes.data[offset] == 'C' && header_at(bytes, segment, offset, &later) &&
            later.synced >= missing)
            return true;
    return false;
}

static enum err visit_segment(struct reading *reading, uint64_t segment, struct slice bytes)
{
    size_t offset = 0;
    struct journal_header header;
    while (record_at(bytes, segment, offset, &header) && header.kind != JOURNAL_SEAL &&
           (offset == 0
                ? header.kind == JOURNAL_BEGIN
                : header.kind != JOURNAL_BEGIN && header.sequence == reading->sequence + 1)) {
        size_t begin = offset + JOURNAL_HEADER_BYTES;
        size_t end = begin + header.length;
        const struct journal_record record = {
            .is_first = offset == 0,
            .sequence = header.sequence,
            .body = slice_of(bytes.data + begin, header.length),
            .segment = slice_of(bytes.data, end),
        };
        if (offset == 0 && reading->sequence != 0 && header.sequence != reading->sequence + 1)
            return tell(reading, ERR_CORRUPT,
                        "updates %llu to %llu are damaged or missing before segment %llu",
                        (unsigned long long)reading->sequence + 1,
                        (unsigned long long)header.sequence - 1, (unsigned long long)segment);
        enum err err =
            header.kind == JOURNAL_MARK ? ERR_OK : reading->visit(reading->context, &record);
        if (err != ERR_OK)
            return tell(reading, err, "update %llu cannot be applied: %s",
                        (unsigned long long)header.sequence, err_text(err));
        reading->sequence = header.sequence;
        offset = journal_aligned(end);
    }
    /* A segment gets its name when its first record is on stable storage. */
    if (offset == 0 || is_cut_short(bytes, segment, offset, reading->sequence + 1))
        return tell(reading, ERR_CORRUPT, "segment %llu is damaged at byte %llu",
                    (unsigned long long)segment, (unsigned long long)offset);
    return ERR_OK;
}

static enum err settle_file(const char *path, const struct journal_system *system)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? ERR_OK : err_of_errno(errno);
    enum err err = system->fdatasync(fd) == 0 ? ERR_OK : ERR_DISK_LOST;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* it is read from the disk again */
    close(fd);
    return err;
}

enum err journal_settle(const char *directory, const struct journal_system *system)
{
    const struct journal_system kernel = {.pwritev = pwritev, .fdatasync = fdatasync};
    char path[JOURNAL_PATH_BYTES];
    uint64_t *segments = NULL;
    size_t count = 0;
    enum err err = journal_list(directory, &segments, &count);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err; /* who reads it tells */
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        err = settle_file(journal_path(directory, segments[i], path),
                          system != NULL ? system : &kernel);
    mem_free(segments);
    return err;
}

static bool is_sealed(struct slice bytes, uint64_t segment)
{
    struct journal_header header;
    for (size_t offset = 0; record_at(bytes, segment, offset, &header);
         offset = journal_aligned(offset + JOURNAL_HEADER_BYTES + header.length))
        if (header.kind == JOURNAL_SEAL)
            return true;
    return false;
}

/* Before any record is visited: the tables may be ahead of the segments that are left. */
static enum err check_newest(const struct reading *reading, uint64_t newest)
{
    struct buf *bytes = NULL;
    enum err err = read_segment(reading, newest, &bytes);
    if (err == ERR_OK && is_sealed(buf_slice(bytes), newest))
        err = tell(reading, ERR_CORRUPT, "segment %llu is missing", (unsigned long long)newest + 1);
    buf_unref(bytes);
    return err;
}

/* The newest one says where to begin. */
static enum err find_oldest(const struct reading *reading, uint64_t newest, uint64_t *ret_oldest)
{
    char path[JOURNAL_PATH_BYTES];
    uint8_t bytes[JOURNAL_HEADER_BYTES];
    struct journal_header header;
    int fd = open(journal_path(reading->directory, newest, path), O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return tell(reading, err_of_errno(errno), "segment %llu cannot be read: %s",
                    (unsigned long long)newest, err_text(err_of_errno(errno)));
    ssize_t got = pread(fd, bytes, sizeof bytes, 0);
    close(fd);
    if (got < 0)
        return tell(reading, ERR_IO, "segment %llu cannot be read", (unsigned long long)newest);
    if (!header_at(slice_of(bytes, (size_t)got), newest, 0, &header) ||
        header.kind != JOURNAL_BEGIN || header.oldest == 0 || header.oldest > newest)
        return tell(reading, ERR_CORRUPT, "segment %llu is damaged at its beginning",
                    (unsigned long long)newest);
    *ret_oldest = header.oldest;
    return ERR_OK;
}

enum err journal_read(const char *directory, journal_visit *visit, void *context,
                      struct journal_end *ret_end, char *ret_text, size_t text_size)
{
    struct reading reading = {.directory = directory,
                              .visit = visit,
                              .context = context,
                              .text = ret_text,
                              .text_size = text_size};
    uint64_t *segments = NULL;
    size_t count = 0;
    enum err err = journal_list(directory, &segments, &count);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        return tell(&reading, err, "%s", err_text(err));
    if (count == 0)
        return tell(&reading, ERR_CORRUPT, "it is missing");
    uint64_t newest = segments[count - 1];
    mem_free(segments);
    uint64_t oldest = 0;
    err = check_newest(&reading, newest);
    if (err == ERR_OK)
        err = find_oldest(&reading, newest, &oldest);
    for (uint64_t segment = oldest; err == ERR_OK && segment <= newest; segment++) {
        struct buf *bytes = NULL;
        err = read_segment(&reading, segment, &bytes);
        if (err == ERR_OK)
            err = visit_segment(&reading, segment, buf_slice(bytes));
        buf_unref(bytes);
    }
    if (err == ERR_OK)
        *ret_end = (struct journal_end){.segment = newest, .sequence = reading.sequence};
    return err;
}
