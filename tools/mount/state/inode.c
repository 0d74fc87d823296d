#include "tools/mount/state/inode.h"

#include <sys/stat.h>

#include "base/contract.h"
#include "base/hash.h"

static void link_name(struct inodes *inodes, struct inode *inode, struct inode *parent,
                      struct slice name)
{
    PRE(inode_child(inodes, parent, name) == NULL);
    inode->name = mem_realloc(inode->name, name.length + 1);
    memcpy(inode->name, name.data, name.length);
    inode->name[name.length] = '\0';
    inode->parent = parent;
    inode->state = INODE_LINKED;
    inode->same_hash = map_put(&inodes->by_name, hash_bytes(name, parent->id), inode);
    parent->references++;
}

void inode_unlink(struct inodes *inodes, struct inode *inode, enum inode_state state)
{
    if (inode->state != INODE_LINKED)
        return;
    uint64_t hash = hash_bytes(slice_of_text(inode->name), inode->parent->id);
    struct inode *first = map_remove(&inodes->by_name, hash);
    struct inode **place = &first;
    while (*place != inode)
        place = &(*place)->same_hash;
    *place = inode->same_hash;
    if (first != NULL)
        (void)map_put(&inodes->by_name, hash, first);
    inode->state = state;
}

void inode_rename(struct inodes *inodes, struct inode *inode, struct inode *parent,
                  struct slice name)
{
    inode_unlink(inodes, inode, INODE_UNLINKED);
    link_name(inodes, inode, parent, name);
}

struct inode *inode_new(struct inodes *inodes, struct inode *parent, struct slice name)
{
    struct inode *inode = mem_calloc(1, sizeof *inode);
    inode->id = ++inodes->last_id;
    list_init(&inode->unsaved);
    cache_file_init(&inode->cached);
    cache_file_init(&inode->appended);
    (void)map_put(&inodes->by_id, inode->id, inode);
    if (parent != NULL)
        link_name(inodes, inode, parent, name);
    return inode;
}

void inodes_init(struct inodes *inodes, const struct path *top)
{
    *inodes = (struct inodes){.top = *top};
    map_init(&inodes->by_id);
    map_init(&inodes->by_name);
    inodes->root = inode_new(inodes, NULL, (struct slice){0});
    POST(inodes->root->id == INODE_ROOT_ID);
}

void inode_free(struct inodes *inodes, struct inode *inode)
{
    PRE(inode->references == 0 && inode->changes == INODE_CLEAN && inode->lock == NULL);
    if (inode->state == INODE_LINKED)
        inode->parent->complete_until_us = 0;
    inode_unlink(inodes, inode, INODE_UNLINKED);
    (void)map_remove(&inodes->by_id, inode->id);
    object_release(&inode->stored);
    object_release(&inode->last_marker);
    buf_unref(inode->placeholder_key);
    mem_free(inode->name);
    mem_free(inode);
}

struct inode *inode_child(const struct inodes *inodes, const struct inode *parent,
                          struct slice name)
{
    struct inode *inode = map_get(&inodes->by_name, hash_bytes(name, parent->id));
    while (inode != NULL &&
           (inode->parent != parent || !slice_equal(slice_of_text(inode->name), name)))
        inode = inode->same_hash;
    return inode;
}

bool inode_path(const struct inodes *inodes, const struct inode *inode, struct path *ret_path)
{
    char bytes[sizeof ret_path->bytes + 1]; /* "/a/b", filled from its end */
    size_t at = sizeof bytes;
    bool is_linked = true;
    *ret_path = inodes->top;
    for (; inode->parent != NULL; inode = inode->parent) {
        size_t length = strlen(inode->name);
        if (length + 1 > at)
            return false;
        at -= length + 1;
        bytes[at] = '/';
        memcpy(bytes + at + 1, inode->name, length);
        is_linked &= inode->state == INODE_LINKED;
    }
    if (inodes->top.length == 0 && at < sizeof bytes)
        at++;
    return path_append(ret_path, slice_of(bytes + at, sizeof bytes - at)) && is_linked;
}

void inode_outdate_pages(struct inode *inode)
{
    inode->has_old_pages = inode->has_old_pages_at_lock = true;
}

enum inode_news inode_judge(const struct inode *inode, const struct object *object,
                            const struct file_meta *file)
{
    /* Versions of different keys can be equal, and the inode may have been renamed. */
    bool is_same = version_equal(inode->stored.version, object->version) &&
                   object_has_same_bytes(&inode->stored, object) &&
                   slice_equal(buf_slice(inode->stored.meta), buf_slice(object->meta));
    /* A directory is its name, whatever becomes of the marker. But the number goes with that: it
     * may be under another name now, and programs take equal numbers for the same directory. */
    if (S_ISDIR(inode->file.mode) && inode->stored.exists && file->identity != inode->file.identity)
        return INODE_REPLACED;
    if (S_ISDIR(inode->file.mode))
        return is_same ? INODE_SAME : INODE_CHANGED;
    if (!object->exists || (file->mode & S_IFMT) != (inode->file.mode & S_IFMT))
        return INODE_GONE;
    if (is_same)
        return INODE_SAME;
    if (inode->opens > 0 && object->lacks_append_id)
        return INODE_UNCLEAR;
    /* Appends by other programs keep no identity. */
    if (object->append_id != 0 && object_continues(&inode->stored, object))
        return INODE_CHANGED;
    /* A gateway that changes tags drops the identity, and keeps the rest. */
    if (file->identity == inode->file.identity || (object_has_same_bytes(&inode->stored, object) &&
                                                   time_equal(file->mtime, inode->file.mtime)))
        return INODE_CHANGED;
    if (inode->opens == 0)
        return INODE_REPLACED;
    /* The first append makes the id, so it does not tell which object it has extended. */
    bool may_have_grown =
        inode->stored.append_id == 0 && object->append_id != 0 && object->size > inode->stored.size;
    return may_have_grown ? INODE_UNCLEAR : INODE_GONE;
}
