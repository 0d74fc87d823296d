/* Names come, go and change. */
#include <stdio.h>

#include "base/system/clock.h"
#include "base/system/host.h"
#include "tools/mount/files/contents.h"
#include "tools/mount/files/fence.h"
#include "tools/mount/files/write_back.h"
#include "tools/mount/move/move.h"
#include "tools/mount/ops/operations.h"

static int claim_for_change(struct request *request, const struct place *places, size_t count,
                            bool is_tree)
{
    int error = request_claim_places(request, places, count, is_tree);
    for (size_t i = 0; i < count && error == 0; i++)
        error = fence_check(request->fs, places[i].parent);
    return error;
}

/* ---- making ---- */

static struct file_meta new_meta(const struct request *request, const struct inode *parent,
                                 mode_t mode)
{
    struct timespec now = fs_now();
    bool inherits_group = (parent->file.mode & S_ISGID) != 0;
    return (struct file_meta){
        .mode = mode | (inherits_group && S_ISDIR(mode) ? S_ISGID : 0),
        .uid = request->caller.uid,
        .gid = inherits_group ? parent->file.gid : request->caller.gid,
        .atime = now,
        .mtime = now,
        .ctime = now,
        .identity = random_seed(),
    };
}

static int put_new(struct fs *fs, const struct path *path, const struct file_meta *file,
                   const char *content, struct object *ret_object)
{
    struct path key = *path;
    if (S_ISDIR(file->mode) && !path_marker(path, &key))
        return ENAMETOOLONG;
    struct store_put put = {
        .key = path_slice(&key), .bytes = content, .size = strlen(content), .file = file};
    fs_leave(fs);
    int error = store_put(&fs->store, &put, ret_object);
    fs_enter(fs);
    return error == STORE_CONFLICT ? EEXIST : error;
}

int op_names_make(struct request *request, struct place place, mode_t mode, const char *content,
                  struct inode **ret_inode)
{
    struct fs *fs = request->fs;
    struct object object = {0};
    int error = claim_for_change(request, &place, 1, false);
    if (error == 0)
        error = fs_confirm_directory(fs, place.parent);
    if (error != 0)
        return error;
    /* The inode of a directory outlives it; that of a file is there only if the file is. */
    const struct inode *old = request_child(request, place);
    if (old != NULL && !S_ISDIR(old->file.mode))
        return EEXIST;
    struct file_meta file = new_meta(request, place.parent, mode);
    uint64_t asked_us = clock_boot_us();
    if (content != NULL)
        error = put_new(fs, &request->claim.paths[0], &file, content, &object);
    if (error != 0) {
        place.parent->complete_until_us = 0;
        return error;
    }
    if (content != NULL)
        fs_guard_directory(fs, place.parent);
    struct inode *inode = fs_add(fs, place.parent, place.name, S_ISDIR(mode), &object, asked_us);
    inode->file = file;
    inode->number = file.identity;
    if (S_ISDIR(mode) && fs->is_write_behind)
        inode->complete_until_us = asked_us + FS_WATCHED_TRUST_US;
    fs_touch_directory(place.parent);
    object_release(&object);
    *ret_inode = request_keep(request, inode);
    return 0;
}

static void make(fuse_req_t kernel, fuse_ino_t parent, const char *name, mode_t mode,
                 const char *content)
{
    struct request request;
    struct inode *inode = NULL;
    struct place place = {request_begin(&request, kernel, parent), slice_of_text(name)};
    int error = op_names_make(&request, place, mode, content, &inode);
    request_end_entry(&request, error, inode);
}

static void on_mkdir(fuse_req_t kernel, fuse_ino_t parent, const char *name, mode_t mode)
{
    make(kernel, parent, name, S_IFDIR | mode, "");
}

static void on_symlink(fuse_req_t kernel, const char *target, fuse_ino_t parent, const char *name)
{
    make(kernel, parent, name, S_IFLNK | ACCESSPERMS, target);
}

static void on_mknod(fuse_req_t kernel, fuse_ino_t parent, const char *name, mode_t mode,
                     dev_t device)
{
    (void)device;
    if (S_ISCHR(mode) || S_ISBLK(mode))
        (void)fuse_reply_err(kernel, EPERM);
    else
        make(kernel, parent, name, mode, "");
}

/* EPERM is what link(2) has for a file system without hard links; programs copy or rename then. */
static void on_link(fuse_req_t kernel, fuse_ino_t id, fuse_ino_t parent, const char *name)
{
    (void)id;
    (void)parent;
    (void)name;
    (void)fuse_reply_err(kernel, EPERM);
}

/* ---- removing ---- */

/* Who has the file open keeps its bytes. If they cannot be had, reading ends with ESTALE. */
static void before_removal(struct fs *fs, struct inode *inode)
{
    if (inode != NULL && inode->opens > 0 && inode->size <= fs->cache.bytes_max)
        (void)contents_fetch(fs, inode);
}

static void after_removal(struct fs *fs, struct inode *inode)
{
    if (inode == NULL)
        return;
    fs_set_changes(fs, inode, INODE_CLEAN);
    inode_unlink(&fs->inodes, inode, INODE_UNLINKED);
}

static int delete_key(struct fs *fs, struct inode *parent, const struct path *key)
{
    /* A full cluster refuses the marker, and deleting is the way out of that. */
    (void)fs_keep_directory(fs, parent);
    fs_leave(fs);
    int error = store_delete(&fs->store, path_slice(key), NULL);
    fs_enter(fs);
    return error;
}

static int remove_file(struct request *request, struct place place, struct inode *inode)
{
    bool has_changes = inode != NULL && inode->changes != INODE_CLEAN;
    if (has_changes && !inode->stored.exists && inode->doubtful_token == 0)
        return 0;
    before_removal(request->fs, inode);
    int error = delete_key(request->fs, place.parent, &request->claim.paths[0]);
    return error == ENOENT && has_changes ? 0 : error;
}

static int remove_directory(struct request *request, struct place place, struct inode *inode)
{
    struct fs *fs = request->fs;
    struct store_directory directory;
    struct path key;
    if (fs_has_unsaved_child(fs, inode))
        return ENOTEMPTY;
    fs_leave(fs);
    int error = store_find_directory(&fs->store, &request->claim.paths[0], &directory);
    fs_enter(fs);
    if (error == 0 && directory.has_content)
        error = ENOTEMPTY;
    if (error == 0 && !directory.exists) /* one without a marker went with its last file */
        return inode != NULL && !inode->has_marker ? 0 : ENOENT;
    (void)path_marker(&request->claim.paths[0], &key);
    if (error == 0)
        error = delete_key(fs, place.parent, &key);
    if (error == 0 && store_is_guard(&fs->store, path_slice(&key), &directory.marker)) {
        fs_leave(fs);
        error = store_renew_marker(&fs->store, path_slice(&key), &directory.marker,
                                   (struct catena_version){0});
        fs_enter(fs);
    }
    object_release(&directory.marker);
    return error;
}

static void remove_name(fuse_req_t kernel, fuse_ino_t parent, const char *name, bool is_directory)
{
    struct request request;
    struct place place = {request_begin(&request, kernel, parent), slice_of_text(name)};
    int error = claim_for_change(&request, &place, 1, is_directory);
    struct inode *inode = request_child(&request, place);
    if (error == 0)
        error = (is_directory ? remove_directory : remove_file)(&request, place, inode);
    if (error == 0) {
        after_removal(request.fs, inode);
        fs_touch_directory(place.parent);
    }
    request_end_status(&request, error);
}

static void on_unlink(fuse_req_t kernel, fuse_ino_t parent, const char *name)
{
    remove_name(kernel, parent, name, false);
}

static void on_rmdir(fuse_req_t kernel, fuse_ino_t parent, const char *name)
{
    remove_name(kernel, parent, name, true);
}

/* ---- renaming ---- */

static int rename_stored(struct request *request, struct inode *source, struct inode *target,
                         bool may_replace)
{
    struct fs *fs = request->fs;
    const struct path *paths = request->claim.paths;
    bool is_directory = S_ISDIR(source->file.mode);
    if (path_is_within(&paths[1], &paths[0]))
        return EINVAL;
    if (path_is_within(&paths[0], &paths[1]) || fs_has_unsaved_child(fs, target))
        return ENOTEMPTY;
    /* Changed files in a directory need nothing: their write-back finds the new path. */
    int error = is_directory ? fs_keep_directory(fs, source) : write_back(fs, source);
    if (error == 0)
        error = fs_keep_directory(fs, source->parent);
    if (error != 0)
        return error;
    before_removal(fs, target);
    fs_leave(fs);
    error =
        (is_directory ? move_directory : move_file)(&fs->store, &paths[0], &paths[1], may_replace);
    fs_enter(fs);
    return error;
}

/* Versions count per chain: that of an old key, as a condition, could fit a stranger at the new. */
static void forget_version(struct inode *inode)
{
    inode->stored.version = (struct catena_version){0};
    inode->checked_us = 0;
}

static void forget_versions_below(struct fs *fs, const struct inode *directory)
{
    size_t cursor = 0;
    uint64_t id = 0;
    for (struct inode *inode; (inode = map_next(&fs->inodes.by_id, &cursor, &id)) != NULL;) {
        const struct inode *above = inode;
        while (above != NULL && above != directory && above->state == INODE_LINKED)
            above = above->parent;
        if (above == directory)
            forget_version(inode);
    }
}

static int rename_claimed(struct request *request, const struct place places[2], bool may_replace)
{
    struct fs *fs = request->fs;
    struct inode *source = request_child(request, places[0]);
    struct inode *target = request_child(request, places[1]);
    if (source == NULL)
        return ENOENT;
    bool has_own_number = source->stored.exists || !S_ISDIR(source->file.mode);
    int error = rename_stored(request, source, target, may_replace);
    if (error != 0) {
        places[1].parent->complete_until_us = 0;
        return error;
    }
    fs_guard_directory(fs, places[1].parent);
    after_removal(fs, request_child(request, places[1]));
    inode_rename(&fs->inodes, source, places[1].parent, places[1].name);
    fs_unref(fs, places[0].parent, 1);
    if (!has_own_number)
        source->number = random_seed();
    if (S_ISDIR(source->file.mode))
        forget_versions_below(fs, source);
    forget_version(source);
    fs_touch_directory(places[0].parent);
    fs_touch_directory(places[1].parent);
    return 0;
}

static void on_rename(fuse_req_t kernel, fuse_ino_t parent, const char *name, fuse_ino_t new_parent,
                      const char *new_name, unsigned flags)
{
    struct request request;
    struct place places[2] = {{request_begin(&request, kernel, parent), slice_of_text(name)}};
    places[1].parent = request_keep(&request, map_get(&request.fs->inodes.by_id, new_parent));
    places[1].name = slice_of_text(new_name);
    int error = flags == 0 || flags == RENAME_NOREPLACE
                    ? claim_for_change(&request, places, 2, true)
                    : EINVAL;
    if (error == 0)
        error = fs_confirm_directory(request.fs, places[1].parent);
    if (error == 0)
        error = rename_claimed(&request, places, flags == 0);
    request_end_status(&request, error);
}

void op_names_register(struct fuse_lowlevel_ops *table)
{
    table->mkdir = on_mkdir;
    table->symlink = on_symlink;
    table->mknod = on_mknod;
    table->link = on_link;
    table->unlink = on_unlink;
    table->rmdir = on_rmdir;
    table->rename = on_rename;
}
