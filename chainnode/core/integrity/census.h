/* Inside the chain node's core: the count of chunks. Each name has its chunk, each chunk its name.
 *
 * Names come in the order of objects, chunks in that of uploads, and there may be hundreds of
 * millions: so both sides are only summed up, in cells by upload. Where two sums of a cell differ
 * names and chunks are walked once more, to say which upload it is. One such search covers only a
 * few cells, to bound its memory. So no chunk is missing only if every search has found none. */
#ifndef CATENA_CHAINNODE_CORE_CENSUS_H
#define CATENA_CHAINNODE_CORE_CENSUS_H

#include "chainnode/core/integrity/findings.h"
#include "chainnode/core/types/verified.h"

struct cn_census;

struct cn_census *cn_census_new(void);
void cn_census_free(struct cn_census *census);
/* First what decides about the others. An upload that is open, by its row or by staged chunks that
 * are not applied yet: the higher count holds. */
void cn_census_open(struct cn_census *census, struct id128 id, uint32_t chunks);
/* Its chunks may be gone, or not yet. */
void cn_census_purged(struct cn_census *census, struct id128 id);
/* All of these are known: the open ones are named. Once before the names of each walk. */
void cn_census_begin(struct cn_census *census);
void cn_census_name(struct cn_census *census, struct id128 id, uint32_t chunks);
void cn_census_found(struct cn_census *census, struct id128 id, uint32_t index);
/* After the chunks: true if cells are left to search, by walking names and chunks once more. */
bool cn_census_is_unclear(struct cn_census *census);
/* After each search: adds what is missing, what nobody names, and what is named twice. Uploads that
 * lack chunks go to `findings`. */
void cn_census_end(const struct cn_census *census, struct cn_verified *verified,
                   struct cn_findings *findings);
bool cn_census_is_purged(const struct cn_census *census, struct id128 id);

#endif
