#include "tools/mount/write_back.h"

#include <limits.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/sealed.h"
#include "base/system/clock.h"
#include "tools/mount/contents.h"
#include "tools/mount/fence.h"
#include "tools/mount/request.h"

static int read_cached(void *context, uint64_t offset, void *bytes, size_t length)
{
    return cache_read(context, offset, bytes, length);
}

/* So many bytes of the file. */
static int put_first(struct fs *fs, struct inode *inode, struct slice key, uint64_t size,
                     uint64_t token)
{
    struct object made = {0};
    struct store_put put = {
        .key = key,
        .replaces = inode->stored.version,
        .fence = fence_of(inode, key),
        .token = inode->changes == INODE_APPENDED ? token : 0, /* others can be repeated */
        .size = size,
        .read = read_cached,
        .context = &inode->cached,
        .file = &inode->file,
        .old_meta = buf_slice(inode->stored.meta),
    };
    uint64_t asked_us = clock_boot_us();
    int error = fence_check(fs, inode->parent);
    if (error != 0)
        return error;
    fs_leave(fs);
    error = store_put(&fs->store, &put, &made);
    fs_enter(fs);
    if (error == EIO) {
        inode->doubtful_token = token;
        inode->doubtful_size = size;
    } else if (error == 0 || error == STORE_CONFLICT) {
        inode->doubtful_token = 0;
    }
    if (error != 0)
        return error;
    object_release(&inode->stored);
    inode->stored = made;
    inode->checked_us = asked_us;
    inode->parent->changed_us = clock_boot_us();
    return 0;
}

static int put_once(struct fs *fs, struct inode *inode, struct slice key)
{
    int error = 0;
    /* An unanswered put that did happen would pass for another host's, and its records would be
     * appended to it again. Its token tells. */
    if (inode->changes == INODE_APPENDED && inode->doubtful_token != 0)
        error = put_first(fs, inode, key, inode->doubtful_size, inode->doubtful_token);
    if (error == 0)
        error = put_first(fs, inode, key, inode->size, store_random());
    if (error == 0)
        fs_set_changes(fs, inode, INODE_CLEAN);
    return error;
}

/* The cached file becomes what is in the cluster, followed by what was appended here. */
static int append_anew(struct fs *fs, struct inode *inode, struct slice key,
                       struct object *ret_theirs)
{
    struct cache_file file;
    cache_file_init(&file);
    fs_leave(fs);
    int error = contents_download(fs, key, &file, ret_theirs);
    if (error == 0)
        error = cache_append(&fs->cache, &file, &inode->cached, inode->stored.size);
    fs_enter(fs);
    if (error == 0) {
        cache_replace(&fs->cache, &inode->cached, &file);
        inode->size = inode->cached.size;
        inode->has_old_pages = true;
    }
    cache_drop(&fs->cache, &file);
    return error;
}

/* With their identity, or those who have the file open there would find it replaced. */
static void build_on(struct fs *fs, struct inode *inode, struct slice key, struct object *theirs)
{
    struct file_meta file = file_meta_read(key, theirs, false, &fs->defaults);
    bool is_file = theirs->exists && S_ISREG(file.mode);
    uint64_t identity = is_file ? file.identity : store_random();
    if (inode->stored.exists && identity != inode->file.identity)
        inode->number = identity; /* the old one may live on under another name */
    if (is_file && !(inode->new_attributes & INODE_NEW_MODE)) {
        /* Bytes that were written for one file get no more readers by landing in another. */
        uint32_t may_be_gained = identity == inode->file.identity ? ACCESSPERMS : 0;
        inode->file.mode = file.mode & (inode->file.mode | may_be_gained);
    }
    inode->file.identity = identity;
    inode->file.origin = file.origin;
    if (is_file && !(inode->new_attributes & INODE_NEW_OWNER)) {
        inode->file.uid = file.uid;
        inode->file.gid = file.gid;
    }
    if (!is_file || (inode->new_attributes & INODE_NEW_XATTRS)) {
        buf_unref(theirs->meta);
        theirs->meta = buf_ref(inode->stored.meta);
    }
    object_assign(&inode->stored, theirs);
    inode->has_old_attributes = true;
}

/* Encrypted, or another file of another user: the writer never had the right to open that. */
static bool is_out_of_reach(const struct fs *fs, const struct inode *inode, struct slice key,
                            const struct object *theirs)
{
    struct file_meta file = file_meta_read(key, theirs, false, &fs->defaults);
    return meta_is_sealed(buf_slice(theirs->meta)) ||
           (theirs->exists && file.identity != inode->file.identity && file.uid != inode->file.uid);
}

static int resolve_conflict(struct fs *fs, struct inode *inode, struct slice key)
{
    struct object theirs = {0};
    char quoted[512];
    fs_leave(fs);
    int error = store_stat(&fs->store, key, &theirs);
    fs_enter(fs);
    if (error == 0 && is_out_of_reach(fs, inode, key, &theirs))
        error = ESTALE;
    if (error == 0 && !object_has_same_bytes(&inode->stored, &theirs)) {
        if (inode->changes == INODE_APPENDED) {
            object_release(&theirs);
            error = append_anew(fs, inode, key, &theirs);
        } else {
            log_warning("concurrent_change_replaced", "file=%s",
                        log_quote(key, quoted, sizeof quoted));
        }
    }
    if (error == 0)
        build_on(fs, inode, key, &theirs);
    object_release(&theirs);
    return error;
}

int write_back(struct fs *fs, struct inode *inode)
{
    struct path key;
    if (inode->changes == INODE_CLEAN)
        return 0;
    int error = fs_key(fs, inode, &key) ? put_once(fs, inode, path_slice(&key)) : ESTALE;
    for (unsigned i = 0; error == STORE_CONFLICT && i < STORE_TRIES; i++) {
        error = resolve_conflict(fs, inode, path_slice(&key));
        if (error == 0)
            error = put_once(fs, inode, path_slice(&key));
    }
    inode->write_back_error = error;
    fs_tell_kernel(fs, inode);
    return error;
}

void write_back_give_up(struct fs *fs, struct inode *inode, int error)
{
    struct path key;
    char copy[PATH_MAX];
    char quoted[2][512];
    /* A large copy into a full cluster would fill this disk too. */
    bool is_kept = inode->size > 0 && error != ENOSPC && error != EDQUOT && error != EACCES;
    (void)fs_key(fs, inode, &key);
    fs_leave(fs);
    is_kept = is_kept && cache_rescue(&fs->cache, &inode->cached, copy) == 0;
    log_error("changes_not_saved", "file=%s why=\"%s\" copy=%s",
              log_quote(path_slice(&key), quoted[0], sizeof quoted[0]), strerror(error),
              is_kept ? log_quote(slice_of_text(copy), quoted[1], sizeof quoted[1]) : "none");
    fs_enter(fs);
    fs_set_changes(fs, inode, INODE_CLEAN);
    cache_drop(&fs->cache, &inode->cached);
    inode->losses++;
    inode->size = inode->stored.size;
    inode->stored.version = (struct catena_version){0}; /* so that whatever is found is news */
    inode->checked_us = 0;
    inode->has_old_attributes = inode->has_old_pages = true;
    fs_tell_kernel(fs, inode);
}

int write_back_finally(struct fs *fs, struct inode *inode)
{
    int error = inode->write_back_error;
    if (error == 0) {
        error = write_back(fs, inode);
        if (error != 0)
            fs->unreported_error = inode->unreported_error = error;
    }
    if (error != 0)
        write_back_give_up(fs, inode, error);
    return error;
}

int write_back_or_give_up(struct fs *fs, struct inode *inode)
{
    int error = write_back(fs, inode);
    if (error != 0) {
        write_back_give_up(fs, inode, error);
        if (fs->is_write_behind) /* its close may have returned */
            fs->unreported_error = inode->unreported_error = error;
    }
    return error;
}

static int write_back_id(struct fs *fs, uint64_t id, int (*how)(struct fs *, struct inode *))
{
    struct request request;
    int error = 0;
    request_begin_own(&request, fs);
    struct inode *inode = request_keep(&request, map_get(&fs->inodes.by_id, id));
    if (inode != NULL) {
        request_claim(&request, inode);
        error = how(fs, inode);
    }
    (void)request_end(&request, 0);
    return error;
}

int write_back_each(struct fs *fs, const struct inode *directory, uint64_t since_us,
                    int (*how)(struct fs *, struct inode *))
{
    size_t count = 0;
    int first_error = 0;
    uint64_t *ids = mem_alloc(fs->unsaved_count * sizeof *ids);
    LIST_FOREACH (node, &fs->unsaved) {
        const struct inode *inode = CONTAINER_OF(node, struct inode, unsaved);
        if ((directory == NULL || inode->parent == directory) && inode->written_us >= since_us)
            ids[count++] = inode->id;
    }
    fs_leave(fs);
    for (size_t i = 0; i < count; i++) {
        int error = write_back_id(fs, ids[i], how);
        if (first_error == 0)
            first_error = error;
    }
    mem_free(ids);
    fs_enter(fs);
    return first_error;
}
