/* Extended attributes in the metadata of an object. Pure.
 *
 * user.catena.NAME is what `catena cp` calls so (tools/shared/attributes.h): content type, user
 * metadata, tags. Any other user.NAME is the user metadata xattr-NAME, with %xx for the bytes of
 * name and value that a header of HTTP would not keep. */
#ifndef CATENA_TOOLS_MOUNT_XATTR_H
#define CATENA_TOOLS_MOUNT_XATTR_H

#include "base/buf.h"
#include "tools/shared/attributes.h"

/* Only the namespace "user" is. */
bool xattr_is_supported(const char *name);
/* By their whole names. Release them. */
void xattr_list(struct slice meta, struct attributes *ret_attributes);
/* value NULL: removes it. flags: of setxattr(2). 0 and metadata for file_meta_write(), or EEXIST,
 * ENODATA, ENOSPC, EINVAL (what S3 would refuse), ENOTSUP. */
int xattr_change(struct slice meta, const char *name, const struct slice *value, int flags,
                 struct buf **ret_meta);

#endif
