/* Where files keep the content type, metadata and tags of objects (attributes.h): in extended
 * attributes called user.catena.NAME or, when asked for, in a file FILE.catena-meta beside each.
 *
 * Content comes first: a file system that takes no extended attributes, or not so many bytes, is no
 * failure. Such files are counted, and one remark tells.
 *
 * Some metadata describes the bytes (content_meta.h). A file that has any also gets the checksum of
 * its bytes, by which an upload sees that it was edited. That is the attribute
 * user.catena-checksum, or a comment in the sidecar, both of which older releases ignore. Any
 * thread. */
#ifndef CATENA_TOOLS_CATENA_KEEP_H
#define CATENA_TOOLS_CATENA_KEEP_H

#include <linux/limits.h>
#include <pthread.h>

#include "tools/catena/common/local.h"
#include "tools/shared/attributes.h"

#define KEEP_PREFIX "user.catena."
#define KEEP_SUFFIX ".catena-meta"

struct keep {
    bool is_sidecar;
    bool preserves;        /* mode, owner and times are those of the file itself, not attributes */
    bool makes_links;      /* an object that is a symbolic link becomes one */
    pthread_mutex_t mutex; /* guards what follows, and the naming of files */
    uint64_t lost;         /* files that did not take everything */
    char first[PATH_MAX + 100]; /* the first of them, and why */
};

/* What a file keeps. Release the attributes. */
struct kept {
    struct attributes attributes;
    bool has_checksum;
    uint64_t checksum; /* of the bytes that the attributes were written for */
};

void keep_init(struct keep *keep, bool is_sidecar);
/* To a file that is open, complete and not yet at its place; checksum: of its bytes. A sidecar is
 * left in *ret_sidecar, which is {.fd = -1} before; discard it in the end. False: *ret_error is a
 * sentence (free it); only a sidecar or the key of an encrypted object can fail. */
bool keep_write(struct keep *keep, int fd, const struct local_place *place, struct slice meta,
                uint64_t checksum, struct local_file *ret_sidecar, char **ret_error);
/* Gives the sidecar its name. Without one, it removes the sidecar that the place has. */
bool keep_place(const struct keep *keep, const struct local_place *place,
                struct local_file *sidecar, char **ret_error);
/* *ret_kept is all zeros before. False: as above. */
bool keep_read(const struct keep *keep, int fd, const char *path, struct kept *ret_kept,
               char **ret_error);
/* Whether the file has extended attributes for keep_read(), and its download lost none. */
bool keep_has_all(int fd);
/* Whether the file's extended attributes are not those of `meta`. Mode, owner, times and the
 * content type that the path gives do not count. False on a file system without attributes. */
bool keep_differs(int fd, const char *path, struct slice meta);
/* Gives them to a file that is in place, as keep_write() does. False: it may not be changed. */
bool keep_replace(struct keep *keep, int fd, const struct local_place *place, struct slice meta,
                  uint64_t checksum);
/* Drops the attributes that are wrong for other bytes. */
void keep_forget_bytes(struct attributes *attributes);
/* The remark, if there is something to tell. */
void keep_report(const struct keep *keep, const struct cli *cli);

bool keep_is_sidecar(const char *path);
/* "FILE.catena-meta"; free it. */
char *keep_sidecar_of(const char *path);
/* Whether the errno of a call on this sidecar means that it does not exist. */
bool keep_sidecar_is_absent(const char *sidecar, int why);

#endif
