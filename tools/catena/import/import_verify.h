/* Hashes a version as it arrives, and compares the result with the source's checksum and ETag.
 * Pure. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_VERIFY_H
#define CATENA_TOOLS_CATENA_IMPORT_VERIFY_H

#include "tools/gateway/s3/meta.h"
#include "tools/gateway/s3/multipart.h"

struct import_verifier {
    bool has_parts;
    struct gw_checksum *md5; /* these three: of the current part */
    struct gw_checksum *checksum;
    uint64_t size;
    struct gw_part part; /* the last one that ended */
    struct gw_assembly full;
    struct gw_assembly composite;
};

enum import_match { IMPORT_UNKNOWN, IMPORT_EQUAL, IMPORT_DIFFERENT };
struct import_verdict {
    enum import_match checksum;
    enum import_match etag;
};

/* meta: the source's. An object without parts is passed as one part. */
void import_verifier_begin(struct import_verifier *verifier, const struct gw_meta *meta,
                           bool has_parts);
void import_verifier_update(struct import_verifier *verifier, struct slice bytes);
void import_verifier_end_part(struct import_verifier *verifier);
/* Once. Gives `meta` the computed checksum, and an ETag if it has none. */
struct import_verdict import_verifier_end(struct import_verifier *verifier, struct gw_meta *meta);
void import_verifier_release(struct import_verifier *verifier);

#endif
