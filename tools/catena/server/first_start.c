#include "tools/catena/server/first_start.h"

#include <stdlib.h>

#include "base/features.h"
#include "tools/catena/common/progress.h"
#include "tools/shared/cluster_view.h"

enum { RESTART_MS = 3000 }; /* for chains to start again by themselves */

static bool has_no_bucket(struct catena_client *client)
{
    struct catena_bucket *buckets = NULL;
    size_t count = 0;
    bool is_known = catena_bucket_list(client, &buckets, &count) == CATENA_OK;
    free(buckets);
    return is_known && count == 0;
}

/* A chain whose nodes died before they stored it has no replica to restart from (R33). Restarting
 * it empty loses nothing as long as no bucket exists. */
static void restart_empty_chains(struct catena_client *client, const struct catena_cluster *view)
{
    for (size_t i = 0; i < view->chain_count; i++) {
        const struct catena_chain *chain = &view->chains[i];
        if (view_chain_lives(view, chain) || chain->member_count == 0)
            continue;
        if (!has_no_bucket(client))
            return;
        (void)catena_admin_chain_restart_from(client, chain->chain, chain->members[0].node);
    }
}

void first_start_resume(struct catena_client *client, const struct catena_cluster *view,
                        uint64_t *due_ms)
{
    if (view->chain_count == 0)
        return;
    if (view_awaits_first_features(view))
        (void)catena_admin_set(client, "features", FEATURES_KNOWN);
    if (clock_ms() < *due_ms)
        return;
    if (*due_ms != 0)
        restart_empty_chains(client, view);
    *due_ms = clock_ms() + RESTART_MS;
}
