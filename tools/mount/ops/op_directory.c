/* Open directories. The attributes of files come with their names (readdirplus). */
#include "base/contract.h"
#include "base/system/clock.h"
#include "tools/mount/files/write_back.h"
#include "tools/mount/ops/operations.h"
#include "tools/mount/store/listing.h"

static struct listing *listing_of(const struct fuse_file_info *info)
{
    return (struct listing *)(uintptr_t)info->fh;
}

static void on_opendir(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info)
{
    (void)id;
    info->fh = (uintptr_t)mem_calloc(1, sizeof(struct listing));
    (void)fuse_reply_open(kernel, info);
}

static void on_releasedir(fuse_req_t kernel, fuse_ino_t id, struct fuse_file_info *info)
{
    struct request request;
    struct inode *directory = request_begin(&request, kernel, id);
    request_claim(&request, directory); /* behind an abandoned request, which still uses it */
    listing_release(listing_of(info));
    mem_free(listing_of(info));
    request_end_status(&request, 0);
}

static void begin_anew(struct fs *fs, struct inode *directory, struct listing *listing)
{
    listing_release(listing);
    listing_add_own(listing, ".", true);
    listing_add_own(listing, "..", true);
    LIST_FOREACH (node, &fs->unsaved) {
        const struct inode *inode = CONTAINER_OF(node, struct inode, unsaved);
        if (inode->parent == directory)
            listing_add_own(listing, inode->name, false);
    }
    directory->complete_until_us = 0;
}

/* May the listing speak for that name, as if it had a claim on it? */
static bool is_undisturbed(const struct request *request, const struct listing *listing,
                           const struct path *path)
{
    struct claim claim = {.paths = {*path}, .path_count = 1};
    return listing->asked_us > request->claimed->changed_us &&
           claim_is_grantable(&request->fs->claims, &claim);
}

/* The inode that goes with the entry, or NULL: then the kernel looks the name up if it wants more.
 */
static struct inode *learn(struct request *request, const struct listing *listing,
                           const struct listing_entry *entry, struct inode *inode)
{
    struct fs *fs = request->fs;
    if (inode != NULL && (inode->changes != INODE_CLEAN || S_ISDIR(inode->file.mode) ||
                          inode->checked_us > listing->asked_us))
        return NULL;
    if (inode == NULL && entry->object.exists)
        return fs_add(fs, request->claimed, slice_of_text(entry->name), false, &entry->object,
                      listing->asked_us);
    /* A file whose name has become a directory's is gone by this too. */
    if (inode != NULL && (entry->object.exists || entry->is_directory) &&
        fs_adopt(fs, inode, &entry->object, listing->asked_us) == 0)
        return inode;
    return NULL;
}

static struct fuse_entry_param describe(struct request *request, const struct listing *listing,
                                        const struct listing_entry *entry)
{
    struct fs *fs = request->fs;
    struct inode *directory = request->claimed;
    struct slice name = slice_of_text(entry->name);
    struct path path = request->claim.paths[0];
    if (path_descend(&path, name) != 0) { /* the dots */
        bool is_above = name.length == 2 && directory->parent != NULL;
        return (struct fuse_entry_param){.attr = fs_stat(is_above ? directory->parent : directory)};
    }
    struct inode *known = inode_child(&fs->inodes, directory, name);
    struct inode *inode =
        is_undisturbed(request, listing, &path) ? learn(request, listing, entry, known) : NULL;
    if (inode != NULL) {
        inode->listed_for = request->caller.pid;
        inode->references++;
        return fs_entry(inode);
    }
    struct file_meta file =
        file_meta_read(path_slice(&path), &entry->object, entry->is_directory, &fs->defaults);
    return (struct fuse_entry_param){
        .attr = {.st_mode = file.mode, .st_ino = known != NULL ? known->number : file.identity}};
}

/* From one page only: the kernel may take a part, and ask for the rest again. */
static size_t fill(struct request *request, const struct listing *listing, off_t index, char *out,
                   size_t size)
{
    size_t length = 0;
    for (const struct listing_entry *entry;
         (entry = listing_at(listing, (uint64_t)index)) != NULL;) {
        if (fuse_add_direntry_plus(request->kernel, NULL, 0, entry->name, NULL, 0) > size - length)
            break;
        struct fuse_entry_param described = describe(request, listing, entry);
        length += fuse_add_direntry_plus(request->kernel, out + length, size - length, entry->name,
                                         &described, ++index);
    }
    return length;
}

static void on_readdirplus(fuse_req_t kernel, fuse_ino_t id, size_t size, off_t offset,
                           struct fuse_file_info *info)
{
    struct request request;
    struct listing *listing = listing_of(info);
    char *out = mem_alloc(size);
    struct inode *directory = request_begin(&request, kernel, id);
    struct fs *fs = request.fs;
    struct path path;
    int error = ESTALE;
    request_claim(&request, directory);
    if (offset == 0 || listing->own_count == 0)
        begin_anew(fs, directory, listing);
    if (inode_path(&fs->inodes, directory, &path)) {
        fs_leave(fs);
        error = listing_seek(listing, &fs->store, &path, (uint64_t)offset);
        fs_enter(fs);
    }
    size_t length =
        error == 0 && request.kernel != NULL ? fill(&request, listing, offset, out, size) : 0;
    (void)scans_note_step(&fs->scans, request.caller.pid, request.began_us, clock_boot_us());
    if (request_end(&request, error))
        (void)fuse_reply_buf(kernel, out, length);
    mem_free(out);
}

/* Names are durable when they are made. With write-behind this is how to wait for everything, since
 * the kernel passes neither sync(2) nor syncfs(2) on. */
static void on_fsyncdir(fuse_req_t kernel, fuse_ino_t id, int is_data_only,
                        struct fuse_file_info *info)
{
    struct request request;
    (void)is_data_only;
    (void)info;
    (void)request_begin(&request, kernel, id);
    struct fs *fs = request.fs;
    int error = fs->is_write_behind ? write_back_each(fs, NULL, 0, write_back) : 0;
    if (error == 0 && fs->is_write_behind)
        error = fs->unreported_error;
    request_end_status(&request, error);
}

void op_directory_register(struct fuse_lowlevel_ops *table)
{
    table->opendir = on_opendir;
    table->releasedir = on_releasedir;
    table->readdirplus = on_readdirplus;
    table->fsyncdir = on_fsyncdir;
}
