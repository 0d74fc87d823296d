#include <string.h>

#include "base/buf.h"
#include "base/text.h"
#include "tools/chaos/replicas/replicas.h"
#include "tools/chaos/rig/rig.h"

enum { QUIET_US = 1000000 }; /* what was committed last is applied everywhere long before */

/* Who joins has half a copy. */
static bool is_whole(const struct catena_member *member)
{
    return strcmp(member->role, "joiner") != 0;
}

static bool compare(struct rig *rig, const struct catena_cluster *cluster, uint64_t *rows,
                    struct text *why)
{
    char paths[RIG_SERVERS][HOST_PATH_BYTES + 8];
    const char *directories[RIG_SERVERS];
    uint32_t count = rig_node_count(rig);
    uint32_t first = RIG_SERVERS - count;
    for (uint32_t i = 0; i < count; i++)
        directories[i] = text_format(paths[i], sizeof paths[i], "%s%s", rig->hosts[first + i].dir,
                                     rig->with_server ? "/node" : "");
    struct replicas *replicas = replicas_open(directories, count, why);
    bool is_equal = replicas != NULL;
    for (size_t i = 0; is_equal && i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        for (size_t m = 1; is_equal && m < chain->member_count; m++)
            is_equal = !is_whole(&chain->members[m]) ||
                       replicas_compare(
                           replicas, chain->chain,
                           rig_host_of_node(rig, chain->members[0].node)->index - first,
                           rig_host_of_node(rig, chain->members[m].node)->index - first, rows, why);
    }
    replicas_close(replicas);
    return is_equal;
}

bool rig_replicas_are_equal(struct rig *rig, uint64_t *rows, struct text *why)
{
    struct catena_cluster *cluster = NULL;
    *rows = 0;
    if (!rig_wait(rig, QUIET_US) || catena_cluster_get(rig->client, &cluster) != CATENA_OK) {
        text_append(why, "who has replicas cannot be asked: %s", catena_error_text());
        return false;
    }
    rig_stop_servers(rig);
    bool is_equal = compare(rig, cluster, rows, why);
    catena_cluster_free(cluster);
    return is_equal;
}
