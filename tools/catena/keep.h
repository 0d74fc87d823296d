/* Where files keep the content type, metadata and tags of objects (attributes.h): in extended
 * attributes called user.catena.NAME or, when asked for, in a file FILE.catena-meta beside each.
 *
 * Content comes first: a file system that takes no extended attributes, or not so many bytes, is no
 * failure. Such files are counted, and one remark tells. Any thread. */
#ifndef CATENA_TOOLS_CATENA_KEEP_H
#define CATENA_TOOLS_CATENA_KEEP_H

#include <linux/limits.h>
#include <pthread.h>

#include "tools/catena/cli.h"
#include "tools/shared/attributes.h"

#define KEEP_SUFFIX ".catena-meta"

struct keep {
    bool is_sidecar;
    pthread_mutex_t mutex;      /* guards what follows */
    uint64_t lost;              /* files that did not take everything */
    char first[PATH_MAX + 100]; /* the first of them, and why */
};

void keep_init(struct keep *keep, bool is_sidecar);
/* To a file that is open, complete and not yet called `path`. False: *ret_error is a sentence (free
 * it); only a sidecar can fail. */
bool keep_write(struct keep *keep, int fd, const char *path, struct slice meta, char **ret_error);
/* The metadata for the object that a file becomes; out has GW_META_BYTES_MAX bytes. False: as
 * above. */
bool keep_read(const struct keep *keep, int fd, const char *path, uint8_t *out, size_t *ret_length,
               char **ret_error);
/* The remark, if there is something to tell. */
void keep_report(const struct keep *keep, const struct cli *cli);

bool keep_is_sidecar(const char *path);
/* "FILE.catena-meta"; free it. */
char *keep_sidecar_of(const char *path);

#endif
