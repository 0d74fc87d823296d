#include "tools/catena/admin/scrub_watch.h"

#include <string.h>

#include "tools/catena/common/cli.h"

enum {
    /* A repair may wait for another replica's verification, and a stale replica is deleted after
     * ten minutes by default. If nothing moves for this long, the damage counts as not repaired. */
    REPAIR_BEGINS_MS = 660000,
    /* A node restarts to rewrite a damaged store, and then resumes its pass. */
    SCRUB_RETURNS_MS = 60000,
    /* A compaction can take a disk below its reserve for a moment, and a catch-up is brief. */
    SCRUB_PASSES_MS = 10000,
};

/* What a disk's verdict waits for, from least to most. */
enum wait { WAIT_NONE, WAIT_BRIEF, WAIT_HOPEFUL, WAIT_MOVING };

static const struct catena_fragment_scrub *fragments_of(const struct catena_cluster *cluster,
                                                        const struct catena_scrub *scrub)
{
    return &cluster->fragment_scrubs[scrub - cluster->scrubs];
}

static void note_before(const struct catena_cluster *cluster, const struct catena_scrub *scrub,
                        uint64_t before_ms, struct scrub_disk *disk)
{
    disk->is_known = true;
    disk->before_ms = before_ms;
    disk->corrupt_before = fragments_of(cluster, scrub)->corrupt;
}

void scrub_watch_begin(struct scrub_watch *watch, const struct catena_cluster *cluster,
                       uint32_t node, uint64_t now_ms)
{
    *watch = (struct scrub_watch){
        .disks = cli_alloc((cluster->node_count + 1) * sizeof *watch->disks), .moved_ms = now_ms};
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *found = &cluster->nodes[i];
        if (node != 0 && node != found->node)
            continue;
        const struct catena_scrub *scrub = view_scrub(cluster, found->node);
        struct scrub_disk *disk = &watch->disks[watch->disk_count++];
        *disk = (struct scrub_disk){.node = found->node, .is_ordered = view_node_is_alive(found)};
        if (scrub != NULL)
            note_before(cluster, scrub, scrub->is_running ? scrub->pass_ms : scrub->last_begun_ms,
                        disk);
    }
}

/* ---- damage ---- */

/* A replica of the chain has lost something. If that is a record, no resync from it can finish. */
static bool has_loss(const struct catena_cluster *cluster, uint32_t chain)
{
    for (size_t i = 0; i < cluster->scrub_count; i++) {
        const struct catena_scrub *scrub = &cluster->scrubs[i];
        for (size_t k = 0; k < scrub->damage_count; k++)
            if (scrub->damages[k].chain == chain &&
                view_repair(cluster, scrub->node, &scrub->damages[k]) == VIEW_LOST)
                return true;
    }
    return false;
}

static enum wait wait_for_repair(const struct catena_cluster *cluster, enum view_repair repair,
                                 uint32_t node, uint32_t chain)
{
    if (repair == VIEW_WAITING || repair == VIEW_FETCHING)
        return WAIT_HOPEFUL;
    if (repair != VIEW_COPYING || has_loss(cluster, chain))
        return WAIT_NONE;
    if (view_is_displaced(cluster, node, chain))
        return WAIT_BRIEF; /* the joiner may still give way to it (R199) */
    /* Without a joiner, the replica may stay as it is for long: its disk may be too slow. */
    return view_has_joiner(&cluster->chains[chain]) ? WAIT_MOVING : WAIT_HOPEFUL;
}

static enum wait count_damages(const struct catena_cluster *cluster,
                               const struct catena_scrub *scrub, struct scrub_disk *disk)
{
    enum wait most = WAIT_NONE;
    size_t listed = 0;
    bool has_ended = scrub->last_begun_ms > disk->before_ms;
    for (size_t i = 0; i < scrub->damage_count; i++) {
        const struct catena_damage *damage = &scrub->damages[i];
        enum view_repair repair = view_repair(cluster, scrub->node, damage);
        enum wait wait = wait_for_repair(cluster, repair, scrub->node, damage->chain);
        most = wait > most ? wait : most;
        listed += damage->repaired_ms == 0 && !damage->is_unverified;
        if (has_ended && damage->repaired_ms >= scrub->last_begun_ms) {
            disk->has_damage = true;
            disk->has_given_up = disk->has_given_up || repair == VIEW_GIVEN_UP;
        }
    }
    /* The count leaves out stale replicas, and the list is bounded. */
    disk->open = scrub->damaged > listed ? scrub->damaged : listed;
    disk->has_damage = disk->has_damage || disk->open > 0;
    return most;
}

/* Whether the node lacks fragments of a group in which too few others run to rebuild them. */
static bool lacks_sources(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->coding->group_count; i++) {
        const struct catena_coding_group *group = &cluster->coding->groups[i];
        bool is_lacking = false;
        uint32_t others = 0;
        for (size_t j = 0; j < group->slot_count; j++) {
            const struct catena_coding_slot *slot = &group->slots[j];
            const struct catena_node *holder =
                view_node(cluster, slot->is_complete ? slot->node : slot->outgoing);
            if (holder != NULL && holder->node == node)
                is_lacking = !slot->is_available;
            else if (holder != NULL)
                others += view_node_is_alive(holder);
        }
        if (is_lacking && others < group->shape.k)
            return true;
    }
    return false;
}

static enum wait count_fragments(const struct catena_cluster *cluster,
                                 const struct catena_scrub *scrub, struct scrub_disk *disk)
{
    const struct catena_fragment_scrub *now = fragments_of(cluster, scrub);
    disk->is_audited =
        disk->is_audited || (disk->is_over && (cluster->coding == NULL || !now->is_auditing));
    if (cluster->coding == NULL)
        return WAIT_NONE;
    disk->has_damage = disk->has_damage || now->corrupt > disk->corrupt_before || now->lacking > 0;
    disk->corrupt_before = now->corrupt; /* a restart resets it */
    disk->open_fragments = now->lacking;
    bool may_change =
        !disk->is_audited || (now->lacking > 0 && !lacks_sources(cluster, scrub->node));
    return may_change && cluster->coding->margin >= 0 ? WAIT_HOPEFUL : WAIT_NONE;
}

/* ---- gaps ---- */

/* The node has read what it has. But nothing shows that this is all that it should have. */
static enum scrub_gap gap_in_chains(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        for (size_t k = 0; k < chain->member_count; k++) {
            if (chain->members[k].node != node)
                continue;
            if (!view_chain_lives(cluster, chain))
                return SCRUB_GAP_CHAIN_DOWN;
            if (strcmp(chain->members[k].role, "joiner") == 0 &&
                view_serving_count(chain) < chain->replicas)
                return SCRUB_GAP_REBUILDING;
        }
    }
    return SCRUB_GAP_NONE;
}

static enum scrub_gap gap_of(const struct catena_cluster *cluster, const struct catena_scrub *scrub,
                             const struct scrub_disk *disk)
{
    if (!disk->is_over && !scrub->is_running)
        return SCRUB_GAP_STOPPED;
    if (!disk->is_over)
        return scrub->is_waiting ? SCRUB_GAP_FULL : SCRUB_GAP_NONE;
    for (size_t i = 0; i < scrub->damage_count; i++)
        if (scrub->damages[i].is_unverified)
            return SCRUB_GAP_UNREAD;
    if (disk->has_damage) /* what follows only keeps a disk from being called intact */
        return SCRUB_GAP_NONE;
    if (disk->is_old)
        return SCRUB_GAP_OLD;
    return disk->is_audited ? gap_in_chains(cluster, disk->node) : SCRUB_GAP_UNAUDITED;
}

/* Returns whether the gap is so new that it may still close by itself. */
static bool set_gap(struct scrub_disk *disk, enum scrub_gap gap, uint64_t now_ms)
{
    if (gap != disk->gap)
        disk->gap_since_ms = now_ms;
    disk->gap = gap;
    if (gap == SCRUB_GAP_DOWN)
        return disk->is_ordered && now_ms < disk->gap_since_ms + SCRUB_RETURNS_MS;
    return (gap == SCRUB_GAP_FULL || gap == SCRUB_GAP_CHAIN_DOWN || gap == SCRUB_GAP_REBUILDING) &&
           now_ms < disk->gap_since_ms + SCRUB_PASSES_MS;
}

/* ---- one look ---- */

static enum wait take_report(struct scrub_watch *watch, const struct catena_cluster *cluster,
                             const struct catena_scrub *scrub, struct scrub_disk *disk,
                             uint64_t now_ms)
{
    if (!disk->is_known) /* it has the order by now: that pass runs, or was the last */
        note_before(cluster, scrub, scrub->is_running ? scrub->last_begun_ms : 0, disk);
    disk->is_over = disk->is_over || scrub->last_begun_ms > disk->before_ms;
    disk->is_old = disk->is_old || !scrub->is_conclusive;
    watch->bytes_done += disk->is_over ? scrub->last_bytes : scrub->bytes_done;
    watch->bytes += disk->is_over ? scrub->last_bytes : scrub->bytes;
    enum wait replicas = count_damages(cluster, scrub, disk);
    enum wait fragments = count_fragments(cluster, scrub, disk);
    if (set_gap(disk, gap_of(cluster, scrub, disk), now_ms))
        return WAIT_MOVING;
    if (!disk->is_over) /* on a full disk, a resync waits too */
        return disk->gap == SCRUB_GAP_NONE ? WAIT_MOVING : WAIT_NONE;
    return replicas > fragments ? replicas : fragments;
}

bool scrub_watch_look(struct scrub_watch *watch, const struct catena_cluster *cluster,
                      uint64_t now_ms)
{
    enum wait most = WAIT_NONE;
    watch->bytes_done = watch->bytes = 0;
    for (struct scrub_disk *disk = watch->disks; disk < watch->disks + watch->disk_count; disk++) {
        const struct catena_node *node = view_node(cluster, disk->node);
        const struct catena_scrub *scrub = view_scrub(cluster, disk->node);
        enum wait wait = WAIT_NONE;
        /* The leader keeps the last report of a node that is down. A new leader has none yet. */
        if (disk->is_ordered && node != NULL && view_node_is_alive(node) && scrub != NULL) {
            wait = take_report(watch, cluster, scrub, disk, now_ms);
            disk->is_settled = wait == WAIT_NONE;
        } else if (!disk->is_settled && set_gap(disk, SCRUB_GAP_DOWN, now_ms)) {
            wait = WAIT_MOVING;
        }
        most = wait > most ? wait : most;
    }
    if (most == WAIT_MOVING)
        watch->moved_ms = now_ms;
    return most == WAIT_NONE ||
           now_ms >= watch->moved_ms + (most == WAIT_BRIEF ? SCRUB_PASSES_MS : REPAIR_BEGINS_MS);
}
