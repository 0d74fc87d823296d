/* What the kernel asks of a mount. Each op_NAME.c enters its part into the table of libfuse. */
#ifndef CATENA_TOOLS_MOUNT_OPERATIONS_H
#define CATENA_TOOLS_MOUNT_OPERATIONS_H

#include "tools/mount/state/request.h"

void op_lookup_register(struct fuse_lowlevel_ops *table);
void op_names_register(struct fuse_lowlevel_ops *table);
void op_attributes_register(struct fuse_lowlevel_ops *table);
void op_directory_register(struct fuse_lowlevel_ops *table);
void op_file_register(struct fuse_lowlevel_ops *table);

/* EIO for a writer if changes of its file were given up since it opened or locked it: what it
 * writes next would join the old bytes. */
int op_file_check(const struct request *request, const struct inode *inode,
                  const struct fuse_file_info *info);

/* Claims the place and makes a file of any type there, which the request keeps. content NULL: it
 * exists on this host only until its write-back. Otherwise EEXIST is exact across hosts. */
int op_names_make(struct request *request, struct place place, mode_t mode, const char *content,
                  struct inode **ret_inode);

#endif
