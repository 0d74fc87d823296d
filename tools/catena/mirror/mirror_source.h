/* One object of the source on its way to a target, and how such a step ends. Any thread. */
#ifndef CATENA_TOOLS_CATENA_MIRROR_SOURCE_H
#define CATENA_TOOLS_CATENA_MIRROR_SOURCE_H

#include <stdatomic.h>

#include "tools/catena/common/name.h"
#include "tools/catena/common/unseal.h"

enum mirror_outcome {
    MIRROR_DONE,
    MIRROR_SAME,    /* there was nothing to do */
    MIRROR_RACED,   /* one side has changed meanwhile: look again */
    MIRROR_LATER,   /* an outage, or something that an operator can mend: space, rights */
    MIRROR_REFUSED, /* this object cannot be mirrored as it is */
};

struct mirror_result {
    enum mirror_outcome outcome;
    enum cli_exit exit; /* LATER and REFUSED, */
    char *why;          /* and for them a sentence: free it */
};

static inline struct mirror_result mirror_plainly(enum mirror_outcome outcome)
{
    return (struct mirror_result){.outcome = outcome};
}
struct mirror_result mirror_refusal(const char *why);
/* Of this thread's last call of the library. side: "source" or "target". */
struct mirror_result mirror_result_of(enum catena_status status, const char *side);

struct mirror_source {
    struct cli *cli;
    const char *bucket;
    struct slice key;
    const atomic_bool *is_stopping; /* ends a long copy */
    struct catena_info info;        /* of a stat; once it is open, of what is read */
    uint64_t size;                  /* what reads give in all: once it is open, or in a dry run */
    struct catena_get_stream *stream;
    struct seal_reader *reader;
    struct slice stored; /* what the reader has not taken yet */
    struct slice ready;  /* what no read has taken yet */
};

/* Opens the version that is the newest by now. unseal: what to do if it is encrypted. */
struct mirror_result mirror_source_open(struct mirror_source *source, const struct unseal *unseal);
/* Exactly so many bytes. */
struct mirror_result mirror_source_read(struct mirror_source *source, uint8_t *bytes,
                                        size_t length);
void mirror_source_release(struct mirror_source *source);

/* Names the bytes of a value without reading them. */
uint64_t mirror_value_print(const struct catena_info *info);

#endif
