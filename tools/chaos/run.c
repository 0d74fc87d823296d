#include "tools/chaos/run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/daemon/daemon.h"
#include "base/system/clock.h"
#include "tools/chaos/commands.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/host/enclosure.h"
#include "tools/chaos/host/place.h"
#include "tools/chaos/nemesis/events.h"
#include "tools/chaos/report/claims.h"
#include "tools/chaos/report/verdict.h"
#include "tools/chaos/rig/rig_coding.h"
#include "tools/chaos/workload/load.h"
#include "tools/chaos/workload/offer.h"

enum {
    WARM_UP_US = 1000000,
    PAUSE_US = 1500000,     /* between two faults */
    LARGE_PART = 8,         /* of the duration */
    CODING_DRAWS = 5,       /* for a second fault: most faults of coding can only be the first */
    STATUS_NO_NETWORK = 99, /* of the enclosure: the proxy has to do */
};

struct run {
    const struct run_options *options;
    struct place place;
    bool with_namespaces;
    bool is_told;
    struct rig rig;
    char history[HOST_PATH_BYTES + 32]; /* its path */
    struct strike chosen[RUN_FAULTS_MAX];
    size_t chosen_count;
    struct outcome {
        bool is_done;        /* it had its effect at least once */
        char refusal[120];   /* why it did nothing when its turn came; "": that never happened */
    } outcomes[NEMESES_MAX]; /* by nemesis_index() */
    struct prng prng;        /* of the order */
    uint32_t done;
};

static bool suits_hosts(const struct run *run, const struct nemesis *nemesis)
{
    return run->options->with_server ? nemesis_suits_server(nemesis)
                                     : (nemesis->needs & NEEDS_SERVER) == 0;
}

/* What this machine or this run lacks for it; NULL: nothing. */
static const char *missing_for(const struct run *run, const struct nemesis *nemesis)
{
    const struct rig *rig = &run->rig;
    if (nemesis == NULL)
        return NULL;
    if (!suits_hosts(run, nemesis))
        return rig->with_server ? "not possible with --server" : "needs --server";
    if ((nemesis->needs & NEEDS_CODING) != 0 && !rig->with_coding)
        return "needs --coding";
    if ((nemesis->needs & NEEDS_NAMESPACES) != 0 && !run->with_namespaces)
        return "needs network namespaces";
    if ((nemesis->needs & NEEDS_SMALL_DISK) != 0 && rig->small == NULL)
        return "needs the right to mount a file system";
    if ((nemesis->needs & NEEDS_SMALL_DISKS) != 0 && !rig->are_all_disks_small)
        return "needs the right to mount a file system";
    if ((nemesis->needs & NEEDS_COMMAND) != 0 && !command_is_in(rig->bin, "catena"))
        return "catena is not installed";
    if ((nemesis->needs & NEEDS_CURRENT) != 0 && rig->older[0] != '\0')
        return "not possible with --older";
    if ((nemesis->needs & NEEDS_LAYER) != 0 && rig->layer[0] == '\0')
        return "the preload library lib/catena/chaos-layer.so is missing";
    if ((nemesis->needs & NEEDS_OLDER) != 0 && rig->older[0] == '\0')
        return "needs --older";
    if ((nemesis->needs & NEEDS_TLS) != 0 && !rig->with_tls)
        return "needs --tls";
    if ((nemesis->needs & NEEDS_GATEWAYS) != 0 && rig->hosts[rig->servers].argv == NULL)
        return "no workload goes through a gateway";
    return NULL;
}

static void omit(struct run *run, const char *name, bool is_workload, bool is_skipped,
                 const char *why)
{
    struct omission omission = {.is_workload = is_workload, .is_skipped = is_skipped};
    (void)text_format(omission.name, sizeof omission.name, "%s", name);
    (void)text_format(omission.why, sizeof omission.why, "%s", why);
    history_write_omission(&run->rig.history, &omission);
}

/* A run without --only does not ask for the faults that its options rule out. */
static bool is_asked_for(const struct run *run, const struct nemesis *nemesis)
{
    const struct run_options *options = run->options;
    return options->only[0] != '\0' ||
           !(!suits_hosts(run, nemesis) ||
             ((nemesis->needs & NEEDS_OLDER) != 0 && options->older[0] == '\0') ||
             ((nemesis->needs & NEEDS_CURRENT) != 0 && options->older[0] != '\0') ||
             ((nemesis->needs & NEEDS_TLS) != 0 && !options->with_tls) ||
             ((nemesis->needs & NEEDS_CODING) != 0 && !options->with_coding) ||
             ((nemesis->needs & NEEDS_GATEWAYS) != 0 && options->workloads[0] != '\0'));
}

static void drop_impossible(struct run *run)
{
    size_t kept = 0;
    for (size_t i = 0; i < run->chosen_count; i++) {
        const struct strike *next = &run->chosen[i];
        char name[STRIKE_NAME_BYTES];
        const char *missing = missing_for(run, next->nemesis);
        if (missing == NULL)
            missing = missing_for(run, next->beside);
        if (missing == NULL) {
            run->chosen[kept++] = *next;
            continue;
        }
        strike_name(next, name);
        chaos_say("%-18s is not possible here: %s", name, missing);
        omit(run, name, false, is_asked_for(run, next->nemesis), missing);
    }
    run->chosen_count = kept;
}

static void omit_if_not_done(struct run *run, const struct nemesis *nemesis)
{
    if (nemesis == NULL || run->outcomes[nemesis_index(nemesis)].is_done)
        return;
    const char *refusal = run->outcomes[nemesis_index(nemesis)].refusal;
    if (refusal[0] != '\0')
        omit(run, nemesis->name, false, true, refusal);
    else
        omit(run, nemesis->name, false, run->options->only[0] != '\0',
             "the run ended before its turn");
}

static void note_outcome(struct run *run, const struct nemesis *nemesis, bool has_declined,
                         const char *detail, struct fault *fault)
{
    struct outcome *outcome = &run->outcomes[nemesis_index(nemesis)];
    if (has_declined) {
        (void)text_format(outcome->refusal, sizeof outcome->refusal, "%s", detail);
        return;
    }
    outcome->is_done = true;
    fault->events_count += event_of(nemesis, &fault->events[fault->events_count]);
}

/* Does the harm and waits until the cluster is whole. False: the run is to end. It also ends if the
 * cluster does not recover, because further faults would only bury the evidence. */
static bool strike(struct run *run, const struct strike *strike)
{
    const struct nemesis *nemesis = strike->nemesis;
    const struct nemesis *beside = strike->beside;
    struct rig *rig = &run->rig;
    struct text why;
    struct fault fault = {.begin_us = clock_monotonic_us()};
    text_init(&why);
    /* How much an earlier one drew depends on what the cluster did. */
    prng_init(&rig->prng, run->options->seed + run->done + 1);
    strike_run(strike, rig);
    fault.end_us = clock_monotonic_us();
    fault.second_lasted_us = rig->beside_lasted_us;
    uint64_t whole_ms = nemesis->whole_ms + (beside == NULL ? 0 : beside->whole_ms);
    fault.whole_us =
        rig_wait_whole(rig, fault.end_us, whole_ms * 1000ull * VERDICT_WHOLE_PATIENCE, &why);
    bool is_cut_short = atomic_load(&rig->is_stopping) || rig->is_broken;
    if (!is_cut_short) {
        strike_name(strike, fault.name);
        (void)text_format(fault.detail, sizeof fault.detail, "%s%s%s%s%s", rig->detail,
                          beside == NULL ? "" : " + ", rig->beside_detail,
                          fault.whole_us == 0 ? "; " : "", text_cstr(&why));
        note_outcome(run, nemesis, rig->has_declined[0], rig->detail, &fault);
        if (beside != NULL)
            note_outcome(run, beside, rig->has_declined[1], rig->beside_detail, &fault);
        history_write_fault(&run->rig.history, &fault);
        run->done++;
        chaos_say("%-18s %s", fault.name, fault.detail);
        if (fault.whole_us == 0)
            rig_keep_status(rig, text_cstr(&why));
    }
    text_release(&why);
    return !is_cut_short && fault.whole_us != 0 && rig_wait(rig, PAUSE_US);
}

/* One that takes a large part of the time would leave none for the others; who names it gets it. */
static bool is_wanted(const struct run *run, const struct strike *strike, uint64_t left_us)
{
    uint64_t us = strike->nemesis->lasts_ms * 1000ull;
    us += strike->beside == NULL ? 0 : strike->beside->lasts_ms * 1000ull;
    uint64_t duration_us = run->options->duration_us;
    bool is_named = run->options->only[0] != '\0';
    return duration_us == 0 || (us <= left_us && (is_named || us <= duration_us / LARGE_PART));
}

/* All once; with a duration, round after round in another order, as long as another one fits. */
static void strike_all(struct run *run)
{
    uint64_t until_us = clock_monotonic_us() + run->options->duration_us;
    uint32_t done = 0;
    do {
        done = run->done;
        if (run->options->only[0] == '\0')
            run_shuffle(&run->prng, run->chosen, run->chosen_count);
        if (run->options->with_pairs)
            run_pair(&run->prng, run->chosen, run->chosen_count,
                     run->options->with_coding ? CODING_DRAWS : 1);
        for (size_t i = 0; i < run->chosen_count; i++) {
            const struct strike *next = &run->chosen[i];
            uint64_t now_us = clock_monotonic_us();
            if (is_wanted(run, next, until_us > now_us ? until_us - now_us : 0) &&
                !strike(run, next))
                return;
        }
    } while (run->options->duration_us != 0 && run->done > done);
}

static void judge_logs(struct rig *rig, const struct faults *faults)
{
    struct text why;
    text_init(&why);
    for (uint32_t i = 0; i < rig->servers + RIG_GATEWAYS; i++) {
        const struct host *host = &rig->hosts[i];
        char path[HOST_PATH_BYTES + 8];
        (void)text_format(path, sizeof path, "%s.log", host->dir);
        text_clear(&why);
        bool are_true = claims_are_true(path, host->name, faults, &why);
        (void)rig_expect(rig, PROMISE_LOGS, are_true, "%s", text_cstr(&why));
    }
    text_release(&why);
}

/* Reads every key, the logs and the disks, and adds what it found to the history. Returns how many
 * rows were compared. */
static uint64_t inspect(struct run *run, const struct book *book, const struct faults *faults)
{
    struct rig *rig = &run->rig;
    struct text why;
    uint64_t rows = 0;
    text_init(&why);
    history_write_judged(&rig->history, PROMISE_ALIVE);
    bool is_read = load_read_again(rig->client, book, run->history, &why);
    judge_logs(rig, faults);
    if (rig_expect(rig, PROMISE_READABLE, is_read, "%s", text_cstr(&why)))
        rows = rig_inspect_stores(rig);
    text_release(&why);
    return rows;
}

static bool read_history(const struct run *run, struct book *book, struct faults *faults)
{
    if (!atomic_load(&run->rig.history.is_failed))
        return chaos_read_history(run->history, book, faults);
    chaos_say("catena-chaos: %s was not written to its end", run->history);
    return false;
}

/* By the history alone, so that `check` comes to the same verdict. */
static int judge(struct run *run)
{
    struct book book;
    struct faults faults = {0};
    int status = RUN_IMPOSSIBLE;
    book_init(&book);
    if (read_history(run, &book, &faults)) {
        uint64_t rows = inspect(run, &book, &faults);
        if (read_history(run, &book, &faults))
            status = chaos_conclude(&run->place, &book, &faults, "", rows);
    }
    faults_release(&faults);
    book_release(&book);
    return status;
}

/* The command that makes the same choices again. */
static void tell_repeat(struct run *run)
{
    const struct run_options *options = run->options;
    struct text command;
    text_init(&command);
    text_append(&command, "catena-chaos run --seed %llu", (unsigned long long)options->seed);
    if (options->duration_us != 0)
        text_append(&command, " --seconds %llu",
                    (unsigned long long)options->duration_us / 1000000);
    if (options->only[0] != '\0')
        text_append(&command, " --only %s", options->only);
    if (options->with_pairs)
        text_append(&command, " --pairs");
    if (options->with_server)
        text_append(&command, " --server");
    if (options->with_tls)
        text_append(&command, " --tls");
    if (options->with_coding)
        text_append(&command, " --coding");
    if (options->workloads[0] != '\0')
        text_append(&command, " --workloads %s", options->workloads);
    if (options->pace != 100)
        text_append(&command, " --pace %u", options->pace);
    if (options->older[0] != '\0')
        text_append(&command, " --older %s", options->older);
    if (strcmp(options->network, "auto") != 0)
        text_append(&command, " --network %s", options->network);
    history_write_repeat(&run->rig.history, text_cstr(&command));
    text_release(&command);
}

/* Says which workloads are left out, and why. True: one of the others needs gateways. */
static bool tell_workloads(struct run *run)
{
    struct rig *rig = &run->rig;
    bool needs_gateways = false;
    for (size_t i = 0; i < workloads_count; i++) {
        const struct workload *workload = workloads[i];
        bool needs_gateway = offer_needs_gateway(workload->name);
        const char *program = needs_gateway ? "catena-gateway" : workload->program;
        if (!offer_is_wanted(run->options->workloads, workload->name))
            continue;
        if (workload->needs_coding && !rig->with_coding) {
            omit(run, workload->name, true, run->options->workloads[0] != '\0', "needs --coding");
            continue;
        }
        char why[80] = "";
        const char *obstacle = workload->obstacle == NULL ? NULL : workload->obstacle();
        if (workload->level > rig->level)
            (void)text_format(why, sizeof why, "needs feature level %u, the cluster has %u",
                              workload->level, rig->level);
        else if (program != NULL && !command_is_in(rig->bin, program))
            (void)text_format(why, sizeof why, "%s is not installed", program);
        else if (obstacle != NULL)
            (void)text_format(why, sizeof why, "%s", obstacle);
        else
            needs_gateways = needs_gateways || needs_gateway;
        if (why[0] != '\0') {
            chaos_say("The workload %s is skipped: %s.", workload->name, why);
            omit(run, workload->name, true, true, why);
        }
    }
    return needs_gateways;
}

static int run_cluster(struct run *run)
{
    struct rig *rig = &run->rig;
    tell_repeat(run);
    if (tell_workloads(run))
        rig_start_gateways(rig);
    drop_impossible(run);
    if (rig_start_clients(rig, run->history, run->options->pace, run->options->workloads) &&
        (!rig->with_coding || rig_set_coding(rig, NULL, RIG_SHAPE, 0)) && rig_wait(rig, WARM_UP_US))
        strike_all(run);
    for (size_t i = 0; i < run->chosen_count; i++) {
        omit_if_not_done(run, run->chosen[i].nemesis);
        omit_if_not_done(run, run->chosen[i].beside);
    }
    rig_reconnect(rig);
    bool is_whole_history = rig_stop_clients(rig);
    if (atomic_load(&rig->is_stopping)) {
        chaos_say("catena-chaos: ended before there was a verdict");
        return RUN_ENDED;
    }
    if (rig->is_broken || !is_whole_history) {
        chaos_say("catena-chaos: the run was not finished%s%s", rig->is_broken ? ": " : "",
                  text_cstr(&rig->trouble));
        return RUN_IMPOSSIBLE;
    }
    if (run->done == 0) { /* a good verdict would be about nothing */
        chaos_say("catena-chaos: no fault could be made: name others, or give them more seconds");
        return RUN_IMPOSSIBLE;
    }
    return judge(run);
}

static int run_inside(void *context)
{
    struct run *run = context;
    struct rig *rig = &run->rig;
    struct daemon_stop stop;
    char bin[HOST_PATH_BYTES];
    char hosts[HOST_PATH_BYTES + 32];
    daemon_stop_start(&stop, &rig->is_stopping);
    place_path(&run->place, "hosts", hosts, sizeof hosts);
    (void)text_format(bin, sizeof bin, "%s", run->options->bin);
    (void)text_format(rig->older, sizeof rig->older, "%s", run->options->older);
    rig->with_server = run->options->with_server;
    rig->with_tls = run->options->with_tls;
    rig->with_coding = run->options->with_coding;
    for (size_t i = 0; i < run->chosen_count; i++) {
        const struct strike *next = &run->chosen[i];
        unsigned needs = next->nemesis->needs | (next->beside == NULL ? 0 : next->beside->needs);
        rig->are_all_disks_small |= (needs & NEEDS_SMALL_DISKS) != 0;
    }
    if (!rig_open(rig, hosts, bin, run->options->seed, run->with_namespaces)) {
        bool is_network = rig->hosts[0].starts == 0;
        chaos_say("catena-chaos: %s", text_cstr(&rig->trouble));
        rig_close(rig);
        return is_network && run->with_namespaces ? STATUS_NO_NETWORK : RUN_IMPOSSIBLE;
    }
    chaos_say("a cluster of %u masters, %u nodes and %u clients, %s", RIG_MASTERS,
              rig_node_count(rig), RIG_CLIENTS,
              run->with_namespaces ? "each on a network of its own" : "on loopback with a proxy");
    int status = run_cluster(run);
    if (status == RUN_BAD || status == RUN_IMPOSSIBLE)
        rig_keep_small_disks(rig);
    rig_close(rig);
    daemon_stop_end(&stop);
    return status;
}

static int run_somewhere(struct run *run)
{
    struct text why;
    int status = RUN_IMPOSSIBLE;
    text_init(&why);
    bool wants_proxy = strcmp(run->options->network, "proxy") == 0;
    run->with_namespaces = !wants_proxy;
    bool is_done = !wants_proxy && enclosure_run(run_inside, run, &status, &why) &&
                   status != STATUS_NO_NETWORK;
    if (!is_done && why.length > 0)
        chaos_say("catena-chaos: %s", text_cstr(&why));
    if (!is_done && (run->options->with_server || strcmp(run->options->network, "namespaces") == 0))
        status = RUN_IMPOSSIBLE;
    else if (!is_done) {
        run->with_namespaces = false;
        status = run_inside(run);
    }
    text_release(&why);
    return status;
}

static int run_recorded(struct run *run)
{
    place_path(&run->place, "history.jsonl", run->history, sizeof run->history);
    if (!history_writer_open(&run->rig.history, run->history)) {
        chaos_say("catena-chaos: %s cannot be written: %s", run->history, strerror(errno));
        return RUN_IMPOSSIBLE;
    }
    int status = run_somewhere(run);
    (void)history_writer_close(&run->rig.history);
    return status;
}

bool run_check_options(const struct run_options *options, struct text *why)
{
    const char *network = options->network;
    const char *servers = options->older[0] == '\0' ? options->bin : options->older;
    if (strcmp(network, "auto") != 0 && strcmp(network, "namespaces") != 0 &&
        strcmp(network, "proxy") != 0)
        text_append(why, "--network is auto, namespaces or proxy, not \"%s\"", network);
    else if (!command_is_in(servers, "catena-master") || !command_is_in(servers, "catena-node"))
        text_append(why, "catena-master and catena-node have to be in %s", servers);
    else if (options->with_tls && !command_is_in(options->bin, "catena"))
        text_append(why, "--tls needs the program catena in %s", options->bin);
    else if (options->with_server && (options->older[0] != '\0' || strcmp(network, "proxy") == 0))
        text_append(why, "--server cannot be combined with --older or --network proxy");
    else if (options->with_server && !command_is_in(options->bin, "catena"))
        text_append(why, "--server needs the program catena in %s", options->bin);
    else if (options->with_coding && (options->with_server || options->older[0] != '\0'))
        text_append(why, "--coding cannot be combined with --server or --older");
    return why->length == 0 && offer_check(options->workloads, why);
}

int run(const struct run_options *options)
{
    static struct run run;
    struct text why;
    text_init(&why);
    run.options = options;
    prng_init(&run.prng, options->seed);
    run.chosen_count = run_choose(options->only, run.chosen, &why);
    if (why.length > 0) {
        chaos_say("catena-chaos: there is no nemesis \"%s\"; see catena-chaos list",
                  text_cstr(&why));
        text_release(&why);
        return RUN_IMPOSSIBLE;
    }
    int status = RUN_IMPOSSIBLE;
    if (!run_check_options(options, &why) || !place_open(&run.place, options->dir, &why)) {
        chaos_say("catena-chaos: %s", text_cstr(&why));
    } else {
        chaos_say("%s %llu, %s", options->with_pairs ? "catena-chaos replay" : "seed",
                  (unsigned long long)options->seed, run.place.dir);
        status = run_recorded(&run);
        place_close(&run.place, status == RUN_GOOD || status == RUN_ENDED);
    }
    text_release(&why);
    return status;
}
