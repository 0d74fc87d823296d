/* The empty object that makes O_EXCL exact across hosts, from open until the first write-back.
 * A file that a shell's > has made or emptied is stored as one too, until the command has written.
 *
 * It is an ordinary conditional put, so it also excludes S3 clients and older mounts. But it is not
 * the file that its writer means to store: it sends no notification, and in a bucket with versions
 * it is removed once it is superseded. A file that stays empty is put once more.
 *
 * With the mutex and a claim on the inode; all but placeholder_is_current() may wait. */
#ifndef CATENA_TOOLS_MOUNT_PLACEHOLDER_H
#define CATENA_TOOLS_MOUNT_PLACEHOLDER_H

#include "tools/mount/state/fs.h"

/* Stores a placeholder with these attributes instead of inode->stored.
 * STORE_CONFLICT: something else is at the key. */
int placeholder_put(struct fs *fs, struct inode *inode, const struct file_meta *file,
                    struct slice meta);
/* Whether the object is, as far as this host knows, still the placeholder. */
bool placeholder_is_current(const struct inode *inode);
/* For a file without changes: replaces a current placeholder by an ordinary empty object, and ends
 * it. Never brings back a file that another host has removed. A failure costs only the
 * notification, so it is logged and not returned. */
void placeholder_confirm(struct fs *fs, struct inode *inode);
/* Forgets the placeholder, if there is one, and removes its version unless that is the newest. */
void placeholder_end(struct fs *fs, struct inode *inode);

#endif
