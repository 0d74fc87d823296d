#include "tools/gateway/lifecycle/lifecycle_scan.h"

#include <stdlib.h>

#include "base/daemon/log.h"
#include "base/features.h"
#include "base/hash.h"
#include "tools/gateway/s3/host.h"
#include "tools/gateway/text/encode.h"

/* Clocks of gateways and nodes that differ by less than this part of a day delay no deletion. */
enum { SKEW_PARTS = 24 };

struct lifecycle_scan {
    struct lifecycle_context *context;
    char bucket[GW_BUCKET_SIZE];
    struct gw_lifecycle rules;
    uint64_t rules_hash;
    uint64_t fetched_us; /* when the rules were last known to be current */
    struct lifecycle_progress progress;
    struct text stored;   /* the progress in the masters, as last read or written; empty: none */
    uint64_t save_us;     /* when to store the progress next */
    uint64_t takeover_us; /* the scan is another gateway's until then */
    uint64_t give_up_us;  /* listings fail, and their action is skipped then; 0: they succeed */
    uint64_t due_us;
    bool has_worked; /* the last step handled a page */
};

static bool is_complete(const struct lifecycle_progress *progress)
{
    return progress->action == GW_LIFECYCLE_ACTIONS;
}

static bool has_same_progress(const struct lifecycle_scan *scan,
                              const struct gw_bucket_config *config)
{
    return slice_equal(gw_bucket_config_section(config, GW_SECTION_LIFECYCLE_SCAN),
                       slice_of(scan->stored.data, scan->stored.length));
}

/* ---- storing progress ---- */

struct swap {
    const struct lifecycle_scan *scan;
    struct slice bytes;
};

static enum catena_status edit_progress(void *context, const struct gw_bucket_config *config,
                                        struct gw_section_changes *changes)
{
    const struct swap *swap = context;
    if (!has_same_progress(swap->scan, config))
        return CATENA_FENCED;
    gw_section_changes_add(changes, GW_SECTION_LIFECYCLE_SCAN, swap->bytes);
    return CATENA_OK;
}

/* No data: removes the progress. If another gateway came first, the next fetch shows that. */
static bool store(struct lifecycle_scan *scan, struct slice bytes)
{
    struct swap swap = {.scan = scan, .bytes = bytes};
    enum catena_status status =
        gw_bucket_config_edit(scan->context->client, scan->bucket, edit_progress, &swap);
    if (status == CATENA_OK) {
        text_clear(&scan->stored);
        text_append_bytes(&scan->stored, bytes);
    } else if (status != CATENA_FENCED && status != CATENA_NO_BUCKET) {
        log_warning("lifecycle_progress_unsaved", "bucket=%s text=\"%s\"", scan->bucket,
                    catena_status_text(status));
        return false;
    }
    return true;
}

static bool save(struct lifecycle_scan *scan, bool is_released)
{
    struct lifecycle_context *context = scan->context;
    scan->save_us = context->now_us + LIFECYCLE_SAVE_US;
    if (context->features < FEATURES_LIFECYCLE_SCANS) {
        struct catena_cluster *cluster = NULL;
        if (catena_cluster_get(context->client, &cluster) != CATENA_OK)
            return false;
        context->features = cluster->features;
        catena_cluster_free(cluster);
    }
    if (context->features < FEATURES_LIFECYCLE_SCANS)
        return true;
    struct text bytes;
    text_init(&bytes);
    scan->progress.saved_ms = context->wall_ms;
    scan->progress.is_released = is_released;
    lifecycle_progress_encode(&scan->progress, &bytes);
    bool is_stored = store(scan, slice_of(bytes.data, bytes.length));
    text_release(&bytes);
    return is_stored;
}

/* ---- beginning and end ---- */

static void begin(struct lifecycle_scan *scan)
{
    const struct lifecycle_context *context = scan->context;
    uint64_t written_ms = context->wall_ms - context->day_ms / SKEW_PARTS;
    scan->progress = (struct lifecycle_progress){
        .rules_hash = scan->rules_hash,
        .begun_ms = context->wall_ms,
        .due_ms = gw_lifecycle_earliest(&scan->rules, written_ms, context->day_ms),
    };
    scan->save_us = context->now_us + LIFECYCLE_SAVE_US;
    scan->takeover_us = 0;
}

static void finish(struct lifecycle_scan *scan)
{
    if (scan->rules.count > 0 && scan->progress.kept > LIFECYCLE_SMALL_ENTRIES)
        (void)save(scan, false);
    else if (scan->stored.length > 0)
        (void)store(scan, slice_of(NULL, 0));
    scan->due_us = UINT64_MAX;
}

/* Whether the complete scan in `progress` makes another one unnecessary. Ages are rounded up to
 * midnight, so one scan a day finds all that expire by age. */
static bool is_resting(const struct lifecycle_scan *scan)
{
    const struct lifecycle_progress *last = &scan->progress;
    uint64_t now_ms = scan->context->wall_ms;
    uint64_t day_ms = scan->context->day_ms;
    if (last->rules_hash != scan->rules_hash || last->begun_ms > now_ms + day_ms / SKEW_PARTS)
        return false;
    uint64_t today = now_ms / day_ms;
    uint64_t scan_day = last->begun_ms / day_ms;
    return today <= scan_day ||
           (now_ms < last->due_ms && today < scan_day + LIFECYCLE_REST_DAYS_MAX);
}

/* ---- following the configuration ---- */

static void take_rules(struct lifecycle_scan *scan, const struct gw_bucket_config *config)
{
    struct slice document = gw_bucket_config_section(config, GW_SECTION_LIFECYCLE);
    uint64_t hash = checksum_bytes(document) | 1;
    const char *detail = NULL;
    scan->fetched_us = scan->context->now_us;
    if (hash == scan->rules_hash)
        return;
    scan->rules_hash = hash;
    gw_lifecycle_release(&scan->rules);
    if (document.data != NULL && gw_lifecycle_from_xml(document, &scan->rules, &detail) != S3_OK)
        gw_lifecycle_release(&scan->rules);
}

/* Adopts what another process has stored. Returns false if that is no unfinished scan. */
static bool take_progress(struct lifecycle_scan *scan, const struct gw_bucket_config *config)
{
    struct slice bytes = gw_bucket_config_section(config, GW_SECTION_LIFECYCLE_SCAN);
    text_clear(&scan->stored);
    text_append_bytes(&scan->stored, bytes);
    if (!lifecycle_progress_decode(bytes, &scan->progress) || is_complete(&scan->progress))
        return false;
    scan->takeover_us =
        scan->progress.is_released ? 0 : scan->context->now_us + LIFECYCLE_TAKEOVER_US;
    scan->save_us = 0; /* the first step claims it */
    return true;
}

static void wait_a_while(struct lifecycle_scan *scan)
{
    const struct lifecycle_context *context = scan->context;
    scan->due_us =
        context->now_us +
        (context->interval_us < LIFECYCLE_SAVE_US ? context->interval_us : LIFECYCLE_SAVE_US);
}

/* Returns false if the scan must not handle a page now. */
static bool refresh(struct lifecycle_scan *scan)
{
    struct gw_bucket_config *config = NULL;
    if (scan->context->now_us < scan->fetched_us + LIFECYCLE_RULES_AGE_US)
        return true;
    enum catena_status status =
        gw_bucket_config_fetch(scan->context->client, scan->bucket, &config);
    if (status != CATENA_OK && status != CATENA_NO_BUCKET) {
        atomic_fetch_add(&scan->context->failures, 1);
        wait_a_while(scan);
        return false;
    }
    bool continues =
        status == CATENA_OK && (has_same_progress(scan, config) || take_progress(scan, config));
    if (continues)
        take_rules(scan, config);
    else
        scan->due_us = UINT64_MAX;
    gw_bucket_config_drop(config);
    return continues;
}

/* A listing that fails for a whole interval must not hold up the other actions and later scans. */
static void note_failure(struct lifecycle_scan *scan)
{
    struct lifecycle_context *context = scan->context;
    atomic_fetch_add(&context->failures, 1);
    if (scan->give_up_us == 0)
        scan->give_up_us = context->now_us + context->interval_us;
    if (context->now_us < scan->give_up_us) {
        wait_a_while(scan);
        return;
    }
    scan->progress.rules_hash = 0;
    lifecycle_progress_next_action(&scan->progress);
}

/* ---- interface ---- */

struct lifecycle_scan *lifecycle_scan_new(struct lifecycle_context *context, const char *bucket,
                                          const struct gw_bucket_config *config)
{
    struct lifecycle_scan *scan = gw_zalloc(sizeof *scan);
    scan->context = context;
    (void)text_format(scan->bucket, sizeof scan->bucket, "%s", bucket);
    text_init(&scan->stored);
    take_rules(scan, config);
    if (take_progress(scan, config))
        return scan;
    if (is_resting(scan))
        scan->due_us = UINT64_MAX;
    else
        begin(scan);
    return scan;
}

void lifecycle_scan_free(struct lifecycle_scan *scan)
{
    gw_lifecycle_release(&scan->rules);
    text_release(&scan->stored);
    free(scan);
}

const char *lifecycle_scan_bucket(const struct lifecycle_scan *scan)
{
    return scan->bucket;
}

uint64_t lifecycle_scan_due_us(const struct lifecycle_scan *scan)
{
    return scan->due_us;
}

void lifecycle_scan_step(struct lifecycle_scan *scan)
{
    struct lifecycle_context *context = scan->context;
    scan->has_worked = false;
    if (!refresh(scan))
        return;
    if (context->now_us < scan->takeover_us) {
        wait_a_while(scan);
        return;
    }
    /* New rules apply from here on, and the next pass applies them to the rest. If the scan began
     * again instead, frequent changes would keep it from ever reaching the last keys. */
    if (scan->progress.rules_hash != scan->rules_hash)
        scan->progress.rules_hash = 0;
    scan->has_worked =
        lifecycle_page(context, scan->bucket, &scan->rules, &scan->progress) == CATENA_OK;
    if (scan->has_worked)
        scan->give_up_us = 0;
    else
        note_failure(scan);
    if (is_complete(&scan->progress))
        finish(scan);
    else if (scan->has_worked && context->now_us >= scan->save_us)
        (void)save(scan, false);
}

bool lifecycle_scan_hand_over(struct lifecycle_scan *scan)
{
    bool is_worth_it = scan->stored.length > 0 || scan->progress.kept >= LIFECYCLE_PAGE_ENTRIES;
    return !scan->has_worked || is_complete(&scan->progress) || !is_worth_it || save(scan, true);
}
