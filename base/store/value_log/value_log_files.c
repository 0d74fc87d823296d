/* Opening files when the process has no descriptor left: a passing shortage, no broken disk. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/store/value_log/value_log_internal.h"
#include "base/system/disk_read.h"
#include "base/system/file.h"

static struct segment_file *find_unused(struct value_log *log)
{
    struct segment_file *oldest = NULL;
    for (unsigned i = 0; i < log->file_count; i++) {
        struct segment_file *file = &log->files[i];
        if (file->fd >= 0 && file->users == 0 &&
            (oldest == NULL || file->used_at < oldest->used_at))
            oldest = file;
    }
    return oldest;
}

static bool give_one_back(struct value_log *log)
{
    struct segment_file *unused = find_unused(log);
    int *fd = unused != NULL ? &unused->fd : &log->spare_fd;
    if (*fd < 0)
        return false;
    close(*fd);
    *fd = -1;
    return true;
}

int files_open(struct value_log *log, const char *path, int flags)
{
    for (;;) {
        int fd = log->system.open(path, flags | O_CLOEXEC, 0600);
        if (fd >= 0 || err_of_errno(errno) != ERR_SHORTAGE)
            return fd;
        int why = errno;
        /* Another thread may be faster and take what is given back: then the next one goes. */
        if (why != EINTR && !give_one_back(log)) {
            errno = why;
            return -1;
        }
    }
}

int files_open_patiently(struct value_log *log, const char *path, int flags)
{
    for (unsigned attempt = 0;;) {
        (void)pthread_mutex_lock(&log->mutex);
        int fd = files_open(log, path, flags);
        int why = errno;
        (void)pthread_mutex_unlock(&log->mutex);
        if (fd >= 0 || err_of_errno(why) != ERR_SHORTAGE || !disk_read_wait(&attempt)) {
            errno = why;
            return fd;
        }
    }
}

void files_keep_spare(struct value_log *log)
{
    (void)pthread_mutex_lock(&log->mutex);
    if (log->spare_fd < 0)
        log->spare_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    (void)pthread_mutex_unlock(&log->mutex);
}

void files_forget(struct value_log *log, uint64_t id)
{
    (void)pthread_mutex_lock(&log->mutex);
    for (unsigned i = 0; i < log->file_count; i++) {
        struct segment_file *file = &log->files[i];
        if (file->fd < 0 || file->segment != id)
            continue;
        INVARIANT(file->users == 0); /* readers that entered before it died have left */
        close(file->fd);
        file->fd = -1;
        file->used_at = 0;
    }
    (void)pthread_mutex_unlock(&log->mutex);
}
