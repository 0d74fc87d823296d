#include "tools/shared/policy_search.h"

#include <stdlib.h>

#include "base/paused.h"
#include "tools/shared/bucket_document.h"
#include "tools/shared/policy_names.h"

struct search {
    const char *id;
    bool is_found;
};

static void compare_name(void *context, const char *name)
{
    struct search *search = context;
    search->is_found = search->is_found || strcmp(name, search->id) == 0;
}

/* Also a policy that a restore has paused: it may be confirmed later. */
static bool does_policy_name(const struct gw_bucket_config *config, const char *id)
{
    struct search search = {.id = id};
    enum gw_section paused = (enum gw_section)(GW_SECTION_POLICY + PAUSED_OFFSET);
    policy_names_visit(gw_bucket_config_section(config, GW_SECTION_POLICY), compare_name, &search);
    policy_names_visit(gw_bucket_config_section(config, paused), compare_name, &search);
    return search.is_found;
}

static enum catena_status list_masters(void *client, struct catena_bucket **ret_buckets,
                                       size_t *ret_count)
{
    return catena_bucket_list(client, ret_buckets, ret_count);
}

static enum catena_status fetch_masters(void *client, const char *bucket,
                                        struct gw_bucket_config **ret_config)
{
    return gw_bucket_config_fetch(client, bucket, ret_config);
}

void policy_search_new_key(struct catena_client *client, const char *id,
                           void (*warn)(void *context, const char *text), void *context)
{
    const struct policy_source masters = {list_masters, fetch_masters, client};
    policy_search_in(&masters, id, warn, context);
}

void policy_search_in(const struct policy_source *source, const char *id,
                      void (*warn)(void *context, const char *text), void *context)
{
    char text[1024];
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    enum catena_status status = source->list(source->context, &buckets, &count);
    for (size_t i = 0; status == CATENA_OK && i < count; i++) {
        struct gw_bucket_config *config = NULL;
        status = source->fetch(source->context, buckets[i].name, &config);
        if (status == CATENA_OK && does_policy_name(config, id))
            warn(context,
                 text_format(
                     text, sizeof text,
                     "the policy of bucket %s already names %s and applies to the new key. If it "
                     "was meant for a revoked key, change the policy or choose another name",
                     buckets[i].name, id));
        gw_bucket_config_drop(config);
        if (status == CATENA_NO_BUCKET || status == CATENA_CORRUPT) /* no policy is in force */
            status = CATENA_OK;
    }
    if (status != CATENA_OK)
        warn(context, text_format(text, sizeof text,
                                  "could not check whether bucket policies already name %s: %s", id,
                                  catena_error_text()));
    free(buckets);
}
