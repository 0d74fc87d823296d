/* Fetches a value, or a range of it, chunk by chunk. */
#ifndef CATENA_CLIENT_IO_DOWNLOAD_H
#define CATENA_CLIENT_IO_DOWNLOAD_H

#include "client/io/target.h"

struct download;
/* After a GET: [offset, offset + length) of it. `payload` is what came with the answer: the inline
 * value, or the parts that hold the range. */
struct download *download_new(struct catena_client *client, const struct target *target,
                              const struct cl_result *object, struct buf *payload, uint64_t offset,
                              uint64_t length);
/* For a caller of download_new() that has no request slot to hand over. */
void download_use_no_slot(struct download *download);
/* One try to get the object and to begin a download, which holds a request slot. *ret_info is set
 * on success, and with tell_marker in any case; ret_info may be NULL. */
enum catena_status download_open(struct catena_client *client, const struct catena_key *key,
                                 uint64_t offset, uint64_t length,
                                 const struct catena_op_options *options,
                                 struct download **ret_download, struct catena_info *ret_info);
enum catena_status download_read(struct download *download, void *bytes, size_t size,
                                 size_t *ret_length);
/* What it gives stays until the next call. */
enum catena_status download_next(struct download *download, size_t size, const void **ret_bytes,
                                 size_t *ret_length);
/* As catena_get_stream_is_ready. */
bool download_is_ready(struct download *download);
/* As catena_get_stream_seek. False: it was opened for a part of the value. */
bool download_seek(struct download *download, uint64_t offset, uint64_t length);
/* As catena_get_stream_pause. */
bool download_pause(struct download *download, uint64_t unread);
/* The parts that hold its range; empty for a value in one piece. */
struct slice download_manifest(const struct download *download);
uint64_t download_length(const struct download *download);
void download_free(struct download *download);
/* Asynchronous: collects the whole range, calls back once and frees itself. */
void download_run(struct download *download, const struct catena_info *info,
                  catena_callback callback, void *context);

#endif
