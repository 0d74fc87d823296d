#include "tools/mount/state/request.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "base/text.h"

void request_begin_own(struct request *request, struct fs *fs)
{
    *request = (struct request){
        .fs = fs, .began_us = clock_boot_us(), .claim_freed = PTHREAD_COND_INITIALIZER};
    list_init(&request->claim.node);
    fs_enter(fs);
    list_append(&fs->requests, &request->node);
}

struct inode *request_begin(struct request *request, fuse_req_t kernel, fuse_ino_t id)
{
    request_begin_own(request, fuse_req_userdata(kernel));
    request->kernel = kernel;
    request->caller = *fuse_req_ctx(kernel);
    struct inode *inode = map_get(&request->fs->inodes.by_id, id);
    INVARIANT(inode != NULL);
    return request_keep(request, inode);
}

struct inode *request_keep(struct request *request, struct inode *inode)
{
    if (inode != NULL) {
        PRE(request->kept_count < REQUEST_INODES_MAX);
        request->kept[request->kept_count++] = inode;
        inode->references++;
    }
    return inode;
}

struct inode *request_child(struct request *request, struct place place)
{
    return request_keep(request, inode_child(&request->fs->inodes, place.parent, place.name));
}

/* ---- claims ---- */

static void wake_grantable(struct fs *fs)
{
    LIST_FOREACH (node, &fs->claims) {
        struct request *request = CONTAINER_OF(node, struct request, claim.node);
        if (!request->claim.is_granted && claim_is_grantable(&fs->claims, &request->claim))
            (void)pthread_cond_signal(&request->claim_freed);
    }
}

/* False: it has waited, and its paths may have been renamed meanwhile. */
static bool take_turn(struct request *request)
{
    struct fs *fs = request->fs;
    if (list_is_empty(&request->claim.node))
        list_append(&fs->claims, &request->claim.node);
    else /* others may have stood behind its former paths */
        wake_grantable(fs);
    request->claim.is_granted = claim_is_grantable(&fs->claims, &request->claim);
    if (!request->claim.is_granted)
        (void)pthread_cond_wait(&request->claim_freed, &fs->mutex);
    return request->claim.is_granted;
}

void request_claim(struct request *request, struct inode *inode)
{
    struct claim *claim = &request->claim;
    PRE(!claim->is_granted);
    claim->inode = inode->id;
    claim->is_tree = false;
    do {
        /* Also if a directory above is gone: who claimed the name before may still be at work. */
        (void)inode_path(&request->fs->inodes, inode, &claim->paths[0]);
        claim->path_count = inode->state == INODE_LINKED ? 1 : 0;
    } while (!take_turn(request));
    request->claimed = inode;
    cache_use(&request->fs->cache, &inode->cached);
}

int request_claim_places(struct request *request, const struct place *places, size_t count,
                         bool is_tree)
{
    struct claim *claim = &request->claim;
    PRE(!claim->is_granted && count <= ARRAY_COUNT(claim->paths));
    claim->inode = 0;
    claim->is_tree = is_tree;
    claim->path_count = count;
    do {
        for (size_t i = 0; i < count; i++) {
            if (!inode_path(&request->fs->inodes, places[i].parent, &claim->paths[i]))
                return ESTALE;
            int error = path_descend(&claim->paths[i], places[i].name);
            if (error != 0)
                return error;
        }
    } while (!take_turn(request));
    return 0;
}

void request_unclaim(struct request *request)
{
    if (list_is_empty(&request->claim.node))
        return;
    if (request->claimed != NULL && request->claimed->opens == 0)
        cache_rest(&request->fs->cache, &request->claimed->cached);
    request->claimed = NULL;
    request->claim.is_granted = false;
    list_remove(&request->claim.node);
    wake_grantable(request->fs);
}

/* ---- answers ---- */

bool request_end(struct request *request, int error)
{
    request_unclaim(request);
    list_remove(&request->node);
    while (request->kept_count > 0)
        fs_unref(request->fs, request->kept[--request->kept_count], 1);
    fs_leave(request->fs);
    (void)pthread_cond_destroy(&request->claim_freed);
    if (request->kernel != NULL && error != 0)
        (void)fuse_reply_err(request->kernel, error == STORE_CONFLICT ? EBUSY : error);
    return request->kernel != NULL && error == 0;
}

void request_end_status(struct request *request, int error)
{
    if (request_end(request, error))
        (void)fuse_reply_err(request->kernel, 0);
}

void request_end_entry(struct request *request, int error, struct inode *inode)
{
    struct fuse_entry_param entry = {0};
    if (error == 0 && request->kernel != NULL) {
        entry = fs_entry(inode);
        inode->references++;
    }
    if (request_end(request, error))
        (void)fuse_reply_entry(request->kernel, &entry);
}

/* ---- the caller's descriptors ---- */

/* Not /proc/PID/fd: following those links would make a request to this mount. */
static bool has_inode_number(pid_t thread, int fd, uint64_t number)
{
    char line[256];
    bool is_same = false;
    FILE *file = fopen(text_format(line, sizeof line, "/proc/%d/fdinfo/%d", thread, fd), "re");
    if (file == NULL)
        return false;
    while (!is_same && fgets(line, sizeof line, file) != NULL)
        is_same = strncmp(line, "ino:", strlen("ino:")) == 0 &&
                  strtoull(line + strlen("ino:"), NULL, 10) == number;
    (void)fclose(file);
    return is_same;
}

bool request_is_callers_output(struct request *request, const struct inode *inode)
{
    uint64_t number = inode->number;
    fs_leave(request->fs);
    bool is_output = has_inode_number(request->caller.pid, STDOUT_FILENO, number) ||
                     has_inode_number(request->caller.pid, STDERR_FILENO, number);
    fs_enter(request->fs);
    return is_output;
}

/* ---- killed callers ---- */

enum { SLOW_US = 200000 };

/* The kernel turns every fatal signal into a pending SIGKILL of each thread. Once that is taken,
 * and the process closes its files, it stands in ShdPnd as what it was. Not /proc/PID/stat: reading
 * that waits for a process in execve, which may be waiting for us. */
static bool is_killed(pid_t thread)
{
    char line[256];
    uint64_t pending = 0;
    uint64_t survived = 0;
    const uint64_t fatal =
        1U << (SIGKILL - 1) | 1U << (SIGTERM - 1) | 1U << (SIGINT - 1) | 1U << (SIGHUP - 1);
    FILE *file = fopen(text_format(line, sizeof line, "/proc/%d/status", thread), "re");
    if (file == NULL)
        return false;
    while (fgets(line, sizeof line, file) != NULL) {
        const size_t label = strlen("SigPnd:");
        if (strncmp(line, "SigPnd:", label) == 0 || strncmp(line, "ShdPnd:", label) == 0)
            pending |= strtoull(line + label, NULL, 16);
        if (strncmp(line, "SigBlk:", label) == 0 || strncmp(line, "SigIgn:", label) == 0 ||
            strncmp(line, "SigCgt:", label) == 0)
            survived |= strtoull(line + label, NULL, 16);
    }
    (void)fclose(file);
    return (pending & ~survived & fatal) != 0;
}

bool request_is_any_abandoned(const struct fs *fs, uint64_t before_us)
{
    LIST_FOREACH (node, &fs->claims) {
        const struct request *request = CONTAINER_OF(node, struct request, claim.node);
        if (request->is_abandoned && request->began_us < before_us)
            return true;
    }
    return false;
}

void request_abandon_killed(struct fs *fs)
{
    fs_enter(fs);
    uint64_t now_us = clock_boot_us();
    LIST_FOREACH (node, &fs->requests) {
        struct request *request = CONTAINER_OF(node, struct request, node);
        if (request->kernel != NULL && request->caller.pid != 0 &&
            now_us - request->began_us > SLOW_US && is_killed(request->caller.pid)) {
            (void)fuse_reply_err(request->kernel, EINTR);
            request->kernel = NULL;
            request->is_abandoned = true;
        }
    }
    fs_leave(fs);
}
