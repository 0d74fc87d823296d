/* Open files: from open to the last close, with their locks. */
#include <limits.h>

#include "base/sealed.h"
#include "tools/mount/files/contents.h"
#include "tools/mount/files/fence.h"
#include "tools/mount/files/file_lock.h"
#include "tools/mount/files/placeholder.h"
#include "tools/mount/files/write_back.h"
#include "tools/mount/ops/operations.h"

/* An open by name follows its own lookup, which has asked the cluster. One that comes later than
 * this may have had none (/proc/self/fd), and asks. */
enum { LOOKUP_AGE_US = 10000 };
/* With write-behind, close waits all the same while so many files are not in the cluster. */
enum { BEHIND_FILES_MAX = 64 };

struct handle {
    bool can_write;
    uint32_t losses; /* of the inode, when this one opened or locked it */
    struct window window;
};

static struct handle *handle_of(const struct fuse_file_info *info)
{
    return (struct handle *)(uintptr_t)info->fh;
}

/* ---- opening and closing ---- */

/* SQLite in WAL mode maps DATABASE-shm, and holds a lock on DATABASE for as long. That lock and its
 * own on the mapped file keep other hosts out, and whoever comes next rebuilds the file. */
static bool is_index_of_locked_database(const struct fs *fs, const struct inode *inode)
{
    static const char suffix[] = "-shm";
    size_t length = strlen(inode->name);
    if (length <= strlen(suffix) || strcmp(inode->name + length - strlen(suffix), suffix) != 0)
        return false;
    const struct inode *database =
        inode_child(&fs->inodes, inode->parent, slice_of(inode->name, length - strlen(suffix)));
    return database != NULL && database->lock != NULL && database->lock->lease != NULL;
}

static void handle_open(struct fs *fs, struct inode *inode, struct fuse_file_info *info)
{
    struct handle *handle = mem_calloc(1, sizeof *handle);
    handle->can_write = (info->flags & O_ACCMODE) != O_RDONLY;
    handle->losses = inode->losses;
    inode->references++;
    inode->opens++;
    inode->writers += handle->can_write;
    info->fh = (uintptr_t)handle;
    /* Past the page cache, the kernel refuses shared mappings (ENODEV), which other hosts would not
     * see. And it does not know where the end is that an append goes to. */
    bool may_map = fs->has_local_mmap || is_index_of_locked_database(fs, inode);
    info->direct_io = handle->can_write && (!may_map || (info->flags & O_APPEND));
    info->keep_cache = !inode->has_old_pages;
    if (!info->direct_io)
        inode->has_old_pages = false;
}

static void handle_close(struct fs *fs, struct inode *inode, const struct fuse_file_info *info)
{
    struct handle *handle = handle_of(info);
    inode->writers -= handle->can_write;
    if (inode->writers == 0)
        (void)write_back_finally(fs, inode);
    if (--inode->opens == 0)
        contents_let_go(fs, inode);
    fs_unref(fs, inode, 1);
    window_release(&handle->window);
    mem_free(handle);
}

/* As a local disk does, so that who may write a program does not get its owner's rights. */
static void drop_privileges(const struct request *request, struct inode *inode)
{
    if (request->caller.uid != 0)
        inode->file.mode &= ~(uint32_t)(S_ISUID | (inode->file.mode & S_IXGRP ? S_ISGID : 0));
}

/* Writes stay on this host until close, whose result shells ignore. So a certificate without the
 * right to write is refused before the first of them. */
static int check_writable(struct fs *fs, const struct inode *inode)
{
    struct path key;
    bool has_key = S_ISREG(inode->file.mode) && fs_key(fs, inode, &key);
    fs_leave(fs);
    int error =
        store_check_writable(&fs->store, has_key ? path_slice(&key) : slice_of_text(PATH_OWN));
    fs_enter(fs);
    return error;
}

/* ESTALE makes the kernel look the name up again, and open what it finds. */
static int prepare_open(struct request *request, struct inode *inode, int flags)
{
    struct fs *fs = request->fs;
    struct file_meta allowed = inode->file;
    bool is_reader = (flags & (O_ACCMODE | O_TRUNC)) == O_RDONLY;
    bool is_checked = inode->state == INODE_LINKED && !inode->is_from_listing &&
                      !inode->stored.lacks_append_id &&
                      request->began_us < inode->checked_us + LOOKUP_AGE_US;
    int error = is_checked ? 0 : fs_refresh(fs, inode);
    /* It does so only once. A file that was replaced after this open's lookup is as good. */
    if (error == ESTALE && is_reader && inode->cached.is_whole && !inode->is_from_listing)
        error = 0;
    if (error == 0 && meta_is_sealed(buf_slice(inode->stored.meta)))
        error = EACCES;
    if (error == 0 && !is_reader)
        error = check_writable(fs, inode);
    /* Now, not at the first read: by then another host may have replaced it. */
    if (error == 0 && (flags & O_ACCMODE) != O_WRONLY && !(flags & O_TRUNC))
        error = contents_prefetch(fs, inode);
    if (error == 0)
        fs_tell_kernel(fs, inode);
    if (error == 0 && request->kernel == NULL)
        return EINTR;
    /* The kernel has checked the caller's rights against what it was. */
    if (error == 0 && (inode->file.mode != allowed.mode || inode->file.uid != allowed.uid ||
                       inode->file.gid != allowed.gid))
        return ESTALE;
    if (error == 0 && (flags & O_TRUNC)) {
        error = contents_resize(fs, inode, 0);
        if (error == 0)
            drop_privileges(request, inode);
    }
    return error;
}

/* A reader's close writes nothing back, and a killed caller's never comes. */
static int finish_open(struct request *request, struct inode *inode, struct fuse_file_info *info)
{
    handle_open(request->fs, inode, info);
    int error = inode->writers == 0 ? write_back(request->fs, inode) : 0;
    if (error == 0 && (info->flags & O_ACCMODE) != O_WRONLY)
        contents_hold(request->fs, inode);
    if (error != 0 || request->kernel == NULL)
        handle_close(request->fs, inode, info);
    return error;
}

static void on_open(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    request_claim(&request, inode);
    int error = prepare_open(&request, inode, info->flags);
    if (error == 0)
        error = finish_open(&request, inode, info);
    if (request_end(&request, error))
        (void)fuse_reply_open(kernel, info);
}

/* The request has the claim on the name of the new inode, so nobody has seen that yet. */
static int make_exclusive(struct fs *fs, struct inode *inode)
{
    int error = placeholder_put(fs, inode, &inode->file, (struct slice){0});
    if (error != 0) {
        inode_unlink(&fs->inodes, inode, INODE_STALE);
        inode->parent->complete_until_us = 0;
    }
    return error == STORE_CONFLICT ? EEXIST : error;
}

static void on_create(fuse_req_t kernel, fuse_ino_t parent, const char *name, mode_t mode,
                      struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = NULL;
    struct fuse_entry_param entry = {0};
    struct place place = {request_begin(&request, kernel, parent), slice_of_text(name)};
    /* Programs take such a file for a lock, so it is worth a put of its own. */
    bool is_exclusive = (info->flags & O_EXCL) && !request.fs->is_write_behind;
    int error = is_exclusive ? 0 : check_writable(request.fs, place.parent);
    if (error == 0)
        error = op_names_make(&request, place, mode, NULL, &inode);
    if (error == 0 && is_exclusive)
        error = make_exclusive(request.fs, inode);
    if (error == 0) {
        inode->cached.is_whole = true;
        if (!is_exclusive)
            fs_set_changes(request.fs, inode,
                           info->flags & O_TRUNC ? INODE_WRITTEN : INODE_APPENDED);
        error = finish_open(&request, inode, info);
    }
    if (error == 0 && request.kernel != NULL) {
        entry = fs_entry(inode);
        inode->references++;
    }
    if (request_end(&request, error == EEXIST && !(info->flags & O_EXCL) ? ESTALE : error))
        (void)fuse_reply_create(kernel, &entry, info);
}

int op_file_check(const struct request *request, const struct inode *inode,
                  const struct fuse_file_info *info)
{
    if (request->kernel == NULL) /* the handle may be gone */
        return EINTR;
    return handle_of(info)->can_write && handle_of(info)->losses != inode->losses ? EIO : 0;
}

/* Each close(2); the only moment at which its caller can be told. */
static void on_flush(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    struct fs *fs = request.fs;
    bool can_write = handle_of(info)->can_write;
    struct range_lock all = {.owner = info->lock_owner, .last = INT64_MAX};
    int error = file_lock_set(&request, inode, &all, can_write, false);
    bool is_left_behind = fs->is_write_behind && fs->unsaved_count <= BEHIND_FILES_MAX &&
                          fs->unreported_error == 0 && inode->write_back_error == 0;
    bool is_unsaved = inode->changes != INODE_CLEAN || placeholder_is_current(inode);
    if (error == 0 && can_write && is_unsaved && !is_left_behind) {
        request_claim(&request, inode);
        /* A shell's > opens the file, makes it standard output and closes the first descriptor
         * before the command has written. Another close is then certain to follow. */
        bool is_redirection = inode->size == 0 && request_is_callers_output(&request, inode);
        error = is_redirection ? write_back_as_placeholder(fs, inode) : write_back(fs, inode);
    }
    request_end_status(&request, error != 0 ? error : op_file_check(&request, inode, info));
}

/* After the last close, with nobody waiting. */
static void on_release(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    request_claim(&request, inode); /* behind abandoned requests, which still use the handle */
    file_lock_close(&request, inode, info->fh);
    handle_close(request.fs, inode, info);
    request_end_status(&request, 0);
    cache_make_spare(&request.fs->cache);
}

static void on_fsync(fuse_req_t kernel, fuse_ino_t id, int is_data_only,
                     struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    (void)is_data_only;
    request_claim(&request, inode);
    int error = write_back(request.fs, inode);
    if (error == 0)
        error = inode->unreported_error;
    request_end_status(&request, error != 0 ? error : op_file_check(&request, inode, info));
}

/* ---- bytes ---- */

static void on_read(fuse_req_t kernel, fuse_ino_t id, size_t length, off_t offset,
                    struct fuse_file_info *info)
{
    struct request request;
    uint8_t *bytes = mem_alloc(length);
    struct inode *inode = request_begin(&request, kernel, id);
    request_claim(&request, inode);
    if (!handle_of(info)->can_write)
        write_back_before_read(request.fs, inode, (uint64_t)offset + length);
    int error = fence_is_lost(inode) ? EIO
                                     : contents_read(request.fs, inode, &handle_of(info)->window,
                                                     (uint64_t)offset, bytes, &length);
    if (request_end(&request, error))
        (void)fuse_reply_buf(kernel, (const char *)bytes, length);
    mem_free(bytes);
}

static void on_write(fuse_req_t kernel, fuse_ino_t id, const char *bytes, size_t length,
                     off_t offset, struct fuse_file_info *info)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    uint64_t at = (info->flags & O_APPEND) && !info->writepage ? CONTENTS_AT_END : (uint64_t)offset;
    request_claim(&request, inode);
    int error = fence_check(request.fs, inode->parent);
    if (error == 0)
        error = op_file_check(&request, inode, info);
    if (error == 0)
        error = contents_write(request.fs, inode, at, slice_of(bytes, length));
    if (error == 0)
        drop_privileges(&request, inode);
    if (error == 0 && (info->flags & O_DSYNC)) /* past the page cache the kernel sends no fsync */
        error = write_back(request.fs, inode);
    if (request_end(&request, error))
        (void)fuse_reply_write(kernel, length);
}

static void on_readlink(fuse_req_t kernel, fuse_ino_t id)
{
    struct request request;
    struct window window = {0};
    char target[PATH_MAX] = "";
    size_t length = sizeof target;
    struct inode *inode = request_begin(&request, kernel, id);
    request_claim(&request, inode);
    int error = meta_is_sealed(buf_slice(inode->stored.meta))
                    ? EACCES
                    : contents_read(request.fs, inode, &window, 0, (uint8_t *)target, &length);
    window_release(&window);
    if (request_end(&request, error == 0 && length == sizeof target ? ENAMETOOLONG : error))
        (void)fuse_reply_readlink(kernel, target);
}

/* ---- locks ---- */

static struct range_lock range_of(const struct fuse_file_info *info, const struct flock *lock)
{
    return (struct range_lock){
        .owner = info->lock_owner,
        .handle = info->fh,
        .pid = lock->l_pid,
        .kind = lock->l_type == F_WRLCK   ? RANGE_EXCLUSIVE
                : lock->l_type == F_RDLCK ? RANGE_SHARED
                                          : RANGE_UNLOCKED,
        .first = (uint64_t)lock->l_start,
        .last = lock->l_len == 0 ? INT64_MAX : (uint64_t)lock->l_start + (uint64_t)lock->l_len - 1,
    };
}

static void set_lock(fuse_req_t kernel, fuse_ino_t id, const struct fuse_file_info *info,
                     const struct range_lock *range, bool may_wait)
{
    struct request request;
    struct inode *inode = request_begin(&request, kernel, id);
    bool is_first = inode->lock == NULL && range->kind != RANGE_UNLOCKED;
    int error = file_lock_set(&request, inode, range, handle_of(info)->can_write, may_wait);
    if (error == 0 && is_first && request.kernel != NULL) /* it begins with what is there now */
        handle_of(info)->losses = inode->losses;
    request_end_status(&request, error);
}

static void on_setlk(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info,
                     struct flock *lock, int may_wait)
{
    struct range_lock range = range_of(info, lock);
    set_lock(kernel, id, info, &range, may_wait != 0);
}

static void on_flock(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info, int operation)
{
    struct range_lock range = {
        .owner = info->fh,
        .handle = info->fh,
        .is_flock = true,
        .kind = operation & LOCK_EX   ? RANGE_EXCLUSIVE
                : operation & LOCK_SH ? RANGE_SHARED
                                      : RANGE_UNLOCKED,
        .last = INT64_MAX,
    };
    set_lock(kernel, id, info, &range, !(operation & LOCK_NB));
}

static void on_getlk(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info,
                     struct flock *lock)
{
    static const short types[] = {
        [RANGE_UNLOCKED] = F_UNLCK, [RANGE_SHARED] = F_RDLCK, [RANGE_EXCLUSIVE] = F_WRLCK};
    struct request request;
    struct range_lock range = range_of(info, lock);
    struct inode *inode = request_begin(&request, kernel, id);
    int error = file_lock_test(&request, inode, &range);
    struct flock answer = {
        .l_type = types[range.kind],
        .l_start = (off_t)range.first,
        .l_len = range.last == INT64_MAX ? 0 : (off_t)(range.last - range.first + 1),
        .l_pid = range.pid,
    };
    if (request_end(&request, error))
        (void)fuse_reply_lock(kernel, &answer);
}

void op_file_register(struct fuse_lowlevel_ops *table)
{
    table->open = on_open;
    table->create = on_create;
    table->flush = on_flush;
    table->release = on_release;
    table->fsync = on_fsync;
    table->read = on_read;
    table->write = on_write;
    table->readlink = on_readlink;
    table->setlk = on_setlk;
    table->getlk = on_getlk;
    table->flock = on_flock;
}
