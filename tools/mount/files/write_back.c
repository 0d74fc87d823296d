#include "tools/mount/files/write_back.h"

#include <limits.h>
#include <sys/param.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "base/system/host.h"
#include "tools/mount/files/conflict.h"
#include "tools/mount/files/contents.h"
#include "tools/mount/files/fence.h"
#include "tools/mount/files/placeholder.h"
#include "tools/mount/state/request.h"

/* After so many conflicts in a row, an append no longer asks for a particular version. It would
 * never catch up with programs that append without a condition. */
enum { CONDITIONAL_APPENDS_MAX = 3 };

/* One try to store the first `size` bytes of the file. */
struct attempt {
    struct slice key;
    enum store_how how;
    uint64_t size;
    uint64_t token;
    const struct cache_file *source;
    uint64_t source_offset;
};

static int read_source(void *context, uint64_t offset, void *bytes, size_t length)
{
    const struct attempt *attempt = context;
    return cache_read(attempt->source, attempt->source_offset + offset, bytes, length);
}

/* The answer to an append tells little of the object, so the next use may have to ask. */
static void note_append(struct inode *inode, uint64_t size, struct object *made)
{
    made->append_id = inode->stored.append_id;
    if (made->meta == NULL)
        made->meta = buf_ref(inode->stored.meta);
    if (made->size != size) { /* the bytes of others went first */
        made->size = size;
        made->version = (struct catena_version){0};
        inode->has_old_attributes = true;
        inode->checked_us = 0;
    }
    if (made->append_id == 0)
        inode->checked_us = 0;
}

static int try_store(struct fs *fs, struct inode *inode, struct attempt attempt)
{
    struct object made = {0};
    bool is_append = attempt.how != STORE_REPLACE;
    attempt.source = contents_changes(inode);
    attempt.source_offset = is_append ? contents_appended_offset(inode) : 0;
    struct store_put put = {
        .how = attempt.how,
        .key = attempt.key,
        .replaces = inode->stored.version,
        .fence = fence_of(inode, attempt.key),
        .token = inode->changes == INODE_APPENDED ? attempt.token : 0, /* others can be repeated */
        .size = attempt.size - (is_append ? inode->stored.size : 0),
        .read = read_source,
        .context = &attempt,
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
        inode->doubtful_token = attempt.token;
        inode->doubtful_size = attempt.size;
        inode->is_doubtful_append = is_append;
    } else if (error == 0 || error == STORE_CONFLICT || error == ENOTSUP) {
        inode->doubtful_token = 0;
    }
    if (error != 0)
        return error;
    if (!inode->stored.exists)
        fs_guard_directory(fs, inode->parent);
    inode->checked_us = asked_us;
    if (is_append)
        note_append(inode, attempt.size, &made);
    object_release(&inode->stored);
    inode->stored = made;
    inode->parent->changed_us = clock_boot_us();
    return 0;
}

/* An unanswered put that did happen would pass for another host's, and its records would be
 * appended to it again. Its token tells. *ret_is_done: it has stored all that there is. */
static int settle_doubt(struct fs *fs, struct inode *inode, struct slice key, bool *ret_is_done)
{
    if (inode->changes != INODE_APPENDED || inode->doubtful_token == 0)
        return 0;
    struct attempt attempt = {
        .key = key,
        .how = inode->is_doubtful_append ? STORE_APPEND : STORE_REPLACE,
        .size = inode->doubtful_size,
        .token = inode->doubtful_token,
    };
    int error = try_store(fs, inode, attempt);
    *ret_is_done = error == 0 && attempt.how == STORE_APPEND && inode->stored.size == inode->size &&
                   inode->new_attributes == 0;
    return error == ENOTSUP ? 0 : error;
}

/* ENOTSUP: it takes a put. */
static int try_append(struct fs *fs, struct inode *inode, struct slice key, unsigned conflicts)
{
    if (inode->changes != INODE_APPENDED || inode->size == inode->stored.size ||
        !store_prefers_append(&fs->store, &inode->stored))
        return ENOTSUP;
    bool is_contended = conflicts >= CONDITIONAL_APPENDS_MAX && inode->stored.append_id != 0 &&
                        inode->new_attributes == 0 && !inode->cached.is_whole;
    struct attempt attempt = {
        .key = key,
        .how = is_contended ? STORE_APPEND_TO_ANY : STORE_APPEND,
        .size = inode->size,
        .token = random_seed(),
    };
    return try_store(fs, inode, attempt);
}

static int try_put(struct fs *fs, struct inode *inode, struct slice key)
{
    int error = contents_fetch(fs, inode);
    struct attempt attempt = {.key = key, .size = inode->size, .token = random_seed()};
    return error != 0 ? error : try_store(fs, inode, attempt);
}

static int store_once(struct fs *fs, struct inode *inode, struct slice key, unsigned conflicts)
{
    bool is_done = false;
    int error = inode->stored.exists ? 0 : fs_confirm_directory(fs, inode->parent);
    if (error == 0)
        error = settle_doubt(fs, inode, key, &is_done);
    if (error == 0 && !is_done) {
        error = try_append(fs, inode, key, conflicts);
        if (error == ENOTSUP)
            error = try_put(fs, inode, key);
    }
    if (error == 0) {
        fs_set_changes(fs, inode, INODE_CLEAN);
        cache_drop(&fs->cache, &inode->appended);
    }
    return error;
}

static int resolve_conflict(struct fs *fs, struct inode *inode, struct slice key)
{
    struct object theirs = {0};
    char quoted[512];
    fs_leave(fs);
    int error = store_stat(&fs->store, key, &theirs);
    fs_enter(fs);
    if (error == 0)
        error = conflict_check(fs, inode, key, &theirs);
    bool has_same_bytes =
        inode->stored.size == theirs.size && object_continues(&inode->stored, &theirs);
    if (error == 0 && !has_same_bytes) {
        if (inode->changes == INODE_APPENDED)
            error = contents_append_behind(fs, inode, &theirs);
        else
            log_warning("concurrent_change_replaced", "file=%s",
                        log_quote(key, quoted, sizeof quoted));
    }
    if (error == 0)
        conflict_build_on(fs, inode, key, &theirs);
    object_release(&theirs);
    return error;
}

int write_back(struct fs *fs, struct inode *inode)
{
    struct path key;
    if (inode->changes == INODE_CLEAN) {
        placeholder_confirm(fs, inode);
        return 0;
    }
    int error = fs_key(fs, inode, &key) ? store_once(fs, inode, path_slice(&key), 0) : ESTALE;
    for (unsigned conflicts = 1; error == STORE_CONFLICT && conflicts <= STORE_TRIES; conflicts++) {
        error = resolve_conflict(fs, inode, path_slice(&key));
        if (error == 0)
            error = store_once(fs, inode, path_slice(&key), conflicts);
    }
    inode->write_back_error = error;
    if (error == 0)
        placeholder_end(fs, inode);
    fs_tell_kernel(fs, inode);
    return error;
}

int write_back_as_placeholder(struct fs *fs, struct inode *inode)
{
    PRE(inode->size == 0);
    if (inode->changes == INODE_CLEAN)
        return 0;
    /* Conflicts and unanswered puts are left to the ordinary write-back. */
    if (inode->doubtful_token != 0 ||
        placeholder_put(fs, inode, &inode->file, buf_slice(inode->stored.meta)) != 0)
        return write_back(fs, inode);
    fs_set_changes(fs, inode, INODE_CLEAN);
    return 0;
}

void write_back_before_read(struct fs *fs, struct inode *inode, uint64_t end)
{
    if (inode->changes != INODE_APPENDED || MIN(end, inode->size) <= inode->stored.size ||
        inode->write_back_error != 0 || !store_takes_appends(&fs->store))
        return;
    (void)write_back(fs, inode);
    inode->write_back_error = 0; /* no writer was told, so write_back_finally() has to try again */
}

void write_back_give_up(struct fs *fs, struct inode *inode, int error)
{
    struct path key;
    char copy[PATH_MAX];
    char quoted[2][512];
    const struct cache_file *changes = contents_changes(inode);
    const char *remark = inode->cached.is_whole ? "" : " copy_has=\"only the appended bytes\"";
    /* A large copy into a full cluster would fill this disk too. */
    bool is_kept = changes->size > 0 && error != ENOSPC && error != EDQUOT && error != EACCES;
    (void)fs_key(fs, inode, &key);
    fs_leave(fs);
    is_kept = is_kept && cache_rescue(&fs->cache, changes, copy) == 0;
    log_error("changes_not_saved", "file=%s why=\"%s\" copy=%s%s",
              log_quote(path_slice(&key), quoted[0], sizeof quoted[0]), strerror(error),
              is_kept ? log_quote(slice_of_text(copy), quoted[1], sizeof quoted[1]) : "none",
              is_kept ? remark : "");
    fs_enter(fs);
    fs_set_changes(fs, inode, INODE_CLEAN);
    cache_drop(&fs->cache, &inode->cached);
    cache_drop(&fs->cache, &inode->appended);
    inode->losses++;
    inode->size = inode->stored.size;
    inode->stored.version = (struct catena_version){0}; /* so that whatever is found is news */
    inode->checked_us = 0;
    inode->has_old_attributes = true;
    inode_outdate_pages(inode);
    placeholder_end(fs, inode);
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
