/* Fencing tokens as text, in CATENA_FENCE and --fence. Pure.
 *
 *   BUCKET/NAME@EPOCH.LSN        guards every key of the bucket
 *   BUCKET/NAME@EPOCH.LSN:key    guards the key NAME alone
 *
 * NAME is encoded as in a URL. The tokens of nested locks are joined by commas, the innermost last.
 */
#ifndef CATENA_TOOLS_CATENA_FENCE_H
#define CATENA_TOOLS_CATENA_FENCE_H

#include "base/text.h"
#include "tools/catena/common/name.h"

#define FENCE_VARIABLE "CATENA_FENCE"

struct fence {
    char bucket[64];
    struct text name; /* the memory of shown.key */
    struct catena_fence shown;
    bool is_key_only;
};
struct fences {
    struct fence *items;
    size_t count;
};

/* Adds one to the list in `out`. */
void fence_append(struct text *out, const char *bucket, const struct catena_fence *fence,
                  bool is_key_only);
/* False: it is no such list. Release in both cases. */
bool fences_parse(const char *text, struct fences *ret_fences);
void fences_release(struct fences *fences);
/* An update shows one token: that of the innermost lock that guards its key. NULL: none does. */
const struct catena_fence *fences_find(const struct fences *fences, const char *bucket,
                                       struct slice key);

#endif
