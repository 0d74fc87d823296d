/* Reading the journal at the start. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/store/journal/journal_format.h"
#include "base/system/disk_read.h"
#include "base/system/file.h"
#include "base/text.h"

struct reading {
    const char *directory;
    journal_visit *visit;
    void *context;
    uint64_t newest;   /* segment */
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

/* The file of a segment. Blocks that cannot be read hold zeros. */
struct contents {
    struct buf *bytes;
    bool *is_bad; /* for each block */
};

static void contents_release(struct contents *contents)
{
    buf_unref(contents->bytes);
    mem_free(contents->is_bad);
}

static bool has_bad_block(const struct contents *contents, uint64_t offset, uint64_t length)
{
    for (uint64_t at = offset - offset % DISK_BLOCK_BYTES;
         at < offset + length && at < contents->bytes->length; at += DISK_BLOCK_BYTES)
        if (contents->is_bad[at / DISK_BLOCK_BYTES])
            return true;
    return false;
}

static enum err read_whole(int fd, const char *directory, struct contents *ret_contents)
{
    struct stat status;
    if (fstat(fd, &status) != 0)
        return disk_read_err(directory, errno);
    size_t length = (size_t)status.st_size;
    ret_contents->bytes = buf_new(length);
    ret_contents->is_bad = mem_calloc(length / DISK_BLOCK_BYTES + 1, sizeof(bool));
    return disk_read_around(fd, directory, 0, ret_contents->bytes->data, length,
                            ret_contents->is_bad);
}

/* The caller releases the contents, also after an error. */
static enum err read_segment(const struct reading *reading, uint64_t segment,
                             struct contents *ret_contents)
{
    char path[JOURNAL_PATH_BYTES];
    *ret_contents = (struct contents){0};
    int fd = open(journal_path(reading->directory, segment, path), O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return tell(reading, ERR_CORRUPT, "segment %llu is missing", (unsigned long long)segment);
    enum err err = fd < 0 ? disk_read_err(reading->directory, errno)
                          : read_whole(fd, reading->directory, ret_contents);
    if (fd >= 0)
        close(fd);
    return err == ERR_OK ? err
                         : tell(reading, err, "segment %llu cannot be read: %s",
                                (unsigned long long)segment, err_text(err));
}

/* Something behind the offset was written when the record that is missing there was on stable
 * storage. */
static bool is_cut_short(struct slice bytes, uint64_t segment, size_t offset, uint64_t missing)
{
    struct journal_header later;
    for (; offset + JOURNAL_HEADER_BYTES <= bytes.length; offset += JOURNAL_ALIGNMENT)
        if (bytes.data[offset] == 'C' && journal_header_at(bytes, segment, offset, &later) &&
            later.synced >= missing)
            return true;
    return false;
}

/* No intact record begins at the offset. True: one may be there, in part on a bad block. Records
 * follow each other without a gap, so bad blocks farther on have never held one. */
static bool may_hide_record(const struct contents *contents, uint64_t segment, size_t offset)
{
    struct slice bytes = buf_slice(contents->bytes);
    struct journal_header header;
    if (journal_header_at(bytes, segment, offset, &header))
        return has_bad_block(contents, offset, JOURNAL_HEADER_BYTES + header.length);
    return has_bad_block(contents, offset, JOURNAL_HEADER_BYTES) &&
           (has_bad_block(contents, offset, 1) || bytes.data[offset] == 'C');
}

static enum err visit_segment(struct reading *reading, uint64_t segment,
                              const struct contents *contents)
{
    struct slice bytes = buf_slice(contents->bytes);
    size_t offset = 0;
    struct journal_header header;
    while (journal_record_at(bytes, segment, offset, &header) && header.kind != JOURNAL_SEAL &&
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
    /* A segment gets its name when its first record is on stable storage. If it has a successor,
     * that one's first record shows whether any are missing. */
    if (offset == 0 || is_cut_short(bytes, segment, offset, reading->sequence + 1) ||
        (segment == reading->newest && may_hide_record(contents, segment, offset)))
        return tell(reading, ERR_CORRUPT, "segment %llu is damaged at byte %llu",
                    (unsigned long long)segment, (unsigned long long)offset);
    return ERR_OK;
}

static enum err settle_file(const char *directory, uint64_t segment,
                            const struct journal_system *system)
{
    char path[JOURNAL_PATH_BYTES];
    int fd = open(journal_path(directory, segment, path), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        enum err err = disk_read_err(directory, errno);
        return err == ERR_CORRUPT ? ERR_OK : err; /* journal_read reports it, if it is needed */
    }
    enum err err = ERR_OK;
    if (system->fdatasync(fd) != 0)
        err = err_of_errno(errno) == ERR_NO_SPACE ? ERR_NO_SPACE : ERR_DISK_LOST;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* it is read from the disk again */
    close(fd);
    return err;
}

enum err journal_settle(const char *directory, const struct journal_system *system)
{
    const struct journal_system kernel = {.pwritev = pwritev, .fdatasync = fdatasync};
    uint64_t *segments = NULL;
    size_t count = 0;
    enum err err = journal_list(directory, &segments, &count);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err; /* who reads it tells */
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        err = settle_file(directory, segments[i], system != NULL ? system : &kernel);
    mem_free(segments);
    return err;
}

static bool is_sealed(struct slice bytes, uint64_t segment)
{
    struct journal_header header;
    for (size_t offset = 0; journal_record_at(bytes, segment, offset, &header);
         offset = journal_aligned(offset + JOURNAL_HEADER_BYTES + header.length))
        if (header.kind == JOURNAL_SEAL)
            return true;
    return false;
}

/* The newest segment says where to begin. Its seal is looked for before any record is visited: the
 * tables may be ahead of the segments that are left. */
static enum err find_oldest(const struct reading *reading, uint64_t *ret_oldest)
{
    uint64_t newest = reading->newest;
    struct contents contents;
    struct journal_header header = {0};
    enum err err = read_segment(reading, newest, &contents);
    if (err == ERR_OK && is_sealed(buf_slice(contents.bytes), newest))
        err = tell(reading, ERR_CORRUPT, "segment %llu is missing", (unsigned long long)newest + 1);
    if (err == ERR_OK &&
        (!journal_header_at(buf_slice(contents.bytes), newest, 0, &header) ||
         header.kind != JOURNAL_BEGIN || header.oldest == 0 || header.oldest > newest))
        err = tell(reading, ERR_CORRUPT, "segment %llu is damaged at its beginning",
                   (unsigned long long)newest);
    contents_release(&contents);
    *ret_oldest = header.oldest;
    return err;
}

static enum err check_end(const struct reading *reading)
{
    char path[JOURNAL_PATH_BYTES];
    uint8_t synced[8];
    if (getxattr(journal_path(reading->directory, reading->newest, path), JOURNAL_SYNCED_ATTRIBUTE,
                 synced, sizeof synced) != sizeof synced ||
        bytes_get_u64(synced) <= reading->sequence)
        return ERR_OK;
    return tell(reading, ERR_CORRUPT, "updates %llu to %llu are missing at the end of segment %llu",
                (unsigned long long)reading->sequence + 1,
                (unsigned long long)bytes_get_u64(synced), (unsigned long long)reading->newest);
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
    reading.newest = segments[count - 1];
    mem_free(segments);
    uint64_t oldest = 0;
    bool has_bad_blocks = false;
    err = find_oldest(&reading, &oldest);
    for (uint64_t segment = oldest; err == ERR_OK && segment <= reading.newest; segment++) {
        struct contents contents;
        err = read_segment(&reading, segment, &contents);
        if (err == ERR_OK) {
            has_bad_blocks = has_bad_blocks || has_bad_block(&contents, 0, contents.bytes->length);
            err = visit_segment(&reading, segment, &contents);
        }
        contents_release(&contents);
    }
    if (err == ERR_OK)
        err = check_end(&reading);
    if (err == ERR_OK)
        *ret_end = (struct journal_end){.segment = reading.newest,
                                        .sequence = reading.sequence,
                                        .has_bad_blocks = has_bad_blocks};
    return err;
}
