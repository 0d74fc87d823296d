/* The parts of a value that catena_stage() sends (D200). They are staged as plain chunks, which
 * nodes collect if this process dies. Their multipart upload is opened as late as possible, after
 * its *anchor*: a one-byte upload of the same id. A head that collects an anchor also aborts the
 * multipart upload (R12). */
#ifndef CATENA_CLIENT_IO_ASSEMBLY_H
#define CATENA_CLIENT_IO_ASSEMBLY_H

#include "client/io/target.h"

struct assembly;
/* The target outlives it. `label` as in struct catena_stage_source. */
struct assembly *assembly_new(struct catena_client *client, const struct target *target,
                              const char *label);
/* Takes over the chunks that upload_detach() has put into `value`. */
void assembly_add(struct assembly *assembly, const struct catena_part *part,
                  const struct cl_submit *value);
/* Call it now and then: it keeps the nodes from collecting the parts of a long copy. */
enum catena_status assembly_keep_alive(struct assembly *assembly);
/* Makes `put` the completion, with a payload that is the caller's. It may be called again. */
enum catena_status assembly_finish(struct assembly *assembly, struct cl_submit *put);

enum assembly_fate {
    ASSEMBLY_UNUSED,     /* or perhaps unused */
    ASSEMBLY_PUBLISHED,  /* only the anchor is left */
    ASSEMBLY_HANDED_OVER /* whoever has the completion discards the upload (discard.h) */
};
/* Discards what is left. NULL is allowed. Keeps the thread's error text. */
void assembly_free(struct assembly *assembly, enum assembly_fate fate);

#endif
