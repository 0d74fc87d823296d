#include "tools/catena/server/control.h"

#include <poll.h>
#include <stdlib.h>

#include "base/daemon/args.h"
#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/generic/u64.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tools/catena/admin/stop.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/peers/host_files.h"
#include "tools/catena/server/backups.h"
#include "tools/catena/server/departure.h"
#include "tools/catena/server/disk_watch.h"
#include "tools/catena/server/first_start.h"
#include "tools/catena/server/gateway_probe.h"
#include "tools/catena/server/home.h"
#include "tools/catena/server/launch.h"
#include "tools/catena/server/report.h"
#include "tools/shared/cluster_view.h"

enum {
    CALL_MS = 3000,
    POLL_MIN_MS = 20, /* right after a process has started or ended */
    POLL_MAX_MS = 1000,
    CHAINS_PER_POLL_MS = 8,   /* each poll costs the leader a pass over all chains */
    QUIET_WAIT_MS = 2000,     /* a shorter wait is not logged */
    STRAGGLERS_MS = 15000,    /* how long a restart waits for the last nodes */
    LAST_CHAINS_MS = 5000,    /* and, once a chain serves, for the others */
    UNREADY_ALARM_MS = 20000, /* longer than a restart of the gateway */
    DRAIN_POLL_US = 500000,
    LEADERLESS_MS = 2500, /* longer than an election */
    DEPARTURE_MS = 5000,
    NODES_LINGER_MS = 2500, /* an election, and the wait of a new leader for old leases (R31) */
    NODES_STOP_MS = 4000,   /* a node tries for 3 s to send its death notice */
    START_ATTEMPTS = 3,
    BACKUP_EVERY_MS = 60000,
    BACKUP_WITHOUT_MASTER_MS = 3600000, /* so that a large cluster does not load its leader */
    BACKUP_RETRY_MS = 5000,
    VERIFY_FILES_EVERY_MS = 600000,
};

struct control {
    struct server *server;
    struct peers_options options;
    struct peers *peers;
    struct peers_plan plan;
    uint32_t reloads_done;
    struct disk_watch disks;
    struct catena_client *client;
    struct catena_cluster *view; /* NULL: no master has answered in this round */

    /* The children at the start of this round, before the view was fetched. */
    uint64_t changes;
    bool is_master_down;
    bool are_nodes_starting;
    bool is_node_absent; /* it is starting, or keeps failing */
    char gateway_waits_for[HEALTH_TEXT_SIZE];

    /* Steps of the start, in their order. None is undone. */
    bool has_plan;
    uint64_t leader_seen_ms;
    uint64_t serving_seen_ms;
    bool is_declared;
    bool is_admin_granted;
    bool wants_gateway;
    bool was_ready;
    bool has_caught_up;

    uint64_t resume_due_ms;
    uint64_t changed_ms;
    uint64_t waiting_since_ms;
    uint64_t excused_ms; /* when the host was last ready, or the cluster did not serve */
    struct text logged_wait;
    uint64_t backup_due_ms;
    uint64_t files_verified_ms;
};

static void set_text(struct text *text, const char *value)
{
    text_clear(text);
    text_append(text, "%s", value == NULL ? "" : value);
}

/* Stops the server, and returns false. */
static bool fail(struct control *control, const struct text *why)
{
    server_lock(control->server);
    server_stop(control->server, CLI_FAILED, text_cstr(why));
    server_unlock(control->server);
    return false;
}

/* ---- the children ---- */

/* A process that has never come up ends the server, unless the cluster can serve without it. */
static bool is_hopeless(const struct control *control, const struct child *child)
{
    const struct volumes *volumes = &control->server->volumes;
    /* --restore takes effect only if no other host runs a master. */
    bool is_restoring = child->role == LOCAL_MASTER && control->plan.is_restoring &&
                        control->options.restore != NULL;
    bool has_substitute = (control->options.peers != NULL && !is_restoring) ||
                          (child->role == LOCAL_NODE && volumes->listed > 1);
    if (child->was_ready || child->process.pid != 0 || child->exit_status <= 0)
        return false;
    return child->exit_status == ARGS_EXIT_USAGE ||
           (child->failures >= START_ATTEMPTS &&
            (child->role == LOCAL_GATEWAY || !volumes->has_served || !has_substitute));
}

/* False: the server is shutting down. */
static bool observe_children(struct control *control)
{
    struct server *server = control->server;
    bool is_master_corrupt = host_master_is_corrupt(control->options.home);
    host_restore_offer(&control->options, is_master_corrupt);
    server_lock(server);
    if (control->changes != server->changes)
        control->changed_ms = clock_ms();
    control->changes = server->changes;
    control->is_master_down = !server->children[SERVER_MASTER].is_ready;
    memcpy(control->gateway_waits_for, server->gateway_waits_for, HEALTH_TEXT_SIZE);
    control->is_node_absent = server_absent_node(server) != NULL;
    control->are_nodes_starting = false;
    for (size_t i = 0; i < server->child_count; i++) {
        const struct child *child = &server->children[i];
        if (child->role == LOCAL_NODE && child->is_wanted && !child->is_ready &&
            child->failures < START_ATTEMPTS)
            control->are_nodes_starting = true;
        if (!is_hopeless(control, child))
            continue;
        struct text why;
        text_init(&why);
        text_append(&why, "%s cannot start (exit status %d): ", child->name, child->exit_status);
        if (child->role == LOCAL_MASTER && is_master_corrupt)
            host_master_advise(&control->options, &why);
        else
            text_append(&why, "%s", text_cstr(&child->error));
        server_stop(server, child->exit_status == ARGS_EXIT_USAGE ? CLI_USAGE : CLI_FAILED,
                    text_cstr(&why));
        text_release(&why);
    }
    bool is_running = server->stop_deadline_ms == 0;
    server_unlock(server);
    return is_running;
}

static bool apply_plan(struct control *control)
{
    struct server *server = control->server;
    struct text error;
    text_init(&error);
    bool is_stored =
        volumes_store(&server->volumes, &control->plan, &error) || fail(control, &error);
    text_release(&error);
    if (!is_stored)
        return false;
    server_lock(server);
    launch_plan(server, &control->plan, control->wants_gateway);
    server->wants_reload = server->wants_reload || control->reloads_done != control->plan.reloads;
    control->reloads_done = control->plan.reloads;
    set_text(&server->warning, control->plan.warning);
    set_text(&server->masters, control->plan.masters);
    set_text(&server->certificate, control->plan.operator_certificate);
    server_unlock(server);
    server_wake_supervisor(server);
    return true;
}

/* ---- the cluster ---- */

static void fetch_view(struct control *control)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.masters = control->plan.masters;
    options.certificate = control->plan.operator_certificate;
    options.timeout_ms = CALL_MS;
    catena_cluster_free(control->view);
    control->view = NULL;
    if (control->is_master_down && control->plan.master.id != 0 &&
        strchr(options.masters, ',') == NULL)
        return; /* the call could only time out */
    if (control->client == NULL && catena_open(&options, &control->client) != CATENA_OK)
        return;
    if (catena_cluster_get(control->client, &control->view) == CATENA_OK)
        return;
    catena_close(control->client); /* the plan may know newer addresses */
    control->client = NULL;
}

static bool is_alone(const struct control *control)
{
    return control->view != NULL && health_is_alone(control->view, &control->plan);
}

static void back_up_master(struct control *control)
{
    struct server *server = control->server;
    bool is_stored = false;
    if (!backups_take(control->client, &server->volumes, &is_stored)) {
        control->backup_due_ms = clock_ms() + BACKUP_RETRY_MS;
        return;
    }
    bool can_wait = is_stored && control->plan.master.id == 0 && control->view->master_count > 1;
    control->backup_due_ms = clock_ms() + (can_wait ? BACKUP_WITHOUT_MASTER_MS : BACKUP_EVERY_MS);
    server_lock(server);
    if (is_stored)
        server->backup_ms = clock_wall_ms();
    server_unlock(server);
}

static void verify_files(struct control *control)
{
    if (clock_ms() < control->files_verified_ms + VERIFY_FILES_EVERY_MS)
        return;
    (void)small_files_verify();
    control->files_verified_ms = clock_ms();
}

/* Ends waits of the masters that only an operator could end otherwise. */
static void resume_cluster(struct control *control)
{
    /* Our own planned stop waits for nodes whose directories are gone. */
    if (control->view->stop == CATENA_STOP_DONE && is_alone(control) &&
        view_health(control->view).nodes_not_alive > 0)
        (void)catena_admin_start(control->client);
    if (!control->server->volumes.has_served)
        first_start_resume(control->client, control->view, &control->resume_due_ms);
}

static bool wait_for(struct text *why, const char *what)
{
    return what == NULL || fail_because(why, "%s", what);
}

/* The gateway starts last, so that an open S3 port means a complete cluster. But a cluster with
 * data must not withhold all of it because one part is missing. */
static bool enter_service(struct control *control, struct text *why)
{
    struct server *server = control->server;
    struct view_health health = view_health(control->view);
    bool is_first = !server->volumes.has_served;
    if (!health.has_leader || control->leader_seen_ms == 0)
        control->leader_seen_ms = clock_ms();
    bool is_patient = clock_ms() < control->leader_seen_ms + STRAGGLERS_MS;
    if (is_patient && health.has_leader && control->are_nodes_starting)
        return wait_for(why, "the nodes to register");
    if (health.has_leader)
        resume_cluster(control);
    if (!wait_for(why, health_serving(control->view)))
        return false;
    if (control->serving_seen_ms == 0)
        control->serving_seen_ms = clock_ms();
    if (is_patient && clock_ms() < control->serving_seen_ms + LAST_CHAINS_MS &&
        health.chains_down + health.chains_frozen > 0)
        return wait_for(why, "every chain to serve");
    control->is_declared = declared_apply(&server->settings.declared, control->client,
                                          control->view->features, is_first, why);
    if (!control->is_declared && (is_first || is_patient))
        return false;
    server->volumes.has_served = true;
    control->wants_gateway = true;
    return apply_plan(control) && control->is_declared;
}

/* False: the host cannot go on in this round, and `why` says so. */
static bool follow_disks(struct control *control, struct text *why)
{
    struct server *server = control->server;
    enum volumes_change change =
        disk_watch_check(&control->disks, server, control->peers, &control->options, why);
    if (change == VOLUMES_FAILED) {
        control->was_ready = false; /* so the shutdown writes no backup to a bare mount point */
        return fail(control, why);
    }
    if (change == VOLUMES_CHANGED && control->has_plan) {
        catena_close(control->client); /* its certificate may have been on that disk */
        control->client = NULL;
        catena_cluster_free(control->view);
        control->view = NULL;
        control->has_plan = peers_plan(control->peers, &control->plan, why) == PEERS_OK;
        text_clear(why);
    }
    if (!uuid_is_zero(&control->plan.cluster) || !peers_has_one_master(control->peers) ||
        !home_is_in_doubt(&server->volumes))
        return true;
    return fail_because(why,
                        "a second disk, because the only master may have moved to one (%s). If the "
                        "other disks are lost, start without them",
                        text_cstr(&server->volumes.items[server->volumes.count].problem));
}

/* D254: what the host has long waited for, although every chain serves; or NULL. */
static const char *own_trouble(struct control *control)
{
    if (control->logged_wait.length == 0 || control->view == NULL ||
        health_serving(control->view) != NULL || view_health(control->view).chains_down > 0)
        control->excused_ms = clock_ms();
    return clock_ms() < control->excused_ms + UNREADY_ALARM_MS ? NULL
                                                               : text_cstr(&control->logged_wait);
}

/* One round. False: the host is not ready, and `why` says what it waits for. */
static bool advance(struct control *control, struct text *why)
{
    enum peers_outcome outcome = PEERS_OK;
    if (!follow_disks(control, why))
        return false;
    if (control->has_plan) {
        fetch_view(control);
        outcome = peers_step(control->peers, control->view == NULL ? NULL : control->client,
                             control->view, &control->plan, why);
    } else {
        outcome = peers_plan(control->peers, &control->plan, why);
        control->has_plan = outcome == PEERS_OK;
    }
    if (outcome == PEERS_FAILED)
        return fail(control, why);
    if (outcome == PEERS_SUSPENDED)
        control->wants_gateway = false;
    if (!control->has_plan || !apply_plan(control))
        return false;
    const char *trouble = own_trouble(control);
    if (control->view != NULL) {
        disk_watch_invite(&control->disks, control->server, control->peers, control->view);
        disk_watch_report(&control->disks, control->server, control->peers, control->plan.host,
                          trouble, control->client, control->view);
    }
    if (outcome != PEERS_OK)
        return false;
    text_clear(why);
    if (control->view == NULL)
        return wait_for(why, "a master to answer");
    if (!control->is_declared && !enter_service(control, why))
        return false;
    if (!control->is_admin_granted && view_health(control->view).has_leader)
        control->is_admin_granted = declared_grant_admin(&control->server->settings.declared,
                                                         control->client, control->view->features);
    if (clock_ms() >= control->backup_due_ms && view_health(control->view).has_leader)
        back_up_master(control);
    if (!wait_for(why, health_serving(control->view)))
        return false;
    return control->server->settings.values[SERVER_S3_LISTEN] == NULL ||
           control->gateway_waits_for[0] == '\0' || wait_for(why, control->gateway_waits_for);
}

/* ---- health ---- */

/* Whatever else a host waits for follows from a lockout, or from rolled-back masters. */
static const char *root_cause(const struct control *control, const struct text *why)
{
    bool is_cut_off =
        control->has_plan && (control->view == NULL || !view_is_from_leader(control->view));
    const char *lockout = is_cut_off ? peers_lockout(control->peers) : NULL;
    if (lockout != NULL)
        return lockout;
    if (control->view != NULL && view_is_rolled_back(control->view))
        return health_serving(control->view);
    return why->length > 0 ? text_cstr(why) : "the cluster";
}

static void publish_waiting(struct control *control, const char *what)
{
    char quoted[1024];
    server_lock(control->server);
    set_text(&control->server->waits_for[HEALTH_READY], what);
    server_unlock(control->server);
    if (control->waiting_since_ms == 0)
        control->waiting_since_ms = clock_ms();
    if (clock_ms() < control->waiting_since_ms + QUIET_WAIT_MS ||
        strcmp(what, text_cstr(&control->logged_wait)) == 0)
        return;
    set_text(&control->logged_wait, what);
    report_to_systemd(text_format(quoted, sizeof quoted, "STATUS=waiting for %.*s",
                                  (int)strcspn(what, "\n"), what));
    log_warning("server_waiting", "for=%s", log_quote(slice_of_text(what), quoted, sizeof quoted));
}

static void publish_ready(struct control *control)
{
    struct server *server = control->server;
    const char *s3 = server->settings.values[SERVER_S3_LISTEN];
    const char *absent = control->is_node_absent ? "the nodes to register" : NULL;
    const char *behind = NULL;
    char text[HEALTH_TEXT_SIZE];
    bool lacks_disks = control->options.lacks_disks;
    if (!control->has_caught_up)
        behind =
            absent != NULL ? absent : health_started(control->view, &control->plan, lacks_disks);
    if (lacks_disks)
        absent = health_lacking_disk;
    bool is_news = !control->was_ready || control->logged_wait.length > 0;
    control->has_caught_up = behind == NULL;
    server_lock(server);
    set_text(&server->waits_for[HEALTH_READY], NULL);
    set_text(&server->waits_for[HEALTH_STARTED], behind);
    set_text(&server->waits_for[HEALTH_REPLICATED],
             absent != NULL ? absent : health_replicated(control->view, text));
    if (is_news)
        log_info("server_ready", "s3=%s cluster=%s", s3 == NULL ? "off" : s3,
                 control->view->cluster);
    server_unlock(server);
    if (is_news)
        report_to_systemd("READY=1\nSTATUS=ready");
    control->was_ready = true;
    control->waiting_since_ms = 0;
    text_clear(&control->logged_wait);
}

/* ---- shutdown ---- */

/* False: one of them still runs after that time. */
static bool stop_role_within(struct server *server, enum local_role role, uint64_t timeout_us)
{
    uint64_t deadline_us = clock_deadline_us(timeout_us);
    bool is_in_time = true;
    server_lock(server);
    for (size_t i = 0; i < server->child_count; i++)
        if (server->children[i].role == role)
            server->children[i].is_wanted = false;
    server_wake_supervisor(server);
    for (size_t i = 0; i < server->child_count; i++)
        while (is_in_time && server->children[i].role == role &&
               server->children[i].process.pid != 0)
            is_in_time = condition_wait_until(&server->changed, &server->mutex, deadline_us);
    server_unlock(server);
    return is_in_time;
}

static void stop_role(struct server *server, enum local_role role)
{
    (void)stop_role_within(server, role, UINT64_MAX);
}

/* Without a leader, as on the last host of a cluster to stop, requests can only time out. */
static void stop_gateway(struct control *control)
{
    struct server *server = control->server;
    uint64_t leader_seen_ms = clock_ms();
    while (!stop_role_within(server, LOCAL_GATEWAY, DRAIN_POLL_US)) {
        fetch_view(control);
        if (control->view != NULL && view_health(control->view).has_leader)
            leader_seen_ms = clock_ms();
        if (clock_ms() < leader_seen_ms + LEADERLESS_MS)
            continue;
        server_lock(server);
        child_hurry(&server->children[SERVER_GATEWAY], clock_ms());
        server_unlock(server);
    }
}

/* R49: all replicas end equal, so that any of them can start its chain again. */
static bool quiesce(struct control *control)
{
    struct cli cli = {.client = control->client};
    struct stop_end end;
    bool is_done =
        stop_cluster(&cli, control->server->settings.stop_timeout_ms / 4, &end) == STOP_DONE;
    free(end.why);
    return is_done;
}

/* How much of `wanted_ms` the shutdown can spare, if no master hears the nodes stop. */
static uint32_t spare_ms(struct server *server, uint32_t wanted_ms)
{
    uint64_t needed_until_ms = clock_ms() + NODES_STOP_MS;
    server_lock(server);
    uint64_t deadline_ms = server->stop_deadline_ms;
    server_unlock(server);
    return (uint32_t)u64_min(u64_excess(deadline_ms, needed_until_ms), wanted_ms);
}

/* R166. The master goes before the nodes, so it never votes for their removal: of two hosts that
 * stop at the same moment, at most one leaves the chains. The nodes linger, so that hosts without a
 * master do not leave them either, and so that a new leader is ready for the failover. */
static void leave_cluster(struct control *control)
{
    struct server *server = control->server;
    uint32_t limit_ms = spare_ms(server, DEPARTURE_MS);
    if (limit_ms == 0)
        return;
    enum departure departure =
        control->view == NULL ? DEPARTURE_QUORUM_ENDS : departure_prepare(&control->plan, limit_ms);
    if (departure == DEPARTURE_NO_QUORUM)
        return;
    stop_role(server, LOCAL_MASTER);
    if (departure == DEPARTURE_QUORUM_STAYS)
        (void)poll(NULL, 0, (int)spare_ms(server, NODES_LINGER_MS));
}

static void shut_down(struct control *control)
{
    struct server *server = control->server;
    report_to_systemd("STOPPING=1");
    stop_gateway(control);
    /* Without a planned stop, a lone master would remove one node after the other from the chains,
     * and only the last could start them again. */
    if (is_alone(control)) {
        if (control->was_ready)
            back_up_master(control);
        if (health_needs_host_stop(control->view, &control->plan)) {
            leave_cluster(control);
            stop_role(server, LOCAL_MASTER);
        } else if (!(control->was_ready && quiesce(control)) && server->volumes.count > 1) {
            stop_role(server, LOCAL_MASTER);
        }
    } else if (control->view != NULL ||
               (control->has_plan && strchr(control->plan.masters, ',') != NULL)) {
        leave_cluster(control);
    }
    stop_role(server, LOCAL_NODE);
    stop_role(server, LOCAL_MASTER);
}

/* ---- the thread ---- */

static void describe_host(struct server *server, struct peers_options *options)
{
    const struct server_settings *settings = &server->settings;
    const struct volumes *volumes = &server->volumes;
    *options = (struct peers_options){
        .peers = settings->values[SERVER_PEERS],
        .secret = settings->values[SERVER_CLUSTER_SECRET],
        .advertise = settings->values[SERVER_ADVERTISE],
        .host = settings->values[SERVER_HOST],
        .port = (uint16_t)settings->cluster_port,
        .chains = settings->chains,
        .replicas = settings->replicas,
        .cluster = volumes->cluster,
        .has_served = volumes->has_served,
        .restore = settings->values[SERVER_RESTORE],
        .wants_rebuild = settings->wants_rebuild,
        .join = settings->values[SERVER_JOIN],
        .join_authority = settings->values[SERVER_JOIN_AUTHORITY],
    };
    disk_watch_describe(server, options);
}

/* Rounds slow down as the last change of a process recedes. */
static void pause_between_rounds(const struct control *control)
{
    struct server *server = control->server;
    uint64_t pause_ms = u64_min(POLL_MIN_MS + (clock_ms() - control->changed_ms) / 16, POLL_MAX_MS);
    if (control->view != NULL)
        pause_ms += control->view->chain_count / CHAINS_PER_POLL_MS;
    uint64_t deadline_us = clock_deadline_us(pause_ms * 1000);
    server_lock(server);
    while (server->changes == control->changes &&
           condition_wait_until(&server->changed, &server->mutex, deadline_us))
        continue;
    server_unlock(server);
}

void *control_run(void *context)
{
    struct server *server = context;
    struct control control = {.server = server,
                              .changed_ms = clock_ms(),
                              .excused_ms = clock_ms(),
                              .files_verified_ms = clock_ms()};
    struct text why;
    text_init(&why);
    describe_host(server, &control.options);
    if (control.options.restore != NULL)
        backups_before_restore(&server->volumes, control.options.restore);
    if (control.options.wants_rebuild && !host_is_rebuilt(&control.options))
        backups_before_rebuild(&server->volumes);
    control.peers = peers_open(&control.options, &why);
    if (control.peers == NULL)
        (void)fail(&control, &why);
    pthread_t probe;
    bool has_probe = pthread_create(&probe, NULL, gateway_probe_run, server) == 0;
    if (!has_probe) {
        set_text(&why, "out of threads");
        (void)fail(&control, &why);
    }
    while (observe_children(&control)) {
        text_clear(&why);
        if (advance(&control, &why))
            publish_ready(&control);
        else
            publish_waiting(&control, root_cause(&control, &why));
        verify_files(&control);
        pause_between_rounds(&control);
    }
    shut_down(&control);
    if (has_probe)
        (void)pthread_join(probe, NULL);
    catena_cluster_free(control.view);
    catena_close(control.client);
    if (control.peers != NULL)
        peers_close(control.peers);
    text_release(&control.logged_wait);
    text_release(&why);
    server_lock(server);
    server->is_control_done = true;
    server_unlock(server);
    server_wake_supervisor(server);
    return NULL;
}
