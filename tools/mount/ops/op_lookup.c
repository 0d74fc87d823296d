/* From a name to an inode. The cluster is asked each time, and "no such file" is never cached. */
#include "base/system/clock.h"
#include "tools/mount/ops/operations.h"

/* Where there is both an object `a` and an object `a/b`, the name is the directory's. */
static int find(struct request *request, struct place place, struct inode **inode)
{
    struct fs *fs = request->fs;
    struct object object = {0};
    bool is_directory = false;
    uint64_t asked_us = clock_boot_us();
    fs_leave(fs);
    int error = store_find(&fs->store, &request->claim.paths[0], &is_directory, &object);
    fs_enter(fs);
    bool was_directory =
        *inode != NULL && (*inode)->state == INODE_LINKED && S_ISDIR((*inode)->file.mode);
    if (error == 0 && was_directory && (is_directory || fs_has_unsaved_child(fs, *inode)))
        error = fs_adopt(fs, *inode, is_directory ? &object : &(struct object){0}, asked_us);
    else if (error == 0 && (is_directory || object.exists))
        *inode = request_keep(
            request, fs_add(fs, place.parent, place.name, is_directory, &object, asked_us));
    else if (error == 0)
        error = ENOENT;
    object_release(&object);
    return error;
}

static int ask(struct request *request, struct place place, struct inode **ret_inode)
{
    int error = request_claim_places(request, &place, 1, false);
    if (error != 0) /* who goes on to create it is told why not */
        return error == EILSEQ || error == EPERM ? ENOENT : error;
    struct inode *inode = *ret_inode = request_child(request, place);
    if (inode == NULL && request->began_us < place.parent->complete_until_us)
        return ENOENT;
    if (inode != NULL && (inode->stored.exists || !S_ISDIR(inode->file.mode))) {
        /* Of many that wait for one name, the first asks for those that came before it did. */
        error = inode->checked_us > request->began_us ? 0 : fs_refresh(request->fs, inode);
        if (error == 0)
            inode->is_from_listing = false;
        if (error != ESTALE && (error != 0 || inode->stored.exists || !S_ISDIR(inode->file.mode)))
            return error;
    }
    return find(request, place, ret_inode);
}

/* A thread that looks at a name which it has listed gets what the listing said, once (scan.h). */
static bool take_from_listing(const struct request *request, struct inode *inode)
{
    if (inode->listed_for == 0 || inode->listed_for != request->caller.pid)
        return false;
    inode->listed_for = 0;
    inode->is_from_listing = true;
    uint64_t since_us = scans_note_step(&request->fs->scans, request->caller.pid, request->began_us,
                                        clock_boot_us());
    return inode->checked_us > inode->told_us && inode->checked_us >= since_us;
}

static void on_lookup(fuse_req_t kernel, fuse_ino_t parent, const char *name)
{
    struct request request;
    struct place place = {request_begin(&request, kernel, parent), slice_of_text(name)};
    struct inode *inode = request_child(&request, place);
    /* A file that is being written is not waited for; one that could not be is about to go. */
    bool is_known =
        inode != NULL && (inode->changes != INODE_CLEAN ? inode->write_back_error == 0
                                                        : take_from_listing(&request, inode));
    int error = is_known ? 0 : ask(&request, place, &inode);
    request_end_entry(&request, error, inode);
}

static void on_forget(fuse_req_t kernel, fuse_ino_t id, uint64_t count)
{
    struct fs *fs = fuse_req_userdata(kernel);
    fs_enter(fs);
    fs_unref(fs, map_get(&fs->inodes.by_id, id), count);
    fs_leave(fs);
    fuse_reply_none(kernel);
}

void op_lookup_register(struct fuse_lowlevel_ops *table)
{
    table->lookup = on_lookup;
    table->forget = on_forget;
}
