#include "base/system/failed_reads.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/list.h"
#include "base/system/clock.h"
#include "base/system/disk_read.h"
#include "base/text.h"

#define SECOND_US UINT64_C(1000000)

/* What a failure says about later reads. Each value includes those before it. */
enum scope {
    /* The kernel may have read ahead, and one bad sector fails its whole folio. */
    SCOPE_NONE,
    /* The page cache may still have the bytes, and they may be the last intact copy. */
    SCOPE_DIRECT,
    SCOPE_ALL,
};

/* Whole blocks of one file. A new file can get the inode of a deleted one, so its time of birth
 * counts too, or that of its last change on a file system that keeps none. */
struct range {
    uint64_t device;
    uint64_t inode;
    uint64_t born_ns;
    uint64_t first;
    uint64_t last;
};

struct failure {
    struct range range;
    enum scope scope;
    int number;        /* its errno */
    bool is_confirmed; /* it has failed again after a pause */
    uint64_t pause_us;
    uint64_t until_us;
};

/* A read that is in progress. */
struct read {
    struct list_node link;
    pread_fn *system_pread;
    int fd;
    uint64_t offset;
    size_t length;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t read_has_ended = PTHREAD_COND_INITIALIZER;
static struct list_node reads = {&reads, &reads};
static struct failure failures[FAILED_READS_MAX];
static atomic_uint count; /* changed with the mutex held */
static _Atomic uint64_t total;

/* ---- ranges ---- */

static bool range_of(int fd, uint64_t offset, size_t length, struct range *ret_range)
{
    struct statx file;
    if (length == 0 ||
        statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME | STATX_CTIME, &file) != 0)
        return false;
    struct statx_timestamp born =
        (file.stx_mask & STATX_BTIME) != 0 ? file.stx_btime : file.stx_ctime;
    *ret_range = (struct range){
        .device = (uint64_t)file.stx_dev_major << 32 | file.stx_dev_minor,
        .inode = file.stx_ino,
        .born_ns = (uint64_t)born.tv_sec * SECOND_US * 1000 + born.tv_nsec,
        .first = offset / DISK_BLOCK_BYTES,
        .last = (offset + length - 1) / DISK_BLOCK_BYTES,
    };
    return true;
}

static bool is_same_file(const struct range *a, const struct range *b)
{
    return a->device == b->device && a->inode == b->inode && a->born_ns == b->born_ns;
}

static bool covers(const struct range *outer, const struct range *inner)
{
    return is_same_file(outer, inner) && outer->first <= inner->first && inner->last <= outer->last;
}

static bool overlap(const struct range *a, const struct range *b)
{
    return is_same_file(a, b) && a->first <= b->last && b->first <= a->last;
}

/* ---- the table, with the mutex held ---- */

static void drop(unsigned index)
{
    failures[index] = failures[--count];
}

/* Returns the errno with which the read is refused, or 0. It also drops the failures that nobody
 * has met for long, such as those of deleted files, so that reads become cheap again. */
static int look_up(const struct range *range, enum scope scope, bool *ret_is_file_bad)
{
    uint64_t now_us = clock_monotonic_us();
    int number = 0;
    for (unsigned i = count; i-- > 0;) {
        const struct failure *failure = &failures[i];
        if (now_us > failure->until_us + FAILED_READ_PAUSE_MAX_S * SECOND_US) {
            drop(i);
            continue;
        }
        *ret_is_file_bad = *ret_is_file_bad || is_same_file(range, &failure->range);
        if (failure->scope >= scope && now_us < failure->until_us && covers(range, &failure->range))
            number = failure->number;
    }
    return number;
}

static uint64_t at_most(uint64_t us, uint64_t max_s)
{
    return us < max_s * SECOND_US ? us : max_s * SECOND_US;
}

static void make_room(void)
{
    unsigned oldest = 0;
    if (count < FAILED_READS_MAX)
        return;
    for (unsigned i = 1; i < count; i++)
        oldest = failures[i].until_us < failures[oldest].until_us ? i : oldest;
    drop(oldest);
}

/* A failure that overlaps one whose pause is over is taken for the same sector. */
static void remember(struct failure failure, uint64_t begun_us)
{
    for (unsigned i = count; i-- > 0;) {
        const struct failure *old = &failures[i];
        if (old->scope == SCOPE_NONE || !overlap(&old->range, &failure.range))
            continue;
        bool is_repeated = old->until_us <= begun_us;
        uint64_t pause_us = at_most(old->pause_us * (is_repeated ? 2 : 1), FAILED_READ_PAUSE_MAX_S);
        failure.is_confirmed = failure.is_confirmed || old->is_confirmed || is_repeated;
        failure.pause_us = pause_us > failure.pause_us ? pause_us : failure.pause_us;
        if (is_repeated)
            drop(i);
    }
    failure.until_us = clock_monotonic_us() + failure.pause_us;
    make_room();
    failures[count++] = failure;
}

/* A read through the page cache says nothing about the device. */
static void note_success(const struct range *range, bool is_direct)
{
    for (unsigned i = count; i-- > 0;)
        if (covers(range, &failures[i].range) && (is_direct || failures[i].scope == SCOPE_ALL))
            drop(i);
}

/* ---- reading ---- */

static bool is_direct(int fd)
{
    int flags = fcntl(fd, F_GETFL);
    return flags >= 0 && (flags & O_DIRECT) != 0;
}

/* Sets *ret_is_file_bad if any read of the file has failed. */
static int refusal_of(int fd, uint64_t offset, size_t length, bool *ret_is_file_bad)
{
    struct range range;
    if (atomic_load_explicit(&count, memory_order_relaxed) == 0 ||
        !range_of(fd, offset, length, &range))
        return 0;
    enum scope scope = is_direct(fd) ? SCOPE_DIRECT : SCOPE_ALL;
    (void)pthread_mutex_lock(&mutex);
    int number = look_up(&range, scope, ret_is_file_bad);
    (void)pthread_mutex_unlock(&mutex);
    return number;
}

/* Reads the range again, block by block and past the page cache, and narrows it to the first block
 * that fails. That stalls the disk once more, instead of twice or more for every other request that
 * contains the block. False: the block was not found. */
static bool find_block(const struct read *read, struct range *range)
{
    /* Written to, for the reason that disk_read_bypass_cache gives. */
    _Alignas(DISK_BLOCK_BYTES) uint8_t bytes[DISK_BLOCK_BYTES] = {0};
    char path[32];
    text_format(path, sizeof path, "/proc/self/fd/%d", read->fd);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
    if (fd < 0)
        return false;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* some file systems ignore O_DIRECT */
    bool is_found = false;
    for (uint64_t block = range->first; !is_found && block <= range->last; block++) {
        bool is_file_bad = false;
        uint64_t offset = block * DISK_BLOCK_BYTES;
        is_found = refusal_of(fd, offset, sizeof bytes, &is_file_bad) != 0;
        if (!is_found && read->system_pread(fd, bytes, sizeof bytes, (off_t)offset) < 0) {
            is_found = disk_read_is_damage(errno);
            total += is_found;
        }
        if (is_found)
            range->first = range->last = block;
    }
    close(fd);
    return is_found;
}

/* Linux quarters a descriptor's readahead window at each failure, and without a window it makes a
 * request of each page of a read (D272). The first advice restores the window. */
static void read_whole_requests(int fd)
{
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_NORMAL);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
}

static void note_failure(const struct read *read, bool is_exact, uint64_t begun_us)
{
    struct failure failure = {.number = errno};
    uint64_t took_us = clock_monotonic_us() - begun_us;
    if (disk_read_is_damage(failure.number))
        read_whole_requests(read->fd);
    if (disk_read_is_damage(failure.number) && took_us >= FAILED_READ_SLOW_US &&
        range_of(read->fd, read->offset, read->length, &failure.range)) {
        total++;
        failure.scope = is_direct(read->fd) ? SCOPE_DIRECT : is_exact ? SCOPE_ALL : SCOPE_NONE;
        if (failure.scope != SCOPE_DIRECT) /* or each block of its folio would fail as slowly */
            disk_read_forget(read->fd, read->offset, read->length);
        bool is_known = failure.scope != SCOPE_NONE && failure.range.first == failure.range.last;
        if (!is_known && find_block(read, &failure.range) && failure.scope == SCOPE_NONE)
            failure.scope = SCOPE_ALL;
        failure.pause_us = at_most(took_us * FAILED_READ_PAUSE_TIMES, FAILED_READ_FIRST_MAX_S);
        (void)pthread_mutex_lock(&mutex);
        remember(failure, begun_us);
        (void)pthread_mutex_unlock(&mutex);
    }
    errno = failure.number;
}

/* The kernel returns the bytes before a bad block without an error. */
static void note_short_read(struct read rest, size_t got, uint64_t begun_us)
{
    struct stat status;
    rest.offset += got;
    rest.length -= got;
    if (clock_monotonic_us() - begun_us < FAILED_READ_SLOW_US || fstat(rest.fd, &status) != 0 ||
        rest.offset >= (uint64_t)status.st_size)
        return;
    errno = EIO;
    note_failure(&rest, false, begun_us);
}

static ssize_t read_unless_known(const struct read *read, void *into)
{
    bool is_file_bad = false;
    int number = refusal_of(read->fd, read->offset, read->length, &is_file_bad);
    if (number != 0) {
        errno = number;
        return -1;
    }
    /* Without read-ahead, the kernel touches only the blocks that are asked for. So no neighbour
     * leads it to the bad sector, and a failure is that of this very range. */
    if (is_file_bad)
        (void)posix_fadvise(read->fd, 0, 0, POSIX_FADV_RANDOM);
    uint64_t begun_us = clock_monotonic_us();
    ssize_t got = read->system_pread(read->fd, into, read->length, (off_t)read->offset);
    struct range range;
    if (got < 0) {
        note_failure(read, is_file_bad, begun_us);
    } else if (is_file_bad && range_of(read->fd, read->offset, (size_t)got, &range)) {
        bool was_direct = is_direct(read->fd);
        (void)pthread_mutex_lock(&mutex);
        note_success(&range, was_direct);
        (void)pthread_mutex_unlock(&mutex);
    }
    if (got > 0 && (size_t)got < read->length)
        note_short_read(*read, (size_t)got, begun_us);
    return got;
}

static bool ends_before(const struct read *a, const struct read *b)
{
    return (a->offset + a->length + DISK_BLOCK_BYTES - 1) / DISK_BLOCK_BYTES <=
           b->offset / DISK_BLOCK_BYTES;
}

static bool shares_a_block(const struct read *read)
{
    LIST_FOREACH (link, &reads) {
        const struct read *other = CONTAINER_OF(link, struct read, link);
        if (other->fd == read->fd && !ends_before(read, other) && !ends_before(other, read))
            return true;
    }
    return false;
}

/* Reads of the same block take turns. The kernel would have each thread wait for the page too, but
 * after a failure it would let each of them try the disk again. */
ssize_t failed_reads_pread(pread_fn *system_pread, int fd, void *into, size_t length, off_t offset)
{
    struct read read = {
        .system_pread = system_pread, .fd = fd, .offset = (uint64_t)offset, .length = length};
    (void)pthread_mutex_lock(&mutex);
    while (shares_a_block(&read))
        (void)pthread_cond_wait(&read_has_ended, &mutex);
    list_append(&reads, &read.link);
    (void)pthread_mutex_unlock(&mutex);
    ssize_t got = read_unless_known(&read, into);
    int number = errno;
    (void)pthread_mutex_lock(&mutex);
    list_remove(&read.link);
    (void)pthread_mutex_unlock(&mutex);
    (void)pthread_cond_broadcast(&read_has_ended);
    errno = number;
    return got;
}

bool failed_reads_cover(int fd, uint64_t offset, size_t length)
{
    bool is_file_bad = false;
    return refusal_of(fd, offset, length, &is_file_bad) != 0;
}

void failed_reads_forget(int fd, uint64_t offset, size_t length)
{
    struct range range;
    if (count == 0 || !range_of(fd, offset, length, &range))
        return;
    (void)pthread_mutex_lock(&mutex);
    for (unsigned i = count; i-- > 0;)
        if (overlap(&range, &failures[i].range))
            drop(i);
    (void)pthread_mutex_unlock(&mutex);
}

void failed_reads_retry(void)
{
    uint64_t now_us = clock_monotonic_us();
    (void)pthread_mutex_lock(&mutex);
    for (unsigned i = 0; i < count; i++)
        if (failures[i].until_us > now_us)
            failures[i].until_us = now_us;
    (void)pthread_mutex_unlock(&mutex);
}

bool failed_reads_are_unconfirmed(void)
{
    uint64_t now_us = clock_monotonic_us();
    bool has_any = false;
    (void)pthread_mutex_lock(&mutex);
    for (unsigned i = 0; i < count && !has_any; i++)
        has_any = failures[i].scope == SCOPE_ALL && !failures[i].is_confirmed &&
                  now_us < failures[i].until_us;
    (void)pthread_mutex_unlock(&mutex);
    return has_any;
}

uint64_t failed_reads_total(void)
{
    return total;
}
