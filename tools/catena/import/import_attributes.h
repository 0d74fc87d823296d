/* The metadata, tags and protection of a version at the source, in the gateway's format. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_ATTRIBUTES_H
#define CATENA_TOOLS_CATENA_IMPORT_ATTRIBUTES_H

#include "tools/catena/import/import.h"
#include "tools/catena/import/import_origin.h"
#include "tools/gateway/s3/meta.h"

struct import_attributes {
    struct gw_meta meta; /* with the source's ETag and checksum; release it in every case */
    struct catena_protection protection;
    bool has_tags;
    bool is_encrypted;    /* at the source */
    bool has_opaque_etag; /* its kind of encryption has ETags that are no MD5 */
};

/* Reads the headers of the worker's last answer, into zeroed attributes. */
enum import_result import_attributes_read(struct import_worker *worker,
                                          const struct import_version *version,
                                          struct import_attributes *attributes);
/* Asks the source for the tags. */
enum import_result import_attributes_fetch_tags(struct import_worker *worker,
                                                const struct import_version *version,
                                                struct import_attributes *attributes);
/* Reports the version's ACL, if it has grants: those are not imported (D205). */
enum import_result import_attributes_check_acl(struct import_worker *worker,
                                               const struct import_version *version);
/* Points the options at the encoded metadata. */
enum import_result import_attributes_encode(struct import_worker *worker, struct gw_meta *meta,
                                            uint8_t blob[GW_META_BYTES_MAX],
                                            struct catena_op_options *options);
/* The digest of what a client can edit in encoded metadata, whatever the order of its records. */
void import_attributes_digest(struct slice blob, char ret_digest[IMPORT_DIGEST_SIZE]);
/* These two need a copy that was listed with its metadata; the first, one that is ours. */
bool import_attributes_are_edited(const struct catena_version_item *copy);
/* Whether a version with this ETag at the source cannot be the original of the copy. */
bool import_etag_contradicts(struct slice etag, const struct catena_version_item *copy);

#endif
