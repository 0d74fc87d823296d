#include "tools/catena/admin/scrub_view.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tools/catena/admin/moves_view.h"
#include "tools/catena/common/name.h"
#include "tools/shared/cluster_view.h"

/* Part of a sentence about it, with what a person has to do. */
static const char *view_repair_text(enum view_repair repair, const struct catena_damage *damage)
{
    switch (repair) {
    case VIEW_REPAIRED:
        return "repaired";
    case VIEW_GIVEN_UP:
        return "lost; the replica is intact without these records";
    case VIEW_COPYING:
        return "being repaired from another replica";
    case VIEW_WAITING:
        return "not repaired yet: another replica has to be verified first";
    case VIEW_FETCHING:
        if (damage->chain == CATENA_NO_CHAIN)
            return "the node rewrites its store when the pass ends";
        return "being repaired in place from other nodes";
    case VIEW_UNVERIFIED:
        return "the node tries again";
    case VIEW_LOST:
        if (damage->chain == CATENA_NO_CHAIN)
            return "NOT REPAIRED: free space if the disk is full; else, before this node restarts, "
                   "drain it or copy the objects that only it has (catena cp -r)";
        return "NOT REPAIRED: no running node has an intact copy; see catena admin damaged";
    case VIEW_SET_ASIDE:
        return "NOT REPAIRED: run catena admin recover, which also uses the other nodes' copies, "
               "then catena admin discard";
    case VIEW_ALONE:
        return "NOT REPAIRED: this is the chain's only replica; bring another back, or see "
               "catena admin damaged";
    }
    return "";
}

static void print_running(const struct catena_scrub *scrub)
{
    char done[SHOW_SIZE];
    char total[SHOW_SIZE];
    char rate[SHOW_SIZE];
    char left[SHOW_DURATION_SIZE];
    (void)printf("reading: %" PRIu32 " of %" PRIu32 " chains, %s", scrub->chains_done,
                 scrub->chains, show_bytes(scrub->bytes_done, done));
    if (scrub->is_waiting)
        (void)printf(", waits for space on the disk");
    else if (scrub->bytes > 0)
        (void)printf(" of about %s, %s/s, %s left", show_bytes(scrub->bytes, total),
                     show_bytes(scrub->bytes_per_second, rate),
                     show_duration(view_scrub_seconds_left(scrub), left));
    (void)printf("; ");
}

static void print_one(const struct catena_cluster *cluster, const struct catena_scrub *scrub)
{
    char time[SHOW_SIZE];
    char bytes[SHOW_SIZE];
    (void)printf("  %5" PRIu32 "  ", scrub->node);
    if (scrub->is_running)
        print_running(scrub);
    if (scrub->last_ended_ms == 0)
        (void)printf("no pass has ended yet\n");
    else
        (void)printf("last pass ended %s, %s read\n", show_time(scrub->last_ended_ms, time),
                     show_bytes(scrub->last_bytes, bytes));
    for (size_t i = 0; i < scrub->damage_count; i++) {
        const struct catena_damage *damage = &scrub->damages[i];
        if (damage->is_unverified)
            (void)printf("         NOT VERIFIED since");
        else if (damage->chain == CATENA_NO_CHAIN)
            (void)printf("         %s in its files, found",
                         damage->repaired_ms == 0 ? "DAMAGE" : "damage");
        else
            (void)printf("         %s in chain %" PRIu32 ", found",
                         damage->repaired_ms == 0 ? "DAMAGE" : "damage", damage->chain);
        enum view_repair repair = view_repair(cluster, scrub->node, damage);
        (void)printf(" %s: %s -- %s\n", show_time(damage->found_ms, time), damage->text,
                     repair == VIEW_COPYING &&
                             view_is_displaced(cluster, scrub->node, damage->chain)
                         ? "a stale replica, which serves no client; it is resynced or deleted "
                           "once the chain is fully replicated"
                         : view_repair_text(repair, damage));
    }
    if (scrub->damaged > scrub->damage_count)
        (void)printf("         %" PRIu32
                     " chains with corruption in total: see the log of node %" PRIu32 "\n",
                     scrub->damaged, scrub->node);
}

static void print_fragments(const struct catena_fragment_scrub *fragments)
{
    if (fragments->corrupt > 0)
        (void)printf("         %" PRIu64 " corrupt fragment(s) found since the node started\n",
                     fragments->corrupt);
    if (fragments->lacking > 0)
        (void)printf("         %" PRIu64 " missing or corrupt fragment(s) NOT REBUILT yet\n",
                     fragments->lacking);
}

void view_print_scrubs(const struct catena_cluster *cluster)
{
    if (cluster->scrub_count > 0)
        (void)printf("scrub\n");
    for (size_t i = 0; i < cluster->scrub_count; i++) {
        print_one(cluster, &cluster->scrubs[i]);
        print_fragments(&cluster->fragment_scrubs[i]);
    }
}

void view_warn_of_chains_down(const struct cli *cli, const struct catena_cluster *cluster)
{
    size_t down = view_health(cluster).chains_down;
    if (down > 0)
        cli_warn(cli, "chains that are down, and may have lost data: %zu; see catena status", down);
}
