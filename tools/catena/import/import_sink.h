/* Stages one value in the target, whole or in parts, and encrypts it if asked to. Nothing is
 * visible before import_sink_publish(). */
#ifndef CATENA_TOOLS_CATENA_IMPORT_SINK_H
#define CATENA_TOOLS_CATENA_IMPORT_SINK_H

#include "tools/catena/import/import.h"
#include "tools/gateway/s3/multipart.h"
#include "tools/shared/sealed_meta.h"

/* Zero it, and set the first three fields. */
struct import_sink {
    struct import_worker *worker;
    uint32_t part_count; /* 0: the value is passed as one part, and stored whole */
    bool encrypts;
    struct sealed sealed; /* for the metadata, after the last part */
    uint8_t data_key[SEAL_KEY_BYTES];
    struct seal_writer *writer;
    struct text small; /* the value, if there is no stream */
    struct catena_put_stream *stream;
    bool has_upload;
    struct catena_upload_id upload;
    struct catena_part_choice *parts;
    uint32_t parts_done;
};

enum import_result import_sink_open(struct import_sink *sink);
enum import_result import_sink_begin_part(struct import_sink *sink, uint64_t size);
enum import_result import_sink_write(struct import_sink *sink, struct slice bytes);
enum import_result import_sink_end_part(struct import_sink *sink, struct gw_part part);
enum import_result import_sink_publish(struct import_sink *sink,
                                       const struct catena_op_options *options,
                                       struct catena_info *ret_info);
/* Discards what was not published. */
void import_sink_release(struct import_sink *sink);

/* Aborts the multipart uploads that a killed import from the same source left in the bucket. */
enum import_result import_sink_abort_leftovers(struct import_worker *worker);

#endif
