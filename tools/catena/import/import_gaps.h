/* Finds the versions that SeaweedFS omits from a paged ListObjectVersions.
 *
 * It fills a page in the order of its directories, but starts the next one after the page's
 * greatest key. So it skips keys that are smaller, yet come later in a directory: after "a/1" these
 * are "a" and keys such as "a-old/1", and after "a.1" it is "a". Each such key shares a *stem* with
 * the page's last key: the part before some byte up to '/'. Narrower listings find them. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_GAPS_H
#define CATENA_TOOLS_CATENA_IMPORT_GAPS_H

#include "tools/catena/import/import.h"

/* Like import_source_list(). If the source may skip keys after this page, it imports those before
 * it returns, so a partial history in the page does no harm. */
enum import_result import_gaps_list(struct import_worker *worker, struct s3_listing *listing);

#endif
