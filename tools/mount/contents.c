#include "tools/mount/contents.h"

#include <sys/param.h>

#include "base/sealed.h"
#include "base/system/clock.h"

enum { READ_AHEAD_BYTES = 8 * STORE_PIECE_BYTES };

int contents_download(struct fs *fs, struct slice key, struct cache_file *file,
                      struct object *ret_object)
{
    struct catena_get_stream *stream = NULL;
    struct object object = {0};
    int error = store_open(&fs->store, key, 0, UINT64_MAX, &stream, &object);
    if (error == 0 && meta_is_sealed(buf_slice(object.meta)))
        error = EACCES;
    if (error == 0 && object.size > fs->cache.disk_bytes)
        error = ENOSPC;
    uint8_t *piece = mem_alloc(MIN(object.size, STORE_PIECE_BYTES));
    while (error == 0 && file->size < object.size) {
        size_t length = MIN(object.size - file->size, STORE_PIECE_BYTES);
        error = store_read(&fs->store, stream, piece, length);
        if (error == 0)
            error = cache_write(&fs->cache, file, file->size, piece, length);
    }
    mem_free(piece);
    catena_get_stream_close(stream);
    file->is_whole = error == 0;
    if (error == 0)
        *ret_object = object;
    else
        object_release(&object);
    return error;
}

int contents_fetch(struct fs *fs, struct inode *inode)
{
    struct path key;
    struct cache_file file;
    struct object object = {0};
    inode->cached.is_whole |= inode->size == 0;
    if (inode->cached.is_whole)
        return 0;
    if (!fs_key(fs, inode, &key))
        return ESTALE;
    uint64_t asked_us = clock_boot_us();
    cache_file_init(&file);
    fs_leave(fs);
    int error = contents_download(fs, path_slice(&key), &file, &object);
    fs_enter(fs);
    if (error == 0)
        error = fs_adopt(fs, inode, &object, asked_us);
    if (error == 0)
        cache_replace(&fs->cache, &inode->cached, &file);
    cache_drop(&fs->cache, &file);
    object_release(&object);
    return error;
}

int contents_prefetch(struct fs *fs, struct inode *inode)
{
    if (inode->size > MIN(CONTENTS_WHOLE_BYTES_MAX, fs->cache.bytes_max / 4))
        return 0;
    int error = contents_fetch(fs, inode);
    return error == ENOSPC ? 0 : error;
}

/* ---- reading ---- */

void window_release(struct window *window)
{
    object_release(&window->of);
    buf_unref(window->bytes);
    *window = (struct window){0};
}

static bool window_has(const struct window *window, const struct inode *inode, uint64_t offset)
{
    return window->bytes != NULL && object_has_same_bytes(&window->of, &inode->stored) &&
           offset >= window->offset && offset - window->offset < window->bytes->length;
}

static int window_move(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset)
{
    struct path key;
    struct catena_get_stream *stream = NULL;
    if (!fs_key(fs, inode, &key))
        return ESTALE;
    bool is_sequential = window->bytes != NULL && offset == window->offset + window->bytes->length;
    uint64_t length = is_sequential ? READ_AHEAD_BYTES : STORE_PIECE_BYTES;
    uint64_t asked_us = clock_boot_us();
    window_release(window);
    window->offset = offset - offset % STORE_PIECE_BYTES;
    fs_leave(fs);
    int error =
        store_open(&fs->store, path_slice(&key), window->offset, length, &stream, &window->of);
    if (error == 0 && window->offset < window->of.size) {
        window->bytes = buf_new(MIN(length, window->of.size - window->offset));
        error = store_read(&fs->store, stream, window->bytes->data, window->bytes->length);
    }
    catena_get_stream_close(stream);
    fs_enter(fs);
    if (error == 0)
        error = fs_adopt(fs, inode, &window->of, asked_us);
    if (error != 0)
        window_release(window);
    return error;
}

static int read_through(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                        uint8_t *bytes, size_t *length)
{
    size_t done = 0;
    while (done < *length && offset + done < inode->stored.size) {
        if (window_has(window, inode, offset + done)) {
            size_t skipped = offset + done - window->offset;
            size_t count = MIN(*length - done, window->bytes->length - skipped);
            memcpy(bytes + done, window->bytes->data + skipped, count);
            done += count;
            continue;
        }
        int error = window_move(fs, inode, window, offset + done);
        if (error != 0)
            return error;
    }
    *length = done;
    return 0;
}

int contents_read(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                  uint8_t *bytes, size_t *length)
{
    int error = fs_freshen(fs, inode);
    /* Who has a window has found the cache full before. */
    if (error == 0 && window->bytes == NULL)
        error = contents_prefetch(fs, inode);
    if (error != 0)
        return error;
    if (!inode->cached.is_whole)
        return read_through(fs, inode, window, offset, bytes, length);
    *length = MIN(*length, inode->size - MIN(offset, inode->size));
    fs_leave(fs);
    error = cache_read(&inode->cached, offset, bytes, *length);
    fs_enter(fs);
    return error;
}

/* ---- changing ---- */

static int prepare_change(struct fs *fs, struct inode *inode, bool needs_bytes)
{
    int error = fs_freshen(fs, inode);
    if (error == 0 && inode->state == INODE_STALE)
        return ESTALE;
    if (error == 0 && meta_is_sealed(buf_slice(inode->stored.meta)))
        return EACCES;
    return error == 0 && needs_bytes ? contents_fetch(fs, inode) : error;
}

static void note_change(struct fs *fs, struct inode *inode, enum inode_changes changes)
{
    inode->cached.is_whole = true;
    inode->size = inode->cached.size;
    inode->file.mtime = inode->file.ctime = fs_now();
    inode->has_old_pages = true;
    if (inode->state == INODE_LINKED)
        fs_set_changes(fs, inode, MAX(inode->changes, changes));
}

int contents_write(struct fs *fs, struct inode *inode, uint64_t offset, struct slice bytes)
{
    int error = prepare_change(fs, inode, true);
    if (error != 0)
        return error;
    bool is_append = offset == CONTENTS_AT_END;
    fs_leave(fs);
    error = cache_write(&fs->cache, &inode->cached, is_append ? inode->cached.size : offset,
                        bytes.data, bytes.length);
    fs_enter(fs);
    if (error == 0)
        note_change(fs, inode, is_append ? INODE_APPENDED : INODE_WRITTEN);
    else if (inode->changes == INODE_CLEAN && inode->state == INODE_LINKED)
        cache_drop(&fs->cache, &inode->cached); /* a part may be written: it is no true copy */
    return error;
}

int contents_resize(struct fs *fs, struct inode *inode, uint64_t size)
{
    int error = prepare_change(fs, inode, size > 0);
    if (error != 0)
        return error;
    fs_leave(fs);
    error = cache_resize(&fs->cache, &inode->cached, size);
    fs_enter(fs);
    if (error == 0)
        note_change(fs, inode, INODE_WRITTEN);
    return error;
}
