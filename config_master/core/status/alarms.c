#include "config_master/core/status/alarms.h"

#include "base/contract.h"
#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/retired/donors.h"
#include "config_master/core/snapshots/scheduler.h"
#include "config_master/core/state/group_table.h"
#include "config_master/core/status/certificates.h"
#include "config_master/core/status/coding_status.h"
#include "config_master/core/status/host_reports.h"
#include "config_master/core/status/jobs.h"
#include "config_master/core/status/layout.h"
#include "config_master/core/status/master_stores.h"
#include "config_master/core/status/unreached.h"

enum {
    ALARM_BYTES_MAX = 900, /* of a status reply's text */
    JOINING_US = 2000000,  /* a master that is there has caught up by then, or nearly */
    NUMBERS_SHOWN = 6,
};

static void print_chain(const struct cm_core *core, uint32_t chain, struct text *text)
{
    const struct cm_chain_book *book = &core->books[chain];
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &book->seen[i];
        if ((seen->flags & WIRE_REPORT_HALTED) != 0 && cm_seen_is_member(core, chain, seen))
            text_append(text, "chain %u is halted by node %u: %s. ", chain, seen->member.node,
                        book->alarm);
        if ((seen->flags & WIRE_REPORT_DAMAGED) != 0 && cm_seen_is_member(core, chain, seen))
            text_append(text,
                        "node %u cannot read a record of chain %u, so the resync of its joining "
                        "replica is blocked: see the log of node %u. ",
                        seen->member.node, chain, seen->member.node);
        if ((seen->flags & WIRE_REPORT_UNCHECKED) != 0 && cm_seen_is_member(core, chain, seen))
            text_append(text,
                        "node %u has lost files of values, and is reading chain %u to find what is "
                        "missing: wait for the result, and check its disk. ",
                        seen->member.node, chain);
    }
    if (book->alarm[0] != 0 && !cm_chain_is_halted(core, chain))
        text_append(text, "The replicas of chain %u differ: %s. ", chain, book->alarm);
}

/* Numbers of nodes or chains: the first few distinct ones. */
struct numbers {
    uint32_t items[NUMBERS_SHOWN];
    uint32_t count;
    bool has_more;
};

static void numbers_add(struct numbers *numbers, uint32_t number)
{
    for (uint32_t i = 0; i < numbers->count; i++)
        if (numbers->items[i] == number)
            return;
    if (numbers->count == NUMBERS_SHOWN)
        numbers->has_more = true;
    else
        numbers->items[numbers->count++] = number;
}

/* "node 3", "nodes 3, 5". */
static void numbers_print(const struct numbers *numbers, const char *noun, struct text *text)
{
    text_append(text, "%s%s", noun, numbers->count == 1 ? "" : "s");
    for (uint32_t i = 0; i < numbers->count; i++)
        text_append(text, "%s %u", i == 0 ? "" : ",", numbers->items[i]);
    text_append(text, "%s", numbers->has_more ? " and more" : "");
}

/* One alarm for all: a disk goes back with every chain that is on it. */
static void print_rolled_back(const struct cm_core *core, struct text *text)
{
    struct numbers nodes = {0};
    struct numbers chains = {0};
    struct numbers waiting = {0};
    for (uint32_t chain = 0; chain < core->book_count; chain++) {
        for (uint32_t i = 0; i < CM_SEEN; i++) {
            const struct cm_seen *seen = &core->books[chain].seen[i];
            if (seen->member.node == 0 || !cm_marks_is_rolled_back(core, chain, seen))
                continue;
            numbers_add(&nodes, seen->member.node);
            numbers_add(&chains, chain);
            if (!cm_has_live_member(core, &core->state->chains[chain].active))
                numbers_add(&waiting, chain);
        }
    }
    if (nodes.count == 0)
        return;
    numbers_print(&nodes, nodes.count == 1 ? "The disk of node" : "The disks of node", text);
    text_append(text, " %s rolled back to an older state of ", nodes.count == 1 ? "was" : "were");
    numbers_print(&chains, "chain", text);
    text_append(text, " and %s not trusted. ", nodes.count == 1 ? "is" : "are");
    if (waiting.count == 0)
        return;
    numbers_print(&waiting, "Chain", text);
    text_append(text,
                " wait%s for an in-sync replica that has every acknowledged write; if there is "
                "none, see catena admin chain-restart-from. ",
                waiting.count == 1 ? "s" : "");
}

/* It holds nothing and gets nothing, so the state of its disk affects no chain. */
static bool is_drained(const struct cm_core *core, uint32_t node)
{
    return cm_state_node(core->state, node)->is_draining &&
           cm_state_memberships(core->state, node, NULL) == 0 &&
           cm_state_slots(core->state, cm_state_node(core->state, node)) == 0;
}

static void print_node(const struct cm_core *core, const struct cm_live *live, struct text *text)
{
    if (live->obeys_others)
        text_append(text,
                    "node %u follows other masters, which were restored from a backup: stop the "
                    "masters that report this. If no others work, restore again. ",
                    live->node);
    if (!cm_is_alive(core, live->node) || is_drained(core, live->node))
        return;
    if (live->is_full)
        text_append(text,
                    "node %u has reached the reserve of its disk and refuses puts: free space "
                    "there%s. ",
                    live->node, cm_rescue_keeps_space(live) ? "" : ", or delete objects");
    cm_disk_print(core, live, text);
}

static void print_node_clock(const struct cm_core *core, const struct cm_live *live,
                             struct text *text)
{
    if (cm_is_alive(core, live->node))
        cm_clock_error_print(live->clock, "node", live->node, text);
}

static void print_master_clock(const struct cm_core *core, struct text *text)
{
    const struct cm_clocks *clocks = &core->time.clocks;
    if (clocks->farthest != 0)
        cm_clock_error_print(cm_clock_error_of(core, clocks->farthest_ms), "master",
                             clocks->farthest, text);
}

/* Whoever asked may be gone: the address may be wrong, or nobody has started it. */
static void print_joining(const struct cm_core *core, struct text *text)
{
    const struct cm_joining *joining = &core->joining;
    if (joining->id != 0 && core->now_us >= joining->since_us + JOINING_US)
        text_append(text,
                    "master %u is being added and has not caught up: check that it was started "
                    "with --join and can be reached at %s. ",
                    joining->master, joining->address);
}

/* A source of alarms sets one of the three functions. Each appends whole sentences that end in
 * ". ", or nothing if all is well. Any text makes `catena status --check` fail. */
struct source {
    void (*of_cluster)(const struct cm_core *core, struct text *text);
    /* Called for each registered node that this leader has a record of, alive or not. */
    void (*of_node)(const struct cm_core *core, const struct cm_live *live, struct text *text);
    void (*of_chain)(const struct cm_core *core, uint32_t chain, struct text *text);
};

/* Most urgent first: alarms that do not fit into the reply are only counted. */
static const struct source sources[] = {
    {.of_cluster = cm_host_reports_print_alarms},
    {.of_cluster = print_joining},
    {.of_cluster = cm_master_stores_print},
    {.of_cluster = cm_time_print},
    {.of_cluster = cm_certificates_print},
    {.of_cluster = cm_coding_print_margins},
    /* Nodes. */
    {.of_cluster = cm_unreached_print_alarm},
    {.of_node = print_node},
    {.of_node = cm_start_print_refusal},
    {.of_cluster = cm_start_print_unheard},
    /* Chains. */
    {.of_cluster = print_rolled_back},
    {.of_chain = print_chain},
    {.of_cluster = cm_layout_print},
    {.of_cluster = cm_layout_print_drain},
    {.of_cluster = cm_donors_print_alarms},
    /* Background jobs. */
    {.of_cluster = cm_jobs_print_stuck},
    {.of_cluster = cm_coding_print_jobs},
    {.of_node = cm_jobs_print_overdue},
    {.of_node = cm_jobs_print_unverified},
    {.of_chain = cm_corruption_print},
    {.of_cluster = cm_scheduler_print},
    /* Clocks put no data at risk. */
    {.of_cluster = print_master_clock},
    {.of_node = print_node_clock},
};

static uint32_t subject_count(const struct cm_core *core, const struct source *source)
{
    if (source->of_node != NULL)
        return core->state->node_count;
    return source->of_chain != NULL ? core->book_count : 1;
}

static void print_subject(const struct cm_core *core, const struct source *source, uint32_t index,
                          struct text *text)
{
    if (source->of_cluster != NULL) {
        source->of_cluster(core, text);
    } else if (source->of_chain != NULL) {
        source->of_chain(core, index, text);
    } else {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[index]->id);
        if (live != NULL)
            source->of_node(core, live, text);
    }
}

void cm_alarms_print(const struct cm_core *core, struct text *text)
{
    if (!core->is_leader)
        return;
    struct text one;
    text_init(&one);
    uint32_t more = 0;
    for (size_t i = 0; i < ARRAY_COUNT(sources); i++) {
        for (uint32_t k = 0; k < subject_count(core, &sources[i]); k++) {
            text_clear(&one);
            print_subject(core, &sources[i], k, &one);
            if (text->length + one.length > ALARM_BYTES_MAX)
                more++;
            else
                text_append(text, "%s", text_cstr(&one));
        }
    }
    if (more > 0)
        text_append(text, "And %u more. ", more);
    text_release(&one);
}
