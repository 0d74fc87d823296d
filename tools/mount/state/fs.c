#include "tools/mount/state/fs.h"

#include "base/contract.h"
#include "base/meta_records.h"
#include "base/system/clock.h"
#include "base/system/host.h"

/* What programs take for the size of their reads and writes; each is a trip through the kernel. */
enum { BLOCK_BYTES = 131072, SECTOR_BYTES = 512 };
/* So many bytes are read at most to tell an object's first append from its replacement. */
enum { COMPARED_BYTES_MAX = 64 * 1024 * 1024 };

void fs_enter(struct fs *fs)
{
    (void)pthread_mutex_lock(&fs->mutex);
}

void fs_leave(struct fs *fs)
{
    (void)pthread_mutex_unlock(&fs->mutex);
}

struct timespec fs_now(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return now;
}

void fs_unref(struct fs *fs, struct inode *inode, uint64_t count)
{
    for (; inode != fs->inodes.root; count = 1) {
        struct inode *parent = inode->parent;
        PRE(inode->references >= count);
        inode->references -= count;
        if (inode->references > 0)
            return;
        cache_drop(&fs->cache, &inode->cached);
        cache_drop(&fs->cache, &inode->appended);
        inode_free(&fs->inodes, inode);
        inode = parent;
    }
}

bool fs_key(const struct fs *fs, const struct inode *inode, struct path *ret_key)
{
    if (!inode_path(&fs->inodes, inode, ret_key))
        return false;
    struct path path = *ret_key;
    return !S_ISDIR(inode->file.mode) || path_marker(&path, ret_key);
}

struct stat fs_stat(const struct inode *inode)
{
    return (struct stat){
        .st_ino = inode->number,
        .st_mode = inode->file.mode,
        .st_nlink = inode->state == INODE_LINKED, /* of a directory, 1 says "not counted" */
        .st_uid = inode->file.uid,
        .st_gid = inode->file.gid,
        .st_size = (off_t)inode->size,
        .st_blksize = BLOCK_BYTES,
        .st_blocks = (blkcnt_t)((inode->size + SECTOR_BYTES - 1) / SECTOR_BYTES),
        .st_atim = inode->file.atime,
        .st_mtim = inode->file.mtime,
        .st_ctim = inode->file.ctime,
    };
}

struct fuse_entry_param fs_entry(const struct inode *inode)
{
    return (struct fuse_entry_param){
        .ino = inode->id,
        .attr = fs_stat(inode),
        .attr_timeout = FS_TRUST_US / 1e6,
        /* Close-to-open rests on this: the kernel asks for the name of a file at each use. */
        .entry_timeout = S_ISDIR(inode->file.mode) ? FS_TRUST_US / 1e6 : 0,
    };
}

/* ---- what the cluster says ---- */

static struct file_meta read_meta(const struct fs *fs, const struct inode *inode,
                                  const struct object *object)
{
    struct path key;
    struct object dated = *object;
    if (!object->exists)
        dated.mtime_ms = fs->mounted_ms;
    (void)fs_key(fs, inode, &key);
    return file_meta_read(path_slice(&key), &dated, S_ISDIR(inode->file.mode), &fs->defaults);
}

static void take(struct inode *inode, const struct object *object, const struct file_meta *file)
{
    if (object->exists && S_ISDIR(file->mode))
        object_assign(&inode->last_marker, object);
    object_assign(&inode->stored, object);
    inode->file = *file;
    inode->has_marker = object->exists;
    if (!meta_plain_size(buf_slice(object->meta), &inode->size))
        inode->size = object->size;
}

static void take_first(struct fs *fs, struct inode *inode, bool is_directory,
                       const struct object *object)
{
    inode->file.mode = is_directory ? S_IFDIR : S_IFREG;
    struct file_meta file = read_meta(fs, inode, object);
    take(inode, object, &file);
    inode->number = file.identity;
}

void fs_init(struct fs *fs, const struct path *top)
{
    (void)pthread_mutex_init(&fs->mutex, NULL);
    (void)pthread_cond_init(&fs->lock_changed, NULL);
    list_init(&fs->requests);
    list_init(&fs->claims);
    list_init(&fs->locks);
    list_init(&fs->unsaved);
    inodes_init(&fs->inodes, top);
    fs->store.defaults = fs->defaults;
    fs->mounted_ms = clock_wall_ms();
    take_first(fs, fs->inodes.root, true, &(struct object){0});
}

struct inode *fs_add(struct fs *fs, struct inode *parent, struct slice name, bool is_directory,
                     const struct object *object, uint64_t asked_us)
{
    struct inode *inode = inode_child(&fs->inodes, parent, name);
    if (inode != NULL)
        inode_unlink(&fs->inodes, inode, INODE_STALE);
    inode = inode_new(&fs->inodes, parent, name);
    take_first(fs, inode, is_directory, object);
    inode->checked_us = asked_us;
    inode->told_us = parent->changed_us; /* an announcement may have overtaken the answer */
    return inode;
}

/* Where the old bytes cannot be compared, it counts as the same file, changed in place. */
static int judge_first_append(struct fs *fs, const struct inode *inode, enum inode_news *ret_news)
{
    struct path key;
    bool has_grown = true;
    int error = 0;
    if (!inode->stored.has_parts && inode->stored.size > 0 &&
        inode->stored.size <= COMPARED_BYTES_MAX && fs_key(fs, inode, &key)) {
        fs_leave(fs);
        error = store_begins_with(&fs->store, path_slice(&key), &inode->stored, &has_grown);
        fs_enter(fs);
    }
    *ret_news = has_grown ? INODE_CHANGED : INODE_GONE;
    return error;
}

static void outdate_bytes(struct fs *fs, struct inode *inode, const struct object *object)
{
    bool continues = object_continues(&inode->stored, object);
    if (continues && object->size == inode->stored.size)
        return;
    /* Only the cache file of an open file is safe from eviction without a claim on it. */
    if (continues && inode->opens > 0)
        inode->cached.is_whole = false;
    else
        cache_drop(&fs->cache, &inode->cached);
    inode_outdate_pages(inode);
}

int fs_adopt(struct fs *fs, struct inode *inode, const struct object *object, uint64_t asked_us)
{
    PRE(inode->changes == INODE_CLEAN);
    struct file_meta file = read_meta(fs, inode, object);
    enum inode_news news = inode_judge(inode, object, &file);
    if (news == INODE_UNCLEAR) {
        int error = object->lacks_append_id ? EAGAIN : judge_first_append(fs, inode, &news);
        if (error != 0)
            return error;
    }
    if (news == INODE_GONE) {
        inode_unlink(&fs->inodes, inode, INODE_STALE);
        inode->parent->complete_until_us = 0;
        return ESTALE;
    }
    inode->checked_us = asked_us;
    if (news == INODE_SAME && !object->lacks_append_id)
        object_assign(&inode->stored, object);
    if (news == INODE_SAME)
        return 0;
    if (news == INODE_REPLACED)
        inode->number = file.identity;
    outdate_bytes(fs, inode, object);
    inode->has_old_attributes = true;
    take(inode, object, &file);
    return 0;
}

bool fs_is_trusted(const struct fs *fs, const struct inode *inode)
{
    if (inode->changes != INODE_CLEAN || inode->state != INODE_LINKED)
        return true;
    bool is_watched = fs->watched_since_us != 0 && inode->checked_us > fs->watched_since_us;
    return inode->checked_us > inode->told_us &&
           clock_boot_us() - inode->checked_us < (is_watched ? FS_WATCHED_TRUST_US : FS_TRUST_US);
}

static int stat_key(struct fs *fs, const struct path *key, struct object *ret_object)
{
    fs_leave(fs);
    int error = store_stat(&fs->store, path_slice(key), ret_object);
    fs_enter(fs);
    return error;
}

static bool has_unsaved_below(const struct fs *fs, const struct inode *directory)
{
    LIST_FOREACH (node, &fs->unsaved) {
        const struct inode *above = CONTAINER_OF(node, struct inode, unsaved)->parent;
        while (above != NULL && above != directory)
            above = above->parent;
        if (above != NULL)
            return true;
    }
    return false;
}

/* Its marker is gone. If its content is too, another host has renamed or removed it, and a new file
 * would bring the name back with the default mode. Unsaved files bring it back with its own. */
static int miss_marker(struct fs *fs, struct inode *directory)
{
    struct path path;
    struct store_directory found;
    if (!inode_path(&fs->inodes, directory, &path))
        return ESTALE;
    fs_leave(fs);
    int error = store_find_directory(&fs->store, &path, &found);
    fs_enter(fs);
    object_release(&found.marker);
    if (error != 0 || found.exists)
        return error;
    if (!has_unsaved_below(fs, directory)) {
        inode_unlink(&fs->inodes, directory, INODE_STALE);
        directory->parent->complete_until_us = 0;
        return ESTALE;
    }
    for (; error == 0 && directory != NULL; directory = directory->parent) {
        if (!directory->has_marker)
            continue;
        directory->has_marker = false;
        error = fs_keep_directory(fs, directory);
        directory->has_marker = true;
    }
    return error;
}

int fs_confirm_directory(struct fs *fs, struct inode *directory)
{
    struct path key;
    struct object marker = {0};
    while (directory != fs->inodes.root && !directory->has_marker)
        directory = directory->parent;
    if (directory == fs->inodes.root || fs_is_trusted(fs, directory))
        return 0;
    int error = fs_key(fs, directory, &key) ? stat_key(fs, &key, &marker) : ESTALE;
    if (error == 0 && !marker.exists)
        error = miss_marker(fs, directory);
    object_release(&marker);
    return error;
}

/* Who deletes a guard lists its directory afterwards, so one of the two sees what the other did.
 * A guard that is still there will go before those above it, which therefore need no look. */
void fs_guard_directory(struct fs *fs, const struct inode *directory)
{
    for (bool is_done = false; !is_done && directory != NULL; directory = directory->parent) {
        struct path key;
        struct object guard = {0};
        struct object now = {0};
        (void)inode_path(&fs->inodes, directory, &key); /* it may have become stale meanwhile */
        if (!path_marker(&key, &key) ||
            !store_is_guard(&fs->store, path_slice(&key), &directory->last_marker))
            continue;
        object_assign(&guard, &directory->last_marker);
        fs_leave(fs);
        is_done = store_stat(&fs->store, path_slice(&key), &now) != 0 || now.exists ||
                  store_renew_marker(&fs->store, path_slice(&key), &guard, now.version) == 0;
        fs_enter(fs);
        object_release(&guard);
        object_release(&now);
    }
}

int fs_refresh(struct fs *fs, struct inode *inode)
{
    struct path key;
    struct object object = {0};
    if (inode->changes != INODE_CLEAN || inode->state == INODE_UNLINKED)
        return 0;
    if (!fs_key(fs, inode, &key))
        return ESTALE;
    uint64_t asked_us = clock_boot_us();
    int error = stat_key(fs, &key, &object);
    if (error == 0 && !object.exists && S_ISDIR(inode->file.mode) && inode->has_marker &&
        inode != fs->inodes.root) {
        error = miss_marker(fs, inode);
        if (error == 0)
            error = stat_key(fs, &key, &object);
    }
    if (error == 0)
        error = fs_adopt(fs, inode, &object, asked_us);
    object_release(&object);
    return error;
}

int fs_freshen(struct fs *fs, struct inode *inode)
{
    int error = fs_is_trusted(fs, inode) ? 0 : fs_refresh(fs, inode);
    return error == ESTALE ? 0 : error;
}

void fs_tell_kernel(struct fs *fs, struct inode *inode)
{
    if (!inode->has_old_attributes)
        return;
    inode->has_old_attributes = false;
    fs_leave(fs);
    /* Attributes only: the kernel drops the pages itself when it sees another time or size. To
     * drop them from here waits for reads that wait for us, and not even kill -9 ends that. */
    (void)fuse_lowlevel_notify_inval_inode(fs->session, inode->id, -1, 0);
    fs_enter(fs);
}

/* ---- what this host does ---- */

void fs_set_changes(struct fs *fs, struct inode *inode, enum inode_changes changes)
{
    if (inode->changes == INODE_CLEAN && changes != INODE_CLEAN) {
        list_append(&fs->unsaved, &inode->unsaved);
        fs->unsaved_count++;
    } else if (inode->changes != INODE_CLEAN && changes == INODE_CLEAN) {
        list_remove(&inode->unsaved);
        fs->unsaved_count--;
        inode->new_attributes = 0;
        inode->doubtful_token = 0;
    }
    if (changes != INODE_CLEAN) {
        inode->written_us = clock_boot_us();
        inode->unreported_error = 0;
    }
    inode->changes = changes;
    inode->write_back_error = 0;
}

void fs_touch_directory(struct inode *directory)
{
    directory->file.mtime = directory->file.ctime = fs_now();
    directory->changed_us = clock_boot_us();
}

bool fs_has_unsaved_child(const struct fs *fs, const struct inode *directory)
{
    LIST_FOREACH (node, &fs->unsaved) {
        if (CONTAINER_OF(node, struct inode, unsaved)->parent == directory)
            return true;
    }
    return false;
}

int fs_keep_directory(struct fs *fs, struct inode *directory)
{
    struct path key;
    struct object made = {0};
    struct file_meta file = directory->file;
    if (directory->has_marker || directory == fs->inodes.root || !fs_key(fs, directory, &key))
        return 0;
    file.identity = random_seed(); /* it had that of its name, which a later one will have too */
    struct buf *meta = buf_ref(directory->last_marker.meta); /* another host may have taken it */
    struct store_put put = {
        .key = path_slice(&key), .file = &file, .old_meta = buf_slice(meta), .is_move = true};
    fs_leave(fs);
    int error = store_put(&fs->store, &put, &made);
    fs_enter(fs);
    object_release(&made);
    buf_unref(meta);
    if (error == 0)
        fs_guard_directory(fs, directory->parent);
    directory->has_marker = error == 0 || error == STORE_CONFLICT;
    return directory->has_marker ? 0 : error;
}
