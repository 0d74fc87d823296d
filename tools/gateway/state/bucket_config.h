/* What is configured for the buckets, as this gateway knows it: read from the masters, and
 * remembered for a moment. The format is that of tools/shared/bucket_document.h. */
#ifndef CATENA_TOOLS_GATEWAY_BUCKET_CONFIG_H
#define CATENA_TOOLS_GATEWAY_BUCKET_CONFIG_H

#include "tools/gateway/s3/policy/bucket_terms.h"
#include "tools/shared/bucket_document.h"

enum {
    GW_BUCKET_CONFIG_AGE_US = 1000000, /* what a read of CORS may be old */
    GW_BUCKET_TERMS_AGE_US = 3000000,
};

struct gateway;

/* The bucket's configuration, at most max_age_us old (0: as of now). Blocks: workers only.
 * CATENA_OK: *ret_config is the caller's, to drop; a bucket without any gives an empty one.
 * CATENA_NO_BUCKET and others as the library says them. */
enum catena_status gw_bucket_config_load(struct gateway *gateway, const char *bucket,
                                         uint64_t max_age_us, struct gw_bucket_config **ret_config);

/* Sets one section, or with bytes NULL removes it, whatever else changes meanwhile. Blocks: workers
 * only. Errors as gw_bucket_config_change(). Later loads of this gateway see the change. */
enum catena_status gw_bucket_config_update(struct gateway *gateway, const char *bucket,
                                           enum gw_section section, const void *bytes,
                                           size_t length);
/* The same for several sections, or for a change that depends on what is there. Errors as
 * gw_bucket_config_edit(). */
enum catena_status gw_bucket_config_apply(struct gateway *gateway, const char *bucket,
                                          gw_config_editor editor, void *context);
/* The configuration as old as the terms of requests may be (see below), so that it does not wait
 * for masters that are away. Otherwise as gw_bucket_config_load(). */
enum catena_status gw_bucket_config_load_recent(struct gateway *gateway, const char *bucket,
                                                struct gw_bucket_config **ret_config);

/* The bucket was deleted: one of the same name begins without what this gateway remembers. */
void gw_bucket_config_forget(struct gateway *gateway, const char *bucket);

/* Any thread; does not block. False: not known at present, a worker has to load them. The terms are
 * the caller's, to drop; NULL if there are none, as for most buckets. They are at most as old as
 * GW_BUCKET_TERMS_AGE_US while the masters answer, and as the access keys may be while not. */
bool gw_bucket_terms_recall(struct gateway *gateway, const char *bucket,
                            struct gw_bucket_terms **ret_terms);
/* The same, from the masters if need be. Blocks: workers only. Errors as gw_bucket_config_load().
 */
enum catena_status gw_bucket_terms_load(struct gateway *gateway, const char *bucket,
                                        struct gw_bucket_terms **ret_terms);

/* What this gateway remembers of recently used buckets. Once a second it is renewed from
 * bucket_table.h, so that their requests need not wait for the masters. */
struct gw_bucket_configs;
struct gw_bucket_configs *gw_bucket_configs_new(void);
/* False: no thread. */
bool gw_bucket_configs_start(struct gateway *gateway);
void gw_bucket_configs_stop(struct gateway *gateway); /* also if it was never started */
void gw_bucket_configs_free(struct gw_bucket_configs *configs);

#endif
