/* The end of a bucket's import: compares the source's ordinary listing with the current objects of
 * the target (D205). A listing of versions may omit keys, as SeaweedFS does with folder objects, or
 * order them wrongly. A key that differs is imported once more, and is a problem if it still does.
 */
#ifndef CATENA_TOOLS_CATENA_IMPORT_AUDIT_H
#define CATENA_TOOLS_CATENA_IMPORT_AUDIT_H

#include "tools/catena/import/import.h"

/* Main thread, with the pool drained. It also reports the source's open multipart uploads. */
enum import_result import_audit(struct import_worker *worker);
/* Only the comparison. While removals wait, it imports what is missing and judges nothing. */
enum import_result import_audit_listings(struct import_worker *worker);

#endif
