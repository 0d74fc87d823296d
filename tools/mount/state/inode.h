/* The files and directories that the kernel knows, and what the cluster's answers mean for them.
 * Pure. An inode lives as long as the kernel, a request, a descriptor or a child refers to it. */
#ifndef CATENA_TOOLS_MOUNT_INODE_H
#define CATENA_TOOLS_MOUNT_INODE_H

#include "base/map.h"
#include "tools/mount/rules/path.h"
#include "tools/mount/store/cache.h"
#include "tools/shared/file_meta.h"

enum inode_state {
    INODE_LINKED,
    INODE_UNLINKED, /* by this mount: who has it open reads and writes on, in the cache */
    INODE_STALE,    /* removed or replaced by another host: what is cached or held can be read */
};

enum inode_changes {
    INODE_CLEAN,
    INODE_APPENDED, /* only made, or written with O_APPEND: that fits behind any other version */
    INODE_WRITTEN,
};

enum { INODE_NEW_MODE = 1, INODE_NEW_OWNER = 2, INODE_NEW_XATTRS = 4 };

struct file_lock;

struct inode {
    uint64_t id;     /* the kernel's name for it; never used twice */
    uint64_t number; /* st_ino */
    uint64_t references;
    enum inode_state state;
    struct inode *parent; /* with the name: where it is, or was last; NULL at the root */
    char *name;
    struct inode *same_hash;

    struct object stored; /* what it was last in the cluster; metadata may have changes */
    struct file_meta file;
    uint64_t size;
    uint64_t checked_us;  /* when the question left that `stored` answers */
    uint64_t told_us;     /* when a change by another host was last announced */
    int32_t listed_for;   /* the process whose next lookup a listing has answered */
    bool is_from_listing; /* the last lookup was such a one */

    /* Files. */
    /* If `cached` is not whole, its bytes are the first of an object that has grown since. */
    struct cache_file cached;
    /* While `cached` is not whole: the last bytes of the file, which were appended here. */
    struct cache_file appended;
    /* While it is open and not in the cache: keeps `held_object` readable if that is replaced. */
    struct catena_get_stream *held;
    struct object held_object;
    struct file_lock *lock;
    uint32_t opens;
    uint32_t writers;
    enum inode_changes changes;
    struct list_node unsaved; /* while there are changes */
    unsigned new_attributes;  /* among the changes: INODE_NEW_... */
    uint64_t written_us;      /* the last change */
    uint64_t doubtful_token;  /* not 0: a put of the changes got no answer, */
    uint64_t doubtful_size;   /* when the file was so long */
    bool is_doubtful_append;  /* that put was an append */
    int unreported_error;     /* of a write-back that nobody waited for */
    int write_back_error;     /* of the last try, if nothing was written since */
    uint32_t losses;          /* how often changes were given up */
    bool has_old_attributes;  /* the kernel may: they changed without its doing */
    bool has_old_pages;       /* the bytes have changed since an open dropped the kernel's pages */
    bool has_old_pages_at_lock;           /* the bytes have changed since a lock dropped them */
    struct buf *placeholder_key;          /* where its placeholder was put; NULL: it has none */
    struct catena_version placeholder_id; /* the id of that version, in a bucket with versions */

    /* Directories. */
    bool has_marker;
    struct object last_marker;  /* stays when another host deletes it */
    uint64_t changed_us;        /* a listing that was asked for earlier is out of date */
    uint64_t complete_until_us; /* all its names are inodes (write-behind only) */
};

enum { INODE_ROOT_ID = 1 };

struct inodes {
    struct map by_id;
    struct map by_name;
    struct inode *root;
    struct path top; /* the root's */
    uint64_t last_id;
};

void inodes_init(struct inodes *inodes, const struct path *top);
/* Linked, without references. The name is free. */
struct inode *inode_new(struct inodes *inodes, struct inode *parent, struct slice name);
/* It has no references. The caller gives up the one that it had to its parent. */
void inode_free(struct inodes *inodes, struct inode *inode);
/* NULL: none is linked under that name. */
struct inode *inode_child(const struct inodes *inodes, const struct inode *parent,
                          struct slice name);
void inode_unlink(struct inodes *inodes, struct inode *inode, enum inode_state state);
/* To a free name. The caller gives up the reference to the old parent. */
void inode_rename(struct inodes *inodes, struct inode *inode, struct inode *parent,
                  struct slice name);
/* False: it, or a directory above, is not linked; *ret_path says where it was. */
bool inode_path(const struct inodes *inodes, const struct inode *inode, struct path *ret_path);

/* The bytes or the size have changed, so the kernel's page cache may be out of date. */
void inode_outdate_pages(struct inode *inode);

enum inode_news {
    INODE_SAME,
    INODE_CHANGED,  /* the same file */
    INODE_REPLACED, /* by another file; nobody has the old one open, so the inode can stand for it
                     */
    INODE_GONE,
    /* An open file may have been appended to, or replaced. The object does not say which. */
    INODE_UNCLEAR,
};
/* What it means that this is at the inode's key now. */
enum inode_news inode_judge(const struct inode *inode, const struct object *object,
                            const struct file_meta *file);

#endif
