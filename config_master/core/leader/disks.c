#include "config_master/core/leader/disks.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/planted.h"
#include "base/text.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/replan.h"

enum {
    DISK_HANGS_US = 1000000,
    DISK_DOUBT_US = DISK_HANGS_US / 2, /* others are asked from then on */
    DISK_PROOF_US =
        DISK_HANGS_US / 4,      /* heartbeats can be so late, and the two were not sent at once */
    DISK_SLOW_TIMES = 50,       /* the usual */
    DISK_SLOW_LEAST_US = 50000, /* nobody is taken out for less */
    DISK_SLOW_FOR_US = 3000000, /* nor for a busy moment */
};

static void log_verdict(struct cm_core *core, struct cm_live *live)
{
    struct cm_disk *disk = &live->disk;
    if (disk->is_logged_bad == cm_disk_is_bad(core, live))
        return;
    disk->is_logged_bad = !disk->is_logged_bad;
    const char *fault = disk->wait_us >= DISK_HANGS_US ? "hung" : "slow";
    TRACE(&core->options.trace, "disk-state node=%u state=%s wait_ms=%llu write_ms=%llu",
          live->node, disk->is_logged_bad ? fault : "ok",
          (unsigned long long)(disk->wait_us / 1000), (unsigned long long)(disk->batch_us / 1000));
}

void cm_disk_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat)
{
    struct cm_disk *disk = &live->disk;
    bool was_bad = cm_disk_is_bad(core, live);
    uint64_t now_ms = core->now_us / 1000;
    uint64_t wait_ms = beat->disk_wait_ms < now_ms ? beat->disk_wait_ms : now_ms;
    bool knows = beat->disk_done_ms != 0 && beat->disk_done_ms < now_ms;
    disk->wait_us = wait_ms * 1000;
    disk->since_us = wait_ms == 0 ? 0 : core->now_us - disk->wait_us;
    disk->done_us = knows ? core->now_us - beat->disk_done_ms * 1000 : 0;
    disk->batch_us = beat->disk_us;
    if (disk->wait_us >= DISK_PROOF_US)
        disk->well_since_us = core->now_us;
    if (disk->wait_us >= DISK_DOUBT_US) {
        uint64_t proof_us = disk->since_us + DISK_PROOF_US;
        if (core->now_us >= core->disk_doubt_us || proof_us > core->disk_proof_us)
            core->disk_proof_us = proof_us;
        core->disk_doubt_us = core->now_us + DISK_DOUBT_US;
    }
    log_verdict(core, live);
    if (cm_disk_is_bad(core, live) || was_bad)
        cm_replan_node(core, live->node);
}

bool cm_disk_is_asked(const struct cm_core *core, const struct cm_live *live)
{
    return core->now_us < core->disk_doubt_us && live->disk.since_us == 0 &&
           live->disk.done_us < core->disk_proof_us;
}

bool cm_disk_is_late(const struct cm_live *live)
{
    return live->disk.wait_us >= DISK_PROOF_US;
}

static bool hangs(const struct cm_live *live)
{
    return live->disk.wait_us >= DISK_HANGS_US;
}

static bool is_slow(const struct cm_core *core, const struct cm_live *live)
{
    return live->disk.slow_since_us != 0 &&
           core->now_us >= live->disk.slow_since_us + DISK_SLOW_FOR_US;
}

bool cm_disk_is_bad(const struct cm_core *core, const struct cm_live *live)
{
    return hangs(live) || is_slow(core, live);
}

/* A living member whose disk works while that one does not. */
static bool does_better(const struct cm_core *core, struct wire_member member,
                        const struct cm_live *bad)
{
    const struct cm_live *live = map_get(&core->lives, member.node);
    if (live == NULL || live == bad || live->incarnation != member.incarnation ||
        !cm_is_alive(core, member.node) || cm_disk_is_bad(core, live))
        return false;
    if (!hangs(bad) || PLANTED(R43_SHARED_DISK_IGNORED))
        return true;
    /* When a disk under all answers again, one node says so first: the others get time for that. */
    return live->disk.wait_us < DISK_PROOF_US &&
           core->now_us >= live->disk.well_since_us + DISK_PROOF_US &&
           live->disk.done_us >= bad->disk.since_us + DISK_PROOF_US;
}

bool cm_disk_gives_way(const struct cm_core *core, const struct plan_row *row,
                       struct wire_member member)
{
    const struct cm_live *bad = map_get(&core->lives, member.node);
    if (bad == NULL || bad->incarnation != member.incarnation || !cm_disk_is_bad(core, bad))
        return false;
    for (uint32_t i = 0; i < row->members_count; i++)
        if (does_better(core, row->members[i], bad))
            return true;
    return false;
}

static int compare(const void *a, const void *b)
{
    uint64_t one = *(const uint64_t *)a;
    uint64_t other = *(const uint64_t *)b;
    return one < other ? -1 : one > other;
}

/* What half of the disks that store something need at most. */
static uint64_t usual_batch_us(const struct cm_core *core)
{
    uint64_t times[BOUND_NODES];
    uint32_t count = 0;
    size_t cursor = 0;
    const struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL)
        if (live->was_alive && live->disk.batch_us != 0 && count < BOUND_NODES)
            times[count++] = live->disk.batch_us;
    if (count == 0)
        return 0;
    qsort(times, count, sizeof times[0], compare);
    return times[(count - 1) / 2];
}

void cm_disks_tick(struct cm_core *core)
{
    PRE(core->is_leader);
    core->disk_usual_us = usual_batch_us(core);
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        struct cm_disk *disk = &live->disk;
        bool was_slow = is_slow(core, live);
        if (disk->batch_us < DISK_SLOW_LEAST_US ||
            disk->batch_us < DISK_SLOW_TIMES * core->disk_usual_us)
            disk->slow_since_us = 0;
        else if (disk->slow_since_us == 0)
            disk->slow_since_us = core->now_us;
        log_verdict(core, live);
        if (was_slow || is_slow(core, live))
            cm_replan_node(core, live->node);
    }
}

void cm_disk_print(const struct cm_core *core, const struct cm_live *live, struct text *text)
{
    if (hangs(live))
        text_append(text,
                    "the disk of node %u has not answered for %llu s: check that disk. Chains that "
                    "have another working replica fail over, and the node rejoins automatically. ",
                    live->node, (unsigned long long)(live->disk.wait_us / 1000000));
    else if (is_slow(core, live))
        text_append(text,
                    "the disk of node %u takes %llu ms for a write, the others %llu ms, so its "
                    "chains fail over. Check that disk. ",
                    live->node, (unsigned long long)(live->disk.batch_us / 1000),
                    (unsigned long long)(core->disk_usual_us / 1000));
}
