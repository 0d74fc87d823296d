/* What a joiner has already does not travel (R45).
 *
 * The source tells the hash of the packed rows of a range (sync_rows.h). A joiner whose own rows
 * have that hash takes them; any other answers with a list, a hash of each of its rows. The source
 * then sends the range as a difference: rows that are in the list by their place in it, the others
 * as they are. What the joiner puts together has to have the hash of the range again. So it gets
 * the bytes that the whole range would have been, whatever its own rows are worth: they save the
 * way, and prove nothing.
 *
 * Pure: bytes in, bytes out. Bytes of peers may be anything. */
#ifndef CATENA_CHAINNODE_CORE_SYNC_DIFFERENCE_H
#define CATENA_CHAINNODE_CORE_SYNC_DIFFERENCE_H

#include "base/buf.h"

/* One hash for each packed row. */
struct buf *cn_difference_list(struct slice rows, uint64_t seed);
/* The rows, for whom the list is of; NULL: that would be no shorter. */
struct buf *cn_difference_make(struct slice rows, struct slice list, uint64_t seed);
/* And back, with the rows that the list was made of; NULL: it is none that fits them. */
struct buf *cn_difference_join(struct slice difference, struct slice own);

#endif
