/* Writing the journal. */
#include "base/store/journal/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/store/journal/journal_format.h"
#include "base/store/space/kv_space.h"
#include "base/system/file.h"
#include "base/text.h"

enum { PAGE_BYTES = 4096, OVERRUN_BYTES = 8 << 20, ZEROS_BYTES = 256 << 10 };

struct journal {
    char *directory;
    uint64_t segment_bytes;
    struct journal_system system;
    uint64_t segment; /* the newest one */
    uint64_t oldest;  /* that may have a file */
    uint64_t unfit;   /* the files of the segments up to this one are not used again */
    uint64_t sequence;
    uint64_t synced;
    uint64_t attested;  /* what an attribute has last said of `synced` */
    uint64_t end;       /* behind the last record */
    uint64_t unwritten; /* from here to `reserved`, the file has blocks that were never written */
    uint64_t reserved;
    uint64_t written_bytes;
    bool is_marked; /* the last record is a mark, or the first of the segment */
    int fd;         /* -1: none yet */
    enum err latched;
    bool (*make_space)(void *context, uint64_t bytes); /* may be NULL */
    void *context;
};

static enum err latch(struct journal *journal, int number)
{
    enum err err = err_of_errno(number);
    journal->latched = err == ERR_NO_SPACE ? ERR_NO_SPACE : ERR_DISK_LOST;
    return journal->latched;
}

struct journal *journal_new(const char *directory, uint64_t segment_bytes,
                            const struct journal_end *end, const struct journal_system *system)
{
    PRE(segment_bytes > 0);
    size_t length = strlen(directory) + 1;
    struct journal *journal = mem_calloc(1, sizeof *journal);
    journal->directory = memcpy(mem_alloc(length), directory, length);
    journal->segment_bytes = segment_bytes;
    journal->system = system != NULL
                          ? *system
                          : (struct journal_system){.pwritev = pwritev, .fdatasync = fdatasync};
    journal->segment = end->segment;
    journal->unfit = end->has_bad_blocks ? end->segment : 0;
    journal->sequence = journal->synced = end->sequence;
    journal->fd = -1;
    return journal;
}

void journal_free(struct journal *journal)
{
    if (journal == NULL)
        return;
    if (journal->fd >= 0)
        close(journal->fd);
    mem_free(journal->directory);
    mem_free(journal);
}

void journal_on_full_disk(struct journal *journal,
                          bool (*make_space)(void *context, uint64_t bytes), void *context)
{
    journal->make_space = make_space;
    journal->context = context;
}

/* ---- records ---- */

static struct iovec iovec_of(struct slice bytes)
{
    return (struct iovec){.iov_base = (void *)(uintptr_t)bytes.data, .iov_len = bytes.length};
}

static void skip(struct iovec **pieces, int *count, size_t written)
{
    while (*count > 0 && written >= (*pieces)->iov_len) {
        written -= (*pieces)->iov_len;
        (*pieces)++;
        (*count)--;
    }
    if (*count > 0) {
        (*pieces)->iov_base = (uint8_t *)(*pieces)->iov_base + written;
        (*pieces)->iov_len -= written;
    }
}

/* Zeros to fill the last page of a record, if the record is the first in it. Files are used again,
 * and where the kernel has dropped their pages it reads each from the disk before it takes a part:
 * an update would wait for the disk twice. */
static struct slice padding_of(uint64_t begin, uint64_t end)
{
    static const uint8_t zeros[PAGE_BYTES];
    uint64_t used = end % PAGE_BYTES;
    return slice_of(zeros, used > 0 && end - used >= begin ? PAGE_BYTES - used : 0);
}

/* 0 or an errno. */
static int write_record(const struct journal *journal, int fd, struct journal_header *header,
                        struct slice body)
{
    uint8_t encoded[JOURNAL_HEADER_BYTES];
    header->length = body.length;
    header->checksum = checksum_bytes(body);
    journal_header_encode(header, encoded);
    uint64_t end = header->offset + sizeof encoded + body.length;
    struct iovec parts[3] = {iovec_of(slice_of(encoded, sizeof encoded)), iovec_of(body),
                             iovec_of(padding_of(header->offset, end))};
    struct iovec *pieces = parts;
    int count = 3;
    off_t offset = (off_t)header->offset;
    while ((uint64_t)offset < end) {
        ssize_t written = journal->system.pwritev(fd, pieces, count, offset);
        int number = written < 0 ? errno : EIO;
        if (written < 0 && number == EINTR)
            continue;
        if (err_of_errno(number) == ERR_NO_SPACE) {
            kv_space_refused(journal->directory);
            if (journal->make_space != NULL &&
                journal->make_space(journal->context, end - (uint64_t)offset))
                continue;
        }
        if (written <= 0)
            return number;
        offset += written;
        skip(&pieces, &count, (size_t)written);
    }
    return 0;
}

/* The first write to a reserved block changes the file's metadata, so its sync also commits the
 * file system's journal: one more seek and flush. Writing zeros ahead pays that once for many
 * records (D225). They read as the blocks did before, and a failure costs only time. */
static void write_zeros_ahead(struct journal *journal, uint64_t record_bytes)
{
    static uint8_t zeros[ZEROS_BYTES];
    uint64_t from = (journal->end + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
    if (journal->end <= journal->unwritten || from + ZEROS_BYTES > journal->reserved ||
        record_bytes > ZEROS_BYTES / 8)
        return;
    (void)!pwrite(journal->fd, zeros, sizeof zeros, (off_t)from);
    journal->unwritten = from + ZEROS_BYTES;
}

static enum err append(struct journal *journal, enum journal_kind kind, struct slice body,
                       uint64_t *ret_place)
{
    PRE(journal->fd >= 0);
    if (journal->latched != ERR_OK)
        return journal->latched;
    struct journal_header header = {
        .kind = kind,
        .segment = journal->segment,
        .offset = journal_aligned(journal->end),
        .sequence = journal->sequence + 1,
        .synced = journal->synced,
    };
    int number = write_record(journal, journal->fd, &header, body);
    if (number != 0)
        return latch(journal, number);
    journal->sequence++;
    *ret_place = header.offset + JOURNAL_HEADER_BYTES;
    journal->end = *ret_place + body.length;
    journal->written_bytes += JOURNAL_HEADER_BYTES + body.length;
    write_zeros_ahead(journal, body.length);
    return ERR_OK;
}

enum err journal_append(struct journal *journal, struct slice body, uint64_t *ret_place)
{
    journal->is_marked = false;
    return append(journal, JOURNAL_GROUP, body, ret_place);
}

uint64_t journal_next_place(const struct journal *journal)
{
    return journal_aligned(journal->end) + JOURNAL_HEADER_BYTES;
}

/* Also behind records that are not synced: on a node, the last ones seldom are. */
static void attest(struct journal *journal)
{
    if (journal->is_marked || journal->attested == journal->synced)
        return;
    uint8_t synced[8];
    journal->attested = journal->synced;
    bytes_put_u64(synced, journal->synced);
    (void)fsetxattr(journal->fd, JOURNAL_SYNCED_ATTRIBUTE, synced, sizeof synced, 0);
}

enum err journal_mark(struct journal *journal)
{
    uint64_t place = 0;
    attest(journal);
    if (journal->is_marked || journal->synced != journal->sequence)
        return journal->latched;
    journal->is_marked = true;
    return append(journal, JOURNAL_MARK, slice_of(NULL, 0), &place);
}

/* Otherwise the next record would begin in the block of the last one, and that shows it. */
void journal_trim(struct journal *journal)
{
    uint64_t next = journal_aligned(journal->end);
    attest(journal);
    if (journal->latched == ERR_OK && next % PAGE_BYTES == 0)
        (void)!ftruncate(journal->fd, (off_t)next);
}

enum err journal_sync(struct journal *journal)
{
    if (journal->latched != ERR_OK)
        return journal->latched;
    if (journal->synced == journal->sequence)
        return ERR_OK;
    if (journal->system.fdatasync(journal->fd) != 0)
        return latch(journal, errno);
    journal->synced = journal->sequence;
    return ERR_OK;
}

/* ---- segments ---- */

/* A much larger file is from before a quota was found, and would take too much of it. */
static bool is_reusable(const struct journal *journal, const char *path)
{
    struct stat status;
    /* With another name it is still a segment of another store (kv_assembly.h). */
    return lstat(path, &status) == 0 && status.st_nlink == 1 && !S_ISLNK(status.st_mode) &&
           (uint64_t)status.st_size <= (2 * journal->segment_bytes) + OVERRUN_BYTES;
}

static uint64_t size_of(int fd)
{
    struct stat status;
    return fd >= 0 && fstat(fd, &status) == 0 ? (uint64_t)status.st_size : 0;
}

/* Space that is there already makes a sync cheaper; a file that was used before is cheaper still,
 * for its blocks have been written. */
static int open_spare(const struct journal *journal, const char *path, uint64_t *ret_used_bytes)
{
    struct stat status;
    if (lstat(path, &status) == 0 && !is_reusable(journal, path) && unlink(path) != 0)
        return -1;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    *ret_used_bytes = size_of(fd);
    if (fd >= 0 && *ret_used_bytes < journal->segment_bytes)
        kv_space_preallocate(journal->directory, fd, journal->segment_bytes);
    return fd;
}

/* The files before the oldest segment; one of them stays for the next one. */
static void drop_older(struct journal *journal, uint64_t oldest)
{
    char path[JOURNAL_PATH_BYTES];
    char spare[JOURNAL_PATH_BYTES];
    bool has_spare = false;
    (void)journal_spare_path(journal->directory, spare);
    for (; journal->oldest < oldest; journal->oldest++) {
        (void)journal_path(journal->directory, journal->oldest, path);
        if (!has_spare && journal->oldest > journal->unfit && is_reusable(journal, path) &&
            rename(path, spare) == 0)
            has_spare = true;
        else
            (void)unlink(path);
    }
}

/* The oldest that a start finds: one that a crash kept from being removed is removed now. */
static uint64_t oldest_file(const struct journal *journal)
{
    uint64_t *segments = NULL;
    size_t count = 0;
    if (journal_list(journal->directory, &segments, &count) != ERR_OK || count == 0)
        return journal->segment;
    uint64_t oldest = segments[0];
    mem_free(segments);
    return oldest;
}

static int put_in_place(struct journal *journal, int directory, int fd, const char *spare,
                        uint64_t segment)
{
    char path[JOURNAL_PATH_BYTES];
    int number = journal->system.fdatasync(fd) != 0 ||
                         rename(spare, journal_path(journal->directory, segment, path)) != 0
                     ? errno
                     : 0;
    /* It may keep its name or not: the last one cannot go on. */
    if (number == 0 && fsync(directory) != 0) {
        number = errno;
        (void)latch(journal, number);
    }
    return number;
}

/* What a full disk or a lack of descriptors has refused may be tried again: it is written anew. */
static enum err begin_failed(struct journal *journal, int number)
{
    if (journal->latched != ERR_OK)
        return journal->latched;
    enum err err = err_of_errno(number);
    return err == ERR_NO_SPACE || err == ERR_SHORTAGE ? err : latch(journal, number);
}

/* After the successor has its name, or a crash in between would look like its loss; and before it
 * takes an update. A full disk may refuse the seal: deletions have to go on all the same. So may
 * a bad sector, since the kernel reads a page before it changes a part: that does not matter in a
 * segment that is about to be dropped. */
static enum err seal(struct journal *journal, bool is_dropped, bool *ret_is_sealed)
{
    struct journal_header header = {
        .kind = JOURNAL_SEAL,
        .segment = journal->segment,
        .offset = journal_aligned(journal->end),
        .synced = journal->synced,
    };
    int number = write_record(journal, journal->fd, &header, slice_of(NULL, 0));
    if (number == EIO && is_dropped) {
        journal->unfit = journal->segment;
        *ret_is_sealed = false;
        return ERR_OK;
    }
    if (number == 0 && journal->system.fdatasync(journal->fd) != 0)
        number = errno;
    *ret_is_sealed = number == 0;
    return number == 0 || err_of_errno(number) == ERR_NO_SPACE ? ERR_OK : latch(journal, number);
}

static enum err begin_segment(struct journal *journal, int directory, uint64_t oldest,
                              struct slice rows, uint64_t *ret_place)
{
    char spare[JOURNAL_PATH_BYTES];
    if (journal->oldest == 0)
        journal->oldest = oldest_file(journal);
    uint64_t used_bytes = 0;
    int fd = open_spare(journal, journal_spare_path(journal->directory, spare), &used_bytes);
    if (fd < 0)
        return begin_failed(journal, errno);
    struct journal_header header = {
        .kind = JOURNAL_BEGIN,
        .segment = journal->segment + 1,
        .sequence = journal->sequence + 1,
        .synced = journal->synced,
        .oldest = oldest == 0 ? journal->segment + 1 : oldest,
    };
    int number = write_record(journal, fd, &header, rows);
    if (number == 0)
        number = put_in_place(journal, directory, fd, spare, header.segment);
    if (number != 0) {
        close(fd);
        return begin_failed(journal, number);
    }
    enum err err = ERR_OK;
    bool is_sealed = false;
    if (journal->fd >= 0) {
        err = seal(journal, header.oldest == header.segment, &is_sealed);
        close(journal->fd);
    }
    journal->fd = fd;
    if (err != ERR_OK)
        return err;
    journal->unwritten = used_bytes;
    journal->reserved = size_of(fd);
    journal->segment = header.segment;
    journal->sequence = journal->synced = header.sequence;
    journal->is_marked = true;
    journal->end = JOURNAL_HEADER_BYTES + rows.length;
    journal->written_bytes += journal->end;
    *ret_place = JOURNAL_HEADER_BYTES;
    drop_older(journal, header.oldest);
    /* The segment that a start finds gets no seal. If a power cut brought its name back and the new
     * file were lost, it would pass for a whole journal. */
    return is_sealed || fsync(directory) == 0 ? ERR_OK : latch(journal, errno);
}

enum err journal_begin(struct journal *journal, uint64_t oldest, struct slice rows,
                       uint64_t *ret_place)
{
    enum err err = journal_sync(journal);
    if (err != ERR_OK)
        return err;
    /* First what may lack a descriptor: once the segment has its name there is no way back. */
    int directory = open(journal->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return begin_failed(journal, errno);
    err = begin_segment(journal, directory, oldest, rows, ret_place);
    close(directory);
    return err;
}

void journal_drop_spare(struct journal *journal)
{
    char path[JOURNAL_PATH_BYTES];
    (void)unlink(journal_spare_path(journal->directory, path));
}

struct journal_extent journal_extent(const struct journal *journal)
{
    return (struct journal_extent){.oldest = journal->oldest,
                                   .newest = journal->segment,
                                   .newest_bytes = journal->end,
                                   .synced = journal->synced};
}

uint64_t journal_sequence(const struct journal *journal)
{
    return journal->sequence;
}

uint64_t journal_segment(const struct journal *journal)
{
    return journal->segment;
}

uint64_t journal_written_bytes(const struct journal *journal)
{
    return journal->written_bytes;
}

uint64_t journal_segments(const struct journal *journal)
{
    return journal->segment - journal->oldest + 1;
}
