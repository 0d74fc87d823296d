/* catena-sim: whole clusters from a seed.
 *
 *   catena-sim --seed N [--ticks MS] [--trace]   one world; prints what happened and a trace hash
 *   catena-sim --suite SECONDS                   a fixed set of seeds, then fresh ones
 *
 * One tick is one millisecond of simulated time. Exit status 1 and the seed on a failure. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/contract.h"
#include "chainnode/core/cn_core.h"
#include "config_master/core/state/cm_state.h"
#include "tests/lib/kv_tree.h"
#include "tests/sim/check/check_failover.h"
#include "tests/sim/check/check_torn.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/deletions.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/hosts.h"
#include "tests/sim/ledger.h"
#include "tests/sim/seeds.h"
#include "tests/sim/wait.h"
#include "tests/sim/workload/topic.h"
#include "tests/sim/workload/workload.h"

enum {
    PREPARE_US = 20000000,
    QUIET_US = 90000000,
    LATE_US = 30000000, /* from the end of the faults until the cluster has healed */
    WORLDS_PER_COST = 1000,
    SETTLE_US = 8000000,
    FIXED_SEEDS = 12,
    FIXED_SECONDS = 90
};

/* Of everything that this program has run. */
static struct ledger ledger;
static struct coverage coverage;
static struct deletion_counts deletions;
static struct {
    uint64_t worlds;
    uint64_t restarted; /* those of them in which a chain was restarted */
    uint64_t operations;
    uint64_t excused; /* those of them that a restart of their chain overlapped */
} judged;
static uint64_t costly_worlds;

/* What the command line says in place of the seed; 0: nothing. */
static struct sim_options wanted;

struct outcome {
    bool failed;
    char failure[512];
    char cost[160];
    uint64_t trace_hash;
    uint64_t steps;
    uint64_t quiet_after_us;
    uint64_t failover_us;
    uint64_t stripes;
    uint32_t restarts;
    uint64_t operations;
    uint64_t operations_judged;
    uint64_t deletions;
    struct workload_counts counts;
};

static void populate(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.masters; id++)
        (void)sim_master_new(world, id);
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        (void)sim_node_new(world, id);
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        (void)sim_supervisor_new(world, id);
    for (uint32_t id = 1; id <= world->options.clients; id++)
        (void)sim_client_new(world, id);
    for (uint32_t i = 0; i < world->processes_count; i++)
        process_start(world->processes[i]);
}

static bool is_ready(struct world *world)
{
    return workload_is_ready(world->workload);
}

static bool is_idle(struct world *world)
{
    return workload_is_idle(world->workload);
}

/* The last order to drain or remove a node that stays may still be retried. It must not arrive
 * during the final reboot, whose wait it would end (R156). */
static bool is_operator_done(struct world *world)
{
    return world->options.disks_per_host == 0 || !faults.nodes.is_asking ||
           process_find(world, SIM_NODE, faults.nodes.node)->is_retired;
}

static struct text missing;

static bool is_quiet(struct world *world)
{
    return verify_is_quiet(world, &missing);
}

static bool are_addresses_right(struct world *world)
{
    return fault_addresses_are_right(world, &missing);
}

static bool are_events_finished(struct world *world)
{
    (void)world;
    return events_are_finished(&missing);
}

static bool is_repaired(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (sim_node_is_scrubbing(process_find(world, SIM_NODE, id)))
            return false;
    return is_quiet(world) && corruption_is_repaired(world, &missing);
}

/* Promise 7: one scrub is enough, and no operator is needed, except to finish a
 * chain-restart-from. */
static bool heals(struct world *world)
{
    if (!wait_until(world, is_quiet, QUIET_US))
        return false;
    if (!events_include(COVERAGE_CORRUPTION) && !corruption_has_struck() && !stripes_need_scrub())
        return true;
    corruption_scrub_all(world);
    return wait_until(world, is_repaired, QUIET_US);
}

/* Meanwhile abandoned uploads, replaced chunks and rows that a split chain gave away are collected.
 * A cluster that an operator still holds stopped does none of it: the time begins anew. */
static void settle(struct world *world)
{
    uint64_t end = world->now_us + QUIET_US;
    bool is_settled = false;
    while (!is_settled && world->now_us < end) {
        if (!wait_until(world, is_quiet, QUIET_US)) {
            if (!world->failed)
                world_fail(world, "the cluster is not quiet any more: %s", text_cstr(&missing));
            return;
        }
        uint64_t version = verify_leader_state(world)->version;
        world_run_until(world, world->now_us + SETTLE_US);
        is_settled =
            world->failed || (is_quiet(world) && verify_leader_state(world)->version == version);
    }
}

/* Each lost stripe takes a reader a few seconds. */
static uint64_t reading_us(void)
{
    return excused(EXCUSE_SLOW_READS, any_may_lack_chunks()) ? 6 * QUIET_US : QUIET_US;
}

static void await_giving_up(struct world *world)
{
    if (!wait_polling(world, give_up_lost_data, QUIET_US))
        world_fail(world, "what a restart has lost cannot be given up");
}

static bool bring_coding_to_rest(struct world *world)
{
    if (is_quiet(world) && coding_is_at_rest(world, &missing))
        return true;
    coding_drop_unfit_policies(world);
    coding_remove_donors(world);
    (void)give_up_lost_data(world);
    return false;
}

static void await_coding(struct world *world)
{
    if (!wait_polling(world, bring_coding_to_rest, QUIET_US))
        world_fail(world, "coding does not come to rest: %s", text_cstr(&missing));
}

/* Some worlds then go back to replicas, which has to leave no fragment and lose no byte. */
static void finish_coding(struct world *world)
{
    await_coding(world);
    if (world->failed || !events_once_in(4))
        return;
    coding_switch_off(world);
    if (!wait_until(world, coding_is_off, QUIET_US))
        world_fail(world, "coding cannot be switched off");
    await_coding(world);
    archive_read_all();
    if (!wait_until(world, is_idle, reading_us()))
        world_fail(world, "the decoded archive cannot be read");
}

/* Nothing has to heal. But no answer may be wrong, and what cannot be read has to be reported. */
static void judge_safety(struct world *world)
{
    for (unsigned scrubs = 0; scrubs < 2; scrubs++) {
        (void)wait_until(world, is_quiet, SETTLE_US);
        corruption_scrub_all(world);
        world_run_until(world, world->now_us + SETTLE_US);
    }
    archive_read_all();
    if (!wait_until(world, is_idle, 6 * QUIET_US))
        world_fail(world, "the last reads are under way for ever");
    if (!world->failed)
        workload_check(world->workload);
}

static void live(struct world *world, struct outcome *outcome)
{
    populate(world);
    world_run_until(world, world->now_us + 2500000);
    workload_prepare(world->workload);
    if (!wait_until(world, is_ready, PREPARE_US)) {
        world_fail(world, "the cluster was not ready in time");
        return;
    }
    workload_begin(world->workload);
    world_run_until(world, world->now_us + 500000);
    faults_begin(world);
    world_run_until(world, world->now_us + world->options.duration_us);
    events_end();
    if (!wait_until(world, are_events_finished, QUIET_US)) {
        world_fail(world, "an operator never finishes:%s", text_cstr(&missing));
        return;
    }
    faults_end(world);
    uint64_t healed_at = world->now_us;
    world_run_until(world, world->now_us + 1000000);
    workload_end(world->workload);
    if (!wait_until(world, is_idle, QUIET_US) || !wait_until(world, is_operator_done, QUIET_US)) {
        world_fail(world, "operations are under way for ever");
        return;
    }
    if (world->options.is_unbudgeted) {
        judge_safety(world);
        return;
    }
    if (!heals(world)) {
        world_fail(world, "the cluster does not heal: %s", text_cstr(&missing));
        return;
    }
    outcome->quiet_after_us = world->now_us - healed_at;
    if (outcome->quiet_after_us > LATE_US)
        world_cost(world, "the cluster has healed only %llu s after the last fault",
                   (unsigned long long)(outcome->quiet_after_us / 1000000));
    if (world->options.swaps && !wait_until(world, are_addresses_right, LATE_US))
        world_fail(world, "R221: %s", text_cstr(&missing));
    coding_note_outdated_stubs(world);
    if (world->options.hosts)
        hosts_verify(world);
    if (!world->failed && world->options.disks_per_host > 0 && !fault_reboot_is_calm(world))
        world_fail(world, "R156: a host that reboots loses a slot");
    if (wait_until(world, is_quiet, QUIET_US))
        fault_donors_leave(world);
    else
        world_fail(world, "the cluster is not quiet again: %s", text_cstr(&missing));
    workload_read_all(world->workload);
    if (!wait_until(world, is_idle, reading_us()))
        world_fail(world, "the last reads are under way for ever");
    await_giving_up(world);
    coding_end_grace(world);
    snapshots_delete_all();
    if (!wait_until(world, is_idle, QUIET_US))
        world_fail(world, "a snapshot cannot be deleted");
    if (!world->failed && world->options.coding_width > 0)
        finish_coding(world);
    if (!world->failed)
        settle(world);
    if (world->options.coding_width > 0)
        await_coding(world);
    if (!world->failed)
        verify_replicas_equal(world);
    if (!world->failed)
        workload_check(world->workload);
    if (world->operations_judged == 0)
        world_fail(world, "no history was judged");
    if (!world->failed && !world->options.overload)
        outcome->failover_us = verify_failover(world);
}

static struct outcome run_world(const struct sim_options *options)
{
    struct outcome outcome = {0};
    struct world *world = world_new(options);
    world->workload = workload_new(world);
    world->ledger = &ledger;
    agreement_init(world);
    excuses_init();
    restarts_init(world);
    deletions_init(world);
    events_init(world);
    stripes_init(world);
    fault_second_init();
    live(world, &outcome);
    outcome.stripes = stripes_coded();
    stripes_release();
    outcome.restarts = restarts_count();
    outcome.operations = world->operations;
    outcome.operations_judged = world->operations_judged;
    ledger_world_ends(world);
    agreement_release(world);
    outcome.failed = world->failed;
    (void)snprintf(outcome.failure, sizeof outcome.failure, "%s", text_cstr(&world->failure));
    if (!world->failed && world->cost.length > 0) {
        text_format(outcome.cost, sizeof outcome.cost, "COST: %s; ", text_cstr(&world->cost));
        costly_worlds++;
    }
    outcome.trace_hash = world->trace_hash;
    outcome.steps = world->steps;
    outcome.counts = *workload_counts(world->workload);
    struct workload *workload = world->workload;
    world_free(world);
    workload_free(workload);
    events_release(&coverage);
    restarts_release();
    torn_release();
    outcome.deletions = deletions_release(&deletions);
    judged.worlds += outcome.operations_judged > 0;
    judged.restarted += outcome.restarts > 0;
    judged.operations += outcome.operations;
    judged.excused += outcome.operations - outcome.operations_judged;
    return outcome;
}

static bool report(const struct sim_options *options, const struct outcome *outcome)
{
    struct text excuses;
    text_init(&excuses);
    excuses_print(&excuses);
    (void)printf(
        "seed=%llu hash=%016llx nodes=%u chains=%u replicas=%u steps=%llu reads=%llu "
        "lists=%llu abandoned=%llu buckets=%llu acknowledged=%llu refused=%llu unknown=%llu "
        "failed=%llu stripes=%llu quiet_ms=%llu failover_ms=%llu deletions=%llu restarts=%u "
        "judged=%llu/%llu "
        "excuses=%s %s%s%s\n",
        (unsigned long long)options->seed, (unsigned long long)outcome->trace_hash, options->nodes,
        options->chains, options->replicas, (unsigned long long)outcome->steps,
        (unsigned long long)outcome->counts.reads, (unsigned long long)outcome->counts.lists,
        (unsigned long long)outcome->counts.abandoned, (unsigned long long)outcome->counts.buckets,
        (unsigned long long)outcome->counts.done, (unsigned long long)outcome->counts.refused,
        (unsigned long long)outcome->counts.unknown, (unsigned long long)outcome->counts.failed,
        (unsigned long long)outcome->stripes, (unsigned long long)(outcome->quiet_after_us / 1000),
        (unsigned long long)(outcome->failover_us / 1000), (unsigned long long)outcome->deletions,
        outcome->restarts, (unsigned long long)outcome->operations_judged,
        (unsigned long long)outcome->operations, text_cstr(&excuses), outcome->cost,
        outcome->failed ? "FAILED: " : "ok", outcome->failed ? outcome->failure : "");
    text_release(&excuses);
    (void)fflush(stdout);
    return !outcome->failed;
}

static bool run_seed(uint64_t seed, uint64_t ticks, bool print)
{
    struct sim_options options = choose_options(&wanted, seed, ticks);
    options.print = print;
    struct outcome outcome = run_world(&options);
    return report(&options, &outcome);
}

static uint64_t seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec;
}

/* The same seed tells the same story twice. */
static bool replays(uint64_t seed, uint64_t ticks)
{
    struct sim_options options = choose_options(&wanted, seed, ticks);
    struct outcome first = run_world(&options);
    struct outcome second = run_world(&options);
    (void)printf("replay of seed=%llu: %016llx %016llx\n", (unsigned long long)seed,
                 (unsigned long long)first.trace_hash, (unsigned long long)second.trace_hash);
    return first.trace_hash == second.trace_hash;
}

/* What every machine tells alike: the regressions, then the seeds from 1, for the first
 * FIXED_SECONDS of the budget. */
static bool run_fixed(uint64_t start, uint64_t budget_s, uint64_t ticks)
{
    uint64_t until = start + (budget_s < FIXED_SECONDS ? budget_s : FIXED_SECONDS);
    bool good = replays(1, ticks / 4);
    for (size_t i = 0; good && regression_seed(i) != 0; i++)
        good = run_seed(regression_seed(i), ticks, false);
    for (uint64_t seed = 1; good && (seed <= FIXED_SEEDS || seconds() < until); seed++)
        good = run_seed(seed, ticks, false);
    return good;
}

static void print_coverage(void)
{
    struct text text;
    text_init(&text);
    coverage_print(&coverage, &text);
    (void)fputs(text_cstr(&text), stdout);
    text_release(&text);
}

static void print_resyncs(void)
{
    (void)printf("resyncs by reason:");
    for (enum wire_resync_reason reason = 0; reason < WIRE_RESYNC_REASON_COUNT; reason++)
        (void)printf(" %s %llu", cn_resync_reason_name(reason),
                     (unsigned long long)ledger.resyncs[reason]);
    (void)printf("\n");
}

static void print_judged(FILE *file)
{
    (void)fprintf(file, "deletions judged:");
    for (enum deletion_kind kind = 0; kind < DELETION_KINDS; kind++)
        (void)fprintf(file, " %s %llu", deletion_kind_name(kind),
                      (unsigned long long)deletions.judged[kind]);
    (void)fprintf(file, "; %llu of them were still referenced\n",
                  (unsigned long long)deletions.referenced);
    (void)fprintf(file,
                  "histories judged: in %llu of %llu worlds, %llu of them with a chain restart; "
                  "%llu of %llu operations overlapped a restart of their chain\n",
                  (unsigned long long)judged.worlds, (unsigned long long)ledger.worlds,
                  (unsigned long long)judged.restarted, (unsigned long long)judged.excused,
                  (unsigned long long)judged.operations);
}

static int run_suite(uint64_t budget_s, uint64_t ticks, uint64_t first)
{
    uint64_t start = seconds();
    bool good = first > 0 || run_fixed(start, budget_s, ticks);
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    uint64_t seed = ((uint64_t)now.tv_sec * 1000003u + (uint64_t)now.tv_nsec) % 1000000000u;
    if (first > 0)
        seed = first;
    wanted.counts_costs = true;
    uint64_t fresh = 0;
    for (; good && seconds() - start < budget_s; fresh++)
        good = run_seed(seed + fresh, ticks, false);
    /* Rounded up: one cost among a few dozen worlds does not show that the rate is too high. */
    good = good && costly_worlds <= (fresh + WORLDS_PER_COST - 1) / WORLDS_PER_COST;
    if (good)
        print_coverage();
    print_resyncs();
    print_judged(stdout);
    (void)printf("%llu of %llu fresh worlds had a cost; 1 in %d may\n",
                 (unsigned long long)costly_worlds, (unsigned long long)fresh, WORLDS_PER_COST);
    (void)printf("%llu worlds, %llu simulated seconds in %llu s: %s\n",
                 (unsigned long long)ledger.worlds,
                 (unsigned long long)(ledger.simulated_us / 1000000),
                 (unsigned long long)(seconds() - start), good ? "good" : "FAILED");
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Without their stories, so the hashes are 0: who wants one runs its seed again. */
static int run_many(uint64_t first, uint64_t count, uint64_t ticks)
{
    wanted.is_mute = true;
    bool good = true;
    for (uint64_t seed = first; good && seed - first < count; seed++)
        good = run_seed(seed, ticks, false);
    print_judged(stderr); /* the standard output has one line for each world */
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* How many seconds of the clusters' lives one second of the processor makes. */
static int run_bench(uint64_t budget_s, uint64_t ticks)
{
    clock_t start = clock();
    uint64_t spent_us = 0;
    bool good = true;
    for (uint64_t seed = 1; good && spent_us < budget_s * 1000000; seed++) {
        good = run_seed(seed, ticks, false);
        spent_us = (uint64_t)(clock() - start) * 1000000 / CLOCKS_PER_SEC;
    }
    (void)printf(
        "%llu worlds, %llu simulated seconds in %llu ms of processor time: %llu per second\n",
        (unsigned long long)ledger.worlds, (unsigned long long)(ledger.simulated_us / 1000000),
        (unsigned long long)(spent_us / 1000),
        (unsigned long long)(ledger.simulated_us / (spent_us == 0 ? 1 : spent_us)));
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int merge(char **paths, int count)
{
    for (int i = 0; i < count; i++) {
        if (!ledger_add_file(&ledger, paths[i])) {
            (void)fprintf(stderr, "catena-sim: %s is not a ledger\n", paths[i]);
            return EXIT_FAILURE;
        }
    }
    ledger_print(&ledger);
    return EXIT_SUCCESS;
}

/* "-": as a table on standard output. */
static bool append_coverage(const char *path)
{
    if (strcmp(path, "-") == 0) {
        print_coverage();
        return true;
    }
    FILE *file = fopen(path, "a");
    if (file == NULL)
        return false;
    struct text text;
    text_init(&text);
    coverage_save(&coverage, &text);
    bool is_written = fputs(text_cstr(&text), file) >= 0;
    text_release(&text);
    return fclose(file) == 0 && is_written;
}

static bool add_coverage(const char *path)
{
    FILE *file = fopen(path, "r");
    char line[256];
    bool is_good = file != NULL;
    while (is_good && fgets(line, sizeof line, file) != NULL)
        is_good = coverage_load(&coverage, slice_of_text(line));
    return file != NULL && fclose(file) == 0 && is_good;
}

static int merge_coverage(char **paths, int count)
{
    for (int i = 0; i < count; i++) {
        if (!add_coverage(paths[i])) {
            (void)fprintf(stderr, "catena-sim: %s is not a file that --coverage wrote\n", paths[i]);
            return EXIT_FAILURE;
        }
    }
    print_coverage();
    return EXIT_SUCCESS;
}

/* "all", or names with commas between them. 0: a name is unknown. */
static uint32_t events_named(const char *names)
{
    uint32_t set = 0;
    if (strcmp(names, "all") == 0)
        return COVERAGE_ALL_EVENTS;
    for (const char *name = names;; name++) {
        size_t length = strcspn(name, ",");
        enum coverage_event event;
        if (!coverage_event_find(slice_of(name, length), &event))
            return 0;
        set |= COVERAGE_BIT(event);
        name += length;
        if (*name == '\0')
            return set;
    }
}

static int usage(void)
{
    (void)fprintf(
        stderr,
        "usage: catena-sim --seed N [--ticks MS] [--trace]\n"
        "       catena-sim --suite SECONDS [--ticks MS] [--from SEED]\n"
        "       catena-sim --seed N --worlds COUNT [--ticks MS]\n"
        "       catena-sim --bench SECONDS [--ticks MS]\n"
        "       catena-sim --merge-ledgers FILES...\n"
        "       catena-sim --merge-coverage FILES...\n"
        "with --masters N --nodes N --clients N: in place of what the seed says\n"
        "     --check-every K: the cores' deep checks each K steps\n"
        "     --count-costs: a world that heals late or with a needless copy says COST, and "
        "passes\n"
        "     --stops: the cluster is stopped now and then in every world\n"
        "     --splits: chains are split in every world\n"
        "     --readers: all members read, now and then, in every world\n"
        "     --alone: no master reaches one of the clients in every world\n"
        "     --drains: nodes are drained and come again in every world\n"
        "     --hosts: nodes share hosts and have unequal disks in every world\n"
        "     --swaps: masters and nodes get each other's addresses in every world\n"
        "     --narrow: links are narrow now and then in every world\n"
        "     --bad-reads: nodes have unreadable sectors and failing reads in every world\n"
        "     --second-faults: pieces and sectors go bad during repairs in every world\n"
        "     --unbudgeted: the same, also on all copies of a piece; only safety is judged\n"
        "     --overload: links are always narrow, there is no other fault, and no replica may go\n"
        "     --versions: a bucket keeps versions in every world\n"
        "     --snapshots: buckets get snapshots in every world\n"
        "     --twins: two clients send the same transaction in every world with that topic\n"
        "     --coding: buckets are erasure-coded in every world\n"
        "     --large 4+2|8+2|12+4: every world has the hosts and disks for that shape\n"
        "     --donors: removed disks return in every world that drains a node\n"
        "     --old-copies: a retired replica has the last intact copy of a chunk, if one can\n"
        "     --topic retention|history|locks|appends|imports|transactions: that workload\n"
        "       in every world\n"
        "     --ledger FILE: append what was hit by what\n"
        "     --coverage FILE: append the cells of features and events reached; - prints them\n"
        "     --corrupt-records: records in use get corrupt too, or unreadable\n"
        "     --events all|NAME,...: every world stages a pair of these:\n      ");
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++)
        (void)fprintf(stderr, " %s", coverage_event_name(event));
    (void)fprintf(stderr, "\n");
    return 2;
}

static bool number_of(const char *text, uint64_t *ret_number)
{
    char *end = NULL;
    if (text == NULL || text[0] < '0' || text[0] > '9')
        return false;
    *ret_number = strtoull(text, &end, 10);
    return *end == '\0';
}

enum number {
    SEED,
    TICKS,
    SUITE,
    BENCH,
    FROM,
    MASTERS,
    NODES,
    CLIENTS,
    CHECK_EVERY,
    WORLDS,
    NUMBERS
};

static int run_program(const uint64_t *numbers, bool print)
{
    wanted.masters = (uint32_t)numbers[MASTERS];
    wanted.nodes = (uint32_t)numbers[NODES];
    wanted.clients = (uint32_t)numbers[CLIENTS];
    wanted.check_every = (uint32_t)numbers[CHECK_EVERY];
    if (wanted.masters > SIM_MASTERS_MAX || wanted.nodes > SIM_NODES_MAX ||
        wanted.clients > SIM_CLIENTS_MAX || (wanted.nodes > 0 && wanted.nodes < 3))
        return usage();
    if (numbers[SUITE] > 0)
        return run_suite(numbers[SUITE], numbers[TICKS], numbers[FROM]);
    if (numbers[BENCH] > 0)
        return run_bench(numbers[BENCH], numbers[TICKS]);
    if (numbers[SEED] == 0)
        return usage();
    if (numbers[WORLDS] > 0)
        return run_many(numbers[SEED], numbers[WORLDS], numbers[TICKS]);
    return run_seed(numbers[SEED], numbers[TICKS], print) ? EXIT_SUCCESS : EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    kv_tree_keep_nodes();
    static const char *const names[NUMBERS] = {"--seed",        "--ticks",   "--suite", "--bench",
                                               "--from",        "--masters", "--nodes", "--clients",
                                               "--check-every", "--worlds"};
    uint64_t numbers[NUMBERS] = {[TICKS] = 10000};
    const char *ledger_path = NULL;
    const char *coverage_path = NULL;
    bool print = false;
    coverage_init(&coverage, 0, 0);
    if (argc > 2 && strcmp(argv[1], "--merge-coverage") == 0)
        return merge_coverage(argv + 2, argc - 2);
    if (argc > 2 && strcmp(argv[1], "--merge-ledgers") == 0)
        return merge(argv + 2, argc - 2);
    for (int i = 1; i < argc; i++) {
        const char *value = i + 1 < argc ? argv[i + 1] : NULL;
        size_t n = 0;
        while (n < NUMBERS && strcmp(argv[i], names[n]) != 0)
            n++;
        if (n < NUMBERS && number_of(value, &numbers[n]))
            i++;
        else if (strcmp(argv[i], "--trace") == 0)
            print = true;
        else if (strcmp(argv[i], "--count-costs") == 0)
            wanted.counts_costs = true;
        else if (strcmp(argv[i], "--drains") == 0)
            wanted.drains = true;
        else if (strcmp(argv[i], "--hosts") == 0)
            wanted.hosts = true;
        else if (strcmp(argv[i], "--swaps") == 0)
            wanted.swaps = true;
        else if (strcmp(argv[i], "--narrow") == 0)
            wanted.narrow = true;
        else if (strcmp(argv[i], "--bad-reads") == 0)
            wanted.bad_reads = true;
        else if (strcmp(argv[i], "--second-faults") == 0)
            wanted.second_faults = true;
        else if (strcmp(argv[i], "--unbudgeted") == 0)
            wanted.is_unbudgeted = true;
        else if (strcmp(argv[i], "--overload") == 0)
            wanted.overload = true;
        else if (strcmp(argv[i], "--stops") == 0)
            wanted.stops = true;
        else if (strcmp(argv[i], "--splits") == 0)
            wanted.splits = true;
        else if (strcmp(argv[i], "--versions") == 0)
            wanted.versions = true;
        else if (strcmp(argv[i], "--snapshots") == 0)
            wanted.snapshots = true;
        else if (strcmp(argv[i], "--twins") == 0)
            wanted.twins = true;
        else if (strcmp(argv[i], "--coding") == 0)
            wanted.coding_width = 1;
        else if (strcmp(argv[i], "--donors") == 0)
            wanted.donors = true;
        else if (strcmp(argv[i], "--old-copies") == 0)
            wanted.old_copies = true;
        else if (strcmp(argv[i], "--large") == 0 && is_large_shape(value))
            wanted.shape = argv[++i];
        else if (strcmp(argv[i], "--readers") == 0)
            wanted.readers = true;
        else if (strcmp(argv[i], "--alone") == 0)
            wanted.alone = true;
        else if (strcmp(argv[i], "--topic") == 0 && value != NULL && topic_named(value) != NULL)
            wanted.topic = topic_named(argv[++i]);
        else if (strcmp(argv[i], "--events") == 0 && value != NULL && events_named(value) != 0)
            wanted.events = events_named(argv[++i]);
        else if (strcmp(argv[i], "--corrupt-records") == 0)
            wanted.corrupt_records = true;
        else if (strcmp(argv[i], "--coverage") == 0 && value != NULL)
            coverage_path = argv[++i];
        else if (strcmp(argv[i], "--ledger") == 0 && value != NULL)
            ledger_path = argv[++i];
        else
            return usage();
    }
    int status = run_program(numbers, print);
    if (ledger_path != NULL && !ledger_append(&ledger, ledger_path)) {
        (void)fprintf(stderr, "catena-sim: %s cannot be written\n", ledger_path);
        return EXIT_FAILURE;
    }
    if (coverage_path != NULL && !append_coverage(coverage_path)) {
        (void)fprintf(stderr, "catena-sim: %s cannot be written\n", coverage_path);
        return EXIT_FAILURE;
    }
    return status;
}
