/* Follows an ordered scrub through successive states of the cluster, and gives each node's disk a
 * verdict (R134). It does no I/O and reads no clock: admin_scrub.c polls and prints. */
#ifndef CATENA_TOOLS_CATENA_SCRUB_WATCH_H
#define CATENA_TOOLS_CATENA_SCRUB_WATCH_H

#include "tools/shared/cluster_view.h"

/* Why a disk is not verified. */
enum scrub_gap {
    SCRUB_GAP_NONE,
    SCRUB_GAP_DOWN,
    SCRUB_GAP_STOPPED,
    SCRUB_GAP_FULL,
    SCRUB_GAP_UNREAD,     /* the node reports something as unverified */
    SCRUB_GAP_UNAUDITED,  /* its fragments are not compared with their records yet (R109) */
    SCRUB_GAP_CHAIN_DOWN, /* it is a member of a chain that has no live replica */
    SCRUB_GAP_REBUILDING, /* it is the joiner of an under-replicated chain */
    SCRUB_GAP_OLD,        /* see catena_scrub.is_conclusive */
};

/* A disk is damaged if has_damage, else not verified if it has a gap, else intact. */
struct scrub_disk {
    uint32_t node;
    bool has_damage;         /* at any time since the pass began, repaired or not */
    bool has_given_up;       /* some of it was given up instead */
    size_t open;             /* replicas and files that are not repaired */
    uint64_t open_fragments; /* fragments that are not rebuilt */
    enum scrub_gap gap;
    /* The rest is private. */
    uint64_t gap_since_ms;
    uint64_t before_ms;      /* when the last pass before the order began */
    uint64_t corrupt_before; /* fragments that the node had found earlier */
    bool is_ordered;         /* the node was alive when the order was given */
    bool is_known;           /* it has reported its scrub, so the two numbers above are set */
    bool is_old;             /* one of its reports was not conclusive */
    bool is_over;            /* a pass that began after before_ms has ended */
    bool is_audited;         /* so has the comparison of slots that follows the pass */
    bool is_settled;         /* its last report left nothing to wait for */
};

struct scrub_watch {
    struct scrub_disk *disks;
    size_t disk_count;
    uint64_t bytes_done; /* of all passes */
    uint64_t bytes;      /* 0: not known yet */
    uint64_t moved_ms;   /* when a pass or a resync was last seen in progress */
};

/* `cluster` is from before the order, because a small node is done before the first look. Node 0
 * means all nodes. The caller frees `disks`. */
void scrub_watch_begin(struct scrub_watch *watch, const struct catena_cluster *cluster,
                       uint32_t node, uint64_t now_ms);
/* True: nothing is left to wait for, and the verdicts are final. */
bool scrub_watch_look(struct scrub_watch *watch, const struct catena_cluster *cluster,
                      uint64_t now_ms);

#endif
