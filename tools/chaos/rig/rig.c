#include "tools/chaos/rig/rig.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/host/disk.h"
#include "tools/chaos/workload/load.h"

enum { TICK_US = 20000, STOP_LIMIT_US = 60000000, DYING_LIMIT_US = 3000000 };
enum { SLOWEST_US = 60000, SLOW_FOR_US = 700000 };

void rig_give_up(struct rig *rig, const char *text)
{
    if (!rig->is_broken)
        text_append(&rig->trouble, "%s", text);
    rig->is_broken = true;
}

void rig_require(struct rig *rig, bool is_done)
{
    if (!is_done)
        rig_give_up(rig, text_cstr(&rig->why));
    text_clear(&rig->why);
}

void rig_run(struct rig *rig, const char *const *arguments)
{
    rig_require(rig, rig->is_broken || command_run(arguments, NULL, &rig->why));
}

__attribute__((format(printf, 2, 0))) static void say(struct rig *rig, const char *format,
                                                      va_list arguments)
{
    (void)vsnprintf(rig->is_beside ? rig->beside_detail : rig->detail, sizeof rig->detail, format,
                    arguments);
}

void rig_say(struct rig *rig, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(rig, format, arguments);
    va_end(arguments);
}

void rig_decline(struct rig *rig, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(rig, format, arguments);
    va_end(arguments);
    rig->has_declined[rig->is_beside] = true;
}

bool rig_expect(struct rig *rig, enum promise promise, bool holds, const char *format, ...)
{
    history_write_judged(&rig->history, promise);
    if (holds)
        return true;
    struct finding finding = {.promise = promise, .at_us = clock_monotonic_us()};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(finding.why, sizeof finding.why, format, arguments);
    va_end(arguments);
    history_write_finding(&rig->history, &finding);
    if (promise != PROMISE_ALIVE && promise != PROMISE_LOGS && promise != PROMISE_REPLICAS)
        rig_keep_status(rig, finding.why);
    return false;
}

static void note_surprise(struct rig *rig, const struct host *host)
{
    bool is_signal = WIFSIGNALED(host->status);
    (void)rig_expect(rig, PROMISE_ALIVE, false, "%s ended by itself (%s %d), see %s.log",
                     host->name, is_signal ? "signal" : "status",
                     is_signal ? WTERMSIG(host->status) : WEXITSTATUS(host->status), host->dir);
    if (rig->is_under_way)
        return;
    /* Who cannot even begin would end again and again. */
    char text[HOST_PATH_BYTES + 64];
    rig_give_up(rig, text_format(text, sizeof text, "%s ended before any fault, see %s.log",
                                 host->name, host->dir));
}

static void bury(struct rig *rig)
{
    int status = 0;
    pid_t dead;
    while ((dead = waitpid(-1, &status, WNOHANG)) > 0) {
        for (uint32_t i = 0; i <= rig->host_count; i++) {
            if (rig->hosts[i].pid == dead && host_note_end(&rig->hosts[i], status))
                note_surprise(rig, &rig->hosts[i]);
        }
    }
}

void rig_strike_beside(struct rig *rig)
{
    const struct nemesis *beside = rig->beside;
    enum link_state links[HOSTS_MAX][HOSTS_MAX];
    bool may_end[RIG_HOSTS_MAX];
    if (beside == NULL || rig->is_beside_deferred)
        return;
    rig->beside = NULL;
    memcpy(links, rig->network.links, sizeof links);
    for (uint32_t i = 0; i < rig->host_count; i++)
        may_end[i] = rig->hosts[i].is_expected_to_end;
    rig->is_beside = true;
    uint64_t begin_us = clock_monotonic_us();
    rig->harm(rig, beside);
    rig->beside_lasted_us = clock_monotonic_us() - begin_us;
    rig->is_beside = false;
    /* What the first one has cut stays so until it says otherwise, and who it may kill may die. */
    memcpy(rig->network.links, links, sizeof links);
    rig_apply_links(rig);
    for (uint32_t i = 0; i < rig->host_count; i++)
        rig->hosts[i].is_expected_to_end = rig->hosts[i].is_expected_to_end || may_end[i];
}

void rig_defer_beside(struct rig *rig, bool is_deferred)
{
    rig->is_beside_deferred = is_deferred && rig->is_pair_of_events;
}

bool rig_wait(struct rig *rig, uint64_t us)
{
    rig_strike_beside(rig);
    uint64_t until_us = clock_monotonic_us() + us;
    do {
        struct timespec tick = {.tv_nsec = TICK_US * 1000};
        bury(rig);
        (void)nanosleep(&tick, NULL);
    } while (clock_monotonic_us() < until_us && !atomic_load(&rig->is_stopping) && !rig->is_broken);
    return !atomic_load(&rig->is_stopping) && !rig->is_broken;
}

/* Also when the run is to end: nothing is left behind. */
static void wait_for_end(struct rig *rig, struct host *host)
{
    uint64_t until_us = clock_monotonic_us() + STOP_LIMIT_US;
    while (host->pid > 0) {
        struct timespec tick = {.tv_nsec = TICK_US * 1000 / 4};
        if (clock_monotonic_us() > until_us)
            host_signal(host, SIGKILL);
        bury(rig);
        (void)nanosleep(&tick, NULL);
    }
}

struct host *rig_master(struct rig *rig, uint32_t id)
{
    return &rig->hosts[id - 1];
}

struct host *rig_node(struct rig *rig, uint32_t id)
{
    return &rig->hosts[RIG_MASTERS + id - 1];
}

struct host *rig_host_of_node(struct rig *rig, uint32_t node_id)
{
    for (uint32_t i = 0; i < rig->servers; i++)
        if (rig->hosts[i].node_id == node_id)
            return &rig->hosts[i];
    return rig_node(rig, 1);
}

struct host *rig_gateway(struct rig *rig, uint32_t id)
{
    return &rig->hosts[rig->servers + id - 1];
}

struct host *rig_client(struct rig *rig, uint32_t id)
{
    return &rig->hosts[rig->servers + RIG_GATEWAYS + id - 1];
}

void rig_shuffle_servers(struct rig *rig, uint32_t order[RIG_SERVERS_MAX])
{
    for (uint32_t i = 0; i < rig->servers; i++) {
        uint32_t other = (uint32_t)prng_below(&rig->prng, i + 1);
        order[i] = other == i ? i : order[other];
        order[other] = i;
    }
}

void rig_kill(struct rig *rig, struct host *host)
{
    host->is_expected_to_end = true;
    host_signal(host, SIGKILL);
    wait_for_end(rig, host);
}

void rig_kill_servers(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->servers; i++) {
        rig->hosts[i].is_expected_to_end = true;
        host_signal(&rig->hosts[i], SIGKILL);
    }
    for (uint32_t i = 0; i < rig->servers; i++)
        wait_for_end(rig, &rig->hosts[i]);
}

void rig_kill_worker(struct rig *rig, struct host *host)
{
    pid_t worker = host_worker(host);
    host->is_expected_to_end = true;
    if (worker > 0)
        (void)kill(worker, SIGKILL);
    (void)rig;
}

void rig_crash(struct rig *rig, struct host *host)
{
    rig_isolate(rig, host);
    rig_apply_links(rig);
    rig_kill(rig, host);
}

static void forget(struct rig *rig, const struct host *host, bool tears)
{
    rig_require(rig, disk_forget(host, host->disk, tears ? &rig->prng : NULL, &rig->why));
}

void rig_cut_power(struct rig *rig, struct host *host)
{
    rig_crash(rig, host);
    forget(rig, host, false);
}

void rig_cut_power_everywhere(struct rig *rig)
{
    rig_kill_servers(rig);
    for (uint32_t i = 0; i < rig->servers; i++)
        forget(rig, &rig->hosts[i], false);
}

void rig_slow_disks(struct rig *rig, uint64_t slowest_us)
{
    for (uint32_t id = 1; id <= rig->nodes; id++)
        atomic_store(&rig_node(rig, id)->disk->slow_us,
                     slowest_us == 0 ? 0u : (unsigned)prng_below(&rig->prng, slowest_us));
}

/* Disks of different pace have synced different parts of the same updates. */
void rig_black_out(struct rig *rig, bool tears)
{
    rig_say(rig, "all servers");
    rig_slow_disks(rig, SLOWEST_US);
    rig_defer_beside(rig, true);
    (void)rig_wait(rig, SLOW_FOR_US);
    rig_defer_beside(rig, false);
    rig_cycle_power(rig, tears);
}

void rig_cycle_power(struct rig *rig, bool tears)
{
    rig_kill_servers(rig);
    for (uint32_t i = 0; i < rig->servers; i++)
        forget(rig, &rig->hosts[i], tears);
    rig_slow_disks(rig, 0);
    (void)rig_wait(rig, 500000);
    for (uint32_t i = 0; i < rig->servers; i++)
        rig_start(rig, &rig->hosts[i]);
}

void rig_stop(struct rig *rig, struct host *host)
{
    host->is_expected_to_end = true;
    if (host->pid > 0)
        (void)kill(host->pid, SIGTERM);
    wait_for_end(rig, host);
}

/* What was killed may not have been buried yet. False: it runs, somebody else has started it. */
static bool is_off(struct rig *rig, const struct host *host)
{
    uint64_t until_us = clock_monotonic_us() + (host->is_expected_to_end ? DYING_LIMIT_US : 0);
    bury(rig);
    while (host->pid > 0 && clock_monotonic_us() < until_us) {
        struct timespec tick = {.tv_nsec = TICK_US * 1000 / 4};
        (void)nanosleep(&tick, NULL);
        bury(rig);
    }
    return host->pid == 0;
}

static void link_with_all(struct rig *rig, const struct host *host, enum link_state state)
{
    for (uint32_t i = 0; i < rig->host_count; i++) {
        rig_link(rig, host, &rig->hosts[i], state);
        rig_link(rig, &rig->hosts[i], host, state);
    }
}

void rig_start(struct rig *rig, struct host *host)
{
    const char *layer = rig->layer[0] == '\0' ? NULL : rig->layer;
    link_with_all(rig, host, LINK_OPEN);
    rig_apply_links(rig);
    if (!host->is_taken_away && is_off(rig, host))
        rig_require(rig, host_start(host, &rig->network, layer, &rig->why));
}

void rig_start_missing(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->host_count && !rig->is_broken; i++) {
        if (rig->hosts[i].pid == 0 && rig->hosts[i].argv != NULL && !rig->hosts[i].is_taken_away)
            rig_start(rig, &rig->hosts[i]);
    }
}

void rig_link(struct rig *rig, const struct host *from, const struct host *to,
              enum link_state state)
{
    rig->network.links[from->index][to->index] = from == to ? LINK_OPEN : state;
}

void rig_link_all(struct rig *rig, uint32_t count, enum link_state state)
{
    for (uint32_t from = 0; from < count; from++) {
        for (uint32_t to = 0; to < count; to++)
            rig_link(rig, &rig->hosts[from], &rig->hosts[to], state);
    }
}

void rig_hold_links(struct rig *rig, uint64_t us)
{
    rig_apply_links(rig);
    (void)rig_wait(rig, us);
    rig_reconnect(rig);
}

void rig_isolate(struct rig *rig, const struct host *host)
{
    link_with_all(rig, host, LINK_CUT);
}

void rig_leave_alone(struct rig *rig, const struct host *one, const struct host *other)
{
    rig_isolate(rig, one);
    rig_isolate(rig, other);
    rig_link(rig, one, other, LINK_OPEN);
    rig_link(rig, other, one, LINK_OPEN);
    rig_apply_links(rig);
}

void rig_reconnect(struct rig *rig)
{
    memset(rig->network.links, 0, sizeof rig->network.links);
    rig_apply_links(rig);
}

void rig_apply_links(struct rig *rig)
{
    rig_require(rig, network_apply(&rig->network, &rig->why));
}

void rig_stop_servers(struct rig *rig)
{
    for (uint32_t i = rig->servers; i-- > 0;) {
        struct host *host = &rig->hosts[i];
        host->is_expected_to_end = true;
        if (host->pid > 0)
            (void)kill(host->pid, SIGTERM);
    }
    for (uint32_t i = 0; i < rig->servers; i++)
        wait_for_end(rig, &rig->hosts[i]);
}

/* Workers whose supervisors were killed come to us (rig_open); they hold their directories until
 * they have ended. */
static void wait_for_orphans(void)
{
    uint64_t until_us = clock_monotonic_us() + STOP_LIMIT_US;
    while (waitpid(-1, NULL, WNOHANG) >= 0 && clock_monotonic_us() < until_us) {
        struct timespec tick = {.tv_nsec = TICK_US * 1000 / 4};
        (void)nanosleep(&tick, NULL);
    }
}

void rig_close(struct rig *rig)
{
    catena_cluster_free(rig->answer);
    catena_close(rig->client);
    for (uint32_t i = 0; i <= rig->host_count; i++) {
        if (rig->hosts[i].pid > 0)
            rig_kill(rig, &rig->hosts[i]);
        host_release(&rig->hosts[i]);
    }
    wait_for_orphans();
    for (uint32_t i = 0; i < RIG_CLIENTS; i++)
        progress_close(rig->progress[i]);
    network_close(&rig->network);
    text_release(&rig->trouble);
    text_release(&rig->why);
}
