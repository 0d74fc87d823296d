/* The corrupt and missing chunks that one verification finds, and the records that name them.
 *
 * Chunks are sorted by upload and names by key, so the owners take a second walk, which is made
 * only if a chunk is bad. Pure, like the verifier that uses it. */
#ifndef CATENA_CHAINNODE_CORE_FINDINGS_H
#define CATENA_CHAINNODE_CORE_FINDINGS_H

#include "base/kv.h"
#include "chainnode/core/types/verified.h"

struct cn_findings;

/* `kv` is the verifier's snapshot. Begins with the chunks that it lists as corrupt. */
struct cn_findings *cn_findings_new(const struct kv *kv, uint32_t chain);
void cn_findings_free(struct cn_findings *findings); /* NULL is allowed */

void cn_findings_corrupt(struct cn_findings *findings, struct id128 upload, uint32_t index);
/* The upload lacks chunks. Which ones is found out when its owner is known. */
void cn_findings_incomplete(struct cn_findings *findings, struct id128 upload);
bool cn_findings_are_empty(const struct cn_findings *findings);
/* The second walk: a record of UPLOADS, PENDING, MULTI or OBJECTS, in this order. */
void cn_findings_look(struct cn_findings *findings, unsigned family, struct slice key,
                      struct slice value);
/* Fills the list of the result, which lives as long as `findings`. */
void cn_findings_end(struct cn_findings *findings, struct cn_verified *verified);

#endif
