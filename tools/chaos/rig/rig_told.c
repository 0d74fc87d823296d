/* Whether `catena status` tells of a fault while it lasts. Of its end: rig_wait_whole. */
#include <stdlib.h>
#include <string.h>

#include "base/system/clock.h"
#include "base/text.h"
#include "tools/chaos/rig/rig.h"
#include "tools/shared/cluster_view.h"

enum { TOLD_LIMIT_US = 10000000, TICK_US = 50000 };

static bool is_node_silent(const struct catena_cluster *cluster, const struct host *host)
{
    const struct catena_node *node = view_node(cluster, host->node_id);
    return node != NULL && !view_node_is_confirmed(node);
}

/* A master that does not answer, a node that is not alive or on whose disk a chain waits. */
static bool is_away(const struct catena_cluster *cluster, const struct host *host)
{
    char name[32];
    for (size_t i = 0; i < cluster->master_count; i++) {
        if (cluster->masters[i].master == host->master_id && !cluster->masters[i].is_reachable)
            return true;
    }
    if (host->node_id == 0)
        return false;
    if (is_node_silent(cluster, host))
        return true;
    (void)text_format(name, sizeof name, "node %u", host->node_id);
    for (size_t i = 0; i < cluster->trouble_count; i++) {
        if (strstr(cluster->troubles[i].why, name) != NULL)
            return true;
    }
    return strstr(cluster->alarms, name) != NULL;
}

void rig_expect_told(struct rig *rig, const struct host *host)
{
    uint64_t until_us = clock_monotonic_us() + TOLD_LIMIT_US;
    bool is_done = false;
    if (rig->is_pair)
        return;
    while (!is_done && clock_monotonic_us() < until_us) {
        const struct catena_cluster *cluster = rig_ask(rig);
        is_done = cluster != NULL && is_away(cluster, host);
        if (!is_done && !rig_wait(rig, TICK_US))
            return;
    }
    (void)rig_expect(rig, PROMISE_STATUS, is_done, "catena status did not say that %s was away",
                     host->name);
}

/* ---- links ---- */

static bool is_broken(const struct rig *rig, uint32_t one, uint32_t other)
{
    return rig->network.links[one][other] != LINK_OPEN ||
           rig->network.links[other][one] != LINK_OPEN;
}

static bool has_broken_link(const struct rig *rig, uint32_t server, uint32_t among)
{
    for (uint32_t other = 0; other < among; other++) {
        if (is_broken(rig, server, other))
            return true;
    }
    return false;
}

/* Heartbeats show that. A link between nodes shows only if a chain sends something over it. */
static bool is_anybody_without_masters(const struct rig *rig)
{
    for (uint32_t server = 0; server < rig->servers; server++) {
        bool is_without = true;
        for (uint32_t master = 0; master < RIG_MASTERS; master++)
            is_without =
                is_without && (master == server || rig->network.links[server][master] == LINK_CUT);
        if (is_without)
            return true;
    }
    return false;
}

/* One that is broken now, and not for its failure in an earlier fault. */
static bool names_link(const struct rig *rig, const char *why, uint64_t lasted_us)
{
    char words[64];
    for (uint32_t low = 0; low < rig->servers; low++) {
        for (uint32_t high = 0; high < rig->servers; high++) {
            const char *at =
                strstr(why, text_format(words, sizeof words, "between nodes %u and %u failed ",
                                        rig->hosts[low].node_id, rig->hosts[high].node_id));
            if (at != NULL && is_broken(rig, low, high) &&
                strtoull(at + strlen(words), NULL, 10) <= lasted_us / 1000000)
                return true;
        }
    }
    return false;
}

/* What status was seen to say while links were broken. */
struct watch {
    uint64_t begun_us;
    uint64_t term;
    uint64_t epochs; /* of all chains, added */
    bool is_told;
    bool has_changed;   /* chains have */
    bool has_other_why; /* they may have done so for another reason */
};

static uint64_t add_epochs(const struct catena_cluster *cluster)
{
    uint64_t epochs = 0;
    for (size_t i = 0; i < cluster->chain_count; i++)
        epochs += cluster->chains[i].epoch;
    return epochs;
}

static struct watch watch_begin(struct rig *rig)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    struct watch watch = {.begun_us = clock_monotonic_us(), .has_other_why = true};
    if (cluster != NULL) {
        watch.term = cluster->term;
        watch.epochs = add_epochs(cluster);
        watch.has_other_why = cluster->moves.under_way + cluster->moves.left > 0;
    }
    return watch;
}

static void watch_look(struct rig *rig, struct watch *watch)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    if (cluster == NULL)
        return;
    uint64_t lasted_us = clock_monotonic_us() - watch->begun_us;
    for (size_t i = 0; i < cluster->trouble_count; i++)
        watch->is_told |= names_link(rig, cluster->troubles[i].why, lasted_us);
    for (uint32_t i = 0; i < rig->servers; i++) {
        const struct host *host = &rig->hosts[i];
        bool is_silent =
            (host->master_id != 0 && is_away(cluster, host)) || is_node_silent(cluster, host);
        watch->is_told |= is_silent && has_broken_link(rig, i, rig->servers);
        watch->is_told |= i < RIG_MASTERS && has_broken_link(rig, i, RIG_MASTERS) &&
                          !view_health(cluster).has_leader;
        watch->has_other_why |= is_silent;
    }
    /* A disk that a busy machine makes slow, for one. */
    watch->has_other_why |= cluster->term != watch->term || cluster->alarms[0] != '\0';
    watch->has_changed |= add_epochs(cluster) != watch->epochs;
}

static bool must_be_told(const struct rig *rig, const struct watch *watch)
{
    /* Masters of an older release name no links. */
    return is_anybody_without_masters(rig) ||
           (watch->has_changed && !watch->has_other_why && rig->older[0] == '\0');
}

void rig_hold_cut(struct rig *rig, uint64_t us)
{
    if (rig->is_pair) {
        rig_hold_links(rig, us);
        return;
    }
    struct watch watch = watch_begin(rig);
    rig_apply_links(rig);
    uint64_t until_us = clock_monotonic_us() + us;
    bool goes_on = true;
    while (goes_on &&
           clock_monotonic_us() <
               until_us + (!watch.is_told && must_be_told(rig, &watch) ? TOLD_LIMIT_US : 0)) {
        if (!watch.is_told)
            watch_look(rig, &watch);
        goes_on = rig_wait(rig, TICK_US);
    }
    if (goes_on && (watch.is_told || must_be_told(rig, &watch)))
        (void)rig_expect(rig, PROMISE_STATUS, watch.is_told,
                         "catena status named neither a broken link nor a server behind one");
    rig_reconnect(rig);
}

/* ---- clocks ---- */

static void expect_alarm(struct rig *rig, const char *words, bool needs_object_lock)
{
    uint64_t until_us = clock_monotonic_us() + TOLD_LIMIT_US;
    bool is_told = false;
    bool counts = !rig->is_pair;
    while (counts && !is_told && clock_monotonic_us() < until_us) {
        const struct catena_cluster *cluster = rig_ask(rig);
        if (cluster != NULL && view_health(cluster).has_leader) {
            counts = !needs_object_lock || cluster->time_ms != 0;
            is_told = strstr(cluster->alarms, words) != NULL;
        }
        counts = counts && (is_told || rig_wait(rig, TICK_US));
    }
    if (counts)
        (void)rig_expect(rig, PROMISE_STATUS, is_told, "catena status had no alarm with \"%s\"",
                         words);
}

void rig_expect_clock_told(struct rig *rig, const struct host *server)
{
    char words[64];
    (void)text_format(words, sizeof words, "clock of %s %u is 24 hours ahead",
                      server->kind == HOST_MASTER ? "master" : "node", server->id);
    if (rig->older[0] == '\0') /* older releases do not tell */
        expect_alarm(rig, words, false);
}

void rig_expect_time_told(struct rig *rig)
{
    expect_alarm(rig, "behind the masters' clocks", true);
}
