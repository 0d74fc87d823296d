/* libcatena: the routine that every copy goes through. Part of catena.h. */
#ifndef CATENA_CATENA_STAGE_H
#define CATENA_CATENA_STAGE_H

#include "catena.h"

#ifdef __cplusplus
extern "C" {
#endif

struct catena_key; /* catena_transaction.h */

/* Where a value comes from: set either `stream` and `info`, or `read`. Callbacks run in the calling
 * thread, and may use the library. */
struct catena_stage_source {
    size_t struct_size;

    /* An object of any cluster, as catena_get_stream_open() gave it for the whole value, unread.
     * The copy gets its bytes as they are stored, even if encrypted, and its parts with their
     * metadata. An appended object becomes one piece. Both stay the caller's. */
    struct catena_get_stream *stream;
    const struct catena_info *info;

    /* Any other source. It gives the next bytes of `part`, valid until the next call, or a length
     * of 0 at the end of the part. By then it has set the part's metadata, if any. It may change
     * the number, which counts from 1. Any status but CATENA_OK is the result of catena_stage(). */
    enum catena_status (*read)(void *context, struct catena_part *part, const void **ret_bytes,
                               size_t *ret_length);
    uint32_t part_count; /* of `read`; 0: the value is one piece, which is read like one part */

    /* Sees all bytes in order, once they are on their way. False: CATENA_CANCELLED. May be NULL. */
    bool (*progress)(void *context, const void *bytes, size_t length);
    void *context; /* of both callbacks */

    /* Makes one piece of the value, and drops an ETag or checksum that names parts ("...-2") from
     * the metadata. CATENA_UNSUPPORTED for an encrypted object with parts. */
    bool joins_parts;
    /* The commit appends the bytes as one record (catena_append.h). `stream` may have been read in
     * part, or begin at an offset. */
    bool appends;
    /* Names the copy, so that a repeat cleans up after a kill: the key's multipart uploads with
     * this label are aborted. One that is still at work gets CATENA_NO_UPLOAD, and can begin again.
     * "": none. NULL: one that names the value of `stream`; with `read`, none. */
    const char *label;

    bool has_failed; /* set by catena_stage(): the failure was the source's, not the target's */
};

#define CATENA_STAGE_SOURCE_INIT                                                                   \
    {                                                                                              \
        .struct_size = sizeof(struct catena_stage_source)                                          \
    }

/* Sends the whole value to the target's chain, where nobody sees it yet. End *ret_stream like any
 * put stream, without writing to it: catena_put_stream_commit(), catena_transaction_put_stream() or
 * catena_put_stream_abort(). Before that the caller may verify what it has seen, and replace the
 * options. After a failure there is nothing to end.
 *
 * The options are those of a put: condition, protection, and `imported` for a time. Without
 * options->meta the version gets the metadata of source->info, with its ETag, checksum and tags.
 *
 * A process that is killed leaves only chunks, which the nodes collect. Parts become a multipart
 * upload just before the commit (or after five minutes), and nodes collect that upload too. */
CATENA_API enum catena_status catena_stage(struct catena_client *client,
                                           struct catena_stage_source *source,
                                           const struct catena_key *target,
                                           const struct catena_op_options *options,
                                           struct catena_put_stream **ret_stream);

#ifdef __cplusplus
}
#endif

#endif
