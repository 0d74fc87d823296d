/* A local file on its way into the cluster: the metadata of its object, and the check that the
 * bytes that were read are one state of the file (D69). Main thread. */
#ifndef CATENA_TOOLS_CATENA_UPLOAD_H
#define CATENA_TOOLS_CATENA_UPLOAD_H

#include <sys/stat.h>

#include "tools/catena/copy/keep.h"

/* How often a file that keeps changing is read. */
enum { UPLOAD_ATTEMPTS = 3 };

struct upload {
    const char *path; /* for messages, the content type and the sidecar */
    const char *key;
    int fd;         /* -1: a link, pipe or socket, whose bytes are `target` */
    char *target;   /* of a link; else "" */
    uint64_t start; /* of a regular file: where reading begins */
    struct stat status;
    /* Set by the caller: the object that this one replaces is known to have other bytes. */
    bool replaces_other_bytes;
    /* The rest is set by upload_describe(). */
    bool preserves;
    bool is_unpreserved; /* its metadata has no room for mode, owner and times */
    struct kept kept;
    uint8_t meta[GW_META_BYTES_MAX];
    size_t meta_length;
};

/* Both return 0 or an errno. Close the upload in every case. The first follows a link and reads
 * from a pipe or device; path "-" is standard input. */
int upload_open(struct upload *upload, const char *path, const char *key);
/* The entry itself, which is a regular file, link, pipe or socket. status: of that entry. */
int upload_open_entry(struct upload *upload, int parent, const char *name,
                      const struct stat *status, const char *path, const char *key);
void upload_close(struct upload *upload);

/* Fills `meta`. keep NULL: the file's attributes are not read. False: *ret_error is a sentence
 * (free it). */
bool upload_describe(struct upload *upload, const struct cli *cli, const struct keep *keep,
                     char **ret_error);
/* After the file was read to its end. False: it changed meanwhile, and the bytes may mix two states
 * of it. True: `meta` is now right for these bytes. */
bool upload_confirm(struct upload *upload, uint64_t length, uint64_t checksum);
/* Before a regular file is read again. */
void upload_rewind(struct upload *upload);
/* The remark for is_unpreserved; free it. */
char *upload_unpreserved_remark(const char *path);

#endif
