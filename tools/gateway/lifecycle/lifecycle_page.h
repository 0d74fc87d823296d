/* Applies lifecycle rules to one page of a listing of objects, versions or multipart uploads.
 *
 * Nothing but the position is carried from one page to the next, so a scan can pause for any time
 * and continue in another process. Every deletion is conditional on the version that was listed,
 * and has ended before its page does. */
#ifndef CATENA_TOOLS_GATEWAY_LIFECYCLE_PAGE_H
#define CATENA_TOOLS_GATEWAY_LIFECYCLE_PAGE_H

#include <stdatomic.h>

#include "tools/gateway/lifecycle/lifecycle_progress.h"

enum { LIFECYCLE_PAGE_ENTRIES = 1000 };

/* A deletion that a rule asked for. Those of entries that changed meanwhile are not reported. */
struct lifecycle_deletion {
    enum gw_lifecycle_action action;
    const char *bucket;
    struct slice key;
    struct catena_version id; /* GW_LIFECYCLE_REMOVE only */
    const char *rule;
    enum catena_status status;
};

/* What all scans of a gateway share. Other threads may only use the atomic fields. */
struct lifecycle_context {
    struct catena_client *client;
    uint64_t day_ms;
    uint64_t interval_us; /* between passes */
    uint64_t wall_ms;     /* the caller sets both clocks before each step */
    uint64_t now_us;
    uint32_t features; /* of the cluster, as last seen */
    void (*report)(struct lifecycle_context *context, const struct lifecycle_deletion *deletion);
    atomic_bool is_ending; /* ends a page after the deletions in flight */
    atomic_uint_fast64_t listed;
    atomic_uint_fast64_t failures;
};

/* Handles the next page and advances `progress`, whose action is GW_LIFECYCLE_ACTIONS after the
 * last one. All versions of a key count as one page. Blocks. An error is that of a listing; the
 * position is then still valid. */
enum catena_status lifecycle_page(struct lifecycle_context *context, const char *bucket,
                                  const struct gw_lifecycle *rules,
                                  struct lifecycle_progress *progress);

#endif
