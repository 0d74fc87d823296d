/* One request of the kernel, on the thread that serves it: from request_begin() to request_end() it
 * has the mutex of the file system, but while it waits.
 *
 * The kernel lets a killed process go only when its request is answered. So such a request is
 * abandoned: it gets EINTR at once, and its thread goes on to the end with nobody to answer. Other
 * signals interrupt only the wait for a lock, for programs expect no EINTR from a disk. */
#ifndef CATENA_TOOLS_MOUNT_REQUEST_H
#define CATENA_TOOLS_MOUNT_REQUEST_H

#include "tools/mount/rules/claim.h"
#include "tools/mount/state/fs.h"

enum { REQUEST_INODES_MAX = 6 };

struct request {
    struct fs *fs;
    fuse_req_t kernel; /* NULL: abandoned, or the mount's own */
    bool is_abandoned;
    struct fuse_ctx caller;
    uint64_t began_us;
    struct list_node node;
    struct inode *kept[REQUEST_INODES_MAX];
    size_t kept_count;
    struct claim claim;
    struct inode *claimed;
    pthread_cond_t claim_freed;
};

/* A name in a directory. */
struct place {
    struct inode *parent;
    struct slice name;
};

/* Returns the inode that the kernel means, which is kept. */
struct inode *request_begin(struct request *request, fuse_req_t kernel, fuse_ino_t id);
void request_begin_own(struct request *request, struct fs *fs);
/* The inode stays until the end of the request. Returns it; NULL is allowed. */
struct inode *request_keep(struct request *request, struct inode *inode);
/* What is linked at the place, kept; or NULL. */
struct inode *request_child(struct request *request, struct place place);

/* Each waits for its turn; a request has one claim at a time. The inode's cache file is in use. */
void request_claim(struct request *request, struct inode *inode);
/* The paths are in request->claim afterwards. Errors: of path_descend(), or ESTALE. */
int request_claim_places(struct request *request, const struct place *places, size_t count,
                         bool is_tree);
void request_unclaim(struct request *request);

/* Answers an error. True: there is none, and the caller answers request->kernel. */
bool request_end(struct request *request, int error);
/* The same with the whole answer: none but the status; an entry, which the kernel refers to. */
void request_end_status(struct request *request, int error);
void request_end_entry(struct request *request, int error, struct inode *inode);

/* Whether the file is the caller's standard output or standard error. False if /proc does not tell:
 * before Linux 5.14, or for a process in another PID namespace or of another user. Waits. */
bool request_is_callers_output(struct request *request, const struct inode *inode);

/* Is one from before that time still at work, though its caller is gone? */
bool request_is_any_abandoned(const struct fs *fs, uint64_t before_us);
/* Abandons the requests of killed processes. Without the mutex, a few times a second. */
void request_abandon_killed(struct fs *fs);

#endif
