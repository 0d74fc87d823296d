/* How far the lifecycle scan of a bucket has come, and its encoding in the bucket's configuration
 * (GW_SECTION_LIFECYCLE_SCAN, D85). Pure.
 *
 * Format: u8 1, u8 action, u8 flags; u64 rules_hash, begun_ms, saved_ms, due_ms, kept, upload.high
 * and upload.low (big-endian); the key. */
#ifndef CATENA_TOOLS_GATEWAY_LIFECYCLE_PROGRESS_H
#define CATENA_TOOLS_GATEWAY_LIFECYCLE_PROGRESS_H

#include "client/include/catena.h"
#include "tools/gateway/s3/lifecycle.h"
#include "tools/gateway/s3/route.h"

struct lifecycle_progress {
    uint64_t rules_hash; /* of the rules; 0: they changed during the scan, or it skipped a part */
    uint64_t begun_ms;
    uint64_t saved_ms;
    uint64_t due_ms;  /* no rule deletes anything that the scan has passed before this time */
    uint64_t kept;    /* entries that the scan has passed and not deleted */
    bool is_released; /* its gateway has shut down, so any other may continue immediately */
    enum gw_lifecycle_action action; /* GW_LIFECYCLE_ACTIONS: the scan is complete */
    uint8_t key[GW_KEY_BYTES_MAX];   /* the action is done up to and including this key */
    size_t key_length;
    bool is_prefix;                 /* the action is also done for all keys that begin with `key` */
    struct catena_upload_id upload; /* the last upload of `key` that is done */
};

void lifecycle_progress_pass_key(struct lifecycle_progress *progress, struct slice key);
void lifecycle_progress_next_action(struct lifecycle_progress *progress);

void lifecycle_progress_encode(const struct lifecycle_progress *progress, struct text *out);
/* False: the bytes are not in this format. */
bool lifecycle_progress_decode(struct slice bytes, struct lifecycle_progress *ret_progress);

#endif
