#include "tools/mount/files/contents.h"

#include <sys/param.h>

#include "base/sealed.h"
#include "base/system/clock.h"
#include "tools/mount/files/conflict.h"

enum { WINDOW_BYTES_MIN = 32768, READ_AHEAD_GROWTH = 4, READ_AHEAD_BYTES = 8 * STORE_PIECE_BYTES };
enum { HOLDS_MAX = 256 }; /* each takes one of the client's 1,024 requests */

const struct cache_file *contents_changes(const struct inode *inode)
{
    return inode->cached.is_whole ? &inode->cached : &inode->appended;
}

uint64_t contents_appended_offset(const struct inode *inode)
{
    return contents_changes(inode)->size - (inode->size - inode->stored.size);
}

/* ---- fetching ---- */

/* Fills `file` with what is at the key now. The bytes that it has already, the first of `old`, stay
 * if the object has only grown. Without the mutex. */
static int download(struct fs *fs, struct slice key, const struct object *old,
                    struct cache_file *file, struct object *ret_object)
{
    struct catena_get_stream *stream = NULL;
    struct object object = {0};
    int error = store_open(&fs->store, key, file->size, UINT64_MAX, &stream, &object);
    if (error == 0 && file->size > 0 && !object_continues(old, &object)) {
        catena_get_stream_close(stream);
        object_release(&object);
        cache_drop(&fs->cache, file);
        error = store_open(&fs->store, key, 0, UINT64_MAX, &stream, &object);
    }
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

/* Adds what was appended here to `file`, a copy of `theirs`. */
static int join_appended(struct fs *fs, struct inode *inode, struct slice key,
                         struct object *theirs, struct cache_file *file)
{
    int error = conflict_check(fs, inode, key, theirs);
    if (error != 0)
        return error;
    fs_leave(fs);
    error = cache_append(&fs->cache, file, &inode->appended, contents_appended_offset(inode));
    fs_enter(fs);
    if (error != 0)
        return error;
    conflict_build_on(fs, inode, key, theirs);
    cache_drop(&fs->cache, &inode->appended);
    inode->size = file->size;
    inode_outdate_pages(inode);
    return 0;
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
    if (inode->doubtful_token != 0)
        return EIO;
    uint64_t asked_us = clock_boot_us();
    cache_file_init(&file);
    cache_replace(&fs->cache, &file, &inode->cached);
    fs_leave(fs);
    int error = download(fs, path_slice(&key), &inode->stored, &file, &object);
    fs_enter(fs);
    if (error == 0)
        error = inode->changes == INODE_CLEAN
                    ? fs_adopt(fs, inode, &object, asked_us)
                    : join_appended(fs, inode, path_slice(&key), &object, &file);
    if (error == 0)
        cache_replace(&fs->cache, &inode->cached, &file);
    cache_drop(&fs->cache, &file);
    object_release(&object);
    return error;
}

int contents_prefetch(struct fs *fs, struct inode *inode)
{
    if (inode->size > MIN(CONTENTS_WHOLE_BYTES_MAX, fs->cache.bytes_max / 4) ||
        inode->doubtful_token != 0)
        return 0;
    int error = contents_fetch(fs, inode);
    return error == ENOSPC ? 0 : error;
}

void contents_let_go(struct fs *fs, struct inode *inode)
{
    struct catena_get_stream *stream = inode->held;
    if (stream == NULL)
        return;
    inode->held = NULL;
    object_release(&inode->held_object);
    fs->holds--;
    fs_leave(fs);
    catena_get_stream_close(stream);
    fs_enter(fs);
}

static bool is_held(const struct inode *inode)
{
    return inode->held != NULL && object_continues(&inode->held_object, &inode->stored);
}

/* A stream fetches nothing before it is read. Without one, the file is readable while it exists. */
void contents_hold(struct fs *fs, struct inode *inode)
{
    struct path key;
    if (is_held(inode))
        return;
    contents_let_go(fs, inode);
    if (inode->opens == 0 || inode->cached.is_whole || fs->holds == HOLDS_MAX ||
        !fs_key(fs, inode, &key))
        return;
    fs->holds++;
    fs_leave(fs);
    (void)store_open(&fs->store, path_slice(&key), 0, UINT64_MAX, &inode->held,
                     &inode->held_object);
    fs_enter(fs);
    fs->holds -= inode->held == NULL;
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
    return window->bytes != NULL && offset >= window->offset &&
           offset - window->offset < window->bytes->length &&
           (object_continues(&window->of, &inode->stored) ||
            object_continues(&inode->stored, &window->of));
}

/* Where the next window ends. A random read fetches little more than it wants. Sequential reads
 * fetch more each time, and soon whole chunks. */
static uint64_t window_next_end(const struct window *window, uint64_t offset, uint64_t wanted)
{
    uint64_t previous = buf_slice(window->bytes).length;
    if (offset == window->offset + previous)
        wanted = MAX(wanted, MIN(previous * READ_AHEAD_GROWTH, READ_AHEAD_BYTES));
    uint64_t unit = wanted > STORE_PIECE_BYTES ? STORE_PIECE_BYTES : WINDOW_BYTES_MIN;
    return (offset + wanted + unit - 1) / unit * unit;
}

/* Without the mutex. */
static int window_fill(struct fs *fs, struct window *window, struct catena_get_stream *stream,
                       uint64_t length)
{
    if (window->offset >= window->of.size)
        return 0;
    window->bytes = buf_new(MIN(length, window->of.size - window->offset));
    return store_read(&fs->store, stream, window->bytes->data, window->bytes->length);
}

static int fill_from_key(struct fs *fs, struct inode *inode, struct window *window, uint64_t length)
{
    struct path key;
    struct catena_get_stream *stream = NULL;
    if (!fs_key(fs, inode, &key))
        return ESTALE;
    uint64_t asked_us = clock_boot_us();
    fs_leave(fs);
    int error =
        store_open(&fs->store, path_slice(&key), window->offset, length, &stream, &window->of);
    if (error == 0)
        error = window_fill(fs, window, stream, length);
    catena_get_stream_close(stream);
    fs_enter(fs);
    if (error == 0 && inode->changes == INODE_CLEAN)
        return fs_adopt(fs, inode, &window->of, asked_us);
    return error == 0 && !object_continues(&inode->stored, &window->of) ? STORE_CONFLICT : error;
}

static int fill_from_hold(struct fs *fs, struct inode *inode, struct window *window,
                          uint64_t length)
{
    buf_unref(window->bytes);
    window->bytes = NULL;
    object_assign(&window->of, &inode->held_object);
    fs_leave(fs);
    int error = catena_get_stream_seek(inode->held, window->offset, length) == CATENA_OK
                    ? window_fill(fs, window, inode->held, length)
                    : EIO;
    fs_enter(fs);
    return error;
}

/* STORE_CONFLICT: the file has unsaved appends, and the bytes before them have changed. */
static int window_move(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                       uint64_t wanted)
{
    uint64_t end = window_next_end(window, offset, wanted);
    window_release(window);
    window->offset = offset - offset % WINDOW_BYTES_MIN;
    int error = fill_from_key(fs, inode, window, end - window->offset);
    if (error == 0)
        contents_hold(fs, inode);
    else if (error == ESTALE && is_held(inode) && offset < inode->held_object.size)
        error = fill_from_hold(fs, inode, window, end - window->offset);
    if (error != 0)
        window_release(window);
    return error;
}

/* From a cache file that has the last bytes of the file, or all. */
static int read_local(struct fs *fs, const struct inode *inode, const struct cache_file *file,
                      uint64_t offset, uint8_t *bytes, size_t *length)
{
    uint64_t to_end = inode->size - MIN(offset, inode->size);
    *length = to_end > file->size ? 0 : MIN(*length, to_end);
    fs_leave(fs);
    int error = cache_read(file, file->size - to_end, bytes, *length);
    fs_enter(fs);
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
            count = MIN(count, inode->stored.size - offset - done);
            memcpy(bytes + done, window->bytes->data + skipped, count);
            done += count;
            continue;
        }
        int error = window_move(fs, inode, window, offset + done, *length - done);
        if (error != 0)
            return error;
    }
    size_t rest = *length - done;
    int error = read_local(fs, inode, &inode->appended, offset + done, bytes + done, &rest);
    *length = done + rest;
    return error;
}

int contents_read(struct fs *fs, struct inode *inode, struct window *window, uint64_t offset,
                  uint8_t *bytes, size_t *length)
{
    int error = fs_freshen(fs, inode);
    /* Who has a window has found the cache full before. */
    if (error == 0 && window->bytes == NULL)
        error = contents_prefetch(fs, inode);
    if (error == 0 && !inode->cached.is_whole) {
        error = read_through(fs, inode, window, offset, bytes, length);
        if (error != STORE_CONFLICT)
            return error;
        error = contents_fetch(fs, inode);
    }
    return error != 0 ? error : read_local(fs, inode, &inode->cached, offset, bytes, length);
}

/* ---- changing ---- */

static int prepare_change(struct fs *fs, struct inode *inode)
{
    int error = fs_freshen(fs, inode);
    if (error == 0 && inode->state == INODE_STALE)
        return ESTALE;
    if (error == 0 && meta_is_sealed(buf_slice(inode->stored.meta)))
        return EACCES;
    return error;
}

static void note_change(struct fs *fs, struct inode *inode, uint64_t size,
                        enum inode_changes changes)
{
    inode->size = size;
    inode->file.mtime = inode->file.ctime = fs_now();
    inode_outdate_pages(inode);
    if (inode->state == INODE_LINKED)
        fs_set_changes(fs, inode, MAX(inode->changes, changes));
}

static int append_without_fetching(struct fs *fs, struct inode *inode, struct slice bytes)
{
    fs_leave(fs);
    int error =
        cache_write(&fs->cache, &inode->appended, inode->appended.size, bytes.data, bytes.length);
    fs_enter(fs);
    if (error == 0)
        note_change(fs, inode, inode->size + bytes.length, INODE_APPENDED);
    return error;
}

int contents_write(struct fs *fs, struct inode *inode, uint64_t offset, struct slice bytes)
{
    bool is_append = offset == CONTENTS_AT_END;
    int error = prepare_change(fs, inode);
    if (error == 0 && is_append && !inode->cached.is_whole &&
        (inode->appended.size > 0 || store_prefers_append(&fs->store, &inode->stored)))
        return append_without_fetching(fs, inode, bytes);
    if (error == 0)
        error = contents_fetch(fs, inode);
    if (error != 0)
        return error;
    fs_leave(fs);
    error = cache_write(&fs->cache, &inode->cached, is_append ? inode->cached.size : offset,
                        bytes.data, bytes.length);
    fs_enter(fs);
    if (error == 0)
        note_change(fs, inode, inode->cached.size, is_append ? INODE_APPENDED : INODE_WRITTEN);
    else if (inode->changes == INODE_CLEAN && inode->state == INODE_LINKED)
        cache_drop(&fs->cache, &inode->cached); /* a part may be written: it is no true copy */
    return error;
}

int contents_resize(struct fs *fs, struct inode *inode, uint64_t size)
{
    int error = prepare_change(fs, inode);
    if (error == 0 && size > 0)
        error = contents_fetch(fs, inode);
    if (error != 0)
        return error;
    fs_leave(fs);
    error = cache_resize(&fs->cache, &inode->cached, size);
    fs_enter(fs);
    if (error != 0)
        return error;
    cache_drop(&fs->cache, &inode->appended);
    inode->cached.is_whole = true;
    note_change(fs, inode, size, INODE_WRITTEN);
    return 0;
}

int contents_append_behind(struct fs *fs, struct inode *inode, const struct object *theirs)
{
    uint64_t unsaved = inode->size - inode->stored.size;
    bool keeps_start = object_continues(&inode->stored, theirs);
    if (inode->cached.is_whole) {
        fs_leave(fs);
        int error = cache_append(&fs->cache, &inode->appended, &inode->cached, inode->stored.size);
        keeps_start = error == 0 && keeps_start &&
                      cache_resize(&fs->cache, &inode->cached, inode->stored.size) == 0;
        fs_enter(fs);
        if (error != 0) {
            cache_drop(&fs->cache, &inode->appended);
            return error;
        }
        inode->cached.is_whole = false;
    }
    if (!keeps_start)
        cache_drop(&fs->cache, &inode->cached);
    inode->size = theirs->size + unsaved;
    inode_outdate_pages(inode);
    return 0;
}
