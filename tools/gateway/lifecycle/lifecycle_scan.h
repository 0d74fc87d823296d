/* One lifecycle scan of one bucket: whether it is due, and which gateway runs it (D85).
 *
 * A scan that takes longer than LIFECYCLE_SAVE_US stores its progress in the bucket's configuration
 * by compare-and-swap. A gateway that finds progress which it has not written stands by, and takes
 * over if that stays unchanged for LIFECYCLE_TAKEOVER_US. This only saves work: deletions are
 * conditional, so concurrent scans are safe.
 *
 * The complete scan of a large bucket stays stored, and tells all gateways when the next is due.
 * The functions block, and read the time from the context. */
#ifndef CATENA_TOOLS_GATEWAY_LIFECYCLE_SCAN_H
#define CATENA_TOOLS_GATEWAY_LIFECYCLE_SCAN_H

#include "tools/gateway/lifecycle/lifecycle_page.h"
#include "tools/shared/bucket_document.h"

enum {
    LIFECYCLE_SMALL_ENTRIES = 100000, /* up to this many, a bucket is scanned in every pass */
    LIFECYCLE_REST_DAYS_MAX = 7,      /* between two scans of a larger bucket */
    LIFECYCLE_RULES_AGE_US = 1000000, /* older rules are fetched again before a page */
    LIFECYCLE_SAVE_US = 10000000,
    LIFECYCLE_TAKEOVER_US = 60000000,
};

struct lifecycle_scan;

/* config: the bucket's current one. The context must outlive the scan. */
struct lifecycle_scan *lifecycle_scan_new(struct lifecycle_context *context, const char *bucket,
                                          const struct gw_bucket_config *config);
void lifecycle_scan_free(struct lifecycle_scan *scan);
const char *lifecycle_scan_bucket(const struct lifecycle_scan *scan);

/* When to call lifecycle_scan_step(). UINT64_MAX: the scan has ended, or none was due. */
uint64_t lifecycle_scan_due_us(const struct lifecycle_scan *scan);
/* Handles at most one page. Failures are counted in the context and retried. */
void lifecycle_scan_step(struct lifecycle_scan *scan);
/* At shutdown: stores the position for the next gateway. False: the masters did not answer. */
bool lifecycle_scan_hand_over(struct lifecycle_scan *scan);

#endif
