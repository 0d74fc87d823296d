/* Which chunks a record keeps alive. Scans, repairs, splits, rescues and releases all ask here.
 *
 * Chunks are stored under the id of their upload, numbered from 0. These records refer to them:
 *
 *   PENDING   a log entry that stores chunks and is not applied yet
 *   UPLOADS   an open upload
 *   MULTI     a part of a multipart upload
 *   OBJECTS   an object or a version: one upload, or one for each part of its manifest
 *
 * An upload belongs to one value of one key. It moves from record to record as a whole: when it is
 * published, when its object gets new metadata, when the object is appended to (R58), when a
 * snapshot keeps it (R89), and when a restore takes it back (R177). So the entry that drops the
 * value drops the last reference, and nothing is counted (release.h). */
#ifndef CATENA_CHAINNODE_CORE_CHUNKS_REFERENCES_H
#define CATENA_CHAINNODE_CORE_CHUNKS_REFERENCES_H

#include "chainnode/core/chunks/structs.h"

/* The first `count` chunks of an upload. */
struct cn_reference {
    struct id128 upload;
    uint32_t count;
};

/* An iterator over references. It points into the record or value that it was made from. */
struct cn_references {
    struct cn_reference single;    /* returned first, unless its upload is none */
    struct wire_manifest manifest; /* the parts that are left, if `has_manifest` */
    bool has_manifest;
    bool is_open;    /* the upload is not published, and other records may show more of it */
    bool is_corrupt; /* the iteration ended early, at a part that cannot be decoded */
};

/* False: the record cannot be decoded. Records of other families than the four have none. */
bool cn_references_of_record(unsigned family, struct slice key, struct slice value,
                             struct cn_references *ret_references);
struct cn_references cn_references_of_value(const struct cn_object_state *value);
/* False: there are no more. Parts without chunks are skipped. */
bool cn_references_next(struct cn_references *references, struct cn_reference *ret_reference);
/* Iterates until it meets the upload with at least that many chunks. False: it is not among the
 * rest. */
bool cn_references_find(struct cn_references *references, struct cn_reference wanted);

bool cn_value_has_chunks(const struct cn_object_state *value);
/* Whether two states of a key share their chunks: the newer then refers to all of the older's. */
bool cn_values_share_chunks(const struct cn_object_state *a, const struct cn_object_state *b);

/* The first chunk in [from, to) that an entry in memory refers to whose records are not stored yet.
 * A resync must keep it: the source read that range before the entry came. False: there is none. */
bool cn_first_chunk_in_log(const struct cn_chain *chain, struct slice from, struct slice to,
                           uint8_t ret_key[CN_CHUNK_KEY_BYTES]);

#endif
