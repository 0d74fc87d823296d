#include "tools/chaos/s3_run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/daemon/daemon.h"
#include "base/system/clock.h"
#include "base/system/host.h"
#include "tools/chaos/commands.h"
#include "tools/chaos/host/place.h"
#include "tools/chaos/report/verdict.h"
#include "tools/chaos/run.h"

enum {
    WARM_UP_US = 3000000,
    PAUSE_US = 2000000, /* between two faults */
    TRY_AGAIN_US = 200000,
    READ_PAGE = 500, /* of the last list */
    READER = 48,     /* its number in the history: above those of the workers */
};

struct s3_run {
    const struct s3_options *options;
    struct load load;
    unsigned features; /* that the server has */
    struct progress progress;
    struct worker reader; /* before and after all others */
    struct place place;
    struct text trouble; /* of the server: what no history can tell */
    atomic_bool is_interrupted;
    bool is_hook_broken;
    bool has_bucket; /* of its own, which was made */
    uint32_t done;
};

/* False: the run is to end. */
static bool goes_on(const struct s3_run *run)
{
    return !atomic_load(&run->is_interrupted) && !run->is_hook_broken &&
           atomic_load(&run->load.requests) < run->options->requests_max;
}

static bool wait_for(const struct s3_run *run, uint64_t us)
{
    uint64_t until_us = clock_monotonic_us() + us;
    while (goes_on(run) && clock_monotonic_us() < until_us)
        crew_rest(&run->load.crew, TRY_AGAIN_US / 4);
    return goes_on(run);
}

/* When everybody had been answered again; 0: not in time. */
static uint64_t wait_answered(struct s3_run *run, const struct fault *fault)
{
    uint64_t until_us = fault->end_us + run->options->recovery_us;
    while (clock_monotonic_us() < until_us && goes_on(run)) {
        if (progress_since(&run->progress, fault->end_us))
            return clock_monotonic_us();
        crew_rest(&run->load.crew, TRY_AGAIN_US / 10);
    }
    if (goes_on(run))
        text_append(&run->trouble, "%s%s: %.0f s after its end not every client had been answered",
                    run->trouble.length > 0 ? "\n" : "", fault->name,
                    (double)run->options->recovery_us / 1e6);
    return 0;
}

/* What was begun is ended, also when the run is interrupted. */
static void strike(struct s3_run *run, const char *name)
{
    struct text why;
    struct fault fault = {.begin_us = clock_monotonic_us(), .is_hook = true};
    text_init(&why);
    (void)text_format(fault.name, sizeof fault.name, "%s", name);
    run->is_hook_broken = !s3_hook_run(run->options->hook, "begin", name, &why);
    bool is_whole = wait_for(run, run->options->fault_us);
    run->is_hook_broken |= !s3_hook_run(run->options->hook, "end", name, &why);
    fault.end_us = clock_monotonic_us();
    fault.whole_us = wait_answered(run, &fault);
    if (run->is_hook_broken) {
        chaos_say("catena-chaos: %s", text_cstr(&why));
    } else if (is_whole) {
        chaos_say("%-18s %.1f s, everybody answered after %.1f s", name,
                  (double)(fault.end_us - fault.begin_us) / 1e6,
                  fault.whole_us == 0 ? -1.0 : (double)(fault.whole_us - fault.end_us) / 1e6);
        history_write_fault(&run->load.crew.history, &fault);
        run->done++;
    }
    text_release(&why);
}

/* Each once, then again as long as there is time. */
static void strike_all(struct s3_run *run, uint64_t until_us)
{
    const char *at = run->options->faults;
    while (goes_on(run) && (clock_monotonic_us() < until_us || *at != '\0')) {
        char name[40];
        if (*at == '\0')
            at = run->options->faults;
        size_t length = strcspn(at, ",");
        (void)text_format(name, sizeof name, "%.*s", (int)length, at);
        at += length + (at[length] == ',');
        strike(run, name);
        (void)wait_for(run, PAUSE_US);
    }
}

static bool can_serve(const struct s3_run *run, const struct workload *workload)
{
    return (workload->s3_needs & ~run->features) == 0;
}

static void run_load(struct s3_run *run)
{
    uint64_t until_us = clock_monotonic_us() + run->options->duration_us;
    for (size_t i = 0; i < workloads_count; i++) {
        if (workloads[i]->is_portable && can_serve(run, workloads[i]))
            load_start(&run->load, workloads[i], workloads[i]->workers);
    }
    if (run->options->hook[0] != '\0' && wait_for(run, WARM_UP_US))
        strike_all(run, until_us);
    else if (clock_monotonic_us() < until_us)
        (void)wait_for(run, until_us - clock_monotonic_us());
    load_stop(&run->load);
    atomic_store(&run->load.crew.is_stopping, false);
}

/* Every key once more, and all in one list. Who does not answer is asked again for a while. */
static void read_again(struct s3_run *run, const struct book *book)
{
    uint64_t until_us = clock_monotonic_us() + run->options->recovery_us;
    bool is_read = true;
    for (uint32_t i = 0; i < book->count && is_read; i++) {
        while (!(is_read = s3_worker_get(&run->reader, book->pages[i]->name)) &&
               clock_monotonic_us() < until_us && !atomic_load(&run->is_interrupted))
            crew_rest(&run->load.crew, TRY_AGAIN_US);
        if (!is_read)
            text_append(&run->trouble, "%s%s could not be read at the end",
                        run->trouble.length > 0 ? "\n" : "", book->pages[i]->name);
    }
    bool is_listed = (run->features & S3_LIST) == 0 || !is_read;
    while (!is_listed && !(is_listed = s3_worker_list(&run->reader, "", READ_PAGE)) &&
           clock_monotonic_us() < until_us && !atomic_load(&run->is_interrupted))
        crew_rest(&run->load.crew, TRY_AGAIN_US);
    if (!is_listed)
        text_append(&run->trouble, "%sthe keys could not be listed at the end",
                    run->trouble.length > 0 ? "\n" : "");
}

static int load_and_judge(struct s3_run *run, const char *history)
{
    struct book book;
    struct faults faults = {0};
    struct text left;
    int status = RUN_IMPOSSIBLE;
    text_init(&left);
    book_init(&book);
    run_load(run);
    bool is_written = history_writer_close(&run->load.crew.history);
    if (is_written && chaos_read_history(history, &book, &faults) &&
        history_writer_open(&run->load.crew.history, history)) {
        read_again(run, &book);
        is_written = history_writer_close(&run->load.crew.history);
    }
    if (!s3_bucket_clean(&run->reader.s3, &book, run->has_bucket, &left))
        chaos_say("catena-chaos: not everything was removed from the bucket %s: %s",
                  run->load.gateway.bucket, text_cstr(&left));
    run->has_bucket = false;
    if (atomic_load(&run->is_interrupted))
        status = RUN_ENDED;
    else if (!is_written)
        chaos_say("catena-chaos: %s was not written to its end", history);
    else if (run->options->hook[0] != '\0' && run->done == 0)
        chaos_say("catena-chaos: no fault was made to its end: there is no verdict");
    else if (!run->is_hook_broken && chaos_read_history(history, &book, &faults))
        status = chaos_conclude(&run->place, &book, &faults, text_cstr(&run->trouble), 0);
    faults_release(&faults);
    book_release(&book);
    text_release(&left);
    return status;
}

static void tell_skipped(struct s3_run *run)
{
    for (size_t i = 0; i < workloads_count; i++) {
        struct omission omission = {.why = "the server lacks a feature that it needs",
                                    .is_workload = true,
                                    .is_skipped = true};
        (void)text_format(omission.name, sizeof omission.name, "%s",
                          s3_workload_name(&run->load, workloads[i]));
        if (!can_serve(run, workloads[i]))
            history_write_omission(&run->load.crew.history, &omission);
    }
}

static void tell_repeat(struct s3_run *run)
{
    const struct s3_options *options = run->options;
    struct text command;
    text_init(&command);
    text_append(&command, "catena-chaos s3 --endpoint %s --seed %llu --seconds %llu",
                options->endpoint, (unsigned long long)options->seed,
                (unsigned long long)options->duration_us / 1000000);
    if (options->requests_max != S3_REQUESTS_USUAL)
        text_append(&command, " --requests %llu", (unsigned long long)options->requests_max);
    if (options->hook[0] != '\0')
        text_append(&command, " --hook %s --faults %s --fault-time %llums", options->hook,
                    options->faults, (unsigned long long)options->fault_us / 1000);
    history_write_repeat(&run->load.crew.history, text_cstr(&command));
    text_release(&command);
}

static int run_prepared(struct s3_run *run)
{
    char history[HOST_PATH_BYTES + 32];
    struct text why;
    struct text notes;
    int status = RUN_IMPOSSIBLE;
    bool is_ours = run->options->bucket[0] == '\0';
    text_init(&why);
    text_init(&notes);
    place_path(&run->place, "history.jsonl", history, sizeof history);
    run->reader = (struct worker){.load = &run->load, .number = READER};
    s3_worker_init(&run->reader);
    struct s3 *s3 = &run->reader.s3;
    run->has_bucket = is_ours && s3_bucket_make(s3, &why);
    bool is_ready = run->has_bucket || (!is_ours && s3_bucket_check(s3, &why));
    is_ready = is_ready && s3_bucket_probe(s3, &run->features, &notes, &why);
    if (!is_ready) {
        chaos_say("catena-chaos: %s: %s", run->options->endpoint, text_cstr(&why));
    } else if (!history_writer_open(&run->load.crew.history, history)) {
        chaos_say("catena-chaos: %s cannot be written: %s", history, strerror(errno));
    } else {
        chaos_say("seed %llu, bucket %s, keys below %s", (unsigned long long)run->options->seed,
                  run->load.gateway.bucket, run->load.gateway.prefix);
        if (notes.length > 0)
            history_write_notes(&run->load.crew.history, text_cstr(&notes));
        tell_skipped(run);
        tell_repeat(run);
        status = load_and_judge(run, history);
    }
    if (run->has_bucket) { /* nothing but the probe was in it */
        struct book none = {0};
        text_clear(&why);
        if (!s3_bucket_clean(s3, &none, true, &why))
            chaos_say("catena-chaos: the bucket %s stays: %s", run->load.gateway.bucket,
                      text_cstr(&why));
    }
    s3_worker_release(&run->reader);
    text_release(&notes);
    text_release(&why);
    return status;
}

int s3_run(const struct s3_options *options)
{
    static struct s3_run run;
    static struct daemon_stop stop;
    struct text why;
    char name[40];
    int status = RUN_IMPOSSIBLE;
    struct sigaction ignore = {.sa_handler = SIG_IGN}; /* OpenSSL writes without MSG_NOSIGNAL */
    (void)sigaction(SIGPIPE, &ignore, NULL);
    text_init(&why);
    text_init(&run.trouble);
    run.options = options;
    run.load.crew.progress = &run.progress;
    run.load.crew.pace = 100;
    run.load.crew.seed = options->seed;
    run.load.gateway.region = options->region;
    run.load.gateway.credentials = options->credentials;
    run.load.gateway.server.timeout_ms = options->timeout_ms;
    daemon_stop_start(&stop, &run.is_interrupted);
    /* Not of the seed: nobody else has this name. */
    (void)text_format(name, sizeof name, "catena-chaos-%016llx", (unsigned long long)random_seed());
    (void)text_format(run.load.gateway.prefix, sizeof run.load.gateway.prefix, "%s/", name);
    bool is_good = s3_target_init(&run.load.gateway, options->endpoint,
                                  options->bucket[0] == '\0' ? name : options->bucket,
                                  options->is_virtual_host, options->ca, &why) &&
                   place_open(&run.place, options->dir, &why);
    if (is_good) {
        status = run_prepared(&run);
        place_close(&run.place, true);
    } else {
        chaos_say("catena-chaos: %s", text_cstr(&why));
    }
    s3_target_release(&run.load.gateway);
    daemon_stop_end(&stop);
    text_release(&run.trouble);
    text_release(&why);
    return status;
}
