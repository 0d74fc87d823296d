/* What an object's metadata becomes when bytes are appended, without reading those it has. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_APPEND_H
#define CATENA_TOOLS_GATEWAY_S3_APPEND_H

#include "tools/gateway/s3/meta.h"

#define GW_APPEND_HEADER "x-amz-write-offset-bytes"

/* ETag and checksum of `object`, from its own and those of the `record` of so many bytes.
 *
 * The ETag has the form of a multipart object's, so that no tool takes it for the MD5 of the bytes.
 * A CRC goes on if the record has one of the same kind; any other checksum is dropped, and so
 * is user metadata that describes the old bytes. */
void gw_meta_append(struct gw_meta *object, const struct gw_meta *record, uint64_t record_bytes);

#endif
