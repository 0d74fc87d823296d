/* Reading: open files that are kept, and who is inside. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/store/value_log/value_log_internal.h"
#include "base/system/disk_read.h"
#include "base/system/failed_reads.h"
#include "base/text.h"

enum {
    RUN_STRETCHES_MAX = 8,     /* each may cost a seek, for which other readers wait */
    ADVICE_BYTES = 128 * 1024, /* the kernel cuts advice to a disk's readahead: this by default */
};

/* ---- readers ---- */

void value_log_enter(struct value_log *log, struct value_reader *reader)
{
    (void)pthread_mutex_lock(&log->mutex);
    reader->ticket = ++log->last_ticket;
    list_append(&log->readers, &reader->node);
    (void)pthread_mutex_unlock(&log->mutex);
}

void value_log_leave(struct value_log *log, struct value_reader *reader)
{
    (void)pthread_mutex_lock(&log->mutex);
    list_remove(&reader->node);
    (void)pthread_mutex_unlock(&log->mutex);
}

bool readers_are_inside(struct value_log *log, uint64_t ticket)
{
    (void)pthread_mutex_lock(&log->mutex);
    struct list_node *oldest = list_first(&log->readers);
    bool are_inside =
        oldest != NULL && CONTAINER_OF(oldest, struct value_reader, node)->ticket <= ticket;
    (void)pthread_mutex_unlock(&log->mutex);
    return are_inside;
}

uint64_t readers_last_ticket(struct value_log *log)
{
    (void)pthread_mutex_lock(&log->mutex);
    uint64_t ticket = log->last_ticket;
    (void)pthread_mutex_unlock(&log->mutex);
    return ticket;
}

/* ---- files ---- */

/* With the mutex held. */
static int open_segment(struct value_log *log, uint64_t id)
{
    char path[SEGMENT_PATH_BYTES];
    return files_open(log, segment_path(log, id, path), O_RDONLY);
}

/* With the mutex held. The file if it is open, else the place that was unused for longest, else
 * NULL: every place is in use. */
static struct segment_file *find_place(struct value_log *log, uint64_t id)
{
    struct segment_file *best = NULL;
    for (unsigned i = 0; i < log->file_count; i++) {
        struct segment_file *file = &log->files[i];
        if (file->fd >= 0 && file->segment == id)
            return file;
        if (file->users == 0 && (best == NULL || file->used_at < best->used_at))
            best = file;
    }
    return best;
}

/* *ret_place is NULL for a file that is to be closed after use. */
static enum err file_take(struct value_log *log, uint64_t id, int *ret_fd,
                          struct segment_file **ret_place)
{
    int number = 0;
    (void)pthread_mutex_lock(&log->mutex);
    struct segment_file *place = find_place(log, id);
    int fd = place != NULL && place->fd >= 0 && place->segment == id ? place->fd : -1;
    if (fd < 0) {
        fd = open_segment(log, id);
        place = find_place(log, id); /* opening may have closed some */
    }
    if (fd < 0) {
        number = errno;
    } else if (place != NULL) {
        if (place->fd != fd && place->fd >= 0)
            close(place->fd);
        if (place->users == 0) /* users read it without the mutex */
            place->fd = fd;
        place->segment = id;
        place->users++;
        place->used_at = ++log->file_clock;
    }
    (void)pthread_mutex_unlock(&log->mutex);
    *ret_fd = fd;
    *ret_place = place;
    enum err err = fd >= 0 ? ERR_OK : disk_read_err(log->listed_directory, number);
    if (err == ERR_CORRUPT)
        log->unopened_id = id;
    return err;
}

static void file_return(struct value_log *log, int fd, struct segment_file *place)
{
    if (place == NULL) {
        close(fd);
        return;
    }
    (void)pthread_mutex_lock(&log->mutex);
    place->users--;
    (void)pthread_mutex_unlock(&log->mutex);
}

static enum err read_file(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                          size_t length, bool may_read_ahead)
{
    struct segment_file *place = NULL;
    int fd = -1;
    unsigned attempt = 0;
    enum err err = ERR_OK;
    do {
        err = file_take(log, id, &fd, &place);
    } while (err == ERR_SHORTAGE && disk_read_wait(&attempt));
    if (err != ERR_OK)
        return err;
    /* This loads exactly these pages, so the read has no cache miss that would start readahead.
     * POSIX_FADV_RANDOM would also slow the sequential readers that share the descriptor. */
    if (!may_read_ahead && !failed_reads_cover(fd, offset, length))
        (void)posix_fadvise(fd, (off_t)offset, (off_t)length, POSIX_FADV_WILLNEED);
    err = disk_read(fd, log->listed_directory, offset, into, length);
    file_return(log, fd, place);
    return err;
}

enum err segment_read(struct value_log *log, uint64_t id, uint64_t offset, uint8_t *into,
                      size_t length)
{
    return read_file(log, id, offset, into, length, true);
}

enum err value_log_read_part(struct value_log *log, const struct value_pointer *pointer,
                             size_t key_length, uint32_t offset, uint32_t length, uint8_t *into)
{
    PRE(length > 0 && (uint64_t)offset + length <= pointer->length);
    uint64_t value_offset = pointer->offset + RECORD_HEADER_BYTES + key_length;
    return read_file(log, pointer->segment, value_offset + offset, into, length, false);
}

enum err value_log_read(struct value_log *log, const struct value_pointer *pointer,
                        size_t key_length, uint8_t *into)
{
    enum err err =
        segment_read(log, pointer->segment, pointer->offset + RECORD_HEADER_BYTES + key_length,
                     into, pointer->length);
    if (err == ERR_OK && checksum_bytes(slice_of(into, pointer->length)) != pointer->checksum)
        err = ERR_CORRUPT;
    return err;
}

/* NULL: the segment's file is not open. */
static struct segment_file *file_take_open(struct value_log *log, uint64_t id)
{
    (void)pthread_mutex_lock(&log->mutex);
    struct segment_file *place = find_place(log, id);
    if (place != NULL && place->fd >= 0 && place->segment == id) {
        place->users++;
        place->used_at = ++log->file_clock;
    } else {
        place = NULL;
    }
    (void)pthread_mutex_unlock(&log->mutex);
    return place;
}

/* False also if the kernel does not say. */
static bool lacks_pages(int fd, uint64_t offset, size_t length)
{
    unsigned char is_there[512];
    size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    size_t skipped = offset % page_bytes;
    size_t pages = (skipped + length + page_bytes - 1) / page_bytes;
    if (pages > sizeof is_there)
        pages = sizeof is_there;
    void *map =
        mmap(NULL, pages * page_bytes, PROT_READ, MAP_SHARED, fd, (off_t)(offset - skipped));
    if (map == MAP_FAILED)
        return false;
    bool lacks = false;
    if (mincore(map, pages * page_bytes, is_there) == 0)
        for (size_t i = 0; i < pages; i++)
            lacks = lacks || (is_there[i] & 1) == 0;
    (void)munmap(map, pages * page_bytes);
    return lacks;
}

/* Newer kernels start to read what RWF_NOWAIT does not find. Requests that are then refused would
 * still fill the disk's queue, and a full queue blocks the caller: hence VALUE_LOOK. */
enum err value_log_read_cached(struct value_log *log, const struct value_pointer *pointer,
                               size_t key_length, enum value_patience patience, uint8_t *into)
{
    PRE(patience != VALUE_WAIT);
    struct segment_file *file = file_take_open(log, pointer->segment);
    if (file == NULL)
        return ERR_UNSUPPORTED;
    uint64_t offset = pointer->offset + RECORD_HEADER_BYTES + key_length;
    const struct iovec part = {.iov_base = into, .iov_len = pointer->length};
    enum err err = ERR_NOT_READY;
    if (failed_reads_cover(file->fd, offset, pointer->length)) {
        err = ERR_CORRUPT;
    } else if (patience == VALUE_TRY || !lacks_pages(file->fd, offset, pointer->length)) {
        ssize_t got = preadv2(file->fd, &part, 1, (off_t)offset, RWF_NOWAIT);
        if (got < 0 && errno != EAGAIN)
            err = ERR_UNSUPPORTED;
        else if (got == (ssize_t)pointer->length)
            err = ERR_OK;
    }
    file_return(log, file->fd, file);
    if (err == ERR_OK && checksum_bytes(slice_of(into, pointer->length)) != pointer->checksum)
        err = ERR_CORRUPT;
    return err;
}

/* Waiting for the last page saves a copy. The kernel may cut the advice short, though, and a disk
 * may finish the pages in any order. */
static enum err load_pages(struct value_log *log, int fd, uint64_t offset, size_t length)
{
    if (failed_reads_cover(fd, offset, length))
        return ERR_CORRUPT;
    uint8_t last = 0;
    (void)posix_fadvise(fd, (off_t)offset, (off_t)length, POSIX_FADV_WILLNEED);
    disk_meter_requested(disk_meter_own(), length);
    enum err err = disk_read(fd, log->listed_directory, offset + length - 1, &last, 1);
    if (err == ERR_OK && lacks_pages(fd, offset, length)) {
        struct buf *value = buf_new(length);
        err = disk_read(fd, log->listed_directory, offset, value->data, length);
        buf_unref(value);
    }
    return err;
}

/* It opens the file by its name, as the reader will: a kept descriptor would hide that it is gone.
 */
bool value_log_place(struct value_log *log, const struct value_pointer *pointer, size_t key_length,
                     struct value_place *ret_place)
{
    char path[SEGMENT_PATH_BYTES];
    ret_place->offset = pointer->offset + RECORD_HEADER_BYTES + key_length;
    ret_place->length = pointer->length;
    ret_place->checksum = pointer->checksum;
    if (log->real_directory == NULL)
        return false;
    (void)text_format(ret_place->file, sizeof ret_place->file, "%s%s", log->real_directory,
                      strrchr(segment_path(log, pointer->segment, path), '/'));
    int fd = open(ret_place->file, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_cached = pointer->length == 0 || !lacks_pages(fd, ret_place->offset, pointer->length) ||
                     load_pages(log, fd, ret_place->offset, pointer->length) == ERR_OK;
    close(fd);
    return is_cached;
}

void value_log_prefetch(struct value_log *log, const struct value_pointer *pointer,
                        size_t key_length)
{
    struct buf *value = buf_new(pointer->length);
    (void)segment_read(log, pointer->segment, pointer->offset + RECORD_HEADER_BYTES + key_length,
                       value->data, value->length);
    buf_unref(value);
}

bool value_log_is_cached(struct value_log *log, const struct value_pointer *pointer,
                         size_t key_length)
{
    struct segment_file *place = NULL;
    int fd = -1;
    if (file_take(log, pointer->segment, &fd, &place) != ERR_OK)
        return true;
    bool lacks =
        lacks_pages(fd, pointer->offset + RECORD_HEADER_BYTES + key_length, pointer->length);
    file_return(log, fd, place);
    return !lacks;
}

static void request_stretch(struct value_log *log, uint64_t id, uint64_t begin, uint64_t end)
{
    struct segment_file *place = NULL;
    int fd = -1;
    if (file_take(log, id, &fd, &place) != ERR_OK)
        return;
    if (failed_reads_cover(fd, begin, (size_t)(end - begin))) /* R200 */
        end = begin;
    for (uint64_t at = begin; at < end;) {
        uint64_t next = at - (at % ADVICE_BYTES) + ADVICE_BYTES;
        next = next < end ? next : end;
        (void)posix_fadvise(fd, (off_t)at, (off_t)(next - at), POSIX_FADV_WILLNEED);
        at = next;
    }
    file_return(log, fd, place);
    disk_meter_requested(disk_meter_own(), end - begin);
}

void value_log_request_run(struct value_log *log, const struct value_pointer *pointers,
                           size_t count, size_t key_length)
{
    (void)pthread_mutex_lock(&log->run_mutex);
    for (size_t i = 0, stretches = 0; i < count && stretches < RUN_STRETCHES_MAX; stretches++) {
        const struct value_pointer *first = &pointers[i];
        uint64_t end = first->offset;
        for (; i < count && pointers[i].segment == first->segment && pointers[i].offset == end; i++)
            end += RECORD_HEADER_BYTES + key_length + pointers[i].length;
        request_stretch(log, first->segment, first->offset, end);
    }
    (void)pthread_mutex_unlock(&log->run_mutex);
}
