/* Requests to the source. All are GET or HEAD: an import never changes it. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_SOURCE_H
#define CATENA_TOOLS_CATENA_IMPORT_SOURCE_H

#include "tools/catena/import/import.h"
#include "tools/gateway/s3/multipart.h"

/* Checks that the bucket can be listed. */
enum import_result import_source_probe(struct import_worker *worker);
/* Reads the next page. */
enum import_result import_source_list(struct import_worker *worker, struct s3_listing *listing);
/* GET of a sub-resource such as "tagging": of the worker's key if version_id is given, otherwise of
 * the bucket. *ret_document is valid until the next request. It is empty if there is no such
 * document, or if the server lacks the feature. */
enum import_result import_source_document(struct import_worker *worker, const char *name,
                                          const char *version_id, struct slice *ret_document);
/* HEAD of a version of the worker's key. The answer is in worker->s3. */
enum import_result import_source_head(struct import_worker *worker,
                                      const struct import_version *version);
/* IMPORT_GONE only if the source states that it has no such version or delete marker. An empty id
 * means the newest. */
enum import_result import_source_find(struct import_worker *worker, const char *version_id);
/* HEAD of the key's current object; IMPORT_GONE: it has none. *ret_etag is valid until the next
 * request. */
enum import_result import_source_current(struct import_worker *worker, struct slice *ret_etag);

/* The sizes of the parts of a multipart object; the caller frees them. *ret_count is 0 for other
 * objects, and if the source does not reveal them. */
enum import_result import_source_parts(struct import_worker *worker,
                                       const struct import_version *version, uint64_t **ret_sizes,
                                       uint32_t *ret_count);

/* The bytes of one version. A broken connection is resumed where it ended. */
struct import_download {
    struct import_worker *worker;
    const struct import_version *version;
    uint64_t received;
    struct slice unread;
};
/* The answer's headers are in worker->s3 until the first read. */
enum import_result import_download_open(struct import_download *download);
/* Returns 1 to length_max bytes, valid until the next call. Do not read beyond the version's size.
 */
enum import_result import_download_read(struct import_download *download, uint64_t length_max,
                                        struct slice *ret_bytes);
/* After the last byte: checks that no more follow. */
enum import_result import_download_end(struct import_download *download);

#endif
