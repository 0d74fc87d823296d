#include "tools/mount/files/placeholder.h"

#include "base/system/clock.h"
#include "tools/mount/files/fence.h"

static int put_empty(struct fs *fs, struct inode *inode, struct store_put *put)
{
    struct object made = {0};
    uint64_t asked_us = clock_boot_us();
    int error = fence_check(fs, inode->parent);
    if (error != 0)
        return error;
    put->replaces = inode->stored.version;
    put->fence = fence_of(inode, put->key);
    fs_leave(fs);
    error = store_put(&fs->store, put, &made);
    fs_enter(fs);
    if (error != 0)
        return error;
    if (!inode->stored.exists)
        fs_guard_directory(fs, inode->parent);
    inode->file = *put->file;
    object_release(&inode->stored);
    inode->stored = made;
    inode->checked_us = asked_us;
    inode->parent->changed_us = clock_boot_us();
    return 0;
}

int placeholder_put(struct fs *fs, struct inode *inode, const struct file_meta *file,
                    struct slice meta)
{
    struct path key;
    struct catena_version id = {0};
    if (!fs_key(fs, inode, &key))
        return ESTALE;
    struct store_put put = {
        .key = path_slice(&key), .file = file, .old_meta = meta, .ret_placeholder_id = &id};
    int error = put_empty(fs, inode, &put);
    if (error != 0)
        return error;
    placeholder_end(fs, inode);
    inode->placeholder_key = buf_copy(put.key);
    inode->placeholder_id = id;
    return 0;
}

bool placeholder_is_current(const struct inode *inode)
{
    return inode->placeholder_key != NULL && inode->state == INODE_LINKED && inode->stored.exists &&
           inode->stored.size == 0;
}

static int confirm_once(struct fs *fs, struct inode *inode)
{
    struct path key;
    if (!placeholder_is_current(inode) || !fs_key(fs, inode, &key))
        return 0;
    /* A rename forgets the version, and a put without one would create the file. */
    if (version_equal(inode->stored.version, (struct catena_version){0}))
        return STORE_CONFLICT;
    struct store_put put = {
        .key = path_slice(&key), .file = &inode->file, .old_meta = buf_slice(inode->stored.meta)};
    return put_empty(fs, inode, &put);
}

void placeholder_confirm(struct fs *fs, struct inode *inode)
{
    int error = confirm_once(fs, inode);
    for (unsigned i = 0; error == STORE_CONFLICT && i < STORE_TRIES; i++) {
        error = fs_refresh(fs, inode);
        if (error == 0)
            error = confirm_once(fs, inode);
    }
    placeholder_end(fs, inode);
}

void placeholder_end(struct fs *fs, struct inode *inode)
{
    struct buf *key = inode->placeholder_key;
    struct catena_version id = inode->placeholder_id;
    if (key == NULL)
        return;
    inode->placeholder_key = NULL;
    fs_leave(fs);
    store_remove_placeholder(&fs->store, buf_slice(key), id);
    fs_enter(fs);
    buf_unref(key);
}
